package io.quorate.raftqueue.queue.leader.letters;

import io.quorate.log.v1.Operation;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.DeadLetter.Fate;
import io.quorate.raftqueue.queue.Outbox;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.turns.Act;
import io.quorate.raftqueue.queue.leader.turns.ScheduledQueue;
import io.quorate.raftqueue.queue.leader.turns.Scheduler;
import java.util.List;
import java.util.function.Consumer;

/**
 * An {@link Outbox} at its leader: sends what transactions have for one other shard, in order. It
 * has no definition, no settings and no consumers.
 */
public final class OutboxLeader extends ScheduledQueue {

  public final Forwarder operations;

  /** Whether the target is the local shard of a node that the last attempt has not reached. */
  private boolean isUnreachable;

  private int unanswered;

  public OutboxLeader(long id, LeaderContext context, Scheduler scheduler) {
    super(id, context, scheduler);
    this.operations = new Outgoing(this);
    QueueState state = state();
    if (state != null) {
      operations.list(state.messages());
    }
  }

  @Override
  public int deliver(int maxSteps) {
    QueueState state = state();
    if (state != null && admits(Act.MAINTAIN)) {
      operations.forward(state.messages(), this::send);
    }
    return 0;
  }

  @Override
  public void onLetterAdded(QueueState state, long position) {
    operations.add(state.messages(), position);
    touch();
  }

  @Override
  public void onLetterLeaving(QueueState state, long position) {
    operations.onLeaving(state.messages(), position);
  }

  private void send(DeadLetter letter, Consumer<Fate> done) {
    unanswered++;
    sendOrSplit(
        Outbox.operation(letter),
        isTaken -> {
          unanswered--;
          isUnreachable = !isTaken && !QueueRef.isReplicated(Outbox.target(id()));
          done.accept(isTaken ? Fate.TAKEN : Fate.UNSETTLED);
          if (isUnreachable) {
            operations.endWaits(); // the node may never return, so no commit waits for it
          }
        });
  }

  /**
   * An outbox from level 2 can have messages that fit into no entry together with all their queues.
   * So a refused message goes to each half of its queues, in turn, since each half carries the
   * body.
   */
  private void sendOrSplit(Operation operation, Consumer<Boolean> done) {
    List<Long> queueIds = operation.getEnqueue().getQueueIdsList();
    context.send(
        Outbox.target(id()),
        operation,
        isTaken -> {
          if (isTaken || queueIds.size() < 2) {
            done.accept(isTaken);
            return;
          }
          int half = queueIds.size() / 2;
          sendOrSplit(
              withQueues(operation, queueIds.subList(0, half)),
              isHalfTaken -> {
                if (isHalfTaken) {
                  sendOrSplit(withQueues(operation, queueIds.subList(half, queueIds.size())), done);
                } else {
                  done.accept(false);
                }
              });
        });
  }

  private static Operation withQueues(Operation operation, List<Long> queueIds) {
    return operation.toBuilder()
        .setEnqueue(operation.getEnqueue().toBuilder().clearQueueIds().addAllQueueIds(queueIds))
        .build();
  }

  private final class Outgoing extends Forwarder {

    Outgoing(OutboxLeader outbox) {
      super(outbox);
    }

    @Override
    boolean maySend(boolean anyFailed) {
      // No operation may overtake another, as it would if a node returned between the two.
      return !anyFailed && !(isUnreachable && unanswered > 0);
    }
  }
}
