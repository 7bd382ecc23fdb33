package io.quorate.raftqueue.api.records;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.stats.Client;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One thing that has happened to a message. {@link RecordKind.Shape} says which parts are set. All
 * replicas of a shard make equal records of an entry. Nodes send it to each other, so no component
 * may be renamed.
 *
 * @param timeMs by the clock of the cluster, in milliseconds since 1970
 * @param order rises with the records that the log of a shard causes; 0 in others
 * @param mark see {@code Message.mark}; 0 without one
 * @param position in the queue, or the offset in a stream; else {@link #NO_POSITION}
 */
public record MessageRecord(
    RecordKind kind,
    long timeMs,
    long order,
    long mark,
    long queueId,
    long position,
    long amount,
    @Nullable Client client,
    List<String> texts) {

  /** Where a queue has a message. Records that know no mark name the message by it. */
  public record Place(long queueId, long position) {}

  public static final long NO_POSITION = -1;

  public static final Place NOWHERE = new Place(0, NO_POSITION);

  // The texts of a publication.
  public static final int EXCHANGE = 0;
  public static final int ROUTING_KEY = 1;
  public static final int MESSAGE_ID = 2;
  public static final int CORRELATION_ID = 3;

  // The texts of a queue.
  public static final int VHOST = 0;
  public static final int NAME = 1;
  public static final int SOURCE = 2;

  /** Unlike the time alone, it is a total order of the records of one message. */
  public static final Comparator<MessageRecord> BY_TIME =
      Comparator.comparingLong(MessageRecord::timeMs)
          .thenComparingLong(MessageRecord::order)
          .thenComparingLong(MessageRecord::mark)
          .thenComparingLong(MessageRecord::amount)
          .thenComparing(MessageRecord::kind)
          .thenComparingInt(MessageRecord::hashCode);

  /**
   * Orders the deliveries and requeues of a message, which come from different clocks and can share
   * a millisecond.
   *
   * @param deliveryCount after the step
   * @param isCounted whether the step has raised that count
   */
  public static long round(int deliveryCount, boolean isCounted) {
    return 2L * deliveryCount + (isCounted ? 0 : 1);
  }

  /** The record that names a queue which the catalog may no longer have. */
  public static MessageRecord naming(Catalog catalog, QueueDefinition queue, long timeMs) {
    return new MessageRecord(
        RecordKind.QUEUE_GONE,
        timeMs,
        0,
        0,
        queue.ref().id(),
        NO_POSITION,
        Client.idOf(catalog, queue.vhost()),
        null,
        List.of(queue.vhost(), queue.declaredName(), queue.source()));
  }

  /** Stands at the time of this record for so many of a mark or a place that are left out. */
  public MessageRecord omission(long ofMark, Place at, long count) {
    return new MessageRecord(
        RecordKind.OMITTED,
        timeMs,
        order,
        ofMark,
        at.queueId(),
        at.position(),
        count,
        null,
        List.of());
  }

  /** This publication without its routing key and its ids. */
  public MessageRecord erased() {
    return new MessageRecord(
        kind, timeMs, order, mark, queueId, position, amount, client, List.of(text(EXCHANGE)));
  }

  /** Whether it is a result of {@link #erased}. */
  public boolean wasErased() {
    return kind.shape() == RecordKind.Shape.PUBLICATION && texts.size() == ROUTING_KEY;
  }

  public Place place() {
    return new Place(queueId, position);
  }

  /** Whether it is about the message at a place. */
  public boolean covers(Place place) {
    long count = kind.shape() == RecordKind.Shape.RANGE ? amount : 1;
    return queueId == place.queueId()
        && place.position() >= position
        && place.position() - position < count;
  }

  /** Empty if the record has no such text. */
  public String text(int index) {
    return index < texts.size() ? texts.get(index) : "";
  }
}
