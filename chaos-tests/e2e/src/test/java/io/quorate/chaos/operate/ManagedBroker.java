package io.quorate.chaos.operate;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.rabbitmq.client.Address;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.quorate.chaos.cluster.Cluster;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeoutException;

/** A RabbitMQ or a Quorate, through the HTTP API and the AMQP port that both have. */
record ManagedBroker(URI api, List<Address> addresses) {

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final String LOGIN =
      "Basic " + Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8));

  static ManagedBroker of(RabbitMq rabbit) {
    return new ManagedBroker(rabbit.api(), List.of(new Address("127.0.0.1", rabbit.amqpPort)));
  }

  /** The HTTP API is that of node 1. */
  static ManagedBroker of(Cluster cluster) {
    return new ManagedBroker(
        URI.create(cluster.apiUri(1)),
        cluster.nodes().stream()
            .map(node -> new Address(cluster.host(node), cluster.amqpPort(node)))
            .toList());
  }

  /** Single quotes in the body stand for double ones. */
  HttpResponse<String> send(String method, String path, String body) throws Exception {
    return HTTP.send(
        HttpRequest.newBuilder(api.resolve("/api/" + path))
            .header("Authorization", LOGIN)
            .header("Content-Type", "application/json")
            .timeout(Duration.ofSeconds(60))
            .method(method, HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  /** Fails unless the broker accepts the request. */
  JsonElement call(String method, String path, String body) throws Exception {
    HttpResponse<String> reply = send(method, path, body);
    if (reply.statusCode() / 100 != 2) {
      throw new AssertionError(
          method + " " + path + ": " + reply.statusCode() + " " + reply.body());
    }
    return JsonParser.parseString(reply.body());
  }

  List<JsonObject> list(String path) throws Exception {
    return call("GET", path, "").getAsJsonArray().asList().stream()
        .map(JsonElement::getAsJsonObject)
        .toList();
  }

  /** One field of each item of a list. */
  List<String> list(String path, String field) throws Exception {
    return list(path).stream().map(item -> item.get(field).getAsString()).toList();
  }

  void addVhost(String vhost) throws Exception {
    call("PUT", "vhosts/" + vhost, "{}");
    permit(vhost, "guest");
  }

  void permit(String vhost, String user) throws Exception {
    call("PUT", "permissions/" + vhost + "/" + user, "{'configure':'.*','write':'.*','read':'.*'}");
  }

  String uri(String vhost) {
    return "amqp://guest:guest@" + addresses.get(0) + "/" + vhost;
  }

  Connection connect(String vhost) throws IOException, TimeoutException {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setVirtualHost(vhost);
    factory.setAutomaticRecoveryEnabled(false);
    return factory.newConnection(addresses);
  }
}
