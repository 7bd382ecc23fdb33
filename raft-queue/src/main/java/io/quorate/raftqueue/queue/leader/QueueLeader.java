package io.quorate.raftqueue.queue.leader;

import io.quorate.link.v1.ConsumerState;
import io.quorate.link.v1.Get;
import io.quorate.link.v1.GetReply;
import io.quorate.link.v1.PendingRelease;
import io.quorate.link.v1.Reply;
import io.quorate.link.v1.Request;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.DeliveryWatermark;
import io.quorate.log.v1.Drop;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Purge;
import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.MessageSize;
import io.quorate.raftqueue.api.RefusedException.Reason;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.UnackedMessages.PendingGet;
import io.quorate.raftqueue.queue.leader.UnackedMessages.Unacked;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.queue.storage.QueuedMessage;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One queue at its leader: its consumers, its unacknowledged messages, and what is delivered next.
 *
 * <p>{@code decide…} turns a client's command into operations for the log, {@code on…} reacts to
 * operations that were applied, {@code deliver} sends ready messages.
 *
 * <p>Invariants: a message is delivered to one consumer at a time, and only up to the replicated
 * delivery watermark. A message that may have been delivered before is flagged redelivered. With
 * auto-ack a message is sent after its ack is applied, so at most once.
 */
final class QueueLeader {

  /**
   * A cancel or a drain: confirmed when the last message with auto-ack was sent to its consumer.
   */
  private record PendingCancel(Consumer consumer, long requestId) {}

  private final long id;
  private final LeaderContext context;
  private final QueueLeaders leaders;
  private final QueueConsumers consumers = new QueueConsumers();
  private final MessageGroups groups = new MessageGroups(this::mayBeUnacked);
  private final UnackedMessages unacked = new UnackedMessages(groups::onReleased);
  private final ReadyMessages ready = new ReadyMessages();
  private final ArrayDeque<PendingGet> gets = new ArrayDeque<>();

  private final ArrayDeque<PendingCancel> cancels = new ArrayDeque<>();
  private final QueueDeletion deletion;
  private final QueueRules rules;
  private final Forwarder deadLetters;
  private final WatermarkStep step;
  private final QueueStatistics statistics;
  private long requestedWatermark;

  /** Messages up to here may have been delivered by an earlier leader. */
  private final long redeliveredUpTo;

  /** Messages that were sent on a link that broke: they may have been delivered. */
  private final Set<Long> redelivered = new HashSet<>();

  /**
   * Whether a purge is in the log and not applied. Meanwhile nothing is delivered: if the purge is
   * lost with this leader, later messages must not have overtaken those that it was to remove.
   */
  private boolean purging;

  private boolean creationProposed;

  /** Whether the next message is being read from its page. */
  private boolean loading;

  /** Messages that the current {@link #deliver(int)} has sent or dropped. */
  private int steps;

  /** Whether it is listed in {@link QueueLeaders#touch}. */
  boolean touched;

  QueueLeader(long id, LeaderContext context, QueueLeaders leaders) {
    this.id = id;
    this.context = context;
    this.leaders = leaders;
    this.deletion = new QueueDeletion(this, context, leaders);
    this.step =
        new WatermarkStep(
            context.options().watermarkMinStep(), context.options().watermarkMaxStep());
    this.statistics = new QueueStatistics(this, context);
    QueueState state = state();
    this.redeliveredUpTo =
        state == null
            ? 0
            : Math.min(state.deliveryWatermark(), state.messages().nextPosition() - 1);
    this.rules = new QueueRules(this, context, leaders);
    this.deadLetters = new Forwarder(this, context, leaders);
    if (state != null) {
      deadLetters.list(state.messages());
      for (long chunk : state.messages().chunksWith(Column.PRIORITY)) {
        state
            .messages()
            .forEachValue(
                chunk, Column.PRIORITY, (position, value) -> ready.addPriority(value, position));
      }
    }
  }

  long id() {
    return id;
  }

  /** The replicated state; null until the first message. */
  @Nullable QueueState state() {
    return context.state().queue(id);
  }

  /** Whether it only keeps its messages: see {@link io.quorate.raftqueue.queue.Quarantines}. */
  boolean isSetAside() {
    return context.state().quarantines().has(id);
  }

  QueueConsumers consumers() {
    return consumers;
  }

  QueueDeletion deletion() {
    return deletion;
  }

