package io.quorate.frontend.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.ContinuationWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketDecoderConfig;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketFrameDecoder;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolConfig;
import io.netty.handler.codec.http.websocketx.WebSocketServerProtocolHandler;
import io.netty.util.NetUtil;
import io.netty.util.ReferenceCountUtil;
import io.quorate.frontend.core.AmqpSettings;
import io.quorate.raftqueue.api.access.ClientOrigin;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingValues;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets clients speak inside a WebSocket (RFC 6455), as pages in browsers do. The first octet tells
 * them from others: it is that of an HTTP request.
 *
 * <p>Any page may open a WebSocket to the machine of its reader, and browsers do not ask. So a page
 * is refused unless its origin is allowed.
 */
final class WebSockets extends ChannelInboundHandlerAdapter {

  private static final Logger log = LoggerFactory.getLogger(WebSockets.class);

  private static final int MAX_REQUEST_BYTES = 16 * 1024;

  private final SettingValues settings;
  private final Setting<Set<String>> origins;

  /**
   * @param origins the setting that lists the pages that may use this port
   */
  WebSockets(SettingValues settings, Setting<Set<String>> origins) {
    this.origins = origins;
    this.settings = settings;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (message instanceof ByteBuf octets && octets.isReadable()) {
      ChannelPipeline pipeline = ctx.pipeline();
      if (octets.getByte(octets.readerIndex()) == 'G') {
        PartialFrames partial = new PartialFrames();
        // each behind this one, so the last comes first
        pipeline
            .addAfter(ctx.name(), null, new Octets())
            .addAfter(ctx.name(), null, new WebSocketServerProtocolHandler(protocol()))
            .addAfter(ctx.name(), null, new Pongs())
            .addAfter(ctx.name(), null, partial.behindDecoder)
            .addAfter(ctx.name(), null, new OriginCheck())
            .addAfter(ctx.name(), null, new HttpObjectAggregator(MAX_REQUEST_BYTES))
            .addAfter(ctx.name(), null, new HttpServerCodec())
            .addAfter(ctx.name(), null, new WebSocketTurns())
            .addAfter(ctx.name(), null, partial);
      }
      pipeline.remove(this);
    }
    ctx.fireChannelRead(message);
  }

  static boolean isUsed(ChannelPipeline pipeline) {
    return pipeline.get(Octets.class) != null;
  }

  /** Any path, and any subprotocol: what is inside says what it is. */
  private WebSocketServerProtocolConfig protocol() {
    return WebSocketServerProtocolConfig.newBuilder()
        .websocketPath("/")
        .checkStartsWith(true)
        .subprotocols("*")
        .handshakeTimeoutMillis(settings.millis(AmqpSettings.HANDSHAKE_TIMEOUT))
        .decoderConfig(
            WebSocketDecoderConfig.newBuilder()
                .maxFramePayloadLength(settings.size(AmqpSettings.WEBSOCKET_FRAME_MAX))
                .build())
        .build();
  }

  /** Refuses what is no WebSocket, and pages of unknown origin. */
  private final class OriginCheck extends SimpleChannelInboundHandler<FullHttpRequest> {

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, FullHttpRequest request) {
      if (ClientOrigin.showsProxy(
          request.protocolVersion().equals(HttpVersion.HTTP_1_0), request.headers())) {
        ClientAddress.of(ctx.channel()).behindProxy().attachTo(ctx.channel());
      }
      String problem = problem(request, ClientAddress.of(ctx.channel()));
      if (problem == null) {
        ctx.pipeline().remove(this);
        ctx.fireChannelRead(request.retain());
        // The handshake has added the decoder, unless it has refused the request.
        ChannelHandlerContext decoder = ctx.pipeline().context(WebSocketFrameDecoder.class);
        if (decoder != null) {
          ctx.pipeline()
              .addBefore(
                  decoder.name(),
                  null,
                  new WebSocketCutter(settings.size(AmqpSettings.WEBSOCKET_FRAME_MAX)));
        }
        return;
      }
      log.warn("connection {} closed: {}", ClientAddress.of(ctx.channel()), problem);
      ctx.writeAndFlush(
              new DefaultFullHttpResponse(
                  HttpVersion.HTTP_1_1,
                  HttpResponseStatus.FORBIDDEN,
                  ByteBufUtil.writeUtf8(ctx.alloc(), problem + "\n")))
          .addListener(ChannelFutureListener.CLOSE);
    }

