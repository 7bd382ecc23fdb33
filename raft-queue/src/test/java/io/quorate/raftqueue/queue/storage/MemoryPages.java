package io.quorate.raftqueue.queue.storage;

import com.google.protobuf.InvalidProtocolBufferException;
import io.quorate.log.v1.PageRecord;
import io.quorate.raftqueue.queue.storage.Pages.Extent;
import io.quorate.raftqueue.queue.storage.Pages.PageFile;
import io.quorate.raftqueue.queue.storage.Pages.PageRead;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Pages in memory; only the files of snapshots are on disk. I/O and callbacks run when the two
 * executors run them.
 */
public final class MemoryPages implements Pages {

  private static final int FILE_BYTES = 4_000;

  private final Executor io;
  private final Executor owner;
  private final @Nullable Path source;
  private final BooleanSupplier full;
  private final BooleanSupplier unreadable;
  private final BooleanSupplier unforced;
  private final Set<Extent> used = new HashSet<>();

  /** The reader looks at the whole record before it reports the damage of a message. */
  private final Set<Extent> failingOnceMore = new HashSet<>();

  private final List<File> files = new ArrayList<>();
  private BooleanSupplier mayMove = () -> true;
  private int pins;
  private boolean closed;
  private int created;

  /**
   * @param source directory with the page files of the snapshot that is restored, or null
   * @param full whether writes fail now
   * @param unreadable whether the next read fails
   * @param unforced whether forcing a file to disk fails now
   */
  public MemoryPages(
      Executor io,
      Executor owner,
      @Nullable Path source,
      BooleanSupplier full,
      BooleanSupplier unreadable,
      BooleanSupplier unforced) {
    this.io = io;
    this.owner = owner;
    this.source = source;
    this.full = full;
    this.unreadable = unreadable;
    this.unforced = unforced;
    this.created = highestNumber(source);
  }

