package io.quorate.raftqueue.limits;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Notices that the publishers of a shard pause again and again, and why. Not thread-safe. */
final class HeldBack {

  private static final long LASTING_NANOS = TimeUnit.SECONDS.toNanos(3);
  private static final long CALM_NANOS = TimeUnit.SECONDS.toNanos(2);

  private long sinceNanos;
  private long lastNanos;

  /** The winner of a running vote by cost: whatever has more than half of the cost wins it. */
  private @Nullable String costliest;

  private long lead;

  /**
   * A publisher begins to wait.
   *
   * @param isAnyWaiting before this one
   * @param cost that it has published since it last waited
   */
  void onPause(long now, boolean isAnyWaiting, String destination, long cost) {
    if (!isGoingOn(now, isAnyWaiting)) {
      sinceNanos = now;
      lead = 0;
    }
    lastNanos = now;
    lead += destination.equals(costliest) ? cost : -cost;
    if (lead < 0) {
      costliest = destination;
      lead = -lead;
    }
    lead = Math.min(lead, 16 * Math.max(cost, ConfirmRate.LEAST_COST)); // the past fades
  }

  /** A publisher waits no more. */
  void onResume(long now) {
    lastNanos = now;
  }

  private boolean isGoingOn(long now, boolean isAnyWaiting) {
    return costliest != null && (isAnyWaiting || now - lastNanos < CALM_NANOS);
  }

  /** Null unless publishers have been held back for some seconds. */
  @Nullable String costliest(long now, boolean isAnyWaiting) {
    long until = isAnyWaiting ? now : lastNanos;
    return isGoingOn(now, isAnyWaiting) && until - sinceNanos >= LASTING_NANOS ? costliest : null;
  }
}
