package io.quorate.node;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.quorate.node.config.Configuration;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.settings.Setting;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** A cluster of nodes in this process. */
final class TestNodes implements AutoCloseable {

  private final List<NodeAssembly> nodes = new ArrayList<>();

  private final List<Configuration> configurations = new ArrayList<>();
  private final Path directory;

  private TestNodes(Path directory) {
    this.directory = directory;
  }

  Path operatorKey(int number) {
    return directory(number).resolve(NodeAssembly.OPERATOR_KEY);
  }

  Path directory(int number) {
    return directory.resolve("node-" + number);
  }

  /** Starts a node that was closed. */
  void startAgain(int number) throws Exception {
    nodes.set(
        number - 1, NodeAssembly.start(configurations.get(number - 1), new CompletableFuture<>()));
  }

  /** Starts nodes and waits until they accept clients. */
  static TestNodes start(Path directory, int count, Map<String, String> settings) throws Exception {
    // The embedded broker has other defaults for these than a server.
    Map<String, String> all = new HashMap<>(settings);
    for (Setting<?> setting : List.of(ClusterSettings.LEADS, ClusterSettings.BALANCE_INTERVAL)) {
      all.putIfAbsent(setting.name(), setting.defaultText());
    }
    TestNodes cluster = new TestNodes(directory);
    ExecutorService threads = Executors.newFixedThreadPool(count);
    try {
      List<Future<NodeAssembly>> started = new ArrayList<>();
      cluster.configurations.addAll(QuorateBroker.configurations(directory, count, all));
      for (Configuration node : cluster.configurations) {
        started.add(threads.submit(() -> NodeAssembly.start(node, new CompletableFuture<>())));
      }
      for (Future<NodeAssembly> one : started) {
        cluster.nodes.add(one.get());
      }
      return cluster;
    } finally {
      threads.shutdown();
    }
  }

  /**
   * Starts three nodes that keep their links, and whose shards keep their leaders. With another
   * leader, the counts of a queue begin again, and a delivery without an ack can be lost.
   */
  static TestNodes startSteady(Path directory, Map<String, String> settings) throws Exception {
    // A stall must not cost a leader or a link, or let a change return before all nodes have it.
    Map<String, String> all = new HashMap<>(settings);
    all.put("raft.election-timeout-max", "4s");
    all.put("link.timeout", "10s");
    all.put("catalog.propagation-timeout", "10s");
    TestNodes nodes = start(directory, 3, all);
    // Nodes accept clients before all links are up and all replicas have caught up.
    for (int node = 1; node <= 3; node++) {
      nodes.repeat(node, "GET", "health/checks/node-is-quorum-critical", "");
    }
    nodes.placeLeaders();
    return nodes;
  }

  /** Gives each of three shards to its preferred node, as the nodes would do some seconds later. */
  void placeLeaders() throws Exception {
    for (int node = 1; node <= 3; node++) {
      repeat(
          1, "PUT", "quorate/v1/groups/%d/leader".formatted(node - 1), "{\"node\":" + node + "}");
    }
    // The reply comes from the former leader, and the others may not know the new one yet.
    for (int node = 1; node <= 3; node++) {
      repeat(node, "GET", "healthchecks/node", "");
    }
  }

  /** Sends a request until it succeeds, for at most a minute. */
  private void repeat(int node, String method, String path, String json) throws Exception {
    ApiCalls api = new ApiCalls(api(node), "guest:guest");
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    while (api.send(method, path, json).statusCode() != 200) {
      if (System.nanoTime() - deadline > 0) {
        api.succeed(method, path, json);
        return;
      }
      Thread.sleep(100);
    }
  }

  /**
   * @param number from 1
   */
  NodeAssembly node(int number) {
    return nodes.get(number - 1);
  }

  /** The address of the HTTP API of a node, with a slash at the end. */
  String api(int number) {
    return "http://127.0.0.1:%d/api/".formatted(node(number).apiPort());
  }

  Connection connect(int number) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setPort(node(number).amqpPort());
    return factory.newConnection("test");
  }

  @Override
  public void close() {
    nodes.parallelStream().forEach(NodeAssembly::close);
  }
}
