package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.QueueRecord;
import io.quorate.log.v1.TrashChange;
import io.quorate.log.v1.TrashLabel;
import io.quorate.log.v1.TrashRecord;
import io.quorate.log.v1.TrashSummary;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.stream.Segments;
import io.quorate.raftqueue.stream.StreamState;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The messages that purges and deletions have removed from the queues of a shard.
 *
 * <p>Invariant: no entry is a queue of the {@link ShardState}. So no leader, rule, quota or list of
 * queues can see it.
 */
public final class ShardTrash {

  private final NavigableMap<Long, TrashedQueue> entries = new TreeMap<>();
  private final Map<Long, StreamState> streams = new LinkedHashMap<>();
  private final MessageStore store;
  private long lastNumber;

  /** The part of {@link MessageStore#messages} that is in the trash. */
  private long storedMessages;

  /** Null after a change. */
  private @Nullable List<TrashSummary> summaries;

  ShardTrash(MessageStore store) {
    this.store = store;
  }

  public @Nullable TrashedQueue entry(long number) {
    return entries.get(number);
  }

  /** The oldest comes first. */
  public Collection<TrashedQueue> entries() {
    return Collections.unmodifiableCollection(entries.values());
  }

  /** The entries below a number, the latest first. */
  public Iterable<TrashedQueue> below(long number) {
    return entries.headMap(number, false).descendingMap().values();
  }

  /** The list is immutable, and stays the same object until the trash changes. */
  public List<TrashSummary> summaries() {
    if (summaries == null) {
      summaries = entries.values().stream().map(TrashedQueue::summary).toList();
    }
    return summaries;
  }

  /** The deleted streams whose segments it keeps, by their ids. */
  public Map<Long, StreamState> streams() {
    return Collections.unmodifiableMap(streams);
  }

  long storedMessages() {
    return storedMessages;
  }

  long lastNumber() {
    return lastNumber;
  }

  // ---- apply

  /**
   * Keeps what a purge is about to remove. Letters were acked, rejected or dropped, and are left
   * out.
   */
  void addPurged(TrashLabel label, QueueState queue, long upTo, NavigableSet<Long> except) {
    keep(label, queue, upTo, except, false);
  }

  /** Keeps all messages of a queue that is about to be deleted. */
  void addDeleted(TrashLabel label, QueueState queue, boolean wasMoving) {
    keep(label, queue, Long.MAX_VALUE, Collections.emptyNavigableSet(), wasMoving);
  }

  /** Whoever has closed a queue has deleted it, whichever node has then told the catalog. */
  private void keep(
      TrashLabel label, QueueState queue, long upTo, NavigableSet<Long> except, boolean wasMoving) {
    Disposal disposal = Objects.requireNonNullElse(queue.disposal(), label.getDisposal());
    if (disposal.getIsForever()) {
      return;
    }
    QueueMessages kept = store.createTrash(lastNumber + 1, queue.id(), queue.nextPosition());
    kept.addPurgedOf(queue.messages(), upTo, except);
    storedMessages += kept.count();
    StreamState stream = queue.stream();
    long count = stream == null ? kept.count() : stream.records();
    if (count == 0) {
      store.deleteTrash(lastNumber + 1);
      return;
    }
    TrashRecord record =
        TrashRecord.newBuilder()
            .setNumber(++lastNumber)
            .setLabel(label.toBuilder().setDisposal(disposal))
            .setWasMoving(wasMoving)
            .setMessages(count)
            .setQueueCreatedMs(queue.createdMs())
            .build();
    add(new TrashedQueue(record, kept, queue.takeStream()));
  }

  void apply(TrashChange change) {
    for (long number : change.getNumbersList()) {
      TrashedQueue entry = entries.get(number);
      if (entry == null) {
        continue;
      }
      remove(entry);
      storedMessages -= entry.messages().count();
      entry.apply(change);
      storedMessages += entry.messages().count();
      if (change.hasDrop()) {
        store.deleteTrash(number);
      } else {
        add(entry);
      }
    }
  }

  private void add(TrashedQueue entry) {
    entries.put(entry.record().getNumber(), entry);
    StreamState stream = entry.stream();
    if (stream != null) {
      streams.put(stream.id(), stream);
    }
    store.digest().add(entry.hash());
    summaries = null;
  }

  private void remove(TrashedQueue entry) {
    entries.remove(entry.record().getNumber());
    StreamState stream = entry.stream();
    if (stream != null) {
      streams.remove(stream.id());
    }
    store.digest().add(-entry.hash());
    summaries = null;
  }

  // ---- snapshots

  /** Returns where the messages of the entry go, which follow its record. */
  QueueMessages restore(QueueRecord record, Segments segments) {
    long id = record.getQueueId();
    QueueMessages messages =
        store.createTrash(record.getTrash().getNumber(), id, record.getNextPosition());
    StreamState stream =
        record.hasStream()
            ? new StreamState(id, record.getStream(), segments, store.digest())
            : null;
    add(new TrashedQueue(record.getTrash(), messages, stream));
    return messages;
  }

  /** All entries have their messages. */
  void onRestored(long last) {
    lastNumber = last;
    storedMessages = entries.values().stream().mapToLong(entry -> entry.messages().count()).sum();
  }
}
