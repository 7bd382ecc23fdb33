package io.quorate.raftqueue.raft.ratis.apply;

import io.quorate.raftqueue.raft.ReplicatedState;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Notifies the state of the leadership of this replica and passes committed entries to it, in a
 * consistent order.
 *
 * <p>An epoch is the time between {@link ReplicatedState#onLeaderReady} and {@link
 * ReplicatedState#onLeadershipLost}. Contexts of proposals are passed back only in the epoch of the
 * proposal.
 *
 * <p>Thread-safe: Ratis applies entries and changes the role on different threads, and a lock
 * serializes their calls to the state. Code under the lock must not call Ratis, which has its own
 * locks.
 */
public final class Leadership {
  private final ReplicatedState state;
  private final ReentrantLock lock = new ReentrantLock();

  /** The current epoch; 0 while this replica does not lead. */
  private volatile long epoch;

  private long lastEpoch;
  private long term;
  private long lostTerm = -1;

  public Leadership(ReplicatedState state) {
    this.state = state;
  }

  /** Returns the current epoch; 0 while this replica does not lead. */
  public long epoch() {
    return epoch;
  }

  /** Returns whether the current thread is in a call to the state. It must not call Ratis then. */
  public boolean isCallingState() {
    return lock.isHeldByCurrentThread();
  }

  CompletableFuture<Void> apply(
      long entryTerm, long index, ByteBuffer bytes, @Nullable ProposedEntry proposed) {
    lock.lock();
    try {
      Object context = proposed != null && proposed.epoch() == epoch ? proposed.context() : null;
      return state.apply(entryTerm, index, bytes, context);
    } finally {
      lock.unlock();
    }
  }

  /** Begins an epoch in a term, unless the leadership of that term has ended. */
  public void begin(long newTerm) {
    lock.lock();
    try {
      if (newTerm <= lostTerm || epoch != 0) {
        return;
      }
      term = newTerm;
      epoch = ++lastEpoch;
      state.onLeaderReady(newTerm);
    } finally {
      lock.unlock();
    }
  }

  /** Ends the leadership of a term and of all earlier terms. */
  public void end(long oldTerm) {
    lock.lock();
    try {
      lostTerm = Math.max(lostTerm, oldTerm);
      endEpoch();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Ends an epoch because a proposal failed.
   *
   * @return the term to pass to {@link #begin} if this replica still leads; -1 if the epoch had
   *     ended before
   */
  public long endAfterFailedProposal(long proposalEpoch) {
    lock.lock();
    try {
      if (proposalEpoch == 0 || proposalEpoch != epoch) {
        return -1;
      }
      endEpoch();
      return term;
    } finally {
      lock.unlock();
    }
  }

  private void endEpoch() {
    if (epoch != 0) {
      epoch = 0;
      state.onLeadershipLost();
    }
  }
}
