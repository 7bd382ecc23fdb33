package io.quorate.raftqueue.raft.ratis.internals;

import io.quorate.raftqueue.thread.Activity;
import java.util.concurrent.TimeUnit;

/**
 * Wakes Ratis's updater, the thread that applies entries. By itself the updater looks every 100 ms,
 * which is how it finds the entries of the short path. Without entries it looks rarely.
 */
public final class UpdaterSignal extends KeptSignal {
  private static final long IDLE_WAIT_S = 30;

  private final Activity commits = new Activity(System::nanoTime);
  private final Runnable wake = this::signal;

  /** An entry was committed without a signal. Any thread. */
  public void onCommit() {
    commits.record();
  }

  @Override
  public boolean await(long time, TimeUnit unit) throws InterruptedException {
    if (!commits.isIdle()) {
      return super.await(time, unit);
    }
    commits.whenUsed(wake);
    return super.await(IDLE_WAIT_S, TimeUnit.SECONDS);
  }
}
