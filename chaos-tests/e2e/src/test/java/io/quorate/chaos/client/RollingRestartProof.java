package io.quorate.chaos.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.admin.v1.NodeState;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension.OnSharedCluster;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.Repository;
import io.quorate.chaos.load.Amqp;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * All tested libraries that can reconnect work on one node, while an operator closes their
 * connections, drains the node, and restarts it.
 *
 * <p>Each application keeps sending the content of the file {@code word} to itself, and creates the
 * file {@code NAME.WORD} when it arrives. The scripts are in {@code src/test/resources/restart}.
 */
@OnSharedCluster
class RollingRestartProof {

  private static final int NODE = 3;
  private static final Duration LIMIT =
      Duration.ofSeconds(Long.getLong("quorate.restart.seconds", 120));
  private static final String PREFIX = "restart-";
  private static final String END = "end";
  private static final List<String> JAVASCRIPT =
      List.of("amqplib", "rascal", "cloudamqp", "rhea", "mqttjs", "stompjs", "stream-js");
  private static final List<String> PYTHON =
      List.of("kombu", "celery", "oslo", "proton", "paho-python", "stomp-py");

  @TempDir Path directory;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final List<String> names = new ArrayList<>();
  private final List<Future<?>> running = new ArrayList<>();
  private final Map<String, Exception> lastErrors = new ConcurrentHashMap<>();
  private volatile String word = "";

  @Test
  void allApplicationsGoOn(Cluster cluster) throws Exception {
    try (Connection connection = Amqp.connect(cluster, 1)) {
      Channel channel = connection.createChannel();
      try (JavaApplications java =
          new JavaApplications(cluster.host(NODE), cluster.amqpPort(NODE))) {
        Stream.of(JAVASCRIPT, PYTHON, java.byName().keySet()).forEach(names::addAll);
        for (String name : names) {
          channel.queueDeclare(
              PREFIX + name,
              true,
              false,
              false,
              name.startsWith("stream-") ? Map.of("x-queue-type", "stream") : null);
        }
        try {
          say("started");
          startJava(java);
          startScripts(cluster);
          disturb(cluster);
        } finally {
          say(END);
          threads.shutdown();
          threads.awaitTermination(LIMIT.toSeconds(), TimeUnit.SECONDS);
          cluster.heal();
          setState(cluster, NodeState.NODE_STATE_ACTIVE);
        }
      }
      for (var queue : cluster.admin(1).queues()) {
        if (queue.name().contains(PREFIX) && queue.shard() >= 0) {
          channel.queueDelete(queue.name());
        }
      }
    }
  }

  private void disturb(Cluster cluster) throws Exception {
    awaitAll("started");

    List<String> closed = listConnections(cluster);
    assertThat(closed).hasSizeGreaterThan(names.size());
    for (String name : closed) {
      ask(cluster, "DELETE", "/" + URLEncoder.encode(name, UTF_8).replace("+", "%20"));
    }
    assertThat(listConnections(cluster)).doesNotContainAnyElementsOf(closed);
    awaitAll("closed");

    setState(cluster, NodeState.NODE_STATE_DRAINING);
    Await.until(
        "the node leads nothing",
        LIMIT,
        () ->
            cluster.admin(1).shards().stream()
                .allMatch(shard -> shard.leader() != NODE && shard.leader() != 0));
    awaitAll("drained");

    cluster.stop(NODE);
    cluster.start(NODE);
    awaitAll("restarted");
  }

  private static void setState(Cluster cluster, NodeState state) {
    Await.until(
        "the cluster accepts " + state,
        LIMIT,
        () -> cluster.admin(1).setState(NODE, state) != null);
  }

  private void startScripts(Cluster cluster) {
    JAVASCRIPT.forEach(NpmClient::install);
    Path scripts = Repository.module().resolve("e2e/src/test/resources/restart");
    String host = cluster.host(NODE);
    String port = Integer.toString(cluster.amqpPort(NODE));
    for (Command command :
        List.of(
            Command.of(
                "node",
                scripts.resolve("applications.js").toString(),
                directory.toString(),
                host,
                port,
                Repository.module().resolve("target").toString()),
            PythonClient.require("paho", "python3-paho-mqtt")
                .script(scripts.resolve("applications.py"), directory.toString(), host, port))) {
      running.add(
          threads.submit(
              () ->
                  System.out.println(
                      command.withTimeout(LIMIT.multipliedBy(6)).runSuccessfully().output())));
    }
  }

  /** One after the other, since a library gives up if its first login is slow. */
  private void startJava(JavaApplications java) throws Exception {
    for (var one : java.byName().entrySet()) {
      String name = one.getKey();
      JavaApplications.Sender sender =
          one.getValue().start(PREFIX + name, heard -> onHeard(name, heard));
      running.add(threads.submit(() -> run(name, sender)));
    }
  }

  private boolean run(String name, JavaApplications.Sender sender) throws Exception {
    for (String next = word; !next.equals(END); next = word) {
      try {
        sender.send(next);
      } catch (Exception e) {
        lastErrors.put(name, e);
      }
      Thread.sleep(JavaApplications.DELAY_MS);
    }
    return true;
  }

  private void onHeard(String name, String heard) {
    try {
      if (heard.equals(word)) {
        Files.writeString(directory.resolve(name + "." + heard), "");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void say(String next) throws IOException {
    word = next;
    Files.move(
        Files.writeString(directory.resolve("next"), next),
        directory.resolve("word"),
        StandardCopyOption.ATOMIC_MOVE);
  }

  private void awaitAll(String next) throws Exception {
    say(next);
    List<String> silent = new ArrayList<>(names);
    Await.isTrueWithin(
        LIMIT,
        () -> {
          silent.removeIf(name -> Files.exists(directory.resolve(name + "." + next)));
          return silent.isEmpty() || running.stream().anyMatch(Future::isDone);
        });
    System.out.printf("%tT %s, silent: %s%n", System.currentTimeMillis(), next, silent);
    for (Future<?> one : running) {
      if (one.isDone()) {
        one.get(); // throws why it has ended
      }
    }
    assertThat(silent.stream().map(name -> name + ", last error: " + lastErrors.get(name)))
        .as("applications that stand still at '%s'", next)
        .isEmpty();
  }

  private List<String> listConnections(Cluster cluster) throws Exception {
    return JsonParser.parseString(ask(cluster, "GET", "")).getAsJsonArray().asList().stream()
        .map(one -> one.getAsJsonObject().get("name").getAsString())
        .filter(name -> name.endsWith(cluster.host(NODE) + ":" + cluster.amqpPort(NODE)))
        .toList();
  }

  private String ask(Cluster cluster, String method, String path) throws Exception {
    String login = Base64.getEncoder().encodeToString("guest:guest".getBytes(UTF_8));
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(cluster.apiUri(NODE)).resolve("/api/connections" + path))
            .header("Authorization", "Basic " + login)
            .method(method, HttpRequest.BodyPublishers.noBody())
            .timeout(LIMIT)
            .build();
    return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
  }
}
