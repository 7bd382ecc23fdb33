package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.raft.ratis.internals.RatisInternals;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.function.CheckedConsumer;

/** Starts the replicas of a node side by side: each restores its snapshot and reads its log. */
final class GroupStarter {

  /** While Ratis reads a log with the largest entries, it takes half of this. */
  private static final long HEAP_OF_A_START = 192 << 20;

  /** A start waits for the disk part of its time. */
  private static final int THREADS =
      (int)
          Math.min(
              Math.max(1, Runtime.getRuntime().maxMemory() / HEAP_OF_A_START),
              Math.min(8, Math.max(2, Runtime.getRuntime().availableProcessors())));

  private GroupStarter() {}

  /**
   * Gives a server that has no groups yet several threads to add them. Ratis starts side by side
   * only the groups that it finds itself, which get no members if their log is empty. It starts all
   * others on one thread, and has no setting for that.
   */
  static void prepare(RaftServer server) throws IOException {
    RatisInternals.setGroupExecutor(server, () -> newPool("raft-groups"));
  }

  private static ExecutorService newPool(String name) {
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            THREADS,
            THREADS,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            DaemonThreads.named(name));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  /**
   * Returns when all starts have ended, also if one fails: the node closes then, and must not find
   * a replica half started.
   *
   * @throws IOException of a start that failed
   */
  static <T> void startAll(Collection<T> groups, CheckedConsumer<T, IOException> start)
      throws IOException {
    ExecutorService pool = newPool("raft-start");
    try {
      List<CompletableFuture<Void>> starts =
          groups.stream()
              .map(group -> CompletableFuture.runAsync(() -> run(start, group), pool))
              .toList();
      CompletableFuture.allOf(starts.toArray(CompletableFuture<?>[]::new)).join();
    } catch (CompletionException e) {
      if (e.getCause() instanceof IOException failure) {
        throw failure;
      }
      if (e.getCause() instanceof RuntimeException failure) {
        throw failure;
      }
      if (e.getCause() instanceof Error failure) {
        throw failure;
      }
      throw e;
    } finally {
      pool.shutdown();
    }
  }

  private static <T> void run(CheckedConsumer<T, IOException> start, T group) {
    try {
      start.accept(group);
    } catch (IOException e) {
      throw new CompletionException(e);
    }
  }
}
