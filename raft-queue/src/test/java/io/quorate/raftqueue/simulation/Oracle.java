package io.quorate.raftqueue.simulation;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.log.v1.Batch;
import io.quorate.log.v1.Drop;
import io.quorate.log.v1.Hold;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.log.v1.Run;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.message.Feedbacks;
import io.quorate.raftqueue.queue.ApplyListener;
import io.quorate.raftqueue.queue.Holds;
import io.quorate.raftqueue.queue.Outbox;
import io.quorate.raftqueue.queue.QueueListener;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.Removal;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.NoPages;
import io.quorate.raftqueue.simulation.BalanceChecker.Exit;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Checks safety at each step. It applies each committed entry once, to a state of its own, and
 * compares: with what clients requested here, with what leaders send in {@link LeaderChecker}, with
 * what clients receive in {@link ClientChecker}.
 */
final class Oracle implements ApplyListener, QueueListener {

  private final Simulation sim;
  private final ShardState state;
  private final TrackedMessages messages = new TrackedMessages();
  private final FrontendPresence presence;
  private final LeaderChecker leaders;
  private final ClientChecker clients;
  private final PurgeChecker purges;
  private final PublisherOrder queued;
  private final BalanceChecker balance;
  private final FeatureChecker features;
  private long index;

  /** Whether the operation that is applied comes from a client. */
  private boolean fromClient;

  private final Set<Long> purged = new HashSet<>();
  private final Set<TrackedMessage> held = new HashSet<>();
  private boolean closesIfEmpty;
  private Operation applied = Operation.getDefaultInstance();

  /** Whether the operation that is applied belongs to a transaction. */
  private boolean inTransaction;

  /** The latest epoch of a result. */
  private long epoch;

  /** The results of transactions, by the tag of the message that was acked for each. */
  private final Map<String, TrackedMessage> results = new HashMap<>();

  Oracle(Simulation sim) {
    this.sim = sim;
    this.state = new ShardState(new NoPages(), sim.streams().checker());
    this.presence = new FrontendPresence(sim);
    this.leaders = new LeaderChecker(sim, messages, presence);
    this.clients = new ClientChecker(sim, messages, presence, this::isClosed);
    this.purges = new PurgeChecker(sim, messages);
    this.balance = new BalanceChecker(sim, messages);
    this.features = new FeatureChecker(sim);
    this.queued = new PublisherOrder(sim, "queued");
  }

  LeaderChecker leaders() {
    return leaders;
  }

  ClientChecker clients() {
    return clients;
  }

  FrontendPresence presence() {
    return presence;
  }

  PurgeChecker purges() {
    return purges;
  }

  FeatureChecker features() {
    return features;
  }

  BalanceChecker balance() {
    return balance;
  }

  /** After all committed entries. */
  ShardState state() {
    return state;
  }

  // ---- committed entries

