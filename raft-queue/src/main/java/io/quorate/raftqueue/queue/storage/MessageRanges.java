package io.quorate.raftqueue.queue.storage;

import io.quorate.log.v1.MovedRange;
import io.quorate.message.v1.Message;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.LongUnaryOperator;

/**
 * Copies the messages of a queue to another shard, range by range, with all their columns. The
 * checksums of the chunks tell which ranges have changed, so no operation has to report that.
 */
@SuppressWarnings("EnumOrdinal") // ranges have the columns in the order of Column, as snapshots do
public final class MessageRanges {

  /**
   * A range of positions with the messages of one chunk at most. Equal spans have equal content.
   *
   * @param to the first position after it
   */
  public record Span(long from, long to, long digest) {}

  private static final Column[] COLUMNS = Column.values();

  private MessageRanges() {}

  /** From a position to the end of the next chunk, or of the queue. */
  public static Span spanFrom(QueueMessages queue, long from) {
    Chunk chunk = queue.index().fromOn(from);
    return chunk == null
        ? new Span(from, queue.nextPosition(), 0)
        : new Span(from, chunk.limit(), chunk.digest);
  }

  public static List<Long> positions(QueueMessages queue, long from, long to) {
    List<Long> positions = new ArrayList<>();
    for (long at = queue.firstFrom(from); at >= 0 && at < to; at = queue.firstFrom(at + 1)) {
      positions.add(at);
    }
    return positions;
  }

  /** The sum of the hashes of all messages. It does not depend on how they are cut into chunks. */
  public static long digest(QueueMessages queue) {
    long digest = 0;
    for (Chunk chunk : queue.index().all()) {
      digest += chunk.digest;
    }
    return digest;
  }

  /** A range without its bodies. */
  public static MovedRange.Builder describe(QueueMessages queue, Span span) {
    List<Long> positions = positions(queue, span.from(), span.to());
    MovedRange.Builder range =
        MovedRange.newBuilder()
            .setFromPosition(span.from())
            .setToPosition(span.to())
            .addAllPositions(positions)
            .setDeliveryCounts(values(positions, queue::deliveryCount));
    for (Column column : COLUMNS) {
      range.addColumns(values(positions, position -> queue.value(column, position)));
    }
    return range;
  }

  private static MovedRange.Values values(List<Long> positions, LongUnaryOperator value) {
    MovedRange.Values.Builder values = MovedRange.Values.newBuilder();
    if (positions.stream().anyMatch(position -> value.applyAsLong(position) != 0)) {
      positions.forEach(position -> values.addValues(value.applyAsLong(position)));
    }
    return values.build();
  }

  /**
   * Makes a copy equal to its queue within a range.
   *
   * @return false if the copy lacks a body, or the range has a column that this release lacks. The
   *     range may be applied in part then
   */
  public static boolean apply(MovedRange range, QueueMessages copy) {
    for (int column = COLUMNS.length; column < range.getColumnsCount(); column++) {
      if (range.getColumns(column).getValuesCount() > 0) {
        return false;
      }
    }
    removeOthers(range, copy);
    int firstBody = range.getPositionsCount() - range.getMessagesCount();
    for (int i = 0; i < range.getPositionsCount(); i++) {
      long position = range.getPositions(i);
      if (!copy.has(position)) {
        if (i < firstBody || position < copy.nextPosition()) {
          return false;
        }
        Message message = range.getMessages(i - firstBody);
        copy.skipTo(position);
        copy.append(MessageStore.content(message, 1));
      }
      setValues(range, i, copy);
    }
    return true;
  }

  private static void removeOthers(MovedRange range, QueueMessages copy) {
    List<Long> kept = range.getPositionsList();
    if (range.getFromPosition() <= 1) { // whole chunks at a time: the queue may have been purged
      long first = kept.isEmpty() ? range.getToPosition() : kept.get(0);
      copy.purge(first - 1, SparedPositions.NONE);
    }
    for (long position : positions(copy, range.getFromPosition(), range.getToPosition())) {
      if (Collections.binarySearch(kept, position) < 0) {
        copy.remove(position);
      }
    }
    copy.endRemoval();
  }

  private static void setValues(MovedRange range, int index, QueueMessages copy) {
    long position = range.getPositions(index);
    int deliveryCount = (int) value(range.getDeliveryCounts(), index);
    if (copy.deliveryCount(position) != deliveryCount) {
      copy.setDeliveryCount(
          Objects.requireNonNull(copy.index().find(position)), position, deliveryCount);
    }
    for (Column column : COLUMNS) {
      long value =
          column.ordinal() < range.getColumnsCount()
              ? value(range.getColumns(column.ordinal()), index)
              : 0;
      if (copy.value(column, position) != value) {
        copy.setValue(column, position, value);
      }
    }
  }

  private static long value(MovedRange.Values values, int index) {
    return index < values.getValuesCount() ? values.getValues(index) : 0;
  }
}
