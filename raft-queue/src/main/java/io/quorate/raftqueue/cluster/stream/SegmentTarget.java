package io.quorate.raftqueue.cluster.stream;

import com.google.protobuf.UnsafeByteOperations;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.fetch.FetchTarget;
import io.quorate.raftqueue.stream.Segment;
import io.quorate.raftqueue.stream.disk.SegmentFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * A segment file that is filled in place, with whole blocks. It keeps the blocks that are good in
 * themselves. These can be of another history of the shard, which the segment's checksum shows.
 */
final class SegmentTarget implements FetchTarget {
  private final SegmentFile file;
  private final Segment wanted;
  private final UnaryOperator<IOException> onDiskFailure;

  /** The blocks from the start of the file that count as good. */
  private Segment part;

  /** Up to here the fetch knows that the file is good. */
  private long position;

  /**
   * @param known the part that needs no check
   * @param onDiskFailure returns what is thrown
   */
  SegmentTarget(
      SegmentFile file, Segment known, Segment wanted, UnaryOperator<IOException> onDiskFailure) {
    this.file = file;
    this.wanted = wanted;
    this.part = endsTooLate(known, wanted) ? Segment.empty(wanted.firstOffset()) : known;
    this.onDiskFailure = onDiskFailure;
  }

  /**
   * Whether blocks of another history have all the offsets of a segment in fewer bytes. A replica
   * that is asked for the records after them would answer that they are deleted.
   */
  private static boolean endsTooLate(Segment start, Segment wanted) {
    return start.bytes() < wanted.bytes() && start.nextOffset() >= wanted.nextOffset();
  }

  /** The first record that the file lacks. */
  long nextOffset() {
    return part.nextOffset();
  }

  @Override
  public long skipPresent() {
    long from = position;
    Segment found = file.verify(part, wanted.bytes());
    part = endsTooLate(found, wanted) ? part : found;
    position = Math.min(part.bytes(), wanted.bytes());
    return position - from;
  }

  @Override
  public void write(ByteBuffer data) throws IOException {
    List<Block> blocks;
    try {
      blocks = Block.readAll(UnsafeByteOperations.unsafeWrap(data));
    } catch (Block.DamagedException e) {
      throw new WrongBytesException(e.getMessage() + ", in " + wanted);
    }
    Segment longer = part;
    for (Block block : blocks) {
      if (block.firstOffset() != longer.nextOffset()) {
        throw otherBlocks();
      }
      longer = longer.with(block.header());
    }
    if (endsTooLate(longer, wanted)) {
      throw otherBlocks();
    }
    try {
      file.write(position, blocks);
    } catch (IOException e) {
      throw onDiskFailure.apply(e);
    }
    part = longer;
    position = longer.bytes();
  }

  @Override
  public void force() throws IOException {
    try {
      file.force();
    } catch (IOException e) {
      throw onDiskFailure.apply(e);
    }
  }

  @Override
  public void restart() {
    part = Segment.empty(wanted.firstOffset());
    position = 0;
  }

  /** Forces nothing, because the copier forces all its files together. */
  @Override
  public void finish() throws WrongBytesException {
    if (!part.equals(wanted)) {
      throw otherBlocks();
    }
  }

  private WrongBytesException otherBlocks() {
    return new WrongBytesException("it has other blocks in " + wanted);
  }
}
