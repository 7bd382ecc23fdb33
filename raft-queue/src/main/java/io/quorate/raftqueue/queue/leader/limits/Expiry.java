package io.quorate.raftqueue.queue.leader.limits;

import io.quorate.log.v1.EndTtl;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Placement;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.RestoreHold;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.messages.Attempts;
import io.quorate.raftqueue.queue.leader.messages.DueMessages;
import io.quorate.raftqueue.queue.leader.messages.MessageView;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import io.quorate.raftqueue.queue.leader.turns.Turn;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/**
 * The time to live of messages ({@code x-message-ttl}, and their own). A message expires only after
 * it has had one chance to be delivered, so a waiting consumer gets it even with a time of 0.
 *
 * <p>A message stores the end of its own time to live, but only the beginning of its queue's. So no
 * timer is left of a policy that has changed.
 */
public final class Expiry {

  private final QueueContext queue;
  private final DueMessages expiring = new DueMessages(Column.EXPIRES_AT);
  private final DueMessages aging = new DueMessages(Column.TTL_FROM);

  /** Messages from here on have not had their chance to be delivered: they do not expire yet. */
  private long fresh = Long.MAX_VALUE;

  /** The same of messages whose delay has just passed. */
  private final PositionSet released = new PositionSet();

  /** The last message that has got a time to live from the queue; -1 if none has. */
  private long lastAging = -1;

  /** The position of this leader's last {@link EndTtl}, which holds before it is applied. */
  private long proposedBelow;

  /** Up to this position, a hold may have taken due messages out of the searches. */
  private long skippedUpTo = RestoreHold.NONE;

  public Expiry(QueueContext queue) {
    this.queue = queue;
  }

  public static long ownTtl(Enqueue enqueue) {
    return enqueue.hasTtlMs() ? enqueue.getTtlMs() : QueueSettings.UNLIMITED;
  }

  /** Gives a new message its times. */
  public void place(Placement.Builder placement, long readyAtMs, long ownTtl, long queueTtl) {
    if (queueTtl != QueueSettings.UNLIMITED) {
      placement.setTtlFromMs(readyAtMs);
    }
    if (ownTtl != QueueSettings.UNLIMITED) {
      placement.setExpiresAtMs(readyAtMs + ownTtl);
    }
  }

  /** As {@link DueMessages#next}. */
  public long nextMs() {
    long fromMs = aging.next();
    return fromMs == Long.MAX_VALUE
        ? expiring.next()
        : Math.min(expiring.next(), endOfQueueTtl(fromMs, queue.settings()));
  }

  private static long endOfQueueTtl(long fromMs, QueueSettings settings) {
    return settings.messageTtl() == QueueSettings.UNLIMITED
        ? Long.MAX_VALUE
        : fromMs + settings.messageTtl();
  }

  /** Returns {@code Long.MAX_VALUE} if the message does not expire. */
  private long endOf(QueueMessages messages, long position, QueueSettings settings) {
    if (position <= settings.heldUpTo()) {
      return Long.MAX_VALUE;
    }
    long fixedMs = messages.value(Column.EXPIRES_AT, position);
    long fromMs =
        settings.messageTtl() == QueueSettings.UNLIMITED || position < endedBelow()
            ? 0
            : messages.value(Column.TTL_FROM, position);
    return Math.min(
        fixedMs == 0 ? Long.MAX_VALUE : fixedMs,
        fromMs == 0 ? Long.MAX_VALUE : endOfQueueTtl(fromMs, settings));
  }

  public void watchAll(QueueMessages messages) {
    expiring.addAll(messages);
    aging.addAll(messages);
    List<Long> chunks = messages.chunksWith(Column.TTL_FROM);
    for (int i = chunks.size() - 1; i >= 0 && lastAging < 0; i--) {
      messages.forEachValue(
          chunks.get(i), Column.TTL_FROM, (position, fromMs) -> lastAging = position);
    }
  }

  /** The messages that a hold no longer covers expire like all others. */
  public void followHold(QueueMessages messages, QueueSettings settings) {
    if (settings.heldUpTo() < skippedUpTo) {
      skippedUpTo = settings.heldUpTo();
      watchAll(messages);
    }
  }

  private long endedBelow() {
    QueueState state = queue.state();
    return Math.max(proposedBelow, state == null ? 0 : state.ttlEndedBelow());
  }

  /** Whether messages still have the timers of a time to live that these settings lack. */
  public boolean hasTimersOfFormerTtl(QueueSettings settings) {
    return lastAging >= 0
        && settings.messageTtl() == QueueSettings.UNLIMITED
        && lastAging >= endedBelow()
        && queue.definition() != null;
  }

  /** Ends those timers, so that a later time to live does not revive them. */
  public void endFormerTtl(Turn turn) {
    if (hasTimersOfFormerTtl(turn.settings()) && turn.requireLease()) {
      proposedBelow = lastAging + 1;
      queue.propose(EndTtl.newBuilder().setBelowPosition(proposedBelow));
    }
  }

