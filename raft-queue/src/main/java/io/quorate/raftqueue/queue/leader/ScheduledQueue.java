package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.queue.QueueListener;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import org.jspecify.annotations.Nullable;

/**
 * A queue of any type, or an outbox, which {@link QueueLeaders} gives a turn at the end of a burst.
 */
abstract class ScheduledQueue implements QueueListener {

  final LeaderContext context;
  final QueueLeaders leaders;
  private final long id;

  /** Whether it is listed in {@link QueueLeaders#touch}. */
  boolean touched;

  private CostMeter.@Nullable Account account;

  private boolean isUsed;

  ScheduledQueue(long id, LeaderContext context, QueueLeaders leaders) {
    this.id = id;
    this.context = context;
    this.leaders = leaders;
  }

  public final long id() {
    return id;
  }

  public final @Nullable QueueState state() {
    return context.state().queue(id);
  }

  public final boolean isSetAside() {
    return context.state().quarantines().has(id);
  }

  public final void touch() {
    leaders.turns.touch(this);
  }

  public final void use() {
    isUsed = true;
  }

  public final boolean takeUse() {
    boolean wasUsed = isUsed;
    isUsed = false;
    return wasUsed;
  }

  /** Also if the queue has rested meanwhile: it is not this leader's any more. */
  /** Counts work for this queue, in the units of {@link CostMeter}. */
  final void charge(long cost) {
    account = leaders.costs.add(id, account, cost);
  }

  final boolean isDeleted() {
    return !leaders.isCurrent(this);
  }

  /**
   * Sends messages, as far as the watermark and memory allow.
   *
   * @param maxSteps messages after which it stops, and touches the queue for a later burst
   * @return how many messages it has released, sent or dropped
   */
  abstract int deliver(int maxSteps);

  /** Reads a message from its page. The queue then delivers in the same burst. */
  final void load(QueueMessages messages, long position, Runnable loaded) {
    MessageStore store = context.state().store();
    store.load(
        messages,
        position,
        () -> {
          loaded.run();
          leaders.turns.onLoaded(this);
        });
    store.readAhead(messages, position);
  }
}
