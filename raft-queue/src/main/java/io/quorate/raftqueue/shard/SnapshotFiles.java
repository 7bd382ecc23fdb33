package io.quorate.raftqueue.shard;

import io.quorate.raftqueue.queue.ShardState;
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

  private static final int BUFFER_BYTES = 1 << 16;

  private final Executor writer;
  private final ReplicaStreams streams;
  private final long minLogBytes;

  /** Size of the last snapshot, without its page files. */
  private volatile long lastBytes;

  private volatile boolean hasOldFormat;

  /**
   * @param minLogBytes minimum bytes of log entries between two snapshots
   */
  SnapshotFiles(Executor writer, ReplicaStreams streams, long minLogBytes) {
    this.streams = streams;
    this.writer = writer;
    this.minLogBytes = minLogBytes;
  }

  /** Whether the log has outgrown the last snapshot. */
  boolean isDue(RaftGroup group) {
    return group.bytesSinceSnapshot() > Math.max(minLogBytes, lastBytes) || group.hasLongLog();
  }

  /**
   * Whether the last snapshot is from below level 4, so that a follower would get all its files.
   */
  boolean hasOldFormat() {
    return hasOldFormat;
  }

  long lastBytes() {
    return lastBytes;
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
      hasOldFormat = !snapshot.sharesRecords();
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
      ShardState state = ShardSnapshot.read(in, pages, streams.segments(), restore::onRecord);
      hasOldFormat = !state.store().sharesRecords();
      return state;
    } catch (IOException | RuntimeException e) {
      restore.end();
      pages.close();
      throw e;
    }
  }
}
