package io.quorate.raftqueue.queue.leader;

import io.quorate.link.v1.Request;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.Release;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.Removal;
import io.quorate.raftqueue.queue.leader.UnackedMessages.Unacked;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * A classic or quorum queue at its leader: which of its messages are ready, and how that changes
 * when operations are applied. {@link FifoRequests} and {@link FifoReleases} decide, {@link
 * QueueRules} has the features, and {@link Deliverer} sends ready messages.
 *
 * <p>Invariant: each message is either ready, unacknowledged, delayed, a dead letter, or about to
 * be removed.
 */
final class FifoLeader extends ScheduledQueue implements QueueLeader {

  static final Dispatch ROUND_ROBIN = new Dispatch.RoundRobin();
  private static final Dispatch SINGLE = new Dispatch.SingleActive();
  private static final Dispatch BY_GROUP = new Dispatch.ByGroup();

  final UnackedMessages unacked = new UnackedMessages(this::onReleased);
  final ReadyMessages ready = new ReadyMessages();
  final Watermark watermark;
  final Deliverer deliverer;
  final QueueRules rules;
  final DeadLetters deadLetters;
  final Withdrawals withdrawals = new Withdrawals(this);
  private final QueueConsumers consumers = new QueueConsumers();
  private final QueueDeletion deletion;
  private final FifoReleases releases;
  private final FifoSubscriptions subscriptions;
  private final QueueStatistics statistics;
  private final DeliveryRate rate;

  /** Null until it is needed: most queues have no groups. */
  private @Nullable MessageGroups groups;

  private QueueSettings settings = QueueSettings.NONE;
  private @Nullable Object settingsVersion;

  /**
   * Whether a purge is in the log and not applied. Meanwhile nothing is delivered: if the purge is
   * lost with this leader, later messages must not have overtaken those that it was to remove.
   */
  boolean purging;

  /** As in the state, which each delivery would have to look up. */
  private boolean isPaused;

  FifoLeader(long id, LeaderContext context, QueueLeaders leaders) {
    super(id, context, leaders);
    this.deletion = new QueueDeletion(this, context, leaders);
    this.watermark = new Watermark(this);
    this.deliverer = new Deliverer(this);
    this.releases = new FifoReleases(this);
    this.subscriptions = new FifoSubscriptions(this);
    this.statistics = new QueueStatistics(this, context);
    this.rate = new DeliveryRate(this);
    this.rules = new QueueRules(this);
    this.deadLetters = new DeadLetters(this);
    QueueState state = state();
    if (state != null) {
      isPaused = state.isPaused();
      rules.begin(state.messages());
      deadLetters.list(state.messages());
      ready.addPriorities(state.messages());
    }
  }

  @Override
  public QueueConsumers consumers() {
    return consumers;
  }

  @Override
  public QueueDeletion deletion() {
    return deletion;
  }

  @Override
  public FifoReleases releases() {
    return releases;
  }

  @Override
  public FifoSubscriptions subscriptions() {
    return subscriptions;
  }

  @Override
  public QueueStatistics statistics() {
    return statistics;
  }

  QueueSettings settings() {
    Object version = context.definitions().settingsVersion();
    if (version != settingsVersion && context.definitions().exists(id())) {
      settings = context.definitions().settings(id());
      settingsVersion = version;
    }
    return settings;
  }

  /** False for a queue that was deleted before this leader knew it: no rule may decide for it. */
  private boolean hasSettings() {
    return settingsVersion != null || context.definitions().exists(id());
  }

  /** The queue was declared again, perhaps with other arguments. */
  void onRedeclared() {
    settingsVersion = null;
    rules.lease.renew();
  }

  boolean keepsHistory() {
    return settings().historyStream() != null && context.definitions().level() >= Release.LEVEL_2;
  }

  Dispatch dispatch() {
    QueueSettings now = settings();
    Dispatch usual =
        now.messageGroups() ? BY_GROUP : now.singleActiveConsumer() ? SINGLE : ROUND_ROBIN;
    Dispatch limited = rate.limit(usual, now);
    return isPaused ? new Paused(limited) : limited;
  }

  MessageGroups groups() {
    if (groups == null) {
      groups = new MessageGroups(watermark::mayBeUnacked);
    }
    return groups;
  }

  private void onReleased(long position) {
    if (groups != null) {
      groups.onReleased(position);
    }
  }

  // ---- rest

  @Override
  public boolean isIdle() {
    return !touched
        && !purging
        && !withdrawals.stopsDeliveries()
        && consumers.isEmpty()
        && unacked.notReady() == 0
        && rules.length.proposed() == 0
        && !rules.delays.isCancelling()
        && !rules.deduplication.isForgetting()
        && settings.deliveryIntervalNanos() == 0 // a new leader begins without tokens
        && deliverer.isIdle()
        && deletion.isIdle()
        && watermark.isIdle();
  }

