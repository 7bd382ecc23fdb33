package io.quorate.raftqueue.thread;

import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A {@link PeriodicTask} that runs rarely while the process is idle, and at once when work arrives
 * (decision 0084). Idle runs are aligned to the clock: all tasks then wake the processor together,
 * and all nodes probe a disk that they share at the same moment. Thread-safe.
 */
public final class PacedTask {
  private final ScheduledExecutorService executor;
  private final Activity activity;
  private final long busyMs;
  private final long idleMs;
  private final Runnable task;

  private volatile @Nullable Future<?> runs;
  private volatile boolean isIdle;
  private volatile boolean isCancelled;

  PacedTask(
      ScheduledExecutorService executor,
      Activity activity,
      long busyMs,
      long idleMs,
      Runnable task) {
    this.executor = executor;
    this.activity = activity;
    this.busyMs = busyMs;
    this.idleMs = idleMs;
    this.task = task;
  }

  /**
   * Runs a task with one pause while the process is busy, and with another while it is idle.
   *
   * @param name of the task in the log
   */
  public static PacedTask schedule(
      ScheduledExecutorService executor, long busyMs, long idleMs, String name, Runnable task) {
    return new PacedTask(
            executor, Activity.PROCESS, busyMs, idleMs, PeriodicTask.guarded(name, task))
        .start();
  }

  synchronized PacedTask start() {
    runs = executor.scheduleWithFixedDelay(this::run, busyMs, busyMs, TimeUnit.MILLISECONDS);
    return this;
  }

  /** Returns the longest planned time between the last run and the current or next one. */
  public long periodMs() {
    return isIdle ? idleMs : busyMs;
  }

  private synchronized void run() {
    if (isCancelled) {
      cancel(); // a change of the pace may have overtaken the first call
      return;
    }
    task.run();
    if (activity.isIdle() != isIdle) {
      isIdle = !isIdle;
      ignoreShutdown(this::changePace);
    }
  }

  private void changePace() {
    cancelRuns();
    if (isIdle) {
      long untilAligned = PeriodicTask.untilMultipleMs(System.currentTimeMillis(), idleMs);
      runs = executor.scheduleAtFixedRate(this::run, untilAligned, idleMs, TimeUnit.MILLISECONDS);
      activity.whenUsed(() -> ignoreShutdown(() -> executor.execute(this::run)));
    } else {
      start();
    }
  }

  private void ignoreShutdown(Runnable submission) {
    try {
      submission.run();
    } catch (RejectedExecutionException e) {
      isCancelled = true;
    }
  }

  /** Does not wait for a run that has begun. */
  public void cancel() {
    isCancelled = true;
    cancelRuns();
  }

  private void cancelRuns() {
    Future<?> current = runs;
    if (current != null) {
      current.cancel(false);
    }
  }
}
