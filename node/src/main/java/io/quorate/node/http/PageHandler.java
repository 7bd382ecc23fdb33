package io.quorate.node.http;

import io.netty.handler.codec.http.QueryStringDecoder;
import io.vertx.core.Handler;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.impl.ConnectionBase;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers GET and HEAD with pages. One thread creates them, and Vert.x drops a request's body. */
public final class PageHandler implements Handler<HttpServerRequest> {

  private static final Logger LOG = LoggerFactory.getLogger(PageHandler.class);

  private static final int LINE_BYTES = 4096;
  private static final int HEADER_BYTES = 8192;
  private static final int IDLE_SECONDS = 30;

  private final Map<String, PageSource> pages;

  /**
   * @param pages by path
   */
  public PageHandler(Map<String, PageSource> pages) {
    this.pages = new TreeMap<>(pages);
  }

  /** The limits of the port, which needs no login. */
  public static HttpServerOptions limits() {
    return new HttpServerOptions()
        .setMaxInitialLineLength(LINE_BYTES)
        .setMaxHeaderSize(HEADER_BYTES)
        .setReadIdleTimeout(IDLE_SECONDS);
  }

  @Override
  public void handle(HttpServerRequest request) {
    HttpServerResponse response = request.response();
    if (response.writeQueueFull()) {
      // The client asks for pages and does not read them. Vert.x's own close would wait for it.
      ((ConnectionBase) request.connection()).channelHandlerContext().close();
      return;
    }
    boolean isGet = request.method().equals(HttpMethod.GET);
    Page page;
    if (isGet || request.method().equals(HttpMethod.HEAD)) {
      page = pageAt(request.uri());
    } else {
      page = Page.text(405, "unsupported method: expected GET or HEAD");
      response.putHeader("allow", "GET, HEAD");
    }
    response.setStatusCode(page.status()).putHeader("content-type", page.contentType());
    if (isGet && page.rest().hasNext()) {
      response.setChunked(true);
      sendParts(request, page.body(), page.rest(), Vertx.currentContext().owner());
    } else {
      Buffer body = Buffer.buffer(page.body());
      response.putHeader("content-length", Integer.toString(body.length())).end(body);
    }
  }

  /**
   * The next part is made when the socket has taken this one, and other connections had their turn.
   */
  private static void sendParts(
      HttpServerRequest request, String part, Iterator<String> rest, Vertx vertx) {
    if (rest.hasNext()) {
      request
          .response()
          .write(part)
          .onSuccess(sent -> vertx.setTimer(1, id -> sendParts(request, rest.next(), rest, vertx)));
    } else if (request.version() == HttpVersion.HTTP_1_0) {
      // HTTP/1.0 has no chunks, so the end of the connection is the end of the page.
      request.response().end(part).onComplete(sent -> request.connection().close());
    } else {
      request.response().end(part);
    }
  }

  private Page pageAt(String uri) {
    PageSource found;
    Map<String, List<String>> parameters;
    try {
      QueryStringDecoder decoder = new QueryStringDecoder(uri);
      found = pages.get(decoder.path());
      parameters = decoder.parameters();
    } catch (IllegalArgumentException e) {
      return Page.text(400, "invalid path or query");
    }
    if (found == null) {
      return Page.text(404, "unknown path: expected one of " + String.join(", ", pages.keySet()));
    }
    try {
      return found.create(parameters);
    } catch (RuntimeException e) {
      LOG.error("failed to create the page {}", uri, e);
      return Page.text(500, "failed to create the page; see the log of the node");
    }
  }
}