    private @Nullable String problem(FullHttpRequest request, ClientAddress client) {
      if (!request.headers().contains(HttpHeaderNames.UPGRADE, HttpHeaderValues.WEBSOCKET, true)) {
        return "this port is for AMQP clients: expected a WebSocket, got a request for "
            + request.uri();
      }
      String origin = request.headers().get(HttpHeaderNames.ORIGIN);
      return origin == null
              || settings.get(origins).contains(origin)
              || (!origins.equals(AmqpSettings.WEBSOCKET_ORIGINS)
                  && settings.get(origins).contains("*"))
              || isProgram(origin, request.headers().get(HttpHeaderNames.HOST), client)
          ? null
          : "pages of " + origin + " may not connect (" + origins + ")";
    }
  }

  /**
   * Programs that use Netty name this port as their origin. No page comes from here. But a page
   * from elsewhere can have a host name that leads to the machine of its reader since then, where
   * the user {@code guest} may log in.
   */
  private static boolean isProgram(String origin, @Nullable String host, ClientAddress client) {
    if (host == null || !origin.replaceFirst("^https?://", "").equalsIgnoreCase(host)) {
      return false;
    }
    String name = host.replaceFirst(":\\d+$", "");
    boolean isFixed =
        name.equals("localhost") || name.startsWith("[") || NetUtil.isValidIpV4Address(name);
    return isFixed || !client.isLoopback();
  }

  /** An event: the decoder holds so many bytes of a frame, beside the rest of one read. */
  record PartialFrame(long bytes) {}

  /** Stands before the decoder, which gathers whole frames, and subjects it to flow control. */
  private static final class PartialFrames extends ChannelDuplexHandler {
    private long bytes;

    final ChannelInboundHandlerAdapter behindDecoder =
        new ChannelInboundHandlerAdapter() {
          @Override
          public void channelRead(ChannelHandlerContext ctx, Object frame) {
            if (bytes > 0) {
              bytes = 0;
              ctx.fireUserEventTriggered(new PartialFrame(0));
            }
            ctx.fireChannelRead(frame);
          }
        };

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      bytes += message instanceof ByteBuf octets ? octets.readableBytes() : 0;
      ctx.fireChannelRead(message);
      if (bytes > 0) {
        ctx.fireUserEventTriggered(new PartialFrame(bytes));
      }
    }

    /** The decoder asks for the rest of a frame even if the connection is paused. */
    @Override
    public void read(ChannelHandlerContext ctx) {
      if (ctx.channel().config().isAutoRead()) {
        ctx.read();
      }
    }
  }

  /**
   * Answers only the latest ping, once the earlier pong is sent (RFC 6455, 5.5.3). A write for each
   * ping would hold the thread, and pongs that nobody reads would pile up.
   */
  private static final class Pongs extends ChannelInboundHandlerAdapter {
    private byte @Nullable [] unanswered;
    private boolean isSending;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object frame) {
      if (frame instanceof PingWebSocketFrame ping) {
        unanswered = ByteBufUtil.getBytes(ping.content());
        ping.release();
      } else {
        ctx.fireChannelRead(frame);
      }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ctx) {
      answer(ctx);
      ctx.fireChannelReadComplete();
    }

    private void answer(ChannelHandlerContext ctx) {
      byte[] payload = unanswered;
      if (payload != null && !isSending) {
        unanswered = null;
        isSending = true;
        ctx.writeAndFlush(new PongWebSocketFrame(Unpooled.wrappedBuffer(payload)))
            .addListener(
                sent -> {
                  isSending = false;
                  answer(ctx);
                });
      }
    }
  }

  /** Turns frames into octets, and back. */
  private static final class Octets extends ChannelDuplexHandler {

    /** Only STOMP has text frames. Null before the first octet. */
    private @Nullable Boolean isStomp;

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      if (isStomp == null
          && message instanceof WebSocketFrame first
          && first.content().isReadable()) {
        isStomp = "CS\r\n".indexOf(first.content().getByte(first.content().readerIndex())) >= 0;
      }
      if (message instanceof BinaryWebSocketFrame
          || (message instanceof TextWebSocketFrame && !Boolean.FALSE.equals(isStomp))
          || message instanceof ContinuationWebSocketFrame) {
        ctx.fireChannelRead(((WebSocketFrame) message).content());
      } else {
        log.warn("connection {} closed: expected binary frames", ClientAddress.of(ctx.channel()));
        ReferenceCountUtil.release(message);
        ctx.close();
      }
    }

    /** A frame is too large or malformed: the decoder has told the client. */
    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable error) {
      if (error instanceof CorruptedWebSocketFrameException) {
        log.warn("connection {} closed: {}", ClientAddress.of(ctx.channel()), error.getMessage());
        ctx.close();
      } else {
        ctx.fireExceptionCaught(error);
      }
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
      ctx.write(
          message instanceof ByteBuf octets && octets.isReadable() ? frame(octets) : message,
          promise);
    }

    /** Older clients of STOMP read only text, and browsers close at a text that is not UTF-8. */
    private WebSocketFrame frame(ByteBuf octets) {
      return Boolean.TRUE.equals(isStomp) && ByteBufUtil.isText(octets, StandardCharsets.UTF_8)
          ? new TextWebSocketFrame(octets)
          : new BinaryWebSocketFrame(octets);
    }
  }
}
