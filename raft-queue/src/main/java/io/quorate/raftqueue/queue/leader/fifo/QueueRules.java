package io.quorate.raftqueue.queue.leader.fifo;

import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.KeyRule;
import io.quorate.log.v1.Placement;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.MessageKeys;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.context.Timer;
import io.quorate.raftqueue.queue.leader.delays.Delays;
import io.quorate.raftqueue.queue.leader.delays.RetryDelays;
import io.quorate.raftqueue.queue.leader.fifo.Removals.Reason;
import io.quorate.raftqueue.queue.leader.limits.ConsumerTimeout;
import io.quorate.raftqueue.queue.leader.limits.Deduplication;
import io.quorate.raftqueue.queue.leader.limits.DeliveryLimit;
import io.quorate.raftqueue.queue.leader.limits.Expiry;
import io.quorate.raftqueue.queue.leader.limits.KeyLimit;
import io.quorate.raftqueue.queue.leader.limits.LaneLengths;
import io.quorate.raftqueue.queue.leader.limits.LastValues;
import io.quorate.raftqueue.queue.leader.limits.LengthLimit;
import io.quorate.raftqueue.queue.leader.limits.QueueLease;
import io.quorate.raftqueue.queue.leader.messages.Attempts;
import io.quorate.raftqueue.queue.leader.messages.MessageStates;
import io.quorate.raftqueue.queue.leader.messages.Overtaken;
import io.quorate.raftqueue.queue.leader.messages.ReadyMessages;
import io.quorate.raftqueue.queue.leader.turns.Act;
import io.quorate.raftqueue.queue.leader.turns.Turn;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The features that the settings of a queue switch on, and the order in which they see each event.
 * Replicas apply the outcome and know no settings, so the next decision follows a change of a
 * policy. Only keys, retry delays and the end of a time to live need an operation for that.
 *
 * <p>The features are called by name and not from a list: their order matters, and the compiler can
 * inline these calls, which are made for each message.
 */
public final class QueueRules {

  /** How often a queue looks at expired messages that it keeps during a shortage. */
  private static final long SHORTAGE_LOOK_MS = 1_000;

  public final LengthLimit length;
  final Delays delays;
  final RetryDelays retries;
  final QueueLease lease;
  final Deduplication deduplication;
  final KeyLimit keyLimit;
  final LaneLengths lanes;
  final Expiry expiry;
  private final DeliveryLimit deliveryLimit;
  private final LastValues lastValues;
  private final DoomedTwins twins;
  final ConsumerTimeout consumerTimeout;
  private final FifoLeader queue;

  /** When the queue is looked at again, in milliseconds since 1970; 0: not planned. */
  private long timerAtMs;

  private Timer timer = Timer.NONE;

  QueueRules(FifoLeader queue) {
    this.queue = queue;
    this.length = new LengthLimit(queue, () -> queue.dispatch().credit(queue));
    this.delays = new Delays(queue, () -> queue.context.bounds().burstSteps(), this::followClock);
    this.lease =
        new QueueLease(
            queue,
            () -> queue.leaders.consumersKnown(queue.id()),
            queue.deletion()::closeIfExpired);
    this.deduplication = new Deduplication(queue);
    this.twins = new DoomedTwins(queue, this::mayBeUnfit);
    this.retries = new RetryDelays(queue);
    this.expiry = new Expiry(queue);
    this.deliveryLimit = new DeliveryLimit(queue);
    this.lastValues = new LastValues(queue);
    this.lanes =
        new LaneLengths(
            queue, length, () -> queue.context.state().keyedMessages().tenantsOf(queue.id()));
    this.keyLimit =
        new KeyLimit(
            queue,
            lastValues,
            length,
            lanes,
            bytes -> queue.context.hasRoomForKeys(queue.id(), bytes));
    this.consumerTimeout = new ConsumerTimeout(queue, queue.subscriptions()::endOverdue);
  }

  private void followClock() {
    QueueState state = queue.state();
    if (state != null) {
      queue.states.followClock(
          state.messages(), queue.clusterTimeMs(), queue.context.bounds().burstSteps());
    }
  }

