package io.quorate.raftqueue.queue.leader.consumers;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Bounds the unacknowledged messages of a shard. Each takes memory that no page file can take over,
 * and the prefetch bounds only those of one consumer.
 */
public final class UnackedLimit {

  /** A consumer may always have so many, so that those who ack are not stopped by the others. */
  private static final int ALWAYS_ALLOWED = 10;

  private final LongSupplier limit;
  private final LongConsumer touch;
  private final LongConsumer onStopped;
  private final Set<Long> waitingQueues = new LinkedHashSet<>();
  private long count;

  /**
   * @param onStopped receives a queue whose consumers begin to wait
   */
  public UnackedLimit(LongSupplier limit, LongConsumer touch, LongConsumer onStopped) {
    this.onStopped = onStopped;
    this.limit = limit;
    this.touch = touch;
  }

  /** After a no, the consumer's queue is touched when there is room again. */
  boolean allowsMoreFor(Consumer consumer) {
    if (!isReachedBy(consumer)) {
      return true;
    }
    if (waitingQueues.add(consumer.queueId())) {
      onStopped.accept(consumer.queueId());
    }
    return false;
  }

  /** Whether a consumer of a queue waits for room, although its prefetch allows more. */
  public boolean stopsAny(long queueId, Iterable<Consumer> consumers) {
    if (waitingQueues.contains(queueId)) {
      for (Consumer consumer : consumers) {
        if (isSubject(consumer) && consumer.credit > 0) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean isSubject(Consumer consumer) {
    return consumer.unacked >= ALWAYS_ALLOWED && !consumer.autoAck();
  }

  public boolean isReachedBy(Consumer consumer) {
    return isSubject(consumer) && count >= limit.getAsLong();
  }

  public void onAdded() {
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

  public void forget(long queueId) {
    waitingQueues.remove(queueId);
  }
}
