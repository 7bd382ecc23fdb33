package io.quorate.raftqueue.queue.leader.messages;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;

/**
 * A {@link TokenBucket} for each tenant of a queue ({@code x-tenant-max-delivery-rate}).
 *
 * <p>Invariant: {@code ofOthers} is no fuller than the bucket of any tenant that is not listed. So
 * neither a new leader nor a lack of memory lets a tenant exceed its rate.
 */
public final class TenantRates {
  /** Each takes about 100 bytes. */
  static final int MAX_BUCKETS = 100_000;

  /** Full buckets are forgotten this often, also in a queue that delivers nothing. */
  private static final long SWEEP_MS = 7_000;

  private final LongSupplier nanoTime;
  private final ObjLongConsumer<Runnable> schedule;

  /** The tenant that was served longest ago is first. */
  private Map<Long, TokenBucket> buckets = new LinkedHashMap<>();

  private TokenBucket ofOthers;
  private long lastIntervalNanos;
  private boolean isSweeping;

  /**
   * @param schedule runs a task after so many milliseconds
   * @param first the bucket with which each tenant begins
   */
  public TenantRates(LongSupplier nanoTime, ObjLongConsumer<Runnable> schedule, TokenBucket first) {
    this.nanoTime = nanoTime;
    this.schedule = schedule;
    this.ofOthers = first;
  }

  TokenBucket bucketOf(long tenant) {
    return buckets.getOrDefault(tenant, ofOthers);
  }

  /** As {@link TokenBucket#nanosToToken}, at the present time. */
  long nanosToToken(TokenBucket bucket, long intervalNanos) {
    return bucket.nanosToToken(nanoTime.getAsLong(), intervalNanos);
  }

  void take(long tenant, long intervalNanos) {
    TokenBucket next = bucketOf(tenant).withoutToken(nanoTime.getAsLong(), intervalNanos);
    buckets.remove(tenant);
    buckets.put(tenant, next);
    lastIntervalNanos = intervalNanos;
    forget(2); // so more leave than come
    if (!isSweeping) {
      isSweeping = true;
      schedule.accept(this::sweep, SWEEP_MS);
    }
  }

  /** Forgets the buckets that are full, or too many. Returns false if it has stopped at its max. */
  private boolean forget(int max) {
    long now = nanoTime.getAsLong();
    Iterator<TokenBucket> oldest = buckets.values().iterator();
    for (int i = 0; i < max && oldest.hasNext(); i++) {
      TokenBucket bucket = oldest.next();
      if (!bucket.isFull(now, lastIntervalNanos) && buckets.size() <= MAX_BUCKETS) {
        return true;
      }
      oldest.remove();
      ofOthers = bucket.compareTo(ofOthers) > 0 ? bucket : ofOthers;
    }
    return !oldest.hasNext();
  }

  private void sweep() {
    boolean isComplete = forget(QueueLanes.MAX_STEPS);
    isSweeping = !buckets.isEmpty();
    if (isSweeping) {
      schedule.accept(this::sweep, isComplete ? SWEEP_MS : 1);
    } else {
      buckets = new LinkedHashMap<>(); // the table of a map never shrinks
    }
  }

  int bucketCount() {
    return buckets.size();
  }
}
