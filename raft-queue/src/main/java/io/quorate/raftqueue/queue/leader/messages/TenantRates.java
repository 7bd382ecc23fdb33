package io.quorate.raftqueue.queue.leader.messages;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A token bucket for each tenant of a queue ({@code x-tenant-max-delivery-rate}). A bucket is the
 * time up to which its tokens are spent, so that another rate applies at once.
 *
 * <p>Invariant: a tenant without a bucket has spent no token after {@code forgottenUpToNanos}. So
 * neither a new leader nor a lack of memory lets a tenant exceed its rate.
 */
public final class TenantRates {
  /** A bucket holds one token and those of this time, by which timers and acks can be late. */
  public static final long SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** Each takes about 100 bytes. */
  static final int MAX_BUCKETS = 100_000;

  /** It is longer than the interval of any rate. */
  private static final long LONG_AGO_NANOS = Long.MAX_VALUE / 4;

  private final LongSupplier nanoTime;

  /** The tenant that was served longest ago is first. */
  private final Map<Long, Long> usedUpToNanos = new LinkedHashMap<>();

  private long forgottenUpToNanos;

  /**
   * @param mayHaveDelivered whether an earlier leader may have delivered up to {@code beganNanos}
   */
  public TenantRates(LongSupplier nanoTime, long beganNanos, boolean mayHaveDelivered) {
    this.nanoTime = nanoTime;
    this.forgottenUpToNanos = mayHaveDelivered ? beganNanos : beganNanos - LONG_AGO_NANOS;
  }

  long usedUpToNanos(long tenant) {
    return usedUpToNanos.getOrDefault(tenant, forgottenUpToNanos);
  }

  /** Returns 0 or less if a bucket with this time has a token. */
  long nanosToToken(long usedUpTo, long intervalNanos) {
    return intervalNanos - (nanoTime.getAsLong() - usedUpTo);
  }

  void take(long tenant, long intervalNanos) {
    long earliest = nanoTime.getAsLong() - SLACK_NANOS;
    long next = later(usedUpToNanos(tenant) + intervalNanos, earliest);
    usedUpToNanos.remove(tenant);
    usedUpToNanos.put(tenant, next);
    Iterator<Long> oldest = usedUpToNanos.values().iterator();
    for (int i = 0; i < 2 && oldest.hasNext(); i++) { // so more leave than come
      long usedUpTo = oldest.next();
      if (earliest - usedUpTo < intervalNanos && usedUpToNanos.size() <= MAX_BUCKETS) {
        return;
      }
      oldest.remove();
      forgottenUpToNanos = later(forgottenUpToNanos, usedUpTo);
    }
  }

  private static long later(long oneNanos, long otherNanos) {
    return oneNanos - otherNanos > 0 ? oneNanos : otherNanos;
  }
}
