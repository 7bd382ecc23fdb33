package io.quorate.raftqueue.stream.disk;

import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.stream.Segment;
import io.quorate.raftqueue.stream.Segments;
import io.quorate.raftqueue.stream.Surplus;
import io.quorate.raftqueue.stream.disk.SegmentStore.Action;
import io.quorate.raftqueue.stream.disk.SegmentStore.Placed;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/**
 * The segment files of one shard, {@code STREAM/FIRST-OFFSET} in its directory.
 *
 * <p>Invariant: each block of the state is in its file or in memory, and memory has the latest
 * blocks of a stream without a gap. The methods of {@link Segments}, and those that say so, are for
 * the thread that owns the state; the others are thread-safe.
 */
public final class DiskSegments implements Segments {
  /** A snapshot that had to force all at once would delay the log, and so all confirms. */
  private static final long FORCE_BYTES = 4 << 20;

  /** Keeps a read short on the thread that owns the state. */
  private static final int MAX_SCANNED_BLOCKS = 4_096;

  /** The rest of a segment has this name until it is complete. */
  private static final String UNFINISHED = "unfinished";

  /** The blocks of one stream that are in memory. */
  final class Tail {
    private final long streamId;

    /** By first offset; guarded by this. */
    private final TreeMap<Long, Placed> blocks = new TreeMap<>();

    private Tail(long streamId) {
      this.streamId = streamId;
    }

    synchronized void add(Placed placed) {
      blocks.put(placed.block().firstOffset(), placed);
    }

    synchronized void remove(Placed placed) {
      blocks.remove(placed.block().firstOffset());
    }

    private synchronized long scan(BlockScan scan, Segment segment) {
      long offset = scan.cursor().offset();
      Long first = blocks.floorKey(offset);
      if (first == null) {
        Map.Entry<Long, Placed> oldest = blocks.firstEntry();
        return oldest != null && oldest.getValue().segment() == segment.firstOffset()
            ? oldest.getValue().position()
            : segment.bytes();
      }

      for (Placed placed : blocks.tailMap(first).values()) {
        if (placed.segment() < segment.firstOffset()) {
          return segment.bytes(); // the segment was shortened, so the block has another place now
        }
        if (scan.isFull()
            || placed.segment() != segment.firstOffset()
            || scan.seenBlocks() == MAX_SCANNED_BLOCKS) {
          break;
        }
        if (scan.wants(placed.block().header(), placed.position())) {
          scan.add(placed.block(), placed.position());
        }
      }
      return 0;
    }

    /** Writes blocks that follow each other in one segment. */
    void write(List<Placed> run, ByteBuffer buffer) throws IOException {
      Placed first = run.get(0);
      Path path = path(streamId, first.segment());
      List<Block> written = run.stream().map(Placed::block).toList();
      long end = first.position() + written.stream().mapToLong(Block::length).sum();
      try (SegmentFile file = SegmentFile.forWriting(path)) {
        file.write(first.position(), written, buffer);
        if (end / FORCE_BYTES > first.position() / FORCE_BYTES) {
          file.force();
        }
      }
      onWritten(streamId, first.segment(), first.position() == 0);
    }
  }

  private final SegmentStore store;
  private final Path directory;

  /** Of the thread that owns the state. */
  private final Map<Long, Tail> tails = new HashMap<>();

  /** How many segments the state has shortened whose files are still to be made. */
  private final AtomicInteger shortening = new AtomicInteger();

  /** Held while files are forced: a second caller must not return before they are. */
  private final Object forcing = new Object();

  // Guarded by this.
  private final NavigableSet<Path> unforcedFiles = new TreeSet<>();
  private final Set<Path> unforcedDirectories = new HashSet<>();
  private final List<Action> heldDeletions = new ArrayList<>();
  private int holds;

  DiskSegments(SegmentStore store, Path directory) {
    this.store = store;
    this.directory = directory;
  }

  /** The file of a segment, relative to the directory of its shard, with a slash. */
  public static String name(long streamId, long segment) {
    return streamId + "/" + segment;
  }

  public Path path(long streamId, long segment) {
    return directory.resolve(name(streamId, segment));
  }

