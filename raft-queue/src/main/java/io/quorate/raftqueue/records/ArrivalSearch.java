package io.quorate.raftqueue.records;

import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.RecordKind.Shape;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Finds the marks of the messages that came to some places. There can be millions, so one search
 * ends after a part of them. For one thread.
 */
public final class ArrivalSearch {

  /**
   * The places in one queue.
   *
   * @param turnedAwayUntilMs messages that got no position count if they came up to this time
   */
  public record Places(Spans positions, long turnedAwayUntilMs) {}

  /** An arrival at a position. */
  public record Arrival(long position, long timeMs) {
    public Arrival orLower(Arrival other) {
      return other.position < position ? other : this;
    }
  }

  /**
   * What one search has found.
   *
   * @param lowest by the queue, the first of its wanted positions that has a record
   * @param sinceMs the node has no older records
   * @param next where a further search continues; 0 if all is found
   */
  public record Found(Spans marks, Map<Long, Arrival> lowest, long sinceMs, long next) {}

  private static final int MAX_SPANS = 50_000;

  /** More keys would take too much memory, so all arrivals of a queue are read instead. */
  private static final long MAX_PLACE_KEYS = 200_000;

  /** A cursor has the number of a segment above these bits, and that of a block in them. */
  private static final int BLOCK_BITS = 24;

  private final Map<Long, Places> places;
  private final long from;
  private final long deadlineNanos;
  private final WantedKeys wanted;
  private final SegmentReader.Buffers buffers = new SegmentReader.Buffers();
  private final Spans marks = new Spans();
  private final Map<Long, Arrival> lowest = new HashMap<>();
  private long sinceMs = Long.MAX_VALUE;
  private boolean hasRead;

  /**
   * @param from see {@link Found#next}; 0 for the first search
   */
  ArrivalSearch(Map<Long, Places> places, long from, long deadlineNanos) {
    this.places = places;
    this.from = from;
    this.deadlineNanos = deadlineNanos;
    this.wanted = new WantedKeys(keysOf(places));
  }

  private static IntStream keysOf(Map<Long, Places> places) {
    IntStream.Builder keys = IntStream.builder();
    long left = MAX_PLACE_KEYS;
    for (Map.Entry<Long, Places> queue : places.entrySet()) {
      long id = queue.getKey();
      Spans positions = queue.getValue().positions();
      if (queue.getValue().turnedAwayUntilMs() > 0) {
        keys.add(Keys.ofPlace(id, MessageRecord.NO_POSITION));
      }
      long count = positions.countNeighbourhoods();
      if (count > left) {
        keys.add(Keys.ofArrivals(id));
      } else {
        left -= count;
        positions.neighbourhoods().forEach(position -> keys.add(Keys.ofPlace(id, position)));
      }
    }
    return keys.build();
  }

  /**
   * @param segments the oldest first
   */
  Found run(List<Segment> segments) throws IOException {
    long next = 0;
    for (int i = 0; i < segments.size() && next == 0; i++) {
      if (segments.get(i).number() >= from >> BLOCK_BITS) {
        try (SegmentReader reader = new SegmentReader(segments.get(i), buffers)) {
          next = read(reader, segments.get(i).number() << BLOCK_BITS);
        } catch (NoSuchFileException | FileNotFoundException e) {
          // A newer segment has pushed it out.
        }
      }
    }
    return new Found(marks, lowest, sinceMs, next);
  }

  /** Returns where it has stopped; 0 at the end. A rewritten segment has no fewer blocks. */
  private long read(SegmentReader reader, long firstCursor) throws IOException {
    long cursor = firstCursor;
    for (IndexEntry entry; (entry = reader.next()) != null; ) {
      if (entry.type() == IndexEntry.Type.BEGIN) {
        sinceMs = Math.min(sinceMs, entry.fromMs());
      } else if (entry.type() == IndexEntry.Type.BLOCK && ++cursor >= from) {
        if (hasRead && (marks.size() >= MAX_SPANS || System.nanoTime() - deadlineNanos > 0)) {
          return cursor;
        }
        hasRead = true;
        BlockReader record = wanted.hasAnyOf(entry.content()) ? reader.block() : null;
        while (record != null && record.next()) {
          addIfWanted(record);
        }
      }
    }
    return 0;
  }

  private void addIfWanted(BlockReader record) {
    Shape shape = record.kind().shape();
    if (shape != Shape.ARRIVAL && shape != Shape.TRASH) {
      return;
    }
    Places own = places.get(record.number(Block.QUEUE));
    long position = record.number(Block.POSITION);
    long timeMs = record.number(Block.TIME);
    boolean isStored = position != MessageRecord.NO_POSITION;
    if (own == null
        || (isStored ? !own.positions().has(position) : timeMs > own.turnedAwayUntilMs())) {
      return;
    }
    if (isStored && shape == Shape.ARRIVAL) {
      lowest.merge(record.number(Block.QUEUE), new Arrival(position, timeMs), Arrival::orLower);
    }
    long mark = record.number(Block.MARK);
    if (mark != 0) {
      marks.add(mark, mark);
    }
  }
}
