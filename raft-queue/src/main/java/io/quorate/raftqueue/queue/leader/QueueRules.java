package io.quorate.raftqueue.queue.leader;

import io.quorate.log.v1.Drop;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.MessageSize;
import io.quorate.raftqueue.api.PublishOptions;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.QueueSettings.Overflow;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What the settings of a queue demand, decided by its leader: which messages are refused, expire or
 * are dropped, and when an unused queue is deleted. Replicas apply the outcome and know no
 * settings, so a change of a policy needs no operation: the next decision follows it.
 */
final class QueueRules {

  /** Timers are checked again after this time at the latest. */
  private static final long MAX_DELAY_MS = TimeUnit.HOURS.toMillis(1);

  /** How often messages are checked in the time that a consumer may keep them. */
  private static final int TIMEOUT_CHECKS = 10;

  private static final long MIN_TIMEOUT_CHECK_MS = 10;

  /** How long an empty message stays that removes another one with its routing key. */
  private static final long REMOVAL_MS = TimeUnit.DAYS.toMillis(1);

  /** Removed messages that are remembered, beyond as many as the queue has. */
  private static final int MAX_STALE_VALUES = 1_000;

  private final QueueLeader queue;
  private final LeaderContext context;
  private final QueueLeaders leaders;
  private final DueMessages expiring = new DueMessages(Column.EXPIRES_AT);
  private final DueMessages delayed = new DueMessages(Column.READY_AT);

  /** Messages whose delay has not passed, and their bytes. */
  private long delayedCount;

  private long delayedBytes;

  /** Messages that are not delayed, although their time has not come: a consumer has had them. */
  private final Set<Long> delivered = new HashSet<>();

  private QueueSettings settings = QueueSettings.NONE;
  private @Nullable Object settingsVersion;

  /** Messages that were accepted and are not applied yet, and their bytes. */
  private long proposed;

  private long proposedBytes;

  /** Messages from here on have not had their chance to be delivered: they do not expire yet. */
  private long fresh = Long.MAX_VALUE;

  /** The same of messages whose delay has just passed. */
  private final Set<Long> released = new HashSet<>();

  /**
   * If the queue keeps the last message of each routing key: their positions by the hash of the
   * key. Null before the first delivery.
   */
  private @Nullable Map<Long, Long> lastValues;

  /** Messages that later ones replace. */
  private final List<Long> replaced = new ArrayList<>();

  /** Messages that were requeued too often. */
  private final List<Long> exhausted = new ArrayList<>();

  /** When the queue is looked at again, in milliseconds since 1970; 0: not planned. */
  private long timerAtMs;

  private boolean timeoutScheduled;

  /** The delays up to this time have passed, in milliseconds since 1970. */
  private long releasedUpToMs;

  /**
   * Many delays are released over several bursts, chunk by chunk. Meanwhile this earlier time holds
   * for the chunks that are still due; otherwise it equals {@link #releasedUpToMs}.
   */
  private long allReleasedUpToMs;

  private long lastUsedNanos;
  private boolean leaseScheduled;

  /** When it is checked next whether the queue is used; valid if that is scheduled. */
  private long leaseCheckNanos;

  QueueRules(QueueLeader queue, LeaderContext context, QueueLeaders leaders) {
    this.queue = queue;
    this.context = context;
    this.leaders = leaders;
    this.lastUsedNanos = context.nanoTime();
    this.releasedUpToMs = context.clusterTimeMs();
    this.allReleasedUpToMs = releasedUpToMs;
    QueueState state = queue.state();
    if (state != null) {
      expiring.addAll(state.messages());
      recountDelayed(state.messages());
    }
  }

  QueueSettings settings() {
    Object version = context.definitions().settingsVersion();
    if (version != settingsVersion && context.definitions().exists(queue.id())) {
      settings = context.definitions().settings(queue.id());
      settingsVersion = version;
    }
    return settings;
  }

  // ---- publishing

