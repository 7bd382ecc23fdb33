package io.quorate.raftqueue.queue.leader.messages;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;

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

  /** Full buckets are forgotten this often, also in a queue that delivers nothing. */
  private static final long SWEEP_MS = 7_000;

  private final LongSupplier nanoTime;
  private final ObjLongConsumer<Runnable> schedule;

  /** The tenant that was served longest ago is first. */
  private Map<Long, Long> usedUpToNanos = new LinkedHashMap<>();

  private long forgottenUpToNanos;
  private long lastIntervalNanos;
  private boolean isSweeping;

  /**
   * @param schedule runs a task after so many milliseconds
   * @param mayHaveDelivered whether an earlier leader may have delivered up to {@code beganNanos}
   */
  public TenantRates(
      LongSupplier nanoTime,
      ObjLongConsumer<Runnable> schedule,
      long beganNanos,
      boolean mayHaveDelivered) {
    this.nanoTime = nanoTime;
    this.schedule = schedule;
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
    lastIntervalNanos = intervalNanos;
    forget(2); // so more leave than come
    if (!isSweeping) {
      isSweeping = true;
      schedule.accept(this::sweep, SWEEP_MS);
    }
  }

  /** Forgets the buckets that are full, or too many. Returns false if it has stopped at its max. */
  private boolean forget(int max) {
    long earliest = nanoTime.getAsLong() - SLACK_NANOS;
    Iterator<Long> oldest = usedUpToNanos.values().iterator();
    for (int i = 0; i < max && oldest.hasNext(); i++) {
      long usedUpTo = oldest.next();
      if (earliest - usedUpTo < lastIntervalNanos && usedUpToNanos.size() <= MAX_BUCKETS) {
        return true;
      }
      oldest.remove();
      forgottenUpToNanos = later(forgottenUpToNanos, usedUpTo);
    }
    return !oldest.hasNext();
  }

  private void sweep() {
    boolean isComplete = forget(QueueLanes.MAX_STEPS);
    isSweeping = !usedUpToNanos.isEmpty();
    if (isSweeping) {
      schedule.accept(this::sweep, isComplete ? SWEEP_MS : 1);
    } else {
      usedUpToNanos = new LinkedHashMap<>(); // the table of a map never shrinks
    }
  }

  int bucketCount() {
    return usedUpToNanos.size();
  }

  private static long later(long oneNanos, long otherNanos) {
    return oneNanos - otherNanos > 0 ? oneNanos : otherNanos;
  }
}
