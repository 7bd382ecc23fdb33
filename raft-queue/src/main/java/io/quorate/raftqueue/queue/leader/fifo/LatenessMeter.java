package io.quorate.raftqueue.queue.leader.fifo;

import io.quorate.raftqueue.api.stats.Lateness;
import io.quorate.raftqueue.queue.leader.turns.Act;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Measures the {@link Lateness} of one queue. It is looked at about once a second while it has such
 * work, and costs nothing for each message.
 */
final class LatenessMeter {

  /** Work that has a time, which may have passed long before this leader could do it. */
  private final class OverdueTimer {
    private boolean isOwed;

    /** Since when each look has found the work owed. */
    private long sinceNanos;

    private long lateMs;

    void look(boolean isOwedNow, long dueAtMs, long nowNanos) {
      if (!isOwed) {
        sinceNanos = nowNanos;
      }
      isOwed = isOwedNow;
      long owedMs = TimeUnit.NANOSECONDS.toMillis(nowNanos - sinceNanos);
      lateMs = isOwed ? Math.max(0, Math.min(owedMs, queue.clusterTimeMs() - dueAtMs)) : 0;
    }
  }

  /** A single look can meet a consumer whose prefetch is full for a moment. */
  private static final int LOOKS_WITHOUT_ROOM = 2;

  private final FifoLeader queue;
  private final Lag letters = new Lag();

  /** Null while the consumers decide how fast due messages leave. */
  private @Nullable Lag due;

  private int looksWithoutRoom;

  private final OverdueTimer release = new OverdueTimer();
  private final OverdueTimer expiry = new OverdueTimer();

  private long dueMs;
  private long lettersMs;

  LatenessMeter(FifoLeader queue) {
    this.queue = queue;
  }

  /** Whether a queue has work that could be late. */
  static boolean hasWork(FifoLeader queue) {
    return queue.deadLetters.count() > 0
        || owesRelease(queue)
        || owesDueMessage(queue)
        || owesRemoval(queue);
  }

  /** Whether a delay has ended, and the leader has not made its message ready yet. */
  private static boolean owesRelease(FifoLeader queue) {
    return queue.states.delayedCount() > 0
        && queue.states.nextReleaseMs() <= queue.clusterTimeMs()
        && queue.admits(Act.MAINTAIN)
        && queue.deliverer.anyCanReceive();
  }

  /** A backlog without delays has no time at which it is due, however long it takes. */
  private static boolean owesDueMessage(FifoLeader queue) {
    QueueMessages messages = queue.stored();
    if (messages == null || queue.states.readyCount() <= 0 || !queue.deliverer.owesDelivery()) {
      return false;
    }
    long next = queue.states.firstReady(messages);
    return next >= 0 && messages.value(Column.READY_AT, next) != 0;
  }

  /** While a consumer waits, expired messages stay on purpose until their turn comes. */
  private static boolean owesRemoval(FifoLeader queue) {
    return queue.rules.expiry.anyDue()
        && queue.states.readyCount() > 0
        && queue.admits(Act.MAINTAIN)
        && (queue.states.hasTooManyLeaving()
            || (!queue.deliverer.anyCanReceive() && queue.deliverer.heldBack() == 0));
  }

  /** Returns false if there is nothing to measure any more. */
  boolean look() {
    long now = queue.nanoTime();
    lettersMs = letters.look(queue.deadLetters.departed(), queue.deadLetters.count(), now);
    lookAtDueMessages(now);
    release.look(owesRelease(queue), queue.states.nextReleaseMs(), now);
    expiry.look(owesRemoval(queue), queue.rules.nextExpiryMs(), now);
    return queue.deadLetters.count() > 0 || due != null || release.isOwed || expiry.isOwed;
  }

  private void lookAtDueMessages(long now) {
    if (owesDueMessage(queue)) {
      looksWithoutRoom = 0;
      if (due == null) {
        due = new Lag();
      }
      dueMs = due.look(queue.statistics().departed(), queue.states.readyCount(), now);
    } else if (++looksWithoutRoom >= LOOKS_WITHOUT_ROOM || queue.states.readyCount() <= 0) {
      due = null;
      dueMs = 0;
    }
  }

  /** As of the last look. */
  Lateness lateness() {
    return new Lateness(
        Math.max(dueMs, release.lateMs),
        expiry.lateMs,
        lettersMs,
        WaitStatistics.areLettersHeldUp(queue));
  }
}