  /** What becomes of a message in this queue; null if it is stored without a limit. */
  @Nullable Placement place(Enqueue enqueue) {
    QueueSettings rules = settings();
    long bytes = MessageStore.payload(enqueue.getMessage());
    if (!enqueue.hasForwarder() && queue.isSetAside()) {
      return Placement.newBuilder().setRefused(true).build();
    }
    if (!enqueue.hasForwarder() && refuses(rules, 1, bytes)) {
      return Placement.newBuilder()
          .setRefused(true)
          .setDeadLetter(
              rules.overflow() == Overflow.REJECT_PUBLISH_DLX && rules.deadLetterExchange() != null)
          .build();
    }
    proposed++;
    proposedBytes += bytes;
    long ttl = rules.messageTtl();
    if (enqueue.hasTtlMs()) {
      ttl = Math.min(ttl, enqueue.getTtlMs());
    }
    int priority = priority(rules, enqueue);
    long group = group(rules, enqueue);
    if (rules.lastValue() && enqueue.getMessage().getBody().isEmpty()) {
      ttl = Math.min(ttl, REMOVAL_MS);
    }
    if (ttl == QueueSettings.UNLIMITED
        && priority == 0
        && group == 0
        && enqueue.getDelayMs() == 0) {
      return null;
    }
    Placement.Builder placement = Placement.newBuilder().setPriority(priority).setGroup(group);
    long readyAt = context.clusterTimeMs();
    if (enqueue.getCommittedAtMs() != 0) {
      readyAt = Math.min(readyAt, enqueue.getCommittedAtMs());
    }
    if (enqueue.getDelayMs() > 0) {
      readyAt += enqueue.getDelayMs() + 1; // a part of the current millisecond has passed
      placement.setReadyAtMs(readyAt);
    }
    if (ttl != QueueSettings.UNLIMITED) {
      placement.setExpiresAtMs(readyAt + ttl);
    }
    return placement.build();
  }

  /** Messages that were accepted and are not applied yet. */
  long proposed() {
    return proposed;
  }

  /** The value of the column {@link Column#KEY}. */
  private static long group(QueueSettings rules, Enqueue enqueue) {
    return rules.lastValue()
        ? PublishOptions.group(enqueue.getMessage().getRoutingKey())
        : rules.messageGroups() ? enqueue.getGroup() : 0;
  }

  /** The value of the column {@link Column#PRIORITY}. */
  private static int priority(QueueSettings rules, Enqueue enqueue) {
    if (rules.maxPriority() == 0 || !enqueue.hasPriority()) {
      return 0;
    }
    return Math.min(enqueue.getPriority(), rules.maxPriority()) - rules.defaultPriority();
  }

  /** Whether no limit refuses messages that are published now. */
  boolean hasRoom(long messages, long bytes) {
    return !refuses(settings(), messages, bytes);
  }

  private boolean refuses(QueueSettings rules, long messages, long bytes) {
    return rules.overflow() != Overflow.DROP_HEAD
        && rules.limitsLength()
        && isFull(rules, messages, bytes);
  }

  /**
   * Whether a limit leaves no room for messages that no consumer is waiting for. Delayed messages
   * take room, and so do dead letters that stay until a queue takes them.
   */
  private boolean isFull(QueueSettings rules, long messages, long bytes) {
    long later = delayedCount;
    long laterBytes = delayedBytes;
    if (rules.keepsDeadLetters()) {
      later += queue.deadLetters().count();
      laterBytes += queue.deadLetters().bytes();
    }
    long waiting = queue.readyCount() + later + proposed - queue.credit() + messages - 1;
    return waiting >= rules.maxLength()
        || (waiting >= 0
            && rules.maxBytes() != QueueSettings.UNLIMITED
            && queue.readyBytes() + laterBytes + proposedBytes + bytes > rules.maxBytes());
  }

  void onNotEnqueued(Message message) {
    proposed--;
    proposedBytes -= MessageStore.payload(message);
  }

  void onEnqueued(QueueMessages messages, long position) {
    proposed--;
    proposedBytes -= messages.payload(position);
    long readyAt = messages.value(Column.READY_AT, position);
    delay(messages, position, readyAt);
    long expiresAt = messages.value(Column.EXPIRES_AT, position);
    if (expiresAt != 0) {
      fresh = Math.min(fresh, position);
      expiring.add(messages, messages.chunkOf(position), expiresAt);
    }
    replaceEarlier(messages, position);
  }

  // ---- the last message of each routing key

  /** A message has come, or is ready again: drops it or another one with its routing key. */
  private void replaceEarlier(QueueMessages messages, long position) {
    Map<Long, Long> known = lastValues;
    long key = known == null ? 0 : messages.value(Column.KEY, position);
    if (known != null && key != 0) {
      replaceEarlier(known, key, position);
    }
  }

