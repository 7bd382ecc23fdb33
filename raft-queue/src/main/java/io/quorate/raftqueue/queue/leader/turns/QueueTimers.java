package io.quorate.raftqueue.queue.leader.turns;

import io.quorate.raftqueue.queue.leader.context.Timer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The timers of one queue, which end with its leader. A timer can wait for an hour, and would keep
 * a deleted queue or a past leadership in memory for that time.
 */
final class QueueTimers {

  private final ScheduledQueue queue;
  private final Set<Waiting> waiting = new LinkedHashSet<>(2);
  private boolean isClosed;

  QueueTimers(ScheduledQueue queue) {
    this.queue = queue;
  }

  /** The task does not run once its timer is cancelled. */
  Timer set(Runnable task, long delayMs) {
    Waiting timer = new Waiting(task);
    waiting.add(timer);
    timer.ofLoop = queue.scheduler.schedule(queue, timer, delayMs);
    if (isClosed) {
      timer.cancel();
    }
    return timer;
  }

  /** Cancels all timers, also those that are set later. */
  void close() {
    isClosed = true;
    List.copyOf(waiting).forEach(Timer::cancel);
  }

  private final class Waiting implements Timer, Runnable {
    private final Runnable task;
    private Timer ofLoop = Timer.NONE;

    Waiting(Runnable task) {
      this.task = task;
    }

    @Override
    public void run() {
      if (waiting.contains(this) && !queue.isDeleted()) {
        task.run();
      }
      waiting.remove(this); // not before: a task that throws an exception is tried again
    }

    @Override
    public void cancel() {
      if (waiting.remove(this)) {
        ofLoop.cancel();
      }
    }
  }
}
