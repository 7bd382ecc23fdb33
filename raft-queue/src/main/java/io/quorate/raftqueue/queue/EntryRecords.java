package io.quorate.raftqueue.queue;

import static io.quorate.raftqueue.api.records.MessageRecord.NO_POSITION;

import io.quorate.log.v1.DeleteQueue;
import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.Drop;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Purge;
import io.quorate.log.v1.TrashLabel;
import io.quorate.log.v1.TrashRecord;
import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.RecordKind;
import io.quorate.raftqueue.api.records.RecordSink;
import io.quorate.raftqueue.queue.Ledger.Item;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.SparedPositions;
import io.quorate.raftqueue.stream.StreamState;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Makes the records of what an entry does to messages. They are no part of the state.
 *
 * <p>Invariant: the records follow from the entry and the state alone. So all replicas make the
 * same ones, and neither a change of the leader nor the loss of a node leaves a gap in them.
 */
public final class EntryRecords {

  /** An entry has fewer records than two to this power. */
  private static final int BITS_WITHIN_ENTRY = 24;

  private RecordSink sink = RecordSink.OFF;
  private int shard;
  private long timeMs;
  private long order;

  /** Call it before an entry is applied. */
  public void begin(RecordSink target, int ownShard, long index, long entryTimeMs) {
    sink = target;
    shard = ownShard;
    timeMs = entryTimeMs;
    order = index << BITS_WITHIN_ENTRY;
  }

  /**
   * @param readyAtMs 0 unless the message is delayed
   */
  void onStored(Enqueue enqueue, long queueId, long position, long readyAtMs) {
    RecordKind kind =
        Item.of(enqueue) == Item.DEAD_LETTER ? RecordKind.STORED_DEAD_LETTER : RecordKind.STORED;
    add(kind, enqueue.getMessage().getMark(), queueId, position, readyAtMs, List.of());
  }

  /** The queue has refused a message, and keeps it as a dead letter. */
  void onRefusedAsLetter(Enqueue enqueue, long queueId, long position) {
    add(RecordKind.REFUSED, enqueue.getMessage().getMark(), queueId, position, 0, List.of());
  }

  void onTurnedAway(RecordKind why, Enqueue enqueue, long queueId) {
    if (enqueue.getMessage().getMark() != 0) {
      add(why, enqueue.getMessage().getMark(), queueId, NO_POSITION, 0, List.of());
    }
  }

  void onRequeued(QueueState queue, long position, boolean isCounted) {
    long round = MessageRecord.round(queue.messages().deliveryCount(position), isCounted);
    add(RecordKind.REQUEUED, 0, queue.id(), position, round, List.of());
  }

  /**
   * Call it while the queue still has the message.
   *
   * @param staysAsLetter whether it becomes a letter instead of leaving
   */
  void onRemoving(QueueState queue, long position, Item reason, boolean staysAsLetter) {
    if (!sink.isOn() || !queue.messages().has(position)) {
      return;
    }
    // A letter for the history has had its record when it was acked.
    if (!queue.isDeadLetter(position) || queue.letterReason(position) != Drop.Reason.ACKED) {
      boolean isConsumed = reason == Item.ACKED || reason == Item.DELIVERED_WITHOUT_ACK;
      long isDeadLetter = staysAsLetter && !isConsumed ? 1 : 0;
      add(kindOf(reason, queue, position), 0, queue.id(), position, isDeadLetter, List.of());
    }
  }

