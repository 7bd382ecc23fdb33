package io.quorate.raftqueue.raft.ratis.group;

import io.quorate.raftqueue.link.route.NodeTls;
import io.quorate.raftqueue.link.route.Route;
import io.quorate.raftqueue.raft.ratis.peers.PeerAddresses;
import io.quorate.raftqueue.raft.ratis.peers.RaftIdentity;
import io.quorate.raftqueue.tls.ClusterKey;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexReplyProto;
import org.apache.ratis.proto.RaftProtos.ReadIndexRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalNettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioSocketChannel;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;

/**
 * The connections to other nodes for votes, transfers of the leadership and read barriers. All
 * groups share them. Thread-safe.
 *
 * <p>After a failed request, the next request opens a new connection at once. gRPC alone waits up
 * to two minutes between two attempts and fails all requests in between.
 */
public final class VoteChannels implements AutoCloseable {

  /** Minimum time between two new connections to a node. */
  private static final long RECONNECT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * Failures after which the name of a node is resolved again. Ratis answers INTERNAL for an
   * unknown group, which is all that a node of a cluster with another name says.
   */
  private static final Set<Status.Code> RECONNECT_AFTER =
      Set.of(Status.Code.UNAVAILABLE, Status.Code.INTERNAL);

  /**
   * @param openedNanos when it replaced a failed connection
   */
  private record Connection(Route route, ManagedChannel channel, long openedNanos) {}

  private final PeerAddresses addresses;
  private final RaftIdentity identity;

  private final @Nullable ClusterKey key;

  // Guarded by this.
  private final Map<RaftPeerId, Connection> connections = new HashMap<>();
  private boolean closed;

  /**
   * @param key of the cluster; null for unencrypted connections
   */
  public VoteChannels(PeerAddresses addresses, RaftIdentity identity, @Nullable ClusterKey key) {
    this.addresses = addresses;
    this.identity = identity;
    this.key = key;
  }

  /** Asks for a vote or a pre-vote. See {@link #call}. */
  public CompletableFuture<RequestVoteReplyProto> requestVote(RequestVoteRequestProto request) {
    RaftRpcRequestProto header = identity.withClusterId(request.getServerRequest());
    return call(
        header,
        (stub, reply) ->
            stub.requestVote(request.toBuilder().setServerRequest(header).build(), reply),
        RequestVoteReplyProto::getServerReply);
  }

  /** Asks a follower to start an election. See {@link #call}. */
  public CompletableFuture<StartLeaderElectionReplyProto> startElection(
      StartLeaderElectionRequestProto request) {
    RaftRpcRequestProto header = identity.withClusterId(request.getServerRequest());
    return call(
        header,
        (stub, reply) ->
            stub.startLeaderElection(request.toBuilder().setServerRequest(header).build(), reply),
        StartLeaderElectionReplyProto::getServerReply);
  }

  /** Asks a leader for its commit index. See {@link #call}. */
  public CompletableFuture<ReadIndexReplyProto> readIndex(ReadIndexRequestProto request) {
    RaftRpcRequestProto header = identity.withClusterId(request.getServerRequest());
    return call(
        header,
        (stub, reply) ->
            stub.readIndex(request.toBuilder().setServerRequest(header).build(), reply),
        ReadIndexReplyProto::getServerReply);
  }

  /**
   * Sends a request. The result fails with a {@link StatusRuntimeException} if that receiver does
   * not reply within 3 s.
   *
   * @param header names the receiver
   */
  private <T> CompletableFuture<T> call(
      RaftRpcRequestProto header,
      BiConsumer<RaftServerProtocolServiceStub, StreamObserver<T>> request,
      Function<T, RaftRpcReplyProto> replyHeader) {
    RaftPeerId peer = RaftPeerId.valueOf(header.getReplyId());
    Connection connection;
    try {
      connection = connection(peer);
    } catch (StatusRuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
    CompletableFuture<T> reply = new CompletableFuture<>();
    request.accept(
        RaftServerProtocolServiceGrpc.newStub(connection.channel)
            .withDeadlineAfter(RatisProperties.REQUEST_TIMEOUT_MS, TimeUnit.MILLISECONDS),
        new StreamObserver<>() {
          @Override
          public void onNext(T received) {
            String wrongReplier = RaftIdentity.findWrongReplier(peer, replyHeader.apply(received));
            if (wrongReplier == null) {
              reply.complete(received);
            } else {
              onError(unavailable(wrongReplier));
            }
          }

          @Override
          public void onError(Throwable failure) {
            onFailure(peer, connection, failure);
            reply.completeExceptionally(failure);
          }

          @Override
          public void onCompleted() {}
        });
    return reply;
  }

  private static StatusRuntimeException unavailable(String reason) {
    return Status.UNAVAILABLE.withDescription(reason).asRuntimeException();
  }

  /**
   * @throws StatusRuntimeException after {@link #close}, since nothing would close a new channel
   */
  private synchronized Connection connection(RaftPeerId peer) {
    if (closed) {
      throw unavailable("this node is stopping");
    }
    Route route = addresses.route(peer);
    Connection existing = connections.get(peer);
    return existing != null && existing.route == route
        ? existing
        : reopen(peer, route, System.nanoTime() - RECONNECT_NANOS);
  }

  /**
   * Resolves the name of a node and connects again. A container returns with another address. gRPC
   * would stay with the former one, where requests get no answer.
   */
  public synchronized void reconnect(RaftPeerId peer) {
    if (!closed && addresses.has(peer)) {
      ManagedChannel channel = connection(peer).channel;
      channel.enterIdle(); // unlike a new channel, this fails no request
      channel.getState(true); // connects now, so that a failover does not wait for the handshakes
    }
  }

  /** Several groups may fail on the same connection: it is replaced once. */
  private synchronized void onFailure(RaftPeerId peer, Connection connection, Throwable failure) {
    long now = System.nanoTime();
    if (RECONNECT_AFTER.contains(Status.fromThrowable(failure).getCode())
        && now - connection.openedNanos >= RECONNECT_NANOS
        && connection.equals(connections.get(peer))) {
      reopen(peer, addresses.route(peer), now);
    }
  }

  /** Replaces the connection to a node. A channel connects with its first request. */
  private Connection reopen(RaftPeerId peer, Route route, long nowNanos) {
    NettyChannelBuilder builder =
        NettyChannelBuilder.forTarget(route.address()).proxyDetector(any -> null).disableRetry();
    SslContext context = key == null ? null : NodeTls.client(key);
    InternalNettyChannelBuilder.useNioTransport(builder); // the event loops of the server
    if (route.isRelayed()) {
      builder.channelFactory(
          () -> {
            Channel socket = new NioSocketChannel();
            route.enter(socket, context);
            return socket;
          });
    }
    ManagedChannel channel =
        (context == null ? builder.usePlaintext() : builder.sslContext(context)).build();
    route.attach(() -> !channel.isTerminated(), channel::shutdownNow);
    Connection opened = new Connection(route, channel, nowNanos);
    Connection replaced = connections.put(peer, opened);
    if (replaced != null) {
      replaced.channel.shutdown();
    }
    return opened;
  }

  @Override
  public synchronized void close() {
    closed = true;
    connections.values().forEach(connection -> connection.channel.shutdownNow());
    connections.clear();
  }
}
