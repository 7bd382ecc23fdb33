package io.quorate.raftqueue.thread;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/** Shows a watchdog whether something that has work gets on with it. */
@FunctionalInterface
public interface Progress {
  /** The mark while no work waits. */
  long IDLE = -1;

  /**
   * Returns a number that changes with each finished step, or {@link #IDLE}. It takes no lock that
   * a stuck thread could hold for long. One thread calls it, several times a second.
   *
   * @param nowMs of a monotonic clock
   */
  long mark(long nowMs);

  /** The thread that does the work, if it is known. */
  default @Nullable Thread thread() {
    return null;
  }

  /** Of a {@link ThreadPoolExecutor}. A long task counts only if another one waits. */
  static Progress ofPool(ExecutorService executor) {
    ThreadPoolExecutor pool = (ThreadPoolExecutor) executor;
    return nowMs -> pool.getQueue().isEmpty() ? IDLE : pool.getCompletedTaskCount();
  }
}