  @Override
  public @Nullable Memo memo() {
    long[] totals = statistics.totals();
    return totals.length == 0 && watermark.isAsNew()
        ? null
        : new Memo(
            watermark.redeliveredUpTo(), statistics.activeNanos(), totals, statistics.times());
  }

  @Override
  public void recall(Memo memo) {
    watermark.recall(memo.redeliveredUpTo());
    statistics.recall(memo);
  }

  // ---- ready messages

  @Override
  public long readyCount() {
    QueueState state = state();
    if (state == null) {
      return 0;
    }
    long all = state.messages().count();
    long letters = deadLetters.count();
    long delayed = rules.delays.count();
    long proposed = rules.length.proposed();
    long count = all - unacked.notReady() - letters - delayed;
    if (count < 0 || letters < 0 || delayed < 0 || proposed < 0) {
      context.onDefect(
          "queue %d has %d messages, but its leader counts %d with consumers, %d dead letters, %d delayed and %d proposed"
              .formatted(id(), all, unacked.notReady(), letters, delayed, proposed));
    }
    return count;
  }

  @Override
  public boolean isEmpty() {
    QueueState state = state();
    return state == null || state.messages().count() == unacked.count();
  }

  /** Bytes of bodies and properties of the ready messages. */
  long readyBytes() {
    QueueState state = state();
    return state == null
        ? 0
        : state.messages().payload() - deadLetters.bytes() - rules.delays.bytes() - unacked.bytes();
  }

  boolean isReady(long position) {
    QueueState state = state();
    return state != null
        && state.messages().has(position)
        && !isHeldBack(state.messages(), position);
  }

  /** Empties a list of positions, and returns those of ready messages. */
  List<Long> takeReady(List<Long> positions) {
    if (positions.isEmpty()) {
      return List.of();
    }
    List<Long> taken = positions.stream().filter(this::isReady).toList();
    positions.clear();
    return taken;
  }

  /** Whether a message is with a consumer, about to be removed, a dead letter, or delayed. */
  private boolean isHeldBack(QueueMessages messages, long position) {
    return unacked.has(position)
        || messages.isDeadLetter(position)
        || rules.delays.isDelayed(messages, position);
  }

  LongPredicate heldBack(QueueMessages messages) {
    return position -> isHeldBack(messages, position);
  }

  /** A ready message is going to be dropped. */
  void leave(long position) {
    QueueState state = state();
    unacked.leave(position, state == null ? 0 : state.messages().payload(position));
    ready.remove(position);
  }

  void makeReady(long position) {
    unacked.remove(position);
    QueueState state = state();
    if (state != null && !state.messages().isDeadLetter(position)) {
      ready.add(state.messages(), position);
      rules.onReady(state.messages(), position);
    }
    touch();
  }

  // ---- decide

  @Override
  public void create() {
    context.append(
        Operation.newBuilder().setCreateQueue(CreateQueue.newBuilder().setQueueId(id())));
  }

  @Override
  public @Nullable Placement place(Enqueue enqueue) {
    return rules.place(enqueue);
  }

  @Override
  public void unplace(Message message, Placement placement) {
    if (placement.hasCancellation()) {
      rules.delays.endCancellation(placement.getCancellation());
    } else {
      rules.length.onApplied(MessageStore.payload(message));
    }
  }

  @Override
  public boolean serve(FrontendSession frontend, Request request) {
    return FifoRequests.serve(this, frontend, request);
  }

  @Override
  public void scheduleLease() {
    rules.lease.schedule();
  }

  @Override
  public Debt debt() {
    return new OwedLetters(this);
  }

  @Override
  public boolean delayDeletion() {
    return deadLetters.delayDeletion();
  }

  // ---- deliver

  @Override
  public boolean anyCanReceive() {
    return deliverer.anyCanReceive();
  }

  @Override
  public boolean deliverPending() {
    leaders.turns.deliverAllOf(this);
    boolean waitsForLease = touched && context.isWaking() && anyCanReceive();
    return !purging
        && !withdrawals.anyProposed()
        && !waitsForLease
        && !deliverer.waitsForWatermark();
  }

  @Override
  int deliver(int maxSteps) {
    QueueState state = state();
    if (state == null) {
      deliverer.replyEmpty();
      return 0;
    }
    if (isSetAside() || !hasSettings()) {
      return 0;
    }
    if (deletion.isPending() || purging || withdrawals.stopsDeliveries()) {
      return 0; // the operation in the log names the ready messages
    }
    int released = rules.delays.release(state, maxSteps);
    if (rules.delays.isReleasing()) { // messages that are due together are delivered in their order
      touch();
      return released;
    }
    rules.afterDelivery(state.messages(), deliverer.deliverReady(state, maxSteps));
    if (leaders.mayRemove()) {
      deadLetters.forward(state.messages());
    }
    return released + deliverer.steps();
  }

