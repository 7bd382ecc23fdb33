package io.quorate.raftqueue.raft.ratis.lease;

import java.util.concurrent.TimeUnit;

/**
 * The contribution of one follower to the leader lease: until when the follower sends no vote, see
 * {@link Promise}. Also measures the round trip, from which the next promise is derived.
 *
 * <p>All times are {@link System#nanoTime}. Thread-safe.
 */
public final class FollowerLease {
  /** Duration of the lease relative to the promise. Allows for clock drift. */
  private static final double LEASE_RATIO = 0.8;

  private static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private volatile long endNanos;
  private volatile boolean granted;

  // The shortest round trips of this window and the one before: one late reply changes nothing.
  private long windowStartNanos;
  private long shortestNanos = Long.MAX_VALUE;
  private long shortestBeforeNanos = Long.MAX_VALUE;
  private volatile long roundTripMs = Long.MAX_VALUE;

  /** The follower accepted an append. The promise counts from its sending, to be safe. */
  public synchronized void renew(long appendSentNanos, int promiseMs, long nowNanos) {
    long end = appendSentNanos + (long) (promiseMs * LEASE_RATIO * 1e6);
    if (!granted || end - endNanos > 0) {
      endNanos = end;
    }
    if (!granted || nowNanos - windowStartNanos > WINDOW_NANOS) {
      windowStartNanos = nowNanos;
      shortestBeforeNanos = shortestNanos;
      shortestNanos = Long.MAX_VALUE;
    }
    granted = true;
    shortestNanos = Math.min(shortestNanos, nowNanos - appendSentNanos);
    roundTripMs = TimeUnit.NANOSECONDS.toMillis(Math.min(shortestNanos, shortestBeforeNanos));
  }

  /** Returns whether the follower sends no vote to another candidate now. */
  public boolean isValid(long nowNanos) {
    return granted && endNanos - nowNanos > 0;
  }

  /**
   * Returns the shortest recent round trip; {@link Long#MAX_VALUE} if the follower has not replied
   * for so long that the figure says nothing.
   */
  public long roundTripMs(long nowNanos) {
    long roundTrip = roundTripMs;
    return granted && TimeUnit.NANOSECONDS.toMillis(nowNanos - endNanos - WINDOW_NANOS) < roundTrip
        ? roundTrip
        : Long.MAX_VALUE;
  }
}
