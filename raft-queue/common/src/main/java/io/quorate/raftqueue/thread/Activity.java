package io.quorate.raftqueue.thread;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Whether something was used in the last seconds, and who waits for its next use. Thread-safe. */
public final class Activity {

  /** Without a use for this long, it is idle. */
  public static final long IDLE_MS = 5_000;

  /** The work of this process: entries, reads, and signs of trouble. */
  public static final Activity PROCESS = new Activity(System::nanoTime);

  /** Uses within this time are not noted, so that a busy caller only reads. */
  private static final long RESOLUTION_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final LongSupplier nanoTime;
  private final Set<Runnable> waiting = ConcurrentHashMap.newKeySet();
  private volatile long usedNanos;

  public Activity(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.usedNanos = nanoTime.getAsLong();
  }

  /** Notes a use, and runs what has waited for it. */
  public void record() {
    long now = nanoTime.getAsLong();
    if (now - usedNanos > RESOLUTION_NANOS) {
      usedNanos = now;
      runWaiting();
    }
  }

  public boolean isIdle() {
    return nanoTime.getAsLong() - usedNanos > TimeUnit.MILLISECONDS.toNanos(IDLE_MS);
  }

  /**
   * Runs a task once, however often it is given, on the thread of the next use; at once unless
   * idle. It must not block.
   */
  public void whenUsed(Runnable task) {
    waiting.add(task);
    if (!isIdle()) {
      runWaiting();
    }
  }

  private void runWaiting() {
    if (waiting.isEmpty()) {
      return;
    }
    for (Runnable task : waiting) {
      if (waiting.remove(task)) {
        task.run();
      }
    }
  }
}
