package io.quorate.raftqueue.queue.storage.disk;

import io.quorate.log.v1.PageRecord;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.queue.storage.Pages.Extent;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A page file. Its records never change.
 *
 * <p>The owner's thread knows which records are used. The I/O thread reads and writes them. {@link
 * #attach} is for any thread while the file is pinned.
 */
final class DiskPageFile implements Pages.PageFile {

  /** Maximum bytes of one read or write: the JDK keeps a buffer of this size outside the heap. */
  private static final int SLICE = 256 << 10;

  /** No file is compacted to free less, unless that is most of it. */
  private static final long MIN_GAIN_BYTES = 256 << 10;

  /** Forces a file to disk. */
  interface Force {
    Force REAL = channel -> channel.force(true);

    void force(FileChannel channel) throws IOException;
  }

  private final Path path;
  private final Force force;

  // ---- owner's thread

  /** Records in the order of {@link #use}; released ones are removed from time to time. */
  private List<Extent> extents = new ArrayList<>();

  private int usedRecords;
  private long usedBytes;

  /** The end of the last record that the owner has received. */
  private long receivedEnd;

  /** Whether a record was released since {@link #isWorthCompacting} was asked. */
  private boolean hasShrunk = true;

  private long shrunkNanos;

  /** Whether nothing more is written to it. */
  boolean sealed;

  boolean deletionScheduled;

  /** See {@link Pages#markFilesWithUnusedBytes}. */
  boolean isMarked;

  // ---- I/O thread

  /** Held while {@link #channel} is read from or taken away. */
  private final Object reading = new Object();

  /** Null once the file is complete and on disk. Then each {@link Reader} opens it. */
  private volatile @Nullable FileChannel channel;

  private volatile long end;

  private final AtomicLong bytesReadInVain = new AtomicLong();

  /** Whether the file was missing in the snapshot. Later snapshots still name it. */
  private boolean missing;

  /** Everything before this offset is on disk; guarded by this. */
  private long forced;

  /** Why {@link #closeHandle} could not force the file; guarded by this. */
  private @Nullable IOException forceFailure;

  private DiskPageFile(Path path, Force force) {
    this.path = path;
    this.force = force;
  }

  static DiskPageFile create(Path path, Force force) throws IOException {
    DiskPageFile file = new DiskPageFile(path, force);
    file.channel =
        FileChannel.open(
            path, StandardOpenOption.CREATE_NEW, StandardOpenOption.READ, StandardOpenOption.WRITE);
    return file;
  }

  /** A file of a snapshot; it is complete and on disk. */
  static DiskPageFile ofSnapshot(Path path, long length) {
    DiskPageFile file = new DiskPageFile(path, Force.REAL);
    file.end = length;
    file.forced = length;
    file.sealed = true;
    return file;
  }

  /** A file that is missing in a snapshot; its records are damaged. */
  static DiskPageFile missing(Path path) {
    DiskPageFile file = ofSnapshot(path, 0);
    file.missing = true;
    return file;
  }

  @Override
  public String name() {
    return String.valueOf(path.getFileName());
  }

  /** Length of the file in bytes. */
  long length() {
    return end;
  }

  // ---- owner's thread

  void use(Extent extent) {
    extents.add(extent);
    usedRecords++;
    usedBytes += extent.length();
    receivedEnd = Math.max(receivedEnd, extent.offset() + extent.length());
  }

  void release(Extent extent) {
    usedRecords--;
    hasShrunk = true;
    usedBytes -= extent.length();
    if (extents.size() > 64 && usedRecords < extents.size() / 4) {
      List<Extent> used = new ArrayList<>(usedRecords + 16);
      extents.stream().filter(Extent::isUsed).forEach(used::add);
      extents = used;
    }
  }

  boolean isUnused() {
    return usedRecords == 0;
  }

  long usedBytes() {
    return usedBytes;
  }

  long unusedBytes() {
    return (sealed ? end : receivedEnd) - usedBytes;
  }

  /**
   * The less of a file is unused, the more is copied for each byte that is freed. A copy also gives
   * the records of earlier releases an index, which pays once its lack has cost more than the copy.
   */
  boolean isWorthCompacting(Pages.Room room) {
    if (hasShrunk) {
      hasShrunk = false;
      shrunkNanos = room.nowNanos();
    }
    long gain = unusedBytes();
    long length = gain + usedBytes;
    boolean hasSettled = room.nowNanos() - shrunkNanos >= Pages.Room.SETTLED_NANOS;
    return (sealed && gain > length * 3 / 4)
        || (!room.isScarce() && bytesReadInVain.get() > 2 * length)
        || (gain >= MIN_GAIN_BYTES
            && (room.isScarce() ? gain >= length / 32 : hasSettled && gain >= length / 8));
  }

