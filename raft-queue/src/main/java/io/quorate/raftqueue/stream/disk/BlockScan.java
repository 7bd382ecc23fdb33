package io.quorate.raftqueue.stream.disk;

import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamFilter;
import java.util.ArrayList;
import java.util.List;

/**
 * One read: sees the blocks of a segment in order, and keeps those that its reader wants. The hint
 * of a cursor is the position of its block in the segment. For one thread at a time.
 */
public final class BlockScan {
  /** What a block takes on the heap beside its bytes. */
  static final int BLOCK_OVERHEAD_BYTES = 256;

  private final int maxBytes;
  private final StreamFilter filter;
  private final List<Block> blocks = new ArrayList<>();
  private StreamCursor cursor;
  private long bytes;
  private boolean isFull;
  private int seenBlocks;

  public BlockScan(StreamCursor cursor, int maxBytes, StreamFilter filter) {
    this.cursor = cursor;
    this.maxBytes = maxBytes;
    this.filter = filter;
  }

  /** Whether the next block is to be read and {@link #add}ed. If not, it may be passed over. */
  boolean wants(Block.Header header, long position) {
    seenBlocks++;
    if (header.nextOffset() <= cursor.offset()) {
      return false;
    }
    boolean isTooOld = header.timeMs() < cursor.timeMs();
    if (isTooOld || !header.passes(filter)) {
      long timeMs = isTooOld ? cursor.timeMs() : 0;
      cursor = new StreamCursor(header.nextOffset(), timeMs, position + header.length());
      return false;
    }
    isFull = !blocks.isEmpty() && bytes + header.length() > maxBytes;
    return !isFull;
  }

  void add(Block block, long position) {
    blocks.add(block);
    bytes += block.length() + BLOCK_OVERHEAD_BYTES;
    cursor = new StreamCursor(block.nextOffset(), 0, position + block.length());
  }

  /** Passes over the blocks before a mark, of which the reader wants none. */
  void skipTo(SegmentIndex.Mark mark) {
    if (mark.offset() > cursor.offset()) {
      cursor = new StreamCursor(mark.offset(), cursor.timeMs(), mark.position());
    }
  }

  /** The cost of the scan so far. */
  int seenBlocks() {
    return seenBlocks;
  }

  boolean isFull() {
    return isFull;
  }

  public List<Block> blocks() {
    return blocks;
  }

  /** After the last block that was kept or passed over. */
  public StreamCursor cursor() {
    return cursor;
  }
}
