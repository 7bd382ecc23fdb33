package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Disposal;
import io.quorate.log.v1.Placement;
import io.quorate.log.v1.QueueRecord;
import io.quorate.log.v1.TrashChange;
import io.quorate.log.v1.TrashLabel;
import io.quorate.log.v1.TrashRecord;
import io.quorate.log.v1.TrashSummary;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.MessageCollector;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.queue.storage.SparedPositions;
import io.quorate.raftqueue.stream.SegmentHolders;
import io.quorate.raftqueue.stream.StreamState;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The messages that have left the queues of a shard, and can return: see {@link Exit}.
 *
 * <p>Invariant: no entry is a queue of the {@link ShardState}. So no leader, rule, quota or list of
 * queues can see it.
 */
public final class ShardTrash {

  /** For so long an entry takes further single messages. Another value needs a feature level. */
  static final long PERIOD_MS = TimeUnit.HOURS.toMillis(1);

  /** The entries that take single messages, by {@link TrashedQueue#key}. */
  private final Map<TrashLabel, TrashedQueue> growing = new HashMap<>();

  private final NavigableMap<Long, TrashedQueue> entries = new TreeMap<>();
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

  long storedMessages() {
    return storedMessages;
  }

  long lastNumber() {
    return lastNumber;
  }

  // ---- apply

  /** Keeps what a purge is about to remove. Letters stay in their queue. */
  void addPurged(TrashLabel label, QueueState queue, long upTo, SparedPositions except) {
    keep(label, queue, upTo, except, Column.DEAD_LETTER, false);
  }

  /**
   * Keeps the messages of a queue that is about to be deleted. Letters for its history were acked,
   * and below level 5 dead letters are left out too.
   */
  void addDeleted(TrashLabel label, QueueState queue, boolean wasMoving, int level) {
    Column leftOut = level >= Release.LEVEL_5 ? Column.HISTORY : Column.DEAD_LETTER;
    keep(label, queue, Long.MAX_VALUE, SparedPositions.NONE, leftOut, wasMoving);
  }

  private void keep(
      TrashLabel label,
      QueueState queue,
      long upTo,
      SparedPositions except,
      Column leftOut,
      boolean wasMoving) {
    Disposal disposal = queue.disposalWith(label);
    if (disposal.getIsForever()) {
      return;
    }
    QueueMessages kept = store.createTrash(lastNumber + 1, queue.id(), queue.nextPosition());
    kept.addPurgedOf(queue.messages(), upTo, except, leftOut);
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

  /**
   * Begins to add single messages to the entry of their label, which is made if there is none. At
   * least one message has to follow.
   *
   * @param label has a time if the messages of one request form an entry; else 0
   */
  Intake intake(TrashLabel label, long nowMs) {
    return new Intake(openEntry(label, nowMs, entry -> true), nowMs);
  }

  /**
   * Keeps records that a stream is about to remove, and copies none. An entry has no gap, so they
   * begin a new one unless they follow those that it has.
   *
   * @param label as for {@link #intake}
   * @param newLimits those that remove the records; none for a trim
   */
  void addRecords(
      TrashLabel label,
      DropLimits newLimits,
      StreamState stream,
      long from,
      long before,
      long nowMs) {
    TrashedQueue entry = openEntry(label, nowMs, open -> open.isFollowedBy(from));
    remove(entry);
    entry.takeRecords(stream, from, before, nowMs);
    entry.noteNewLimits(newLimits);
    add(entry);
  }

  private TrashedQueue openEntry(TrashLabel label, long nowMs, Predicate<TrashedQueue> isFit) {
    TrashedQueue entry = growing.get(label);
    if (entry != null
        && (!isFit.test(entry)
            || (label.getTimeMs() == 0
                && nowMs - entry.record().getLabel().getTimeMs() >= PERIOD_MS))) {
      entry.close();
      entry = null;
    }
    if (entry == null) {
      TrashRecord record =
          TrashRecord.newBuilder()
              .setNumber(++lastNumber)
              .setLabel(label.getTimeMs() == 0 ? label.toBuilder().setTimeMs(nowMs).build() : label)
              .setGrowth(TrashRecord.Growth.newBuilder().setIsOfRequest(label.getTimeMs() != 0))
              .build();
      entry = new TrashedQueue(record, store.createCollection(lastNumber, 1), null);
      add(entry);
    }
    return entry;
  }

  /** Adds the messages of one operation to an entry. */
  final class Intake {
    private final TrashedQueue entry;
    private final MessageCollector collector;
    private final long nowMs;
    private long count;
    private long from = Long.MAX_VALUE;
    private long to;

    private Intake(TrashedQueue entry, long nowMs) {
      this.entry = entry;
      this.collector = new MessageCollector(entry.messages());
      this.nowMs = nowMs;
    }

    TrashRecord entry() {
      return entry.record();
    }

    void noteNewLimits(DropLimits limits) {
      entry.noteNewLimits(limits);
    }

    /** Takes a message that is about to leave its queue. */
    void take(QueueMessages queue, long position) {
      collector.take(queue, position, entry.keepValues(at -> queue.value(at, position), nowMs));
      from = Math.min(from, position);
      to = Math.max(to, position + 1);
      count++;
    }

    /** Takes a message that has entered no queue. */
    void add(MessageStore.Content content, Placement placement, long delayKey) {
      ToLongFunction<Column> values =
          column ->
              switch (column) {
                case EXPIRES_AT -> placement.getExpiresAtMs();
                case READY_AT -> placement.getReadyAtMs();
                case PRIORITY -> placement.getPriority();
                case KEY -> placement.getGroup();
                case DELAY_KEY -> delayKey;
                default -> 0;
              };
      collector.add(content, entry.keepValues(values, nowMs));
      count++;
    }

    void end() {
      collector.end();
      storedMessages += count;
      store.digest().add(-entry.hash());
      entry.onGrown(count, from, to, nowMs);
      store.digest().add(entry.hash());
      summaries = null;
    }
  }

  void apply(TrashChange change, long nowMs) {
    if (change.hasAddition()) {
      Intake intake = intake(change.getAddition().getLabel(), nowMs);
      MessageStore.Content content = MessageStore.content(change.getAddition().getMessage(), 1);
      Placement times =
          Placement.newBuilder()
              .setReadyAtMs(change.getAddition().getReadyAtMs())
              .setExpiresAtMs(change.getAddition().getExpiresAtMs())
              .build();
      intake.add(content, times, 0);
      intake.end();
    }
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
    if (entry.isOpen()) {
      growing.put(entry.key(), entry);
    }
    store.digest().add(entry.hash());
    summaries = null;
  }

  private void remove(TrashedQueue entry) {
    entries.remove(entry.record().getNumber());
    if (entry.isOpen()) {
      growing.remove(entry.key());
    }
    store.digest().add(-entry.hash());
    summaries = null;
  }

  // ---- snapshots

  /** Returns where the messages of the entry go, which follow its record. */
  QueueMessages restore(QueueRecord record, SegmentHolders segments) {
    long id = record.getQueueId();
    long number = record.getTrash().getNumber();
    QueueMessages messages =
        record.getTrash().hasGrowth()
            ? store.createCollection(number, record.getNextPosition())
            : store.createTrash(number, id, record.getNextPosition());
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