  void committed(long entryIndex, byte[] entry) {
    index = entryIndex;
    Batch batch;
    try {
      batch = Batch.parseFrom(entry);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
    sim.policies().onCommitted(batch);
    checkSlices(batch);
    Batch empty = batch.toBuilder().clearRuns().build();
    state.apply(empty, this);
    int cancelledBefore = features.cancelled();
    for (Run run : batch.getRunsList()) {
      fromClient = run.hasSession();
      Run.Builder one = run.toBuilder().clearOperations();
      for (Operation operation : run.getOperationsList()) {
        inTransaction = operation.hasTransaction() || operation.hasEndHold();
        features.setOperation(operation.getEnqueue());
        applied = operation;
        closesIfEmpty = operation.getCloseQueue().getIfNextPosition() > 0;
        Operation alone =
            FeatureChecker.lowerLimit(operation, features.cancelled() - cancelledBefore);
        state.apply(empty.toBuilder().addRuns(one.clone().addOperations(alone)).build(), this);
        if (operation.hasHold() || operation.hasEndHold()) {
          followHolds();
        }
        if (operation.getDrop().getDeadLetter()) {
          followLetters(operation.getDrop());
        }
      }
    }
  }

  /** A slice may begin while the log has less than two, so an entry has less than three. */
  private void checkSlices(Batch batch) {
    int slice = sim.features().bounds().sliceSteps();
    int ownRequeues = 0;
    for (Run run : batch.getRunsList()) {
      for (Operation operation : run.getOperationsList()) {
        int requeued = operation.getRequeue().getPositionsCount();
        ownRequeues += run.hasSession() ? 0 : requeued;
        sim.check(
            !run.hasSession() || requeued <= slice,
            "",
            "a node has %d requeues in one operation",
            requeued);
      }
    }
    sim.check(ownRequeues < 3 * slice, "", "the leader has %d requeues in one entry", ownRequeues);
  }

  /** From level 4 on, a closed queue makes no letter, and keeps the message until its deletion. */
  private void followLetters(Drop drop) {
    if (state.level() < Release.LEVEL_4 || !isClosed(drop.getQueueId())) {
      return;
    }
    for (long position : drop.getPositionsList()) {
      TrackedMessage message = messages.find(drop.getQueueId(), position);
      if (message != null && !message.removed && !message.deadLettered) {
        sim.log(message.tag(), "its queue is closed, and makes no letter (%s)", drop.getReason());
        sim.note(Situation.CLOSED_QUEUE_KEEPS_MESSAGE_INSTEAD_OF_LETTER);
        if (drop.getReason() == Drop.Reason.ACKED || drop.getReason() == Drop.Reason.REJECTED) {
          message.acksIgnoredByClosedQueue++;
        }
      }
    }
  }

  private void followHolds() {
    held.forEach(message -> message.heldUntilMs = sim.timeMs());
    held.clear();
    for (Hold hold : state.holds().all()) {
      for (Operation release : hold.getOperationsList()) {
        if (!release.hasRequeue()) { // a requeued message stays, and so does its key
          Holds.positions(release).stream()
              .map(position -> messages.find(Holds.queueId(release), position))
              .filter(Objects::nonNull)
              .forEach(held::add);
        }
      }
    }
    held.forEach(message -> message.heldUntilMs = Long.MAX_VALUE);
  }

  @Override
  public QueueListener of(QueueState queue) {
    return this;
  }

  @Override
  public void onEnqueued(QueueState queue, long position) {
    String payload = SimMessages.name(queue.messages().get(position).message());
    String tag = TrackedMessages.tag(queue.id(), position);
    sim.log(tag, "%s is in queue %d at %d", payload, queue.id(), position);
    TrackedMessage message = new TrackedMessage(queue.id(), position, payload, index);
    message.expiresAtMs = queue.messages().value(Column.EXPIRES_AT, position);
    long ttlFromMs = queue.messages().value(Column.TTL_FROM, position);
    if (ttlFromMs != 0 && !sim.policies().isOn()) {
      long ownEndMs = message.expiresAtMs == 0 ? Long.MAX_VALUE : message.expiresAtMs;
      long queueEndMs = ttlFromMs + sim.queueSettings(queue.id()).messageTtl();
      message.expiresAtMs = Math.min(ownEndMs, queueEndMs);
    }
    sim.policies().onEnqueued(message);
    message.readyAtMs = queue.messages().value(Column.READY_AT, position);
    sim.check(
        messages.find(queue.id(), position) == null,
        "q" + queue.id(),
        "position %d is given twice",
        position);
    boolean first = messages.add(message);
    sim.check(first, tag, "%s is queued twice", payload);
    features.onEnqueued(message);
    message.routingKey = queue.messages().get(position).message().getRoutingKey();
    leaders.tenants.onEnqueued(message);
    sim.operator().onEnqueued(payload);
    if (SimTransaction.isResult(payload)) {
      long ofResult = SimTransaction.epoch(queue.messages().get(position).message());
      sim.check(ofResult >= epoch, tag, "%s is queued after epoch %d had ended", payload, ofResult);
      epoch = ofResult;
      TrackedMessage before = results.put(SimTransaction.source(payload), message);
      sim.check(
          before == null,
          tag,
          "%s was committed by two transactions",
          SimTransaction.source(payload));
    } else if (!payload.startsWith("dead/")) {
      queued.check(queue.id() + "", payload, tag);
    }
  }

  @Override
  public void onNotEnqueued(QueueState queue, Message message, Placement placement) {
    if (placement.hasCancellation()) {
      features.onCancellationApplied(queue);
    } else if (placement.hasKey()) {
      features.onDuplicate(queue.id(), SimMessages.name(message));
    }
  }

  @Override
  public void onCancelling(QueueState queue, long position) {
    features.onCancelling(Objects.requireNonNull(messages.find(queue.id(), position)));
  }

  @Override
  public void onAcked(QueueState queue, long position) {
    TrackedMessage message = messages.find(queue.id(), position);
    if (message == null) {
      return;
    }
    message.removed = true;
    if (SimOperator.isWithdrawal(applied)) {
      message.exit = sim.operator().onWithdrawn(message, applied.getTransaction());
      checkNotUnacked(message, "withdrawn");
      return;
    }
    message.exit = fromClient ? Exit.RELEASED : Exit.WITHOUT_ACK;
    message.committed = inTransaction;
    sim.log(message.tag(), "acked by %s", fromClient ? "its consumer" : "the leader");
    if (fromClient) {
      sim.check(!message.ackRequestedBy.isEmpty(), message.tag(), "acked without a request");
    } else {
      message.ackedBeforeSent = true;
      message.mustArrive = sim.isCalm();
      sim.check(
          leaders.everAutoAck(message.queue),
          message.tag(),
          "acked by the leader without a consumer with auto-ack");
    }
    checkNotUnacked(message, "acked");
  }

  @Override
  public void onLetterLeaving(QueueState queue, long position) {
    TrackedMessage message = messages.find(queue.id(), position);
    if (message == null) {
      return; // of the outbox
    }
    if (SimOperator.isWithdrawal(applied)) {
      sim.check(!message.isHistory, message.tag(), "a letter was withdrawn that is not movable");
      message.deadLettered = false;
      message.exit = sim.operator().onWithdrawn(message, applied.getTransaction());
      return;
    }
    message.deadLettered = !fromClient; // a new leader did not know that it was being acked
    if (message.isHistory && message.ackedBeforeSent && sim.features().level() >= Release.LEVEL_4) {
      message.exit = Exit.WITHOUT_ACK;
    } else {
      message.exit = fromClient || message.isHistory ? Exit.RELEASED : Exit.FORWARDED;
    }
    if (!fromClient) {
      sim.otherShard().checkReceived(deadLetter(queue.id(), message.payload), message.tag());
    }
  }

  @Override
  public void onLetterParked(QueueState queue, long position, boolean parked) {
    sim.log(TrackedMessages.tag(queue.id(), position), parked ? "parked" : "resumed");
  }

  /** Whether it is with a client of the current leadership that did not request an ack. */
  boolean isHeld(TrackedMessage message, UnackedDelivery delivery) {
    return delivery.epoch.equals(leaders.epoch())
        && !presence.mayHaveLost(delivery)
        && !message.ackRequestedBy.contains(delivery.key());
  }

  private void checkNotUnacked(TrackedMessage message, String event) {
    if (sim.isDeleted(message.queue)) {
      return;
    }
    for (UnackedDelivery delivery : message.unacked) {
      sim.check(
          !isHeld(message, delivery),
          message.tag(),
          "%s while %s has it unacknowledged",
          event,
          delivery.receiver);
    }
  }

  @Override
  public void onLetterAdded(QueueState queue, long position) {
    if (Outbox.isOutbox(queue.id())) {
      return;
    }
    String payload = SimMessages.name(queue.messages().get(position).message());
    TrackedMessage message = new TrackedMessage(queue.id(), position, payload, index);
    messages.add(message);
    message.removed = true;
    message.deadLettered = true;
  }

  /** The trash has what no rule of its arrival lets go, and nothing that a fixed rule drops. */
  private void checkTrash(TrackedMessage message, Removal reason) {
    if (state.level() < Release.LEVEL_5 || sim.isDeleted(message.queue)) {
      return;
    }
    boolean isKept =
        state.trash().entries().stream()
            .filter(entry -> entry.record().getLabel().getQueue().getId() == message.queue)
            .map(entry -> entry.messages().get(entry.messages().nextPosition() - 1))
            .anyMatch(last -> SimMessages.name(last.message()).equals(message.payload));
    if (reason == Removal.DELIVERY_LIMIT || sim.policies().isByLaterRule(message, reason)) {
      sim.check(isKept, message.tag(), "destroyed unasked: %s", reason);
    } else {
      sim.check(!isKept || sim.policies().isOn(), message.tag(), "in the trash without a reason");
    }
  }

  /** Each dropped message has a reason that the settings of its queue give. */
  @Override
  public void onDropped(QueueState queue, long position, Removal reason) {
    TrackedMessage message = messages.find(queue.id(), position);
    // A fault can keep a leader from learning that the queue has no history.
    if (reason == Removal.ACKED
        && (sim.queueSettings(queue.id()).historyStream() != null || !sim.isCalm())) {
      onAcked(queue, position);
      message.exit = null;
      message.isHistory = true;
      message.deadLettered = true;
      return;
    }
    message.removed = true;
    message.deadLettered = queue.messages().has(position);
    sim.log(message.tag(), "dropped: %s", reason);
    checkNotUnacked(message, "dropped");
    QueueSettings rules = sim.queueSettings(queue.id());
    boolean valid =
        switch (reason) {
          case EXPIRED ->
              message.expiresAtMs != 0
                  && sim.timeMs() >= message.expiresAtMs - 2 * Simulation.CLOCK_ERROR_MS;
          case OVER_LENGTH -> queue.messages().count() >= rules.maxLength();
          case REPLACED -> rules.lastValue() && isReplaced(message);
          case DELIVERY_LIMIT -> message.countAfter(message.requeues) > rules.deliveryLimit();
          case REJECTED -> fromClient && !message.ackRequestedBy.isEmpty();
          case REFUSED, ACKED -> false;
        };
    if (sim.policies().isOn() && reason != Removal.REJECTED) {
      sim.policies().checkDropped(message, reason, queue.messages().count());
    } else {
      sim.check(valid, message.tag(), "dropped without a reason: %s", reason);
    }
    sim.check(
        message.deadLettered || rules.deadLetterExchange() == null,
        message.tag(),
        "dropped and not dead-lettered");
    if (!message.deadLettered) {
      checkTrash(message, reason);
      message.exit =
          switch (reason) {
            case EXPIRED -> Exit.EXPIRED;
            case OVER_LENGTH -> Exit.TOO_LONG;
            case REPLACED -> Exit.REPLACED;
            case DELIVERY_LIMIT -> Exit.RETURNED_TOO_OFTEN;
            default -> Exit.RELEASED;
          };
    }
  }

  /** Whether a later message had the same routing key. */
  private boolean isReplaced(TrackedMessage message) {
    return messages.of(message.queue).stream()
        .filter(other -> other.position > message.position && other.group == message.group)
        .anyMatch(
            other ->
                other.requeues > 0
                    || sim.timeMs() >= other.readyAtMs - 2 * Simulation.CLOCK_ERROR_MS);
  }

  @Override
  public void onRequeued(QueueState queue, long position, long readyAtMs) {
    TrackedMessage message = messages.find(queue.id(), position);
    if (message != null) {
      sim.log(message.tag(), "requeued");
      message.requeues++;
      sim.processes().forEach(node -> message.policiesAtRequeue.put(node, node.knownPolicies()));
      Message stored = Objects.requireNonNull(queue.messages().get(position)).message();
      int count = queue.messages().deliveryCount(position);
      int added = count - message.countAfter(message.requeues - 1);
      // Only the loss of a node leaves the count as it is: the leader requeues, or a hold is
      // overdue.
      boolean isOverdue = applied.getEndHold().getIsOverdue() && state.level() >= Release.LEVEL_5;
      // A node also returns the messages that arrive too late for a request, and no consumer has.
      boolean isUnsent =
          applied.getRequeue().getFeedback().equals(Feedbacks.UNSENT)
              && ++message.unsentRequeues <= message.timesSent - message.timesReceived;
      boolean isRight = added == (isOverdue ? 0 : 1) || (added == 0 && (!fromClient || isUnsent));
      sim.check(isRight, message.tag(), "a requeue counts %d times", added);
      message.counts.add(count);
      message.requeued.add(queue.withFeedback(position, stored));
      message.readyAtMs = Math.max(message.readyAtMs, readyAtMs);
      checkNotUnacked(message, "requeued");
    }
  }

  @Override
  public void onDelayShortened(QueueState queue, long position, long formerMs) {
    TrackedMessage message = messages.find(queue.id(), position);
    message.readyAtMs = queue.messages().value(Column.READY_AT, position);
    sim.log(message.tag(), "its delay is %d ms shorter", formerMs - message.readyAtMs);
    sim.policies()
        .checkShortened(
            message, message.readyAtMs - queue.messages().value(Column.RETRY_FROM, position));
  }

  @Override
  public void onPurged(QueueState queue, long count) {
    purged.add(queue.id());
    purges.purged(queue.id(), count);
    for (TrackedMessage message : messages.of(queue.id())) {
      if (message.exit == null && !queue.messages().has(message.position)) {
        message.exit = Exit.PURGED;
      }
      if (!message.removed && !queue.messages().has(message.position)) {
        message.removed = true;
        sim.log(message.tag(), "purged");
        checkNotUnacked(message, "purged");
        purges.checkPurged(message);
      }
    }
  }

  @Override
  public void onDeliverableChanged(QueueState queue) {
    sim.operator().onApplied(queue, index);
    sim.log(
        "q" + queue.id(),
        "delivery watermark of queue %d: %d",
        queue.id(),
        queue.deliveryWatermark());
  }

  @Override
  public void onQueueDeleted(QueueState queue) {
    sim.log("q" + queue.id(), "queue %d deleted", queue.id());
    sim.check(
        sim.isDeleted(queue.id()),
        "q" + queue.id(),
        "queue %d deleted without a request",
        queue.id());
    for (TrackedMessage message : messages.of(queue.id())) {
      message.removed = true;
      message.exit = message.exit == null ? Exit.DELETED : message.exit;
    }
  }

  @Override
  public void onCloseDecided(QueueState queue) {
    sim.log("q" + queue.id(), "queue %d is %s", queue.id(), queue.closed() ? "closed" : "open");
    if (queue.closed() && closesIfEmpty) {
      for (TrackedMessage message : messages.of(queue.id())) {
        sim.check(
            message.removed || message.timesSent > 0,
            message.tag(),
            "its queue was closed as empty while it was ready");
      }
    }
  }

  // ---- dead letters

  /** The payload of a message in the queue for dead letters. */
  static String deadLetter(long source, String payload) {
    return "dead/" + source + "/" + payload;
  }

  /**
   * The tag of a dead letter that is still in its queue although it has a destination; else null.
   */
  @Nullable String findBlockedLetter() {
    return messages
        .all()
        .filter(
            message ->
                message.deadLettered && message.exit == null && !sim.isOrphan(message.payload))
        .map(TrackedMessage::tag)
        .findFirst()
        .orElse(null);
  }

  /** Each dropped message has arrived, once: see {@link #onEnqueued}. */
  void checkDeadLetters() {
    if (sim.isDeleted(Simulation.DEAD_LETTERS) || isClosed(Simulation.DEAD_LETTERS)) {
      return;
    }
    messages
        .all()
        .filter(message -> message.deadLettered)
        .filter(message -> !sim.isDeleted(message.queue))
        .forEach(
            message ->
                sim.check(
                    messages.wasQueued(
                        deadLetter(message.queue, message.payload), Simulation.DEAD_LETTERS),
                    message.tag(),
                    "dropped and not dead-lettered"));
  }

  // ---- transactions

  /** Each message that a transaction has acked has its result, and each result such a message. */
  void checkTransactions() {
    sim.check(state.holds().all().isEmpty(), "", "a transaction still holds messages");
    if (sim.isDeleted(Simulation.RESULTS) || isClosed(Simulation.RESULTS)) {
      return;
    }
    messages
        .all()
        .filter(message -> message.committed)
        .forEach(
            message ->
                sim.check(
                    results.containsKey(message.tag()),
                    message.tag(),
                    "acked by a transaction, and its result is missing"));
    results.forEach(
        (source, result) -> {
          TrackedMessage message = messages.find(source);
          sim.check(
              message.committed || sim.isDeleted(message.queue) || purged.contains(message.queue),
              source,
              "its result is queued, although it was not acked by the transaction");
        });
  }

  /** How many messages were acked in transactions. */
  int committed() {
    return results.size();
  }

  // ---- the state at rest

  /** Unacknowledged messages, as the clients know it. */
  long unacked(long queue) {
    return messages.of(queue).stream()
        .filter(message -> !message.removed && !message.unacked.isEmpty())
        .count();
  }

  /** Ready and unacknowledged messages. */
  long count(long queue) {
    QueueState found = state.queue(queue);
    return found == null ? 0 : found.messages().count();
  }

  /** Whether a queue accepts no messages any more, since it is about to be deleted. */
  private boolean isClosed(long queue) {
    QueueState found = state.queue(queue);
    return found != null && found.closed();
  }

  /** The tag of one of the messages in a queue, for the trace. */
  String anyTag(long queue, boolean unacked) {
    return messages.of(queue).stream()
        .filter(message -> !message.removed && message.unacked.isEmpty() != unacked)
        .findFirst()
        .map(TrackedMessage::tag)
        .orElse("q" + queue);
  }
}
