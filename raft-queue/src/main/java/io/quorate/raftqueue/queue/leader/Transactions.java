package io.quorate.raftqueue.queue.leader;

import io.quorate.log.v1.CancelTransaction;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Hold;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Outgoing;
import io.quorate.log.v1.Placement;
import io.quorate.log.v1.Transaction;
import io.quorate.raftqueue.queue.Holds;
import io.quorate.raftqueue.queue.Outbox;
import io.quorate.raftqueue.queue.leader.UnackedMessages.Unacked;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Transactions at a leader. A transaction is proposed only if each of its operations can take
 * effect; else the log has its refusal.
 *
 * <p>The acks of a transaction of another shard are held here first. After {@code
 * shard.hold-timeout}, also if the leader has changed meanwhile, that shard is asked to cancel the
 * transaction, unless it has committed. In both cases its outbox ends the hold.
 */
final class Transactions {

  private final LeaderContext context;
  private final QueueLeaders queues;
  private boolean stopped;

  Transactions(LeaderContext context, QueueLeaders queues) {
    this.context = context;
    this.queues = queues;
    context.state().holds().all().forEach(this::onHeld); // of earlier leaders
  }

  // ---- decide

  /**
   * @param meant whether the transaction can be about a delivery
   * @param decide turns one of its operations into what the log has
   */
  Transaction decide(
      FrontendSession frontend,
      Transaction transaction,
      Predicate<Unacked> meant,
      Function<Operation, Operation> decide) {
    Transaction.Builder decided = transaction.toBuilder().clearOperations();
    for (Operation requested : transaction.getOperationsList()) {
      boolean possible = hasAll(frontend, requested, meant);
      if (possible) {
        Operation operation = decide.apply(requested);
        decided.addOperations(operation);
        beginRelease(operation);
        possible =
            operation.getEnqueue().getPlacementsList().stream().noneMatch(Placement::getRefused);
      }
      if (!possible) {
        undo(decided.getOperationsList());
        return refusal(transaction);
      }
    }
    for (Outgoing outgoing : transaction.getOutgoingList()) {
      queues.outbox(outgoing.getQueueId()); // before it has messages
    }
    return decided.build();
  }

  /** It only ends the transaction. */
  static Transaction refusal(Transaction transaction) {
    Transaction.Builder refused = Transaction.newBuilder().setRefused(true);
    return (transaction.hasId() ? refused.setId(transaction.getId()) : refused).build();
  }

  /** As {@link #decide}. */
  Hold hold(
      FrontendSession frontend,
      Hold hold,
      Predicate<Unacked> meant,
      Function<Operation, Operation> decide) {
    Hold.Builder decided =
        hold.toBuilder()
            .clearOperations()
            .setUntilMs(context.clusterTimeMs() + context.options().holdTimeoutMs());
    for (Operation requested : hold.getOperationsList()) {
      if (!hasAll(frontend, requested, meant)) {
        undo(decided.getOperationsList());
        return refusal(hold);
      }
      Operation release = decide.apply(requested);
      decided.addOperations(release);
      beginRelease(release);
    }
    return decided.build();
  }

  static Hold refusal(Hold hold) {
    return Hold.newBuilder().setId(hold.getId()).setRefused(true).build();
  }

  /** The same message can have been delivered to its consumer twice: only one ack counts. */
  private void beginRelease(Operation operation) {
    QueueLeader queue = operation.hasEnqueue() ? null : queues.find(Holds.queueId(operation));
    if (queue != null) {
      queue.releases().begin(Holds.positions(operation));
    }
  }

  /**
   * Whether a consumer still has all messages that are acked or requeued. It has none of a deleted
   * queue: after a failover two consumers can have had the same.
   */
  private boolean hasAll(FrontendSession frontend, Operation operation, Predicate<Unacked> meant) {
    if (operation.hasEnqueue()) {
      return true;
    }
    DeliveredMessages messages = Decisions.released(operation);
    QueueLeader queue = queues.find(messages.getQueueId());
    return queue != null && queue.releases().hasAll(frontend, messages, meant);
  }

  /** An operation of any kind was decided and does not take effect. */
  void undo(Operation operation) {
    switch (operation.getKindCase()) {
      case TRANSACTION -> undo(operation.getTransaction().getOperationsList());
      case HOLD -> undo(operation.getHold().getOperationsList());
      default -> undo(List.of(operation));
    }
  }

  /** Operations that were decided do not take effect. */
  void undo(List<Operation> operations) {
    for (Operation operation : operations) {
      if (operation.hasEnqueue()) {
        undo(operation.getEnqueue());
      } else {
        QueueLeader queue = queues.find(Holds.queueId(operation));
        if (queue != null) {
          queue.releases().end(Holds.positions(operation));
        }
      }
    }
  }

  private void undo(Enqueue enqueue) {
    for (int i = 0; i < enqueue.getQueueIdsCount(); i++) {
      QueueLeader queue = queues.find(enqueue.getQueueIds(i));
      boolean refused = enqueue.getPlacementsCount() > 0 && enqueue.getPlacements(i).getRefused();
      if (queue != null && !refused) {
        queue.unplace(enqueue.getMessage());
      }
    }
  }

  // ---- holds

  void onHeld(Hold hold) {
    Holds.forEach(
        hold,
        (queueId, positions) -> {
          QueueLeader queue = queues.find(queueId);
          if (queue != null) {
            queue.releases().onHeld(positions);
          }
        });
    long left = hold.getUntilMs() - context.clusterTimeMs();
    int timeout = context.options().holdTimeoutMs(); // at most, whatever the clocks are
    cancelLater(hold, Math.max(1, Math.min(left, timeout)));
  }

  private void cancelLater(Hold hold, long delayMs) {
    context.schedule(
        () -> {
          if (!stopped && context.state().holds().has(hold.getId())) {
            cancel(hold);
          }
        },
        delayMs);
  }

  private void cancel(Hold hold) {
    context.send(
        hold.getHome(),
        Operation.newBuilder()
            .setCancelTransaction(
                CancelTransaction.newBuilder()
                    .setId(hold.getId())
                    .setOutgoing(
                        Outbox.outgoing(
                            hold.getHome(), context.shard(), Outbox.endHold(hold.getId(), false))))
            .build(),
        cancelled -> {
          if (!cancelled) {
            cancelLater(hold, context.options().holdTimeoutMs());
          }
        });
  }

  /** The leadership has ended. */
  void stop() {
    stopped = true;
  }
}
