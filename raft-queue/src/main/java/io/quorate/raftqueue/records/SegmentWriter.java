package io.quorate.raftqueue.records;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;

/** Appends to the two files of a new {@link Segment}. For one thread. */
final class SegmentWriter implements Closeable {

  private final Segment segment;
  private final FileChannel blocks;
  private final FileChannel index;
  private final byte[] entryBuffer;
  private int blockBytes;
  private int indexBytes;

  /**
   * @param entryBuffer see {@link IndexEntry#encode}
   */
  SegmentWriter(Segment segment, byte[] entryBuffer) throws IOException {
    this(segment, segment, entryBuffer);
  }

  /**
   * @param files where it writes, until they {@linkplain Segment#replaceByDraft become} the segment
   */
  SegmentWriter(Segment segment, Segment files, byte[] entryBuffer) throws IOException {
    this.segment = segment;
    this.entryBuffer = entryBuffer;
    this.blocks = FileChannel.open(files.blocks(), CREATE_NEW, WRITE);
    try {
      this.index = FileChannel.open(files.index(), CREATE_NEW, WRITE);
    } catch (IOException e) {
      blocks.close();
      throw e;
    }
  }

  Segment segment() {
    return segment;
  }

  long bytes() {
    return (long) blockBytes + indexBytes;
  }

  void add(Block block, BlockIndexer indexer) throws IOException {
    IndexEntry entry = indexer.entryOf(block, blockBytes);
    blockBytes += write(blocks, ByteBuffer.wrap(block.bytes(), 0, block.size()));
    add(entry);
  }

  /**
   * Adds a block of another file as it is.
   *
   * @param entry as a {@link SegmentReader} has returned it
   */
  void addCopy(IndexEntry entry, BlockReader block) throws IOException {
    add(entry, block.size(), IndexEntry.checksum(block.bytes(), 0, block.size()));
    blockBytes += write(blocks, ByteBuffer.wrap(block.bytes(), 0, block.size()));
  }

  /** As {@link #addCopy}. The block gets no bytes, and a search still finds it damaged. */
  void addDamaged(IndexEntry entry) throws IOException {
    add(entry, 0, -1);
  }

  private void add(IndexEntry entry, int size, int checksum) throws IOException {
    ByteBuffer content =
        ByteBuffer.allocate(IndexEntry.BLOCK_HEAD_BYTES + entry.content().remaining());
    content.putInt(blockBytes).putInt(size).putInt(checksum).put(entry.content().duplicate());
    add(new IndexEntry(entry.type(), entry.fromMs(), entry.toMs(), content.flip()));
  }

  void add(IndexEntry entry) throws IOException {
    indexBytes += write(index, entry.encode(entryBuffer));
  }

  private static int write(FileChannel file, ByteBuffer bytes) throws IOException {
    int count = bytes.remaining();
    while (bytes.hasRemaining()) {
      file.write(bytes);
    }
    return count;
  }

  /**
   * Otherwise the kernel would write half a minute of records at once, and the Raft log would wait
   * behind them.
   */
  void force() throws IOException {
    blocks.force(false);
    index.force(false);
  }

  @Override
  public void close() throws IOException {
    try (index) {
      blocks.close();
    }
  }
}
