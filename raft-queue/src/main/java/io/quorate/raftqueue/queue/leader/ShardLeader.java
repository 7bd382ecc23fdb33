package io.quorate.raftqueue.queue.leader;

import io.quorate.link.v1.Credit;
import io.quorate.link.v1.ToShard;
import io.quorate.link.v1.Work;
import io.quorate.log.v1.DeleteQueue;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Drop;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.ForgetRefused;
import io.quorate.log.v1.Hold;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.log.v1.Transaction;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.queue.ApplyListener;
import io.quorate.raftqueue.queue.Outbox;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.SessionState;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.leader.FailedDecisions.Attempt;
import io.quorate.raftqueue.queue.leader.UnackedMessages.Unacked;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One leadership of a shard. It begins without memory; the frontends attach and hand over their
 * consumers.
 *
 * <p>An operation takes three steps. {@link #receive} decides: it checks operations and requests
 * and appends to the log. Every replica applies the entry ({@link ShardState#apply}). The {@code
 * on…} methods react: confirms and deliveries gather until {@link #flush}. For one thread.
 */
public final class ShardLeader implements ApplyListener {

  private static final Logger LOG = LoggerFactory.getLogger(ShardLeader.class);

  private final LeaderContext context;
  private final ShardState state;
  private final QueueDefinitions definitions;
  private final QueueLeaders queues;
  private final ConsumerHandover handover;
  private final FrontendSessions frontends;
  private final Peeks peeks;
  private final RequestHandler requests;
  private final Transactions transactions;

  /** Queues that were closed in this burst. */
  private final List<Long> closed = new ArrayList<>();

  private @Nullable Object settingsVersion;
  private boolean hasLoggedOversized;

  /**
   * @param connected nodes whose frontends are connected now: deliveries begin when they have
   *     attached, or after the timeout
   */
  public ShardLeader(LeaderContext context, Set<Integer> connected) {
    this.context = context;
    this.state = context.state();
    this.definitions = context.definitions();
    this.queues = new QueueLeaders(context);
    this.handover = new ConsumerHandover(context, queues, connected);
    this.frontends = new FrontendSessions(context, queues, handover);
    this.peeks = new Peeks(context);
    this.requests = new RequestHandler(context, queues, peeks);
    this.transactions = new Transactions(context, queues);
    handover.begin();
    applySettings();
  }

  // ---- decide

  public void receive(ToShard message, FrontendRoute route) {
    switch (message.getKindCase()) {
      case ATTACH -> frontends.attach(message.getAttachment(), message.getAttach(), route);
      case DETACH -> frontends.detach(message.getAttachment(), route);
      case WORK -> {
        FrontendSession frontend = frontends.find(message.getAttachment(), route);
        if (frontend != null) {
          receive(frontend, message.getWork());
        }
      }
      case KIND_NOT_SET -> {}
    }
  }

  private void receive(FrontendSession frontend, Work work) {
    frontend.lastBeforeAttached = work.getLastBeforeAttached();
    if (work.getOperationsCount() > 0) { // no entry for this alone
      forgetRefused(frontend, work.getAnsweredSequence());
    }
    for (Operation operation : work.getOperationsList()) {
      if (!frontend.blocked.isEmpty() || !decide(frontend, operation)) {
        frontend.blocked.add(operation);
      }
    }
    if (work.getUrgent() || work.getRequestsCount() > 0) {
      context.requestFlush();
    }
    for (Credit credit : work.getCreditsList()) {
      Consumer consumer = frontend.consumers().get(credit.getConsumer());
      if (consumer != null) {
        consumer.credit += credit.getCredits();
        consumer.inFlightBytes -= credit.getBytes();
        queues.touch(queues.get(consumer.queueId()));
      }
    }
    // They run at the end of the burst. A delivery that one of them causes has to be sent before
    // its
    // frontend can detach, or it would come back flagged without having been sent.
    frontend.requests.addAll(work.getRequestsList());
  }

  private void forgetRefused(FrontendSession frontend, long answered) {
    SessionState session = state.session(frontend.session());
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

  /** Appends an operation; false if it names a queue that this node's catalog does not know yet. */
  private boolean decide(FrontendSession frontend, Operation operation) {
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
      return decideNext(frontend, operation);
    } catch (RuntimeException e) {
      failures.add(Attempt.of(frontend.session(), operation), e, context);
      return true; // the frontend sends it to the next leadership
    }
  }

  private boolean decideNext(FrontendSession frontend, Operation operation) {
    Operation decided = operation;
    switch (operation.getKindCase()) {
      case ENQUEUE -> {
        if (!createMissingQueues(operation.getEnqueue())) {
          return false;
        }
        if (operation.getSequence() > frontend.proposedBefore) { // else apply skips this copy
          decided = decideEnqueue(operation);
        }
      }
      case ACK, REQUEUE -> {
        DeliveredMessages messages = messages(operation);
        boolean hasRules = operation.hasRequeue() || messages.getRejected();
        if (hasRules && !queues.knows(messages.getQueueId())) {
          return false;
        }
        decided = decideRelease(frontend, operation, meant(frontend, operation));
      }
      case TRANSACTION -> {
        Transaction transaction = operation.getTransaction();
        if (!knowsQueues(transaction.getOperationsList())) {
          return false;
        }
        Predicate<Unacked> meant = meant(frontend, operation);
        decided =
            operation.toBuilder()
                .setTransaction(
                    operation.getSequence() > frontend.proposedBefore
                        ? transactions.decide(
                            frontend, transaction, meant, part -> decide(frontend, part, meant))
                        : Transactions.refusal(transaction)) // apply skips this copy
                .build();
      }
      case HOLD -> {
        Hold hold = operation.getHold();
        if (!knowsQueues(hold.getOperationsList())) {
          return false;
        }
        Predicate<Unacked> meant = meant(frontend, operation);
        decided =
            operation.toBuilder()
                .setHold(
                    operation.getSequence() > frontend.proposedBefore
                        ? transactions.hold(
                            frontend, hold, meant, part -> decide(frontend, part, meant))
                        : Transactions.refusal(hold)) // apply skips this copy
                .build();
      }
      case CANCEL_TRANSACTION ->
          queues.get(operation.getCancelTransaction().getOutgoing().getQueueId());
      default -> {}
    }
    if (decided.getSerializedSize() > context.bounds().operationBytes()) {
      decided = refuseOversized(decided, operation.getSequence() > frontend.proposedBefore);
    }
    append(frontend, decided);
    return true;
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
      transactions.undo(operation);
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
          operation.hasEnqueue()
              ? createMissingQueues(operation.getEnqueue())
              : queues.knows(messages(operation).getQueueId());
      if (!known) {
        return false;
      }
    }
    return true;
  }

  /** An operation of a transaction as the log has it. */
  private Operation decide(
      FrontendSession frontend, Operation operation, Predicate<Unacked> meant) {
    return operation.hasEnqueue()
        ? decideEnqueue(operation)
        : decideRelease(frontend, operation, meant);
  }

  /** An operation with what becomes of its message in each queue, if a queue has rules for it. */
  private Operation decideEnqueue(Operation operation) {
    Enqueue enqueue = operation.getEnqueue();
    Enqueue.Builder placed = null;
    for (int i = 0; i < enqueue.getQueueIdsCount(); i++) {
      QueueLeader queue = queues.find(enqueue.getQueueIds(i));
      Placement placement = queue == null ? null : queue.rules().place(enqueue);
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

  private boolean createMissingQueues(Enqueue enqueue) {
    for (long id : enqueue.getQueueIdsList()) {
      if (!queues.knows(id)) {
        return false;
      }
      QueueLeader known = queues.find(id);
      if (state.queue(id) != null || (known != null && known.isCreated())) {
        continue;
      }
      if (definitions.exists(id)) {
        if (!queues.isCatalogRefreshed()) {
          return false; // it may have been deleted
        }
        queues.get(id).createIfMissing();
      } else if (id > definitions.lastQueueId()) {
        return false;
      }
    }
    return true;
  }

  private static DeliveredMessages messages(Operation operation) {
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

  /** An ack or a requeue with its valid positions only. */
  private Operation decideRelease(
      FrontendSession frontend, Operation operation, Predicate<Unacked> meant) {
    DeliveredMessages messages = messages(operation);
    QueueLeader queue = queues.find(messages.getQueueId());
    List<Long> valid =
        queue == null
            ? List.of()
            : queue.unacked().decideRelease(frontend, messages, meant, operation.hasRequeue());
    if (messages.getRejected()
        && queue != null
        && queue.rules().settings().deadLetterExchange() != null) {
      return operation.toBuilder()
          .setDrop(
              Drop.newBuilder()
                  .setQueueId(queue.id())
                  .addAllPositions(valid)
                  .setReason(Drop.Reason.REJECTED)
                  .setDeadLetter(true))
          .build();
    }
    List<Long> retries =
        queue == null || operation.hasAck() ? List.of() : queue.rules().retryTimes(valid);
    if (valid.size() == messages.getPositionsCount() && retries.isEmpty()) {
      return operation;
    }
    DeliveredMessages.Builder checked =
        messages.toBuilder().clearPositions().addAllPositions(valid).addAllReadyAtMs(retries);
    return operation.hasAck()
        ? operation.toBuilder().setAck(checked).build()
        : operation.toBuilder().setRequeue(checked).build();
  }

  /** A link broke. */
  public void routeClosed(FrontendRoute route) {
    frontends.routeClosed(route);
  }

  // ---- the catalog

  /** The catalog has all changes from before this leadership: first messages create queues. */
  public void catalogRefreshed() {
    queues.catalogRefreshed();
    catalogChanged();
    handover.deleteAbandonedQueues(); // it may not have known that they are auto-delete
  }

  /** This node's catalog has changed: operations on new queues continue. */
  public void catalogChanged() {
    applySettings();
    for (FrontendSession frontend : frontends.all()) {
      while (!frontend.blocked.isEmpty() && decide(frontend, frontend.blocked.peek())) {
        frontend.blocked.remove();
      }
    }
  }

  /** The settings of queues may have changed: rules for their messages take effect at once. */
  private void applySettings() {
    if (settingsVersion != definitions.settingsVersion()) {
      settingsVersion = definitions.settingsVersion();
      queues.settingsChanged();
    }
  }

  /** Whether an operation or a request may wait for a queue that the catalog does not know yet. */
  public boolean awaitsCatalog() {
    for (FrontendSession frontend : frontends.all()) {
      if (!frontend.blocked.isEmpty() || !frontend.requests.isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /** Deletes queues whose definition is gone, and definitions of queues that were closed. */
  public void deleteUndefinedQueues() {
    for (QueueLeader queue : List.copyOf(queues.all())) {
      if (Outbox.isOutbox(queue.id())) {
        continue;
      }
      if (definitions.exists(queue.id())) {
        if (queue.deletion().isClosed()) {
          definitions.delete(queue.id());
        }
      } else if (queue.id() <= definitions.lastQueueId()) {
        definitionDeleted(queue.id());
      }
    }
  }

  public void definitionDeleted(long queueId) {
    QueueLeader queue = queues.find(queueId);
    if (state.queue(queueId) != null || (queue != null && queue.isCreated())) {
      context.append(
          Operation.newBuilder().setDeleteQueue(DeleteQueue.newBuilder().setQueueId(queueId)));
    }
    remove(queue);
  }

  private void remove(@Nullable QueueLeader queue) {
    if (queue != null) {
      queue.onDeleted();
      frontends.endConsumers(queue.id());
      queues.remove(queue);
    }
  }

  // ---- react; a queue has no leader from the deletion of its definition on, while entries for it
  // still come

  @Override
  public void onSessionAdvanced(int node, SessionState session, long before) {
    frontends.onSessionAdvanced(node, session, before);
  }

  @Override
  public void onEnqueued(QueueState queue, long position) {
    QueueLeader leader = queues.find(queue.id());
    if (leader != null) {
      leader.onEnqueued(queue.messages(), position);
    }
  }

  @Override
  public void onDropped(QueueState queue, long position, Drop.Reason reason) {
    QueueLeader leader = queues.find(queue.id());
    if (leader != null) {
      leader.onDropped(queue.messages(), position, reason);
    }
  }

  @Override
  public void onDeadLettered(QueueState queue, long position) {
    QueueLeader leader = queues.find(queue.id());
    if (leader != null) {
      leader.onDeadLettered(queue.messages(), position);
    }
  }

  @Override
  public void onNotEnqueued(QueueState queue, Message message) {
    QueueLeader leader = queues.find(queue.id());
    if (leader != null) {
      leader.onNotEnqueued(message);
    }
  }

  @Override
  public void onAcked(QueueState queue, long position) {
    QueueLeader leader = queues.find(queue.id());
    if (leader != null) {
      leader.onAcked(position);
    }
  }

  @Override
  public void onLetterLeaving(QueueState queue, long position) {
    QueueLeader leader = queues.find(queue.id());
    if (leader != null) {
      leader.deadLetters().onLeaving(queue.messages(), position);
    }
  }

  @Override
  public void onLetterParked(QueueState queue, long position, boolean parked) {
    QueueLeader leader = queues.find(queue.id());
    if (leader != null) {
      leader.deadLetters().onParked(queue.messages(), position, parked);
    }
  }

  @Override
  public void onRequeued(QueueState queue, long position, long readyAtMs) {
    QueueLeader leader = queues.find(queue.id());
    if (leader != null) {
      leader.onRequeued(position, readyAtMs);
    }
  }

  @Override
  public void onRefused(List<Operation> operations) {
    transactions.undo(operations);
  }

  @Override
  public void onHeld(Hold hold) {
    transactions.onHeld(hold);
  }

  @Override
  public void onPurged(QueueState queue, long messages) {
    QueueLeader leader = queues.find(queue.id());
    if (leader != null) {
      leader.onPurged(queue.messages());
    }
  }

  @Override
  public void onWatermarkRaised(QueueState queue) {
    QueueLeader leader = queues.find(queue.id());
    if (leader != null) {
      queues.touch(leader);
    }
  }

  @Override
  public void onCloseDecided(QueueState queue) {
    QueueLeader leader = queues.find(queue.id());
    if (leader != null) {
      leader.deletion().onCloseDecided();
      queues.touch(leader);
    }
    if (queue.closed()) {
      closed.add(queue.id());
    }
  }

  @Override
  public void onQueueDeleted(QueueState queue) {
    remove(queues.find(queue.id()));
  }

  /** What transactions have for other shards: the number of operations. */
  public long outboxMessages() {
    return queues.outboxMessages();
  }

  /** Since when the oldest of them has waited at this leader. */
  public long oldestOutboxNanos() {
    return queues.oldestOutboxNanos();
  }

  // ---- bursts of the event loop

  /** See {@link QueueLeaders#suspendDelivery}. */
  public void suspendDelivery(boolean suspend) {
    queues.suspendDelivery(suspend);
  }

  /** At the end of each burst: runs the requests that can run, and delivers. */
  public void deliver() {
    queues.beginBurst();
    queues.recordAttachedConsumers();
    for (FrontendSession frontend : frontends.all()) {
      requests.run(frontend);
      if (frontend.hasRoomAgain()) {
        queues.touchWaiting();
      }
    }
    closed.forEach(definitions::delete); // after the replies, which tell what was deleted
    closed.clear();
    queues.deliver();
    peeks.run();
  }

  /** After {@link #deliver}: sends confirms, replies and deliveries. */
  public void flush() {
    frontends.flush();
  }

  /** The leadership has ended: the frontends look for the next leader. */
  public void stop() {
    queues.stop();
    handover.stop();
    transactions.stop();
    frontends.stop();
  }
}