  long nextExpiryMs() {
    return expiry.nextMs();
  }

  /** The leadership begins with these messages. */
  void begin(QueueMessages messages) {
    expiry.watchAll(messages);
    lastValues.follow(messages, queue.settings()); // before an ack removes a last value
    length.spareExcess(queue.watermark.maxUnacked());
  }

  /** The queue has come from another shard. Its consumers could take nothing meanwhile. */
  public void onArrived() {
    expiry.renewChances();
    length.letConsumersCatchUp();
  }

  /** See {@code QueueLeader.hasTwinInDoubt}. */
  boolean hasTwinInDoubt(MessageKeys keys, Turn turn) {
    QueueSettings settings = turn.settings();
    MessageKeys.Key key = deduplication.key(keys, settings);
    if (key == null || !twins.hasTwin(new Displacement.Key(key.getHigh(), key.getLow()))) {
      return false;
    }
    KeyRule rule = deduplication.rule(keys, settings);
    return rule != null && twins.isInDoubt(rule, settings);
  }

  /** See {@code QueueLeader.place}. */
  @Nullable Placement place(Enqueue enqueue, Turn turn, boolean cannotWait) {
    long bytes = MessageSize.body(enqueue.getMessage());
    if (!enqueue.hasForwarder() && !queue.admits(Act.PUBLISH)) {
      return Placement.newBuilder().setRefused(true).build();
    }
    QueueSettings settings = turn.settings();
    if (expiry.hasTimersOfFormerTtl(settings)) { // it also takes messages while it cannot deliver
      expiry.endFormerTtl(queue.beginTurn());
    }
    long cancelledKey = enqueue.getKeys().getCancelledKey();
    if (cancelledKey != 0) {
      return Placement.newBuilder().setCancellation(delays.beginCancellation(cancelledKey)).build();
    }
    KeyRule rule =
        enqueue.hasKeys() && turn.hasLease()
            ? deduplication.rule(enqueue.getKeys(), settings)
            : null;
    if (rule != null) {
      rule = twins.excuse(rule, settings, cannotWait);
    }
    // A full queue confirms a message that it has already. If the twin leaves first, it is stored.
    QueueState state = rule == null ? null : queue.state();
    boolean isKnown = rule != null && state != null && state.isDuplicate(rule);
    Placement placement = place(enqueue, turn, bytes, rule, isKnown);
    if (placement == null || !placement.getRefused()) {
      twins.onProposed(enqueue, placement, rule, settings);
    }
    if (rule == null) {
      return placement;
    }
    return (placement == null ? Placement.newBuilder() : placement.toBuilder())
        .setKey(rule)
        .build();
  }