  /** False if the message never expires. */
  private boolean watch(QueueMessages messages, long position) {
    boolean hasFixedEnd = expiring.addMessage(messages, position);
    boolean isAging = aging.addMessage(messages, position);
    if (isAging) {
      lastAging = Math.max(lastAging, position);
    }
    return isAging || hasFixedEnd;
  }

  public void onEnqueued(QueueMessages messages, long position) {
    if (watch(messages, position)) {
      fresh = Math.min(fresh, position);
    }
  }

  public void onDelayPassed(QueueMessages messages, long position) {
    if (watch(messages, position) && messages.deliveryCount(position) == 0) {
      released.add(position);
    }
  }

  /** The time may have ended while a consumer had the message, which {@link #takeDue} left out. */
  public void onRetryDelayed(QueueMessages messages, long position) {
    watch(messages, position);
  }

  public void onReady(QueueMessages messages, long position) {
    released.remove(position);
    if (position >= fresh) {
      fresh = position + 1; // all before it were delivered earlier
    }
    watch(messages, position);
  }

  public boolean isExpired(
      QueueMessages messages, long position, int deliveryCount, QueueSettings settings) {
    long expiresAt = endOf(messages, position, settings);
    return expiresAt != Long.MAX_VALUE
        && (deliveryCount > 0 || (position < fresh && !released.contains(position)))
        && expiresAt <= queue.clusterTimeMs()
        && !isOwed(messages, position, deliveryCount, queue.settings());
  }

  /** Whether the consumer gets an expired message again. The settings of the queue go first. */
  private boolean isOwed(
      QueueMessages messages, long position, int deliveryCount, QueueSettings settings) {
    boolean wasSent = deliveryCount > 0 || Attempts.isAnyUnanswered(messages, position);
    QueueDefinition definition = wasSent ? queue.definition() : null;
    return definition != null
        && settings.messageTtl() == QueueSettings.UNLIMITED
        && settings.deadLetterExchange() == null
        && definition.leavesExpiryToConsumer();
  }

  /** What has expired while the queue could not deliver still goes to a waiting consumer. */
  public void renewChances() {
    fresh = 0;
  }

  /** No consumer waits, so all messages have had their chance. */
  public void endChances() {
    fresh = Long.MAX_VALUE;
    released.clear();
  }

  public boolean anyDue() {
    long nextMs = nextMs();
    return nextMs != Long.MAX_VALUE && nextMs <= queue.clusterTimeMs();
  }

  /**
   * Many take several bursts.
   *
   * @param held so many of the oldest stay: {@code Deliverer.heldBack}
   */
  public List<Long> takeExpired(
      QueueMessages messages, QueueSettings settings, long held, int max) {
    List<Long> due = takeDue(messages, settings, (int) Math.min(Integer.MAX_VALUE, max + held));
    int from = (int) Math.min(held, due.size());
    int to = Math.min(from + max, due.size());
    due.subList(0, from).forEach(position -> watch(messages, position));
    due.subList(to, due.size()).forEach(position -> watch(messages, position));
    return due.subList(from, to);
  }

  /** When a message expires if it goes on waiting; {@code Long.MAX_VALUE} if it does not. */
  public long endIfWaiting(QueueMessages messages, long position, QueueSettings settings) {
    return canExpire(messages, position, settings)
        ? endOf(messages, position, settings)
        : Long.MAX_VALUE;
  }

  private boolean canExpire(QueueMessages messages, long position, QueueSettings settings) {
    MessageView view = queue.messages();
    return position > settings.heldUpTo()
        && (view.isReady(position) || (view.awaitsRetry(messages, position) && reachesRetries()))
        && !isOwed(messages, position, messages.deliveryCount(position), settings);
  }

  private boolean reachesRetries() {
    QueueDefinition definition = queue.definition();
    return definition != null && definition.canExpireBeforeRetry();
  }

  private List<Long> takeDue(QueueMessages messages, QueueSettings settings, int max) {
    long now = queue.clusterTimeMs();
    skippedUpTo = Math.max(skippedUpTo, settings.heldUpTo());
    LongPredicate canExpire = position -> canExpire(messages, position, settings);
    List<Long> ended = expiring.take(messages, now, canExpire, max);
    long firstAging = endedBelow();
    List<Long> aged =
        aging.take(
            messages,
            now - settings.messageTtl(),
            position -> position >= firstAging && canExpire.test(position),
            max);
    if (ended.isEmpty() || aged.isEmpty()) {
      return ended.isEmpty() ? aged : ended;
    }
    // What one search has found beyond the end of the other would overtake the rest of the other.
    long end = Math.min(expiring.stoppedAt(), aging.stoppedAt());
    List<Long> due = Stream.concat(ended.stream(), aged.stream()).sorted().distinct().toList();
    due.stream().filter(position -> position >= end).forEach(position -> watch(messages, position));
    return due.stream().filter(position -> position < end).toList();
  }
}
