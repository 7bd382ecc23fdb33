package io.quorate.raftqueue.queue.leader.turns;

import io.quorate.raftqueue.queue.leader.context.FailedDecisions;
import io.quorate.raftqueue.queue.leader.context.FailedDecisions.Attempt;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.context.Timer;
import java.util.concurrent.TimeUnit;

/** What the queues of one leader share in order to take turns, whatever their types are. */
public abstract class Scheduler {

  public final CatalogWaits catalog;
  public final MovingQueues moving = new MovingQueues();
  public final CostMeter costs;
  public final DeliveryTurns turns;
  public final Slices slices;
  private final LeaderContext context;

  public Scheduler(LeaderContext context) {
    this.context = context;
    this.catalog = new CatalogWaits(context);
    this.costs = new CostMeter(context);
    this.turns = new DeliveryTurns(context, this);
    this.slices = new Slices(context, turns);
  }

  /** Whether this object still leads its queue. */
  public abstract boolean isCurrent(ScheduledQueue queue);

  /**
   * Whether the settings of a queue are known, or that it is deleted. The catalog of a new leader
   * can lag: without its settings, a queue would lose its dead letters.
   */
  public abstract boolean knows(long queueId);

  /** Whether the handover of consumers has come far enough for deliveries. */
  public abstract boolean isDelivering();

  /** Sets a timer of a queue. One that keeps throwing exceptions is put off. */
  public Timer schedule(ScheduledQueue queue, Runnable task, long delayMs) {
    return context.schedule(
        () -> {
          if (!runUnlessRefused(queue.id(), task)) {
            schedule(queue, task, TimeUnit.NANOSECONDS.toMillis(FailedDecisions.REFUSAL_NANOS));
          }
        },
        delayMs);
  }

  public boolean runUnlessRefused(long queueId, Runnable task) {
    return context.failedDecisions().runUnlessRefused(Attempt.ofTimer(queueId), task, context);
  }
}
