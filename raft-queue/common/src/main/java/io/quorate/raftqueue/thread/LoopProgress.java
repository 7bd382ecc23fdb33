package io.quorate.raftqueue.thread;

import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The progress of an event loop that does not tell whether it has work: it is given empty tasks as
 * probes. Further probes follow one that waits, so a loop that works off a long queue keeps coming
 * to one.
 */
public final class LoopProgress implements Progress {
  /** An idle loop is not woken more often. */
  private static final long IDLE_PERIOD_MS = 2_000;

  private static final long WAITING_PERIOD_MS = 500;
  private static final int MAX_WAITING = 1_000;

  private final Executor loop;
  private final AtomicInteger waiting = new AtomicInteger();
  private final AtomicLong steps = new AtomicLong();
  private volatile @Nullable Thread thread;

  // Of the watchdog's thread.
  private long seenSteps = -1;
  private long sinceMs;

  public LoopProgress(Executor loop) {
    this.loop = loop;
    probe(); // finds the thread before it can get stuck
  }

  /** The loop has come to other work than a probe. Only its own thread calls this. */
  public void step() {
    steps.lazySet(steps.get() + 1);
  }

  @Override
  public long mark(long nowMs) {
    int probes = waiting.get();
    if (seenSteps < 0 || (probes == 0 && steps.get() != seenSteps)) {
      sinceMs = nowMs;
    } else if (probes < MAX_WAITING
        && nowMs - sinceMs >= (probes == 0 ? IDLE_PERIOD_MS : WAITING_PERIOD_MS)) {
      sinceMs = nowMs;
      probe();
    }
    seenSteps = steps.get();
    return waiting.get() == 0 ? IDLE : seenSteps;
  }

  private void probe() {
    waiting.incrementAndGet();
    try {
      loop.execute(
          () -> {
            thread = Thread.currentThread();
            step();
            waiting.decrementAndGet();
          });
    } catch (RejectedExecutionException e) {
      // The probe stays unanswered: a loop that has ended serves nobody.
    }
  }

  @Override
  public @Nullable Thread thread() {
    return thread;
  }
}
