package io.quorate.raftqueue.thread;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * How far the processors of this machine or container are from being idle. Under saturation it pays
 * to wait for more work before a thread continues: larger batches save CPU, and latency is high
 * anyway. Thread-safe.
 */
public final class Saturation {

  /** Of this machine or container. */
  public static final Saturation MACHINE =
      new Saturation(System::nanoTime, Saturation::cpuLoad, Activity.PROCESS::isIdle);

  /** CPU load, 0 to 1, up to which waiting does not pay. */
  private static final double IDLE_LOAD = 0.50;

  /** CPU load from which a short wait pays. */
  private static final double BUSY_LOAD = 0.70;

  /** CPU load above which longer waits pay: the short ones do not relieve the processors enough. */
  private static final double HIGH_LOAD = 0.90;

  /** The short wait, as a part of the longest. */
  private static final double SHORT_PART = 0.15;

  /** Weight of the average before, for each {@link #SAMPLE_NANOS} since then. */
  private static final double MEMORY = 0.7;

  private static final long SAMPLE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final LongSupplier nanoTime;
  private final DoubleSupplier load;
  private final BooleanSupplier isIdle;
  private final AtomicLong sampledAt;
  private volatile double average;

  /**
   * @param load CPU load, 0 to 1; negative if unknown
   */
  Saturation(LongSupplier nanoTime, DoubleSupplier load, BooleanSupplier isIdle) {
    this.isIdle = isIdle;
    this.nanoTime = nanoTime;
    this.load = load;
    this.sampledAt = new AtomicLong(nanoTime.getAsLong());
  }

  private static double cpuLoad() {
    return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
        ? system.getCpuLoad()
        : -1;
  }

  /** The part of a longest wait that pays now: from 0 with idle processors to all of it. */
  public long share(long longest) {
    if (longest == 0) {
      return 0;
    }
    double busy = averageLoad();
    double part =
        SHORT_PART * between(IDLE_LOAD, busy, BUSY_LOAD)
            + (1 - SHORT_PART) * between(HIGH_LOAD, busy, 1);
    return (long) (longest * part);
  }

  /** Whether the processors have had next to no idle time for the last seconds. */
  public boolean isSaturated() {
    return averageLoad() > HIGH_LOAD;
  }

  private double averageLoad() {
    long now = nanoTime.getAsLong();
    long before = sampledAt.get();
    // A sample reads several files, which is much of the work of an idle node.
    long interval = SAMPLE_NANOS * (isIdle.getAsBoolean() ? 20 : average < IDLE_LOAD / 4 ? 4 : 1);
    if (now - before >= interval && sampledAt.compareAndSet(before, now)) {
      double sample = load.getAsDouble();
      if (sample >= 0) {
        double weight = 1 - Math.pow(MEMORY, (now - before) / (double) SAMPLE_NANOS);
        average += weight * (sample - average);
      }
    }
    return average;
  }

  /** How far a load is from the one to the other: 0 to 1. */
  private static double between(double from, double load, double to) {
    return Math.max(0, Math.min(1, (load - from) / (to - from)));
  }
}