  private Path directoryOf(long streamId) {
    return directory.resolve(Long.toString(streamId));
  }

  public boolean exists() {
    return Files.exists(directory);
  }

  /** Whether a file has at least the bytes of a segment; after {@link #flush}. */
  public boolean isLongEnough(long streamId, Segment segment) {
    return path(streamId, segment.firstOffset()).toFile().length() >= segment.bytes();
  }

  /** Whether a file has exactly the blocks of a segment; after {@link #flush}. Reads them all. */
  public static boolean isIntact(Path path, Segment segment) {
    try (SegmentFile file = SegmentFile.forReading(path)) {
      return file.verify(Segment.empty(segment.firstOffset()), segment.bytes()).equals(segment);
    } catch (IOException e) {
      return false;
    }
  }

  // ---- blocks

  @Override
  public void append(long streamId, long segment, long position, Block block) {
    store.append(tails.computeIfAbsent(streamId, Tail::new), segment, position, block);
  }

  /**
   * Shows a scan the blocks in memory, if its cursor is among them. For the owner of the state.
   *
   * @return 0 if it has; else the position up to which the file is sure to be written
   */
  public long scanMemory(long streamId, Segment segment, BlockScan scan) {
    Tail tail = tails.get(streamId);
    return tail == null ? segment.bytes() : tail.scan(scan, segment);
  }

  /** Shows a scan the blocks in the file, as {@link SegmentFile#scan} does. Blocks. */
  public void scanFile(long streamId, Segment segment, BlockScan scan, long end)
      throws IOException {
    Path path = path(streamId, segment.firstOffset());
    if (shortening.get() > 0 && !Files.exists(path)) {
      flush();
    }
    try (SegmentFile file = SegmentFile.forReading(path)) {
      file.scan(scan, end, store.index(path));
    }
  }

  /** The next blocks do not follow those in memory. For the owner of the state; blocks. */
  public void forgetMemory() throws IOException {
    if (!tails.isEmpty()) {
      tails.clear();
      store.flush();
    }
  }

  /** Blocks until the files have all that was appended or deleted before. */
  public void flush() throws IOException {
    store.flush();
  }

  // ---- forcing

  /** Makes the next {@link #force} include a file. */
  public synchronized void onWritten(long streamId, long segment, boolean mayBeNew) {
    unforcedFiles.add(path(streamId, segment));
    if (mayBeNew) {
      Path streams = store.directory();
      unforcedDirectories.addAll(
          List.of(directoryOf(streamId), directory, streams, streams.resolve("..").normalize()));
    }
  }

  /** As {@link #flush}, and until all is on disk. A failure stops the node. */
  public void force() throws IOException {
    synchronized (forcing) {
      store.flush();
      forceAll(take(unforcedFiles), false);
      forceAll(take(unforcedDirectories), true);
    }
  }

  private synchronized List<Path> take(Set<Path> paths) {
    List<Path> taken = List.copyOf(paths);
    paths.clear();
    return taken;
  }

  private void forceAll(List<Path> paths, boolean areDirectories) throws IOException {
    for (Path path : paths) {
      try {
        if (areDirectories) {
          DurableFiles.forceDirectory(path);
        } else {
          DurableFiles.forceFile(path);
        }
      } catch (NoSuchFileException e) {
        // A committed entry has deleted it since.
      } catch (IOException e) {
        throw store.fail(e);
      }
    }
  }

  // ---- shortening

  /** Finds where a segment can be shortened. Blocks. */
  public Surplus.Split split(long streamId, Surplus surplus) throws IOException {
    flush();
    try (SegmentFile file =
        SegmentFile.forReading(path(streamId, surplus.segment().firstOffset()))) {
      return file.split(surplus);
    }
  }

  @Override
  public void copyRest(long streamId, Segment whole, Segment rest) {
    shortening.incrementAndGet();
    store.submit(
        () -> {
          writeRest(streamId, whole, rest);
          shortening.decrementAndGet();
        });
  }

