package io.quorate.raftqueue.raft.ratis.stream;

import io.quorate.raftqueue.api.tls.ClusterKey;
import io.quorate.raftqueue.link.route.NodeTls;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.netty.GrpcHttp2ConnectionHandler;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiator;
import org.apache.ratis.thirdparty.io.grpc.netty.InternalProtocolNegotiators;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.group.ChannelGroup;
import org.apache.ratis.thirdparty.io.netty.channel.group.DefaultChannelGroup;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.util.AsciiString;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.GlobalEventExecutor;
import org.apache.ratis.util.MemoizedSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Lets gRPC and streams share a port. Passed to the gRPC server, which calls it for each accepted
 * connection. Thread-safe.
 */
public final class StreamNegotiator
    implements InternalProtocolNegotiator.ProtocolNegotiator, AutoCloseable {

  private final InternalProtocolNegotiator.ProtocolNegotiator grpc =
      InternalProtocolNegotiators.serverPlaintext();

  /** Made for the first connection, since a node without others never gets one. */
  private final @Nullable Supplier<SslContext> tls;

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
    this.protocols.put(StreamProtocol.MAGIC_2, follower);
    this.tls = key == null ? null : MemoizedSupplier.valueOf(() -> NodeTls.server(key));
  }

  /** From now on closes the streams that a leader of release 0.1.0 or earlier opens. */
  public void refuseOldBuilds() {
    AtomicBoolean isReported = new AtomicBoolean();
    protocols.put(StreamProtocol.MAGIC, () -> new OldStream(isReported));
  }

  @Override
  public AsciiString scheme() {
    return grpc.scheme();
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpcHandler) {
    return new ProtocolDetector(
        tls == null ? null : tls.get(), grpc.newHandler(grpcHandler), protocols);
  }

  /** Closes all streams. */
  @Override
  public void close() {
    streams.close();
    snapshotExecutor.shutdown();
    grpc.close();
  }
}
