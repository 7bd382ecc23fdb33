package io.quorate.raftqueue.raft.ratis.appends;

import java.util.concurrent.TimeUnit;

/**
 * The small entries that a leader holds back from one follower while others form its majority, so
 * that they share one append and one forced write (decision 0058). All times are {@link
 * System#nanoTime}. Pure and thread-safe.
 */
public final class HeldEntries {

  /** Entries are held until this time after the last append. So a rare entry is never held. */
  static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** They fit into one append. */
  public static final int MAX_ENTRIES = 32;

  /** A reply is late after this time, or after two usual round trips if that is longer. */
  static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private static final int AVERAGED_REPLIES = 16;

  private long sentNanos;
  private volatile int count;

  /** The average for appends with entries, which includes the follower's disk; 0 if unknown. */
  private volatile long roundTripNanos;

  /**
   * Returns whether the newest entry is held. If not, the earlier ones are released too.
   *
   * @param unsent number of entries that the follower lacks, with this one
   */
  public synchronized boolean hold(long unsent, long nowNanos) {
    boolean holds = unsent == count + 1L && unsent <= MAX_ENTRIES && leftNanos(nowNanos) > 0;
    count = holds ? (int) unsent : 0;
    return holds;
  }

  public int count() {
    return count;
  }

  public synchronized long leftNanos(long nowNanos) {
    return sentNanos + INTERVAL_NANOS - nowNanos;
  }

  public synchronized void release() {
    count = 0;
  }

  public synchronized void onSent(long nowNanos) {
    count = 0;
    sentNanos = nowNanos;
  }

  public synchronized void onAcknowledged(long afterNanos) {
    long usual = roundTripNanos;
    roundTripNanos = usual == 0 ? afterNanos : usual + (afterNanos - usual) / AVERAGED_REPLIES;
  }

  /**
   * Returns for how long this follower's reply is awaited before a spare follower gets the entries;
   * 0 if that one is clearly faster.
   */
  public long patienceNanos(HeldEntries spare) {
    long usual = roundTripNanos;
    return usual == 0 || 4 * usual > 5 * spare.roundTripNanos ? 0 : Math.max(LATE_NANOS, 2 * usual);
  }
}
