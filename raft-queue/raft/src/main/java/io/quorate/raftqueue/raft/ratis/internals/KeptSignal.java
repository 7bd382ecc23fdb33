package io.quorate.raftqueue.raft.ratis.internals;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.AwaitForSignal;

/**
 * Wakes one thread. Ratis's class loses a signal that comes just before the wait, so its threads
 * have to poll. This one keeps it for the next wait. Thread-safe.
 */
public class KeptSignal extends AwaitForSignal {
  private final Semaphore signals = new Semaphore(0);

  public KeptSignal() {
    super("kept");
  }

  @Override
  public void await() throws InterruptedException {
    signals.acquire();
  }

  @Override
  public boolean await(long time, TimeUnit unit) throws InterruptedException {
    return signals.tryAcquire(time, unit);
  }

  @Override
  public void signal() {
    if (signals.availablePermits() == 0) {
      signals.release();
    }
  }
}
