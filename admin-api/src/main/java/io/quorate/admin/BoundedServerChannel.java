package io.quorate.admin;

import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.NetUtil;
import io.quorate.raftqueue.tls.TlsFailures;
import java.net.InetSocketAddress;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the sockets of a port, also those in a handshake of TLS: a further one closes the oldest.
 * Each has fixed buffers in the kernel. Its state belongs to the event loop that accepts.
 */
public final class BoundedServerChannel extends NioServerSocketChannel {
  private static final Logger LOG = LoggerFactory.getLogger(BoundedServerChannel.class);

  /** So many may take their time to close, for example to finish a call. */
  private static final int MAX_CLOSING = 4;

  /** In each direction. Linux would grow a buffer to megabytes, which a container counts. */
  private static final int BUFFER_BYTES = 256 << 10;

  /** Each connection that waits to be accepted can already hold 128 KiB in the kernel. */
  private static final int BACKLOG = 128;

  private final int maxConnections;
  private final Set<Channel> connections = new LinkedHashSet<>();
  private final Set<Channel> closing = new LinkedHashSet<>();

  public BoundedServerChannel(int maxConnections) {
    this.maxConnections = maxConnections;
    config().setBacklog(BACKLOG);
    pipeline()
        .addLast(
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object accepted) {
                fixBuffers((Channel) accepted);
                watchHandshake((Channel) accepted);
                context.fireChannelRead(accepted); // gives it an event loop
                onAccepted((Channel) accepted);
              }
            });
  }

  private static void fixBuffers(Channel connection) {
    try {
      connection.config().setOption(ChannelOption.SO_RCVBUF, BUFFER_BYTES / 2); // Linux doubles it
      connection.config().setOption(ChannelOption.SO_SNDBUF, BUFFER_BYTES / 2);
    } catch (ChannelException e) {
      // The client has gone already, which the first read will show.
    }
  }

  /** Once the connection has an event loop, it can fail and lose its handlers at any moment. */
  private void watchHandshake(Channel connection) {
    String client =
        connection.remoteAddress() instanceof InetSocketAddress address
            ? NetUtil.toSocketAddressString(address)
            : "unknown";
    connection.closeFuture().addListener(closed -> logFailedHandshake(connection, client));
  }

  private void onAccepted(Channel connection) {
    if (!connection.isOpen()) {
      return;
    }
    connections.add(connection);
    connection
        .closeFuture()
        .addListener(
            closed -> {
              try {
                eventLoop().execute(() -> onClosed(connection));
              } catch (RejectedExecutionException e) {
                // The server has stopped.
              }
            });
    if (connections.size() > maxConnections) {
      closeOldest();
    }
  }

  /** Neither gRPC nor Vert.x says from where such a connection came. */
  private void logFailedHandshake(Channel connection, String client) {
    SslHandler tls = connection.pipeline().get(SslHandler.class);
    if (tls != null && tls.handshakeFuture().cause() instanceof SSLException failure) {
      LOG.warn(
          "connection {} to port {}: TLS failed: {}",
          client,
          localAddress().getPort(),
          TlsFailures.describe(failure));
    }
  }

  private void closeOldest() {
    Channel oldest = connections.iterator().next();
    connections.remove(oldest);
    closing.add(oldest);
    if (closing.size() <= MAX_CLOSING) {
      oldest.eventLoop().execute(oldest::close); // after its handlers are in place
    } else {
      config().setAutoRead(false); // the thread of the connections may be behind
      oldest.eventLoop().execute(() -> oldest.unsafe().close(oldest.newPromise()));
    }
  }

  private void onClosed(Channel connection) {
    connections.remove(connection);
    if (closing.remove(connection) && closing.size() <= MAX_CLOSING) {
      config().setAutoRead(true);
    }
  }
}
