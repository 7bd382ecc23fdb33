package io.quorate.admin.http;

import com.google.gson.JsonObject;
import io.quorate.admin.Json;
import io.quorate.admin.service.CallMemory;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClosedException;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.net.impl.ConnectionBase;
import io.vertx.ext.web.RoutingContext;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends replies and errors. Called on the event loop. */
final class Responses {

  private static final Logger LOG = LoggerFactory.getLogger(Responses.class);

  private Responses() {}

  /**
   * @param rows has counted what the parts of the reply hold
   */
  static void send(
      RoutingContext context,
      Reply reply,
      CallMemory rows,
      MemoryBudget budget,
      Executor executor) {
    HttpServerResponse response = context.response().setStatusCode(reply.status());
    reply.headers().forEach(response::putHeader);
    String cookie = response.headers().get("Set-Cookie");
    if (cookie != null && context.request().isSSL()) { // a node can have a plain port too
      response.putHeader("Set-Cookie", Sessions.secured(cookie));
    }
    Supplier<CompletableFuture<List<JsonObject>>> parts = reply.parts();
    if (parts != null) {
      asJson(response).setChunked(true);
      sendParts(context, parts, rows, "[", executor);
    } else if (reply.body() == null) {
      response.end();
    } else {
      CallMemory memory = new CallMemory(budget);
      Future<Void> sent = asJson(response).end(reply.body());
      memory.onReply(reply.body().length(), () -> abort(context));
      sent.onComplete(done -> memory.end());
    }
  }

  /** On any thread. Vert.x's own close would keep the reply until the client has read it. */
  private static void abort(RoutingContext context) {
    ((ConnectionBase) context.request().connection()).channelHandlerContext().close();
  }

  private static HttpServerResponse asJson(HttpServerResponse response) {
    return response
        .putHeader("Content-Type", "application/json")
        .putHeader("Cache-Control", "no-cache");
  }

  /** Describes the next part when the client has read the one before. */
  private static void sendParts(
      RoutingContext context,
      Supplier<CompletableFuture<List<JsonObject>>> parts,
      CallMemory rows,
      String separator,
      Executor executor) {
    Context loop = context.vertx().getOrCreateContext();
    CompletableFuture.supplyAsync(parts, executor)
        .thenCompose(Function.identity())
        .thenApplyAsync(part -> encode(part, separator), executor)
        .whenComplete(
            (text, failure) ->
                loop.runOnContext(
                    done -> {
                      HttpServerResponse response = context.response();
                      if (failure != null) {
                        if (!(RefusedException.cause(failure)
                            instanceof RejectedExecutionException)) {
                          LOG.warn(
                              "a list ends early: {}", RefusedException.cause(failure).toString());
                        }
                        context.request().connection().close(); // the client notices
                      } else if (text == null) {
                        response.end(separator.equals("[") ? "[]" : "]");
                      } else if (!response.closed()) {
                        rows.awaitReader(() -> abort(context));
                        response
                            .write(text)
                            .onSuccess(written -> rows.onSent())
                            .onSuccess(written -> sendParts(context, parts, rows, ",", executor));
                      }
                    }));
  }

  /** Null after the last part. */
  private static @Nullable Buffer encode(List<JsonObject> part, String separator) {
    if (part.isEmpty()) {
      return null;
    }
    StringBuilder text = new StringBuilder();
    String before = separator;
    for (JsonObject item : part) {
      text.append(before).append(item);
      before = ",";
    }
    return Buffer.buffer(text.toString());
  }

  static void fail(RoutingContext context, HttpError error) {
    if (!context.response().ended()) {
      asJson(context.response())
          .setStatusCode(error.status())
          .end(Json.of(error.body()).toString());
    }
  }

  /** Vert.x has refused the request, or a handler has failed. */
  static void onFailure(RoutingContext context) {
    Throwable failure = context.failure();
    int status = context.statusCode();
    if (status >= 400 && status < 500) {
      fail(context, new HttpError(status, "bad_request", "invalid request"));
    } else if (failure instanceof HttpClosedException || failure instanceof IOException) {
      LOG.debug("the client of HTTP call {} has left", context.request().path());
    } else {
      LOG.error("HTTP call {} failed unexpectedly", context.request().path(), failure);
      fail(
          context,
          new HttpError(500, "internal_server_error", "unexpected error; see the log of the node"));
    }
  }

  /** Adds the headers that limit what a browser does with a file. */
  static HttpServerResponse restrict(HttpServerResponse response, String policy) {
    return response
        .putHeader("Content-Security-Policy", policy)
        .putHeader("X-Content-Type-Options", "nosniff")
        .putHeader("Referrer-Policy", "no-referrer");
  }
}
