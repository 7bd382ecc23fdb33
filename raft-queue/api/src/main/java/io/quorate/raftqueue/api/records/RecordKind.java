package io.quorate.raftqueue.api.records;

import java.util.Locale;

/**
 * What has happened to a message. Files have the place of a constant in this list, so a new one
 * comes last. Nodes and the admin APIs send the names.
 */
public enum RecordKind {
  /** A client has published it. */
  PUBLISHED(Shape.PUBLICATION),
  /** A bridge or an operator has published it again, after it was in a queue. */
  FORWARDED(Shape.PUBLICATION),
  /** Its publisher was refused, or its transaction had no effect. */
  NOT_CONFIRMED(Shape.ANSWER),
  /** The node of its publisher does not know whether the queues have it. */
  UNANSWERED(Shape.ANSWER),

  STORED(Shape.ARRIVAL),
  STORED_DEAD_LETTER(Shape.ARRIVAL),
  /** A limit of the queue refuses it. If it has a position, it waits there as a dead letter. */
  REFUSED(Shape.ARRIVAL),
  /** The queue knows its key or its number. */
  DUPLICATE(Shape.ARRIVAL),
  /** The queue does not take the numbers of its producer. */
  FENCED(Shape.ARRIVAL),
  /** The queue was deleted before the message came. */
  NO_QUEUE(Shape.ARRIVAL),
  /** It only asks the queue to cancel delayed messages. */
  CANCELLATION(Shape.ARRIVAL),

  DELIVERED(Shape.DELIVERY),
  /** A client has fetched it with a get. */
  FETCHED(Shape.DELIVERY),
  /** The node of a consumer has not sent it. */
  WITHHELD(Shape.DELIVERY),
  REQUEUED(Shape.RETURN),

  ACKED(Shape.REMOVAL),
  AUTO_ACKED(Shape.REMOVAL),
  REJECTED(Shape.REMOVAL),
  EXPIRED(Shape.REMOVAL),
  EXPIRED_BY_QUEUE(Shape.REMOVAL),
  OVER_LENGTH(Shape.REMOVAL),
  REPLACED(Shape.REMOVAL),
  DELIVERY_LIMIT(Shape.REMOVAL),
  CANCELLED(Shape.REMOVAL),
  DELETED(Shape.REMOVAL),
  MOVED(Shape.REMOVAL),
  DEAD_LETTERED(Shape.REMOVAL),
  DEAD_LETTER_CYCLE(Shape.REMOVAL),
  DEAD_LETTER_UNROUTABLE(Shape.REMOVAL),
  DEAD_LETTER_REFUSED(Shape.REMOVAL),

  /** It does not apply to dead letters, which stay. */
  PURGED(Shape.RANGE),
  QUEUE_DELETED(Shape.RANGE),
  /** A stream has removed its oldest records. */
  RETENTION(Shape.RANGE),

  /** The catalog has forgotten a queue, whose name the other records still need. */
  QUEUE_GONE(Shape.QUEUE),

  /** No file has it. It stands for the records that a search has left out of its reply. */
  OMITTED(Shape.GAP),

  /** It follows the record that says why the message has left its queue, or has not entered it. */
  TRASHED(Shape.TRASH);

  /** Which parts of a {@link MessageRecord} are set. */
  public enum Shape {
    /**
     * The mark, the client, and the texts exchange, routing key, message id and correlation id. The
     * amount is the number of queues of its route, and the queue is the first of them.
     */
    PUBLICATION,
    /** The mark. */
    ANSWER,
    /**
     * The mark and the queue, and the position if the queue has the message. The amount is the time
     * at which a delayed message becomes ready.
     */
    ARRIVAL,
    /**
     * The place and the client, and the mark unless the queue is a stream. The amount is the
     * {@linkplain MessageRecord#round round}. A text says why a message is withheld.
     */
    DELIVERY,
    /** The place. The amount is the {@linkplain MessageRecord#round round}. */
    RETURN,
    /** The place. The amount is 1 if the message stays there as a dead letter. */
    REMOVAL,
    /**
     * The queue, the first position, and as the amount the number of positions. If the trash keeps
     * the messages, the texts are the cause and then the user, unless that is the broker.
     */
    RANGE,
    /**
     * The queue, and the texts virtual host, name and the name of the queue whose messages it had.
     * The amount is the id of the virtual host.
     */
    QUEUE,
    /** The mark or the place. The amount is the number of records. */
    GAP,
    /**
     * The place, or the mark and the queue. The amount is the number of the entry. The texts are
     * those of a {@link #RANGE}, and last the shard of the entry.
     */
    TRASH
  }

  private final Shape shape;

  RecordKind(Shape shape) {
    this.shape = shape;
  }

  public Shape shape() {
    return shape;
  }

  /** Its name in the admin APIs. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
