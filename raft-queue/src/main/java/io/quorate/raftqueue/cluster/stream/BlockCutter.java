package io.quorate.raftqueue.cluster.stream;

import com.google.protobuf.ByteString;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.BlockBuilder;
import io.quorate.raftqueue.api.stream.BlockEntries;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamRead;
import java.util.List;

/**
 * Gives a reader only a part of a large block. Otherwise a few slow readers, each with a block of a
 * mebibyte, would use up the node's memory for reads, and all others would wait for them.
 */
final class BlockCutter {
  private BlockCutter() {}

  /**
   * @param offset the first record that the reader wants
   * @return the read itself, unless its block has more than twice these bytes; else a copy of the
   *     entries that fit, one at least
   */
  static StreamRead cut(StreamRead read, long offset, int maxBytes) {
    if (read.blocks().size() != 1 || read.blocks().get(0).length() / 2 <= maxBytes) {
      return read;
    }
    Block block = read.blocks().get(0);
    long first = 0;
    long next = 0;
    int start = 0;
    int end = 0;
    int count = 0;
    long wanted = Math.max(offset, read.firstOffset());
    for (BlockEntries entry = new BlockEntries(block.data(), block.firstOffset()); entry.next(); ) {
      if (count == 0) {
        first = entry.offset();
        start = entry.start();
      } else if (entry.end() - start > maxBytes) {
        break;
      }
      next = entry.offset() + entry.records();
      end = entry.end();
      count += next > wanted ? 1 : 0;
    }
    if (count == 0 || count == block.entries()) {
      return read;
    }
    ByteString data =
        ByteString.copyFrom(block.data().substring(start, end).asReadOnlyByteBuffer());
    Block part =
        new BlockBuilder(block.header().kind(), first, block.timeMs())
            .add(data, count, (int) (next - first), List.of())
            .build();
    // The hint is a position in the file. A filter may have moved it past further blocks.
    StreamCursor after = read.next();
    long hint = after.offset() == block.nextOffset() ? after.hint() - block.length() : 0;
    StreamCursor cursor = next == block.nextOffset() ? after : new StreamCursor(next, 0, hint);
    return new StreamRead(List.of(part), cursor, read.firstOffset(), read.endOffset());
  }
}
