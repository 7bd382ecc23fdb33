package io.quorate.raftqueue.queue;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Append;
import io.quorate.log.v1.Retain;
import io.quorate.log.v1.StoreOffset;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.SavedPlace;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.BlockEntries;
import io.quorate.raftqueue.queue.Ledger.Item;
import io.quorate.raftqueue.queue.ShardState.Outcome;
import io.quorate.raftqueue.stream.StreamState;
import java.util.ArrayList;
import java.util.List;

/** Applies what one Raft entry does to streams. Its records for a stream share a block. */
final class StreamApplier {

  /** A stream that begins at a saved offset must not overflow. */
  private static final long MAX_SAVED_OFFSET = Long.MAX_VALUE / 2;

  private final ShardState state;
  private final ApplyListener listener;
  private final long timeMs;

  /** The streams whose block {@link #endEntry} has to end. */
  private final List<StreamState> appended = new ArrayList<>();

  StreamApplier(ShardState state, ApplyListener listener, long timeMs) {
    this.state = state;
    this.listener = listener;
    this.timeMs = timeMs;
  }

  /** A message that the stream takes. */
  void append(QueueState queue, StreamState stream, Message message, Item source) {
    beforeAppend(stream);
    stream.append(message, timeMs);
    afterAppend(queue, source, 1, message.getBody().size() + message.getProperties().size());
  }

  Outcome applyAppend(Append append) {
    QueueState queue = state.reach(append.getQueueId());
    if (queue == null || queue.closed()) {
      state.ledger().add(append.getQueueId(), Item.NO_QUEUE, Math.max(0, append.getRecordCount()));
      return Outcome.UNROUTED;
    }
    StreamState stream = queue.stream();
    if (stream == null || append.getSaved().getOffset() > MAX_SAVED_OFFSET) {
      return refuse(queue, append);
    }
    if (append.hasSaved() && append.getEntryCount() == 0) {
      return endRestore(stream, append.getSaved());
    }
    if (!hasValidCounts(append) || passesMissingId(append, stream)) {
      return refuse(queue, append);
    }
    int repeated = repeatedEntries(append, stream);
    if (repeated == append.getEntryCount()) {
      state.ledger().add(queue.id(), Exit.DUPLICATE_KEY.item(), append.getRecordCount());
      return Outcome.ACCEPTED;
    }
    BlockEntries skipped = new BlockEntries(append.getEntries(), 0);
    for (int i = 0; i < repeated; i++) {
      if (!skipped.next()) {
        return refuse(queue, append);
      }
    }
    long repeatedRecords = skipped.offset() + skipped.records();
    int entries = append.getEntryCount() - repeated;
    if (append.getRecordCount() - repeatedRecords < entries) {
      return refuse(queue, append);
    }
    int records = (int) (append.getRecordCount() - repeatedRecords);
    state.ledger().add(queue.id(), Exit.DUPLICATE_KEY.item(), repeatedRecords);
    ByteString data = append.getEntries().substring(skipped.end());
    if (append.hasSaved()) {
      SavedPlace saved = append.getSaved();
      stream.beginAt(saved.getOffset() + repeatedRecords);
      stream.appendSaved(
          saved.getHasMessages() ? Block.Kind.MESSAGES : Block.Kind.ENTRIES,
          data,
          entries,
          records,
          append.getFilterHashesList(),
          Math.min(saved.getTimeMs(), timeMs));
    } else {
      beforeAppend(stream);
      stream.append(data, entries, records, append.getFilterHashesList(), timeMs);
    }
    if (append.getIdsCount() > 0) {
      stream.setLastId(append.getReference(), append.getIds(append.getIdsCount() - 1));
    }
    afterAppend(queue, Item.PUBLISHED, records, data.size());
    return Outcome.ACCEPTED;
  }

