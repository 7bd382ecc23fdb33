package io.quorate.raftqueue.queue.leader.limits;

import io.quorate.raftqueue.api.catalog.QueueSettings;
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

  public static boolean isExceeded(int deliveryCount, QueueSettings settings) {
    return deliveryCount > 0 && deliveryCount > settings.deliveryLimit();
  }

  public void onReady(QueueMessages messages, long position) {
    if (isExceeded(messages.deliveryCount(position), queue.settings())) {
      exhausted.add(position);
    }
  }

  public boolean anyExceeded() {
    return !exhausted.isEmpty();
  }

  /** The limit may have changed since their requeue. */
  public List<Long> takeExceeded(QueueMessages messages, QueueSettings settings) {
    return queue.messages().takeReady(exhausted).stream()
        .filter(position -> isExceeded(messages.deliveryCount(position), settings))
        .toList();
  }
}
