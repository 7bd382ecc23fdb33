package io.quorate.raftqueue.queue.leader.consumers;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Bounds the unacknowledged messages of a shard. Each takes memory that no page file can take over,
 * and the prefetch bounds only those of one consumer.
 *
 * <p>Below the limit, every consumer gets messages. Beyond it there is a reserve, and a consumer
 * gets messages while it has fewer than a share of what is left of that reserve.
 *
 * <p>Invariant: no consumer is stopped while one with more messages goes on. The shard has no more
 * than the limit, the reserve, and {@link #MIN_SHARE} for each consumer.
 */
public final class UnackedLimit {

  /** A consumer may have so many even if the reserve is used up. */
  private static final int MIN_SHARE = 10;

  private static final int RESERVES_IN_LIMIT = 4;

  /** A further greedy consumer leaves most of the reserve to the others. */
  private static final int SHARES_IN_RESERVE = 16;

  private final LongSupplier limit;
  private final LongConsumer touch;
  private final LongConsumer onStopped;
  private final Set<Long> waitingQueues = new LinkedHashSet<>();
  private long count;

  /** The highest {@link #count} at which one of {@link #waitingQueues} was stopped. */
  private long stoppedAt;

  /** The fewest messages with which one of their consumers was stopped. */
  private long fewestOfStopped = Long.MAX_VALUE;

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
    stoppedAt = Math.max(stoppedAt, count);
    fewestOfStopped = Math.min(fewestOfStopped, consumer.unacked);
    if (waitingQueues.add(consumer.queueId())) {
      onStopped.accept(consumer.queueId());
    }
    return false;
  }

  /** Whether a consumer of a queue waits for room, although its prefetch allows more. */
  public boolean stopsAny(long queueId, Iterable<Consumer> consumers) {
    if (waitingQueues.contains(queueId)) {
      for (Consumer consumer : consumers) {
        if (hasItsShare(consumer) && consumer.credit > 0) {
          return true;
        }
      }
    }
    return false;
  }

  /** Whether a consumer of a queue has been stopped, so that it may wait for its own acks. */
  public boolean awaitsAcks(long queueId) {
    return !waitingQueues.isEmpty() && waitingQueues.contains(queueId);
  }

  private boolean hasItsShare(Consumer consumer) {
    return consumer.unacked >= share() && !consumer.autoAck();
  }

  private long share() {
    long reserve = limit.getAsLong() / RESERVES_IN_LIMIT;
    long left = reserve - Math.max(0, count - limit.getAsLong());
    return Math.max(MIN_SHARE, left / SHARES_IN_RESERVE);
  }

  public boolean isReachedBy(Consumer consumer) {
    return consumer.unacked >= MIN_SHARE && count >= limit.getAsLong() && hasItsShare(consumer);
  }

  public void onAdded() {
    count++;
  }

  void onRemoved(Consumer consumer) {
    count--;
    if (waitingQueues.isEmpty()) {
      return;
    }
    // The limit has a margin, so that not every ack wakes all queues.
    if (share() > fewestOfStopped || count < stoppedAt - limit.getAsLong() / 8) {
      waitingQueues.forEach(touch::accept);
      waitingQueues.clear();
      stoppedAt = 0;
      fewestOfStopped = Long.MAX_VALUE;
    } else if (waitingQueues.contains(consumer.queueId())) {
      touch.accept(consumer.queueId());
    }
  }

  public void forget(long queueId) {
    waitingQueues.remove(queueId);
  }
}
