package io.quorate.node.http;

import static io.netty.handler.codec.http.HttpHeaderNames.ALLOW;
import static io.netty.handler.codec.http.HttpHeaderNames.CONNECTION;
import static io.netty.handler.codec.http.HttpHeaderNames.CONTENT_LENGTH;
import static io.netty.handler.codec.http.HttpHeaderNames.CONTENT_TYPE;
import static io.netty.handler.codec.http.HttpHeaderNames.WWW_AUTHENTICATE;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.timeout.ReadTimeoutException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the requests of one connection. */
final class PageHandler extends SimpleChannelInboundHandler<FullHttpRequest> {

  private static final Logger LOG = LoggerFactory.getLogger(PageHandler.class);

  private final Map<String, Route> pages;
  private boolean isReplying;

  PageHandler(Map<String, Route> pages) {
    this.pages = pages;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, FullHttpRequest received) {
    if (!context.channel().isWritable() || isReplying) {
      context.close(); // it asks for pages and does not read them
      return;
    }
    // Netty releases the received request before a login has been checked.
    HttpRequest request =
        new DefaultHttpRequest(
            received.protocolVersion(), received.method(), received.uri(), received.headers());
    request.setDecoderResult(received.decoderResult());
    if (request.decoderResult().isFailure()) {
      send(context, request, Page.text(400, "invalid HTTP request"));
    } else if (!request.method().equals(HttpMethod.HEAD)
        && !request.method().equals(HttpMethod.GET)) {
      send(context, request, Page.text(405, "unsupported method: expected GET or HEAD"));
    } else {
      route(context, request);
    }
  }

  private void route(ChannelHandlerContext context, HttpRequest request) {
    Route route;
    Map<String, List<String>> parameters;
    try {
      QueryStringDecoder decoder = new QueryStringDecoder(request.uri());
      route = pages.get(decoder.path());
      parameters = decoder.parameters();
    } catch (IllegalArgumentException e) {
      send(context, request, Page.text(400, "invalid path or query"));
      return;
    }
    if (route == null) {
      String paths = String.join(", ", pages.keySet());
      send(context, request, Page.text(404, "unknown path: expected one of " + paths));
      return;
    }
    CompletableFuture<PageSource> source =
        route.choose(
            request,
            (InetSocketAddress) context.channel().remoteAddress(),
            (InetSocketAddress) context.channel().localAddress());
    Runnable reply =
        () -> {
          isReplying = false;
          send(context, request, create(source, parameters, request.uri()));
        };
    if (source.isDone()) {
      reply.run();
    } else {
      isReplying = true;
      source.whenCompleteAsync((chosen, failure) -> reply.run(), context.executor());
    }
  }

  private void send(ChannelHandlerContext context, HttpRequest request, Page page) {
    boolean bad = request.decoderResult().isFailure();
    boolean head = request.method().equals(HttpMethod.HEAD);
    if (!head && page.rest().hasNext()) {
      sendInParts(context, request, page);
      return;
    }
    boolean keepAlive = !bad && HttpUtil.isKeepAlive(request);
    FullHttpResponse response = response(page, head);
    HttpUtil.setKeepAlive(response.headers(), HttpVersion.HTTP_1_1, keepAlive);
    var written = context.writeAndFlush(response);
    if (!keepAlive) {
      written.addListener(ChannelFutureListener.CLOSE);
    }
  }

  /** HTTP/1.0 has no chunks, so there the end of the connection is the end of the page. */
  private void sendInParts(ChannelHandlerContext context, HttpRequest request, Page page) {
    boolean hasChunks = request.protocolVersion().equals(HttpVersion.HTTP_1_1);
    boolean keepAlive = hasChunks && HttpUtil.isKeepAlive(request);
    var response =
        new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(page.status()));
    response.headers().set(CONTENT_TYPE, page.contentType());
    HttpUtil.setTransferEncodingChunked(response, hasChunks);
    HttpUtil.setKeepAlive(response, keepAlive);
    isReplying = true;
    context.write(response);
    sendPart(context, page.body(), page.rest(), keepAlive);
  }

  /**
   * The next part is made when the socket has taken this one, and other connections had their turn.
   */
  private void sendPart(
      ChannelHandlerContext context, String part, Iterator<String> rest, boolean keepAlive) {
    ByteBuf bytes = Unpooled.wrappedBuffer(part.getBytes(StandardCharsets.UTF_8));
    if (!rest.hasNext()) {
      isReplying = false;
      context
          .writeAndFlush(new DefaultLastHttpContent(bytes))
          .addListener(
              keepAlive ? ChannelFutureListener.CLOSE_ON_FAILURE : ChannelFutureListener.CLOSE);
      return;
    }
    Runnable next = () -> sendPart(context, rest.next(), rest, keepAlive);
    context
        .writeAndFlush(new DefaultHttpContent(bytes))
        .addListener(
            written -> {
              if (written.isSuccess()) {
                context.executor().schedule(next, 1, TimeUnit.MICROSECONDS);
              } else {
                context.close();
              }
            });
  }

  private static Page create(
      CompletableFuture<PageSource> source, Map<String, List<String>> parameters, String uri) {
    try {
      return source.join().create(parameters);
    } catch (RuntimeException e) {
      LOG.error("failed to create the page {}", uri, e);
      return Page.text(500, "failed to create the page; see the log of the node");
    }
  }

  private static FullHttpResponse response(Page page, boolean head) {
    byte[] body = page.body().getBytes(StandardCharsets.UTF_8);
    ByteBuf content = head ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(body);
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(page.status()), content);
    response
        .headers()
        .set(CONTENT_TYPE, page.contentType())
        .setInt(CONTENT_LENGTH, body.length)
        .remove(CONNECTION);
    if (page.status() == 405) {
      response.headers().set(ALLOW, "GET, HEAD");
    } else if (page.status() == 401) {
      response.headers().set(WWW_AUTHENTICATE, "Basic realm=\"Quorate metrics\"");
    }
    return response;
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (cause instanceof IOException || cause instanceof ReadTimeoutException) {
      LOG.debug("HTTP connection closed: {}", cause.toString());
    } else {
      LOG.warn("HTTP connection closed: {}", cause.toString());
    }
    context.close();
  }
}
