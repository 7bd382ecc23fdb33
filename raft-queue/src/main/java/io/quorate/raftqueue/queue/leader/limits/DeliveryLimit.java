package io.quorate.raftqueue.queue.leader.limits;

import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.leader.messages.Attempts;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayList;
import java.util.List;

/** How often a message may be requeued ({@code x-delivery-limit}). */
public final class DeliveryLimit {

  private final QueueContext queue;

  /** Messages that were requeued too often. */
  private final List<Long> exhausted = new ArrayList<>();

  public DeliveryLimit(QueueContext queue) {
    this.queue = queue;
  }

  /** Whether a message that has used up so many {@link Attempts} must leave. */
  public static boolean isExceeded(int attempts, QueueSettings settings) {
    return attempts > 0 && attempts > settings.deliveryLimit();
  }

  public void onReady(QueueMessages messages, long position) {
    if (isExceeded(Attempts.used(messages, position, queue.settings()), queue.settings())) {
      exhausted.add(position);
    }
  }

  public boolean anyExceeded() {
    return !exhausted.isEmpty();
  }

  /** The limit may have changed since their requeue. */
  public List<Long> takeExceeded(QueueMessages messages, QueueSettings settings) {
    return queue.messages().takeReady(exhausted).stream()
        .filter(position -> isExceeded(Attempts.used(messages, position, settings), settings))
        .toList();
  }
}
