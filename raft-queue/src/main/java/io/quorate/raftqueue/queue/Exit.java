package io.quorate.raftqueue.queue;

import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Disposal.Cause;
import io.quorate.log.v1.Producer;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.Ledger.Item;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import org.jspecify.annotations.Nullable;

/**
 * The table of all ways in which a confirmed message leaves a queue, or does not enter it.
 *
 * <p>Invariant: a message is destroyed only if a consumer has settled it, a queue has it, or its
 * owner has asked for that. Any other message goes to the trash, unless its owner has turned the
 * trash off.
 */
public enum Exit {
  ACKED(Fate.SETTLED, Item.ACKED),
  AUTO_ACKED(Fate.SETTLED, Item.DELIVERED_WITHOUT_ACK),
  REJECTED(Fate.SETTLED, Item.REJECTED),

  DEAD_LETTERED(Fate.PASSED_ON, Item.DEAD_LETTERED),
  MOVED(Fate.PASSED_ON, Item.MOVED),
  /** The broker itself has sent a numbered message again. */
  SENT_AGAIN(Fate.PASSED_ON, Item.DUPLICATE),

  /** The message's own time to live has ended, or one that held when it came. */
  EXPIRED(Fate.ASKED_FOR, Item.EXPIRED),
  /** The length limit held when the message came. */
  OVER_LENGTH(Fate.ASKED_FOR, Item.LENGTH_LIMIT),
  /** The limits of a stream held when the record came, or looser ones would remove it too. */
  RETENTION(Fate.ASKED_FOR, Item.RETENTION),
  REPLACED(Fate.ASKED_FOR, Item.REPLACED),
  /** The queue knows its key, or the stream its publishing id. */
  DUPLICATE_KEY(Fate.ASKED_FOR, Item.DUPLICATE),
  CANCELLED(Fate.ASKED_FOR, Item.CANCELLED),
  DELETED_FOREVER(Fate.ASKED_FOR, Item.DELETED),

  /** The label of the operation has the cause, or says that it is for ever. */
  PURGED(Fate.TRASHED, Item.PURGED),
  /** As {@link #PURGED}. */
  QUEUE_DELETED(Fate.TRASHED, Item.QUEUE_DELETED),
  /** As {@link #PURGED}. */
  TRIMMED(Fate.TRASHED, Item.RETENTION),
  DELETED(Cause.MESSAGES_DELETED, Item.DELETED),
  EXPIRED_BY_NEW_LIMIT(Cause.NEW_LIMIT, Item.EXPIRED),
  OVER_NEW_LIMIT(Cause.NEW_LIMIT, Item.LENGTH_LIMIT),
  RETENTION_BY_NEW_LIMIT(Cause.NEW_LIMIT, Item.RETENTION),
  DELIVERY_LIMIT(Cause.DELIVERY_LIMIT, Item.DELIVERY_LIMIT),
  DEAD_LETTER_UNROUTABLE(Cause.DEAD_LETTER_UNROUTABLE, Item.DEAD_LETTER_UNROUTABLE),
  DEAD_LETTER_REFUSED(Cause.DEAD_LETTER_REFUSED, Item.DEAD_LETTER_REFUSED),
  DEAD_LETTER_CYCLE(Cause.DEAD_LETTER_CYCLE, Item.DEAD_LETTER_CYCLE),
  UNROUTABLE(Cause.UNROUTABLE, Item.REJECTED),
  UNDELIVERABLE(Cause.UNDELIVERABLE, Item.REJECTED),
  /** The headers may be the application's own, and the message a new one. */
  NUMBER_REUSED(Cause.NUMBER_REUSED, Item.DUPLICATE),
  /** An epoch or a floor shows that the client means its numbers as the broker does. */
  REPEATED(Cause.REPEATED, Item.DUPLICATE);

  /** Why a message is not lost. */
  public enum Fate {
    SETTLED,
    PASSED_ON,
    ASKED_FOR,
    TRASHED
  }

  private final Fate fate;
  private final Item item;
  private final @Nullable Cause cause;

  Exit(Fate fate, Item item) {
    this.fate = fate;
    this.item = item;
    this.cause = null;
  }

  Exit(Cause cause, Item item) {
    this.fate = Fate.TRASHED;
    this.item = item;
    this.cause = cause;
  }

  public Fate fate() {
    return fate;
  }

  /** How the ledger counts it. */
  public Item item() {
    return item;
  }

  /** The cause of the entry that takes the message singly; null if none does. */
  public @Nullable Cause cause() {
    return cause;
  }

  /** Of the messages that an ack names, unless they are letters for a history. */
  public static Exit of(DeliveredMessages ack) {
    return switch (ack.getCause()) {
      case CONSUMER, UNRECOGNIZED -> ack.getRejected() ? ofRejection(ack) : ACKED;
      case NO_ACK -> AUTO_ACKED;
      case FORWARDED -> DEAD_LETTERED;
      case CYCLE -> DEAD_LETTER_CYCLE;
      case UNROUTABLE -> DEAD_LETTER_UNROUTABLE;
      case REFUSED -> DEAD_LETTER_REFUSED;
      case DELETED -> ack.getDisposal().getIsForever() ? DELETED_FOREVER : DELETED;
      case MOVED -> MOVED;
    };
  }

  private static Exit ofRejection(DeliveredMessages ack) {
    return switch (ack.getFeedback().getDiscard()) {
      case NONE -> REJECTED;
      case UNROUTABLE -> UNROUTABLE;
      case UNDELIVERABLE, UNRECOGNIZED -> UNDELIVERABLE;
    };
  }

  /** Of a message whose number the queue has taken before. */
  static Exit ofKnownNumber(Producer producer) {
    if (!producer.getIsClient()) {
      return SENT_AGAIN;
    }
    return producer.getEpoch() == 0 && producer.getFloor() == 0 ? NUMBER_REUSED : REPEATED;
  }

  /** Of a message that a drop names, if its queue has had these limits. */
  public static Exit of(
      Removal removal, QueueMessages messages, LimitHistory limits, long position, long nowMs) {
    return switch (removal) {
      case EXPIRED -> isEarly(messages, limits, position, nowMs) ? EXPIRED_BY_NEW_LIMIT : EXPIRED;
      case OVER_LENGTH, REFUSED ->
          limits.newFor(position).limitsLength() ? OVER_NEW_LIMIT : OVER_LENGTH;
      case DELIVERY_LIMIT -> DELIVERY_LIMIT;
      case REJECTED -> REJECTED;
      case REPLACED -> REPLACED;
      case ACKED -> ACKED;
    };
  }

  /** Whether a message would still have time under the times to live with which it came. */
  private static boolean isEarly(
      QueueMessages messages, LimitHistory limits, long position, long nowMs) {
    if (limits.newFor(position).messageTtl() == QueueSettings.UNLIMITED) {
      return false;
    }
    DropLimits former = limits.at(position);
    long fromMs = messages.value(Column.TTL_FROM, position);
    long ownEndMs = messages.value(Column.EXPIRES_AT, position);
    return fromMs != 0
        && nowMs - fromMs < former.messageTtl()
        && (ownEndMs == 0 || nowMs < ownEndMs);
  }
}