  List<Extent> usedExtents() {
    return extents.stream().filter(Extent::isUsed).toList();
  }

  // ---- I/O thread

  /**
   * Appends records. If it fails, the next call overwrites them.
   *
   * @return the offset of the first record
   */
  long write(byte[] records, int length) throws IOException {
    long start = end;
    new Tail().write(records, 0, length);
    end = start + length;
    return start;
  }

  /** As {@link #write(byte[], int)}, for records that are too large for a buffer. */
  long write(List<PageRecord> records) throws IOException {
    long start = end;
    Tail tail = new Tail();
    OutputStream out = new BufferedOutputStream(tail, SLICE);
    for (PageRecord record : records) {
      PageFormat.encodePage(record, out);
    }
    out.flush();
    end = tail.position;
    return start;
  }

  /** Writes behind the last complete record. */
  private final class Tail extends OutputStream {
    private long position = end;

    @Override
    public void write(int octet) throws IOException {
      write(new byte[] {(byte) octet}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      FileChannel out = handle();
      int done = 0;
      while (done < length) {
        ByteBuffer slice = ByteBuffer.wrap(bytes, offset + done, Math.min(SLICE, length - done));
        done += out.write(slice, position + done);
      }
      position += length;
    }
  }

  byte[] read(Extent extent) throws IOException {
    try (Reader in = reader()) {
      return in.read(extent.offset(), extent.length());
    }
  }

  Reader reader() {
    return new Reader();
  }

  /** A series of reads, which opens a file without a handle only once. */
  final class Reader implements AutoCloseable {
    private @Nullable FileChannel own;

    byte[] read(long offset, int length) throws IOException {
      synchronized (reading) {
        FileChannel current = channel;
        if (current != null) {
          return readFully(current, offset, length);
        }
      }
      if (own == null) {
        own = FileChannel.open(path, StandardOpenOption.READ);
      }
      return readFully(own, offset, length);
    }

    @Override
    public void close() {
      try {
        if (own != null) {
          own.close();
        }
      } catch (IOException e) {
        // Nothing was written through this handle.
      }
    }
  }

  private static byte[] readFully(FileChannel in, long offset, int length) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(length);
    while (buffer.position() < length) {
      buffer.limit(Math.min(length, buffer.position() + SLICE));
      if (in.read(buffer, offset + buffer.position()) < 0) {
        throw new EOFException("unexpected end of file");
      }
    }
    return buffer.array();
  }

  /** A record without an index was read for only some of its messages. */
  void onReadInVain(long bytes) {
    bytesReadInVain.addAndGet(bytes);
  }

  private FileChannel handle() throws ClosedChannelException {
    FileChannel current = channel;
    if (current == null) {
      throw new ClosedChannelException();
    }
    return current;
  }

  /**
   * Gives back the handle of a complete file. It forces the file first, since a later handle may
   * not learn that a write has failed.
   */
  synchronized void closeHandle() {
    try (FileChannel current = handle()) {
      synchronized (reading) {
        channel = null;
      }
      if (end > forced) {
        force.force(current);
        forced = end;
      }
    } catch (IOException e) {
      forceFailure = e;
    }
  }

  /** Deletes the file; the links of snapshots remain. */
  void delete() throws IOException {
    FileChannel current = channel;
    if (current != null) {
      current.close();
    }
    Files.deleteIfExists(path);
  }

  // ---- any thread, while it is pinned

  boolean isDeleted() {
    return Files.notExists(path);
  }

  /** Forces the file to disk and links it into a directory. */
  synchronized void attach(Path directory) throws IOException {
    if (missing) {
      return;
    }
    long written = end;
    if (written > forced) {
      try {
        if (forceFailure != null) {
          throw forceFailure;
        }
        force.force(handle());
      } catch (ClosedChannelException e) {
        throw e; // the pages were closed
      } catch (IOException e) {
        throw new Pages.NotForcedException("cannot force page file " + path + ": " + e, e);
      }
      forced = written;
    }
    try {
      Files.createLink(directory.resolve(name()), path);
    } catch (FileAlreadyExistsException e) {
      // attached before
    }
  }

  @Override
  public String toString() {
    return path.toString();
  }
}
