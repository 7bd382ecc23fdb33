package io.quorate.raftqueue.queue.leader.context;

import java.util.concurrent.TimeUnit;

/** A task that waits for its time. Until then it keeps all that it refers to in memory. */
@FunctionalInterface
public interface Timer {

  /** What is due later is checked again after this time. */
  long MAX_DELAY_MS = TimeUnit.HOURS.toMillis(1);

  Timer NONE = () -> {};

  /** Gives up the task. It does nothing if the task has run. */
  void cancel();
}
