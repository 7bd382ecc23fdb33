package io.quorate.raftqueue.queue.leader.turns;

import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Paces the work that a leader makes for itself and whose size has no bound, such as the requeue of
 * all messages of a lost node. An operation of a client waits for all that is before it in the log.
 * So such work enters the log in slices, which take turns, and only while the log has little of it.
 *
 * <p>Invariant: no slice begins while the log has the steps of two slices that are not applied.
 */
public final class Slices {

  /** One can be applied while the other is replicated. */
  private static final int IN_LOG = 2;

  /** So many steps are no slice: a queue need not wait with them for the work of other queues. */
  private static final int FEW_STEPS = 32;

  private final LeaderContext context;
  private final DeliveryTurns turns;
  private final Set<Runnable> line = new LinkedHashSet<>();

  /** Small work, which comes before the line. */
  private final Set<Runnable> ahead = new LinkedHashSet<>();

  /** The steps that this burst has put there. Thousands of small queues at once are large work. */
  private int stepsAhead;

  Slices(LeaderContext context, DeliveryTurns turns) {
    this.context = context;
    this.turns = turns;
  }

  /** How many messages a slice takes at most. */
  public int size() {
    return context.bounds().sliceSteps();
  }

  /** How many steps do not wait for the work of other queues. */
  public int fewSteps() {
    return Math.min(FEW_STEPS, size());
  }

  /** Whether a slice may enter the log now. */
  public boolean hasRoom() {
    return context.ownStepsInLog() < (long) IN_LOG * size();
  }

  /** Runs a slice now if there is room, and else in its turn. */
  public void run(Runnable slice) {
    if (hasRoom()) {
      slice.run();
    } else {
      await(slice);
    }
  }

  /** As {@link #run(Runnable)}, but work of few steps gets the next room. */
  public void run(Runnable work, int steps) {
    if (!hasRoom() && steps <= fewSteps() - stepsAhead) {
      stepsAhead += steps;
      ahead.add(work);
    } else {
      run(work);
    }
  }

  /** Runs a slice at the end of a burst, after those that wait already. Equal ones run once. */
  public void await(Runnable slice) {
    line.add(slice);
  }

  /** Before the deliveries. Without room, the application of an entry causes the next burst. */
  public void endBurst() {
    stepsAhead = 0;
    for (int left = size();
        !(ahead.isEmpty() && line.isEmpty()) && hasRoom();
        left -= LeaderContext.Bounds.QUEUE_STEPS) {
      if (left <= 0) {
        turns.scheduleNextBurst();
        return;
      }
      Iterator<Runnable> waiting = (ahead.isEmpty() ? line : ahead).iterator();
      Runnable slice = waiting.next();
      waiting.remove();
      slice.run();
    }
  }
}
