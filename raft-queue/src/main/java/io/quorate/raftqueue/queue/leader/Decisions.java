package io.quorate.raftqueue.queue.leader;

import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.ForgetRefused;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.raftqueue.api.Release;
import io.quorate.raftqueue.queue.SessionState;
import io.quorate.raftqueue.queue.leader.FailedDecisions.Attempt;
import io.quorate.raftqueue.queue.leader.UnackedMessages.Unacked;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns the operations of frontends into those of the log: in the order of their numbers, each
 * once, and with what their queues have decided.
 */
final class Decisions {

  private static final Logger LOG = LoggerFactory.getLogger(ShardLeader.class);

  private final LeaderContext context;
  private final QueueDefinitions definitions;
  private final QueueLeaders queues;
  private final Transactions transactions;
  private final ShardMoves moves;
  private final VhostQuota quota;
  private boolean hasLoggedOversized;

  Decisions(
      LeaderContext context,
      QueueLeaders queues,
      Transactions transactions,
      VhostQuota quota,
      ShardMoves moves) {
    this.quota = quota;
    this.context = context;
    this.definitions = context.definitions();
    this.queues = queues;
    this.transactions = transactions;
    this.moves = moves;
  }

  void forgetRefused(FrontendSession frontend, long answered) {
    SessionState session = context.state().session(frontend.session());
    if (session != null && answered > frontend.answered && session.anyRefusedUpTo(answered)) {
      frontend.answered = answered;
      context.append(
          Operation.newBuilder()
              .setForgetRefused(
                  ForgetRefused.newBuilder()
                      .setSession(frontend.session())
                      .setUpToSequence(answered)));
    }
  }

  /** Appends an operation; false if it has to wait for this node's catalog. */
  boolean decide(FrontendSession frontend, Operation operation) {
    if (operation.getSequence() != frontend.lastReceived + 1) {
      return true; // received before
    }
    FailedDecisions failures = context.failedDecisions();
    if (!failures.isEmpty()
        && failures.isRefused(Attempt.of(frontend.session(), operation), context.nanoTime())) {
      frontend.resent.remove(operation.getSequence());
      append(frontend, refusal(operation));
      return true;
    }
    try {
      return decideNext(frontend, moves.withoutAbsentQueues(operation));
    } catch (RuntimeException e) {
      failures.add(Attempt.of(frontend.session(), operation), e, context);
      return true; // the frontend sends it to the next leadership
    }
  }

  private boolean decideNext(FrontendSession frontend, Operation operation) {
    if (operation.getMovedQueueIdsCount() > 0 && !operation.hasEnqueue()) {
      frontend.resent.remove(operation.getSequence());
      append(frontend, operation);
      return true;
    }
    Operation decided = operation;
    switch (operation.getKindCase()) {
      case ENQUEUE -> {
        if (!createMissingQueues(operation.getEnqueue())) {
          return false;
        }
        if (operation.getSequence() > frontend.proposedBefore) { // else apply skips this copy
          decided =
              isOverQuota(frontend, operation) ? refusal(operation) : decideEnqueue(operation);
        }
      }
      case ACK, REQUEUE -> {
        if (!mayRelease(released(operation))) {
          return false;
        }
        decided = decideRelease(frontend, operation, meant(frontend, operation));
      }
      case APPEND, STORE_OFFSET, RETAIN -> {
        if (!createIfMissing(streamId(operation))) {
          return false;
        }
        if (operation.hasAppend()
            && (context.state().quarantines().has(streamId(operation))
                || isOverQuota(frontend, operation))) {
          decided = refusal(operation);
        }
      }
      case SET_PAUSED -> {
        if (definitions.level() < Release.LEVEL_2) {
          decided = refusal(operation);
        } else if (!createIfMissing(operation.getSetPaused().getQueueId())) {
          return false;
        }
      }
      case TRANSACTION, HOLD -> {
        if (!knowsQueues(Transactions.parts(operation))) {
          return false;
        }
        Predicate<Unacked> meant = meant(frontend, operation);
        decided =
            isOverQuota(frontend, operation)
                ? refusal(operation)
                : transactions.decide(
                    frontend, operation, meant, part -> decide(frontend, part, meant));
      }
      case MOVE_PART -> {
        if (operation.getMovePart().getQueueId() > definitions.lastQueueId()) {
          return false; // without its settings the queue would lose its dead letters
        }
      }
      case CANCEL_TRANSACTION ->
          queues.outbox(operation.getCancelTransaction().getOutgoing().getQueueId());
      default -> {}
    }
    if (decided.getSerializedSize() > context.bounds().operationBytes()) {
      decided = refuseOversized(decided, operation.getSequence() > frontend.proposedBefore);
    }
    QueueLeader acked = operation.hasAck() ? queues.find(operation.getAck().getQueueId()) : null;
    boolean isAwaited = acked != null && acked.releases().isAckAwaited();
    append(frontend, decided);
    if (isAwaited) {
      context.requestFlush(); // it applies only to what was appended before
    }
    return true;
  }

  /** Such an operation is refused as a whole, so its messages do not even enter the log. */
  private boolean isOverQuota(FrontendSession frontend, Operation operation) {
    return operation.getSequence() > frontend.proposedBefore
        && !quota.admits(frontend.session(), operation);
  }

  private void append(FrontendSession frontend, Operation decided) {
    frontend.lastReceived = decided.getSequence();
    context.append(frontend.session(), decided);
  }

