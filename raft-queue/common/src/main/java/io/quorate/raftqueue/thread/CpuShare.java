package io.quorate.raftqueue.thread;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.function.LongSupplier;

/** How much of the processor time that a process or a thread could have had it has used. */
public final class CpuShare {

  private final LongSupplier usedNanos;
  private long lastUsedNanos;
  private long lastNanos = System.nanoTime();

  private CpuShare(LongSupplier usedNanos) {
    this.usedNanos = usedNanos;
  }

  /** Of all processors that this process may use. */
  public static CpuShare ofProcess() {
    int processors = Runtime.getRuntime().availableProcessors();
    return new CpuShare(
        () ->
            ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getProcessCpuTime() / processors
                : 0);
  }

  /** Of the one thread that calls {@link #take}. */
  public static CpuShare ofThread() {
    return new CpuShare(
        () -> {
          ThreadMXBean threads = ManagementFactory.getThreadMXBean();
          return threads.isCurrentThreadCpuTimeSupported() ? threads.getCurrentThreadCpuTime() : 0;
        });
  }

  /** From 0 to 1, since the last call. The first call only begins the measurement. */
  public synchronized double take() {
    long used = usedNanos.getAsLong();
    long now = System.nanoTime();
    double share = (used - lastUsedNanos) / (double) Math.max(1, now - lastNanos);
    lastUsedNanos = used;
    lastNanos = now;
    return Math.max(0, Math.min(1, share));
  }
}