  private @Nullable Placement place(
      Enqueue enqueue, Turn turn, long bytes, @Nullable KeyRule rule, boolean isKnown) {
    QueueSettings settings = turn.settings();
    if (enqueue.getNeedsRoom() && !enqueue.hasForwarder() && length.wouldDrop(settings, bytes)) {
      return Placement.newBuilder().setRefused(true).build();
    }
    if (turn.hasLease()
        && !isKnown
        && !enqueue.hasForwarder()
        && !length.hasRoom(settings, 1, bytes, enqueue.getDelayMs() > 0)
        && !passesWaitingLetters(enqueue, settings, bytes)) {
      return overflow(enqueue, settings);
    }
    TenantSettings tenants = settings.tenants();
    long tenant =
        tenants == null
            ? 0
            : PublishOptions.tenant(tenants.nameOf(enqueue.getMessage(), queue.context::header));
    if (!isKnown && isTenantFull(enqueue, tenant, turn)) {
      return overflow(enqueue, settings);
    }
    if (!isKnown && !keyLimit.admits(enqueue, tenant, rule, settings)) {
      return Placement.newBuilder().setRefused(true).build();
    }
    int priority = ReadyMessages.priority(settings, enqueue);
    long lane = settings.messageGroups() ? enqueue.getGroup() : tenant;
    long mark = enqueue.getDelayMs() == 0 ? markForArrival(lane, priority) : 0;
    lanes.onProposed(lane);
    length.onProposed(bytes, enqueue.getDelayMs() > 0);
    QueueSettings present = turn.hasLease() ? settings : QueueSettings.NONE;
    long ownTtl = Math.min(Expiry.ownTtl(enqueue), LastValues.ttl(present, enqueue));
    long ttl = Math.min(ownTtl, present.messageTtl());
    long key =
        settings.lastValue()
            ? LastValues.key(enqueue)
            : settings.messageGroups() ? enqueue.getGroup() : 0;
    if (ttl == QueueSettings.UNLIMITED
        && priority == 0
        && key == 0
        && tenant == 0
        && mark == 0
        && enqueue.getDelayMs() == 0) {
      return null;
    }
    Placement.Builder placement =
        Placement.newBuilder()
            .setPriority(priority)
            .setGroup(key)
            .setTenant(tenant)
            .setDeliveryMark(mark);
    long readyAt = queue.context.clusterTimeMs();
    if (enqueue.getCommittedAtMs() != 0) {
      readyAt = Math.min(readyAt, enqueue.getCommittedAtMs());
    }
    if (enqueue.getDelayMs() > 0) {
      readyAt =
          enqueue.getNotBeforeMs() != 0
              ? Math.max(readyAt, enqueue.getNotBeforeMs())
              : readyAt + enqueue.getDelayMs() + 1; // a part of the current millisecond has passed
      readyAt += delays.setbackMs(enqueue.getKeys().getDelayKey() != 0);
      placement.setReadyAtMs(readyAt);
    }
    expiry.place(placement, readyAt, ownTtl, present.messageTtl());
    return placement.build();
  }

  private Placement overflow(Enqueue enqueue, QueueSettings settings) {
    return enqueue.getIsKeptIfRefused()
        ? Placement.newBuilder().setRefused(true).build()
        : queue.deadLetters.refusal(settings);
  }

  /**
   * A message that another shard has committed cannot be refused. A restore cannot pass a message,
   * so one tenant would hold up all others.
   */
  private boolean isTenantFull(Enqueue enqueue, long tenant, Turn turn) {
    return turn.settings().limitsTenantLength()
        && turn.hasLease()
        && !enqueue.hasForwarder()
        && !enqueue.getIsRestored()
        && roomOfTenant(tenant, turn.settings()) == 0;
  }

  /** How many more messages of a tenant may wait. */
  long roomOfTenant(long tenant, QueueSettings settings) {
    TenantSettings tenants = settings.tenants();
    return tenants == null ? QueueSettings.UNLIMITED : lanes.roomOf(tenant, tenants);
  }

  private long markForArrival(long lane, int priority) {
    MessageStates states = queue.states;
    Overtaken overtaken = states.overtaken();
    QueueMessages messages =
        overtaken == Overtaken.NONE || queue.consumers().isEmpty() ? null : queue.stored();
    long proposed = length.proposed();
    if (messages == null
        || !queue.watermark.needsMark(messages, messages.nextPosition() + proposed, overtaken)) {
      return 0;
    }
    return queue.watermark.markForArrival(
        Math.min(
            states.turnsOfPriorityUntil(messages, priority, proposed),
            states.turnsOfLanesUntil(lane, lanes.proposedOf(lane), lanes.proposedLanes())));
  }

  /**
   * In a ring of queues, the dead letters of each would wait for those of the next for ever. An
   * operator's move adds no message, and may be the only way to let the letters leave.
   */
  private boolean passesWaitingLetters(Enqueue enqueue, QueueSettings settings, long bytes) {
    if (!length.hasRoomWithoutLetters(settings, bytes, enqueue.getDelayMs() > 0)) {
      return false;
    }
    String producer = enqueue.getProducer().getName();
    return enqueue.getIsKeptIfRefused()
        ? queue.context.isInRing(enqueue.getMessage(), DeadLetter.queueId(producer), queue.id())
        : enqueue.getNeedsRoom() && enqueue.getIsMoved();
  }

