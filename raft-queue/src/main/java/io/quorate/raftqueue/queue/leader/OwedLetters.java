package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.queue.QueueState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The dead letters that a queue owes when its deletion becomes due, with the messages that have
 * expired by then. Later ones do not count: a publisher would keep the queue for ever.
 */
final class OwedLetters implements QueueLeader.Debt {
  private final FifoLeader queue;
  private final long dueMs;

  /** Positions whose drop is in the log; null until that is true of all expired messages. */
  private @Nullable List<Long> dropping;

  /** The number of the last owed letter; -1 until all drops are applied. */
  private long lastOwed = -1;

  OwedLetters(FifoLeader queue) {
    this.queue = queue;
    this.dueMs = queue.context.clusterTimeMs();
  }

  @Override
  public boolean isPaid() {
    if (!queue.leaders.mayRemove()) {
      return false;
    }
    QueueState state = queue.state();
    if (state == null) {
      return true;
    }
    if (lastOwed < 0 && areDropsApplied()) {
      lastOwed = state.lastLetter();
    }
    return lastOwed >= 0 && queue.deadLetters.hasForwardedAllUpTo(lastOwed);
  }

  private boolean areDropsApplied() {
    if (queue.settings().deadLetterExchange() == null) {
      return true;
    }
    if (dropping == null) {
      if (queue.rules.nextExpiryMs() <= dueMs) {
        queue.touch();
        return false;
      }
      dropping = queue.unacked.allPositions().filter(queue.unacked::isLeaving).toList();
    }
    return dropping.stream().noneMatch(queue.unacked::isLeaving);
  }
}