  Forwarder deadLetters() {
    return deadLetters;
  }

  UnackedMessages unacked() {
    return unacked;
  }

  QueueStatistics statistics() {
    return statistics;
  }

  QueueRules rules() {
    return rules;
  }

  long readyCount() {
    QueueState state = state();
    if (state == null) {
      return 0;
    }
    long count =
        state.messages().count() - unacked.notReady() - deadLetters.count() - rules.delayedCount();
    if (count < 0 || deadLetters.count() < 0 || rules.delayedCount() < 0 || rules.proposed() < 0) {
      context.onDefect(
          "queue %d has %d messages, but its leader counts %d with consumers, %d dead letters, %d delayed and %d proposed"
              .formatted(
                  id,
                  state.messages().count(),
                  unacked.notReady(),
                  deadLetters.count(),
                  rules.delayedCount(),
                  rules.proposed()));
    }
    return count;
  }

  /**
   * Whether it has no other messages than unacknowledged ones; delayed ones and dead letters count.
   */
  boolean isEmpty() {
    QueueState state = state();
    return state == null || state.messages().count() == unacked.count();
  }

  /** How many messages consumers could receive now. */
  long credit() {
    if (rules.settings().messageGroups()) {
      return 0; // the next message may have to wait for its group
    }
    if (!rules.settings().singleActiveConsumer()) {
      return consumers.credit();
    }
    Consumer active = activeConsumer();
    return active != null && active.canReceive() ? active.credit : 0;
  }

  /** Bytes of bodies and properties of the ready messages. */
  long readyBytes() {
    QueueState state = state();
    return state == null
        ? 0
        : state.messages().payload() - deadLetters.bytes() - rules.delayedBytes() - unacked.bytes();
  }

  boolean isReady(long position) {
    QueueState state = state();
    return state != null
        && state.messages().has(position)
        && !isHeldBack(state.messages(), position);
  }

  /** Whether a message is with a consumer, about to be removed, a dead letter, or delayed. */
  private boolean isHeldBack(QueueMessages messages, long position) {
    return unacked.has(position)
        || messages.isDeadLetter(position)
        || rules.isDelayed(messages, position);
  }

  private long firstReady(QueueMessages messages) {
    return rules.settings().messageGroups()
        ? groups.first(messages, ready, position -> isHeldBack(messages, position))
        : ready.first(messages, position -> isHeldBack(messages, position));
  }

  /** Whether a consumer that is not handed over yet may have a message. */
  private boolean mayBeUnacked(long position) {
    return position <= redeliveredUpTo && !leaders.consumersKnown();
  }

  /** The delay of a message has passed. */
  void release(QueueMessages messages, long position) {
    ready.add(messages, position);
  }

  /**
   * The position of the message that is going to be dropped to make room: the oldest ready one of
   * the lowest priority; -1 without one.
   */
  long takeFirstReady() {
    QueueState state = state();
    long position =
        state == null
            ? -1
            : ready.firstOfLowestPriority(state.messages(), at -> isHeldBack(state.messages(), at));
    if (state != null && rules.settings().messageGroups()) {
      long waiting =
          groups.firstWaiting(state.messages(), false, at -> isHeldBack(state.messages(), at));
      position = waiting >= 0 && (position < 0 || waiting < position) ? waiting : position;
    }
    if (position >= 0) {
      leave(position);
    }
    return position;
  }

  /** A ready message is going to be dropped. */
  void leave(long position) {
    QueueState state = state();
    unacked.leave(position, state == null ? 0 : state.messages().payload(position));
    ready.remove(position);
  }

  /** Whether the queue is in the shard's state, or will be. */
  boolean isCreated() {
    return creationProposed || state() != null;
  }

  /** A queue enters the shard's state with its first message. */
  void createIfMissing() {
    if (!isCreated()) {
      creationProposed = true;
      context.append(
          Operation.newBuilder().setCreateQueue(CreateQueue.newBuilder().setQueueId(id)));
    }
  }

  // ---- decide: acks and requeues

  /** From here on no other operation releases these messages. */
  void beginRelease(List<Long> positions) {
    positions.forEach(unacked::beginRequeue);
  }

  /** That operation has no effect. Messages are requeued now if that was due meanwhile. */
  void endRelease(List<Long> positions) {
    decideRequeue(new ArrayList<>(positions.stream().filter(unacked::endRequeue).toList()));
  }

