package io.quorate.raftqueue.cluster.peer;

import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/**
 * The time by which messages expire and are delayed: this node's own wall clock, unless it differs
 * from the lower median of the clocks of all nodes. So one wrong clock of three has no effect. The
 * clock of a node that is disconnected still counts: without it the time could jump.
 *
 * <p>Once a majority of the clocks has agreed, the time jumps only to where a majority agrees
 * again. Until then it goes on by the monotonic clock. Thread-safe.
 */
public final class ClusterClock {

  /** The own clock may differ by this much: a jump would be worse. */
  static final long TOLERANCE_MS = 50;

  /** Times that differ by no more than this agree, and a larger change of the time is a jump. */
  static final long AGREEMENT_MS = 1_000;

  private static final long NEVER_AGREED = Long.MIN_VALUE;

  private final LongSupplier wallClockMs;
  private final LongSupplier nanoTime;
  private final Map<Integer, Difference> differences = new HashMap<>();
  private final Set<Integer> removed = new HashSet<>();

  /** Follows from the differences when one changes: the time is read far more often. */
  private volatile Known known = new Known(new long[0], new long[0], NEVER_AGREED);

  /**
   * Both bounds of the differences, each sorted.
   *
   * @param last the difference between the cluster's time and the monotonic clock so far
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record Known(long[] least, long[] most, long last) {

    /** The same difference now, from that of the own wall clock. */
    long difference(long own) {
      long wanted = isJump(own) ? last : own;
      long earliest = median(own, least) - TOLERANCE_MS;
      long latest = median(own, most) + TOLERANCE_MS;
      long difference = Math.max(earliest, Math.min(latest, wanted));
      return isJump(difference) && !hasMajority(difference, own) ? last : difference;
    }

    private boolean isJump(long difference) {
      return last != NEVER_AGREED && Math.abs(difference - last) > AGREEMENT_MS;
    }

    boolean hasMajority(long difference, long own) {
      int agreeing = Math.abs(difference - own) <= AGREEMENT_MS ? 1 : 0;
      for (int i = 0; i < least.length; i++) {
        // A clock whose upper bound is too low has a lower bound that is not too high.
        agreeing += least[i] <= difference + AGREEMENT_MS ? 1 : 0;
        agreeing -= most[i] < difference - AGREEMENT_MS ? 1 : 0;
      }
      return 2 * agreeing > least.length + 1;
    }
  }

  /**
   * The difference between another node's wall clock and this node's monotonic clock, in
   * milliseconds. It is not known better, since the answer of the other node took time.
   */
  private record Difference(long least, long most) {}

  public ClusterClock(LongSupplier wallClockMs, LongSupplier nanoTime) {
    this.wallClockMs = wallClockMs;
    this.nanoTime = nanoTime;
  }

  /**
   * Another node has sent the time of its wall clock.
   *
   * @param ageNanos how long ago it read the clock, at most
   */
  public synchronized void observe(int node, long clockMs, long ageNanos) {
    if (removed.contains(node)) { // its last answer was on its way
      return;
    }
    long now = monotonicMs();
    long least = clockMs - now;
    differences.put(
        node, new Difference(least, least + TimeUnit.NANOSECONDS.toMillis(ageNanos) + 1));
    update(now);
  }

  /** A node has left the cluster for good. Nobody can correct its clock, so that must not count. */
  public synchronized void remove(int node) {
    removed.add(node);
    if (differences.remove(node) != null) {
      update(monotonicMs());
    }
  }

  private void update(long now) {
    Known next = new Known(sorted(Difference::least), sorted(Difference::most), known.last());
    long own = wallClockMs.getAsLong() - now;
    long difference = next.difference(own);
    boolean hasAgreed = next.last() != NEVER_AGREED || next.hasMajority(difference, own);
    known = hasAgreed ? new Known(next.least(), next.most(), difference) : next;
  }

  private long[] sorted(ToLongFunction<Difference> bound) {
    long[] values = new long[differences.size()];
    int next = 0;
    for (Difference difference : differences.values()) {
      values[next++] = bound.applyAsLong(difference);
    }
    Arrays.sort(values);
    return values;
  }

  private long monotonicMs() {
    return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
  }

  /** Milliseconds since 1970. */
  public long millis() {
    long own = wallClockMs.getAsLong();
    long now = monotonicMs();
    return now + known.difference(own - now);
  }

  /** The lower median of sorted values and one more. */
  private static long median(long own, long[] sorted) {
    int at = sorted.length / 2;
    long median = at < sorted.length ? Math.min(own, sorted[at]) : own;
    return at > 0 ? Math.max(median, sorted[at - 1]) : median;
  }
}
