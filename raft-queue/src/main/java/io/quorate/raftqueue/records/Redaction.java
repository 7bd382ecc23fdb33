package io.quorate.raftqueue.records;

import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.RecordKind.Shape;
import java.io.IOException;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Takes the routing keys and the ids out of some publications. The records themselves stay, so no
 * gap arises. For one thread at a time.
 */
public final class Redaction {
  private final Spans marks;
  private final Map<Long, Long> untilMsByQueue;
  private final Map<Long, Long> untilMsByVhost;
  private final long allUntilMs;
  private final long anyUntilMs;
  private final WantedKeys wanted;
  private final SegmentReader.Buffers buffers = new SegmentReader.Buffers();
  private final Block block = new Block();

  /**
   * Each argument chooses publications by itself.
   *
   * @param untilMsByQueue those up to a time whose route begins with a queue
   * @param untilMsByVhost those up to a time that have reached no queue of a virtual host
   * @param allUntilMs all up to this time
   */
  public Redaction(
      Spans marks,
      Map<Long, Long> untilMsByQueue,
      Map<Long, Long> untilMsByVhost,
      long allUntilMs) {
    this.untilMsByVhost = untilMsByVhost;
    this.marks = marks;
    this.untilMsByQueue = untilMsByQueue;
    this.allUntilMs = allUntilMs;
    this.anyUntilMs =
        Stream.concat(untilMsByQueue.values().stream(), untilMsByVhost.values().stream())
            .reduce(allUntilMs, Math::max);
    this.wanted = new WantedKeys(marks.neighbourhoods().mapToInt(Keys::ofMark));
  }

  /** Whether a segment has such a publication, or bytes that cannot be read and may have one. */
  boolean concerns(Segment segment) throws IOException {
    try (SegmentReader reader = new SegmentReader(segment, buffers)) {
      for (IndexEntry entry; (entry = reader.next()) != null; ) {
        if (entry.type() == IndexEntry.Type.BLOCK && reader.hasBytes() && mayConcern(entry)) {
          BlockReader record = reader.block();
          if (record == null || hasChosen(record)) {
            return true;
          }
        }
      }
      return reader.hasUnindexedBlocks();
    }
  }

  private boolean mayConcern(IndexEntry entry) {
    return entry.fromMs() <= anyUntilMs || wanted.hasAnyOf(entry.content());
  }

  private boolean hasChosen(BlockReader record) {
    while (record.next()) {
      if (isChosen(record)) {
        return true;
      }
    }
    return false;
  }

  private boolean isChosen(BlockReader record) {
    if (record.kind().shape() != Shape.PUBLICATION
        || record.textCount() <= MessageRecord.ROUTING_KEY) {
      return false;
    }
    long timeMs = record.number(Block.TIME);
    return marks.has(record.number(Block.MARK))
        || timeMs <= allUntilMs
        || (timeMs <= anyUntilMs && timeMs <= untilMsOfRoute(record));
  }

  private long untilMsOfRoute(BlockReader publication) {
    long queueId = publication.number(Block.QUEUE);
    return queueId == 0
        ? untilMsByVhost.getOrDefault(publication.number(Block.VHOST_ID), 0L)
        : untilMsByQueue.getOrDefault(queueId, 0L);
  }

  /** Writes a segment again. */
  void copy(Segment segment, SegmentWriter target, BlockIndexer indexer) throws IOException {
    try (SegmentReader reader = new SegmentReader(segment, buffers)) {
      for (IndexEntry entry; (entry = reader.next()) != null; ) {
        if (entry.type() != IndexEntry.Type.BLOCK) {
          target.add(entry);
          continue;
        }
        BlockReader record = reader.block();
        if (record == null) {
          target.addDamaged(entry);
        } else if (mayConcern(entry)) {
          rewrite(record, target, indexer);
        } else {
          target.addCopy(entry, record);
        }
      }
    }
  }

  /** A record has only what differs from the last one, so the others can grow. */
  private void rewrite(BlockReader record, SegmentWriter target, BlockIndexer indexer)
      throws IOException {
    block.clear();
    while (record.next()) {
      if (block.isFull()) {
        target.add(block, indexer);
        block.clear();
      }
      block.add(isChosen(record) ? record.record().erased() : record.record());
    }
    target.add(block, indexer);
  }
}
