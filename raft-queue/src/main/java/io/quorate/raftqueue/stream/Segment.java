package io.quorate.raftqueue.stream;

import io.quorate.log.v1.SegmentRecord;
import io.quorate.raftqueue.api.stream.Block;

/**
 * What the state knows of a segment file, which has whole blocks and nothing else. Its headers
 * alone give the same record again, by {@link #empty} and {@link #with}.
 *
 * @param firstOffset names the file
 * @param nextOffset after its last record
 * @param bytes a file can be longer; what follows is never served
 * @param firstTimeMs of its first block
 * @param lastTimeMs of its last block
 * @param checksum over the checksums of its blocks, in order
 */
public record Segment(
    long firstOffset,
    long nextOffset,
    long bytes,
    long firstTimeMs,
    long lastTimeMs,
    long checksum) {

  private static final long MULTIPLIER = 0x9e3779b97f4a7c15L;

  public static Segment empty(long firstOffset) {
    return new Segment(firstOffset, firstOffset, 0, 0, 0, 0);
  }

  static Segment of(SegmentRecord record) {
    return new Segment(
        record.getFirstOffset(),
        record.getNextOffset(),
        record.getBytes(),
        record.getFirstTimeMs(),
        record.getLastTimeMs(),
        record.getChecksum());
  }

  public SegmentRecord toRecord() {
    return SegmentRecord.newBuilder()
        .setFirstOffset(firstOffset)
        .setNextOffset(nextOffset)
        .setBytes(bytes)
        .setFirstTimeMs(firstTimeMs)
        .setLastTimeMs(lastTimeMs)
        .setChecksum(checksum)
        .build();
  }

  /** This segment and one more block. */
  public Segment with(Block.Header block) {
    return new Segment(
        firstOffset,
        block.nextOffset(),
        bytes + block.length(),
        bytes == 0 ? block.timeMs() : firstTimeMs,
        block.timeMs(),
        (checksum + Integer.toUnsignedLong(block.checksum()) + 1) * MULTIPLIER);
  }
}
