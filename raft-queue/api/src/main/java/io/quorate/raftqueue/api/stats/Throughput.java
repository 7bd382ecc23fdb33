package io.quorate.raftqueue.api.stats;

import java.util.concurrent.TimeUnit;

/**
 * Counts something, and how much of it there is per second. The rate is that of the last complete
 * sample, of five seconds or more, so it does not jump because a sample has just begun. For one
 * thread.
 */
public final class Throughput {

  private static final long SAMPLE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private long total;
  private long atBegin;
  private long beginNanos;
  private double perSecond;
  private double currentPerSecond;

  public Throughput(long nanoTime) {
    this.beginNanos = nanoTime;
  }

  public void add(long count, long nanoTime) {
    if (nanoTime - beginNanos >= SAMPLE_NANOS) {
      endSample(count, nanoTime);
    }
    total += count;
  }

  /** Adds to the total, and not to the rate. */
  public void addEarlier(long count) {
    total += count;
    atBegin += count;
  }

  /** Adds what another one has counted. Only its latest counts are recent enough for the rate. */
  void addAll(Throughput other, long nanoTime) {
    long recent = nanoTime - other.beginNanos < SAMPLE_NANOS ? other.total - other.atBegin : 0;
    add(recent, nanoTime);
    addEarlier(other.total - recent);
  }

  /**
   * @param next the count that ends the sample; 0 for a reading
   */
  private void endSample(long next, long nanoTime) {
    long nanos = nanoTime - beginNanos;
    long counted = total - atBegin;
    // A long sample ends with a pause, so only what follows the pause shows that the traffic lasts.
    long lasting = nanos < 2 * SAMPLE_NANOS ? counted : Math.min(counted, next);
    perSecond = counted * (double) TimeUnit.SECONDS.toNanos(1) / nanos;
    currentPerSecond = lasting * (double) TimeUnit.SECONDS.toNanos(1) / nanos;
    atBegin = total;
    beginNanos = nanoTime;
  }

  public long total() {
    return total;
  }

  /** A sample lasts until the next count or reading, so rare events have a rate too. */
  public double perSecond(long nanoTime) {
    add(0, nanoTime);
    return perSecond;
  }

  /** As {@link #perSecond}, but what has ended has no rate, however late somebody reads it. */
  public double currentPerSecond(long nanoTime) {
    add(0, nanoTime);
    return currentPerSecond;
  }
}