  /** Ends the consumers that have kept a message since before a time. */
  void endOverdueConsumers(long nanoTime) {
    Set<Consumer> overdue = new HashSet<>();
    List<Long> gotten = new ArrayList<>(); // the gets of a node are one consumer
    unacked.forEach(
        (position, message) -> {
          if (message.autoAcked() == null && message.sinceNanos() - nanoTime < 0) {
            if (message.consumer().isForGets()) {
              gotten.add(position);
            } else {
              overdue.add(message.consumer());
            }
          }
        });
    decideRequeue(gotten);
    end(overdue);
    if (leaders.consumersKnown()) {
      deletion.closeIfAbandoned();
    }
  }

  /** Ends consumers, and requeues their messages. */
  private void end(Set<Consumer> ended) {
    for (Consumer consumer : ended) {
      consumer.cancelled = true;
      removeConsumer(consumer);
      consumer.frontend().consumers().remove(consumer.id());
      consumer.frontend().consumerEnded(consumer.id());
      consumer.frontend().consumerEnded(consumer.id()); // the second takes its messages
    }
    decideRequeueAll(ended::contains);
  }

  /** Some consumers are gone: requeues all their messages. */
  void decideRequeueAll(Predicate<Consumer> consumers) {
    decideRequeue(unacked.positionsOf(consumers));
  }

  private void decideRequeue(List<Long> positions) {
    positions.removeIf(position -> !unacked.beginRequeue(position));
    for (int from = 0; from < positions.size(); from += MessageSize.MAX_POSITIONS) {
      int to = Math.min(positions.size(), from + MessageSize.MAX_POSITIONS);
      List<Long> some = positions.subList(from, to);
      context.append(
          Operation.newBuilder()
              .setRequeue(
                  DeliveredMessages.newBuilder()
                      .setQueueId(id)
                      .addAllPositions(some)
                      .addAllReadyAtMs(rules.retryTimes(some))));
    }
  }

  // ---- decide: requests

  /**
   * Ends all consumers for one that takes over, also cancelled ones that still have messages. False
   * until these messages are ready again: they come before later ones.
   */
  boolean endConsumers() {
    if (rules.settings().singleActiveConsumer()) {
      return true; // such a queue refuses the one that takes over
    }
    if (consumers.count() > 0 || !unacked.anyRequeuing()) {
      Set<Consumer> ended = consumers.allActive();
      unacked.forEach(
          (position, message) -> {
            if (message.autoAcked() == null && !message.consumer().isForGets()) {
              ended.add(message.consumer());
            }
          });
      end(ended);
    }
    return !unacked.anyRequeuing();
  }

  void consume(FrontendSession frontend, long requestId, ConsumerState state) {
    if (consumers.anyExclusive()
        || (state.getExclusive()
            && (consumers.count() > 0 || rules.settings().singleActiveConsumer()))) {
      frontend.refuse(requestId, Reason.ACCESS_REFUSED, "queue in exclusive use");
      return;
    }
    Consumer consumer = new Consumer(frontend, state);
    frontend.consumers().add(consumer);
    consumers.add(consumer);
    leaders.touch(this);
    frontend.confirm(requestId);
  }

  void removeConsumer(Consumer consumer) {
    consumers.remove(consumer);
    deletion.onConsumerRemoved();
    rules.used();
    leaders.touch(this);
  }

  void cancel(Consumer consumer, long requestId) {
    removeConsumer(consumer);
    confirmWhenSent(consumer, requestId);
  }

  /**
   * A consumer was cancelled before. The second reply must not overtake its last messages either.
   */
  void cancelAgain(FrontendSession frontend, long consumerId, long requestId) {
    for (PendingCancel earlier : cancels) {
      if (earlier.consumer().frontend() == frontend && earlier.consumer().id() == consumerId) {
        cancels.add(new PendingCancel(earlier.consumer(), requestId));
        return;
      }
    }
    frontend.confirmLast(requestId);
  }

  /** What is ready was delivered: takes back the credit that is left. */
  void drain(Consumer consumer, long requestId) {
    consumer.credit = 0;
    confirmWhenSent(consumer, requestId);
  }

  private void confirmWhenSent(Consumer consumer, long requestId) {
    if (unacked.anyAutoAcked(consumer)) {
      cancels.add(new PendingCancel(consumer, requestId));
    } else {
      consumer.frontend().confirmLast(requestId);
    }
  }

