package io.quorate.bridge.webhook;

import io.quorate.bridge.Context;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.bridge.net.HttpSockets;
import io.quorate.bridge.net.Network;
import io.quorate.bridge.webhook.Answer.Kind;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.tls.ClientTls;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;

/** The HTTP client of one webhook. It follows no redirect and uses no proxy. Thread-safe. */
final class Poster {

  /** Less than servers usually wait: a request that crosses their close counts as an attempt. */
  private static final int KEEP_ALIVE_SECONDS = 2;

  private final Network network;
  private final Vertx vertx;
  private final Webhook webhook;
  private final Signer signer;
  private final HttpClient client;
  private final Set<CompletableFuture<Answer>> running = ConcurrentHashMap.newKeySet();

  /** Fails if the address is not allowed, or a file cannot be read. */
  static CompletableFuture<Poster> open(Network network, Webhook webhook) {
    return network
        .vertx()
        .executeBlocking(() -> new Poster(network, webhook), false)
        .toCompletionStage()
        .toCompletableFuture();
  }

  private Poster(Network network, Webhook webhook) throws IOException {
    network.resolve(webhook.uri());
    this.network = network;
    this.vertx = network.vertx();
    this.webhook = webhook;
    this.signer = signer(network, webhook);
    HttpClientOptions options =
        new HttpClientOptions()
            .setSsl(webhook.uri().isEncrypted())
            .setVerifyHost(true)
            .setKeepAliveTimeout(KEEP_ALIVE_SECONDS)
            .setConnectTimeout((int) webhook.timeout().toMillis());
    if (webhook.authorities() != null) {
      options.setTrustOptions(
          TrustOptions.wrap(
              ClientTls.trust(network.file("dest-cacertfile", webhook.authorities()))));
    }
    this.client =
        vertx
            .httpClientBuilder()
            .with(options)
            .with(new PoolOptions().setHttp1MaxSize(Webhook.MAX_WINDOW))
            .withConnectHandler(connection -> onConnected(connection, network.webhookSockets()))
            .build();
  }

  private static void onConnected(HttpConnection connection, HttpSockets sockets) {
    sockets.onOpened();
    connection.closeHandler(closed -> sockets.onClosed());
    // A request reports its failure, and that of an idle connection is no error.
    connection.exceptionHandler(e -> {});
  }

  private static Signer signer(Network network, Webhook webhook) throws IOException {
    List<String> secrets = new ArrayList<>(webhook.secrets());
    if (webhook.secretsFile() != null) {
      String text = Network.read(network.file("dest-secrets-file", webhook.secretsFile()));
      secrets.addAll(List.of(text.strip().split("\\s+", -1)));
    }
    try {
      return new Signer(secrets);
    } catch (IllegalArgumentException e) {
      throw new IOException("dest-secrets-file: " + e.getMessage(), e);
    }
  }

  /** Never fails. */
  CompletableFuture<Answer> send(Post post) {
    return network.webhookSockets().run(this, () -> sendNow(post));
  }

  private CompletableFuture<Answer> sendNow(Post post) {
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    running.add(answer);
    answer.thenRun(() -> running.remove(answer));
    vertx
        .executeBlocking(() -> options(network.resolve(webhook.uri()), post), false)
        .compose(client::request)
        .onSuccess(request -> send(request, post, answer))
        .onFailure(e -> answer.complete(Answer.of(Kind.UNREACHABLE, Context.reason(e))));
    return answer;
  }

  private RequestOptions options(InetSocketAddress address, Post post) {
    BridgeUri uri = webhook.uri();
    String path = uri.path().isEmpty() ? "/" : uri.path();
    long seconds = Instant.now().getEpochSecond();
    RequestOptions options =
        new RequestOptions()
            .setMethod(HttpMethod.POST)
            .setServer(SocketAddress.inetSocketAddress(address))
            .setHost(uri.host())
            .setPort(uri.portOrDefault())
            .setURI(uri.query().isEmpty() ? path : path + "?" + uri.query())
            .setFollowRedirects(false)
            .putHeader("User-Agent", "Quorate/" + Release.THIS.version())
            .putHeader("webhook-id", post.id())
            .putHeader("webhook-timestamp", Long.toString(seconds));
    post.headers().forEach(options::putHeader);
    String signature = signer.sign(post.id(), seconds, post.body());
    if (!signature.isEmpty()) {
      options.putHeader("webhook-signature", signature);
    }
    if (uri.user() != null) {
      String login = uri.user() + ":" + Objects.requireNonNullElse(uri.password(), "");
      options.putHeader(
          "Authorization",
          "Basic " + Base64.getEncoder().encodeToString(login.getBytes(StandardCharsets.UTF_8)));
    }
    return options;
  }

  /** The status counts, also if the rest of the reply never comes. */
  private void send(HttpClientRequest request, Post post, CompletableFuture<Answer> answer) {
    AtomicReference<Answer> known =
        new AtomicReference<>(
            Answer.of(Kind.FAILED, "the receiver has given no valid answer within dest-timeout"));
    long deadline =
        vertx.setTimer(
            webhook.timeout().toMillis(),
            timer -> {
              request.connection().close();
              answer.complete(known.get());
            });
    if (!network.webhookSockets().canKeepOpen()) {
      request.putHeader("Connection", "close");
    }
    request.exceptionHandler(e -> {}); // the future reports it
    request
        .send(Buffer.buffer(post.body().toByteArray()))
        .compose(
            reply -> {
              known.set(Answer.ofStatus(reply.statusCode(), reply.getHeader("Retry-After")));
              return reply.exceptionHandler(e -> {}).end();
            })
        .onComplete(
            done -> {
              vertx.cancelTimer(deadline);
              answer.complete(known.get());
            });
  }

  void close() {
    network.webhookSockets().forget(this);
    client.close();
    // Their turns must pass on, whatever the closed client still reports.
    running.forEach(
        answer -> answer.complete(Answer.of(Kind.UNREACHABLE, "the webhook has stopped")));
  }
}
