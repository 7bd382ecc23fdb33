package io.quorate.node;

import static io.quorate.testing.Polling.within;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.quorate.node.config.Configuration;
import io.quorate.raftqueue.system.FreePort;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** Gives each test a node of its own in this process, which it uses over its sockets. */
abstract class NodeFixture {

  private static final HttpClient API =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @TempDir Path directory;

  final HttpClient http = HttpClient.newHttpClient();
  final Map<String, String> settings = new HashMap<>();
  NodeAssembly node;

  @AfterEach
  void stop() {
    if (node != null) {
      node.close();
    }
  }

  void fill(String queue, int messages, int bodyBytes) throws Exception {
    try (Connection connection = connect();
        Channel channel = connection.createChannel()) {
      channel.queueDeclare(queue, true, false, false, null);
      channel.confirmSelect();
      for (int i = 0; i < messages; i++) {
        channel.basicPublish("", queue, null, new byte[bodyBytes]);
      }
      channel.waitForConfirmsOrDie(30_000);
    }
  }

  HttpResponse<String> callApi(String method, String path, String json) throws Exception {
    return callApi(node.apiPort(), method, path, json);
  }

  /** A call of the HTTP API as {@code guest}. */
  static HttpResponse<String> callApi(int port, String method, String path, String json)
      throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/api/" + path))
            .method(method, HttpRequest.BodyPublishers.ofString(json))
            .header("authorization", basic("guest:guest"))
            .build();
    return API.send(request, HttpResponse.BodyHandlers.ofString());
  }

  /** Sends a request of HTTP without its body, and returns the reader of the reply. */
  static BufferedReader sendHead(Socket socket, String request, String... headers)
      throws IOException {
    socket.setSoTimeout(30_000);
    String head = request + " HTTP/1.1\r\nhost: localhost\r\n" + String.join("\r\n", headers);
    socket.getOutputStream().write(body(head + "\r\n\r\n"));
    return new BufferedReader(
        new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
  }

  static String basic(String login) {
    return "Basic " + Base64.getEncoder().encodeToString(body(login));
  }

  /** Repeats assertions until they hold, for at most 30 seconds. */
  static void awaitAsserted(Callable<?> assertions) {
    within(Duration.ofSeconds(30))
        .pollInterval(Duration.ofMillis(50))
        .untilAsserted(assertions::call);
  }

  void start() throws Exception {
    node = NodeAssembly.start(configuration(), new CompletableFuture<>());
  }

  Configuration configuration() throws Exception {
    Map<String, String> all = new HashMap<>();
    all.put("data.dir", directory.resolve("data").toString());
    all.put("amqp.port", "0");
    all.put("admin.port", "0");
    all.put("http.port", "0");
    all.put("api.port", "0");
    if (!settings.containsKey("cluster.nodes")) {
      all.put("raft.port", Integer.toString(raftPort()));
    }
    all.putAll(settings);
    return Configuration.load(null, Map.of(), all);
  }

  /** The same at each start of a test: a Raft group stores the addresses of its members. */
  int raftPort() throws IOException {
    return Integer.parseInt(
        settings.computeIfAbsent("raft.port", name -> Integer.toString(FreePort.reserve())));
  }

  Connection connect() throws Exception {
    return connect(Map.of("amqp.port", Integer.toString(node.amqpPort())));
  }

  static Connection connect(Map<String, String> where) throws Exception {
    return factory(Integer.parseInt(where.get("amqp.port"))).newConnection();
  }

  static ConnectionFactory factory(int port) {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(port);
    factory.setAutomaticRecoveryEnabled(false);
    return factory;
  }

  HttpResponse<String> get(String path) throws Exception {
    return get(node.httpPort(), path);
  }

  HttpResponse<String> get(int port, String path) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
            .timeout(Duration.ofSeconds(10))
            .build();
    return http.send(request, HttpResponse.BodyHandlers.ofString());
  }

  static byte[] body(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
