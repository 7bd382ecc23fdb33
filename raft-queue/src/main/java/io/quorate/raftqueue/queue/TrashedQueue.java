package io.quorate.raftqueue.queue;

import io.quorate.log.v1.QueueRecord;
import io.quorate.log.v1.Retain;
import io.quorate.log.v1.TrashChange;
import io.quorate.log.v1.TrashRecord;
import io.quorate.log.v1.TrashSummary;
import io.quorate.raftqueue.digest.Digest;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.stream.StreamState;
import java.util.Collections;
import org.jspecify.annotations.Nullable;

/**
 * An entry of the trash: what one purge or deletion has removed. Only {@link ShardTrash} changes
 * it.
 */
public final class TrashedQueue {

  /** The memory of an entry without bindings, arguments and messages. */
  private static final long HEAP_BYTES = 1_500;

  /** Parsed, a label takes about so many times its stored size. */
  private static final int LABEL_FACTOR = 6;

  private static final int SEGMENT_HEAP_BYTES = 100;

  /** In the digest it follows all columns that a message will ever have. */
  private static final int DIGEST_COLUMN = 240;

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
      if (indexBytes < 0 || remaining() == 0) {
        indexBytes =
            stream == null
                ? messages.indexBytes()
                : (long) SEGMENT_HEAP_BYTES
                    * (stream.segments().size()
                        + stream.offsets().size()
                        + stream.lastIds().size());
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
        record.getNumber(), record.getRestored(), DIGEST_COLUMN, record.getRestore().getTargetId());
  }

  /** An entry without messages is only an account, which no change affects. */
  void apply(TrashChange change) {
    if (remaining() == 0) {
      return;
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
      case KIND_NOT_SET -> {}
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
      messages.purge(position, Collections.emptyNavigableSet());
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
