package io.quorate.raftqueue.raft.ratis.apply;

import java.util.concurrent.TimeUnit;

/**
 * Tells whether a replica has caught up with its leader, so that its group can do without another
 * one. It notes how far the leader is, and measures how long the replica takes to get there: a
 * number of entries would mean something else at each load. Pure and thread-safe.
 */
public final class CatchUp {

  /** A replica has caught up when it is at most this far behind. */
  private static final long LEVEL_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** It remains so until it is this far behind, so that load does not make the answer flap. */
  private static final long BEHIND_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final long NO_TARGET = Long.MAX_VALUE;

  private enum State {
    /** No leader has sent anything since the start. */
    UNHEARD,
    /** The leader is adding the replica. No majority depends on it before it has caught up. */
    NEW,
    BEHIND,
    LEVEL,
    LEADING
  }

  private State state = State.UNHEARD;
  private long term = -1;
  private long heardNanos;

  /** Where the leader was at {@link #targetNanos}. */
  private long target = NO_TARGET;

  private long targetNanos;

  /**
   * A leader that counts this replica as a member has sent an append.
   *
   * @param leaderIndex the last index that the append names
   */
  public synchronized void onAppend(
      long leaderTerm, long leaderIndex, long appliedIndex, long nowNanos) {
    if (leaderTerm < term) {
      return;
    }
    state =
        switch (state) {
          case NEW, LEADING -> State.LEVEL;
          case LEVEL -> nowNanos - heardNanos > BEHIND_NANOS ? State.BEHIND : State.LEVEL;
          case UNHEARD, BEHIND -> State.BEHIND;
        };
    if (leaderTerm > term) {
      target = NO_TARGET; // the new leader may not have that entry
    }
    term = leaderTerm;
    heardNanos = nowNanos;
    compare(appliedIndex, nowNanos);
    if (target == NO_TARGET) {
      target = Math.max(0, leaderIndex); // a founder is empty until it has the first entry
      targetNanos = nowNanos;
    }
  }

  /** A leader that is adding this replica has sent an append. */
  public synchronized void onAppendToNewMember() {
    begin(State.NEW);
  }

  /**
   * A leader has sent a part of a snapshot. With it the addition of a new member may begin.
   *
   * @param isMember see {@link #isCaughtUp}
   */
  public synchronized void onSnapshot(boolean isMember) {
    boolean isNew = state == State.NEW || (state == State.UNHEARD && !isMember);
    begin(isNew ? State.NEW : State.BEHIND);
  }

  /** This replica leads, and has applied the entries of earlier terms. */
  public synchronized void onLeading(long ownTerm) {
    term = Math.max(term, ownTerm);
    begin(State.LEADING);
  }

  public synchronized void onNotLeading(long nowNanos) {
    if (state == State.LEADING) {
      state = State.LEVEL;
      heardNanos = nowNanos;
    }
  }

  /** The replica has taken no entries for some time, and takes them again. */
  public synchronized void onSatOut() {
    if (state == State.LEVEL) {
      begin(State.BEHIND);
    }
  }

  private void begin(State next) {
    state = next;
    target = NO_TARGET;
  }

  /**
   * @param isMember whether the replica's own log or configuration makes it a member
   */
  public synchronized boolean isCaughtUp(boolean isMember, long appliedIndex, long nowNanos) {
    compare(appliedIndex, nowNanos);
    return state == State.UNHEARD ? !isMember : state != State.BEHIND;
  }

  private void compare(long appliedIndex, long nowNanos) {
    if (target == NO_TARGET) {
      return;
    }
    long elapsed = nowNanos - targetNanos;
    if (appliedIndex >= target) {
      target = NO_TARGET;
      if (elapsed <= LEVEL_NANOS) {
        state = State.LEVEL;
      }
    } else if (elapsed > BEHIND_NANOS) {
      state = State.BEHIND;
    }
  }
}
