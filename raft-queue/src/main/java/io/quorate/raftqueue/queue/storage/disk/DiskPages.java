package io.quorate.raftqueue.queue.storage.disk;

import io.quorate.link.v1.Room;
import io.quorate.log.v1.PageRecord;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.queue.storage.Pages.Extent;
import io.quorate.raftqueue.queue.storage.Pages.PageFile;
import io.quorate.raftqueue.queue.storage.Pages.PageRead;
import io.quorate.raftqueue.system.FileHandles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Page files on disk, in a directory of their own. The files need not survive the process: a
 * snapshot has hard links to those that it names, and a restored state links them again.
 *
 * <p>Invariant: a file is deleted when none of its records is used, nothing more is written to it
 * and no snapshot is being written. The owner's thread keeps these figures; one I/O thread works on
 * the files ({@link PageDirectory}).
 */
public final class DiskPages implements Pages {

  private static final Logger LOG = LoggerFactory.getLogger(DiskPages.class);

  /** Large, so that there are few files; small, so that their space is free again soon. */
  private static final int MAX_FILE_BYTES = 32 << 20;

  private static final int MIN_FILE_BYTES = 8 << 20;
  private static final int FILES_OF_ONE_SIZE = 32;

  /** Approximate bytes that are copied together. */
  private static final long COMPACT_BYTES = 1 << 20;

  private final PageDirectory disk;
  private final Executor io;
  private final Executor owner;
  private final AtomicInteger pins = new AtomicInteger();
  private volatile int fileCount;

  // ---- owner's thread

  /** Files with used records. */
  private final Set<DiskPageFile> files = new HashSet<>();

  private final ArrayDeque<DiskPageFile> compactionCandidates = new ArrayDeque<>();

  /** Unused files that are deleted when no snapshot is being written. */
  private final List<DiskPageFile> filesToDelete = new ArrayList<>();

  /** Writes and copies in flight. */
  private int writes;

  private boolean copying;
  private long usedBytes;

  private long releasedBytes;

  /** Also read by the thread that writes a snapshot. */
  private volatile boolean closed;

  /**
   * @param directory created with the first file; {@link #close} leaves it empty
   * @param snapshotFiles directory with the page files of the snapshot that is restored, or null
   * @param io one thread, which several states may share
   * @param owner the thread that owns the state; runs the callbacks
   */
  public DiskPages(Path directory, @Nullable Path snapshotFiles, Executor io, Executor owner) {
    this(
        directory,
        snapshotFiles,
        io,
        owner,
        MAX_FILE_BYTES,
        FileHandles.forPageFiles(FileHandles.limitOfProcess()),
        DiskPageFile.Force.REAL);
  }

  DiskPages(
      Path directory,
      @Nullable Path snapshotFiles,
      Executor io,
      Executor owner,
      int maxFileBytes,
      int maxOpenFiles,
      DiskPageFile.Force force) {
    this.disk = new PageDirectory(directory, snapshotFiles, maxFileBytes, maxOpenFiles, force);
    this.io = io;
    this.owner = owner;
  }

  private void submit(Runnable task) {
    try {
      io.execute(task);
    } catch (RejectedExecutionException e) {
      LOG.debug("the node stops: {}", e.toString());
    }
  }

  // ---- records

  @Override
  public void write(List<PageRecord> records, Consumer<@Nullable List<Extent>> done) {
    writes++;
    submit(
        () -> {
          List<Extent> written = append(records);
          owner.execute(
              () -> {
                writes--;
                if (closed || written == null) {
                  done.accept(null);
                } else {
                  written.forEach(this::use);
                  done.accept(written);
                }
              });
          sealIfFull();
        });
  }

  /**
   * As {@link PageDirectory#append}; null after an unexpected failure too, so that callers
   * continue.
   */
  private @Nullable List<Extent> append(List<PageRecord> records) {
    try {
      return records.isEmpty() ? List.of() : disk.append(records);
    } catch (RuntimeException e) {
      LOG.error("writing a page failed; this is a defect", e);
      return null;
    }
  }

  @Override
  public @Nullable List<Extent> writeNow(List<PageRecord> records) {
    List<Extent> written = disk.append(records);
    if (written != null) {
      written.forEach(this::use);
    }
    DiskPageFile full = disk.endFullFile(fullBytes());
    if (full != null) {
      full.sealed = true;
    }
    return written;
  }

  private void sealIfFull() {
    DiskPageFile file = disk.endFullFile(fullBytes());
    if (file != null) {
      seal(file);
    }
  }

  /** A small backlog has small files, since compacting one needs room for its used part. */
  private long fullBytes() {
    return MIN_FILE_BYTES * (1L + fileCount / FILES_OF_ONE_SIZE);
  }

  /** The owner seals the file after it has received all its records. */
  private void seal(DiskPageFile file) {
    owner.execute(
        () -> {
          file.sealed = true;
          checkUsage(file);
        });
  }

  @Override
  public void read(List<Extent> extents, Consumer<List<PageRead>> done) {
    submit(
        () -> {
          List<PageRead> results = new ArrayList<>(extents.size());
          for (Extent extent : extents) {
            results.add(PageDirectory.read(extent));
          }
          owner.execute(() -> done.accept(results));
        });
  }

  @Override
  public void readParts(List<Part> parts, Consumer<List<PageRead>> done) {
    submit(
        () -> {
          List<PageRead> results = PageDirectory.readParts(parts);
          owner.execute(() -> done.accept(results));
        });
  }

