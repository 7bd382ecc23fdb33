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

  /** Whether nothing was counted in the last five seconds of the last complete sample. */
  private boolean hasEndedQuietly;

  public Throughput(long nanoTime) {
    this.beginNanos = nanoTime;
  }

  public void add(long count, long nanoTime) {
    if (nanoTime - beginNanos >= SAMPLE_NANOS) {
      endSample(nanoTime);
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

  private void endSample(long nanoTime) {
    perSecond =
        (total - atBegin)
            * (double) TimeUnit.SECONDS.toNanos(1)
            / Math.max(1, nanoTime - beginNanos);
    hasEndedQuietly = nanoTime - beginNanos >= 2 * SAMPLE_NANOS;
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
    return hasEndedQuietly ? 0 : perSecond;
  }
}