  private void replaceEarlier(Map<Long, Long> known, long key, long position) {
    Long other = known.put(key, position);
    if (other != null && other > position) {
      known.put(key, other);
      replaced.add(position);
    } else if (other != null && other < position) {
      replaced.add(other);
    }
  }

  private boolean isReplaced(QueueMessages messages, long position) {
    Map<Long, Long> known = lastValues;
    return known != null
        && known.getOrDefault(messages.value(Column.KEY, position), position) > position;
  }

  private void dropReplaced(QueueMessages messages) {
    if (!settings().lastValue()) {
      lastValues = null;
      return;
    }
    if (lastValues == null || lastValues.size() > 2 * messages.count() + MAX_STALE_VALUES) {
      Map<Long, Long> found = new HashMap<>();
      lastValues = found;
      for (long chunk : messages.chunksWith(Column.KEY)) {
        messages.forEachValue(chunk, Column.KEY, (at, key) -> replaceEarlier(found, key, at));
      }
    }
    if (!replaced.isEmpty()) {
      List<Long> dropped = replaced.stream().filter(queue::isReady).toList();
      replaced.clear();
      dropReplaced(dropped);
    }
  }

  // ---- delayed messages

  long delayedCount() {
    return delayedCount;
  }

  long delayedBytes() {
    return delayedBytes;
  }

  /** Holds a message back until a time, in milliseconds since 1970; false if that has passed. */
  boolean delay(QueueMessages messages, long position, long readyAtMs) {
    if (readyAtMs <= releasedUpToMs(messages, position)) {
      return false;
    }
    delivered.remove(position);
    delayedCount++;
    delayedBytes += messages.payload(position);
    delayed.add(messages, messages.chunkOf(position), readyAtMs);
    return true;
  }

  /** Counts the delayed messages again; at the beginning and after a purge. */
  void recountDelayed(QueueMessages messages) {
    delayedCount = 0;
    delayedBytes = 0;
    delivered.removeIf(position -> !messages.has(position));
    for (long chunk : messages.chunksWith(Column.READY_AT)) {
      messages.forEachValue(
          chunk,
          Column.READY_AT,
          (position, readyAt) -> {
            if (!messages.isDeadLetter(position) && !delivered.contains(position)) {
              delay(messages, position, readyAt);
            }
          });
    }
  }

  /**
   * When messages that are about to be requeued are ready again, in milliseconds since 1970; empty
   * if the queue does not delay retries. One that was requeued too often is dropped at once.
   */
  List<Long> retryTimes(List<Long> positions) {
    QueueState state = queue.state();
    QueueSettings rules = settings();
    if (rules.retryDelay() == 0 || state == null) {
      return List.of();
    }
    return positions.stream()
        .map(position -> retryTime(rules, state.messages().deliveryCount(position) + 1))
        .toList();
  }

  private long retryTime(QueueSettings rules, int requeues) {
    return requeues > rules.deliveryLimit()
        ? 0
        : context.clusterTimeMs()
            + (long) Math.min((double) rules.retryDelay() * requeues, rules.maxRetryDelay());
  }

  /** Whether the delay of a message has not passed. */
  boolean isDelayed(QueueMessages messages, long position) {
    return delayedCount > 0
        && messages.value(Column.READY_AT, position) > releasedUpToMs(messages, position)
        && !delivered.contains(position);
  }

  private long releasedUpToMs(QueueMessages messages, long position) {
    return isReleasing() && delayed.isDue(messages.chunkOf(position), releasedUpToMs)
        ? allReleasedUpToMs
        : releasedUpToMs;
  }

  /** Whether {@link #releaseDelayed} has stopped at its limit. */
  boolean isReleasing() {
    return allReleasedUpToMs < releasedUpToMs;
  }

  /**
   * A frontend still has a message. It counts as delayed here if an earlier leader's clock was
   * ahead, or if it was requeued while the frontend was away.
   */
  void onHandedOver(QueueMessages messages, long position) {
    if (isDelayed(messages, position)) {
      delayedCount--;
      delayedBytes -= messages.payload(position);
      delivered.add(position);
    }
  }

