package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.queue.QueueState;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The dead letters that a queue owes when its deletion becomes due, with the messages that have
 * expired by then. Later ones do not count: a publisher would keep the queue for ever.
 */
final class OwedLetters implements QueueLeader.Debt {
  private static final long STANDSTILL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final FifoLeader queue;
  private final long dueMs;

  /** Positions whose drop is in the log; null until that is true of all expired messages. */
  private @Nullable List<Long> dropping;

  /** The number of the last owed letter; -1 until all drops are applied. */
  private long lastOwed = -1;

  /** Beyond this count of {@link DeadLetters#departed}, the letters that leave are later ones. */
  private long lastDeparture = Long.MAX_VALUE;

  private long departed;
  private long progressNanos;

  OwedLetters(FifoLeader queue) {
    this.queue = queue;
    this.departed = queue.deadLetters.departed();
    this.progressNanos = queue.nanoTime();
    this.dueMs = queue.context.clusterTimeMs();
  }

  @Override
  public boolean isPaid(CatalogProof current) {
    QueueState state = queue.state();
    if (state == null) {
      return true;
    }
    if (lastOwed < 0 && areDropsApplied(current)) {
      lastDeparture = queue.deadLetters.departed() + queue.deadLetters.count();
      lastOwed = state.lastLetter();
    }
    return lastOwed >= 0 && queue.deadLetters.hasForwardedAllUpTo(lastOwed);
  }

  @Override
  public boolean isStuck() {
    long now = Math.min(lastDeparture, queue.deadLetters.departed());
    if (now > departed) {
      departed = now;
      progressNanos = queue.nanoTime();
    }
    return (lastOwed >= 0 && queue.deadLetters.isIdle())
        || queue.nanoTime() - progressNanos >= STANDSTILL_NANOS;
  }

  /** A drop in the log makes a letter also if the policy has gone since. */
  private boolean areDropsApplied(CatalogProof current) {
    if (dropping == null) {
      if (queue.settings(current).deadLetterExchange() != null
          && queue.rules.nextExpiryMs() <= dueMs) {
        queue.touch();
        return false;
      }
      dropping =
          queue.states.unacked().allPositions().filter(queue.states.unacked()::isLeaving).toList();
    }
    return dropping.stream().noneMatch(queue.states.unacked()::isLeaving);
  }
}
