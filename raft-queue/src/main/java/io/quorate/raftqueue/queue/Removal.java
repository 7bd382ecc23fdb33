package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Drop;

/**
 * Why a queue does not keep a message. Snapshots and statistics list their counts in this order, so
 * a new constant comes last.
 */
public enum Removal {
  EXPIRED(Drop.Reason.EXPIRED),
  OVER_LENGTH(Drop.Reason.LENGTH),
  DELIVERY_LIMIT(Drop.Reason.DELIVERY_LIMIT),
  REJECTED(Drop.Reason.REJECTED),
  /** A limit has refused it when it was published. */
  REFUSED(Drop.Reason.LENGTH),
  /** A later message with its routing key has replaced it in a last-value queue. */
  REPLACED(Drop.Reason.LENGTH),
  /** A consumer has acked it, and the queue keeps a history. */
  ACKED(Drop.Reason.ACKED);

  /** Released formats and RabbitMQ's {@code x-death} have only these reasons. */
  private final Drop.Reason stored;

  Removal(Drop.Reason stored) {
    this.stored = stored;
  }

  static Removal of(Drop drop) {
    return switch (drop.getReason()) {
      case EXPIRED -> EXPIRED;
      case LENGTH -> drop.getReplaced() ? REPLACED : OVER_LENGTH;
      case DELIVERY_LIMIT -> DELIVERY_LIMIT;
      case ACKED -> ACKED;
      case REJECTED, UNRECOGNIZED -> REJECTED;
    };
  }

  /** The operation that removes messages of a queue for this reason, without their positions. */
  public Drop.Builder toDrop(long queueId) {
    return Drop.newBuilder().setQueueId(queueId).setReason(stored).setReplaced(this == REPLACED);
  }
}
