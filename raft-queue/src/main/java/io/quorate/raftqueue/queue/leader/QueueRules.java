package io.quorate.raftqueue.queue.leader;

import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.KeyRule;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.raftqueue.api.MessageSize;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.Removal;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The features that the settings of a queue switch on, and the order in which they see each event.
 * Replicas apply the outcome and know no settings, so a change of a policy needs no operation: the
 * next decision follows it.
 *
 * <p>The features are called by name and not from a list: their order matters, and the compiler can
 * inline these calls, which are made for each message.
 */
final class QueueRules {

  /** Timers are checked again after this time at the latest. */
  static final long MAX_DELAY_MS = TimeUnit.HOURS.toMillis(1);

  final LengthLimit length;
  final Delays delays;
  final QueueLease lease;
  final Deduplication deduplication;
  private final Expiry expiry;
  private final DeliveryLimit deliveryLimit;
  private final LastValues lastValues;
  final ConsumerTimeout consumerTimeout;
  private final FifoLeader queue;

  /** When the queue is looked at again, in milliseconds since 1970; 0: not planned. */
  private long timerAtMs;

  QueueRules(FifoLeader queue) {
    this.queue = queue;
    this.length = new LengthLimit(queue);
    this.delays = new Delays(queue);
    this.lease = new QueueLease(queue);
    this.deduplication = new Deduplication(queue);
    this.expiry = new Expiry(queue);
    this.deliveryLimit = new DeliveryLimit(queue);
    this.lastValues = new LastValues(queue);
    this.consumerTimeout = new ConsumerTimeout(queue);
  }

  long nextExpiryMs() {
    return expiry.nextMs();
  }

  /** The leadership begins with these messages. */
  void begin(QueueMessages messages) {
    expiry.watchAll(messages);
    delays.recount(messages);
  }

  /** See {@link QueueLeader#place}. */
  @Nullable Placement place(Enqueue enqueue) {
    QueueSettings settings = queue.settings();
    long bytes = MessageStore.payload(enqueue.getMessage());
    if (!enqueue.hasForwarder() && queue.isSetAside()) {
      return Placement.newBuilder().setRefused(true).build();
    }
    long cancelledKey = enqueue.getKeys().getCancelledKey();
    if (cancelledKey != 0) {
      return Placement.newBuilder().setCancellation(delays.beginCancellation(cancelledKey)).build();
    }
    KeyRule rule = enqueue.hasKeys() ? deduplication.rule(enqueue.getKeys(), settings) : null;
    // A full queue confirms a message that it has already. If the twin leaves first, it is stored.
    QueueState state = rule == null ? null : queue.state();
    boolean isKnown = rule != null && state != null && state.isDuplicate(rule);
    Placement placement = place(enqueue, settings, bytes, isKnown);
    if (rule == null) {
      return placement;
    }
    return (placement == null ? Placement.newBuilder() : placement.toBuilder())
        .setKey(rule)
        .build();
  }

  private @Nullable Placement place(
      Enqueue enqueue, QueueSettings settings, long bytes, boolean isKnown) {
    if (!isKnown && !enqueue.hasForwarder() && !length.hasRoom(settings, 1, bytes)) {
      return queue.deadLetters.refusal(settings);
    }
    length.onProposed(bytes);
    long ttl = Math.min(Expiry.ttl(settings, enqueue), LastValues.ttl(settings, enqueue));
    int priority = ReadyMessages.priority(settings, enqueue);
    long key =
        settings.lastValue()
            ? LastValues.key(enqueue)
            : settings.messageGroups() ? enqueue.getGroup() : 0;
    if (ttl == QueueSettings.UNLIMITED && priority == 0 && key == 0 && enqueue.getDelayMs() == 0) {
      return null;
    }
    Placement.Builder placement = Placement.newBuilder().setPriority(priority).setGroup(key);
    long readyAt = queue.context.clusterTimeMs();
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

  void onEnqueued(QueueMessages messages, long position) {
    length.onApplied(messages.payload(position));
    delays.delay(messages, position, messages.value(Column.READY_AT, position));
    expiry.onEnqueued(messages, position);
    lastValues.onReady(messages, position);
  }

  void onDelayPassed(QueueMessages messages, long position) {
    queue.ready.add(messages, position);
    expiry.onDelayPassed(messages, position);
    lastValues.onReady(messages, position);
  }

  /** A message was requeued, or its consumer was lost. */
  void onReady(QueueMessages messages, long position) {
    expiry.onReady(messages, position);
    deliveryLimit.onReady(messages, position);
    lastValues.onReady(messages, position);
  }

  /** Why a message must not be delivered any more; null if it may be delivered. */
  @Nullable Removal removalOf(QueueMessages messages, long position) {
    int deliveryCount = messages.deliveryCount(position);
    if (expiry.isExpired(messages, position, deliveryCount)) {
      return Removal.EXPIRED;
    } else if (deliveryLimit.isExceeded(deliveryCount)) {
      return Removal.DELIVERY_LIMIT;
    }
    return lastValues.isReplaced(messages, position) ? Removal.REPLACED : null;
  }

  /**
   * Drops what the consumers have left and the settings do not allow to stay.
   *
   * @param waiting whether a consumer still waits for a message that is ready
   */
  void afterDelivery(QueueMessages messages, boolean waiting) {
    if (!queue.leaders.mayRemove()) {
      wakeAt(delays.nextMs());
      return;
    }
    drop(lastValues.takeReplaced(messages), Removal.REPLACED);
    drop(deliveryLimit.takeExceeded(messages), Removal.DELIVERY_LIMIT);
    if (!waiting) {
      drop(expiry.takeExpired(messages), Removal.EXPIRED);
      drop(length.takeExcess(messages), Removal.OVER_LENGTH);
    }
    wakeAt(Math.min(Math.min(expiry.nextMs(), delays.nextMs()), deduplication.forget()));
    consumerTimeout.schedule();
  }

  void drop(List<Long> positions, Removal removal) {
    for (int from = 0; from < positions.size(); from += MessageSize.MAX_POSITIONS) {
      int to = Math.min(positions.size(), from + MessageSize.MAX_POSITIONS);
      List<Long> some = positions.subList(from, to);
      some.forEach(queue::leave);
      queue.context.append(Operation.newBuilder().setDrop(queue.deadLetters.drop(removal, some)));
    }
  }

  private void wakeAt(long next) {
    if (next != Long.MAX_VALUE && (timerAtMs == 0 || next < timerAtMs)) {
      timerAtMs = next;
      long delay = Math.max(1, Math.min(MAX_DELAY_MS, next - queue.context.clusterTimeMs()));
      queue.context.schedule(
          () -> {
            if (timerAtMs == next) {
              timerAtMs = 0;
            }
            queue.touch();
          },
          delay);
    }
  }
}
