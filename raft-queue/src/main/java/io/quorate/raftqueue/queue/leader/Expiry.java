package io.quorate.raftqueue.queue.leader;

import io.quorate.log.v1.Enqueue;
import io.quorate.raftqueue.api.MessageSize;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.RetainedExchange;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The time to live of messages ({@code x-message-ttl}, and their own). A message expires only after
 * it has had one chance to be delivered, so a waiting consumer gets it even with a time of 0.
 */
final class Expiry {

  private final QueueContext queue;
  private final DueMessages expiring = new DueMessages(Column.EXPIRES_AT);

  /** Messages from here on have not had their chance to be delivered: they do not expire yet. */
  private long fresh = Long.MAX_VALUE;

  /** The same of messages whose delay has just passed. */
  private final Set<Long> released = new HashSet<>();

  Expiry(QueueContext queue) {
    this.queue = queue;
  }

  static long ttl(QueueSettings settings, Enqueue enqueue) {
    return enqueue.hasTtlMs()
        ? Math.min(settings.messageTtl(), enqueue.getTtlMs())
        : settings.messageTtl();
  }

  /** As {@link DueMessages#next}. */
  long nextMs() {
    return expiring.next();
  }

  void watchAll(QueueMessages messages) {
    expiring.addAll(messages);
  }

  /** False if the message never expires. */
  private boolean watch(QueueMessages messages, long position) {
    long expiresAt = messages.value(Column.EXPIRES_AT, position);
    if (expiresAt != 0) {
      expiring.add(messages, messages.chunkOf(position), expiresAt);
    }
    return expiresAt != 0;
  }

  void onEnqueued(QueueMessages messages, long position) {
    if (watch(messages, position)) {
      fresh = Math.min(fresh, position);
    }
  }

  void onDelayPassed(QueueMessages messages, long position) {
    if (watch(messages, position) && messages.deliveryCount(position) == 0) {
      released.add(position);
    }
  }

  void onReady(QueueMessages messages, long position) {
    released.remove(position);
    if (position >= fresh) {
      fresh = position + 1; // all before it were delivered earlier
    }
    watch(messages, position);
  }

  boolean isExpired(QueueMessages messages, long position, int deliveryCount) {
    long expiresAt = messages.value(Column.EXPIRES_AT, position);
    return expiresAt != 0
        && (deliveryCount > 0 || (position < fresh && !released.contains(position)))
        && expiresAt <= queue.clusterTimeMs()
        && !isOwed(deliveryCount);
  }

  /**
   * A client of MQTT may hold the packet id of a message that its session has sent, and would take
   * a later message with that id for a duplicate (MQTT-4.3.3-7). So the session decides whether
   * such a message has expired, unless its queue has a time to live or dead letters.
   */
  private boolean isOwed(int deliveryCount) {
    return deliveryCount > 0
        && queue.settings().messageTtl() == QueueSettings.UNLIMITED
        && queue.settings().deadLetterExchange() == null
        && RetainedExchange.isSession(queue.definition());
  }

  /** What has expired while the queue could not deliver still goes to a waiting consumer. */
  void renewChances() {
    fresh = 0;
  }

  /** No consumer waits, so all messages have had their chance. */
  void endChances() {
    fresh = Long.MAX_VALUE;
    released.clear();
  }

  boolean anyDue() {
    return expiring.next() != Long.MAX_VALUE && expiring.next() <= queue.clusterTimeMs();
  }

  /** After {@link #endChances}. Many take several bursts. */
  List<Long> takeExpired(QueueMessages messages) {
    return expiring.take(
        messages,
        queue.clusterTimeMs(),
        position -> queue.messages().isReady(position) && !isOwed(messages.deliveryCount(position)),
        MessageSize.MAX_POSITIONS);
  }
}
