package io.quorate.bridge.amqp10;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.ssl.SslHandler;
import io.quorate.bridge.Context;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.bridge.remote.Connections;
import io.quorate.frontend.core.connection.ServerProperties;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.apache.qpid.protonj2.buffer.ProtonBuffer;
import org.apache.qpid.protonj2.buffer.ProtonBufferAllocator;
import org.apache.qpid.protonj2.engine.Connection;
import org.apache.qpid.protonj2.engine.Endpoint;
import org.apache.qpid.protonj2.engine.Engine;
import org.apache.qpid.protonj2.engine.EngineFactory;
import org.apache.qpid.protonj2.engine.Link;
import org.apache.qpid.protonj2.engine.Session;
import org.apache.qpid.protonj2.types.Symbol;
import org.apache.qpid.protonj2.types.transport.ErrorCondition;
import org.jspecify.annotations.Nullable;

/** The connection of one end, with one session. For the loop. */
final class Peer {

  private static final ThreadFactory DIALERS = DaemonThreads.named("quorate-bridge-dial");
  private static final int OPEN_SECONDS = 30;
  private static final int CLOSE_SECONDS = 2;
  private static final int IDLE_MS = 30_000;
  private static final int FRAME_BYTES = 64 << 10;

  /** Of deliveries that the end has not read. The other broker then waits. */
  private static final int UNREAD_BYTES = 2 << 20;

  private record Route(InetSocketAddress address, @Nullable SSLEngine tls, Login login) {}

  final BridgeUri uri;

  private final Context context;
  private final boolean isStandIn;
  private final BiConsumer<@Nullable Symbol, String> onLost;
  private final CompletableFuture<Void> closed = new CompletableFuture<>();
  private @Nullable Channel socket;
  private @Nullable Engine engine;
  private boolean isReady;
  private boolean isEnding;

  /**
   * @param onLost gets the other broker's error condition, if there is one, and the reason
   */
  Peer(Context context, BridgeUri uri, BiConsumer<@Nullable Symbol, String> onLost) {
    this(context, uri, false, onLost);
  }

  /**
   * @param isStandIn see {@code Connections.reserve}
   */
  Peer(
      Context context,
      BridgeUri uri,
      boolean isStandIn,
      BiConsumer<@Nullable Symbol, String> onLost) {
    this.isStandIn = isStandIn;
    this.context = context;
    this.uri = uri;
    this.onLost = onLost;
  }

  /**
   * @param links makes the link, and does not open it
   */
  <L extends Link<L>> void open(Function<Session, L> links, Runnable onAttached) {
    open(session -> attach(links.apply(session), onAttached));
  }

  /**
   * @param onBegun gets the session before the broker has answered, and leads to {@link #setReady}
   */
  void open(Consumer<Session> onBegun) {
    try {
      closed.thenRun(context.connections().reserve(isStandIn));
    } catch (IOException e) {
      fail(e);
      return;
    }
    context
        .loop()
        .schedule(
            () -> {
              if (!isReady) {
                lose(null, "no answer in time");
              }
            },
            OPEN_SECONDS,
            TimeUnit.SECONDS);
    CompletableFuture<Route> route = new CompletableFuture<>();
    DIALERS.newThread(() -> findRoute(route)).start();
    context.then(
        route,
        found -> connect(found, () -> onBegun.accept(begin(found.login))),
        reason -> lose(null, reason));
  }

  /** Blocks for the DNS and for files. */
  private void findRoute(CompletableFuture<Route> route) {
    try {
      route.complete(
          new Route(
              context.network().resolve(uri),
              uri.isEncrypted() ? context.network().tlsEngine(uri) : null,
              new Login(uri, context.network().password(uri))));
    } catch (IOException | RuntimeException e) {
      route.completeExceptionally(e);
    }
  }