  void get(FrontendSession frontend, long requestId, Get get) {
    rules.used();
    gets.add(new PendingGet(frontend, requestId, get.getConsumer(), get.getAutoAck()));
    leaders.touch(this);
  }

  /** Whether a purge is in the log and not applied. */
  boolean isPurging() {
    return purging;
  }

  /** False if the request has to wait: the session has its result when the purge is applied. */
  boolean decidePurge(FrontendSession frontend, Request request) {
    if (purging) {
      return false;
    }
    QueueState state = state();
    if (state == null || state.messages().count() == 0) {
      frontend.reply(Reply.newBuilder().setId(request.getId()).setPurged(0));
      return true;
    }
    Operation purge =
        Operation.newBuilder()
            .setPurge(
                Purge.newBuilder()
                    .setQueueId(id)
                    .setUpToPosition(state.messages().nextPosition() - 1)
                    .addAllExceptPositions(unacked.positions().toList())
                    .setRequest(frontend.idInLog(request)))
            .build();
    if (purge.getSerializedSize() > context.bounds().operationBytes()) {
      frontend.refuse(
          request.getId(),
          Reason.PRECONDITION_FAILED,
          "too many unacknowledged messages for a purge, which has to list all %d: acknowledge some, or close their consumers"
              .formatted(unacked.count()));
      return true;
    }
    purging = true;
    context.append(null, purge);
    return false;
  }

  // ---- consumers that outlive a leader, or their link

  /**
   * Takes over a consumer of a frontend that attaches, with its unacknowledged messages. Its
   * messages stay with it even if another node's consumer excludes it now.
   */
  void handOver(Consumer consumer, ConsumerState state) {
    FrontendSession frontend = consumer.frontend();
    if (consumer.isActive() && (isSetAside() || consumers.exclude(consumer))) {
      consumer.cancelled = true;
      frontend.consumerEnded(consumer.id());
    }
    frontend.consumers().add(consumer);
    state.getUnackedList().forEach(position -> handOver(consumer, position));
    for (PendingRelease release : state.getReleasesList()) {
      if (frontend.isRefused(release.getSequence())) { // the consumer keeps its messages
        release.getPositionsList().forEach(position -> handOver(consumer, position));
      } else if (release.getSequence() > frontend.appliedSequence()) {
        Set<Unacked> named = // a transaction has acks of several consumers
            frontend.resent.computeIfAbsent(
                release.getSequence(), key -> Collections.newSetFromMap(new IdentityHashMap<>()));
        for (long position : release.getPositionsList()) {
          Unacked message = handOver(consumer, position);
          if (message != null) {
            named.add(message);
          }
        }
      }
    }
    if (consumer.isActive()) {
      consumers.add(consumer);
      leaders.consumerAttached(this);
    }
    leaders.touch(this);
  }

  /**
   * The message is with this consumer, unless it is gone, being dropped, or with another node's by
   * now.
   */
  private @Nullable Unacked handOver(Consumer consumer, long position) {
    QueueState state = state();
    Unacked current = unacked.get(position);
    boolean free =
        current == null || current.consumer().frontend().node() == consumer.frontend().node();
    if (state == null
        || isSetAside()
        || !state.messages().has(position)
        || state.messages().isDeadLetter(position)
        || unacked.isLeaving(position)
        || !free) {
      return null;
    }
    if (current != null && current.consumer() == consumer) {
      return current; // another of its operations names the same delivery
    }
    rules.onHandedOver(state.messages(), position);
    Unacked message =
        new Unacked(
            consumer, true, null, null, context.nanoTime(), state.messages().payload(position));
    unacked.add(position, message);
    groups.onDelivered(state.messages(), position, consumer);
    ready.remove(position);
    return message;
  }

  /** Messages that were lost with a link are ready again: no requeue is counted for them. */
  void reclaim(FrontendSession lost) {
    for (long position : unacked.positionsOf(consumer -> consumer.frontend() == lost)) {
      redelivered.add(position);
      makeReady(position);
    }
  }

  void removeGets(FrontendSession frontend) {
    gets.removeIf(get -> get.frontend() == frontend);
  }

  private void makeReady(long position) {
    unacked.remove(position);
    QueueState state = state();
    if (state != null && !state.messages().isDeadLetter(position)) {
      ready.add(state.messages(), position);
      rules.onReady(state.messages(), position);
    }
    leaders.touch(this);
  }

