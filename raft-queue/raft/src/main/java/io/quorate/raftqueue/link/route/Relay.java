package io.quorate.raftqueue.link.route;

import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.netty.bootstrap.Bootstrap;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.buffer.Unpooled;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelFutureListener;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandler;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelOption;
import org.apache.ratis.thirdparty.io.netty.channel.WriteBufferWaterMark;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects two other nodes that do not reach each other. It is a protocol of the Raft port, so it
 * is behind the port's TLS and needs the cluster key.
 *
 * <p>A node sends {@link #MAGIC} and the number of its target in 4 bytes, big-endian. All further
 * bytes are copied in both directions. They have TLS of their own. A refusal closes the connection.
 * Thread-safe.
 */
public final class Relay implements AutoCloseable {

  /** The first bytes of a connection, in ISO 8859-1. */
  public static final String MAGIC = "quorate\4";

  private static final Logger LOG = LoggerFactory.getLogger(Relay.class);

  /** A side is not read while this much waits for the other side. */
  private static final WriteBufferWaterMark WAITING_BYTES =
      new WriteBufferWaterMark(64 << 10, 128 << 10);

  private static final int CONNECT_TIMEOUT_MS = 2_000;

  /** A node that loses its power closes nothing. Its connections end after one to two of these. */
  private static final int IDLE_MINUTES = 3;

  /** Knows where a relay may connect to. */
  public interface Targets {

    /** Returns the resolved address of a member that this node reaches directly, else null. */
    @Nullable SocketAddress find(int node);
  }

  private final Targets targets;
  private final int maxConnections;
  private final Set<Channel> accepted = ConcurrentHashMap.newKeySet();

  // Guarded by this.
  private boolean isLimitLogged;
  private boolean closed;

  public Relay(Targets targets, int maxConnections) {
    this.targets = targets;
    this.maxConnections = maxConnections;
  }

  static byte[] request(int target) {
    return ByteBuffer.allocate(MAGIC.length() + Integer.BYTES)
        .put(MAGIC.getBytes(StandardCharsets.ISO_8859_1))
        .putInt(target)
        .array();
  }

  /** Creates the handler of a connection to the Raft port that begins with {@link #MAGIC}. */
  public ChannelHandler accept() {
    return new Caller();
  }

  /** Returns the number of connections that pass through this node. */
  public int connections() {
    return accepted.size();
  }

  private synchronized boolean admit(Channel channel) {
    if (closed) {
      return false;
    }
    if (accepted.size() >= maxConnections) {
      if (!isLimitLogged) {
        isLimitLogged = true;
        LOG.warn(
            "not relaying a connection: expected at most {} (link.relay-connections), got more",
            maxConnections);
      }
      return false;
    }
    isLimitLogged &= !accepted.isEmpty();
    accepted.add(channel);
    channel.closeFuture().addListener(done -> accepted.remove(channel));
    return true;
  }

  @Override
  public synchronized void close() {
    closed = true;
    accepted.forEach(Channel::close);
  }

  /** Copies what one connection receives to the other. Both run on the same event loop. */
  private static class Side extends ChannelInboundHandlerAdapter {

    /** Writes start at the handler: the end of the pipeline of the Raft port belongs to gRPC. */
    @Nullable ChannelHandlerContext other;

    boolean hasRead;

    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) {
      hasRead = true;
      if (other == null) {
        ((ByteBuf) bytes).release();
        return;
      }
      other.write(bytes, other.voidPromise());
      if (!other.channel().isWritable()) {
        context.channel().config().setAutoRead(false);
      }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      if (other != null && other.channel().isActive()) {
        other.flush();
      }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
      if (other != null && context.channel().isWritable()) {
        other.channel().config().setAutoRead(true);
      }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {} // not for gRPC's handlers

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      LOG.debug("a relayed connection failed: {}", cause.toString());
      context.close();
    }
  }

  /** The connection of the node that asks. Its end is the end of both. */
  private final class Caller extends Side {
    private final ByteBuffer request = ByteBuffer.allocate(Integer.BYTES);
    private final Callee callee = new Callee(this);

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      Channel channel = context.channel();
      if (!admit(channel)) {
        request.position(request.limit()); // nothing is read as a request
        channel.close();
        return;
      }
      channel.config().setOption(ChannelOption.TCP_NODELAY, true);
      channel.config().setWriteBufferWaterMark(WAITING_BYTES);
      Future<?> check =
          context
              .executor()
              .scheduleWithFixedDelay(
                  () -> closeIfIdle(channel), IDLE_MINUTES, IDLE_MINUTES, TimeUnit.MINUTES);
      channel.closeFuture().addListener(done -> check.cancel(false));
    }

    private void closeIfIdle(Channel channel) {
      if (!hasRead && !callee.hasRead) {
        channel.close();
      }
      hasRead = false;
      callee.hasRead = false;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      ByteBuf bytes = (ByteBuf) message;
      while (request.hasRemaining() && bytes.isReadable()) {
        request.put(bytes.readByte());
        if (!request.hasRemaining()) {
          connect(context, request.getInt(0));
        }
      }
      super.channelRead(context, bytes);
    }

    private void connect(ChannelHandlerContext context, int node) {
      Channel channel = context.channel();
      SocketAddress address = targets.find(node);
      if (address == null) {
        LOG.debug("not relaying to node {}: this node has no direct link to it", node);
        channel.close();
        return;
      }
      callee.other = context;
      // Registers at once, since this is the event loop: so the callee has set `other` afterwards.
      Channel onward =
          new Bootstrap()
              .group(channel.eventLoop())
              .channel(channel.getClass())
              .option(ChannelOption.TCP_NODELAY, true)
              .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_TIMEOUT_MS)
              .option(ChannelOption.WRITE_BUFFER_WATER_MARK, WAITING_BYTES)
              .handler(callee)
              .connect(address)
              .channel();
      channel.closeFuture().addListener(done -> onward.close());
      // The last bytes of the target may tell why it has closed.
      onward
          .closeFuture()
          .addListener(
              done ->
                  context
                      .writeAndFlush(Unpooled.EMPTY_BUFFER)
                      .addListener(ChannelFutureListener.CLOSE));
    }
  }

  /** The connection to the target. */
  private static final class Callee extends Side {
    private final Side caller;

    Callee(Side caller) {
      this.caller = caller;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      caller.other = context;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      context.flush();
    }
  }
}