  private void connect(Route route, Runnable onConnected) {
    if (isEnding) {
      return;
    }
    ChannelFuture connected =
        new Bootstrap()
            .group(context.loop())
            .channel(NioSocketChannel.class)
            .option(ChannelOption.TCP_NODELAY, true)
            .handler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    if (route.tls != null) {
                      channel.pipeline().addLast(new SslHandler(route.tls));
                    }
                    channel
                        .pipeline()
                        .addLast(new FlushConsolidationHandler(256, true), new Reader());
                  }
                })
            .connect(route.address);
    socket = connected.channel();
    connected.addListener(
        done -> {
          if (done.isSuccess()) {
            attempt(onConnected);
          } else {
            fail(done.cause());
          }
        });
    connected.channel().closeFuture().addListener(done -> context.post(this::onClosed));
  }

  private Session begin(Login login) {
    Engine started =
        login.usesSasl()
            ? EngineFactory.PROTON.createEngine()
            : EngineFactory.PROTON.createNonSaslEngine();
    engine = started;
    started.outputConsumer(this::write).errorHandler(failed -> fail(failed.failureCause()));
    if (login.usesSasl()) {
      started.saslDriver().client().setListener(login.authenticator());
    }
    Connection connection = started.start();
    connection
        .setContainerId(uri.options().getOrDefault("container_id", "quorate-" + UUID.randomUUID()))
        .setHostname(login.vhost())
        .setMaxFrameSize(FRAME_BYTES)
        .setIdleTimeout(IDLE_MS)
        .openHandler(opened -> started.tickAuto(context.loop()))
        .closeHandler(this::onRemoteClose)
        .open();
    return connection
        .session()
        .setIncomingCapacity(
            (int)
                Math.max(
                    2L * FRAME_BYTES, Math.min(UNREAD_BYTES, context.windowBytes().getAsLong())))
        .closeHandler(this::onRemoteClose)
        .open();
  }

  <L extends Link<L>> void attach(L link, Runnable onAttached) {
    watch(link)
        .openHandler(
            opened -> {
              // A broker that refuses a link answers without the terminus, and then detaches.
              if ((link.isSender() ? link.getRemoteTarget() : link.getRemoteSource()) != null) {
                setReady();
                onAttached.run();
              }
            })
        .open();
  }

  /** The end of the link ends the connection. */
  <L extends Link<L>> L watch(L link) {
    return link.detachHandler(this::onRemoteClose).closeHandler(this::onRemoteClose);
  }

  /** The opening has succeeded, so its time limit no longer applies. */
  void setReady() {
    isReady = true;
  }

  private void write(ProtonBuffer output) {
    Objects.requireNonNull(socket).writeAndFlush(Unpooled.wrappedBuffer(bytes(output)));
  }

  static boolean isQuorate(Link<?> link) {
    Map<Symbol, Object> server = link.getConnection().getRemoteProperties();
    return server != null && server.containsKey(Symbol.valueOf(ServerProperties.LEVEL));
  }

  static byte[] bytes(ProtonBuffer buffer) {
    byte[] bytes = new byte[buffer.getReadableBytes()];
    buffer.readBytes(bytes, 0, bytes.length);
    return bytes;
  }

  private final class Reader extends SimpleChannelInboundHandler<ByteBuf> {
    @Override
    protected void channelRead0(ChannelHandlerContext ctx, ByteBuf input) {
      Objects.requireNonNull(engine)
          .ingest(ProtonBufferAllocator.defaultAllocator().copy(ByteBufUtil.getBytes(input)));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable error) {
      fail(error);
      ctx.close();
    }
  }

  /** Calls the engine, which throws once the connection has failed. */
  void attempt(Runnable task) {
    try {
      if (!isEnding) {
        task.run();
      }
    } catch (RuntimeException e) {
      fail(e);
    }
  }

  private void onRemoteClose(Endpoint<?> endpoint) {
    ErrorCondition error = endpoint.getRemoteCondition();
    lose(error == null ? null : error.getCondition(), describe(error));
    if (endpoint instanceof Connection && socket != null) {
      socket.close();
    }
  }

  static String describe(@Nullable ErrorCondition error) {
    return error == null
        ? "the broker gave no reason"
        : error.getCondition() + ": " + Objects.requireNonNullElse(error.getDescription(), "");
  }

  private void fail(Throwable error) {
    SslHandler tls = socket == null ? null : socket.pipeline().get(SslHandler.class);
    Throwable cause = tls == null ? null : tls.handshakeFuture().cause();
    lose(
        null,
        cause instanceof SSLException ? "TLS: " + cause.getMessage() : Connections.reason(error));
  }

  /** In a task of its own, since neither the engine nor the transfer expects a call now. */
  void lose(@Nullable Symbol condition, String reason) {
    if (!isEnding) {
      if (!isReady) {
        context.network().onFailed(uri);
      }
      close();
      context.post(() -> onLost.accept(condition, reason));
    }
  }

  private void onClosed() {
    lose(null, "the connection has ended");
    if (engine != null) {
      engine.shutdown();
    }
    closed.complete(null);
  }

  /** Completes when the broker has answered, and so has taken back the unsettled deliveries. */
  CompletableFuture<Void> close() {
    if (!isEnding) {
      isEnding = true;
      context.post(this::sayGoodbye);
    }
    return closed;
  }

  private void sayGoodbye() {
    Channel opened = socket;
    if (opened == null) {
      closed.complete(null);
    } else if (engine == null || !engine.isRunning() || !engine.connection().isRemotelyOpen()) {
      opened.close();
    } else {
      context.loop().schedule(() -> opened.close(), CLOSE_SECONDS, TimeUnit.SECONDS);
      engine.connection().close();
    }
  }
}
