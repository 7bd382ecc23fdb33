package io.quorate.raftqueue.stream.disk;

import com.google.protobuf.UnsafeByteOperations;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.stream.Segment;
import io.quorate.raftqueue.stream.Surplus;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * An open segment file, for one task. No file stays open between tasks, so their number does not
 * depend on the number of streams.
 */
public final class SegmentFile implements AutoCloseable {
  /** The JDK keeps a direct buffer of a thread's largest transfer. */
  static final int TRANSFER_BYTES = 256 << 10;

  /** Small blocks and headers are read in pieces of this size. */
  private static final int WINDOW_BYTES = 16 << 10;

  private final FileChannel channel;
  private ByteBuffer window = ByteBuffer.allocate(0);
  private long windowPosition;

  private SegmentFile(FileChannel channel) {
    this.channel = channel;
  }

  public static SegmentFile forReading(Path path) throws IOException {
    return new SegmentFile(FileChannel.open(path, StandardOpenOption.READ));
  }

  /** Creates the file and its directories if they are missing. */
  public static SegmentFile forWriting(Path path) throws IOException {
    StandardOpenOption[] options = {
      StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE
    };
    try {
      return new SegmentFile(FileChannel.open(path, options));
    } catch (NoSuchFileException e) {
      Files.createDirectories(path.resolve("..").normalize());
      return new SegmentFile(FileChannel.open(path, options));
    }
  }

  // ---- reading

  /**
   * Shows a scan the blocks from its cursor on. It ends before a damaged block if it has advanced.
   *
   * @param end the position up to which the file is written
   * @throws IOException if the scan cannot advance
   */
  void scan(BlockScan scan, long end, SegmentIndex index) throws IOException {
    StreamCursor from = scan.cursor();
    try {
      for (long position = start(scan, end, index); position < end && !scan.isFull(); ) {
        Block.Header header = header(position);
        if (header.firstOffset() > scan.cursor().offset()) {
          throw new IOException("block %d is out of place".formatted(header.firstOffset()));
        }
        index.add(header, position);
        if (scan.wants(header, position)) {
          scan.add(block(position, header), position);
        }
        position += header.length();
      }
      if (scan.cursor().offset() == from.offset()) {
        throw new IOException("no block has the offset " + from.offset());
      }
    } catch (IOException e) {
      if (scan.cursor().offset() == from.offset()) {
        throw e;
      }
    }
  }

  private long start(BlockScan scan, long end, SegmentIndex index) {
    long hinted = hinted(scan.cursor(), end);
    SegmentIndex.Mark mark = index.find(scan.cursor(), end);
    if (mark == null || mark.position() <= hinted || !isInPlace(mark)) {
      return hinted;
    }
    scan.skipTo(mark);
    return mark.position();
  }

  private boolean isInPlace(SegmentIndex.Mark mark) {
    try {
      Block.Header header = header(mark.position());
      return header.firstOffset() == mark.offset() && header.timeMs() == mark.timeMs();
    } catch (IOException e) {
      return false; // the search finds the same damage
    }
  }

  private long hinted(StreamCursor cursor, long end) {
    long hint = cursor.hint();
    try {
      return hint > 0 && hint < end && header(hint).firstOffset() <= cursor.offset() ? hint : 0;
    } catch (IOException e) {
      return 0; // if the hint is right, the search finds the same damage
    }
  }

  /**
   * Checks the blocks that follow a part of the segment.
   *
   * @return the part that ends at {@code end}, or before the first block that is damaged or missing
   */
  public Segment verify(Segment known, long end) {
    Segment good = known;
    try {
      while (good.bytes() < end) {
        Block.Header header = header(good.bytes());
        if (header.firstOffset() != good.nextOffset()) {
          break;
        }
        good = good.with(block(good.bytes(), header).header());
      }
      return good;
    } catch (IOException e) {
      return good;
    }
  }

  /** Finds the blocks that a surplus covers, by the headers of the whole segment. */
  Surplus.Split split(Surplus surplus) throws IOException {
    Segment seen = Segment.empty(surplus.segment().firstOffset());
    Segment head = seen;
    Segment rest = seen;
    while (seen.bytes() < surplus.segment().bytes()) {
      Block.Header header = header(seen.bytes());
      seen = seen.with(header);
      if (surplus.covers(seen)) {
        head = seen;
        rest = Segment.empty(seen.nextOffset());
      } else {
        rest = rest.with(header);
      }
    }
    if (!seen.equals(surplus.segment())) {
      throw new IOException("other blocks: expected %s, got %s".formatted(surplus.segment(), seen));
    }
    return new Surplus.Split(head, rest);
  }

  /** Copies bytes to the start of an empty file, as far as this file has them. */
  void copyTo(SegmentFile target, long from, long to) throws IOException {
    for (long position = from; position < Math.min(to, channel.size()); ) {
      position += channel.transferTo(position, to - position, target.channel);
    }
  }

  private Block.Header header(long position) throws IOException {
    int length = Block.headerLength(view(position, Block.FIXED_HEADER_BYTES));
    return Block.readHeader(view(position, length));
  }

  /** Each block has its own array, so that a reader that keeps one keeps nothing else. */
  private Block block(long position, Block.Header header) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(header.length());
    if (header.length() <= WINDOW_BYTES) {
      bytes.put(view(position, header.length()));
    } else {
      fill(bytes, position, header.length());
    }
    return Block.read(UnsafeByteOperations.unsafeWrap(bytes.array()));
  }

  private ByteBuffer view(long position, int length) throws IOException {
    if (position < windowPosition || position + length > windowPosition + window.position()) {
      int capacity = Math.max(WINDOW_BYTES, length);
      window = window.capacity() < capacity ? ByteBuffer.allocate(capacity) : window.clear();
      windowPosition = position;
      fill(window, position, length);
    }
    return window.slice((int) (position - windowPosition), length);
  }

  private void fill(ByteBuffer buffer, long position, int atLeast) throws IOException {
    while (buffer.position() < atLeast) {
      buffer.limit(Math.min(buffer.capacity(), buffer.position() + TRANSFER_BYTES));
      if (channel.read(buffer, position + buffer.position()) < 0) {
        throw new EOFException("the file ends before byte " + (position + atLeast));
      }
    }
  }

  // ---- writing

  public void write(long position, List<Block> blocks) throws IOException {
    write(position, blocks, ByteBuffer.allocate(TRANSFER_BYTES));
  }

  /**
   * @param buffer joins small blocks
   */
  void write(long position, List<Block> blocks, ByteBuffer buffer) throws IOException {
    window.clear();
    buffer.clear();
    long next = position;
    for (Block block : blocks) {
      for (ByteBuffer part : block.bytes().asReadOnlyByteBufferList()) {
        while (part.hasRemaining()) {
          int length = Math.min(part.remaining(), buffer.remaining());
          buffer.put(part.slice(part.position(), length));
          part.position(part.position() + length);
          next = buffer.hasRemaining() ? next : drain(buffer, next);
        }
      }
    }
    drain(buffer, next);
  }

  private long drain(ByteBuffer buffer, long position) throws IOException {
    buffer.flip();
    long next = position;
    while (buffer.hasRemaining()) {
      next += channel.write(buffer, next);
    }
    buffer.clear();
    return next;
  }

  public void force() throws IOException {
    channel.force(false);
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
