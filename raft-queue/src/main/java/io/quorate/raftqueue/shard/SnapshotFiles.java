package io.quorate.raftqueue.shard;

import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.storage.MessageStore;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.raft.RaftGroup;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot files of a replica: decides when a snapshot is due, writes it in the background and
 * reads it.
 *
 * <p>Invariants: a captured snapshot is always closed. A state that is being read counts against
 * the node's budget from its first message.
 */
final class SnapshotFiles {

  /** Maximum bytes of page files that only snapshots use, in multiples of the minimum log bytes. */
  private static final int MAX_SNAPSHOT_ONLY_FACTOR = 4;

  private static final int BUFFER_BYTES = 1 << 16;

  private final Executor writer;
  private final ReplicaStreams streams;
  private final long minLogBytes;

  /** Size of the last snapshot, without its page files. */
  private volatile long lastBytes;

  // The indexes of the last two snapshots that were written.
  private volatile long lastIndex = -1;
  private volatile long previousIndex = -1;

  private final AtomicLong written = new AtomicLong();

  /** The index for which {@link #needsEntry} was true last. */
  private long outdatedIndex = -1;

  /** Until so many snapshots are written, earlier ones may keep files that nobody has counted. */
  private long neededUpTo;

  /**
   * @param minLogBytes minimum bytes of log entries between two snapshots
   */
  SnapshotFiles(Executor writer, ReplicaStreams streams, long minLogBytes) {
    this.streams = streams;
    this.writer = writer;
    this.minLogBytes = minLogBytes;
  }

  /**
   * Whether the log has outgrown the last snapshot, or many page files remain only because of
   * earlier snapshots. Event loop only.
   */
  boolean isDue(RaftGroup group, Pages pages, long appliedIndex) {
    return group.bytesSinceSnapshot() > Math.max(minLogBytes, lastBytes)
        || group.hasLongLog()
        || (previousIndex != appliedIndex
            && pages.snapshotOnlyBytes()
                > Math.max(MAX_SNAPSHOT_ONLY_FACTOR * minLogBytes, pages.usedBytes() / 4));
  }

  /**
   * Whether a snapshot is due during a disk alarm. Blocked publishers add nothing to the log, so
   * {@link #isDue} could keep the files of removed messages, and with them the alarm, for ever. Two
   * snapshots are kept, so it takes two to free a file. Event loop only.
   *
   * @param roomBytes what the snapshot may write before it frees anything
   */
  boolean freesDisk(RaftGroup group, MessageStore store, long appliedIndex, long roomBytes) {
    Pages pages = store.pages();
    // A backlog that has only grown gains little, and a replica that sits out may need its log.
    boolean isWorthIt = mayKeepUnusedFiles(pages) || pages.usedBytes() <= minLogBytes;
    long writtenBytes = Math.min(store.residentBytes(), lastBytes + group.bytesSinceSnapshot());
    return previousIndex != appliedIndex && isWorthIt && writtenBytes <= roomBytes;
  }

  /**
   * True once for an index whose snapshot keeps files that were compacted after it. Only a snapshot
   * of a later entry can replace it, and blocked publishers add none. Event loop only.
   */
  boolean needsEntry(Pages pages, long appliedIndex) {
    if (previousIndex != appliedIndex
        || outdatedIndex == appliedIndex
        || !mayKeepUnusedFiles(pages)) {
      return false;
    }
    outdatedIndex = appliedIndex;
    distrustCount();
    return true;
  }

  private boolean mayKeepUnusedFiles(Pages pages) {
    return pages.snapshotOnlyBytes() > 0 || written.get() < neededUpTo;
  }

  /**
   * {@link Pages#snapshotOnlyBytes} begins at zero after a restart, and takes each snapshot for one
   * that replaces another, which that of a backup does not. Event loop only.
   */
  void distrustCount() {
    neededUpTo = written.get() + 2;
  }

  /**
   * Writes a snapshot in the background. Any thread.
   *
   * @param done completes with the index of the last entry in it
   * @param onNotForced a page file could not be forced to disk: the state is no longer reliable; on
   *     the writer's thread
   */
  void write(
      ShardSnapshot snapshot,
      Path file,
      Path attachments,
      CompletableFuture<Long> done,
      Consumer<Throwable> onNotForced) {
    try {
      writer.execute(() -> writeNow(snapshot, file, attachments, done, onNotForced));
    } catch (RejectedExecutionException e) { // the node stops
      snapshot.close();
      done.completeExceptionally(e);
    }
  }

  private void writeNow(
      ShardSnapshot snapshot,
      Path file,
      Path attachments,
      CompletableFuture<Long> done,
      Consumer<Throwable> onNotForced) {
    try (snapshot) {
      try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file), BUFFER_BYTES)) {
        snapshot.write(out);
      }
      lastBytes = Files.size(file);
      snapshot.attach(attachments.toString());
      streams.force();
    } catch (Pages.NotForcedException e) {
      done.completeExceptionally(e);
      onNotForced.accept(e);
      return;
    } catch (IOException | RuntimeException | Error e) {
      done.completeExceptionally(e);
      return;
    }
    written.incrementAndGet();
    previousIndex = lastIndex;
    lastIndex = snapshot.appliedIndex();
    done.complete(snapshot.appliedIndex());
  }

  /**
   * Reads a snapshot on the caller's thread. Closes the pages if it fails.
   *
   * @param file null for an empty state
   * @param pages of the new state
   */
  ShardState read(@Nullable Path file, Pages pages, ShardPaging.Restore restore)
      throws IOException {
    if (file == null) {
      return new ShardState(pages, streams.segments());
    }
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES)) {
      lastBytes = Files.size(file);
      return ShardSnapshot.read(in, pages, streams.segments(), restore::onRecord);
    } catch (IOException | RuntimeException e) {
      restore.end();
      pages.close();
      throw e;
    }
  }
}
