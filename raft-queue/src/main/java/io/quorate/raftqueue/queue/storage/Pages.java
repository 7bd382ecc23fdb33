package io.quorate.raftqueue.queue.storage;

import io.quorate.log.v1.PageRecord;
import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Page files: immutable records of messages that were paged out. Belongs to one state.
 *
 * <p>The thread that owns the state calls it, unless said otherwise. The disk I/O is done on
 * another thread; callbacks run on the owner's thread, one after the other.
 */
public interface Pages extends AutoCloseable {

  /** Version of the record format that this code writes; it reads all up to this. */
  int FORMAT_VERSION = 1;

  /**
   * A file could not be forced to disk, so its records may be lost. A second attempt could succeed
   * without writing them. The replica has to restart from its last snapshot.
   */
  final class NotForcedException extends IOException {
    private static final long serialVersionUID = 1L;

    public NotForcedException(String message, IOException cause) {
      super(message, cause);
    }
  }

  /** A file of records. */
  interface PageFile {

    /** Its name in snapshots. */
    String name();
  }

  /** The place of a record. */
  final class Extent {
    private final PageFile file;
    private final long offset;
    private final int length;

    /** Null once it is released. */
    @Nullable Page owner;

    /**
     * @param length bytes of the record with its header
     */
    public Extent(PageFile file, long offset, int length) {
      this.file = file;
      this.offset = offset;
      this.length = length;
    }

    public PageFile file() {
      return file;
    }

    public long offset() {
      return offset;
    }

    public int length() {
      return length;
    }

    public boolean isUsed() {
      return owner != null;
    }

    @Override
    public String toString() {
      return file + " at " + offset;
    }
  }

  /**
   * The result of reading a record.
   *
   * @param record null if it cannot be read or its checksum is wrong
   * @param failure the reason; empty without a failure
   */
  record PageRead(@Nullable PageRecord record, String failure) {}

  /**
   * Some messages of a record.
   *
   * @param slots of the record; not empty
   */
  record Part(Extent extent, BitSet slots) {

    /** Returns what a read of the whole record has of this part. */
    public PageRead of(PageRead whole) {
      PageRecord record = whole.record();
      if (record == null) {
        return whole;
      }
      PageRecord.Builder part =
          PageRecord.newBuilder()
              .setQueueId(record.getQueueId())
              .setFirstPosition(record.getFirstPosition());
      for (int i = 0; i < Math.min(record.getSlotsCount(), record.getMessagesCount()); i++) {
        if (slots.get(record.getSlots(i))) {
          part.addSlots(record.getSlots(i)).addMessages(record.getMessages(i));
        }
      }
      return new PageRead(part.build(), "");
    }
  }

  /** Prevents the deletion of files while a snapshot is written. Any thread. */
  interface Pin extends AutoCloseable {

    /**
     * Adds a file to a snapshot: forces it to disk and links it into a directory by its name.
     *
     * @param directory created if missing
     * @throws NotForcedException if the file cannot be forced, or another program has deleted it
     */
    void attach(PageFile file, String directory) throws IOException;

    @Override
    void close();
  }

  // ---- records

  /**
   * Writes records. Writes end in the order of the calls, also those without a record.
   *
   * @param done receives their places, in order; null if the write has failed or the pages are
   *     closed
   */
  void write(List<PageRecord> records, Consumer<@Nullable List<Extent>> done);

  /**
   * As {@link #write}, but waits for the disk; while a state is restored, on the restoring thread.
   */
  @Nullable List<Extent> writeNow(List<PageRecord> records);

  /** Reads whole records and verifies their checksums. */
  void read(List<Extent> extents, Consumer<List<PageRead>> done);

  /**
   * Reads single messages, and verifies each by a checksum.
   *
   * @param done receives a record for each part, with those of its messages that are intact
   */
  void readParts(List<Part> parts, Consumer<List<PageRead>> done);

  /**
   * Copies records to the current file.
   *
   * @param done receives the places of the copies, in order; null for a record that cannot be
   *     copied
   */
  void copy(List<Extent> extents, Consumer<List<@Nullable Extent>> done);

  /** A record is no longer used. */
  void release(Extent extent);

  /**
   * What a compaction may use.
   *
   * @param bytes that may be copied before a snapshot frees anything
   * @param freeBytes of the disk
   * @param isScarce whether even a small gain is worth a copy
   * @param nowNanos of a monotonic clock
   */
  record Room(long bytes, long freeBytes, boolean isScarce, long nowNanos) {
    /** A file or a chunk that has shrunk within this time may be about to lose the rest. */
    public static final long SETTLED_NANOS = TimeUnit.SECONDS.toNanos(8);
  }

  /** Chooses the files for {@link #extentsToMove}, and returns the bytes of their used records. */
  default long planCompaction(Room room) {
    return 0;
  }

  /** From now on, {@link #planCompaction} chooses these files first, however little that frees. */
  default void markFilesWithUnusedBytes() {}

  /** How many of the marked files are still in use. */
  default int markedFiles() {
    return 0;
  }

  /** Whether a chosen file still has records to move. */
  default boolean isCompacting() {
    return false;
  }

  /** Some records of a chosen file. The file can be deleted once they were copied. */
  List<Extent> extentsToMove();

  // ---- snapshots

  /**
   * Opens a page file of the snapshot that is restored. If it is missing, its records are damaged.
   */
  PageFile openSnapshotFile(String name) throws IOException;

  /** Uses a record in a file of the snapshot that is restored. */
  Extent useExtent(PageFile file, long offset, int length);

  Pin pin();

  // ---- figures

  /** Bytes of records in use. */
  long usedBytes();

  /** Bytes of all files that have become unused. Earlier snapshots keep them on disk. */
  long releasedBytes();

  /** Number of files in use; any thread. */
  int fileCount();

  /** Deletes all files, except pinned ones until they are released. */
  @Override
  void close();
}
