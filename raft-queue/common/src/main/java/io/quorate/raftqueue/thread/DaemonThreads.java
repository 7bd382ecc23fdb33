package io.quorate.raftqueue.thread;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Creates daemon threads, which do not keep the process alive. */
public final class DaemonThreads {

  private static final long IDLE_SECONDS = 30;

  private DaemonThreads() {}

  /** Creates a thread without starting it. */
  public static Thread of(Runnable task, String name) {
    Thread thread = new Thread(task, name);
    thread.setDaemon(true);
    return thread;
  }

  /** Returns a factory for an executor. All its threads have the same name. */
  public static ThreadFactory named(String name) {
    return task -> of(task, name);
  }

  /** Up to some threads, which end when they are idle. After its shutdown it drops tasks. */
  public static ExecutorService onDemand(String name, int threads) {
    return pool(name, threads, threads, new LinkedBlockingQueue<>());
  }

  /** As {@link #onDemand}, with a thread for each task. The caller bounds the tasks. */
  public static ExecutorService asNeeded(String name) {
    return pool(name, 0, Integer.MAX_VALUE, new SynchronousQueue<>());
  }

  /**
   * Waits for an executor that is shut down. An interrupt ends the wait, and stays set.
   *
   * @return whether its tasks still run after the whole time
   */
  public static boolean isRunningAfter(ExecutorService executor, long timeoutMs) {
    try {
      return !executor.awaitTermination(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private static ExecutorService pool(
      String name, int core, int max, BlockingQueue<Runnable> tasks) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            core,
            max,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            tasks,
            named(name),
            new ThreadPoolExecutor.DiscardPolicy());
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }
}
