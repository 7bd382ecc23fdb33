package io.quorate.raftqueue.simulation;

import io.quorate.raftqueue.shard.EventLoop;
import java.util.ArrayDeque;

/** The event loop of a shard on virtual time, with turns of random length and stalls. */
final class SimLoop implements EventLoop {

  private final SimNode node;
  private final SimTime time;
  private final boolean mayStall;
  private final ArrayDeque<Runnable> inbox = new ArrayDeque<>();
  private Runnable hook = () -> {};
  private boolean scheduled;
  private boolean direct;

  SimLoop(SimNode node, SimTime time) {
    this(node, time, true);
  }

  SimLoop(SimNode node, SimTime time, boolean mayStall) {
    this.mayStall = mayStall;
    this.node = node;
    this.time = time;
  }

  @Override
  public void execute(Runnable task) {
    if (direct) {
      task.run();
      return;
    }
    inbox.add(task);
    scheduleBurst();
  }

  private void scheduleBurst() {
    if (!scheduled) {
      scheduled = true;
      boolean stalls = mayStall && time.oneIn(500);
      node.later(stalls ? time.between(50_000, 400_000) : time.between(10, 150), this::burst);
    }
  }

  private void burst() {
    scheduled = false;
    int limit = time.oneIn(4) ? time.between(1, 4) : 100;
    Runnable task;
    for (int i = 0; i < limit && (task = inbox.poll()) != null; i++) {
      task.run();
    }
    hook.run();
    if (!inbox.isEmpty()) {
      scheduleBurst();
    }
  }

  /** Runs a blocking call: all tasks before it run first. */
  void waitFor(Runnable call) {
    Runnable task;
    while ((task = inbox.poll()) != null) {
      task.run();
    }
    direct = true;
    try {
      call.run();
    } finally {
      direct = false;
    }
  }

  @Override
  public void schedule(Runnable task, long delayMs) {
    node.later(delayMs * 1000 + time.between(0, 500), () -> execute(task));
  }

  /** Some runs simulate a saturated processor. */
  @Override
  public long batchDelayNanos() {
    return time.batchDelayUs() * 1_000L;
  }

  @Override
  public long nanoTime() {
    return time.now() * 1000;
  }

  @Override
  public void afterBurst(Runnable hook) {
    this.hook = hook;
  }
}
