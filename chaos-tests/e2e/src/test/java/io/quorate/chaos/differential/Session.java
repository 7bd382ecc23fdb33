package io.quorate.chaos.differential;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A virtual host of one broker, in which one case runs at a time. */
final class Session implements AutoCloseable {

  static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final String LOGIN =
      "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(StandardCharsets.UTF_8));
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  final Broker broker;

  /** The same at both brokers. It needs no escapes in a path. */
  final String vhost;

  final BareChannel amqp;

  /** A second connection, for what belongs to the first one. */
  final BareChannel otherAmqp;

  private @Nullable BareStream stream;
  private @Nullable BareStomp stomp;

  Session(Broker broker, String vhost) throws IOException, InterruptedException {
    this.broker = broker;
    this.vhost = vhost;
    this.amqp = new BareChannel(broker, vhost);
    this.otherAmqp = new BareChannel(broker, vhost);
    String all = "{\"configure\": \".*\", \"write\": \".*\", \"read\": \".*\"}";
    for (HttpResponse<String> reply :
        List.of(
            http("PUT", "/api/vhosts/" + vhost, "{}"),
            http("PUT", "/api/permissions/" + vhost + "/guest", all))) {
      if (reply.statusCode() >= 300) {
        throw new IOException(reply + ": " + reply.body());
      }
    }
  }

  /** Stays open until {@link #disconnect}. */
  BareStream stream() throws IOException {
    if (stream == null) {
      stream = new BareStream(broker, vhost);
    }
    return stream;
  }

  /** Stays open until {@link #disconnect}. */
  BareStomp stomp() throws IOException {
    if (stomp == null) {
      stomp = newStomp();
    }
    return stomp;
  }

  BareStomp newStomp() throws IOException {
    return new BareStomp(broker.host(), broker.stompPort(), vhost);
  }

  /** The clean-up of a case with the stream protocol or STOMP. */
  Map<String, String> disconnect() throws IOException {
    if (stream != null) {
      stream.close();
      stream = null;
    }
    if (stomp != null) {
      stomp.close();
      stomp = null;
    }
    return Map.of();
  }

  /** A request with the login of {@code guest}. */
  HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(broker.api().resolve(path))
        .timeout(PATIENCE)
        .header("Authorization", LOGIN);
  }

  HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
    return HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  HttpResponse<String> http(String method, String path, String json)
      throws IOException, InterruptedException {
    return send(
        request(path)
            .header("Content-Type", "application/json")
            .method(method, HttpRequest.BodyPublishers.ofString(json)));
  }

  @Override
  public void close() throws IOException {
    amqp.close();
    otherAmqp.close();
    try {
      http("DELETE", "/api/vhosts/" + vhost, "");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
