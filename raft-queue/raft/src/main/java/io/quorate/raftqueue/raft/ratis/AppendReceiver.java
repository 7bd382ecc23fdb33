package io.quorate.raftqueue.raft.ratis;

import io.quorate.raftqueue.raft.election.Election;
import io.quorate.raftqueue.raft.ratis.group.GroupRegistry;
import io.quorate.raftqueue.raft.ratis.group.RatisGroup;
import io.quorate.raftqueue.raft.ratis.internals.ReplyExecutor;
import io.quorate.raftqueue.raft.ratis.lease.Promise;
import io.quorate.raftqueue.raft.ratis.peers.RaftIdentity;
import io.quorate.raftqueue.raft.ratis.stream.AppendService;
import io.quorate.raftqueue.thread.Activity;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/** Passes the requests of leaders to the replicas of this node. Thread-safe. */
public final class AppendReceiver implements AppendService {

  private static final Pattern REQUEST_ID = Pattern.compile("[0-9a-f-]{36}");

  private final GroupRegistry groups;
  private final RaftIdentity identity;

  private volatile @Nullable RaftServer server;

  public AppendReceiver(GroupRegistry groups, RaftIdentity identity) {
    this.groups = groups;
    this.identity = identity;
  }

  /** Called once, before the Raft port opens. */
  public void setServer(RaftServer raftServer) {
    server = raftServer;
  }

  private RaftServer server() throws IOException {
    RaftServer current = server;
    if (current == null) {
      throw new IOException("the node is starting");
    }
    return current;
  }

  @Override
  public CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
      throws IOException {
    RaftServer current = server();
    RatisGroup group = admitted(request.getServerRequest(), request.getLeaderTerm());
    if (group != null) {
      group.floor().onAppend(request);
      group.machine().onAppend(request);
      group.onAppend(request);
    }
    if (group == null || request.getEntriesCount() == 0) {
      return appendAndReply(current, request);
    }
    Activity.PROCESS.record();
    return group
        .appendTurns()
        .append(
            group.machine()::lastStoredIndex,
            () -> group.appends().append(request, passed -> appendAndReply(current, passed)))
        .thenCompose(reply -> afterRoom(group, request, reply));
  }

  private static CompletableFuture<AppendEntriesReplyProto> afterRoom(
      RatisGroup group, AppendEntriesRequestProto request, AppendEntriesReplyProto reply) {
    return reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS
        ? group
            .machine()
            .unapplied()
            .onAppended(reply.getMatchIndex(), request.getSerializedSize())
            .thenApply(room -> reply)
        : CompletableFuture.completedFuture(reply);
  }

  private static CompletableFuture<AppendEntriesReplyProto> appendAndReply(
      RaftServer server, AppendEntriesRequestProto request) throws IOException {
    ReplyExecutor.setCompletesAppends(true);
    try {
      return server.appendEntriesAsync(request);
    } finally {
      ReplyExecutor.setCompletesAppends(false);
    }
  }

  /**
   * Returns the group of a request; null if it is unknown.
   *
   * @throws IOException if the request is meant for another node; if the leader is gone for good,
   *     and its entries would replace later ones; or if the {@code Admission} refuses it
   */
  private @Nullable RatisGroup admitted(RaftRpcRequestProto header, long leaderTerm)
      throws IOException {
    String wrongReceiver = identity.findWrongReceiver(header);
    if (wrongReceiver != null) {
      throw new IOException(wrongReceiver);
    }
    if (groups.refuses(header)) {
      throw new IOException("the sender was removed from the cluster");
    }
    RatisGroup group = groups.find(header.getRaftGroupId());
    String refusal = group == null ? null : group.admission().ofLeader(leaderTerm);
    if (refusal != null) {
      throw new IOException(refusal);
    }
    return group;
  }

  @Override
  public @Nullable AppendEntriesReplyProto release(
      AppendEntriesRequestProto request, AppendEntriesReplyProto reply) {
    RatisGroup group =
        Promise.isMadeBy(reply) ? groups.find(reply.getServerReply().getRaftGroupId()) : null;
    if (group == null) {
      return reply;
    }
    int promiseMs = group.promiseFor(request);
    return group.voting().guard().mayAcknowledge(reply.getTerm(), promiseMs, System.nanoTime())
        ? group
            .floor()
            .describe(
                Promise.state(reply, promiseMs, group.election().state() == Election.State.NAPPING))
        : null;
  }

  @Override
  public InstallSnapshotReplyProto install(InstallSnapshotRequestProto request) throws IOException {
    // Ratis names a directory by it
    String id = request.getSnapshotChunk().getRequestId();
    if (request.hasSnapshotChunk() && !REQUEST_ID.matcher(id).matches()) {
      throw new IOException("invalid request of a snapshot: expected a UUID, got " + id);
    }
    RatisGroup group = admitted(request.getServerRequest(), request.getLeaderTerm());
    if (group == null) {
      throw new IOException("this node has no replica of the group");
    }
    if (request.getSnapshotChunk().getDone()
        && !request.getLastRaftConfigurationLogEntryProto().hasConfigurationEntry()) {
      throw new IOException("invalid last chunk of a snapshot: expected the members, got none");
    }
    group.onSnapshotChunk(request);
    InstallSnapshotReplyProto reply = group.installer().install(request);
    if (reply.getResult() == InstallSnapshotResult.SUCCESS) {
      group.machine().onSnapshotChunk(request);
    }
    return reply;
  }
}
