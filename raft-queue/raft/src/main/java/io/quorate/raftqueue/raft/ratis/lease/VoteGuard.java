package io.quorate.raftqueue.raft.ratis.lease;

import java.util.concurrent.TimeUnit;

/**
 * Holds back acks and votes of this replica that would break a leader's lease (decision 0003).
 *
 * <p>After an ack to a leader, this replica sends no vote for the time of its {@link Promise}.
 * After a vote, it sends no ack to a leader of an earlier term. The guard is applied where acks and
 * votes leave the process, so it does not depend on the order in which Ratis created them.
 *
 * <p>A leadership transfer is the exception: the leader has given up its lease, so votes may be
 * sent at once. Thread-safe.
 */
public final class VoteGuard {
  private long promisedUntilNanos;
  private long votedTerm = -1;

  /**
   * @param promisedUntilNanos until when a promise of an earlier process may last
   */
  public VoteGuard(long promisedUntilNanos) {
    this.promisedUntilNanos = promisedUntilNanos;
  }

  /**
   * Returns whether the acceptance of an append may be sent now. If so, it counts as sent.
   *
   * @param term term of the leader that sent the append
   */
  public synchronized boolean mayAcknowledge(long term, int promiseMs, long nowNanos) {
    if (term < votedTerm) {
      return false;
    }
    long until = nowNanos + TimeUnit.MILLISECONDS.toNanos(promiseMs);
    if (until - promisedUntilNanos > 0) { // a promise is never shortened
      promisedUntilNanos = until;
    }
    return true;
  }

  /** Returns whether a promise still holds. A pre-vote would then only start a term in vain. */
  public synchronized boolean isBound(long nowNanos) {
    return nowNanos - promisedUntilNanos < 0;
  }

  /**
   * Returns whether a vote, for another candidate or for this replica, may be sent now. If so, it
   * counts as sent.
   *
   * @param isTransfer whether the leader asked the candidate to start the election
   */
  public synchronized boolean mayVote(long term, boolean isTransfer, long nowNanos) {
    if (!isTransfer && isBound(nowNanos)) {
      return false;
    }
    votedTerm = Math.max(votedTerm, term);
    return true;
  }
}
