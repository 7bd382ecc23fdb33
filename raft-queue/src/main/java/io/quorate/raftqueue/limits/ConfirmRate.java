package io.quorate.raftqueue.limits;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Measures the cost that a shard confirms in a short time: 200 ms and two round trips, a second at
 * most. With that much in flight the shard is never idle, and a newcomer waits for no longer.
 *
 * <p>The time is longer than a round trip, so a budget of this size grows until the shard is busy.
 * A shard confirms in the order of sending, so timing one publish at a time is enough, and the
 * clock is not read for the others. Not thread-safe.
 */
final class ConfirmRate {

  /** Twice what the default entries in flight hold: a shard that was idle starts at full speed. */
  static final long LEAST_COST = 1 << 20;

  /** The entries in flight and the next one. */
  private static final long LEAST_SHORT_COST = 768 << 10;

  private static final long QUEUEING_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long SHORT_QUEUEING_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long LONGEST_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final LongSupplier nanoClock;

  // Sums of costs since the start.
  private long sent;
  private long confirmed;

  /** The value of {@link #sent} after the publish that is being timed; 0 if there is none. */
  private long timed;

  private long timedSinceNanos;
  private boolean isTimedBehindLittle;
  private long roundTripNanos;
  private long windowStartNanos;
  private long confirmedBeforeWindow;
  private long costOfLastWindow;
  private boolean isShortened;
  private boolean wasLastWindowShortened;

  ConfirmRate(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.windowStartNanos = nanoClock.getAsLong();
  }

  void onSent(long cost) {
    if (timed == 0) {
      timed = sent + cost;
      timedSinceNanos = nanoClock.getAsLong();
      isTimedBehindLittle = inFlight() <= leastCost(isShortened || wasLastWindowShortened);
      endWindowIfDue(timedSinceNanos);
    }
    sent += cost;
  }

  void onConfirmed(long cost) {
    confirmed += cost;
    if (timed != 0 && confirmed >= timed) {
      timed = 0;
      long now = nanoClock.getAsLong();
      long took = now - timedSinceNanos;
      // Time behind a backlog is no round trip: it would raise the budget, and so the backlog.
      roundTripNanos = isTimedBehindLittle ? took : Math.min(roundTripNanos, took);
      endWindowIfDue(now);
    }
  }

  private static long leastCost(boolean isShort) {
    return isShort ? LEAST_SHORT_COST : LEAST_COST;
  }

  private void endWindowIfDue(long now) {
    long window = Math.min(LONGEST_WINDOW_NANOS, QUEUEING_NANOS + 2 * roundTripNanos);
    long elapsed = now - windowStartNanos;
    if (elapsed >= window) {
      long time = isShortened ? Math.min(window, SHORT_QUEUEING_NANOS + roundTripNanos) : window;
      wasLastWindowShortened = isShortened;
      isShortened = false;
      costOfLastWindow = (long) ((double) (confirmed - confirmedBeforeWindow) * time / elapsed);
      confirmedBeforeWindow = confirmed;
      windowStartNanos = now;
    }
  }

  /**
   * The next time is little more than one round trip. Publishers of streams use up any budget, and
   * the queues of the shard would wait behind it all the time.
   */
  void shorten() {
    isShortened = true;
  }

  long costInShortTime() {
    return Math.max(leastCost(wasLastWindowShortened), costOfLastWindow);
  }

  long inFlight() {
    return sent - confirmed;
  }

  /** A mark for {@link #isConfirmed}: everything that was sent so far. */
  long mark() {
    return sent;
  }

  boolean isConfirmed(long mark) {
    return confirmed >= mark;
  }
}
