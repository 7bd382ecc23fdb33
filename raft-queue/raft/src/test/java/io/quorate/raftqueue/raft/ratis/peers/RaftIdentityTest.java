package io.quorate.raftqueue.raft.ratis.peers;

import static io.quorate.raftqueue.raft.ratis.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.raft.NotProposedException;
import io.quorate.raftqueue.raft.RequestGuard;
import io.quorate.raftqueue.raft.ratis.RatisNode;
import io.quorate.raftqueue.raft.ratis.TestCluster;
import io.quorate.raftqueue.raft.ratis.group.RatisGroup;
import io.quorate.raftqueue.raft.ratis.group.VoteChannels;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import io.quorate.raftqueue.raft.ratis.stream.AppendService;
import io.quorate.raftqueue.raft.ratis.stream.LeaderStream;
import io.quorate.raftqueue.raft.ratis.stream.StreamNegotiator;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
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
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The address of one node leads to another node. */
@Tag("raft")
class RaftIdentityTest {
  private static final String HOST = "127.0.0.1";

  @TempDir Path directory;

  @Test
  void aFollowerAtTheAddressOfAnAbsentNodeCountsOnce() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 5)) {
      cluster.ownLimits.put(2, TestCluster.NEVER_A_CANDIDATE);
      cluster.ownLimits.put(3, TestCluster.NEVER_A_CANDIDATE);
      TestCluster.Member leader = cluster.start(1);
      leader.node.addPeer(4, HOST, cluster.port(2));
      cluster.start(2);
      cluster.start(3);
      await(() -> cluster.tryPropose("three of five"));

      cluster.stop(3);
      assertCommitsNothing(leader);

      leader.node.addPeer(4, HOST, cluster.port(4));
      cluster.ownLimits.put(4, TestCluster.NEVER_A_CANDIDATE);
      cluster.start(3);
      cluster.start(4);
      await(() -> cluster.tryPropose("four of five"));
      await(() -> cluster.running.get(4).state().entries().contains("four of five"));
    }
  }

  @Test
  void theAcksOfAnEarlierReleaseForAnotherNodeDoNotCount() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3);
        UncheckingNode second = new UncheckingNode(2)) {
      cluster.ownLimits.put(2, TestCluster.NEVER_A_CANDIDATE);
      TestCluster.Member leader = cluster.start(1);
      leader.node.addPeer(3, HOST, second.port());
      cluster.start(2);
      await(() -> cluster.tryPropose("two of three"));
      await(() -> second.appends.get() > 0);

      cluster.stop(2);
      assertCommitsNothing(leader);
    }
  }

  private static void assertCommitsNothing(TestCluster.Member leader) {
    assertThatThrownBy(() -> leader.group().propose(new byte[1], null).get(30, TimeUnit.SECONDS))
        .hasCauseInstanceOf(NotProposedException.class);
    assertThat(leader.group().leaseValid()).isFalse();
  }

  @Test
  void theRepliesOfAnEarlierReleaseForAnotherNodeFailEachCall() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3);
        UncheckingNode second = new UncheckingNode(2);
        VoteChannels channels = channels(cluster, second.port())) {
      await(() -> isAnswered(channels, header(2)));
      assertCallsFail(channels, header(3), "wrong node: expected n3, got n2");
    }
  }

  @Test
  void aNodeRefusesEachRequestForAnotherNodeOrCluster() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3);
        VoteChannels channels = channels(cluster, cluster.port(2))) {
      RatisGroup receiver = (RatisGroup) cluster.start(2).group();
      await(() -> isAnswered(channels, header(2)));

      assertCallsFail(channels, header(3), "wrong node: expected n3, got n2");
      assertStreamsFail(cluster, header(3), "wrong node: expected n3, got n2");

      cluster.clusterIds.put(1, "two");
      assertCallsFail(channels, header(2), "expected the id one, got two");
      assertStreamsFail(cluster, header(2), "expected the id one, got two");
      assertThat(receiver.currentTerm()).as("no request has reached Ratis").isZero();

      cluster.clusterIds.put(1, ""); // a founder that has not received the catalog yet
      await(() -> isAnswered(channels, header(2)));
    }
  }

  @Test
  void aLeaderSendsTheIdOfItsClusterWithItsAppends() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 2)) {
      cluster.ownLimits.put(2, TestCluster.NEVER_A_CANDIDATE);
      cluster.startAll();
      await(() -> cluster.tryPropose("same cluster"));

      cluster.clusterIds.put(2, "two");
      assertCommitsNothing(cluster.running.get(1));
    }
  }

  /** The silent socket stands for the former address of a container. */
  @Test
  void requestsForVotesReachANodeThatHasReturnedElsewhere() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 2)) {
      cluster.ownLimits.put(2, TestCluster.NEVER_A_CANDIDATE);
      Socket silent;
      try (ServerSocket former =
          new ServerSocket(cluster.port(2), 1, InetAddress.getByName(HOST))) {
        former.setSoTimeout(30_000);
        cluster.start(1);
        silent = former.accept();
      }
      try (silent) {
        cluster.start(2);
        cluster.running.get(1).node.reachable(2, true);
        await(() -> cluster.tryPropose("elected"));
      }
    }
  }

  @Test
  void noChannelOpensAfterTheNodeHasStopped() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3);
        UncheckingNode second = new UncheckingNode(2)) {
      VoteChannels channels = channels(cluster, second.port());
      channels.close();
      assertCallsFail(channels, header(2), "this node is stopping");
    }
  }

  @Test
  void theGuardSeesEachKindOfRequestWithItsStamp() throws Exception {
    RequestGuard guard =
        new RequestGuard() {
          @Override
          public byte[] stamp(int receiver) {
            return new byte[] {(byte) receiver};
          }

          @Override
          public String findRefusal(int sender, byte[] stamp) {
            return "refused " + sender + " with " + Arrays.toString(stamp);
          }
        };
    PeerAddresses addresses = new PeerAddresses();
    try (TestCluster cluster = new TestCluster(directory, 3);
        RatisNode node = RatisNode.create(cluster.config(2).withGuard(guard), List.of(), Map.of());
        VoteChannels channels =
            new VoteChannels(
                addresses, new RaftIdentity(cluster.config(1).withGuard(guard)), null)) {
      node.start();
      addresses.put(2, HOST, cluster.port(2));
      assertStreamsFail(cluster, header(2), "refused 1 with []");
      assertCallsFail(channels, header(2), "refused 1 with [2]");
    }
  }

  /** Returns the channels of node 1, for which the nodes 2 and 3 have the same port. */
  private static VoteChannels channels(TestCluster cluster, int port) {
    PeerAddresses addresses = new PeerAddresses();
    addresses.put(2, HOST, port);
    addresses.put(3, HOST, port);
    return new VoteChannels(addresses, new RaftIdentity(cluster.config(1)), null);
  }

  /** Returns the header of a request from node 1. */
  private static RaftRpcRequestProto header(int to) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(PeerIds.peerId(1).toByteString())
        .setReplyId(PeerIds.peerId(to).toByteString())
        .setRaftGroupId(
            ProtoUtils.toRaftGroupIdProtoBuilder(RatisNode.groupId("test", TestCluster.GROUP)))
        .build();
  }

  private static RequestVoteRequestProto vote(RaftRpcRequestProto header, boolean isPreVote) {
    return RequestVoteRequestProto.newBuilder()
        .setServerRequest(header)
        .setCandidateTerm(7)
        .setPreVote(isPreVote)
        .build();
  }

  private static boolean isAnswered(VoteChannels channels, RaftRpcRequestProto header) {
    try {
      return channels.requestVote(vote(header, true)).join().hasServerReply();
    } catch (RuntimeException e) {
      return false;
    }
  }

  private static void assertCallsFail(
      VoteChannels channels, RaftRpcRequestProto header, String reason) {
    assertThatThrownBy(() -> channels.requestVote(vote(header, true)).join())
        .hasMessageContaining(reason);
    assertThatThrownBy(() -> channels.requestVote(vote(header, false)).join())
        .hasMessageContaining(reason);
    StartLeaderElectionRequestProto transfer =
        StartLeaderElectionRequestProto.newBuilder().setServerRequest(header).build();
    assertThatThrownBy(() -> channels.startElection(transfer).join()).hasMessageContaining(reason);
    ReadIndexRequestProto read =
        ReadIndexRequestProto.newBuilder().setServerRequest(header).build();
    assertThatThrownBy(() -> channels.readIndex(read).join()).hasMessageContaining(reason);
  }

  /** Sends an append and a chunk of a snapshot from node 1 to the port of node 2. */
  private static void assertStreamsFail(
      TestCluster cluster, RaftRpcRequestProto header, String reason) throws Exception {
    RaftRpcRequestProto sent = new RaftIdentity(cluster.config(1)).withClusterId(header);
    InetSocketAddress address = new InetSocketAddress(HOST, cluster.port(2));
    for (boolean isAppend : List.of(true, false)) {
      FirstEvent event = new FirstEvent();
      try (LeaderStream stream = LeaderStream.open(address, null, "replies", event)) {
        if (isAppend) {
          stream.send(
              AppendEntriesRequestProto.newBuilder()
                  .setServerRequest(sent)
                  .setLeaderTerm(7)
                  .build());
        } else {
          stream.send(
              InstallSnapshotRequestProto.newBuilder()
                  .setServerRequest(sent)
                  .setLeaderTerm(7)
                  .build());
        }
        assertThat(event.text.get(30, TimeUnit.SECONDS)).contains(reason);
      }
    }
  }

  private static final class FirstEvent implements LeaderStream.Listener {
    final CompletableFuture<String> text = new CompletableFuture<>();

    @Override
    public void onReply(LeaderStream stream, AppendEntriesReplyProto reply) {
      text.complete("a reply");
    }

    @Override
    public void onReply(LeaderStream stream, InstallSnapshotReplyProto reply) {
      text.complete("a reply");
    }

    @Override
    public void onEnd(LeaderStream stream, IOException cause) {
      text.complete(cause.toString());
    }
  }

  /** Accepts the requests for any node and signs with its own number, as release 0.1.0 does. */
  private static final class UncheckingNode
      extends RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase
      implements AppendService, AutoCloseable {
    final AtomicInteger appends = new AtomicInteger();
    private final int node;
    private final Server server;

    UncheckingNode(int node) throws IOException {
      this.node = node;
      this.server =
          new StreamNegotiator(this, 1 << 20, null, Map.of())
              .serve(NettyServerBuilder.forAddress(new InetSocketAddress(HOST, 0)))
              .addService(this)
              .build()
              .start();
    }

    int port() {
      return server.getPort();
    }

    private RaftRpcReplyProto success(RaftRpcRequestProto header) {
      return RaftRpcReplyProto.newBuilder()
          .setRequestorId(header.getRequestorId())
          .setReplyId(PeerIds.peerId(node).toByteString())
          .setRaftGroupId(header.getRaftGroupId())
          .setCallId(header.getCallId())
          .setSuccess(true)
          .build();
    }

    @Override
    public CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request) {
      appends.incrementAndGet();
      int count = request.getEntriesCount();
      long matched = count == 0 ? -1 : request.getEntries(count - 1).getIndex();
      return CompletableFuture.completedFuture(
          AppendEntriesReplyProto.newBuilder()
              .setServerReply(success(request.getServerRequest()))
              .setTerm(request.getLeaderTerm())
              .setMatchIndex(matched)
              .build());
    }

    @Override
    public AppendEntriesReplyProto release(
        AppendEntriesRequestProto request, AppendEntriesReplyProto reply) {
      return reply;
    }

    @Override
    public InstallSnapshotReplyProto install(InstallSnapshotRequestProto request)
        throws IOException {
      throw new IOException("this test takes no snapshots");
    }

    @Override
    public void requestVote(
        RequestVoteRequestProto request, StreamObserver<RequestVoteReplyProto> out) {
      RaftRpcReplyProto header = success(request.getServerRequest());
      reply(out, RequestVoteReplyProto.newBuilder().setServerReply(header).build());
    }

    @Override
    public void startLeaderElection(
        StartLeaderElectionRequestProto request,
        StreamObserver<StartLeaderElectionReplyProto> out) {
      RaftRpcReplyProto header = success(request.getServerRequest());
      reply(out, StartLeaderElectionReplyProto.newBuilder().setServerReply(header).build());
    }

    @Override
    public void readIndex(ReadIndexRequestProto request, StreamObserver<ReadIndexReplyProto> out) {
      RaftRpcReplyProto header = success(request.getServerRequest());
      reply(out, ReadIndexReplyProto.newBuilder().setServerReply(header).build());
    }

    private static <T> void reply(StreamObserver<T> out, T reply) {
      out.onNext(reply);
      out.onCompleted();
    }

    @Override
    public void close() {
      server.shutdownNow();
    }
  }
}
