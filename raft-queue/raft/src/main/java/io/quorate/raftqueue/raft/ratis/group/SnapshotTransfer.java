package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.raft.ratis.peers.RaftIdentity;
import io.quorate.raftqueue.raft.ratis.storage.GroupSnapshot;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import io.quorate.raftqueue.raft.ratis.stream.LeaderStream;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.RateLimiter;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a snapshot to a follower in chunks. Each chunk is sent after the follower has installed the
 * previous one. One thread calls {@link #run}, another one passes the replies.
 */
final class SnapshotTransfer {

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotTransfer.class);

  /** Timeout of each chunk. The last reply is sent after the snapshot is forced to disk. */
  private static final int REPLY_TIMEOUT_S = 120;

  private sealed interface Event {}

  private record Reply(InstallSnapshotReplyProto reply) implements Event {}

  private record StreamEnd(IOException cause) implements Event {}

  private final StreamLogAppender appender;
  private final RaftIdentity identity;
  private final GroupSnapshot snapshot;
  private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
  private final long startNanos = System.nanoTime();
  private final RateLimiter rate;
  private final BooleanSupplier isUrgent;

  /** Written by the appender's thread only. */
  private volatile long sentBytes;

  /**
   * @param maxRate in bytes per second
   * @param isUrgent whether the rate no longer applies
   */
  SnapshotTransfer(
      StreamLogAppender appender,
      RaftIdentity identity,
      GroupSnapshot snapshot,
      int maxRate,
      BooleanSupplier isUrgent) {
    this.isUrgent = isUrgent;
    this.appender = appender;
    this.identity = identity;
    this.rate = RateLimiter.create(maxRate);
    this.snapshot = snapshot;
  }

  /**
   * Sends the snapshot and waits until the follower has installed it.
   *
   * @param withFiles false if the follower has copied the snapshot
   * @throws IOException if the stream ends or the follower does not reply
   */
  void run(LeaderStream stream, boolean withFiles) throws IOException, InterruptedException {
    FollowerInfo follower = appender.getFollower();
    for (InstallSnapshotRequestProto chunk : withFiles ? allChunks() : List.of(emptyChunk())) {
      if (!appender.isRunning()) {
        return;
      }
      int bytes =
          chunk.getSnapshotChunk().getFileChunksList().stream()
              .mapToInt(file -> file.getData().size())
              .sum();
      if (!isUrgent.getAsBoolean()) {
        rate.acquire(Math.max(1, bytes));
      }
      follower.updateLastRpcSendTime(false);
      stream.send(
          chunk.toBuilder()
              .setServerRequest(identity.withClusterId(chunk.getServerRequest()))
              .build());
      sentBytes += bytes;
      if (!handle(awaitReply())) {
        return;
      }
    }
    follower.setSnapshotIndex(snapshot.getIndex());
    follower.setAttemptedToInstallSnapshot();
    LOG.info("{}: snapshot {} is installed", appender, snapshot.getTermIndex());
  }

  private Iterable<InstallSnapshotRequestProto> allChunks() {
    LOG.info("{}: sends snapshot {}", appender, snapshot.getTermIndex());
    return appender.newInstallSnapshotRequests(UUID.randomUUID().toString(), snapshot);
  }

  /** Ratis's own requests always have a part of a file. */
  private InstallSnapshotRequestProto emptyChunk() {
    RaftServer.Division leader = appender.getServer();
    long term = leader.getInfo().getCurrentTerm();
    RaftConfiguration members = leader.getRaftConf();
    return InstallSnapshotRequestProto.newBuilder()
        .setServerRequest(appender.header())
        .setLeaderTerm(term)
        .setLastRaftConfigurationLogEntryProto(
            LogProtoUtils.toLogEntryProto(members, null, members.getLogEntryIndex()))
        .setSnapshotChunk(
            InstallSnapshotRequestProto.SnapshotChunkProto.newBuilder()
                .setRequestId(UUID.randomUUID().toString())
                .setTermIndex(snapshot.getTermIndex().toProto())
                .setDone(true))
        .build();
  }

  private InstallSnapshotReplyProto awaitReply() throws IOException, InterruptedException {
    Event event = events.poll(REPLY_TIMEOUT_S, TimeUnit.SECONDS);
    if (event instanceof Reply reply) {
      return reply.reply();
    }
    if (event instanceof StreamEnd end) {
      throw end.cause();
    }
    throw new IOException("no reply to a snapshot chunk within " + REPLY_TIMEOUT_S + " s");
  }

  /** Returns whether the next chunk is to be sent. */
  private boolean handle(InstallSnapshotReplyProto reply) throws IOException {
    FollowerInfo follower = appender.getFollower();
    switch (reply.getResult()) {
      case SUCCESS, IN_PROGRESS -> {
        return true;
      }
      case ALREADY_INSTALLED, SNAPSHOT_INSTALLED -> {
        // Ratis does not set the index in all of these replies.
        long index = Math.max(reply.getSnapshotIndex(), snapshot.getIndex());
        follower.setSnapshotIndex(index);
        follower.setAttemptedToInstallSnapshot();
        appender.getLeaderState().onFollowerCommitIndex(follower, index);
        return false;
      }
      case NOT_LEADER -> {
        appender.stepDownIfLater(reply.getTerm());
        return false;
      }
      case SNAPSHOT_UNAVAILABLE -> {
        follower.setAttemptedToInstallSnapshot();
        return false;
      }
      case CONF_MISMATCH, SNAPSHOT_EXPIRED, UNRECOGNIZED -> {}
    }
    throw new IOException("snapshot rejected by the follower: " + reply.getResult());
  }

  ClusterStatus.Copy progress() {
    return new ClusterStatus.Copy(
        Objects.requireNonNull(PeerIds.nodeOf(appender.getFollowerId())),
        sentBytes,
        snapshot.bytes(),
        TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos));
  }

  void onReply(InstallSnapshotReplyProto reply) {
    events.add(new Reply(reply));
  }

  void onEnd(IOException cause) {
    events.add(new StreamEnd(cause));
  }
}
