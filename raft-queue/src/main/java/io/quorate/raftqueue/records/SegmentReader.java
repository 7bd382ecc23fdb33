package io.quorate.raftqueue.records;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import org.jspecify.annotations.Nullable;

/** Steps through the index of a {@link Segment}, and reads the wanted blocks. For one thread. */
final class SegmentReader implements Closeable {

  /** The memory of a reader, which the readers of one pass take in turn. */
  static final class Buffers {
    private final byte[] entry = new byte[IndexEntry.MAX_BYTES];
    private final byte[] block = new byte[Block.BYTES];
  }

  private final DataInputStream index;
  private final RandomAccessFile blocks;
  private final Buffers buffers;

  // Of the last block in the index so far.
  private int offset;
  private int size;
  private int checksum;

  SegmentReader(Segment segment, Buffers buffers) throws IOException {
    this.buffers = buffers;
    this.index =
        new DataInputStream(
            new BufferedInputStream(Files.newInputStream(segment.index()), Block.BYTES));
    try {
      this.blocks = new RandomAccessFile(segment.blocks().toFile(), "r");
    } catch (IOException e) {
      index.close();
      throw e;
    }
  }

  /** As {@link IndexEntry#read}. Of a block's content, the keys remain to be read. */
  @Nullable IndexEntry next() throws IOException {
    IndexEntry entry = IndexEntry.read(index, buffers.entry);
    if (entry != null && entry.type() == IndexEntry.Type.BLOCK) {
      ByteBuffer content = entry.content();
      offset = content.getInt();
      size = content.getInt();
      checksum = content.getInt();
    }
    return entry;
  }

  /** Reads the block of the last entry; null if it is damaged. */
  @Nullable BlockReader block() {
    try {
      blocks.seek(offset);
      blocks.readFully(buffers.block, 0, size);
    } catch (IOException e) {
      return null;
    }
    return IndexEntry.checksum(buffers.block, 0, size) == checksum
        ? new BlockReader(buffers.block, size)
        : null;
  }

  /** Whether the block of the last entry has any bytes. */
  boolean hasBytes() {
    return size > 0;
  }

  /** At the end of the index: whether a crash or damage has left blocks that it does not name. */
  boolean hasUnindexedBlocks() throws IOException {
    return blocks.length() > (long) offset + size;
  }

  @Override
  public void close() throws IOException {
    try (index) {
      blocks.close();
    }
  }
}