  void onEnqueued(QueueMessages messages, long position) {
    length.onApplied(messages.bodySize(position), messages.value(Column.READY_AT, position) != 0);

    if (lanes.anyProposed()) { // a message has a tenant or a group, and never both
      lanes.onApplied(
          messages.value(Column.TENANT, position) | messages.value(Column.KEY, position));
    }
    expiry.onEnqueued(messages, position);
    lastValues.onEnqueued(messages, position);
    twins.onChanged();
  }

  void onUnplaced(Message message, Placement placement) {
    length.onApplied(MessageSize.body(message), placement.getReadyAtMs() != 0);
    lanes.onApplied(placement.getTenant() | placement.getGroup());
    twins.onUnplaced(message);
  }

  /** Makes up to about so many messages ready whose delay has passed, and returns their number. */
  int releaseDelayed(QueueState state, int max, Turn turn) {
    delays.continueCancellations(state);
    retries.shorten(state.messages(), turn, queue.leaders.slices);
    if (queue.deliverer.defersDelays()
        || (queue.states.nextReleaseMs() == Long.MAX_VALUE && !queue.states.isReleasing())) {
      return 0;
    }
    QueueMessages messages = state.messages();
    return queue.states.release(
        messages, delays.passedUpToMs(), max, position -> onDelayPassed(messages, position));
  }

  void beforeDelivery(QueueMessages messages) {
    lastValues.markReplaced(messages);
    twins.onChanged();
  }

  void onDelayPassed(QueueMessages messages, long position) {
    if (messages.deliveryCount(position) > 0) { // a new leader cannot tell who has requeued it
      length.spare(1, messages.bodySize(position));
    }
    expiry.onDelayPassed(messages, position);
    lastValues.onReady(messages, position);
  }

  /**
   * A message is ready again. It pushes nothing out of a full queue unless a client wanted that.
   *
   * @param isByClient as {@code UnackedMessages.isGivenBack}
   */
  void onReady(QueueMessages messages, long position, boolean isByClient) {
    if (!isByClient) {
      length.spare(1, messages.bodySize(position));
    }
    expiry.onReady(messages, position);
    deliveryLimit.onReady(messages, position);
    lastValues.onReady(messages, position);
    twins.onChanged();
  }

  void onRetryDelayed(QueueMessages messages, long position) {
    expiry.onRetryDelayed(messages, position);
  }

  /** Why a message must not be delivered any more; null if it may be. */
  @Nullable Reason whyUnfit(QueueMessages messages, long position, Turn turn) {
    return removalOf(messages, position, false, turn.settings());
  }

  /** Whether a message is unfit, or may be when it returns. Its drop may not be in the log yet. */
  private boolean mayBeUnfit(long position) {
    QueueMessages messages = queue.stored();
    if (messages == null) {
      return false;
    }
    lastValues.follow(messages, queue.settings());
    if (queue.settings().lastValue() && lastValues.isReplaced(messages, position)) {
      return true;
    }
    boolean mayReturn = queue.states.mayReturn(position);
    if (!mayReturn
        && !queue.states.isReady(position)
        && !queue.states.awaitsRetry(messages, position)) {
      return false;
    }
    return (!mayReturn && queue.mayBeUnacked(position)) // nothing expires at its consumer
        ? DeliveryLimit.isExceeded(
            Attempts.used(messages, position, queue.settings()), queue.settings())
        : removalOf(messages, position, mayReturn, queue.settings()) != null
            // As if it had had its chance to be delivered, which may end in this burst.
            || expiry.isExpired(messages, position, 1, queue.settings());
  }

  /**
   * @param failsAgain whether to judge the message as if one more delivery had failed
   */
  private @Nullable Reason removalOf(
      QueueMessages messages, long position, boolean failsAgain, QueueSettings settings) {
    int more = failsAgain ? 1 : 0;
    if (expiry.isExpired(messages, position, messages.deliveryCount(position) + more, settings)) {
      return Reason.EXPIRED;
    } else if (DeliveryLimit.isExceeded(
        Attempts.used(messages, position, settings) + more, settings)) {
      return Reason.DELIVERY_LIMIT;
    }
    return settings.lastValue() && lastValues.isReplaced(messages, position)
        ? Reason.REPLACED
        : null;
  }

