package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.QueueRecord;
import io.quorate.log.v1.Retain;
import io.quorate.log.v1.TrashChange;
import io.quorate.log.v1.TrashLabel;
import io.quorate.log.v1.TrashRecord;
import io.quorate.log.v1.TrashSummary;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.digest.Digest;
import io.quorate.raftqueue.operation.LimitCodec;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.queue.storage.SparedPositions;
import io.quorate.raftqueue.stream.StreamState;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the trash: what one purge or deletion has removed, or the single messages of one
 * queue, cause and period. Only {@link ShardTrash} changes it.
 */
public final class TrashedQueue {

  /** The memory of an entry without bindings, arguments and messages. */
  private static final long HEAP_BYTES = 1_500;

  /** Parsed, a label takes about so many times its stored size. */
  private static final int LABEL_FACTOR = 6;

  private static final int SEGMENT_HEAP_BYTES = 100;

  /** In the digest it follows all columns that a message will ever have. */
  private static final int DIGEST_COLUMN = 240;

  private static final List<Column> KEPT_COLUMNS =
      List.of(Column.PRIORITY, Column.KEY, Column.DELAY_KEY);

  private final QueueMessages messages;
  private @Nullable StreamState stream;
  private TrashRecord record;

  /** Null after a change. */
  private @Nullable TrashSummary summary;

  /** It is measured once, because a restore changes the entry for each of its steps. */
  private long indexBytes = -1;

  TrashedQueue(TrashRecord record, QueueMessages messages, @Nullable StreamState stream) {
    this.record = record;
    this.messages = messages;
    this.stream = stream;
    noteOrigin();
  }

  private void noteOrigin() {
    TrashRecord.Growth growth = record.getGrowth();
    messages.setOrigin(
        record.getLabel().getQueue().getId(), growth.getOriginFrom(), growth.getOriginTo());
  }

  public TrashRecord record() {
    return record;
  }

  /** They are empty for a stream. */
  public QueueMessages messages() {
    return messages;
  }

  /** Null unless it has records of a stream. */
  public @Nullable StreamState stream() {
    return stream;
  }

  long remaining() {
    return stream == null ? messages.count() : stream.records();
  }

  /** Its summary has no bindings. */
  public TrashSummary summary() {
    if (summary == null) {
      if (stream != null) {
        indexBytes =
            (long) SEGMENT_HEAP_BYTES
                * (stream.segments().size() + stream.offsets().size() + stream.lastIds().size());
      } else if (record.hasGrowth()) {
        indexBytes = messages.roughIndexBytes();
      } else if (indexBytes < 0 || remaining() == 0) {
        indexBytes = messages.indexBytes();
      }
      summary =
          TrashSummary.newBuilder()
              .setRecord(record.toBuilder().setLabel(record.getLabel().toBuilder().clearBindings()))
              .setRemaining(remaining())
              .setDiskBytes(stream == null ? messages.diskBytes() : stream.bytes())
              .setHeapBytes(
                  HEAP_BYTES + (long) LABEL_FACTOR * record.getSerializedSize() + indexBytes)
              .build();
    }
    return summary;
  }

  /** For a snapshot, without the messages. */
  public QueueRecord toRecord() {
    QueueRecord.Builder queue =
        QueueRecord.newBuilder()
            .setQueueId(record.getLabel().getQueue().getId())
            .setNextPosition(messages.nextPosition())
            .setTrash(record);
    return (stream == null ? queue : queue.setStream(stream.toRecord())).build();
  }

  long hash() {
    return Digest.value(
            record.getNumber(),
            record.getRestored(),
            DIGEST_COLUMN,
            record.getRestore().getTargetId())
        + (record.hasGrowth()
            ? Digest.value(record.getNumber(), record.getMessages(), DIGEST_COLUMN, 1)
            : 0);
  }

  /**
   * Returns the values that a restore needs of a single message that the entry takes. The message's
   * own time to live counts from the time of the label. One that has ended would only remove the
   * message again, so only a dead letter keeps it, which needs it to reach its mended target.
   */
  Map<Column, Long> keepValues(ToLongFunction<Column> present, long nowMs) {
    Map<Column, Long> kept = new EnumMap<>(Column.class);
    for (Column column : KEPT_COLUMNS) {
      kept.put(column, present.applyAsLong(column));
    }
    long readyAtMs = present.applyAsLong(Column.READY_AT);
    boolean isDelayed = readyAtMs > nowMs && present.applyAsLong(Column.RETRY_FROM) == 0;
    if (isDelayed) {
      kept.put(Column.READY_AT, readyAtMs);
    }
    long expiresAtMs = present.applyAsLong(Column.EXPIRES_AT);
    long leftMs = expiresAtMs - (isDelayed ? readyAtMs : nowMs);
    long fromMs = Math.max(record.getLabel().getTimeMs(), isDelayed ? readyAtMs : 0);
    if (leftMs > 0) {
      kept.put(Column.EXPIRES_AT, fromMs + leftMs);
    } else if (expiresAtMs != 0 && isOfLettersWithoutTarget()) {
      kept.put(Column.EXPIRES_AT, fromMs);
      noteExpiredLetter();
    }
    kept.values().removeIf(value -> value == 0);
    return kept;
  }

