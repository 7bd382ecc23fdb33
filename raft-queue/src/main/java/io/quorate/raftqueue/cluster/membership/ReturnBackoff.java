package io.quorate.raftqueue.cluster.membership;

import io.quorate.raftqueue.fitness.FitnessReport;
import org.jspecify.annotations.Nullable;

/**
 * How long the preferred leader of a shard waits to get it back. The wait doubles with each return
 * that fails or does not last, because clients wait for both. A node whose network comes and goes
 * never finds itself unfit, so the others count, and all of them, since any may lead next.
 * Thread-safe.
 */
final class ReturnBackoff {

  /** Ticks in a row for which the preferred leader must be reachable, at first. */
  static final int MIN_TICKS = 10;

  /** The time for which a node that has lost the shard must be steady, at first. */
  static final long MIN_STEADY_MS = 30_000;

  private static final int MAX_TICKS = 600;

  /** Ticks of leadership after which the count begins anew. */
  private static final int STABLE_TICKS = 120;

  private int preferred;
  private long incarnation;
  private int leader;
  private int count;
  private boolean hasLed;

  /** Since the preferred leader got the shard back; negative if it has not. */
  private int ledTicks = -1;

  /**
   * To be called every second.
   *
   * @param nowIncarnation of the preferred leader, whose restart is no relapse; 0 if unknown
   */
  synchronized void observe(@Nullable Integer nowLeader, int nowPreferred, long nowIncarnation) {
    if (nowPreferred != preferred || nowIncarnation > incarnation) {
      preferred = nowPreferred;
      incarnation = nowIncarnation;
      hasLed = false;
      count = 0;
      ledTicks = -1;
    }
    if (nowLeader == null) {
      return;
    }
    if (nowLeader != preferred) {
      count += ledTicks >= 0 ? 1 : 0;
      ledTicks = -1;
    } else if (leader != 0 && leader != preferred) {
      ledTicks = 0;
    } else if (ledTicks >= 0 && ++ledTicks == STABLE_TICKS) {
      count = 0;
      ledTicks = -1;
    }
    leader = nowLeader;
    hasLed |= nowLeader == preferred;
  }

  synchronized void onFailedTransfer() {
    count++;
  }

  /**
   * @param firstTicks the wait before the first attempt
   */
  synchronized long requiredTicks(int firstTicks) {
    return count == 0 ? firstTicks : doubled(MIN_TICKS, MAX_TICKS);
  }

  /** A process that has never had the shard has not lost it, so it need not prove to be steady. */
  synchronized long requiredSteadyMs() {
    return hasLed ? doubled(MIN_STEADY_MS, FitnessReport.LONG_STEADY_MS) : 0;
  }

  private long doubled(long first, long limit) {
    return (long) Math.min(first * Math.pow(2, count), (double) limit);
  }
}
