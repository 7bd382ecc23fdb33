package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayList;
import java.util.List;

/** How often a message may be requeued ({@code x-delivery-limit}). */
final class DeliveryLimit {

  private final FifoLeader queue;

  /** Messages that were requeued too often. */
  private final List<Long> exhausted = new ArrayList<>();

  DeliveryLimit(FifoLeader queue) {
    this.queue = queue;
  }

  boolean isExceeded(int deliveryCount) {
    return deliveryCount > 0 && deliveryCount > queue.settings().deliveryLimit();
  }

  void onReady(QueueMessages messages, long position) {
    if (isExceeded(messages.deliveryCount(position))) {
      exhausted.add(position);
    }
  }

  /** The limit may have changed since their requeue. */
  List<Long> takeExceeded(QueueMessages messages) {
    return exhausted.isEmpty()
        ? List.of()
        : queue.takeReady(exhausted).stream()
            .filter(position -> isExceeded(messages.deliveryCount(position)))
            .toList();
  }
}