  /**
   * A rest that exists stays: a replay of the log brings back only a part of the whole, or none.
   */
  private void writeRest(long streamId, Segment whole, Segment rest) throws IOException {
    Path source = path(streamId, whole.firstOffset());
    Path target = path(streamId, rest.firstOffset());
    if (!Files.exists(source) || Files.exists(target)) {
      return;
    }
    Path unfinished = directory.resolve(UNFINISHED);
    Files.deleteIfExists(unfinished);
    try (SegmentFile from = SegmentFile.forReading(source);
        SegmentFile to = SegmentFile.forWriting(unfinished)) {
      from.copyTo(to, whole.bytes() - rest.bytes(), whole.bytes());
      to.force();
    }
    Files.move(unfinished, target, StandardCopyOption.ATOMIC_MOVE);
    DurableFiles.forceDirectory(directoryOf(streamId));
  }

  // ---- deletion

  @Override
  public void delete(long streamId, long segment) {
    discard(path(streamId, segment));
  }

  @Override
  public void deleteStream(long streamId) {
    tails.remove(streamId);
    discard(directoryOf(streamId));
  }

  private synchronized void discard(Path path) {
    Action deletion =
        () -> {
          store.discard(path);
          forgetUnforced(path);
        };
    if (holds > 0) {
      heldDeletions.add(deletion);
    } else {
      store.submit(deletion);
    }
  }

  /** The next snapshot may be days away. The files of a directory follow it in the set's order. */
  private synchronized void forgetUnforced(Path deleted) {
    unforcedDirectories.remove(deleted);
    Iterator<Path> files = unforcedFiles.tailSet(deleted).iterator();
    while (files.hasNext() && files.next().startsWith(deleted)) {
      files.remove();
    }
  }

  /** Keeps all files until the result is run, once. */
  public synchronized Runnable holdDeletions() {
    holds++;
    return this::releaseDeletions;
  }

  private synchronized void releaseDeletions() {
    if (--holds == 0) {
      heldDeletions.forEach(store::submit);
      heldDeletions.clear();
    }
  }

  /**
   * Deletes all other files, before any later block is written. For the owner of the state.
   *
   * @param kept the segments of each stream
   * @param shortenable those of them that a later entry may have shortened. The files can be ahead
   *     of a list, and no replay could write the rest of a segment again
   * @return false if deletions are held, and it has done nothing
   */
  public synchronized boolean keepOnly(
      Map<Long, List<Segment>> kept, Map<Long, List<Segment>> shortenable) {
    if (holds == 0) {
      store.submit(() -> discardOthers(kept, shortenable));
    }
    return holds == 0;
  }

  private void discardOthers(Map<Long, List<Segment>> kept, Map<Long, List<Segment>> shortenable)
      throws IOException {
    Map<Path, Long> streams = new HashMap<>();
    kept.keySet().forEach(id -> streams.put(directoryOf(id), id));
    for (Path stream : DurableFiles.list(directory)) {
      Long id = streams.get(stream);
      if (id == null) {
        store.discard(stream);
        continue;
      }
      List<Segment> segments = kept.getOrDefault(id, List.of());
      Set<Path> files =
          segments.stream()
              .map(segment -> path(id, segment.firstOffset()))
              .collect(Collectors.toSet());
      NavigableMap<Long, Long> ends = new TreeMap<>();
      for (Segment segment : shortenable.getOrDefault(id, List.of())) {
        ends.put(segment.firstOffset(), segment.nextOffset());
      }
      for (Path file : DurableFiles.list(stream)) {
        if (!files.contains(file) && !beginsInside(file, ends)) {
          store.discard(file);
        }
      }
    }
  }

  /**
   * @param ends the next offsets of segments, by their first ones
   */
  private static boolean beginsInside(Path file, NavigableMap<Long, Long> ends) {
    String name = String.valueOf(file.getFileName());
    long offset = name.matches("\\d{1,18}") ? Long.parseLong(name) : -1;
    Map.Entry<Long, Long> before = ends.lowerEntry(offset);
    return before != null && offset < before.getValue();
  }

  /** The replica is removed. */
  public void deleteAll() {
    store.submit(() -> store.discard(directory));
  }
}
