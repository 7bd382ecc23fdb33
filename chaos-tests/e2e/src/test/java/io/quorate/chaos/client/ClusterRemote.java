package io.quorate.chaos.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.Gson;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.Requirements;
import io.quorate.chaos.operate.RabbitMq;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lets a test in another language find the nodes of a cluster and cause faults, by requests such as
 * {@code POST /kill/3} on loopback. Its client is {@code admin-api/console/test/cluster.js}.
 */
final class ClusterRemote implements AutoCloseable {

  private final Cluster cluster;
  private final Map<String, IntConsumer> faults;
  private final HttpServer server;
  private final Path rabbitMqHome;
  private volatile @Nullable RabbitMq rabbitMq;

  /**
   * @param rabbitMqHome an empty directory, for a test that asks for a RabbitMQ
   */
  ClusterRemote(Cluster cluster, Path rabbitMqHome) throws IOException {
    this.cluster = cluster;
    this.rabbitMqHome = rabbitMqHome;
    faults =
        Map.of(
            "kill", cluster::kill,
            "freeze", cluster::pause,
            "thaw", cluster::resume,
            "forget", cluster::forget);
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/", this::serve);
    server.start();
  }

  String uri() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  private void serve(HttpExchange exchange) throws IOException {
    int status = 200;
    String reply;
    try {
      reply = new Gson().toJson(act(exchange.getRequestURI().getPath().substring(1).split("/", 2)));
    } catch (IOException | RuntimeException | AssertionError e) {
      status = 500;
      reply = e.toString();
    }
    try (exchange) {
      exchange.sendResponseHeaders(status, 0);
      exchange.getResponseBody().write(reply.getBytes(UTF_8));
    }
  }

  private Object act(String[] words) throws IOException {
    switch (words[0]) {
      case "node":
        return addresses(Integer.parseInt(words[1]));
      case "join":
        return cluster.join();
      case "rabbitmq":
        return startRabbitMq();
      case "heal":
        cluster.heal();
        return true;
      default:
        faults.get(words[0]).accept(Integer.parseInt(words[1]));
        return true;
    }
  }

  private Map<String, String> addresses(int node) {
    return Map.of(
        "api", cluster.apiUri(node),
        "amqp", "amqp://guest:guest@" + cluster.host(node) + ":" + cluster.amqpPort(node),
        "admin", cluster.admin(node).address(),
        "key", cluster.data(node).resolve("operator.key").toString(),
        "quorate", cluster.distribution().resolve("bin/quorate").toString());
  }

  private Map<String, String> startRabbitMq() throws IOException {
    Requirements.check(RabbitMq.obstacle());
    RabbitMq started = RabbitMq.start(rabbitMqHome);
    rabbitMq = started;
    return Map.of("api", "" + started.api(), "amqp", "amqp://127.0.0.1:" + started.amqpPort);
  }

  @Override
  public void close() {
    server.stop(0);
    Optional.ofNullable(rabbitMq).ifPresent(RabbitMq::close);
  }
}
