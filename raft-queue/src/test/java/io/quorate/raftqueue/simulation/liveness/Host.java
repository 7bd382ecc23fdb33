package io.quorate.raftqueue.simulation.liveness;

import java.util.ArrayDeque;
import java.util.Queue;

/** The process and the disk of a node. All work of the node goes through here. */
final class Host {
  private final Cluster cluster;
  private final Queue<Runnable> pausedTasks = new ArrayDeque<>();
  private final Queue<Runnable> hungWrites = new ArrayDeque<>();
  private int pauses;
  private int hangs;
  private int fillings;

  Host(Cluster cluster) {
    this.cluster = cluster;
  }

  void run(Runnable task) {
    if (isPaused()) {
      pausedTasks.add(task);
    } else {
      task.run();
    }
  }

  void after(long ms, Runnable task) {
    cluster.time.after(ms * 1_000, () -> run(task));
  }

  /** With a fixed delay, and a random phase. */
  void every(long ms, Runnable task) {
    after(
        cluster.time.between(0, (int) ms),
        new Runnable() {
          @Override
          public void run() {
            task.run();
            after(ms, this);
          }
        });
  }

  /** A forced write. Writes end in their order. */
  void write(Runnable done) {
    cluster.time.after(
        cluster.plan.diskMs() * 1_000L,
        () -> {
          hungWrites.add(done);
          hangDisk(0);
        });
  }

  void hangDisk(int by) {
    hangs += by;
    while (hangs == 0 && !hungWrites.isEmpty()) {
      run(hungWrites.remove());
    }
  }

  void pause(int by) {
    pauses += by;
    while (pauses == 0 && !pausedTasks.isEmpty()) {
      pausedTasks.remove().run();
    }
  }

  void fillDisk(int by) {
    fillings += by;
  }

  boolean works() {
    return pauses + hangs == 0;
  }

  boolean isPaused() {
    return pauses > 0;
  }

  boolean isLowOnDisk() {
    return fillings > 0;
  }
}