  /** Among other offsets, those that consumers have stored would name the wrong records. */
  private static Outcome endRestore(StreamState stream, SavedPlace end) {
    if (stream.nextOffset() < end.getOffset()) {
      stream.beginAt(end.getOffset());
    }
    if (stream.nextOffset() != end.getOffset()) {
      return Outcome.REFUSED;
    }
    for (SavedPlace.StoredOffset stored : end.getStoredOffsetsList()) {
      if (!stream.offsets().containsKey(stored.getName())
          && stream.offsets().size() < StreamState.MAX_NAMES
          && stored.getNameBytes().size() <= StreamState.MAX_NAME_BYTES) {
        stream.storeOffset(stored.getName(), stored.getOffset());
      }
    }
    return Outcome.ACCEPTED;
  }

  /** Counts that no block can have would damage a segment on every replica. */
  private static boolean hasValidCounts(Append append) {
    int entries = append.getEntryCount();
    return entries > 0
        && entries <= Block.MAX_ENTRIES
        && append.getRecordCount() >= entries
        && append.getFilterHashesCount() <= entries
        && append.getIdsCount() == (append.getReference().isEmpty() ? 0 : entries)
        && append.getReferenceBytes().size() <= StreamState.MAX_NAME_BYTES;
  }

  private static boolean passesMissingId(Append append, StreamState stream) {
    if (!append.hasAfterId()) {
      return false;
    }
    Long lastId = stream.lastIds().get(append.getReference());
    return lastId == null || Long.compareUnsigned(lastId, append.getAfterId()) < 0;
  }

  /** The ids rise, so the entries that the stream has taken before come first. */
  private static int repeatedEntries(Append append, StreamState stream) {
    Long lastId = append.getIdsCount() == 0 ? null : stream.lastIds().get(append.getReference());
    int repeated = 0;
    while (lastId != null
        && repeated < append.getIdsCount()
        && Long.compareUnsigned(append.getIds(repeated), lastId) <= 0) {
      repeated++;
    }
    return repeated;
  }

  private Outcome refuse(QueueState queue, Append append) {
    state.ledger().add(queue.id(), Item.REFUSED, Math.max(0, append.getRecordCount()));
    return Outcome.REFUSED;
  }

  private void beforeAppend(StreamState stream) {
    if (!stream.hasOpenBlock()) {
      appended.add(stream);
    }
  }

  private void afterAppend(QueueState queue, Item source, int records, int bytes) {
    state.countStreamRecords(queue.id(), source, records);
    listener.of(queue).onAppended(queue, records, bytes);
  }

  /** What {@link #applyStoreOffset} would answer. */
  Outcome check(StoreOffset store) {
    QueueState queue = state.reach(store.getQueueId());
    if (queue == null || queue.closed()) {
      return Outcome.UNROUTED;
    }
    StreamState stream = queue.stream();
    boolean isPossible =
        stream != null
            && store.getNameBytes().size() <= StreamState.MAX_NAME_BYTES
            && (!store.hasExpectedOffset()
                || store.getExpectedOffset()
                    == stream.offsets().getOrDefault(store.getName(), StreamState.NO_OFFSET));
    return isPossible ? Outcome.ACCEPTED : Outcome.REFUSED;
  }

  /**
   * @param committed whether it belongs to a transaction, which has checked it
   */
  Outcome applyStoreOffset(StoreOffset store, boolean committed) {
    Outcome outcome = committed ? Outcome.ACCEPTED : check(store);
    QueueState queue = state.reach(store.getQueueId());
    StreamState stream = queue == null ? null : queue.stream();
    if (outcome == Outcome.ACCEPTED && stream != null) {
      if (store.getForget()) {
        stream.forgetOffset(store.getName());
      } else {
        stream.storeOffset(store.getName(), store.getOffset());
      }
    }
    return outcome;
  }

  void applyRetain(Retain retain) {
    long id = retain.getQueueId();
    QueueState queue = state.quarantines().has(id) ? null : state.reach(id);
    StreamState stream = queue == null ? null : queue.stream();
    if (queue != null && stream != null) {
      new StreamExits(state, queue, stream, timeMs).apply(retain);
      listener.of(queue).onCutApplied(queue);
    }
  }

  void endEntry() {
    for (StreamState stream : appended) {
      state.reach(stream.id());
      stream.endBlock();
    }
  }
}