  /**
   * Makes the messages ready whose delay has passed, and returns their number.
   *
   * @param max after which it stops, at the end of a chunk
   */
  int releaseDelayed(QueueMessages messages, int max) {
    if (!isReleasing()) {
      if (delayed.next() == Long.MAX_VALUE) {
        return 0;
      }
      long now = context.clusterTimeMs();
      if (delayed.next() > now) {
        return 0;
      }
      releasedUpToMs = Math.max(releasedUpToMs, now);
    }
    int count = 0;
    while (delayed.next() <= releasedUpToMs && count < max) {
      for (long position :
          delayed.take(
              messages,
              releasedUpToMs,
              position -> messages.value(Column.READY_AT, position) > allReleasedUpToMs,
              Math.min(max, MessageSize.MAX_POSITIONS))) {
        count++;
        release(messages, position);
      }
    }
    if (delayed.next() > releasedUpToMs) {
      allReleasedUpToMs = releasedUpToMs;
      if (!delivered.isEmpty()) {
        delivered.removeIf(position -> !messages.has(position));
      }
    }
    return count;
  }

  private void release(QueueMessages messages, long position) {
    if (!delivered.remove(position)) {
      delayedCount--;
      delayedBytes -= messages.payload(position);
      queue.release(messages, position);
      if (messages.value(Column.EXPIRES_AT, position) != 0
          && messages.deliveryCount(position) == 0) {
        released.add(position);
      }
      watchExpiry(messages, position);
      replaceEarlier(messages, position);
    }
  }

  // ---- delivery

  /** A message was requeued, or its consumer was lost. */
  void onReady(QueueMessages messages, long position) {
    released.remove(position);
    if (position >= fresh) {
      fresh = position + 1; // all before it were delivered earlier
    }
    watchExpiry(messages, position);
    if (messages.deliveryCount(position) > settings().deliveryLimit()) {
      exhausted.add(position);
    }
    replaceEarlier(messages, position);
  }

  private void watchExpiry(QueueMessages messages, long position) {
    long expiresAt = messages.value(Column.EXPIRES_AT, position);
    if (expiresAt != 0) {
      expiring.add(messages, messages.chunkOf(position), expiresAt);
    }
  }

  /** Drops a message that must not be delivered any more; false if it may be delivered. */
  boolean dropsInsteadOfDelivering(QueueMessages messages, long position) {
    long expiresAt = messages.value(Column.EXPIRES_AT, position);
    int deliveryCount = messages.deliveryCount(position);
    boolean hadChance = deliveryCount > 0 || (position < fresh && !released.contains(position));
    if (expiresAt != 0 && hadChance && expiresAt <= context.clusterTimeMs()) {
      drop(List.of(position), Drop.Reason.EXPIRED);
      return true;
    }
    if (deliveryCount > settings().deliveryLimit()) {
      drop(List.of(position), Drop.Reason.DELIVERY_LIMIT);
      return true;
    }
    if (isReplaced(messages, position)) {
      dropReplaced(List.of(position));
      return true;
    }
    return false;
  }

  /**
   * Drops what the consumers have left and the settings do not allow to stay.
   *
   * @param waiting whether a consumer still waits for a message that is ready
   */
  void afterDelivery(QueueMessages messages, boolean waiting) {
    dropReplaced(messages);
    if (!exhausted.isEmpty()) {
      List<Long> dropped = exhausted.stream().filter(queue::isReady).toList();
      exhausted.clear();
      drop(dropped, Drop.Reason.DELIVERY_LIMIT);
    }
    if (!waiting) {
      fresh = Long.MAX_VALUE;
      released.clear();
      if (expiring.next() != Long.MAX_VALUE) {
        expire(messages);
      }
      if (settings().limitsLength()) {
        shorten(messages);
      }
    }
    schedule();
    scheduleTimeout();
  }

  private void expire(QueueMessages messages) {
    long now = context.clusterTimeMs();
    if (expiring.next() <= now) { // the rest in the next burst
      drop(
          expiring.take(messages, now, queue::isReady, MessageSize.MAX_POSITIONS),
          Drop.Reason.EXPIRED);
    }
  }

  /** Drops the oldest messages beyond the limits, unless the overflow refuses new ones instead. */
  private void shorten(QueueMessages messages) {
    if (settings.overflow() != Overflow.DROP_HEAD) {
      return;
    }
    long count = queue.readyCount();
    long bytes = settings.maxBytes() == QueueSettings.UNLIMITED ? 0 : queue.readyBytes();
    List<Long> dropped = new ArrayList<>();
    while (dropped.size() < MessageSize.MAX_POSITIONS // the rest when these are gone
        && (count > settings.maxLength() || bytes > settings.maxBytes())) {
      long position = queue.takeFirstReady();
      if (position < 0) {
        break;
      }
      dropped.add(position);
      count--;
      bytes -= messages.payload(position);
    }
    drop(dropped, Drop.Reason.LENGTH);
  }

