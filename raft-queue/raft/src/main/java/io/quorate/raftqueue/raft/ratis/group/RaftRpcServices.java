package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexReplyProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ratis's gRPC services with two changes.
 *
 * <ul>
 *   <li>Before a candidate requests votes, its vote for itself is durable and permitted by the
 *       {@code VoteGuard}.
 *   <li>Requests to other nodes use {@link VoteChannels}, since Ratis keeps the first address of a
 *       node.
 * </ul>
 */
public final class RaftRpcServices implements GrpcServices {
  private static final Logger LOG = LoggerFactory.getLogger(RaftRpcServices.class);
  private static final int CLOSE_TIMEOUT_MS = 500;

  /**
   * A request that fails within this time has used a connection to an earlier process of the other
   * node. It was not sent and can be repeated.
   */
  private static final int STALE_CHANNEL_MS = 250;

  private final GrpcServicesImpl delegate;
  private final GroupRegistry groups;
  private final VoteChannels channels;

  RaftRpcServices(GrpcServices delegate, GroupRegistry groups, VoteChannels channels) {
    this.delegate = (GrpcServicesImpl) delegate;
    this.groups = groups;
    this.channels = channels;
  }

  /** Asks another member whether it would vote for this replica. */
  public CompletableFuture<RequestVoteReplyProto> requestPreVote(RequestVoteRequestProto request) {
    return channels.requestVote(request);
  }

  @Override
  public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
    RatisGroup group = groups.find(request.getServerRequest().getRaftGroupId());
    if (group == null) {
      throw new IOException("this replica has been closed");
    }
    group.failedElection().onVoteRequest();
    try {
      RequestVoteReplyProto reply = group.voting().request(request, channels);
      // The other replica does not know this one as a member. Ratis would close this one, although
      // the other may be behind.
      return reply.getShouldShutdown() ? reply.toBuilder().setShouldShutdown(false).build() : reply;
    } finally {
      group.failedElection().onVoteRequestEnded();
    }
  }

  @Override
  public void addRaftPeers(Collection<RaftPeer> peers) {
    delegate.addRaftPeers(peers);
  }

  @Override
  public void addRaftPeers(RaftPeer... peers) {
    delegate.addRaftPeers(List.of(peers));
  }

  /**
   * Asks a follower to start an election, to transfer leadership to it. Never throws.
   *
   * <p>If the first request of a transfer throws, Ratis's leader never completes the transfer: it
   * refuses all proposals but continues to send heartbeats. If the request is refused, the transfer
   * ends after its timeout and the leader begins a new term.
   */
  @Override
  public StartLeaderElectionReplyProto startLeaderElection(
      StartLeaderElectionRequestProto request) {
    RatisGroup group = groups.find(request.getServerRequest().getRaftGroupId());
    if (group == null || !group.handoff().mayAsk(request.getLeaderLastEntry().getTerm())) {
      return refuse(request, new IOException("the transfer has ended"));
    }
    long startNanos = System.nanoTime();
    try {
      return channels.startElection(request).join();
    } catch (CompletionException e) {
      boolean isStaleChannel =
          Status.fromThrowable(e).getCode() == Status.Code.UNAVAILABLE
              && System.nanoTime() - startNanos < TimeUnit.MILLISECONDS.toNanos(STALE_CHANNEL_MS);
      return isStaleChannel ? retryStartElection(request) : refuse(request, e);
    } catch (RuntimeException e) {
      return refuse(request, e);
    }
  }

  private StartLeaderElectionReplyProto retryStartElection(
      StartLeaderElectionRequestProto request) {
    try {
      return channels.startElection(request).join();
    } catch (RuntimeException e) {
      return refuse(request, e);
    }
  }

  private static StartLeaderElectionReplyProto refuse(
      StartLeaderElectionRequestProto request, Exception failure) {
    RaftRpcRequestProto header = request.getServerRequest();
    LOG.info(
        "leadership transfer to {} failed: {}",
        RaftPeerId.valueOf(header.getReplyId()),
        failure.toString());
    return StartLeaderElectionReplyProto.newBuilder()
        .setServerReply(
            RaftRpcReplyProto.newBuilder()
                .setRequestorId(header.getRequestorId())
                .setReplyId(header.getReplyId())
                .setRaftGroupId(header.getRaftGroupId())
                .setCallId(header.getCallId())
                .setSuccess(false))
        .build();
  }

  @Override
  public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) {
    return delegate.appendEntries(request);
  }

  @Override
  public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) {
    return delegate.installSnapshot(request);
  }

  @Override
  public RaftServerAsynchronousProtocol async() {
    return new RaftServerAsynchronousProtocol() {
      @Override
      public CompletableFuture<AppendEntriesReplyProto> appendEntriesAsync(
          AppendEntriesRequestProto request) {
        throw new UnsupportedOperationException("appends go over a StreamLogAppender");
      }

      @Override
      public CompletableFuture<ReadIndexReplyProto> readIndexAsync(ReadIndexRequestProto request) {
        return channels.readIndex(request);
      }
    };
  }

  @Override
  public void handleException(RaftPeerId serverId, Exception e, boolean reconnect) {
    delegate.handleException(serverId, e, reconnect);
  }

  @Override
  public void notifyNotLeader(RaftGroupId groupId) {
    delegate.notifyNotLeader(groupId);
  }

  @Override
  public InetSocketAddress getInetSocketAddress() {
    return delegate.getInetSocketAddress();
  }

  @Override
  public InetSocketAddress getClientServerAddress() {
    return delegate.getClientServerAddress();
  }

  @Override
  public InetSocketAddress getAdminServerAddress() {
    return delegate.getAdminServerAddress();
  }

  @Override
  public RpcType getRpcType() {
    return delegate.getRpcType();
  }

  @Override
  public void start() throws IOException {
    delegate.start();
  }

  /**
   * Closes the port, and the connections to other nodes in the background: Ratis waits several
   * seconds for each node that does not reply.
   */
  @Override
  public void close() {
    Thread closer = DaemonThreads.of(this::closeDelegate, "raft-port-close");
    closer.start();
    try {
      closer.join(CLOSE_TIMEOUT_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void closeDelegate() {
    try {
      delegate.close();
    } catch (IOException | RuntimeException e) {
      LOG.warn("failed to close the Raft port cleanly: {}", e.toString());
    }
  }
}
