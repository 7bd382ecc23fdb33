package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.raft.SnapshotPrelude;
import io.quorate.raftqueue.raft.SnapshotPrelude.Progress;
import io.quorate.raftqueue.raft.ratis.stream.LeaderStream;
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

  private static final class Round {
    final LeaderStream connection;
    final long snapshotIndex;
    final SnapshotPrelude prelude;
    CompletableFuture<?> step = CompletableFuture.completedFuture(null);
    long stepNanos;
    volatile Progress progress = new Progress(false, 0, 0);

    Round(LeaderStream connection, long snapshotIndex, SnapshotPrelude prelude) {
      this.connection = connection;
      this.snapshotIndex = snapshotIndex;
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
   * @param wake makes the appender ask {@link #admits} again
   */
  SnapshotGate(RatisGroup group, int follower, Runnable wake) {
    this.group = group;
    this.follower = follower;
    this.wake = wake;
  }

  /** Returns whether the snapshot may be sent now. If not, it works towards that. */
  boolean admits(LeaderStream connection, long snapshotIndex) {
    long now = System.nanoTime();
    Round current = round;
    if (current == null
        || current.connection != connection
        || current.snapshotIndex != snapshotIndex
        || (current.step.isCompletedExceptionally() && now - current.stepNanos > RETRY_NANOS)) {
      SnapshotPrelude prelude = group.state().beginPrelude(follower);
      if (prelude == null) {
        return true;
      }
      startNanos = current == null ? now : startNanos;
      current = new Round(connection, snapshotIndex, prelude);
      round = current;
    }
    boolean canAdvance = current.step.isDone() && !current.step.isCompletedExceptionally();
    if (canAdvance && !current.progress.isDone()) {
      advance(current, now);
    }
    return current.progress.isDone();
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
      LOG.info("group {}: the copy to node {} begins again: {}", group.id(), follower, failure);
    }
  }

  /** The follower has got the snapshot, or is not to get one now. */
  void reset() {
    round = null;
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
