package io.quorate.raftqueue.queue.leader;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Bounds the unacknowledged messages of a shard. Each takes memory that no page file can take over,
 * and the prefetch bounds only those of one consumer.
 */
final class UnackedLimit {

  /** A consumer may always have so many, so that those who ack are not stopped by the others. */
  private static final int ALWAYS_ALLOWED = 10;

  private final LongSupplier limit;
  private final LongConsumer touch;
  private final Set<Long> waitingQueues = new LinkedHashSet<>();
  private long count;

  UnackedLimit(LongSupplier limit, LongConsumer touch) {
    this.limit = limit;
    this.touch = touch;
  }

  /** After a no, the consumer's queue is touched when there is room again. */
  boolean allowsMoreFor(Consumer consumer) {
    if (!isReachedBy(consumer)) {
      return true;
    }
    waitingQueues.add(consumer.queueId());
    return false;
  }

  boolean isReachedBy(Consumer consumer) {
    return consumer.unacked >= ALWAYS_ALLOWED && count >= limit.getAsLong() && !consumer.autoAck();
  }

  void onAdded() {
    count++;
  }

  void onRemoved(Consumer consumer) {
    count--;
    if (waitingQueues.isEmpty()) {
      return;
    }
    if (count < limit.getAsLong() / 8 * 7) { // so that not every ack wakes all queues
      waitingQueues.forEach(touch::accept);
      waitingQueues.clear();
    } else {
      touch.accept(consumer.queueId());
    }
  }

  void forget(long queueId) {
    waitingQueues.remove(queueId);
  }
}