  // ---- compaction

  @Override
  public long planCompaction(Room room) {
    compactionCandidates.clear();
    List<DiskPageFile> worthwhile = new ArrayList<>(files);
    worthwhile.removeIf(file -> !file.isWorthCompacting(room) && !file.isMarked);
    worthwhile.sort(
        Comparator.comparing((DiskPageFile file) -> !file.isMarked)
            .thenComparingDouble(file -> (double) file.usedBytes() / file.length()));
    long bytes = 0;
    for (DiskPageFile file : worthwhile) {
      if (bytes + file.usedBytes() <= room.bytes()) {
        bytes += file.usedBytes();
        compactionCandidates.add(file);
        if (!file.sealed) {
          submit(
              () -> {
                disk.end(file);
                seal(file);
              });
        }
      }
    }
    return bytes;
  }

  @Override
  public void markFilesWithUnusedBytes() {
    files.forEach(file -> file.isMarked |= file.unusedBytes() > 0);
  }

  @Override
  public int markedFiles() {
    return (int) files.stream().filter(file -> file.isMarked).count();
  }

  @Override
  public boolean isCompacting() {
    return copying || !compactionCandidates.isEmpty();
  }

  @Override
  public List<Extent> extentsToMove() {
    if (copying) {
      return List.of();
    }
    DiskPageFile file;
    while ((file = compactionCandidates.peek()) != null
        && (file.isUnused() || file.usedExtents().isEmpty())) {
      compactionCandidates.remove();
    }
    if (file == null) {
      return List.of();
    }
    List<Extent> extents = new ArrayList<>();
    long bytes = 0;
    for (Extent extent : file.usedExtents()) {
      if (bytes < COMPACT_BYTES) {
        extents.add(extent);
        bytes += extent.length();
      }
    }
    return extents;
  }

  @Override
  public void copy(List<Extent> extents, Consumer<List<@Nullable Extent>> done) {
    copying = true;
    writes++;
    submit(
        () -> {
          List<@Nullable Extent> copies = new ArrayList<>(extents.size());
          for (Extent extent : extents) {
            copies.add(disk.copy(extent));
          }
          owner.execute(
              () -> {
                writes--;
                copying = false;
                for (int i = 0; i < copies.size(); i++) {
                  Extent copy = copies.get(i);
                  if (copy != null) {
                    use(copy);
                  } else {
                    compactionCandidates.remove((DiskPageFile) extents.get(i).file());
                  }
                }
                done.accept(copies);
              });
          sealIfFull();
        });
  }

  // ---- usage of files

  private void use(Extent extent) {
    DiskPageFile file = (DiskPageFile) extent.file();
    if (files.add(file)) {
      fileCount = files.size();
    }
    file.use(extent);
    usedBytes += extent.length();
  }

  @Override
  public void release(Extent extent) {
    DiskPageFile file = (DiskPageFile) extent.file();
    file.release(extent);
    usedBytes -= extent.length();
    checkUsage(file);
  }

  private void checkUsage(DiskPageFile file) {
    if (file.isUnused() && (file.sealed || writes == 0)) {
      scheduleDeletion(file);
    }
  }

  private void scheduleDeletion(DiskPageFile file) {
    if (file.deletionScheduled) {
      return;
    }
    file.deletionScheduled = true;
    files.remove(file);
    fileCount = files.size();
    compactionCandidates.remove(file);
    releasedBytes += file.length();
    filesToDelete.add(file);
    if (!file.sealed) {
      submit(() -> disk.end(file)); // a pin may delay the deletion
    }
    deleteUnpinned();
  }

  private void deleteUnpinned() {
    if (pins.get() > 0 || filesToDelete.isEmpty()) {
      return;
    }
    List<DiskPageFile> unused = List.copyOf(filesToDelete);
    filesToDelete.clear();
    submit(() -> unused.forEach(disk::delete));
  }

  // ---- snapshots

  @Override
  public PageFile openSnapshotFile(String name) throws IOException {
    return disk.openSnapshotFile(name);
  }

  @Override
  public Extent useExtent(PageFile file, long offset, int length) {
    Extent extent = new Extent(file, offset, length);
    use(extent);
    return extent;
  }

  @Override
  public Pin pin() {
    pins.incrementAndGet();
    return new DiskPin();
  }

  private final class DiskPin implements Pin {
    private boolean released;

    @Override
    public void attach(PageFile file, String directory) throws IOException {
      Path target = Path.of(directory);
      Files.createDirectories(target);
      DiskPageFile attached = (DiskPageFile) file;
      try {
        attached.attach(target);
      } catch (NoSuchFileException e) {
        // No later snapshot could succeed. The last one and the log still have the messages.
        if (attached.isDeleted() && !closed) {
          throw new NotForcedException("page file " + file + " was deleted while in use", e);
        }
        throw e;
      }
    }

    @Override
    public void close() {
      if (!released) {
        released = true;
        pins.decrementAndGet();
        owner.execute(DiskPages.this::deleteUnpinned);
      }
    }
  }

  // ---- figures

  @Override
  public long usedBytes() {
    return usedBytes;
  }

  @Override
  public long releasedBytes() {
    return releasedBytes;
  }

  @Override
  public int fileCount() {
    return fileCount;
  }

  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    compactionCandidates.clear();
    List.copyOf(files).forEach(this::scheduleDeletion);
    files.clear();
    submit(disk::close);
  }
}
