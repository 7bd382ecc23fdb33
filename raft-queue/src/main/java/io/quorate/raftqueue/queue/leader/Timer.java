package io.quorate.raftqueue.queue.leader;

/** A task that waits for its time. Until then it keeps all that it refers to in memory. */
@FunctionalInterface
public interface Timer {

  Timer NONE = () -> {};

  /** Gives up the task. It does nothing if the task has run. */
  void cancel();
}
