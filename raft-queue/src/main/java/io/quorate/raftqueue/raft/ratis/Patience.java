package io.quorate.raftqueue.raft.ratis;

import java.util.Arrays;

/**
 * How long this node waits for a silent leader, from the delays that it has recently seen (decision
 * 0072). A delay is a pause of this process, a late heartbeat, or the wait for a vote.
 *
 * <p>A single delay may be a node that froze once. It counts briefly and up to a limit, so that it
 * cannot slow the next failover much. Delays that repeat count in full.
 *
 * <p>Under lasting overload, pauses are too rare to be remembered and too long for the minimum. The
 * wait for a leader then has a floor: an election would only add to the load.
 *
 * <p>The caller passes the time, in milliseconds from any origin. Thread-safe.
 */
final class Patience {
  static final int MAX_MS = 10_000;

  private static final int MARGIN = 2;
  private static final int MAX_AFTER_SINGLE_DELAY_MS = 1_500;

  /** All groups report the same pause at about the same time. A slot counts it once. */
  private static final int SLOT_MS = 500;

  private static final int SLOTS = 20;
  private static final int SLOTS_FOR_SINGLE_DELAY = 6;
  private static final int REPEATS = 3;

  /** The processors have been saturated for this long before the floor applies. */
  private static final int OVERLOAD_MS = 30_000;

  /** A stalled disk idles the processors, so the floor outlasts the saturation by 7.5 s. */
  private static final int RELIEF_FACTOR = 4;

  private final int minMs;

  /** The longest delay of each of the latest slots, the newest first. */
  private final long[] delays = new long[SLOTS];

  private long slotStartMs;
  private volatile int currentMs;
  private volatile int lastingMs;
  private volatile long tickMs;
  private volatile long saturatedMs;

  Patience(int minMs, long nowMs) {
    this.minMs = minMs;
    this.currentMs = minMs;
    this.lastingMs = minMs;
    this.slotStartMs = nowMs;
    this.tickMs = nowMs;
  }

  int millis() {
    return currentMs;
  }

  /** Returns the patience that the repeated delays alone would cause. */
  int lastingMs() {
    return lastingMs;
  }

  /** Returns the wait for a connected leader, or for its majority. */
  int forLeaderMs() {
    return saturatedMs >= OVERLOAD_MS ? Math.max(currentMs, MAX_AFTER_SINGLE_DELAY_MS) : currentMs;
  }

  /** To be called at each tick of the timer, before {@link #advance}. */
  synchronized void recordLoad(boolean isSaturated, long nowMs) {
    long elapsedMs = Math.min(nowMs - tickMs, SLOT_MS);
    long changeMs = isSaturated ? elapsedMs : -RELIEF_FACTOR * elapsedMs;
    saturatedMs = Math.max(0, Math.min(2 * OVERLOAD_MS, saturatedMs + changeMs));
  }

  /** Raises the patience at once. */
  void recordDelay(long delayMs, long nowMs) {
    if (delayMs * MARGIN > minMs) {
      synchronized (this) {
        forget(nowMs);
        delays[0] = Math.max(delays[0], delayMs);
        update();
      }
    }
  }

  /** Forgets old delays. To be called at each tick of the timer, after its delay is recorded. */
  synchronized void advance(long nowMs) {
    forget(nowMs);
    tickMs = nowMs;
  }

  /** Returns the time since the last tick: a pause that has just ended is not recorded yet. */
  long unrecordedMs(long nowMs) {
    return nowMs - tickMs;
  }

  private void forget(long nowMs) {
    long elapsed = (nowMs - slotStartMs) / SLOT_MS;
    if (elapsed > 0) {
      int shift = (int) Math.min(SLOTS, elapsed);
      System.arraycopy(delays, 0, delays, shift, SLOTS - shift);
      Arrays.fill(delays, 0, shift, 0);
      slotStartMs += elapsed * SLOT_MS;
      update();
    }
  }

  private void update() {
    long single = Arrays.stream(delays, 0, SLOTS_FOR_SINGLE_DELAY).max().orElse(0);
    long repeated = Arrays.stream(delays).sorted().toArray()[SLOTS - REPEATS];
    lastingMs = (int) Math.max(minMs, Math.min(MAX_MS, MARGIN * repeated));
    currentMs = (int) Math.max(lastingMs, Math.min(MARGIN * single, MAX_AFTER_SINGLE_DELAY_MS));
  }
}