  /** The numbers of new files start after those of the snapshot. */
  private static int highestNumber(@Nullable Path source) {
    if (source == null || !Files.exists(source)) {
      return 0;
    }
    try (Stream<Path> files = Files.list(source)) {
      return files.mapToInt(file -> number(file.getFileName().toString())).max().orElse(0);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static int number(String name) {
    return Integer.parseInt(name.substring(1));
  }

  /** Pages that do I/O and callbacks at once. */
  public static MemoryPages direct(@Nullable Path source) {
    return new MemoryPages(
        Runnable::run, Runnable::run, source, () -> false, () -> false, () -> false);
  }

  private static final class File implements PageFile {
    private final String name;
    private byte[] bytes;

    File(String name, byte[] bytes) {
      this.name = name;
      this.bytes = bytes;
    }

    @Override
    public String name() {
      return name;
    }

    long append(byte[] more) {
      long offset = bytes.length;
      bytes = Arrays.copyOf(bytes, bytes.length + more.length);
      System.arraycopy(more, 0, bytes, (int) offset, more.length);
      return offset;
    }

    @Override
    public String toString() {
      return name;
    }
  }

  /** Without this, a state that does not change can move a record at each burst. */
  public MemoryPages movingOnlyIf(BooleanSupplier condition) {
    mayMove = condition;
    return this;
  }

  /** Number of records in use. */
  int usedRecords() {
    return used.size();
  }

  /** Reads a record without simulated failures. */
  PageRecord peek(Extent extent) {
    if (!used.contains(extent)) {
      throw new AssertionError("the record in " + extent + " was released");
    }
    try {
      return parse(extent);
    } catch (InvalidProtocolBufferException e) {
      throw new AssertionError(e);
    }
  }

  private static PageRecord parse(Extent extent) throws InvalidProtocolBufferException {
    return PageRecord.parseFrom(
        ByteBuffer.wrap(((File) extent.file()).bytes, (int) extent.offset(), extent.length()));
  }

  private File open() {
    if (files.isEmpty() || files.get(files.size() - 1).bytes.length > FILE_BYTES) {
      files.add(new File("m" + ++created, new byte[0]));
    }
    return files.get(files.size() - 1);
  }

  @Override
  public void write(List<PageRecord> records, Consumer<@Nullable List<Extent>> done) {
    if (closed) {
      throw new AssertionError("write after close");
    }
    io.execute(
        () -> {
          List<Extent> written = full.getAsBoolean() ? null : append(records);
          owner.execute(() -> done.accept(closed ? null : written));
        });
  }

  @Override
  public @Nullable List<Extent> writeNow(List<PageRecord> records) {
    return full.getAsBoolean() ? null : append(records);
  }

  private List<Extent> append(List<PageRecord> records) {
    List<Extent> extents = new ArrayList<>();
    for (PageRecord record : records) {
      byte[] bytes = record.toByteArray();
      File file = open();
      Extent extent = new Extent(file, file.append(bytes), bytes.length);
      used.add(extent);
      extents.add(extent);
    }
    return extents;
  }

  @Override
  public void read(List<Extent> extents, Consumer<List<PageRead>> done) {
    io.execute(
        () -> {
          List<PageRead> results = extents.stream().map(this::read).toList();
          owner.execute(() -> done.accept(results));
        });
  }

  @Override
  public void readParts(List<Part> parts, Consumer<List<PageRead>> done) {
    io.execute(
        () -> {
          List<PageRead> results = parts.stream().map(this::readPart).toList();
          owner.execute(() -> done.accept(results));
        });
  }

  private PageRead readPart(Part part) {
    PageRead result = part.of(read(part.extent()));
    if (result.record() == null) {
      failingOnceMore.add(part.extent());
    }
    return result;
  }

  private PageRead read(Extent extent) {
    if (!used.contains(extent)) {
      return new PageRead(null, extent + " was released");
    }
    if (failingOnceMore.remove(extent) || unreadable.getAsBoolean()) {
      return new PageRead(null, extent + ": simulated damage");
    }
    return new PageRead(peek(extent), "");
  }

  @Override
  public void copy(List<Extent> extents, Consumer<List<@Nullable Extent>> done) {
    io.execute(
        () -> {
          List<@Nullable Extent> copies = new ArrayList<>();
          for (Extent extent : extents) {
            PageRecord record = read(extent).record();
            copies.add(
                record == null || full.getAsBoolean() ? null : append(List.of(record)).get(0));
          }
          owner.execute(() -> done.accept(copies));
        });
  }

  @Override
  public void release(Extent extent) {
    if (!used.remove(extent)) {
      throw new AssertionError("the record in " + extent + " is released twice");
    }
  }

  /**
   * Moves a record from time to time, although it could stay. Copies of large ones would fill the
   * heap.
   */
  @Override
  public List<Extent> extentsToMove() {
    return used.size() % 3 == 1 && mayMove.getAsBoolean()
        ? used.stream()
            .filter(extent -> extent.isUsed() && extent.length() < 16 * FILE_BYTES)
            .min(
                Comparator.comparing((Extent extent) -> extent.file().name())
                    .thenComparingLong(Extent::offset))
            .map(List::of)
            .orElse(List.of())
        : List.of();
  }

  @Override
  public PageFile openSnapshotFile(String name) {
    try {
      if (source == null) {
        throw new AssertionError("a state without a snapshot opens " + name);
      }
      if (files.stream().anyMatch(file -> file.name().equals(name))) {
        throw new AssertionError(name + " is opened twice");
      }
      File file = new File(name, Files.readAllBytes(source.resolve(name)));
      files.add(0, file);
      return file;
    } catch (IOException e) {
      throw new AssertionError("a file of the snapshot is missing", e);
    }
  }

  @Override
  public Extent useExtent(PageFile file, long offset, int length) {
    Extent extent = new Extent(file, offset, length);
    used.add(extent);
    return extent;
  }

  @Override
  public Pin pin() {
    pins++;
    return new Pin() {
      @Override
      public void attach(PageFile file, String directory) throws IOException {
        if (unforced.getAsBoolean()) {
          throw new NotForcedException(
              file.name() + " is not forced", new IOException("simulated"));
        }
        Path into = Path.of(directory);
        Files.createDirectories(into);
        Files.write(into.resolve(file.name()), ((File) file).bytes);
      }

      @Override
      public void close() {
        pins--;
      }
    };
  }

  /** Number of snapshots being written. */
  int pins() {
    return pins;
  }

  @Override
  public long usedBytes() {
    return used.stream().mapToLong(Extent::length).sum();
  }

  @Override
  public long releasedBytes() {
    return 0;
  }

  @Override
  public int fileCount() {
    return files.size();
  }

  @Override
  public void close() {
    closed = true;
  }
}