  /**
   * Drops what the consumers have left and the settings do not allow to stay.
   *
   * @param waiting whether a consumer still waits for a message that is ready
   */
  void afterDelivery(QueueMessages messages, boolean waiting, Turn turn) {
    long held = waiting ? 0 : queue.deliverer.heldBack();
    if (!waiting && held == 0) {
      expiry.endChances();
    }
    expiry.endFormerTtl(turn);
    QueueSettings known = turn.settings();
    expiry.followHold(messages, known);
    length.learnLimit(turn);
    length.shrinkSpared(known);
    boolean keepsAll =
        waiting
            || queue.states.hasTooManyLeaving()
            || (held > 0 && held == queue.states.readyCount());
    boolean isAnyDue =
        anyOutdated() || (!keepsAll && (expiry.anyDue() || length.isExceeded(known, held)));
    if (isAnyDue && turn.requireLease()) {
      dropDue(messages, keepsAll, held, turn);
    }
    boolean isTouchedLater = queue.awaitsCatalog() || queue.states.hasTooManyLeaving();
    long expiryMs = isTouchedLater ? Long.MAX_VALUE : expiry.nextMs();
    if (held > 0 && expiryMs <= queue.clusterTimeMs()) {
      expiryMs = queue.clusterTimeMs() + SHORTAGE_LOOK_MS;
    }
    wakeAt(Math.min(Math.min(expiryMs, queue.states.nextReleaseMs()), deduplication.forget(turn)));
    consumerTimeout.schedule(turn);
  }

  /**
   * Drops what a slice of a requeue has brought back in vain. These drops take the room of further
   * slices, and after the last one they would all be due at once.
   */
  void afterSlice(QueueMessages messages, Turn turn) {
    beforeDelivery(messages);
    if (anyOutdated() && turn.requireLease()) {
      dropOutdated(messages, turn);
    }
  }

  private boolean anyOutdated() {
    return lastValues.anyReplaced() || deliveryLimit.anyExceeded();
  }

  private void dropOutdated(QueueMessages messages, Turn turn) {
    QueueSettings settings = turn.settings();
    drop(messages, lastValues.takeReplaced(settings), Reason.REPLACED, turn);
    drop(messages, deliveryLimit.takeExceeded(messages, settings), Reason.DELIVERY_LIMIT, turn);
  }

  private void dropDue(QueueMessages messages, boolean keepsAll, long held, Turn turn) {
    QueueSettings settings = turn.settings();
    dropOutdated(messages, turn);
    if (keepsAll) {
      return;
    }
    drop(
        messages,
        expiry.takeExpired(messages, settings, held, queue.maxDropped()),
        Reason.EXPIRED,
        turn);
    int max = queue.maxDropped();
    List<Long> excess = new ArrayList<>();
    long oldest;
    while (excess.size() < max // the rest when these are gone
        && length.isExceeded(settings, held)
        && (oldest = queue.states.oldestReady(messages)) >= 0) {
      queue.states.drop(messages, oldest);
      excess.add(oldest);
    }
    proposeDrop(excess, Reason.OVER_LENGTH, turn);
  }

  void drop(QueueMessages messages, List<Long> positions, Reason reason, Turn turn) {
    positions.forEach(position -> queue.states.drop(messages, position));
    proposeDrop(positions, reason, turn);
  }

  private void proposeDrop(List<Long> positions, Reason reason, Turn turn) {
    for (int from = 0; from < positions.size(); from += MessageSize.MAX_POSITIONS) {
      List<Long> some =
          positions.subList(from, Math.min(positions.size(), from + MessageSize.MAX_POSITIONS));
      queue.context.append(null, queue.removals.decide(reason, Removals.BROKER, some, turn));
    }
  }

  private void wakeAt(long next) {
    if (next != Long.MAX_VALUE && (timerAtMs == 0 || next < timerAtMs)) {
      timerAtMs = next;
      long delay = Math.max(1, Math.min(Timer.MAX_DELAY_MS, next - queue.context.clusterTimeMs()));
      timer.cancel();
      timer =
          queue.schedule(
              () -> {
                timerAtMs = 0;
                queue.touch();
              },
              delay);
    }
  }
}
