package io.quorate.raftqueue.link.route;

import io.quorate.raftqueue.tls.ClusterKey;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.thirdparty.io.netty.buffer.Unpooled;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslCompletionEvent;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The way to another node. A caller connects to {@link #address} and calls one of the {@code enter}
 * methods. Then the connection behaves like a direct one. Thread-safe.
 */
public final class Route {

  private static final Logger LOG = LoggerFactory.getLogger(Route.class);

  private static final int HANDSHAKE_TIMEOUT_MS = 10_000;

  private record Connection(BooleanSupplier isOpen, Closeable closer) {}

  private final String host;
  private final int port;

  /** The node to which the relay at the address connects; 0 for a direct route. */
  private final int target;

  // Guarded by this.
  private final List<Connection> connections = new ArrayList<>();
  private boolean isAbandoned;

  private Route(String host, int port, int target) {
    this.host = host;
    this.port = port;
    this.target = target;
  }

  /** Returns the route to the node that listens at an address. */
  public static Route direct(String host, int port) {
    return new Route(host, port, 0);
  }

  /** Returns the route that continues from the end of this direct one to another node. */
  public Route onTo(int node) {
    return new Route(host, port, node);
  }

  /** Returns the same way, without the connections of this route. */
  public Route renewed() {
    return new Route(host, port, target);
  }

  public boolean isRelayed() {
    return target != 0;
  }

  public boolean isSameAs(Route other) {
    return host.equals(other.host) && port == other.port && target == other.target;
  }

  /** Returns {@code host:port} of the first node on the way. */
  public String address() {
    return host + ":" + port;
  }

  /** Resolves {@link #address}, which may block. An unknown name stays unresolved. */
  public InetSocketAddress resolve() {
    return new InetSocketAddress(host, port);
  }

  /**
   * Prepares a channel that has no handlers yet and is not connected. The caller adds its own TLS.
   *
   * @param tls shows the cluster key to a relay; null in a cluster without one
   */
  public void enter(Channel channel, @Nullable SslContext tls) {
    if (isRelayed()) {
      if (tls != null) {
        channel.pipeline().addLast(tls.newHandler(channel.alloc()));
      }
      channel.pipeline().addLast(new Entrance(target));
    }
  }

  /**
   * Returns the channel to use in place of a blocking one that has just connected, with TLS to the
   * relay and to the target. The caller closes the given channel if this fails.
   *
   * @param key null in a cluster without one
   */
  public ByteChannel enter(SocketChannel socket, @Nullable ClusterKey key) throws IOException {
    // The first handshake of a busy node takes seconds.
    CompletableFuture<Void> entered = new CompletableFuture<>();
    entered
        .orTimeout(HANDSHAKE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
        .exceptionally(
            late -> {
              close(socket);
              return null;
            });
    try {
      ByteChannel channel = encrypt(socket, key);
      if (!isRelayed()) {
        return channel;
      }
      ByteBuffer request = ByteBuffer.wrap(Relay.request(target));
      while (request.hasRemaining()) {
        channel.write(request);
      }
      return encrypt(channel, key);
    } finally {
      entered.complete(null);
    }
  }

  private static ByteChannel encrypt(ByteChannel channel, @Nullable ClusterKey key)
      throws IOException {
    return key == null ? channel : TlsChannel.connect(channel, NodeTls.client(key));
  }

  /**
   * Lets {@link #abandon} close a connection. Call it before connecting: that can hang too.
   *
   * @param closer must not block
   */
  public void attach(BooleanSupplier isOpen, Closeable closer) {
    synchronized (this) {
      if (!isAbandoned) {
        connections.removeIf(connection -> !connection.isOpen.getAsBoolean());
        connections.add(new Connection(isOpen, closer));
        return;
      }
    }
    close(closer);
  }

  /** Closes the attached connections, also later ones: another route has replaced this one. */
  public void abandon() {
    List<Connection> open;
    synchronized (this) {
      isAbandoned = true;
      open = List.copyOf(connections);
      connections.clear();
    }
    open.forEach(connection -> close(connection.closer));
  }

  private static void close(Closeable closer) {
    try {
      closer.close();
    } catch (IOException e) {
      LOG.debug("failed to close a connection cleanly", e);
    }
  }

  /** Sends the request to the relay ahead of all other bytes. */
  private static final class Entrance extends ChannelInboundHandlerAdapter {
    private final int target;

    Entrance(int target) {
      this.target = target;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      context.write(Unpooled.wrappedBuffer(Relay.request(target)));
    }

    /** Later handlers would take the handshake with the relay for the one with the target. */
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
      if (!(event instanceof SslCompletionEvent)) {
        context.fireUserEventTriggered(event);
      }
    }
  }
}