  // ---- deliver

  /** Whether a consumer or a get could receive a message. */
  boolean anyCanReceive() {
    return anyConsumerCanReceive() || firstGet() != null;
  }

  private boolean anyConsumerCanReceive() {
    if (!rules.settings().singleActiveConsumer()) {
      return consumers.anyCanReceive();
    }
    Consumer active = activeConsumer();
    return active != null && active.canReceive();
  }

  /**
   * The single active consumer; null while another one has messages, also one that was cancelled. A
   * new leader waits for the consumer that may have been active before.
   */
  private @Nullable Consumer activeConsumer() {
    Consumer active = consumers.active();
    if (active == null || unacked.count() > active.unacked) {
      return null;
    }
    return redeliveredUpTo == 0 || leaders.consumersKnown() || active.unacked > 0 ? active : null;
  }

  private @Nullable PendingGet firstGet() {
    for (PendingGet get : gets) {
      if (get.frontend().hasRoom()) {
        return get;
      }
    }
    return null;
  }

  /**
   * Sends ready messages to consumers and gets, as far as the watermark and memory allow.
   *
   * @param maxSteps messages after which it stops, and touches the queue for a later burst
   * @return how many messages it has released, sent or dropped
   */
  int deliver(int maxSteps) {
    QueueState state = state();
    if (state == null) {
      replyEmpty();
      return 0;
    }
    if (isSetAside()) {
      return 0;
    }
    if (deletion.isPending() || purging) {
      return 0; // the operation in the log names the ready messages
    }
    int released = rules.releaseDelayed(state.messages(), maxSteps);
    if (rules.isReleasing()) { // messages that are due together are delivered in their order
      leaders.touch(this);
      return released;
    }
    steps = 0;
    rules.afterDelivery(state.messages(), deliverReady(state, maxSteps));
    deadLetters.forward(state.messages());
    return released + steps;
  }

  /** True if a consumer or a get still waits for a message that is ready. */
  private boolean deliverReady(QueueState state, int maxSteps) {
    while (anyCanReceive()) {
      long position = firstReady(state.messages());
      if (position == MessageGroups.PAUSED) {
        context.schedule(() -> leaders.touch(this), 1);
        return true;
      }
      if (position < 0) {
        replyEmpty();
        return false;
      }
      if (steps == maxSteps) {
        leaders.touch(this);
        return true;
      }
      steps++;
      if (rules.dropsInsteadOfDelivering(state.messages(), position)) {
        continue;
      }
      QueuedMessage message = state.messages().get(position);
      if (message == null) {
        load(state.messages(), position);
        return true;
      }
      if (!deliver(state, message)) {
        return true; // until the watermark is raised
      }
      context.state().store().readAhead(state.messages(), position);
    }
    return false;
  }

  /** False if the message has to wait for the watermark. */
  private boolean deliver(QueueState state, QueuedMessage message) {
    if (anyConsumerCanReceive()) { // it would have had the message before the get came
      Consumer consumer =
          rules.settings().messageGroups()
              ? groups.consumer(state.messages(), message.position())
              : null;
      if (consumer == null) {
        consumer = rules.settings().singleActiveConsumer() ? activeConsumer() : consumers.next();
      }
      if (consumer == null || !(consumer.autoAck() || isWithinWatermark(state, message))) {
        return false;
      }
      consumer.credit--;
      consumer.inFlightBytes += MessageSize.payload(message.message());
      deliver(state, message, consumer, null, consumer.autoAck());
      return true;
    }
    PendingGet get = Objects.requireNonNull(firstGet());
    if (!get.autoAck() && !isWithinWatermark(state, message)) {
      return false;
    }
    gets.remove(get);
    deliver(state, message, consumerOf(get), get, get.autoAck());
    return true;
  }

  private void deliver(
      QueueState state,
      QueuedMessage message,
      Consumer consumer,
      @Nullable PendingGet get,
      boolean autoAck) {
    long position = message.position();
    unacked.add(
        position,
        new Unacked(
            consumer,
            false,
            autoAck ? message : null,
            get,
            context.nanoTime(),
            MessageStore.payload(message.message())));
    if (rules.settings().messageGroups()) {
      groups.onDelivered(state.messages(), position, consumer);
    }
    ready.remove(position);
    if (autoAck) { // sent by onAcked, which cannot wait for room any more
      context.append(
          Operation.newBuilder()
              .setAck(
                  DeliveredMessages.newBuilder()
                      .setQueueId(id)
                      .addPositions(position)
                      .setCause(DeliveredMessages.Cause.NO_ACK)));
    } else {
      send(message, isRedelivered(message), consumer, get);
    }
  }

