package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.raft.SnapshotPrelude;
import io.quorate.raftqueue.raft.SnapshotPrelude.Progress;
import io.quorate.raftqueue.raft.ratis.storage.GroupSnapshot;
import io.quorate.raftqueue.raft.ratis.stream.LeaderStream;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a snapshot back from one follower until its {@link SnapshotPrelude} is done. A round counts
 * for one snapshot, since a newer one lists more, and for one connection, since a follower that has
 * restarted may have another disk. The appender's thread drives it; any thread may ask about it.
 */
final class SnapshotGate {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotGate.class);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** What the appender does next. */
  enum Verdict {
    WAIT,
    /** As {@link #WAIT}. The cause of the failure may be a damaged snapshot. */
    WAIT_AFTER_FAILURE,
    SEND_FILES,
    /** The follower has the files: see {@link SnapshotPrelude#bringsSnapshot}. */
    INSTALL_COPY
  }

  private static final class Round {
    final LeaderStream connection;
    final GroupSnapshot snapshot;
    final SnapshotPrelude prelude;
    CompletableFuture<?> step = CompletableFuture.completedFuture(null);
    long stepNanos;
    volatile Progress progress = new Progress(false, 0, 0);

    Round(LeaderStream connection, GroupSnapshot snapshot, SnapshotPrelude prelude) {
      this.connection = connection;
      this.snapshot = snapshot;
      this.prelude = prelude;
    }
  }

  private final RatisGroup group;
  private final int follower;
  private final Runnable wake;
  private volatile @Nullable Round round;
  private volatile long startNanos;
  private volatile String loggedFailure = "";

  /**
   * @param wake makes the appender ask {@link #judge} again
   */
  SnapshotGate(RatisGroup group, int follower, Runnable wake) {
    this.group = group;
    this.follower = follower;
    this.wake = wake;
  }

  /** Returns whether the snapshot may be sent now. If not, it works towards that. */
  Verdict judge(LeaderStream connection, GroupSnapshot snapshot) {
    long now = System.nanoTime();
    Round current = round;
    if (current == null
        || current.connection != connection
        || current.snapshot != snapshot
        || (current.step.isCompletedExceptionally() && now - current.stepNanos > RETRY_NANOS)) {
      SnapshotPrelude prelude = beginPrelude(snapshot);
      if (prelude == null) {
        return Verdict.SEND_FILES;
      }
      if (current == null && prelude.bringsSnapshot()) {
        LOG.info(
            "{}: sends snapshot {}, as far as node {} lacks it",
            ClusterStatus.Group.name(group.id()),
            snapshot.getTermIndex(),
            follower);
      }
      startNanos = current == null ? now : startNanos;
      current = new Round(connection, snapshot, prelude);
      round = current;
    }
    boolean canAdvance = current.step.isDone() && !current.step.isCompletedExceptionally();
    if (canAdvance && !current.progress.isDone()) {
      advance(current, now);
    }
    if (current.progress.isDone()) {
      return current.prelude.bringsSnapshot() ? Verdict.INSTALL_COPY : Verdict.SEND_FILES;
    }
    return current.step.isCompletedExceptionally() ? Verdict.WAIT_AFTER_FAILURE : Verdict.WAIT;
  }

  private @Nullable SnapshotPrelude beginPrelude(GroupSnapshot snapshot) {
    try {
      return group
          .state()
          .beginPrelude(follower, group.machine().getStateMachineStorage().describe(snapshot));
    } catch (IOException e) {
      return isUrgent -> CompletableFuture.failedFuture(e);
    }
  }

  private void advance(Round current, long now) {
    group.sleep().use(); // the leases of a sleeping group tell nothing
    boolean isUrgent =
        group.isCopyUrgent()
            || !group.followers().canCommit(group.machine().division().getRaftConf(), now);
    current.stepNanos = now;
    current.step =
        current.prelude.advance(isUrgent).thenAccept(progress -> current.progress = progress);
    current.step.whenComplete(
        (done, failure) -> {
          if (failure == null) {
            wake.run();
          } else {
            logOnce(String.valueOf(RefusedException.cause(failure).getMessage()));
          }
        });
  }

  private void logOnce(String failure) {
    if (!failure.equals(loggedFailure)) {
      loggedFailure = failure;
      LOG.info(
          "{}: the copy to node {} begins again: {}",
          ClusterStatus.Group.name(group.id()),
          follower,
          failure);
    }
  }

  /** The follower has got the snapshot, or is not to get one now. */
  void reset() {
    round = null;
  }

  /** Returns whether the follower has fetched the snapshot, and has only to install it. */
  boolean isCopyFetched() {
    Round current = round;
    return current != null && current.progress.isDone() && current.prelude.bringsSnapshot();
  }

  boolean isHolding() {
    return round != null;
  }

  ClusterStatus.@Nullable Copy progress() {
    Round current = round;
    if (current == null) {
      return null;
    }
    Progress progress = current.progress;
    long elapsedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    return new ClusterStatus.Copy(
        follower, progress.copiedBytes(), progress.totalBytes(), elapsedMs);
  }
}
