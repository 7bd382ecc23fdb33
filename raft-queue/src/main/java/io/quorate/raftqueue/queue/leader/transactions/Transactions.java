package io.quorate.raftqueue.queue.leader.transactions;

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
import io.quorate.raftqueue.queue.leader.consumers.FrontendSession;
import io.quorate.raftqueue.queue.leader.consumers.Unacked;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.context.Operations;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeader;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeaders;
import io.quorate.raftqueue.queue.leader.turns.Act;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Transactions at a leader. A transaction is proposed only if each of its operations can take
 * effect; else the log has its refusal.
 *
 * <p>The acks of a transaction of another shard are held here first. After {@code
 * shard.hold-timeout}, also if the leader has changed meanwhile, that shard is asked to cancel the
 * transaction, unless it has committed. In both cases its outbox ends the hold.
 */
public final class Transactions {

  /** Turns one operation of a transaction into what the log has. */
  public interface PartDecision {
    Operation apply(Operation part, boolean followsParts);
  }

  private final LeaderContext context;
  private final QueueLeaders queues;

  public Transactions(LeaderContext context, QueueLeaders queues) {
    this.context = context;
    this.queues = queues;
    context.state().holds().all().forEach(this::onHeld); // of earlier leaders
  }

  // ---- decide

  /**
   * A transaction or a hold as the log has it.
   *
   * @param meant whether the transaction can be about a delivery
   */
  public Operation decide(
      FrontendSession frontend,
      Operation operation,
      Predicate<Unacked> meant,
      PartDecision decide) {
    boolean isCopy = operation.getSequence() <= frontend.proposedBefore; // apply skips it
    boolean isRefused =
        isCopy
            || !operation.getHold().getReservedQueueIdsList().stream().allMatch(this::canReserve);
    List<Operation> parts =
        isRefused ? null : decideAll(frontend, Operations.parts(operation), meant, decide);
    Operation.Builder decided = operation.toBuilder();
    if (parts == null) {
      return operation.hasHold()
          ? decided.setHold(refusal(operation.getHold())).build()
          : decided.setTransaction(refusal(operation.getTransaction())).build();
    }
    if (operation.hasHold()) {
      long untilMs = context.clusterTimeMs() + context.options().holdTimeoutMs();
      decided.getHoldBuilder().clearOperations().addAllOperations(parts).setUntilMs(untilMs);
    } else {
      decided.getTransactionBuilder().clearOperations().addAllOperations(parts);
      for (Outgoing outgoing : operation.getTransaction().getOutgoingList()) {
        queues.outbox(outgoing.getQueueId()); // before it has messages
      }
    }
    return decided.build();
  }

  /** Null if one of the operations cannot take effect. */
  private @Nullable List<Operation> decideAll(
      FrontendSession frontend,
      List<Operation> parts,
      Predicate<Unacked> meant,
      PartDecision decide) {
    List<Operation> decided = new ArrayList<>(parts.size());
    for (Operation requested : parts) {
      boolean possible = hasAll(frontend, requested, meant) && hasTargets(requested.getEnqueue());
      if (possible) {
        Operation operation = decide.apply(requested, !decided.isEmpty());
        decided.add(operation);
        beginRelease(operation);
        possible =
            operation.getEnqueue().getPlacementsList().stream().noneMatch(Placement::getRefused);
      }
      if (!possible) {
        undo(decided);
        return null;
      }
    }
    return decided;
  }

  /** A message would leave its source for nowhere if its queue is being deleted. */
  private boolean hasTargets(Enqueue enqueue) {
    return !(enqueue.getNeedsRoom() || enqueue.getNeedsQueues())
        || enqueue.getQueueIdsList().stream().allMatch(this::canReserve);
  }

  private boolean canReserve(long queueId) {
    QueueLeader queue = queues.find(queueId);
    return queue != null && queue.admits(Act.RESERVE);
  }

  private static boolean isRelease(Operation operation) {
    return operation.hasAck() || operation.hasRequeue() || operation.hasDrop();
  }

  /** It only ends the transaction. */
  public static Transaction refusal(Transaction transaction) {
    Transaction.Builder refused = Transaction.newBuilder().setRefused(true);
    return (transaction.hasId() ? refused.setId(transaction.getId()) : refused).build();
  }

  private static Hold refusal(Hold hold) {
    return Hold.newBuilder().setId(hold.getId()).setRefused(true).build();
  }

  /** The same message can have been delivered to its consumer twice: only one ack counts. */
  private void beginRelease(Operation operation) {
    QueueLeader queue = isRelease(operation) ? queues.find(Holds.queueId(operation)) : null;
    if (queue != null) {
      queue.releases().begin(Holds.positions(operation));
    }
  }

  /**
   * Whether a consumer still has all messages that are acked or requeued. It has none of a deleted
   * queue: after a failover two consumers can have had the same. Nor has it any of a queue that is
   * being deleted, because the trash takes them.
   */
  private boolean hasAll(FrontendSession frontend, Operation operation, Predicate<Unacked> meant) {
    if (!isRelease(operation)) {
      return true;
    }
    DeliveredMessages messages = Operations.released(operation);
    QueueLeader queue = queues.find(messages.getQueueId());
    return queue != null
        && queue.admits(Act.RESERVE)
        && queue.releases().hasAll(frontend, messages, meant);
  }

  /** Operations that were decided do not take effect. */
  public void undo(List<Operation> operations) {
    for (int i = operations.size() - 1; i >= 0; i--) { // DoomedTwins takes back the latest first
      undo(operations.get(i).getEnqueue());
    }
    for (Operation operation : operations) {
      if (isRelease(operation)) {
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
      Placement placement =
          enqueue.getPlacementsCount() > 0
              ? enqueue.getPlacements(i)
              : Placement.getDefaultInstance();
      if (queue != null && !placement.getRefused()) {
        queue.unplace(enqueue.getMessage(), placement);
      }
    }
  }

  // ---- holds

  public void onHeld(Hold hold) {
    for (Operation release : hold.getOperationsList()) {
      QueueLeader queue = queues.find(Holds.queueId(release));
      if (queue != null) {
        queue.releases().onHeld(Holds.positions(release), !release.hasRequeue());
      }
    }
    long left = hold.getUntilMs() - context.clusterTimeMs();
    int timeout = context.options().holdTimeoutMs(); // at most, whatever the clocks are
    cancelLater(hold, Math.max(1, Math.min(left, timeout)));
  }

  private void cancelLater(Hold hold, long delayMs) {
    context.schedule(
        () -> {
          if (context.state().holds().has(hold.getId())) {
            cancel(hold);
          }
        },
        delayMs);
  }

  private void cancel(Hold hold) {
    Operation.Builder end = Outbox.endHold(hold.getId(), false).toBuilder();
    end.getEndHoldBuilder().setIsOverdue(true);
    context.send(
        hold.getHome(),
        Operation.newBuilder()
            .setCancelTransaction(
                CancelTransaction.newBuilder()
                    .setId(hold.getId())
                    .setOutgoing(Outbox.outgoing(hold.getHome(), context.shard(), end.build())))
            .build(),
        cancelled -> {
          if (!cancelled) {
            cancelLater(hold, context.options().holdTimeoutMs());
          }
        });
  }
}