  private Consumer consumerOf(PendingGet get) {
    Consumer consumer = get.frontend().consumers().get(get.consumer());
    if (consumer == null) {
      ConsumerState.Builder state = ConsumerState.newBuilder().setId(get.consumer());
      consumer = new Consumer(get.frontend(), state.setQueueId(id).setForGets(true).build());
      get.frontend().consumers().add(consumer);
    }
    return consumer;
  }

  private boolean isRedelivered(QueuedMessage message) {
    return isRedelivered(message.position(), message.deliveryCount());
  }

  private boolean isRedelivered(long position, int deliveryCount) {
    return deliveryCount > 0 || position <= redeliveredUpTo || redelivered.contains(position);
  }

  /** What becomes of a message now; without its content. */
  PeekedMessage.Builder describe(QueueMessages messages, long position) {
    int deliveryCount = messages.deliveryCount(position);
    PeekedMessage.Builder described =
        PeekedMessage.newBuilder()
            .setDelivery(
                Delivery.newBuilder()
                    .setPosition(position)
                    .setDeliveryCount(deliveryCount)
                    .setRedelivered(isRedelivered(position, deliveryCount)));
    Unacked delivered = unacked.get(position);
    if (delivered != null) {
      return described
          .setState(PeekedMessage.State.UNACKED)
          .setConsumerNode(delivered.consumer().frontend().node())
          .setConsumer(delivered.consumer().id())
          .setUnackedMs((context.nanoTime() - delivered.sinceNanos()) / 1_000_000);
    }
    if (unacked.isHeld(position)) {
      return described.setState(PeekedMessage.State.UNACKED);
    }
    return described.setState(
        messages.isDeadLetter(position)
            ? PeekedMessage.State.DEAD_LETTER
            : rules.isDelayed(messages, position)
                ? PeekedMessage.State.DELAYED
                : PeekedMessage.State.READY);
  }

  private void send(
      QueuedMessage message, boolean redelivered, Consumer consumer, @Nullable PendingGet get) {
    statistics.onDelivered();
    Delivery delivery =
        Delivery.newBuilder()
            .setPosition(message.position())
            .setRedelivered(redelivered)
            .setDeliveryCount(message.deliveryCount())
            .setMessage(message.message())
            .build();
    if (get == null) {
      consumer.frontend().deliver(consumer, delivery);
    } else {
      get.frontend().deliver(get.requestId(), delivery, readyCount());
    }
  }

  private void replyEmpty() {
    PendingGet get;
    while ((get = gets.poll()) != null) {
      get.frontend()
          .reply(Reply.newBuilder().setId(get.requestId()).setGet(GetReply.getDefaultInstance()));
    }
  }

  /** Whether the next message is being read from a page. */
  boolean isLoading() {
    return loading;
  }

  private void load(QueueMessages messages, long position) {
    if (!loading) {
      loading = true;
      context
          .state()
          .store()
          .load(
              messages,
              position,
              () -> {
                loading = false;
                leaders.onLoaded(this);
              });
      context.state().store().readAhead(messages, position);
    }
  }

  /** Proposes a higher watermark when deliveries come near it; false if this one has to wait. */
  private boolean isWithinWatermark(QueueState state, QueuedMessage message) {
    long position = message.position();
    long watermark = state.deliveryWatermark();
    boolean near = position > watermark - step.messages() / 2;
    if (near && requestedWatermark <= watermark) {
      requestedWatermark = position + step.next(context.nanoTime(), position > watermark);
      context.append(
          Operation.newBuilder()
              .setDeliveryWatermark(
                  DeliveryWatermark.newBuilder().setQueueId(id).setPosition(requestedWatermark)));
    }
    if (position > watermark) {
      step.deliveryWaits();
      return false;
    }
    return true;
  }

  /** Whether a consumer waits for a message that the watermark holds back. */
  boolean waitsForWatermark() {
    QueueState state = state();
    if (state == null
        || requestedWatermark <= state.deliveryWatermark()
        || !anyConsumerCanReceive()) {
      return false;
    }
    return firstReady(state.messages()) > state.deliveryWatermark();
  }

  // ---- react

