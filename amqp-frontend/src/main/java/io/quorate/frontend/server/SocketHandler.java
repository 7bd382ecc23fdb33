package io.quorate.frontend.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.frontend.core.connection.ClientEndpoint;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.frontend.core.socket.Peer;
import io.quorate.mqtt.MqttNode;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import io.quorate.raftqueue.tls.ServerTls;
import io.quorate.raftqueue.tls.TlsFailures;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's socket: feeds the decoder, and notifies the connection of events of the socket. The
 * first octets tell the protocol.
 */
final class SocketHandler extends ChannelInboundHandlerAdapter {

  private static final Logger log = LoggerFactory.getLogger(SocketHandler.class);

  private final FrontendContext context;
  private final MqttNode mqtt;
  private final PendingLogins pendingLogins;
  private final @Nullable ServerTls keys;
  private final boolean isForStomp;
  private @Nullable NettyTransport transport;
  private @Nullable Heartbeats heartbeats;
  private @Nullable ClientProtocol protocol;

  /** Null once its protocol is known. */
  private Protocol.@Nullable Client newcomer;

  /** The first octets of the client. */
  private final ByteBuffer header = ByteBuffer.allocate(Long.BYTES);

  private Runnable onLoggedIn = () -> {};

  /**
   * @param keys null without encrypted connections
   * @param isForStomp whether the port has no other protocol
   */
  SocketHandler(
      FrontendContext context,
      MqttNode mqtt,
      PendingLogins pendingLogins,
      @Nullable ServerTls keys,
      boolean isForStomp) {
    this.isForStomp = isForStomp;
    this.context = context;
    this.mqtt = mqtt;
    this.keys = keys;
    this.pendingLogins = pendingLogins;
  }

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    Heartbeats beats =
        new Heartbeats(
            ctx.channel().eventLoop(),
            this::sendHeartbeat,
            () -> close(ctx, "missed heartbeats from the client, closing the connection"));
    NettyTransport socket =
        new NettyTransport(
            ctx.channel(),
            context.broker().memory().output(),
            beats,
            AmqpSettings.MIN_FRAME_MAX_BYTES,
            context.settings().millis(AmqpSettings.SEND_TIMEOUT),
            why -> close(ctx, why),
            () -> onLoggedIn.run());
    heartbeats = beats;
    transport = socket;
    Peer peer = peer(ctx);
    pendingLogins.add(ctx.channel(), peer.network());
    onLoggedIn = () -> pendingLogins.remove(ctx.channel(), peer.network());
    newcomer = new Protocol.Client(context, mqtt, socket, peer, ctx.pipeline());
    use(Protocol.AMQP_0_9_1.open(newcomer)); // its timeout also ends a client that says nothing

    context.metrics().connectionOpened();
  }

  private void use(ClientProtocol spoken) {
    protocol = spoken;
    if (transport != null) {
      transport.setProtocol(spoken);
    }
  }

  private Peer peer(ChannelHandlerContext ctx) {
    ClientAddress address = ClientAddress.of(ctx.channel());
    SslHandler tls = ctx.pipeline().get(SslHandler.class);
    Supplier<@Nullable String> user =
        () ->
            tls == null || keys == null
                ? null
                : keys.user(
                    tls.engine().getSession(),
                    name -> context.broker().catalog().user(name) != null);
    return new Peer(
        address.network(),
        address.toString(),
        () -> ClientAddress.of(ctx.channel()).isLoopback(),
        tls != null,
        user);
  }

  /** Passes on the client's connection unless its socket is closed; on the event loop. */
  void run(Consumer<ClientEndpoint> action) {
    ClientProtocol spoken = protocol;
    if (spoken != null) {
      action.accept(spoken.endpoint());
    }
  }

  /** For administration, on the event loop; null if the connection is not open. */
  @Nullable ClientConnection describe() {
    ClientProtocol spoken = protocol;
    return spoken == null ? null : spoken.endpoint().describe();
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    Heartbeats beats = heartbeats;
    NettyTransport socket = transport;
    try {
      if (message instanceof ByteBuf input && beats != null && socket != null) {
        beats.onRead();
        socket.onReceived(input.readableBytes());
        ByteBuffer octets = input.nioBuffer();
        if (newcomer != null && !chooseProtocol(newcomer, octets.duplicate())) {
          return;
        }
        ClientProtocol spoken = protocol;
        if (spoken != null) {
          spoken.endpoint().onRead(octets, spoken.input());
        }
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  /** Returns whether the protocol is known now. It then has got the bytes of the earlier reads. */
  private boolean chooseProtocol(Protocol.Client client, ByteBuffer octets) {
    int before = header.position();
    while (header.hasRemaining() && octets.hasRemaining()) {
      header.put(octets.get());
    }
    Protocol chosen = isForStomp ? Protocol.STOMP : Protocol.recognize(header);
    ClientProtocol spoken = protocol;
    if (chosen == null || spoken == null) {
      return false;
    }
    newcomer = null;
    if (chosen != Protocol.AMQP_0_9_1) {
      spoken.endpoint().abandon();
      spoken = chosen.open(client);
      use(spoken);
    }
    spoken.input().accept(header.flip().limit(before));
    return true;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof WebSockets.PartialFrame partial
        && transport != null
        && heartbeats != null) {
      transport.setPartialFrameBytes(partial.bytes());
      if (partial.bytes() > 0) {
        heartbeats.onRead();
        run(ClientEndpoint::updateInputMemory);
      }
    } else if (event instanceof WebSocketTurns.Read read && protocol != null) {
      protocol.endpoint().onReadOfFrames(read.bytes(), read.decoder());
    } else {
      ctx.fireUserEventTriggered(event);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    run(ClientEndpoint::onReadComplete);
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    if (ctx.channel().isWritable()) {
      run(ClientEndpoint::onWritable);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    disconnected("client unexpectedly closed the TCP connection");
    onLoggedIn.run();
    context.metrics().connectionClosed();
    // tasks that outlive the socket, such as the deletion of queues, must not keep their memory
    newcomer = null;
    protocol = null;
    transport = null;
    heartbeats = null;
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable error) {
    Throwable cause = error.getCause();
    if (error instanceof IOException) {
      disconnected("connection lost: " + error.getMessage());
    } else if (cause instanceof SSLException failure) {
      log.warn(
          "connection {}: TLS failed: {}",
          ClientAddress.of(ctx.channel()),
          TlsFailures.describe(failure));
      disconnected("TLS failed");
    } else {
      log.error("connection {}: internal error", ClientAddress.of(ctx.channel()), error);
      disconnected("internal error");
    }
    ctx.close();
  }

  private void sendHeartbeat() {
    NettyTransport socket = transport;
    if (socket != null) {
      socket.sendHeartbeat();
    }
  }

  private void close(ChannelHandlerContext ctx, String why) {
    disconnected(why);
    ctx.close();
  }

  private void disconnected(String why) {
    run(endpoint -> endpoint.onDisconnected(why));
    NettyTransport socket = transport;
    if (socket != null) {
      socket.discard();
    }
  }
}
