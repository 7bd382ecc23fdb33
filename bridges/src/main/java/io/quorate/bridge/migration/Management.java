package io.quorate.bridge.migration;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.bridge.net.Network;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.JdkSSLEngineOptions;
import io.vertx.core.net.SocketAddress;
import io.vertx.core.spi.tls.SslContextFactory;
import java.io.IOException;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * RabbitMQ's management API, at the first of its nodes that replies. Calls block. They throw {@link
 * RefusedException} for a status from 400 to 499, and with UNAVAILABLE for a change that gets 500;
 * else {@link IOException}. For one thread.
 */
final class Management implements AutoCloseable {

  static final ObjectMapper JSON = new ObjectMapper();

  private static final int MAX_REPLY_BYTES = 64 << 20;
  private static final int CONNECT_MS = 3_000;
  private static final int IDLE_MS = 20_000;
  private static final int REPLY_SECONDS = 120;

  private record Reply(int status, Buffer body) {}

  private final Network network;
  private final Rabbit rabbit;
  private final Map<BridgeUri, HttpClient> clients = new HashMap<>();
  private int current;

  /** How long a reply may take to begin. A broker with many queues needs long for a list. */
  private long idleMs = IDLE_MS;

  Management(Network network, Rabbit rabbit) {
    this.network = network;
    this.rabbit = rabbit;
  }

  /** A path below {@code /api} with these names in the places of {@code %s}. */
  static String path(String form, String... names) {
    return form.formatted(
        Stream.of(names).map(name -> URLEncoder.encode(name, UTF_8).replace("+", "%20")).toArray());
  }

  /** Waits as long as possible for each reply, instead of trying another node early. */
  void bePatient() {
    idleMs = TimeUnit.SECONDS.toMillis(REPLY_SECONDS);
  }

  JsonNode get(String path) throws IOException {
    return send(HttpMethod.GET, path, null);
  }

  /** A health check, which answers with the status 503 if it has found something. */
  JsonNode check(String name) throws IOException {
    return send(HttpMethod.GET, "/health/checks/" + name, null, true);
  }

  /** Sends a request without a body, for something that may be gone. The reply is empty then. */
  Optional<JsonNode> sendIfFound(HttpMethod method, String path) throws IOException {
    try {
      return Optional.of(send(method, path, null));
    } catch (RefusedException e) {
      if (e.reason() != Reason.NOT_FOUND) {
        throw e;
      }
      return Optional.empty();
    }
  }

  JsonNode send(HttpMethod method, String path, @Nullable Object body) throws IOException {
    return send(method, path, body, false);
  }

  private JsonNode send(HttpMethod method, String path, @Nullable Object body, boolean isCheck)
      throws IOException {
    Buffer content = body == null ? Buffer.buffer() : Buffer.buffer(JSON.writeValueAsBytes(body));
    List<String> failures = new ArrayList<>();
    boolean failsAtChange = false;
    while (failures.size() < rabbit.apis().size()) {
      BridgeUri api = rabbit.apis().get(current);
      long beganNanos = System.nanoTime();
      try {
        Reply reply = Blocking.await(request(api, method, path, content), REPLY_SECONDS);
        failsAtChange |= reply.status() == 500 && !method.equals(HttpMethod.GET);
        return read(reply, isCheck);
      } catch (IOException e) {
        failures.add(api + ": " + e.getMessage());
        if (TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNanos) >= idleMs) {
          idleMs = Math.min(2 * idleMs, TimeUnit.SECONDS.toMillis(REPLY_SECONDS));
        }
        current = (current + 1) % rabbit.apis().size();
      }
    }
    if (failsAtChange) {
      throw new RefusedException(Reason.UNAVAILABLE, String.join("; ", failures));
    }
    throw new IOException("cannot read RabbitMQ at " + String.join("; ", failures));
  }

  private CompletableFuture<Reply> request(
      BridgeUri api, HttpMethod method, String path, Buffer content) throws IOException {
    byte[] login = (rabbit.user() + ":" + rabbit.password()).getBytes(UTF_8);
    RequestOptions options =
        new RequestOptions()
            .setServer(SocketAddress.inetSocketAddress(network.resolve(api)))
            .setHost(api.host())
            .setPort(api.portOrDefault())
            .setMethod(method)
            .setURI(api.path().replaceFirst("(/api)?/*$", "") + "/api" + path)
            .setIdleTimeout(idleMs)
            .putHeader("Authorization", "Basic " + Base64.getEncoder().encodeToString(login))
            .putHeader("Content-Type", "application/json");
    HttpClient client = client(api);
    CompletableFuture<Reply> reply = new CompletableFuture<>();
    // On the client's own thread, or a body could arrive before it has a handler.
    network
        .vertx()
        .runOnContext(
            started ->
                client
                    .request(options)
                    .compose(request -> request.send(content))
                    .compose(Management::receive)
                    .onComplete(reply::complete, reply::completeExceptionally));
    return reply;
  }

  private static Future<Reply> receive(HttpClientResponse response) {
    Buffer body = Buffer.buffer();
    response.handler(
        part -> {
          if (body.length() + part.length() <= MAX_REPLY_BYTES) {
            body.appendBuffer(part);
          } else {
            response.request().reset(0, new IOException("a reply has more than 64 MiB"));
          }
        });
    return response.end().map(ended -> new Reply(response.statusCode(), body));
  }

  private static JsonNode read(Reply reply, boolean isCheck) throws IOException {
    JsonNode json;
    try {
      json = JSON.readTree(reply.body().getBytes());
    } catch (IOException e) {
      json = null; // what another kind of server says is not shown
    }
    int status = reply.status();
    if ((status / 100 == 2 || (isCheck && status == 503)) && json != null) {
      return json;
    }
    String reason = json == null ? "" : json.path("reason").asText("");
    if (status / 100 == 4) {
      throw new RefusedException(
          status == 404
              ? Reason.NOT_FOUND
              : status == 401 ? Reason.ACCESS_REFUSED : Reason.PRECONDITION_FAILED,
          reason.isEmpty() ? "status " + status : reason);
    }
    throw new IOException("expected JSON from the management API, got status " + status);
  }

  private HttpClient client(BridgeUri api) throws IOException {
    HttpClient client = clients.get(api);
    if (client == null) {
      HttpClientOptions options = new HttpClientOptions().setConnectTimeout(CONNECT_MS);
      // RabbitMQ closes a connection that has been idle for five seconds.
      options.setKeepAliveTimeout(3);
      if (api.isEncrypted()) {
        options.setSsl(true).setVerifyHost(true).setSslEngineOptions(new Keys(network.tls(api)));
      }
      client =
          network
              .vertx()
              .httpClientBuilder()
              .with(options)
              // A request reports its failure, and that of an idle connection is no error.
              .withConnectHandler(connection -> connection.exceptionHandler(e -> {}))
              .build();
      clients.put(api, client);
    }
    return client;
  }

  /** Gives Vert.x the keys and authorities that the URI names. */
  private static final class Keys extends JdkSSLEngineOptions {
    private final SSLContext context;

    Keys(SSLContext context) {
      this.context = context;
    }

    @Override
    public JdkSSLEngineOptions copy() {
      return new Keys(context);
    }

    @Override
    public SslContextFactory sslContextFactory() {
      return () ->
          new JdkSslContext(
              context,
              true,
              null,
              IdentityCipherSuiteFilter.INSTANCE,
              null,
              ClientAuth.NONE,
              null,
              false);
    }
  }

  @Override
  public void close() {
    clients.values().forEach(HttpClient::close);
  }
}