  void onEnqueued(QueueMessages messages, long position) {
    statistics.onPublished();
    rules.onEnqueued(messages, position);
    ready.addPriority(messages.value(Column.PRIORITY, position), position);
    leaders.touch(this);
  }

  /** A message was published and is not in the queue: it was taken before. */
  void onNotEnqueued(Message message) {
    rules.onNotEnqueued(message);
  }

  void onDropped(QueueMessages messages, long position, Drop.Reason reason) {
    statistics.onDropped(reason);
    release(position);
    if (messages.isDeadLetter(position)) {
      deadLetters.onDeadLettered(messages, position);
    }
    leaders.touch(this); // the queue may still be too long
    if (!redelivered.isEmpty()) {
      redelivered.remove(position);
    }
  }

  void onDeadLettered(QueueMessages messages, long position) {
    deadLetters.onDeadLettered(messages, position);
    leaders.touch(this);
  }

  /** Takes a message from its consumer, if one has it: it was acked or rejected. */
  private @Nullable Unacked release(long position) {
    Unacked message = unacked.remove(position);
    if (message != null) {
      message.consumer().idleSinceNanos = context.burstNanos();
    }
    return message;
  }

  /** A client has acked a message, or the leader has for a consumer without acks. */
  void onAcked(long position) {
    Unacked message = release(position);
    QueuedMessage autoAcked = message == null ? null : message.autoAcked();
    boolean flagged = autoAcked != null && isRedelivered(autoAcked);
    if (!redelivered.isEmpty()) {
      redelivered.remove(position);
    }
    ready.remove(position);
    statistics.onAcked();
    if (message != null && autoAcked != null) {
      if (!message.consumer().frontend().connected) {
        context.onUndelivered(1);
      }
      send(autoAcked, flagged, message.consumer(), message.get());
      confirmCancels(message.consumer());
    }
    if (rules.settings().singleActiveConsumer() || rules.settings().messageGroups()) {
      leaders.touch(this); // another consumer may have waited for this ack
    }
  }

  private void confirmCancels(Consumer consumer) {
    if (!cancels.isEmpty() && !unacked.anyAutoAcked(consumer)) {
      cancels.removeIf(
          cancel -> {
            boolean its = cancel.consumer() == consumer;
            if (its) {
              consumer.frontend().confirmLast(cancel.requestId());
            }
            return its;
          });
    }
  }

  /** A transaction of another shard holds these messages now. */
  void onHeld(List<Long> positions) {
    QueueState state = state();
    for (long position : positions) {
      if (state != null && state.messages().has(position)) {
        rules.onHandedOver(state.messages(), position);
        unacked.hold(position, state.messages().payload(position));
        groups.onHeld(state.messages(), position);
        ready.remove(position);
      }
    }
  }

  void onRequeued(long position, long readyAtMs) {
    statistics.onRequeued();
    QueueState state = state();
    if (state != null && rules.delay(state.messages(), position, readyAtMs)) {
      unacked.remove(position);
      leaders.touch(this);
    } else {
      makeReady(position);
    }
  }

  void onPurged(QueueMessages messages) {
    purging = false;
    unacked.allPositions().toList().stream()
        .filter(position -> !messages.has(position))
        .forEach(unacked::remove);
    redelivered.removeIf(position -> !messages.has(position));
    deadLetters.list(messages);
    rules.recountDelayed(messages);

    leaders.touch(this);
  }

  /** The queue is deleted: every request about it gets its reply. */
  void onDeleted() {
    gets.forEach(QueueLeader::refuse);
    gets.clear();
    for (Unacked message : unacked.all()) {
      PendingGet get = message.get();
      if (get != null && message.autoAcked() != null) {
        refuse(get);
      }
    }
    countUndelivered();
    unacked.clear();
    cancels.forEach(cancel -> cancel.consumer().frontend().confirmLast(cancel.requestId()));
    cancels.clear();
  }

  /**
   * Messages whose ack is in the log leave the queue, and this leader is not going to send them.
   */
  void countUndelivered() {
    int waiting =
        (int) unacked.all().stream().filter(message -> message.autoAcked() != null).count();
    if (waiting > 0) {
      context.onUndelivered(waiting);
    }
  }

  private static void refuse(PendingGet get) {
    get.frontend().refuse(get.requestId(), Reason.NOT_FOUND, FrontendSession.QUEUE_DELETED);
  }
}