  private RecordKind kindOf(Item reason, QueueState queue, long position) {
    return switch (reason) {
      case ACKED -> RecordKind.ACKED;
      case DELIVERED_WITHOUT_ACK -> RecordKind.AUTO_ACKED;
      case REJECTED -> RecordKind.REJECTED;
      case EXPIRED -> {
        long ownEndMs = queue.messages().value(Column.EXPIRES_AT, position);
        boolean isByQueue =
            ownEndMs == 0
                || (ownEndMs > timeMs && queue.messages().value(Column.TTL_FROM, position) != 0);
        yield isByQueue ? RecordKind.EXPIRED_BY_QUEUE : RecordKind.EXPIRED;
      }
      case LENGTH_LIMIT -> RecordKind.OVER_LENGTH;
      case REPLACED -> RecordKind.REPLACED;
      case DELIVERY_LIMIT -> RecordKind.DELIVERY_LIMIT;
      case CANCELLED -> RecordKind.CANCELLED;
      case DELETED -> RecordKind.DELETED;
      case MOVED -> RecordKind.MOVED;
      case DEAD_LETTERED -> RecordKind.DEAD_LETTERED;
      case DEAD_LETTER_CYCLE -> RecordKind.DEAD_LETTER_CYCLE;
      case DEAD_LETTER_UNROUTABLE -> RecordKind.DEAD_LETTER_UNROUTABLE;
      case DEAD_LETTER_REFUSED -> RecordKind.DEAD_LETTER_REFUSED;
      default -> throw new IllegalArgumentException(reason + " removes no single message");
    };
  }

  /**
   * An entry of the trash takes a single message.
   *
   * @param position 0 if the message has not entered the queue, and is known by its mark
   */
  void onTrashed(long mark, long queueId, long position, TrashRecord entry) {
    if (sink.isOn() && (mark != 0 || position != 0)) {
      List<String> texts = new ArrayList<>(textsOf(entry.getLabel().getDisposal()));
      texts.add(Integer.toString(shard));
      long place = position == 0 ? NO_POSITION : position;
      add(RecordKind.TRASHED, mark, queueId, place, entry.getNumber(), texts);
    }
  }

  /** Call it before the purge. It makes one record for each range between the spared positions. */
  void onPurging(QueueState queue, Purge purge, SparedPositions spared) {
    long from = queue.messages().firstFrom(0);
    if (!sink.isOn() || from < 0 || from > purge.getUpToPosition()) {
      return;
    }
    Disposal disposal = purge.getLabel().getDisposal();
    List<String> texts =
        purge.hasLabel() && !disposal.getIsForever() ? textsOf(disposal) : List.of();
    for (long kept : spared.in(from, purge.getUpToPosition() + 1).toArray()) {
      addRange(RecordKind.PURGED, queue.id(), from, kept, texts);
      from = kept + 1;
    }
    addRange(RecordKind.PURGED, queue.id(), from, purge.getUpToPosition() + 1, texts);
  }

  /** Call it while the queue still has its messages. */
  void onDeleting(QueueState queue, DeleteQueue delete) {
    TrashLabel label = delete.getLabel();
    Disposal disposal = queue.disposalWith(label);
    List<String> texts =
        delete.hasLabel() && !disposal.getIsForever() ? textsOf(disposal) : List.of();
    StreamState stream = queue.stream();
    long from = stream == null ? queue.messages().firstFrom(0) : stream.firstOffset();
    long before = stream == null ? queue.nextPosition() : stream.nextOffset();
    if (from >= 0) {
      addRange(RecordKind.QUEUE_DELETED, queue.id(), from, before, texts);
    }
  }

  /**
   * @param label null unless the trash takes the records
   */
  void onRetained(long streamId, long from, long before, @Nullable TrashLabel label) {
    List<String> texts = label == null ? List.of() : textsOf(label.getDisposal());
    addRange(RecordKind.RETENTION, streamId, from, before, texts);
  }

  private static List<String> textsOf(Disposal disposal) {
    String cause = disposal.getCause().name().toLowerCase(Locale.ROOT);
    return disposal.hasUser() ? List.of(cause, disposal.getUser()) : List.of(cause);
  }

  private void addRange(RecordKind kind, long queueId, long from, long before, List<String> texts) {
    if (from < before) {
      add(kind, 0, queueId, from, before - from, texts);
    }
  }

  private void add(
      RecordKind kind, long mark, long queueId, long position, long amount, List<String> texts) {
    if (sink.isOn() && !Outbox.isOutbox(queueId)) {
      sink.add(
          new MessageRecord(kind, timeMs, ++order, mark, queueId, position, amount, null, texts));
    }
  }
}
