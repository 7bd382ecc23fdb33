package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.raft.ratis.peers.RaftIdentity;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.raft.ratis.storage.GroupSnapshot;
import io.quorate.raftqueue.raft.ratis.stream.LeaderStream;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves a follower that needs entries which only a snapshot has. The follower first waits at the
 * {@link SnapshotGate}, then gets the {@link SnapshotTransfer}, and then needs the log since that
 * snapshot. The appender's thread sends; any thread may ask, and pass the events of the stream.
 */
final class SnapshotSender {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotSender.class);

  /** Entries behind the commit index up to which a follower has caught up: some 16 MiB of log. */
  private static final int CAUGHT_UP_ENTRIES = 64;

  /** Between two requests for a snapshot, since each captures the whole state. */
  private static final long SNAPSHOT_REQUEST_NANOS = TimeUnit.SECONDS.toNanos(15);

  private final StreamLogAppender appender;
  private final FollowerInfo follower;
  private final RatisGroup group;
  private final AppendReader reader;
  private final RatisConfig config;
  private final SnapshotGate gate;
  private volatile @Nullable SnapshotTransfer transfer;

  /** Whether the follower needs the log since the snapshot that it received. */
  private volatile boolean needsLog;

  /** The appender's own thread only. */
  private long snapshotRequestNanos = System.nanoTime() - SNAPSHOT_REQUEST_NANOS;

  SnapshotSender(
      StreamLogAppender appender, RatisGroup group, AppendReader reader, RatisConfig config) {
    this.appender = appender;
    this.follower = appender.getFollower();
    this.group = group;
    this.reader = reader;
    this.config = config;
    this.gate = new SnapshotGate(group, appender.node(), appender::triggerHeartbeat);
  }

  /** Sends a snapshot if the gate allows it, and else a heartbeat. */
  void send(LeaderStream current, GroupSnapshot snapshot) throws IOException, InterruptedException {
    SnapshotGate.Verdict verdict = gate.judge(current, snapshot);
    switch (verdict) {
      case WAIT, WAIT_AFTER_FAILURE -> {
        needsLog = true;
        appender.sendAppend(current, true);
        if (verdict == SnapshotGate.Verdict.WAIT_AFTER_FAILURE) {
          replaceDamagedSnapshot();
        }
      }
      case SEND_FILES, INSTALL_COPY -> {
        if (appender.isNamingFloor()) {
          appender.sendAppend(current, true);
        }
        runTransfer(current, snapshot, verdict == SnapshotGate.Verdict.SEND_FILES);
      }
    }
  }

  private void runTransfer(LeaderStream current, GroupSnapshot snapshot, boolean withFiles)
      throws IOException, InterruptedException {
    SnapshotTransfer started =
        new SnapshotTransfer(
            appender,
            new RaftIdentity(config),
            snapshot,
            config.limits().snapshotRate(),
            group::isCopyUrgent);
    transfer = started;
    needsLog = true;
    try {
      started.run(current, withFiles);
    } catch (IOException | IllegalStateException e) { // Ratis wraps a failure to read
      replaceDamagedSnapshot();
      throw e;
    } finally {
      transfer = null;
      gate.reset();
    }
  }

  /** Only the follower compares the digest, and it would refuse the same file again and again. */
  private void replaceDamagedSnapshot() {
    GroupSnapshot latest = group.machine().getLatestSnapshot();
    if (latest == null || !appender.isRunning() || !mayRequestSnapshot()) {
      return;
    }
    if (latest.isIntact()) {
      snapshotRequestNanos = System.nanoTime(); // the check reads the whole file
    } else {
      LOG.warn(
          "{}: cannot verify {}, taking a new snapshot. Check the disk", appender, latest.file());
      requestSnapshot();
    }
  }

  /** The follower is to get no snapshot now, possibly because none has the entry that it needs. */
  void onNoneToSend() {
    gate.reset();
    if (needsNewSnapshot() && mayRequestSnapshot()) {
      requestSnapshot();
    }
  }

  /** Returns the latest snapshot if it covers an entry, else null. */
  @Nullable SnapshotInfo latestWith(long index) {
    SnapshotInfo latest = group.machine().getLatestSnapshot();
    return latest != null && latest.getIndex() >= index ? latest : null;
  }

  /** Returns whether only the state has the entry that the follower needs next. */
  private boolean needsNewSnapshot() {
    long next = follower.getNextIndex();
    return reader.isUnreadable(next)
        && latestWith(next) == null
        && group.machine().updaterIndex() >= next;
  }

  private boolean mayRequestSnapshot() {
    return System.nanoTime() - snapshotRequestNanos >= SNAPSHOT_REQUEST_NANOS;
  }

  private void requestSnapshot() {
    snapshotRequestNanos = System.nanoTime();
    needsLog = false; // no snapshot is taken while a follower needs the log
    group.takeSnapshot();
  }

  /** See {@link SnapshotGate#reset}. */
  void reset() {
    gate.reset();
  }

  boolean isWaiting() {
    return gate.isHolding();
  }

  /** Returns whether the follower has yet to catch up with the log since its snapshot. */
  boolean needsLog() {
    if (transfer == null
        && !gate.isHolding()
        && follower.getMatchIndex() + CAUGHT_UP_ENTRIES
            >= appender.getRaftLog().getLastCommittedIndex()) {
      needsLog = false;
    }
    return needsLog;
  }

  /** The snapshot that the follower is getting; null for none. */
  ClusterStatus.@Nullable Copy copy() {
    SnapshotTransfer current = transfer;
    return current == null || gate.isCopyFetched() ? gate.progress() : current.progress();
  }

  void onReply(InstallSnapshotReplyProto reply) {
    SnapshotTransfer current = transfer;
    if (current != null) {
      current.onReply(reply);
    }
  }

  void onEnd(IOException cause) {
    SnapshotTransfer current = transfer;
    if (current != null) {
      current.onEnd(cause);
    }
  }
}
