package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.quorate.node.config.Configuration;
import io.quorate.node.lifecycle.ExitCode;
import io.quorate.node.lifecycle.StartException;
import io.quorate.raftqueue.system.FreePort;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Three servers in the process of a test, each with a key file of its own, and their log. */
abstract class ThreeServers {
  static final List<String> QUEUES = List.of("a", "b", "c");
  static final List<Integer> ALL = List.of(1, 2, 3);

  record Server(CompletableFuture<NodeAssembly> started, CompletableFuture<ExitCode> stop) {
    NodeAssembly node() throws Exception {
      return started.get(60, TimeUnit.SECONDS);
    }

    void close() {
      stop.complete(ExitCode.STOPPED);
      started.thenAccept(NodeAssembly::close).exceptionally(refused -> null).join();
    }
  }

  @TempDir Path directory;
  final List<Integer> ports = ALL.stream().map(node -> FreePort.reserve()).toList();
  final String key = ClusterKey.create();
  private final List<Server> servers = new ArrayList<>();
  final Queue<String> lines = new ConcurrentLinkedQueue<>();
  final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
  private final AppenderBase<ILoggingEvent> log =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          lines.add(event.getFormattedMessage());
        }
      };

  @BeforeEach
  void prepare() throws IOException {
    for (int node : ALL) {
      Files.writeString(keyFile(node), key);
    }
    log.start();
    root.addAppender(log);
  }

  @AfterEach
  void stopAll() {
    root.detachAppender(log);
    servers.parallelStream().forEach(Server::close);
  }

  Path keyFile(int node) {
    return directory.resolve(node + ".pem");
  }

  List<Server> startAll() throws Exception {
    List<Server> all = List.of(start(1, "1"), start(2, "2"), start(3, "3"));
    for (Server server : all) {
      server.node();
    }
    await(() -> lines.stream().filter(line -> line.endsWith(" is up")).count() >= 6);
    return all;
  }

  /**
   * @param changes names and values of further settings, in turn. Null removes a setting
   */
  Configuration configure(int node, String data, String... changes) throws Exception {
    Map<String, String> settings = new HashMap<>();
    settings.put("node.id", "" + node);
    settings.put(
        "cluster.nodes",
        ALL.stream()
            .map(id -> id + "@127.0.0.1:" + ports.get(id - 1))
            .collect(Collectors.joining(",")));
    settings.put("cluster.key", keyFile(node).toString());
    settings.put("data.dir", directory.resolve(data).toString());
    for (int i = 0; i < changes.length; i += 2) {
      settings.put(changes[i], changes[i + 1]);
    }
    for (String port : List.of("amqp.port", "admin.port", "http.port", "api.port")) {
      settings.putIfAbsent(port, "0");
    }
    settings.put("node.leads", "1"); // The nodes share the cores and the heap.
    settings.put("cluster.balance-interval", "0s");
    settings.values().removeIf(Objects::isNull);
    return Configuration.load(null, Map.of(), settings);
  }

  /** Starts a node as its process does, which can start it again. It has no {@code node()}. */
  Server launch(int node, String data, String... changes) throws Exception {
    Configuration configuration = configure(node, data, changes);
    CompletableFuture<ExitCode> stop = new CompletableFuture<>();
    Server server = new Server(new CompletableFuture<>(), stop);
    servers.add(server);
    new Thread(
            () -> {
              try {
                ExitCode code = NodeAssembly.run(configuration, stop);
                server.started.completeExceptionally(new IllegalStateException("ended: " + code));
              } catch (StartException | RuntimeException e) {
                server.started.completeExceptionally(e);
              }
            })
        .start();
    return server;
  }

  /** Runs the command line with the operator key of a data directory, and returns its output. */
  String asOperator(String data, int adminPort, String command, boolean succeeds) {
    return CommandCalls.run(
        adminPort,
        command + " --key " + directory.resolve(data).resolve(NodeAssembly.OPERATOR_KEY),
        succeeds);
  }

  Server start(int node, String data, String... changes) throws Exception {
    Configuration configuration = configure(node, data, changes);
    Server server = new Server(new CompletableFuture<>(), new CompletableFuture<>());
    servers.add(server);
    new Thread(
            () -> {
              try {
                server.started.complete(NodeAssembly.start(configuration, true, server.stop));
              } catch (StartException | RuntimeException e) {
                server.started.completeExceptionally(e);
              }
            })
        .start();
    return server;
  }

  /** Starts a server that has no number, and asks server 1 for one. */
  Server join(String data, int raftPort) throws Exception {
    String[] changes = {
      "node.id",
      null,
      "cluster.nodes",
      null,
      "raft.port",
      "" + raftPort,
      "cluster.join",
      "127.0.0.1:" + ports.get(0)
    };
    return start(3, data, changes);
  }

  void assertRefused(Server server, String cause) throws Exception {
    assertThat(server.stop.get(60, TimeUnit.SECONDS)).isEqualTo(ExitCode.CONFIGURATION);
    assertThat(server.node().amqpPort()).isZero();
    assertThat(lines).anyMatch(line -> line.startsWith(cause));
    server.close();
  }

  static Connection connect(Server server) throws Exception {
    return connect(server.node().amqpPort());
  }

  static Connection connect(int amqpPort) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setPort(amqpPort);
    factory.setAutomaticRecoveryEnabled(false);
    return factory.newConnection();
  }

  /** Publishes to each queue. Returns the messages that all queues have then. */
  static long publish(Server server) throws Exception {
    return publish(server.node().amqpPort());
  }

  static long publish(int amqpPort) throws Exception {
    try (Connection connection = connect(amqpPort)) {
      Channel channel = connection.createChannel();
      channel.confirmSelect();
      for (String queue : QUEUES) {
        channel.queueDeclare(queue, true, false, false, Map.of());
      }
      publish(channel);
      long messages = 0;
      for (String queue : QUEUES) {
        messages += channel.messageCount(queue);
      }
      return messages;
    }
  }

  static void publish(Channel channel) throws Exception {
    for (String queue : QUEUES) {
      channel.basicPublish("", queue, MessageProperties.PERSISTENT_BASIC, new byte[100]);
    }
    channel.waitForConfirmsOrDie(60_000);
  }

  void awaitLine(String part) throws Exception {
    await(() -> lines.stream().anyMatch(line -> line.contains(part)));
  }

  void await(Callable<Boolean> condition) throws Exception {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    while (!condition.call()) {
      assertThat(System.nanoTime() - end).as(() -> String.join("\n", lines)).isNegative();
      Thread.sleep(20);
    }
  }
}
