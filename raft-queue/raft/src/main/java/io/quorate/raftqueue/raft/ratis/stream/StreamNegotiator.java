package io.quorate.raftqueue.raft.ratis.stream;

import io.quorate.raftqueue.link.route.NodeTls;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.tls.ClusterKey;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalNettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.group.ChannelGroup;
import org.apache.ratis.thirdparty.io.netty.channel.group.DefaultChannelGroup;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.GlobalEventExecutor;
import org.jspecify.annotations.Nullable;

/**
 * Lets gRPC and streams share a port. Passed to the gRPC server, which calls it for each accepted
 * connection. Thread-safe.
 */
public final class StreamNegotiator
    implements InternalProtocolNegotiator.ProtocolNegotiator, AutoCloseable {

  private final InternalProtocolNegotiator.ProtocolNegotiator grpc =
      InternalProtocolNegotiators.serverPlaintext();

  private final @Nullable ClusterKey key;
  private final UnknownConnections unknown = new UnknownConnections();

  /** The connections of all protocols that have TLS. */
  private final Set<Channel> encrypted = ConcurrentHashMap.newKeySet();

  private final Map<String, Supplier<ChannelHandler>> protocols;
  private final ChannelGroup streams = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
  private final ExecutorService snapshotExecutor =
      Executors.newCachedThreadPool(DaemonThreads.named("raft-snapshot-install"));

  /**
   * @param maxFrameBytes maximum frame size that a leader may send; checked before the frame is
   *     allocated
   * @param key that connections need; null for unencrypted ones
   * @param protocols further protocols: the first 8 bytes of their connections, in ISO 8859-1, and
   *     what creates a handler
   */
  public StreamNegotiator(
      AppendService service,
      int maxFrameBytes,
      @Nullable ClusterKey key,
      Map<String, Supplier<ChannelHandler>> protocols) {
    this.protocols = new ConcurrentHashMap<>(protocols);
    Supplier<ChannelHandler> follower =
        () -> new FollowerStream(service, maxFrameBytes, snapshotExecutor, streams);
    this.protocols.put(StreamProtocol.MAGIC, follower);
    this.protocols.put(StreamProtocol.FOUNDING_MAGIC, follower);
    this.key = key;
    if (key != null) {
      key.onRevocation(() -> encrypted.forEach(StreamNegotiator::abort));
    }
  }

  /** Makes a server pass its connections here, on the sockets that {@code SocketWriter} needs. */
  public NettyServerBuilder serve(NettyServerBuilder server) {
    InternalNettyServerBuilder.useNioTransport(server);
    return server.protocolNegotiator(this);
  }

  /** Closes past the handlers, since gRPC would let running calls go on. */
  static void abort(Channel channel) {
    ChannelHandlerContext first = channel.pipeline().firstContext();
    if (first != null) {
      first.close();
    }
  }

  /** Lists the connection before it reads the key, so that no revocation misses it. */
  private @Nullable SslContext tlsFor(Channel channel) {
    if (key == null) {
      return null;
    }
    encrypted.add(channel);
    channel.closeFuture().addListener(closed -> encrypted.remove(channel));
    return NodeTls.server(key);
  }

  /**
   * Allows as many {@link UnknownConnections} as suit the handles and the groups of this process.
   */
  public void fitTo(int fileHandles, IntSupplier groups) {
    unknown.fitTo(fileHandles, groups);
  }

  @Override
  public AsciiString scheme() {
    return grpc.scheme();
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpcHandler) {
    return new ProtocolDetector(this::tlsFor, grpc.newHandler(grpcHandler), protocols, unknown);
  }

  /** Closes all streams. */
  @Override
  public void close() {
    streams.close();
    snapshotExecutor.shutdown();
    grpc.close();
  }
}