  /**
   * The refusal of an operation that fits into no Raft entry, such as a large message for tens of
   * thousands of queues. Proposing it would fail under every leader, and stop the whole shard.
   *
   * @param wasDecided whether the queues have counted it
   */
  private Operation refuseOversized(Operation operation, boolean wasDecided) {
    if (wasDecided) {
      transactions.undo(Transactions.parts(operation));
    }
    if (!hasLoggedOversized) {
      hasLoggedOversized = true;
      LOG.warn(
          "shard {}: refused a message or transaction that is too large together with the list of its queues: expected at most {} bytes, got {}",
          context.shard(),
          context.bounds().operationBytes(),
          operation.getSerializedSize());
    }
    return refusal(operation);
  }

  private static Operation refusal(Operation operation) {
    // Each release answers a refused transaction with a nack, whatever the operation was.
    return Operation.newBuilder()
        .setSequence(operation.getSequence())
        .setTransaction(Transactions.refusal(operation.getTransaction()))
        .build();
  }

  /** Whether the operations of a transaction can be decided; queues are created if need be. */
  private boolean knowsQueues(List<Operation> operations) {
    for (Operation operation : operations) {
      boolean known =
          switch (operation.getKindCase()) {
            case ENQUEUE -> createMissingQueues(operation.getEnqueue());
            case STORE_OFFSET -> createIfMissing(streamId(operation));
            default -> mayRelease(released(operation));
          };
      if (!known) {
        return false;
      }
    }
    return true;
  }

  /** An operation of a transaction as the log has it. */
  private Operation decide(
      FrontendSession frontend, Operation operation, Predicate<Unacked> meant) {
    return switch (operation.getKindCase()) {
      case ENQUEUE -> decideEnqueue(operation);
      case STORE_OFFSET -> operation; // only apply knows what is stored by then
      default -> decideRelease(frontend, operation, meant);
    };
  }

  /** An operation with what becomes of its message in each queue, if a queue has rules for it. */
  private Operation decideEnqueue(Operation operation) {
    Enqueue enqueue = operation.getEnqueue();
    Enqueue.Builder placed = null;
    for (int i = 0; i < enqueue.getQueueIdsCount(); i++) {
      QueueLeader queue = queues.find(enqueue.getQueueIds(i));
      Placement placement = queue == null ? null : queue.place(enqueue);
      if (placement != null && placed == null) {
        placed = enqueue.toBuilder().clearTtlMs();
        for (int before = 0; before < i; before++) {
          placed.addPlacements(Placement.getDefaultInstance());
        }
      }
      if (placed != null) {
        placed.addPlacements(placement == null ? Placement.getDefaultInstance() : placement);
      }
    }
    return placed == null ? operation : operation.toBuilder().setEnqueue(placed).build();
  }

  private boolean mayRelease(DeliveredMessages messages) {
    return messages.getRejected() ? queues.mayRemove() : queues.knows(messages.getQueueId());
  }

  private boolean createMissingQueues(Enqueue enqueue) {
    for (int i = 0; i < enqueue.getQueueIdsCount(); i++) {
      if (!queues.mayPlace(enqueue.getQueueIds(i)) || !createIfMissing(enqueue.getQueueIds(i))) {
        return false;
      }
    }
    return true;
  }

  /** False if it is not known yet whether the queue exists. */
  private boolean createIfMissing(long id) {
    if (!queues.knows(id)) {
      return false;
    }
    QueueLeader known = queues.find(id);
    if (context.state().queue(id) != null || (known != null && known.deletion().isCreated())) {
      return true;
    }
    if (!definitions.exists(id)) {
      return id <= definitions.lastQueueId();
    }
    if (!queues.isCatalogRefreshed()) {
      return false; // it may have been deleted
    }
    queues.get(id).deletion().createIfMissing();
    return true;
  }

  /** Of an operation that only streams have. */
  static long streamId(Operation operation) {
    return switch (operation.getKindCase()) {
      case APPEND -> operation.getAppend().getQueueId();
      case STORE_OFFSET -> operation.getStoreOffset().getQueueId();
      default -> operation.getRetain().getQueueId();
    };
  }

  static DeliveredMessages released(Operation operation) {
    return operation.hasAck() ? operation.getAck() : operation.getRequeue();
  }

  /**
   * Which deliveries an operation can be about: the same message may have been delivered to its
   * consumer again. An operation from before the frontend was attached is about deliveries from
   * before; one that is sent again, only about those that it named.
   */
  private static Predicate<Unacked> meant(FrontendSession frontend, Operation operation) {
    Set<Unacked> named = frontend.resent.remove(operation.getSequence());
    boolean before = operation.getSequence() <= frontend.lastBeforeAttached;
    return unacked -> named == null ? !before || unacked.fromHandover() : named.contains(unacked);
  }

  private Operation decideRelease(
      FrontendSession frontend, Operation operation, Predicate<Unacked> meant) {
    QueueLeader queue = queues.find(released(operation).getQueueId());
    return queue == null
        ? withPositions(operation, List.of(), List.of())
        : queue.releases().decide(frontend, operation, meant);
  }

  /** An ack or a requeue with its valid positions only, and the times of their retries. */
  static Operation withPositions(Operation operation, List<Long> valid, List<Long> retries) {
    DeliveredMessages messages = released(operation);
    if (valid.size() == messages.getPositionsCount() && retries.isEmpty()) {
      return operation;
    }
    DeliveredMessages.Builder checked =
        messages.toBuilder().clearPositions().addAllPositions(valid).addAllReadyAtMs(retries);
    return operation.hasAck()
        ? operation.toBuilder().setAck(checked).build()
        : operation.toBuilder().setRequeue(checked).build();
  }
}
