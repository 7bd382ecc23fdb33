package io.quorate.raftqueue.thread;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Schedules periodic tasks that continue after a failure. */
public final class PeriodicTask {

  private static final Logger LOG = LoggerFactory.getLogger(PeriodicTask.class);

  private static final long EARLY_MS = 2;

  private PeriodicTask() {}

  /**
   * Runs a task periodically, until the executor is shut down. If the task throws, the exception is
   * logged and the next run follows as usual.
   *
   * @param delayMs milliseconds between the end of a run and the start of the next; see {@link
   *     #pauseMs}
   * @param name name of the task in the log
   */
  public static void schedule(
      ScheduledExecutorService executor, long delayMs, String name, Runnable task) {
    runAfterPause(executor, delayMs, guarded(name, task));
  }

  private static void runAfterPause(
      ScheduledExecutorService executor, long delayMs, Runnable task) {
    Runnable run =
        () -> {
          if (!executor.isShutdown()) {
            task.run();
            runAfterPause(executor, delayMs, task);
          }
        };
    try {
      executor.schedule(run, pauseMs(delayMs), TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException e) {
      LOG.trace("a periodic task ends with its executor");
    }
  }

  /**
   * The time until the next run of a periodic task. While the process is idle, that is the next
   * multiple of the delay on the clock: waking a processor costs more than most tasks, and so the
   * tasks and the pings of all nodes share it (decision 0084).
   */
  public static long pauseMs(long delayMs) {
    return Activity.PROCESS.isIdle()
        ? untilMultipleMs(System.currentTimeMillis(), delayMs)
        : delayMs;
  }

  static long untilMultipleMs(long nowMs, long periodMs) {
    // A timer can end a moment before the clock shows its time; the task must not run twice then.
    return periodMs + EARLY_MS - (nowMs + EARLY_MS) % periodMs;
  }

  /** Returns a task that logs the exceptions of another one. */
  public static Runnable guarded(String name, Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RejectedExecutionException e) {
        // The executors of a node stop one after the other, and none waits for a run in progress.
        LOG.debug("{} has met an executor that has stopped", name);
      } catch (RuntimeException e) {
        LOG.error("{} failed; this is a defect", name, e);
      }
    };
  }
}
