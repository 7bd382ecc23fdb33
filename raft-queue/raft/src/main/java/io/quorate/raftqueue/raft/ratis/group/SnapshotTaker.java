package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.raft.SnapshotAbandonedException;
import io.quorate.raftqueue.raft.ratis.apply.LogCache;
import io.quorate.raftqueue.raft.ratis.internals.RatisCalls;
import io.quorate.raftqueue.raft.ratis.storage.GroupSnapshot;
import io.quorate.raftqueue.raft.ratis.storage.SnapshotStore;
import io.quorate.raftqueue.raft.ratis.storage.SpareSegments;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.protocol.exceptions.TimeoutIOException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.function.CheckedRunnable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the snapshots of a group in the background. The state writes the snapshot, this class makes
 * it durable, and then Ratis is notified. So Ratis's thread that applies entries never waits for
 * the disk. Thread-safe.
 */
final class SnapshotTaker {
  private enum Purpose {
    SHORTEN_LOG,
    FREE_SNAPSHOTS,
    FREE_SNAPSHOTS_AND_SPARES
  }

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotTaker.class);
  private static final long PUBLISH_TIMEOUT_MS = 60_000;

  /** Minimum time between a failure and the next attempt: each attempt captures the whole state. */
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(15);

  /**
   * Maximum log since the last snapshot that is kept for a follower that catches up. With a new
   * snapshot it would have to start again, under steady load for ever.
   */
  static final long MAX_LOG_FOR_FOLLOWER = 4L << 30;

  /** Their records take about a quarter of the heap. */
  static final long MAX_ENTRIES_FOR_FOLLOWER = 16 * LogCache.SNAPSHOT_ENTRIES;

  private static final int UPDATER_CHECK_MS = 2;

  /** An erasure waits so long for a follower that catches up, whose copy it would interrupt. */
  private static final long ERASURE_WAIT_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final RatisGroup group;
  private final RaftServer server;
  private final GroupStateMachine machine;
  private final SnapshotStore snapshots;
  private final ScheduledExecutorService background;
  private final LogPurger purger;
  private final AtomicBoolean inProgress = new AtomicBoolean();

  /** Of the snapshot in progress; true if it has become the latest. */
  private volatile CompletableFuture<Boolean> result = new CompletableFuture<>();

  private volatile Purpose purpose = Purpose.SHORTEN_LOG;

  /** Time of the last failure; 0 without one. */
  private volatile long failedNanos;

  /** When the present erasure was first asked for; 0 without one. */
  private final AtomicLong erasureWantedNanos = new AtomicLong();

  SnapshotTaker(
      RatisGroup group,
      RaftServer server,
      GroupStateMachine machine,
      SnapshotStore snapshots,
      ScheduledExecutorService background) {
    this.group = group;
    this.server = server;
    this.machine = machine;
    this.snapshots = snapshots;
    this.background = background;
    this.purger = new LogPurger(group, machine, background);
    purger.schedule();
  }

  /** Starts a snapshot, unless one is in progress or has failed recently. Does not block. */
  void take(RaftServer.Division division) {
    if (!mustKeepLog()) {
      begin(division, Purpose.SHORTEN_LOG);
    }
  }

  /** See {@link io.quorate.raftqueue.raft.RaftGroup#freeDiskSpace}. */
  CompletableFuture<Boolean> freeDiskSpace(
      RaftServer.Division division, long freedBytes, boolean withSpares) {
    GroupSnapshot latest = snapshots.getLatestSnapshot();
    // A copy begins again with each snapshot. That pays if the state has shrunk a lot.
    boolean hasShrunk =
        latest != null && freedBytes > Math.max(latest.bytes() / 4, group.bytesSinceSnapshot());
    return snapshots.isAnyBeingSent()
            || group.installer().isRestoring()
            || (mustKeepLog() && !hasShrunk)
        ? CompletableFuture.completedFuture(false)
        : begin(division, withSpares ? Purpose.FREE_SNAPSHOTS_AND_SPARES : Purpose.FREE_SNAPSHOTS);
  }

  LogPurger purger() {
    return purger;
  }

  /** See {@link io.quorate.raftqueue.raft.RaftGroup#eraseUpTo}. */
  CompletableFuture<Boolean> eraseUpTo(RaftServer.Division division, long index) {
    long nowNanos = System.nanoTime();
    long wantedNanos = erasureWantedNanos.updateAndGet(first -> first == 0 ? nowNanos : first);
    if (snapshots.isAnyBeingSent()
        || group.installer().isRestoring()
        || (mustKeepLog() && nowNanos - wantedNanos < ERASURE_WAIT_NANOS)) {
      return CompletableFuture.completedFuture(false);
    }
    return begin(division, Purpose.FREE_SNAPSHOTS)
        .thenCompose(
            isTaken ->
                isTaken
                    ? purger.purgeUpTo(index).thenApplyAsync(purged -> endErasure(), background)
                    : CompletableFuture.completedFuture(false))
        .exceptionally(
            failure -> {
              if (group.isStarted()) {
                LOG.warn(
                    "{}: cannot erase the log, trying again: {}",
                    ClusterStatus.Group.name(group.id()),
                    RefusedException.cause(failure).toString());
              }
              return false;
            });
  }

  private boolean endErasure() {
    erasureWantedNanos.set(0);
    try {
      return snapshots.eraseAllButLatest();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private CompletableFuture<Boolean> begin(RaftServer.Division division, Purpose wanted) {
    boolean hasFailedRecently = failedNanos != 0 && System.nanoTime() - failedNanos < RETRY_NANOS;
    boolean isReady = division.getInfo().getLifeCycleState().isRunning(); // else Ratis refuses it
    if (!isReady || hasFailedRecently || !inProgress.compareAndSet(false, true)) {
      return CompletableFuture.completedFuture(false);
    }
    CompletableFuture<Boolean> begun = new CompletableFuture<>();
    result = begun;
    purpose = wanted;
    background.execute(() -> write(division));
    return begun;
  }

  /** Whether the copy to a follower must hurry, to end while this log can still be kept for it. */
  static boolean isCopyUrgent(long logBytes, long logEntries) {
    return logBytes >= MAX_LOG_FOR_FOLLOWER / 2 || logEntries >= MAX_ENTRIES_FOR_FOLLOWER / 2;
  }

  private boolean mustKeepLog() {
    long bytes = group.bytesSinceSnapshot();
    return group.followers().isAnyCatchingUp()
        && group.leaseValid()
        && bytes < MAX_LOG_FOR_FOLLOWER
        && group.entriesSinceSnapshot() < MAX_ENTRIES_FOR_FOLLOWER
        && group.usableBytes() > bytes;
  }

  private void write(RaftServer.Division division) {
    try {
      Path file = snapshots.newFile();
      Path attachments = snapshots.newAttachments();
      long appliedBytes = group.applier().passedBytes();
      group
          .writeSnapshot(file, attachments)
          .whenCompleteAsync(
              (index, failure) -> {
                if (failure != null) {
                  fail(failure);
                } else {
                  publish(division, file, attachments, index, appliedBytes);
                }
              },
              background);
    } catch (IOException | RuntimeException e) {
      fail(e);
    }
  }

  private void publish(
      RaftServer.Division division, Path file, Path attachments, long index, long appliedBytes) {
    if (machine.updaterIndex() < index) {
      // The purge must not remove entries that the updater has yet to read.
      group.wakeUpdater();
      group.runLater(
          () -> publish(division, file, attachments, index, appliedBytes), UPDATER_CHECK_MS);
      return;
    }
    try {
      GroupSnapshot latest = snapshots.getLatestSnapshot();
      if (latest != null && index == latest.getIndex()) {
        replace(latest.getTermIndex(), file, attachments);
      } else if (group
          .installer()
          .unlessOvertaken(index, () -> add(division, file, attachments, index))) {
        notifyRatis(appliedBytes, System.nanoTime());
      } else {
        end(false);
      }
    } catch (IOException | RuntimeException e) {
      fail(e);
    }
  }

  private void add(RaftServer.Division division, Path file, Path attachments, long index)
      throws IOException {
    TermIndex last = division.getRaftLog().getTermIndex(index);
    if (last == null) {
      throw new IOException("the log does not contain the snapshot's last entry " + index);
    }
    machine.checksum().appendTo(file, index);
    machine.setCompleted(snapshots.add(file, attachments, last));
  }

  /** No entry was applied since the latest snapshot, but the state may need fewer files. */
  private void replace(TermIndex last, Path file, Path attachments) throws IOException {
    CheckedRunnable<IOException> step =
        () -> {
          machine.checksum().appendTo(file, last.getIndex());
          snapshots.replaceAll(file, attachments, last);
        };
    end(!snapshots.isAnyBeingSent() && group.installer().unlessOvertaken(last.getIndex(), step));
  }

  private void notifyRatis(long appliedBytes, long firstNanos) {
    CompletableFuture<RaftClientReply> replied =
        RatisCalls.send(
            () ->
                server.snapshotManagementAsync(
                    SnapshotManagementRequest.newCreate(
                        group.calls().clientId(),
                        server.getId(),
                        group.groupId(),
                        group.calls().next(),
                        PUBLISH_TIMEOUT_MS,
                        1)));
    replied.whenComplete(
        (reply, failure) -> {
          if (failure == null && reply.isSuccess()) {
            purger.purge();
            group.recordSnapshot(appliedBytes);
            if (purpose == Purpose.SHORTEN_LOG) {
              end(true);
            } else {
              group.runLater(() -> end(true), 0); // the updater must not wait for the deletions
            }
          } else if (isEarlierTimeout(failure, System.nanoTime() - firstNanos)) {
            group.runLater(() -> notifyRatis(appliedBytes, firstNanos), 0);
          } else {
            fail(new IOException(RatisCalls.failureReason(reply, failure)));
          }
        });
  }

  /** Ratis never cancels the timer of a request, and that timer fails whichever request is open. */
  static boolean isEarlierTimeout(@Nullable Throwable failure, long waitedNanos) {
    return failure != null
        && RefusedException.cause(failure) instanceof TimeoutIOException
        && waitedNanos < TimeUnit.MILLISECONDS.toNanos(PUBLISH_TIMEOUT_MS);
  }

  private void fail(Throwable failure) {
    if (!(RefusedException.cause(failure) instanceof SnapshotAbandonedException)) {
      failedNanos = System.nanoTime();
      LOG.warn("{}: snapshot failed: {}", ClusterStatus.Group.name(group.id()), failure.toString());
    }
    end(false);
  }

  private void end(boolean isLatest) {
    CompletableFuture<Boolean> ended = result;
    try {
      if (!isLatest) {
        snapshots.deleteUnfinished();
      } else if (purpose != Purpose.SHORTEN_LOG) {
        snapshots.deleteAllButLatest();
        if (purpose == Purpose.FREE_SNAPSHOTS_AND_SPARES) {
          SpareSegments.clear(snapshots.logDirectory());
        }
      }
    } catch (IOException | UncheckedIOException e) {
      LOG.warn(
          "{}: cannot delete unused files: {}", ClusterStatus.Group.name(group.id()), e.toString());
    } finally {
      inProgress.set(false);
      ended.complete(isLatest);
    }
  }
}
