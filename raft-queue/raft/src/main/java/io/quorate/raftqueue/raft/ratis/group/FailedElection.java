package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.thread.DaemonThreads;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Detects an election that has ended because Ratis could not write the vote, for example to a full
 * disk. Ratis then remains a candidate and requests no votes. It looks the same while the write is
 * only slow, but then Ratis holds its lock. Counts ticks of the {@link ElectionTimer} instead of
 * time, because a frozen process could not request votes.
 */
final class FailedElection {

  /** Maximum election timeouts without a vote request, before and after the lock was free. */
  private static final int IDLE_TIMEOUTS = 5;

  private final Object ratisLock;
  private final AtomicInteger openRequests = new AtomicInteger();
  private volatile boolean hasRequestedVotes;
  private volatile boolean isProbing;

  // The timer's thread only.
  private boolean hasProbed;
  private int idleTicks;

  FailedElection(Object ratisLock) {
    this.ratisLock = ratisLock;
  }

  /** Any thread. */
  void onVoteRequest() {
    openRequests.incrementAndGet();
  }

  /** A request may wait for the disk without Ratis's lock, and then for its reply. Any thread. */
  void onVoteRequestEnded() {
    hasRequestedVotes = true;
    openRequests.decrementAndGet();
  }

  /** Returns whether the election has failed. Called at each tick. */
  boolean tick(boolean isCandidate, int maxTimeoutMs) {
    if (!isCandidate || openRequests.get() > 0 || hasRequestedVotes) {
      hasRequestedVotes = false;
      hasProbed = false;
      idleTicks = 0;
      return false;
    }
    if (isProbing || ++idleTicks < (long) IDLE_TIMEOUTS * maxTimeoutMs / ElectionTimer.TICK_MS) {
      return false;
    }
    if (hasProbed) {
      return true;
    }
    hasProbed = true;
    idleTicks = 0;
    isProbing = true;
    DaemonThreads.of(this::awaitLock, "raft-election-probe").start();
    return false;
  }

  private void awaitLock() {
    synchronized (ratisLock) {
      isProbing = false;
    }
  }
}
