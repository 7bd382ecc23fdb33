package org.apache.ratis.server.raftlog.segmented;

import io.quorate.raftqueue.raft.ratis.storage.ForcedMark;
import io.quorate.raftqueue.raft.ratis.storage.SpareSegments;
import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.locks.Lock;
import java.util.zip.CheckedOutputStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.io.netty.util.internal.PlatformDependent;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.PureJavaCrc32C;

/**
 * Writes entries to a log segment, in Ratis's format.
 *
 * <p>This class replaces Ratis's class of the same name, which fills each part of a new segment
 * with zeros before it writes entries there (decision 0037). This class writes over a purged
 * segment if there is one. Old entries may then follow the last new one, so {@link #END} is written
 * after it, and a start removes what follows ({@link SpareSegments}). Not thread-safe.
 */
public class SegmentedRaftLogOutputStream implements Closeable {

  /** Where a test delays a force or lets it fail. Its code gets the path of the segment. */
  public static final String FORCE = "quorate.force";

  /** What follows the last entry. The size of an entry, with which it begins, is never zero. */
  private static final long END = 0;

  private static final int CHECKSUM_BYTES = 4;
  private static final int BLOCK_BYTES = 4 << 10;
  private static final int MIN_BUFFER_BYTES = 16 << 10;
  private static final int MAX_BUFFER_BYTES = 1 << 20;
  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(1 << 20).asReadOnlyBuffer();

  private final String name;
  private final Path path;
  private final FileChannel file;
  private final ForcedMark mark;
  private final long maxBytes;
  private final long extensionBytes;
  private final PureJavaCrc32C checksum = new PureJavaCrc32C();

  /** Grows with the entries. Its last bytes are kept free for {@link #END}. */
  private ByteBuffer buffer = ByteBuffer.allocateDirect(MIN_BUFFER_BYTES);

  /** Size of the file. Writes within it need no changes of the file system's own data. */
  private long size;

  /** Where the content of the buffer goes. */
  private long position;

  // The last entry that was given to this stream. The header of a new segment resets the mark.
  private long lastTerm;
  private long lastIndex = -1;

  /** The last entry that has left the buffer. A failed write drops the later ones. */
  private long writtenIndex = -1;

  private long forcedPosition;
  private boolean forced = true;
  private CompletableFuture<Void> forcing = CompletableFuture.completedFuture(null);

  /**
   * @param append whether the segment exists and gets further entries
   * @param maxBytes size of a full segment
   * @param extensionBytes bytes by which the file grows when it is full
   * @param unused as large as the largest entry, for each group. Its memory is returned at once:
   *     Ratis only reads its position, and may free it again
   */
  public SegmentedRaftLogOutputStream(
      File segment, boolean append, long maxBytes, long extensionBytes, ByteBuffer unused)
      throws IOException {
    this.name = segment.getName();
    this.maxBytes = maxBytes;
    this.extensionBytes = extensionBytes;
    PlatformDependent.freeDirectBuffer(unused);
    this.path = segment.toPath();
    Lock spares = SpareSegments.lockOf(path);
    spares.lock();
    try {
      Path spare = append ? null : SpareSegments.find(path);
      file =
          FileChannel.open(
              spare == null ? path : spare,
              StandardOpenOption.CREATE,
              StandardOpenOption.READ,
              StandardOpenOption.WRITE);
      mark = new ForcedMark(path);
      size = file.size();
      if (append) {
        position = size;
        forcedPosition = size;
        return;
      }
      buffer.put(SegmentedRaftLogFormat.getHeaderBytebuffer());
      flush(); // before the old segment gets its new name: its old entries must not count
      SpareSegments.use(spare, path);
    } finally {
      spares.unlock();
    }
  }

  /**
   * Writes an entry: its size as a varint, the entry, and the CRC-32C of both. It is durable after
   * {@link #flush}.
   */
  public void write(LogEntryProto entry) throws IOException {
    put(entry);
    lastTerm = entry.getTerm();
    lastIndex = entry.getIndex();
  }

  private void put(LogEntryProto entry) throws IOException {
    int entryBytes = entry.getSerializedSize();
    int checkedBytes = CodedOutputStream.computeUInt32SizeNoTag(entryBytes) + entryBytes;
    int total = checkedBytes + CHECKSUM_BYTES + Long.BYTES;
    if (total > buffer.remaining()) {
      writeBuffer();
      growBuffer(total);
    }
    if (total <= buffer.remaining()) {
      encode(entry, checkedBytes, buffer);
      return;
    }

    // A full disk fails before a part of the entry is written.
    extendTo(position + total + BLOCK_BYTES);
    OutputStream parts = new Parts();
    checksum.reset();
    entry.writeDelimitedTo(new CheckedOutputStream(parts, checksum));
    parts.write(ByteBuffer.allocate(CHECKSUM_BYTES).putInt((int) checksum.getValue()).array());
  }

