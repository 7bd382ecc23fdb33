package io.quorate.raftqueue.queue.leader.fifo;

import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeader;
import io.quorate.raftqueue.queue.leader.turns.Turn;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The dead letters that a queue owes when its deletion becomes due, with the messages that have
 * expired by then. Later ones are a new debt, so that a publisher cannot hold up a request for
 * ever.
 */
final class OwedLetters implements QueueLeader.Debt {
  private static final long STANDSTILL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final FifoLeader queue;
  private final long dueMs;

  /** Positions whose drop is in the log; null until that is true of all expired messages. */
  private @Nullable List<Long> dropping;

  /** The number of the last owed letter; -1 until all drops are applied. */
  private long lastOwed = -1;

  /** The letters that the queue had made when all drops were applied, or by now. */
  private long made;

  private long steps;
  private long progressNanos;

  OwedLetters(FifoLeader queue) {
    this.queue = queue;

    this.progressNanos = queue.nanoTime();
    this.dueMs = queue.context.clusterTimeMs();
  }

  @Override
  public boolean isPaid(Turn turn) {
    QueueState state = queue.state();
    if (state == null) {
      return true;
    }
    if (lastOwed < 0) {
      made = queue.deadLetters.departed() + queue.deadLetters.count();
      lastOwed = areDropsApplied(turn) ? state.lastLetter() : -1;
    }
    return lastOwed >= 0 && queue.deadLetters.hasForwardedAllUpTo(lastOwed);
  }

  @Override
  public boolean isStuck() {
    // Each owed letter is made and leaves. Later ones must not extend the wait for ever.
    long now = made + Math.min(made, queue.deadLetters.departed());
    if (now > steps) {
      steps = now;
      progressNanos = queue.nanoTime();
    }
    return (lastOwed >= 0 && queue.deadLetters.isIdle())
        || queue.nanoTime() - progressNanos >= STANDSTILL_NANOS;
  }

  /** A drop in the log makes a letter also if the policy has gone since. */
  private boolean areDropsApplied(Turn turn) {
    if (dropping == null) {
      if (turn.settings().deadLetterExchange() != null && queue.rules.nextExpiryMs() <= dueMs) {
        queue.touch();
        return false;
      }
      dropping =
          queue.states.unacked().allPositions().filter(queue.states.unacked()::isLeaving).toList();
    }
    return dropping.stream().noneMatch(queue.states.unacked()::isLeaving);
  }
}
