package io.quorate.raftqueue.records;

import io.quorate.raftqueue.api.records.Coverage;
import io.quorate.raftqueue.api.records.Coverage.Cause;
import io.quorate.raftqueue.api.records.Coverage.Gap;
import io.quorate.raftqueue.api.records.MessageRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;

/**
 * One pass over the segments, the newest first. It reads only the blocks for which the index has a
 * wanted key, and notes which times have no records.
 */
final class Scan implements IntConsumer {

  /** Takes the records that have a wanted key. Keys collide, so it has to check each. */
  interface Collector {
    /** Whether it can use a record between these times. */
    boolean wants(long fromMs, long toMs);

    void add(MessageRecord record);
  }

  /** Beyond this, the oldest gaps are joined. */
  static final int MAX_GAPS = 10;

  /** A pass gives way for so long only, or it would never end on a node that is flooded. */
  private static final long GIVE_WAY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final RecordFiles.View view;
  private final long beginNanos = System.nanoTime();
  private final long deadlineNanos;
  private final Collector collector;
  private final WantedKeys wanted;

  private final Keys keys = new Keys();
  private final SegmentReader.Buffers buffers = new SegmentReader.Buffers();
  private final List<Gap> gaps = new ArrayList<>();
  private boolean isRecordWanted;

  /** When the oldest segment so far began. */
  private long beginMs = Coverage.NOW;

  /** Why records are missing before it, if the next older segment has no end. */
  private Cause cause;

  /** False if something that could not be read lies before the oldest segment so far. */
  private boolean isContinued = true;

  private int removedNodes;

  /** When this node first knew of them all. A restart learns of each removal again. */
  private long removalMs;

  Scan(RecordFiles.View view, long deadlineNanos, IntStream wanted, Collector collector) {
    this.view = view;
    this.deadlineNanos = deadlineNanos;
    this.collector = collector;
    this.wanted = new WantedKeys(wanted);
    this.cause = view.halt() == null ? Cause.DAMAGE : view.halt();
  }

  Coverage run() {
    List<Segment> segments = view.segments();
    for (int i = segments.size() - 1; i >= 0; i--) {
      if (System.nanoTime() - deadlineNanos > 0) {
        addGap(0, beginMs, Cause.NOT_SEARCHED);
        return coverage();
      }
      read(segments.get(i), view.halt() == null && i == segments.size() - 1);
    }
    return beginMs == Coverage.NOW ? Coverage.none(cause) : coverage();
  }

  private Coverage coverage() {
    return new Coverage(Math.max(beginMs, removalMs), gaps);
  }

  private void read(Segment segment, boolean isOpen) {
    IndexEntry.Type last = IndexEntry.Type.BEGIN;
    long ownBeginMs = 0;
    long completeMs = 0;
    Cause ownCause = cause;
    try (SegmentReader reader = new SegmentReader(segment, buffers)) {
      for (IndexEntry entry; (entry = reader.next()) != null; ) {
        giveWay();
        last = entry.type();
        switch (last) {
          case BEGIN -> {
            ownBeginMs = entry.fromMs();
            completeMs = entry.toMs();
            ownCause = Cause.values()[entry.content().get()];
          }
          case BLOCK -> readIfWanted(entry, reader);
          case COMPLETE, END -> completeMs = entry.toMs();
          case DROPPED -> addGap(entry.fromMs(), entry.toMs(), Cause.OVERLOAD);
          case REMOVED_NODES -> addRemovals(entry.content().getInt(), entry.toMs());
        }
      }
    } catch (IOException e) {
      // A newer segment has pushed it out, or the disk fails.
      isContinued = false;
      cause = Cause.DAMAGE;
    }
    if (ownBeginMs == 0) { // it has no times, so the next older segment tells of its gap
      isContinued = false;
      return;
    }
    if (!isContinued || (last != IndexEntry.Type.END && !isOpen)) {
      addGap(completeMs, beginMs, cause);
    }
    isContinued = true;
    beginMs = ownBeginMs;
    cause = ownCause;
  }

  private void addRemovals(int count, long timeMs) {
    if (count > removedNodes || (count == removedNodes && timeMs < removalMs)) {
      removedNodes = count;
      removalMs = timeMs;
    }
  }

  /** Otherwise each thread that a client wakes could wait for the end of a time slice. */
  @SuppressWarnings("ThreadPriorityCheck") // the result does not depend on the scheduler
  private void giveWay() {
    if (System.nanoTime() - beginNanos < GIVE_WAY_NANOS) {
      Thread.yield();
    }
  }

  private void readIfWanted(IndexEntry entry, SegmentReader reader) {
    if (!collector.wants(entry.fromMs(), entry.toMs()) || !wanted.hasAnyOf(entry.content())) {
      return;
    }
    BlockReader record = reader.block();
    if (record == null) {
      addGap(entry.fromMs(), entry.toMs(), Cause.DAMAGE);
      return;
    }
    while (record.next()) {
      isRecordWanted = false;
      keys.of(record, this);
      if (isRecordWanted) {
        collector.add(record.record());
      }
    }
  }

  @Override
  public void accept(int key) {
    isRecordWanted |= wanted.has(key);
  }

  private void addGap(long fromMs, long toMs, Cause why) {
    gaps.add(new Gap(fromMs, Math.max(fromMs, toMs), why));
    gaps.sort(Comparator.comparingLong(Gap::fromMs));
    if (gaps.size() > MAX_GAPS) {
      Gap oldest = gaps.remove(0);
      Gap next = gaps.get(0);
      gaps.set(0, new Gap(oldest.fromMs(), Math.max(oldest.toMs(), next.toMs()), oldest.cause()));
    }
  }
}