  /** Passes an entry through the buffer, so that it needs no copy of its own size. */
  private final class Parts extends OutputStream {
    @Override
    public void write(int octet) throws IOException {
      write(new byte[] {(byte) octet}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      int done = 0;
      while (done < length) {
        if (buffer.remaining() == Long.BYTES) {
          writeBuffer();
        }
        int count = Math.min(length - done, buffer.remaining() - Long.BYTES);
        buffer.put(bytes, offset + done, count);
        done += count;
      }
    }
  }

  private void growBuffer(int entryBytes) {
    if (buffer.capacity() < MAX_BUFFER_BYTES) {
      int bytes = Math.max(2 * entryBytes, 2 * buffer.capacity());
      buffer = ByteBuffer.allocateDirect(Math.min(MAX_BUFFER_BYTES, bytes));
    }
  }

  private void encode(LogEntryProto entry, int checkedBytes, ByteBuffer target) throws IOException {
    int start = target.position();
    CodedOutputStream out = CodedOutputStream.newInstance(target);
    out.writeUInt32NoTag(entry.getSerializedSize());
    entry.writeTo(out);
    out.flush();
    checksum.reset();
    checksum.update(target.duplicate().position(start).limit(start + checkedBytes));
    target.position(start + checkedBytes);
    target.putInt((int) checksum.getValue());
  }

  private void writeBuffer() throws IOException {
    if (buffer.position() == 0) {
      return;
    }
    long end = position + buffer.position();
    try {
      buffer.putLong(END);
      fillBlock();
      extendTo(position + buffer.position());
      buffer.flip();
      forced = false;
      writeFully(buffer, position);
    } finally {
      // After a failure nothing may be written any more.
      buffer.clear();
    }
    position = end;
    writtenIndex = lastIndex;
  }

  /**
   * A write that enters a block covers all of it. Else the system would first read the block's old
   * content, unless it has that in its cache.
   */
  private void fillBlock() {
    long end = position + buffer.position();
    int rest = (int) (-end & (BLOCK_BYTES - 1));
    if (end + rest - BLOCK_BYTES >= position && rest <= buffer.remaining()) {
      buffer.put(ZEROS.slice(0, rest));
    }
  }

  /** Extends the file ahead of the entries, so that forcing them changes nothing but their data. */
  private void extendTo(long end) throws IOException {
    if (end <= size) {
      return;
    }
    long newSize = Math.max(end, Math.min(size + extensionBytes, maxBytes));
    while (size < newSize) {
      ByteBuffer zeros = ZEROS.duplicate();
      zeros.limit((int) Math.min(zeros.capacity(), newSize - size));
      size += writeFully(zeros, size);
    }
  }

  private long writeFully(ByteBuffer bytes, long at) throws IOException {
    long next = at;
    while (bytes.hasRemaining()) {
      next += file.write(bytes, next);
    }
    return next - at;
  }

  /** Writes what is in the buffer and forces it to the disk. */
  public void flush() throws IOException {
    writeBuffer();
    if (!forced) {
      try {
        CodeInjectionForTesting.execute(FORCE, path, null);
        file.force(false);
      } catch (IOException e) {
        dropUnforced(e);
        throw e;
      }
      forced = true;
      forcedPosition = position;
      mark.set(lastTerm, writtenIndex);
    }
  }

  /**
   * After a failed force, Linux keeps the entries in its cache and never writes them. The next
   * start would read them from there, and acknowledge them.
   */
  private void dropUnforced(IOException failure) {
    try (file) {
      file.truncate(forcedPosition);
    } catch (IOException e) {
      failure.addSuppressed(e);
    }
  }

  /** Like {@link #flush}, but forces on another thread. */
  CompletableFuture<Void> asyncFlush(ExecutorService executor) throws IOException {
    writeBuffer();
    if (!forced) {
      forced = true;
      forcing = forcing.thenCombine(CompletableFuture.runAsync(this::force, executor), (a, b) -> b);
    }
    return forcing;
  }

  private void force() {
    try {
      file.force(false);
    } catch (IOException e) {
      throw new CompletionException("cannot force " + this, e);
    }
  }

  /** Makes all entries durable and cuts the file after the last one. */
  @Override
  public void close() throws IOException {
    if (!file.isOpen()) {
      mark.close();
      return;
    }
    try (file;
        mark) {
      flush();
      forcing.join();
      file.truncate(position);
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
