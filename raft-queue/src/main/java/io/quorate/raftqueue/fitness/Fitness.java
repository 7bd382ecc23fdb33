package io.quorate.raftqueue.fitness;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;

/**
 * Judges whether this node keeps up. Times are milliseconds of a monotonic clock. For one thread.
 *
 * <p>An ailment is <em>acute</em> while its measure is beyond the limit. The node has the ailment
 * for up to two more limits, so that it does not flap. A <em>strain</em> begins at half the
 * measure, or with the first pause: when a cause that all nodes share makes one of them unfit, the
 * others have reported the strain before.
 */
public final class Fitness {

  /** The time between two calls of {@link #observe}. */
  public static final long TICK_MS = 100;

  /** The same on an idle node. Such a node may miss a pause of this length. */
  public static final long IDLE_TICK_MS = 400;

  /** The least time for which work may wait. */
  public static final long MIN_LIMIT_MS = 1_000;

  /** A tick that is later than this counts as a pause of the process. */
  private static final long MIN_PAUSE_MS = 200;

  /** Pauses are an ailment if they fill a third of this time. */
  private static final long PAUSE_WINDOW_MS = 6_000;

  /** One pause counts no more than this: it is over when it is noticed, and may never recur. */
  private static final long MAX_PAUSE_MS = 1_500;

  /**
   * The measures of one moment.
   *
   * @param diskWaitMs the age of the unfinished forced write; 0 without one
   * @param ledLoopWaitMs the age of the oldest task that waits for a shard which this node leads
   * @param loopWaitMs the same for all shards. A follower that is behind delays nobody
   * @param isSaturated whether the processors have no time to spare
   * @param hasStarted whether the start is over, during which a node is slow but not sick
   */
  public record Signs(
      long diskWaitMs,
      long ledLoopWaitMs,
      long loopWaitMs,
      boolean hasDiskAlarm,
      boolean isSaturated,
      boolean hasStarted) {}

  private record Pause(long endMs, long lengthMs) {}

  private final Map<Ailment, Long> acuteSince = new EnumMap<>(Ailment.class);
  private final Map<Ailment, Long> ailingUntil = new EnumMap<>(Ailment.class);
  private final Map<Ailment, Long> strainedUntil = new EnumMap<>(Ailment.class);
  private final Deque<Pause> pauses = new ArrayDeque<>();
  private long nowMs;
  private long limitMs = MIN_LIMIT_MS;
  private long lastPauseMs;

  // Waits without the time for which the process stood still, which is not the fault of the disk.
  private long diskWaitMs;
  private long loopWaitMs;

  /** A full disk stays full during a pause, and its alarm blocks publishers meanwhile. */
  private long alarmMs;

  public Fitness(long nowMs) {
    this.nowMs = nowMs;
    this.lastPauseMs = nowMs - FitnessReport.LONG_STEADY_MS;
  }

  /**
   * Takes the measures of one tick.
   *
   * @param plannedMs the longest time since the last tick that is no delay
   * @param minTimeoutMs the minimum election timeout. The limit follows it, so that a cluster which
   *     is set up for slow machines is judged by that pace
   */
  public void observe(long timeMs, long plannedMs, Signs signs, long minTimeoutMs) {
    long lateMs = timeMs - nowMs - plannedMs;
    long ranMs = plannedMs + (lateMs > MIN_PAUSE_MS ? 0 : lateMs);
    nowMs = timeMs;
    limitMs = Math.max(MIN_LIMIT_MS, 2 * minTimeoutMs);
    diskWaitMs = Math.min(signs.diskWaitMs(), diskWaitMs + ranMs);
    loopWaitMs = signs.hasStarted() ? Math.min(signs.ledLoopWaitMs(), loopWaitMs + ranMs) : 0;
    alarmMs = signs.hasDiskAlarm() ? alarmMs + (alarmMs > 0 ? plannedMs + lateMs : ranMs) : 0;
    long pausedMs = countPauses(signs.hasStarted() ? lateMs : 0);

    boolean isBusy = signs.isSaturated() || !signs.hasStarted() || pausedMs > 0;
    if (signs.hasStarted() && diskWaitMs > limitMs / 2) {
      lastPauseMs = nowMs;
    }
    judge(Ailment.HANGING_DISK, diskWaitMs > limitMs, signs.diskWaitMs() > MIN_LIMIT_MS / 2);
    judge(
        Ailment.STALLED_LOOP,
        loopWaitMs > limitMs,
        isBusy || signs.loopWaitMs() > MIN_LIMIT_MS / 2);
    judge(Ailment.PAUSES, pausedMs > PAUSE_WINDOW_MS / 3, isBusy);
    judge(Ailment.LOW_DISK, alarmMs > MIN_LIMIT_MS, signs.hasDiskAlarm());
  }

  private long countPauses(long lateMs) {
    if (lateMs > MIN_PAUSE_MS) {
      pauses.add(new Pause(nowMs, Math.min(lateMs, MAX_PAUSE_MS)));
      lastPauseMs = nowMs;
    }
    pauses.removeIf(pause -> nowMs - pause.endMs() > PAUSE_WINDOW_MS);
    return pauses.stream().mapToLong(Pause::lengthMs).sum();
  }

  private void judge(Ailment ailment, boolean isAcute, boolean isStrained) {
    if (isAcute) {
      acuteSince.putIfAbsent(ailment, nowMs);
    } else {
      acuteSince.remove(ailment);
    }
    // A disk whose next write is slow again has not recovered.
    boolean isRelapse =
        ailment == Ailment.HANGING_DISK && isStrained && ailments().contains(ailment);
    if (isAcute || isRelapse) {
      ailingUntil.put(ailment, nowMs + lingerMs(ailment));
    }
    if (isAcute || isStrained) {
      strainedUntil.put(ailment, nowMs + MIN_LIMIT_MS);
    }
  }

  /** A node whose own disk is sick may be waiting for this one's to recover. */
  private long lingerMs(Ailment ailment) {
    return switch (ailment) {
      case HANGING_DISK, LOW_DISK -> MIN_LIMIT_MS;
      case STALLED_LOOP, PAUSES -> 2 * limitMs;
    };
  }

  /** Empty if this node is fit. */
  public Set<Ailment> ailments() {
    return lasting(ailingUntil);
  }

  /** See {@link FitnessReport#strains}. */
  public Set<Ailment> strains() {
    Set<Ailment> strains = lasting(strainedUntil);
    strains.addAll(ailments());
    return strains;
  }

  private Set<Ailment> lasting(Map<Ailment, Long> until) {
    Set<Ailment> found = EnumSet.noneOf(Ailment.class);
    until.forEach(
        (ailment, endMs) -> {
          if (nowMs < endMs) {
            found.add(ailment);
          }
        });
    return found;
  }

  /** For how long the disk has not finished a write, while the process ran. */
  long diskWaitMs() {
    return diskWaitMs;
  }

  /** Since the last pause of the process or of its disk, however short. */
  long steadyMs() {
    return nowMs - lastPauseMs;
  }

  /** The acute ailments, with the time of their beginning. */
  Map<Ailment, Long> acuteSince() {
    return acuteSince;
  }

  /** The time of the last observation. */
  long nowMs() {
    return nowMs;
  }

  long limitMs() {
    return limitMs;
  }
}
