package io.quorate.raftqueue.raft.ratis.internals;

import java.util.concurrent.ExecutorService;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.ForwardingExecutorService;

/**
 * Lets a follower reply on the thread that completes an append: the log's thread for entries, the
 * network's thread for heartbeats. Ratis would wake a thread of a pool for each reply. Its other
 * tasks may block, so they stay in the pool.
 */
public final class ReplyExecutor extends ForwardingExecutorService {
  private static final ThreadLocal<Boolean> COMPLETES_APPENDS =
      ThreadLocal.withInitial(() -> false);

  private final ExecutorService pool;

  public ReplyExecutor(ExecutorService pool) {
    this.pool = pool;
  }

  /** Says whether the tasks that the current thread submits from now on are replies. */
  public static void setCompletesAppends(boolean completesAppends) {
    COMPLETES_APPENDS.set(completesAppends);
  }

  @Override
  protected ExecutorService delegate() {
    return pool;
  }

  @Override
  public void execute(Runnable task) {
    if (COMPLETES_APPENDS.get()) {
      task.run();
    } else {
      pool.execute(task);
    }
  }
}
