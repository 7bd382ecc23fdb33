package io.quorate.raftqueue.stream.disk;

import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.system.DurableFiles;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes the segment files of a node, in order, on one thread that ends when it is idle. Until a
 * snapshot the log has all blocks, so they wait in memory until there are many, or for a second,
 * and each file gets them in one write. They stay some seconds longer, for readers. Thread-safe.
 */
public final class SegmentStore implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentStore.class);

  /** Has the files that are being deleted: that takes long, and writes must not wait for it. */
  private static final String DELETED = "deleted";

  private static final int RECENT_TICKS = 5;

  /** Writing begins at this part of the limit. */
  private static final int BATCH_DIVISOR = 8;

  private static final long CLOSE_TIMEOUT_MS = 5_000;

  /** That of a full segment takes 11 KiB. */
  private static final int MAX_INDEXES = 512;

  private sealed interface Task {}

  /** A block in memory, and its place. */
  record Placed(DiskSegments.Tail tail, long segment, long position, Block block, long tick)
      implements Task {
    long heapBytes() {
      return (long) block.length() + BlockScan.BLOCK_OVERHEAD_BYTES;
    }
  }

  /** Runs on the writing thread, after all earlier writes. */
  non-sealed interface Action extends Task {
    void run() throws IOException;
  }

  private record Target(DiskSegments.Tail tail, long segment) {}

  private final Path directory;
  private final long maxUnwrittenBytes;
  private final long maxRecentBytes;
  private final Consumer<Throwable> onFailed;
  private final ExecutorService writer = DaemonThreads.onDemand("quorate-segments", 1);
  private final ExecutorService deleter = DaemonThreads.onDemand("quorate-segment-deletion", 1);
  private volatile long unwrittenBytes;
  private volatile long ticks;

  // Guarded by this.
  private List<Task> tasks = new ArrayList<>();
  private final ArrayDeque<Placed> recent = new ArrayDeque<>();
  private long recentBytes;
  private long submittedTasks;
  private long doneTasks;
  private boolean isScheduled;
  private @Nullable IOException end;

  /** Of the files that were read last, the least recent first; guarded by itself. */
  private final Map<Path, SegmentIndex> indexes = new LinkedHashMap<>(16, 0.75f, true);

  /** Of the writing thread. */
  private @Nullable ByteBuffer buffer;

  /**
   * @param directory created with the first block
   * @param maxUnwrittenBytes beyond it {@link DiskSegments#append} waits
   * @param maxRecentBytes of written blocks in memory
   * @param onFailed learns that a file cannot be written or forced: the node must stop
   */
  public SegmentStore(
      Path directory, long maxUnwrittenBytes, long maxRecentBytes, Consumer<Throwable> onFailed) {
    this.directory = directory;
    this.maxUnwrittenBytes = maxUnwrittenBytes;
    this.maxRecentBytes = maxRecentBytes;
    this.onFailed = onFailed;
    if (Files.exists(directory.resolve(DELETED))) {
      deleter.execute(this::finishDeletions);
    }
  }

  /** The files of a shard. */
  public DiskSegments open(int shard) {
    return new DiskSegments(this, directory.resolve(Integer.toString(shard)));
  }

  /** The shards that have files. */
  public List<Integer> storedShards() throws IOException {
    return DurableFiles.list(directory).stream()
        .map(path -> path.getFileName().toString())
        .filter(name -> name.matches("\\d{1,9}"))
        .map(Integer::valueOf)
        .toList();
  }

  Path directory() {
    return directory;
  }

  SegmentIndex index(Path file) {
    synchronized (indexes) {
      SegmentIndex index = indexes.computeIfAbsent(file, any -> new SegmentIndex());
      if (indexes.size() > MAX_INDEXES) {
        indexes.remove(indexes.keySet().iterator().next());
      }
      return index;
    }
  }

  /** Bytes of the blocks in memory. */
  public synchronized long heapBytes() {
    return unwrittenBytes + recentBytes;
  }

  /** To be called every second. */
  public synchronized void tick() {
    ticks++;
    forgetOld();
    if (!tasks.isEmpty()) {
      schedule();
    }
  }

  // ---- submitting

  synchronized void append(DiskSegments.Tail tail, long segment, long position, Block block) {
    // One entry can fan out to more than the heap holds, so apply itself has to wait at last.
    awaitUnwritten(maxUnwrittenBytes);
    if (end != null) {
      return;
    }
    Placed placed = new Placed(tail, segment, position, block, ticks);
    tail.add(placed);
    tasks.add(placed);
    submittedTasks++;
    unwrittenBytes += placed.heapBytes();
    if (unwrittenBytes >= maxUnwrittenBytes / BATCH_DIVISOR) {
      schedule();
    }
  }

  /** Blocks while more than half of the limit is unwritten. */
  public void awaitRoom() {
    if (unwrittenBytes > maxUnwrittenBytes / 2) {
      awaitUnwritten(maxUnwrittenBytes / 2);
    }
  }

  private synchronized void awaitUnwritten(long bytes) {
    try {
      while (unwrittenBytes > bytes && end == null) {
        schedule();
        wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  synchronized void submit(Action action) {
    if (end == null) {
      tasks.add(action);
      submittedTasks++;
      schedule();
    }
  }

  /** Blocks until all that was submitted before is done. */
  synchronized void flush() throws IOException {
    long wanted = submittedTasks;
    try {
      while (doneTasks < wanted && end == null) {
        schedule();
        wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted while segments were written", e);
    }
    if (end != null) {
      throw new IOException(end.getMessage(), end);
    }
  }

  private void schedule() {
    if (!isScheduled && end == null) {
      isScheduled = true;
      writer.execute(this::runTasks);
    }
  }

  // ---- the writing thread

  private void runTasks() {
    List<Task> batch;
    synchronized (this) {
      batch = tasks;
      tasks = new ArrayList<>();
      isScheduled = false;
    }
    try {
      Map<Target, List<Placed>> writes = new LinkedHashMap<>();
      for (Task task : batch) {
        if (task instanceof Placed placed) {
          Target target = new Target(placed.tail(), placed.segment());
          writes.computeIfAbsent(target, any -> new ArrayList<>()).add(placed);
        } else {
          write(writes);
          ((Action) task).run();
        }
      }
      write(writes);
      onDone(batch);
    } catch (IOException | RuntimeException | Error e) {
      fail(e);
    }
  }

  private void write(Map<Target, List<Placed>> writes) throws IOException {
    for (List<Placed> blocks : writes.values()) {
      if (buffer == null) {
        buffer = ByteBuffer.allocateDirect(SegmentFile.TRANSFER_BYTES);
      }
      blocks.get(0).tail().write(blocks, buffer);
    }
    writes.clear();
  }

  private synchronized void onDone(List<Task> batch) {
    for (Task task : batch) {
      if (task instanceof Placed placed) {
        unwrittenBytes -= placed.heapBytes();
        recentBytes += placed.heapBytes();
        recent.add(placed);
      }
    }
    doneTasks += batch.size();
    forgetOld();
    notifyAll();
  }

  private void forgetOld() {
    while (!recent.isEmpty()
        && (recentBytes > maxRecentBytes || recent.getFirst().tick() + RECENT_TICKS < ticks)) {
      Placed oldest = recent.removeFirst();
      recentBytes -= oldest.heapBytes();
      oldest.tail().remove(oldest);
    }
  }

  /** Takes a file or a directory away at once, and frees its space soon. */
  void discard(Path path) throws IOException {
    if (Files.exists(path)) {
      Path moved =
          Files.createDirectories(directory.resolve(DELETED)).resolve(UUID.randomUUID().toString());
      Files.move(path, moved, StandardCopyOption.ATOMIC_MOVE);
      deleter.execute(() -> deleteNow(moved));
      synchronized (indexes) {
        indexes.keySet().removeIf(file -> file.startsWith(path));
      }
    }
  }

  private void finishDeletions() {
    try {
      DurableFiles.list(directory.resolve(DELETED)).forEach(SegmentStore::deleteNow);
    } catch (IOException e) {
      LOG.warn("cannot list {}: {}", directory.resolve(DELETED), e.toString());
    }
  }

  private static void deleteNow(Path path) {
    try {
      DurableFiles.delete(path);
    } catch (IOException e) {
      LOG.warn("cannot delete {}: {}", path, e.toString());
    }
  }

  // ---- the end

  /** Nobody knows any more what is on disk: no snapshot counts from now on. */
  public IOException fail(Throwable cause) {
    IOException failure =
        new IOException("cannot write the streams in " + directory + ": " + cause, cause);
    if (endWith(failure)) {
      onFailed.accept(failure);
    }
    return failure;
  }

  private synchronized boolean endWith(IOException reason) {
    if (end != null) {
      return false;
    }
    end = reason;
    tasks.clear();
    notifyAll();
    return true;
  }

  /** Drops the unwritten blocks, which the next start finds in the log. */
  @Override
  public void close() {
    endWith(new IOException("the node stops"));
    for (ExecutorService threads : List.of(writer, deleter)) {
      threads.shutdown();
      if (DaemonThreads.isRunningAfter(threads, CLOSE_TIMEOUT_MS)) {
        LOG.warn("segment files are still being changed after {} ms", CLOSE_TIMEOUT_MS);
      }
    }
  }
}
