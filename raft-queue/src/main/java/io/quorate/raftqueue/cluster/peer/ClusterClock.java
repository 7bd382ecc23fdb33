package io.quorate.raftqueue.cluster.peer;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;

/**
 * The time by which messages expire and are delayed: this node's own wall clock, unless it differs
 * from the lower median of the clocks of all nodes. So one wrong clock of three has no effect. The
 * clock of a node that is disconnected still counts: without it the time could jump. Thread-safe.
 */
public final class ClusterClock {

  /** The own clock may differ by this much: a jump would be worse. */
  static final long TOLERANCE_MS = 50;

  private final LongSupplier wallClockMs;
  private final LongSupplier nanoTime;
  private final Map<Integer, Difference> differences = new ConcurrentHashMap<>();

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
  public void observe(int node, long clockMs, long ageNanos) {
    long least = clockMs - monotonicMs();
    differences.put(
        node, new Difference(least, least + TimeUnit.NANOSECONDS.toMillis(ageNanos) + 1));
  }

  private long monotonicMs() {
    return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
  }

  /** Milliseconds since 1970. */
  public long millis() {
    long own = wallClockMs.getAsLong();
    long earliest = median(own, Difference::least) - TOLERANCE_MS;
    long latest = median(own, Difference::most) + TOLERANCE_MS;
    return Math.max(earliest, Math.min(latest, own));
  }

  private long median(long own, ToLongFunction<Difference> bound) {
    long now = monotonicMs();
    long[] clocks =
        LongStream.concat(
                LongStream.of(own),
                differences.values().stream().mapToLong(other -> now + bound.applyAsLong(other)))
            .sorted()
            .toArray();
    return clocks[(clocks.length - 1) / 2];
  }
}
