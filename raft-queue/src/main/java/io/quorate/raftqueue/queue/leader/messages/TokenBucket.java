package io.quorate.raftqueue.queue.leader.messages;

import java.util.concurrent.TimeUnit;

/**
 * The tokens for the delivery rate of a queue or of a tenant. A bucket is only a time, so that
 * another rate applies at once.
 *
 * @param usedUpToNanos the tokens up to this time are spent
 */
public record TokenBucket(long usedUpToNanos) implements Comparable<TokenBucket> {
  /** A bucket holds one token and those of this time, by which timers and acks can be late. */
  static final long SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** It is longer than the interval of any rate. */
  private static final long LONG_AGO_NANOS = Long.MAX_VALUE / 4;

  /** The bucket of a new leader is empty if an earlier leader may have just delivered. */
  public static TokenBucket ofNewLeader(long nowNanos, boolean mayHaveDelivered) {
    return new TokenBucket(mayHaveDelivered ? nowNanos : nowNanos - LONG_AGO_NANOS);
  }

  /** Returns 0 or less if it has a token. */
  public long nanosToToken(long nowNanos, long intervalNanos) {
    return intervalNanos - (nowNanos - usedUpToNanos);
  }

  /** How many tokens it has beyond the next one. */
  public long spareTokens(long nowNanos, long intervalNanos) {
    long savedNanos = Math.min(SLACK_NANOS, -nanosToToken(nowNanos, intervalNanos));
    return Math.max(0, savedNanos) / Math.max(1, intervalNanos);
  }

  boolean isFull(long nowNanos, long intervalNanos) {
    return nanosToToken(nowNanos, intervalNanos) <= -SLACK_NANOS;
  }

  public TokenBucket withoutToken(long nowNanos, long intervalNanos) {
    return new TokenBucket(
        isFull(nowNanos, intervalNanos) ? nowNanos - SLACK_NANOS : usedUpToNanos + intervalNanos);
  }

  /** The fuller one is first. */
  @Override
  public int compareTo(TokenBucket other) {
    return Long.signum(usedUpToNanos - other.usedUpToNanos);
  }
}
