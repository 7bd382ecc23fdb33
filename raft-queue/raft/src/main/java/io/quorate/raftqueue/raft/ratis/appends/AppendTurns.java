package io.quorate.raftqueue.raft.ratis.appends;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.util.function.CheckedSupplier;

/**
 * Guards a follower's log against a leader that has opened a new stream. Thread-safe.
 *
 * <p>Another thread may still read the old stream, and Ratis's log throws if two threads append at
 * the same time. The leader also sends its unacknowledged entries again. Ratis acknowledges an
 * entry that it has in memory at once, although the entry may still wait for the disk.
 */
public final class AppendTurns {

  /**
   * Maximum time to wait for another stream's append. The waiting thread also reads the heartbeats
   * of other groups, so this must be shorter than an election timeout.
   */
  private static final long LOCK_TIMEOUT_MS = 100;

  /** Gives Ratis a request with entries. */
  public interface Append {
    CompletableFuture<AppendEntriesReplyProto> run() throws IOException;
  }

  /** Fair: with an unfair lock, one stream can keep another one from appending for too long. */
  private final ReentrantLock lock = new ReentrantLock(true);

  /** Completes when all appends so far are on the disk. */
  private volatile CompletableFuture<?> writes = CompletableFuture.completedFuture(null);

  /**
   * Returns the reply, once the disk has the entries. If it fails, the leader sends them again.
   *
   * @param forcedIndex of the log. It is too high while a truncation waits for the disk
   */
  public CompletableFuture<AppendEntriesReplyProto> append(LongSupplier forcedIndex, Append append)
      throws IOException {
    takeTurn();
    try {
      CompletableFuture<AppendEntriesReplyProto> replied = append.run();
      CompletableFuture<?> earlier = writes;
      if (!replied.isDone()) {
        writes = earlier.isDone() ? replied : CompletableFuture.allOf(earlier, replied);
      } else if (!earlier.isDone()) {
        return earlier.thenCompose(written -> requireForced(replied, forcedIndex));
      }
      return requireForced(replied, forcedIndex);
    } finally {
      lock.unlock();
    }
  }

  /**
   * No reply acknowledges an entry that is not forced. Ratis gives such a reply for entries from
   * this replica's own time as the leader, and for entries that replace forced ones.
   */
  private static CompletableFuture<AppendEntriesReplyProto> requireForced(
      CompletableFuture<AppendEntriesReplyProto> replied, LongSupplier forcedIndex) {
    return replied.thenApply(
        reply -> {
          if (reply.getResult() == AppendResult.SUCCESS
              && reply.getMatchIndex() > forcedIndex.getAsLong()) {
            throw new IllegalStateException("the entries still wait for the disk");
          }
          return reply;
        });
  }

  /** Returns whether the log's thread has handled all appends so far. */
  public boolean areWritten() {
    return writes.isDone();
  }

  /** Changes the log while no append does. */
  public <T> T betweenAppends(CheckedSupplier<T, IOException> change) throws IOException {
    lock.lock();
    try {
      return change.get();
    } finally {
      lock.unlock();
    }
  }

  private void takeTurn() throws IOException {
    try {
      if (!lock.tryLock(LOCK_TIMEOUT_MS, TimeUnit.MILLISECONDS)) {
        throw new IOException(
            "append of another stream not complete after " + LOCK_TIMEOUT_MS + " ms");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }
}