  // ---- react

  @Override
  public void onEnqueued(QueueState state, long position) {
    statistics.onPublished();
    charge(CostMeter.MESSAGE + state.messages().payload(position));
    rules.onEnqueued(state.messages(), position);
    ready.addPriority(state.messages().value(Column.PRIORITY, position), position);
    touch();
  }

  @Override
  public void onNotEnqueued(QueueState state, Message message, Placement placement) {
    unplace(message, placement);
  }

  @Override
  public void onCancelling(QueueState state, long position) {
    rules.delays.onCancelling(state.messages(), position);
    release(position); // a consumer has it only if an earlier leader's clock was ahead
    ready.remove(position);
    watermark.onRemoved(position);
  }

  @Override
  public void onKeysForgotten(QueueState state) {
    rules.deduplication.onForgotten();
  }

  /** A client has acked a message, or the leader has for a consumer without acks. */
  @Override
  public void onAcked(QueueState state, long position) {
    Unacked message = release(position);
    ready.remove(position);
    if (message == null && withdrawals.onApplied(position)) {
      rules.delays.onRemoved(position);
    } else {
      statistics.onAcked(state, position);
    }
    if (message != null) {
      deliverer.sendIfAutoAcked(message);
    }
    watermark.onRemoved(position);
    dispatch().onAcked(this);
  }

  @Override
  public void onDropped(QueueState state, long position, Removal reason) {
    if (reason == Removal.ACKED) {
      onAcked(state, position);
      onLetterAdded(state, position);
      return;
    }
    statistics.onDropped(reason);
    release(position);
    if (state.messages().isDeadLetter(position)) {
      deadLetters.add(state.messages(), position);
    }
    touch(); // the queue may still be too long
    watermark.onRemoved(position);
  }

  /** Takes a message from its consumer, if one has it: it was acked or rejected. */
  private @Nullable Unacked release(long position) {
    Unacked message = unacked.remove(position);
    if (message != null) {
      message.consumer().idleSinceNanos = context.burstNanos();
    }
    return message;
  }

  @Override
  public void onRequeued(QueueState state, long position, long readyAtMs) {
    statistics.onRequeued();
    makeReadyAt(state, position, readyAtMs);
  }

  @Override
  public void onWithdrawalUndone(QueueState state, long position) {
    makeReadyAt(state, position, state.messages().value(Column.READY_AT, position));
  }

  private void makeReadyAt(QueueState state, long position, long readyAtMs) {
    if (rules.delays.delay(state.messages(), position, readyAtMs)) {
      unacked.remove(position);
      touch();
    } else {
      makeReady(position);
    }
  }

  @Override
  public void onLetterAdded(QueueState state, long position) {
    deadLetters.add(state.messages(), position);
    touch();
  }

  @Override
  public void onLetterLeaving(QueueState state, long position) {
    deadLetters.onLeaving(state.messages(), position);
  }

  @Override
  public void onLetterParked(QueueState state, long position, boolean parked) {
    deadLetters.onParked(state.messages(), position, parked);
  }

  @Override
  public void onPurged(QueueState state, long purged) {
    QueueMessages messages = state.messages();
    purging = false;
    unacked.allPositions().toList().stream()
        .filter(position -> !messages.has(position))
        .forEach(unacked::remove);
    watermark.onPurged(messages);
    deadLetters.list(messages);
    rules.delays.recount(messages);
    touch();
  }

  @Override
  public void onWatermarkRaised(QueueState state) {
    isPaused = state.isPaused();
    touch();
  }

  @Override
  public void onDeleted() {
    deliverer.onDeleted();
    deadLetters.clear();
  }

  @Override
  public void stop() {
    deliverer.countUndelivered();
  }

  /** No message is ready for consumers and gets. The rules go on dropping messages. */
  private record Paused(Dispatch usual) implements Dispatch {
    @Override
    public long credit(FifoLeader queue) {
      return 0;
    }

    @Override
    public boolean anyCanReceive(FifoLeader queue) {
      return false;
    }

    @Override
    public long first(FifoLeader queue, QueueMessages messages) {
      return -1;
    }

    @Override
    public long oldest(FifoLeader queue, QueueMessages messages) {
      return usual.oldest(queue, messages);
    }

    @Override
    public @Nullable Consumer choose(FifoLeader queue, QueueMessages messages, long position) {
      return null;
    }

    @Override
    public boolean allowsExclusive() {
      return usual.allowsExclusive();
    }
  }
}