  private void dropReplaced(List<Long> positions) {
    drop(positions, Drop.Reason.LENGTH, true);
  }

  private void drop(List<Long> positions, Drop.Reason reason) {
    drop(positions, reason, false);
  }

  private void drop(List<Long> positions, Drop.Reason reason, boolean isReplaced) {
    for (int from = 0; from < positions.size(); from += MessageSize.MAX_POSITIONS) {
      int to = Math.min(positions.size(), from + MessageSize.MAX_POSITIONS);
      List<Long> some = positions.subList(from, to);
      some.forEach(queue::leave);
      context.append(
          Operation.newBuilder()
              .setDrop(
                  Drop.newBuilder()
                      .setQueueId(queue.id())
                      .addAllPositions(some)
                      .setReason(reason)
                      .setReplaced(isReplaced)
                      .setDeadLetter(settings().deadLetterExchange() != null)));
    }
  }

  private void schedule() {
    long next = Math.min(expiring.next(), delayed.next());
    if (next != Long.MAX_VALUE && (timerAtMs == 0 || next < timerAtMs)) {
      timerAtMs = next;
      long delay = Math.max(1, Math.min(MAX_DELAY_MS, next - context.clusterTimeMs()));
      context.schedule(
          () -> {
            if (timerAtMs == next) {
              timerAtMs = 0;
            }
            leaders.touch(queue);
          },
          delay);
    }
  }

  // ---- consumers that keep messages

  private void scheduleTimeout() {
    long timeout = settings().consumerTimeout();
    if (!timeoutScheduled && timeout != QueueSettings.UNLIMITED && queue.unacked().count() > 0) {
      timeoutScheduled = true;
      leaders.schedule(
          queue,
          this::checkTimeouts,
          Math.max(MIN_TIMEOUT_CHECK_MS, Math.min(MAX_DELAY_MS, timeout / TIMEOUT_CHECKS)));
    }
  }

  private void checkTimeouts() {
    timeoutScheduled = false;
    long timeout = settings().consumerTimeout();
    if (leaders.find(queue.id()) == queue && timeout != QueueSettings.UNLIMITED) {
      queue.endOverdueConsumers(context.nanoTime() - TimeUnit.MILLISECONDS.toNanos(timeout));
      scheduleTimeout();
    }
  }

  // ---- an unused queue

  /** The queue was declared again, perhaps with other arguments. */
  void onRedeclared() {
    settingsVersion = null;
    used();
  }

  /** The queue is in use: it was declared again, read, or has lost a consumer. */
  void used() {
    lastUsedNanos = context.nanoTime();
    scheduleLease();
  }

  /** Checks later whether the queue is used, if its settings ask for that. */
  void scheduleLease() {
    long expires = settings().expires();
    if (expires == QueueSettings.UNLIMITED) {
      return;
    }
    long unusedMs = TimeUnit.NANOSECONDS.toMillis(context.nanoTime() - lastUsedNanos);
    long delay = Math.max(1, Math.min(MAX_DELAY_MS, expires - unusedMs));
    long check = context.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delay);
    if (!leaseScheduled || check - leaseCheckNanos < 0) { // it may expire sooner than before
      leaseScheduled = true;
      leaseCheckNanos = check;
      leaders.schedule(queue, () -> checkLease(check), delay);
    }
  }

  private void checkLease(long scheduled) {
    if (scheduled != leaseCheckNanos) {
      return; // an earlier check has replaced it
    }
    leaseScheduled = false;
    if (leaders.find(queue.id()) != queue || settings().expires() == QueueSettings.UNLIMITED) {
      return;
    }
    if (queue.consumers().count() > 0 || !leaders.consumersKnown()) {
      lastUsedNanos = context.nanoTime();
    }
    long unusedMs = TimeUnit.NANOSECONDS.toMillis(context.nanoTime() - lastUsedNanos);
    if (unusedMs >= settings.expires()) {
      queue.deletion().closeUnused();
    } else {
      scheduleLease();
    }
  }
}