  private boolean isOfLettersWithoutTarget() {
    Disposal.Cause cause = record.getLabel().getDisposal().getCause();
    return cause == Disposal.Cause.DEAD_LETTER_UNROUTABLE
        || cause == Disposal.Cause.DEAD_LETTER_REFUSED;
  }

  private void noteExpiredLetter() {
    if (!record.getGrowth().getHasExpiredLetters()) {
      TrashRecord.Growth.Builder growth = record.getGrowth().toBuilder().setHasExpiredLetters(true);
      record = record.toBuilder().setGrowth(growth).build();
      summary = null;
    }
  }

  /** These limits have removed some of its messages. */
  void noteNewLimits(DropLimits limits) {
    DropLimits known = LimitCodec.decode(record.getGrowth().getNewLimits());
    DropLimits all = known.tightenedBy(limits);
    if (!all.equals(known)) {
      TrashRecord.Growth.Builder growth = record.getGrowth().toBuilder();
      record = record.toBuilder().setGrowth(growth.setNewLimits(LimitCodec.encode(all))).build();
      summary = null;
    }
  }

  /** Whether it takes further single messages. */
  boolean isOpen() {
    return record.hasGrowth() && !record.getGrowth().getIsClosed();
  }

  /** The label with which its single messages come. */
  TrashLabel key() {
    TrashLabel label = record.getLabel();
    return record.getGrowth().getIsOfRequest() ? label : label.toBuilder().clearTimeMs().build();
  }

  void close() {
    if (isOpen()) {
      record =
          record.toBuilder().setGrowth(record.getGrowth().toBuilder().setIsClosed(true)).build();
      summary = null;
    }
  }

  /** Whether it can take the records of a stream from this offset on. */
  boolean isFollowedBy(long offset) {
    return stream == null || stream.nextOffset() == offset;
  }

  void takeRecords(StreamState source, long from, long before, long nowMs) {
    if (stream == null) {
      stream = source.newPart(from);
    }
    source.share(stream, before);
    onGrown(before - from, 0, 0, nowMs);
  }

  /** It has taken messages from this range of positions, which is empty if they had none. */
  void onGrown(long count, long from, long to, long nowMs) {
    TrashRecord.Builder next = record.toBuilder().setMessages(record.getMessages() + count);
    TrashRecord.Growth.Builder growth = next.getGrowthBuilder();
    growth.setLastMs(Math.max(growth.getLastMs(), nowMs));
    if (from < to) {
      growth.setOriginFrom(
          growth.getOriginTo() == 0 ? from : Math.min(from, growth.getOriginFrom()));
      growth.setOriginTo(Math.max(to, growth.getOriginTo()));
    }
    record = next.build();
    summary = null;
    noteOrigin();
  }

  /** An entry without messages is only an account, which no change affects. */
  void apply(TrashChange change) {
    if (remaining() == 0) {
      return;
    }
    if (change.hasRestore()) {
      close(); // a restored message that is removed again must not prolong its own restore
    }
    TrashRecord.Builder next = record.toBuilder();
    switch (change.getKindCase()) {
      case RESTORE -> {
        String producer =
            (record.hasRestore() ? record.getRestore() : change.getRestore()).getProducer();
        next.setRestore(change.getRestore().toBuilder().setProducer(producer)).clearNote();
      }
      case RESTORED_UP_TO ->
          next.setRestored(record.getRestored() + removeUpTo(change.getRestoredUpTo())).clearNote();
      case OBSTACLE -> {
        if (change.getObstacle().getTargetId() == record.getRestore().getTargetId()) {
          next.setNote(change.getObstacle().getText());
          if (change.getObstacle().getIsFinal()) {
            next.getRestoreBuilder().clearTargetId();
          }
        }
      }
      case YIELD, DROP -> {
        removeUpTo(Long.MAX_VALUE);
        next.setNote(change.getYield());
      }
      case ADDITION, KIND_NOT_SET -> {}
    }
    if (remaining() == 0) {
      next.getRestoreBuilder().clearTargetId();
      next.getLabelBuilder().clearBindings();
    }
    record = next.build();
    summary = null;
  }

  private long removeUpTo(long position) {
    long before = remaining();
    if (stream == null) {
      messages.purge(position, SparedPositions.NONE);
      messages.endRemoval();
    } else if (position < stream.nextOffset()) {
      stream.retain(Retain.newBuilder().setFirstOffset(position).build());
    } else {
      stream.delete();
      stream = null;
    }
    return before - remaining();
  }
}
