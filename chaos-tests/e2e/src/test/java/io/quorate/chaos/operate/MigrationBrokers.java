package io.quorate.chaos.operate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.cluster.Machine;
import io.quorate.chaos.cluster.Requirements;
import io.quorate.chaos.everything.Endpoint;
import io.quorate.chaos.everything.RabbitMqSource;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A RabbitMQ and a Quorate of the same size, which serve one migration after the other. */
final class MigrationBrokers implements AutoCloseable {
  private static final String PLUGINS =
      "rabbitmq_shovel,rabbitmq_shovel_management,rabbitmq_federation,rabbitmq_federation_management";

  /** Without statistics, only the user tells the connections of a migration from the others. */
  private static final String USER = "migration";

  private static final Duration LIMIT = Duration.ofSeconds(90);

  /** The node that has joined last comes first, here and in the addresses of a migration. */
  private final List<RabbitMq> rabbits = new ArrayList<>();

  private final List<String> apis = new ArrayList<>();
  private final List<String> brokers = new ArrayList<>();
  private final RabbitMqSource source;
  private final Cluster cluster;

  /** Between clusters of several nodes, a migration uses TLS. */
  MigrationBrokers(RabbitMqSource source, Path directory, int nodes) throws Exception {
    this.source = source;
    Requirements.check(RabbitMq.obstacle(source));
    ClusterOptions options =
        ClusterOptions.named("migrations")
            .withNodes(nodes)
            .with("bridge.allow", "127.0.0.1")
            .with("bridge.files", directory.toString());
    CompletableFuture<Cluster> starting =
        CompletableFuture.supplyAsync(() -> Cluster.start(options));
    try {
      if (nodes == 1) {
        RabbitMq rabbit = addRabbit(directory, "");
        apis.add(rabbit.api().toString());
        brokers.add("amqp://127.0.0.1:" + rabbit.amqpPort);
      } else {
        addRabbitsWithTls(directory, nodes);
      }
      // By default, a quorum queue repeats a refused dead letter only after three minutes.
      rabbits
          .get(0)
          .evaluate(
              "rpc:multicall(application, set_env, [rabbit, dead_letter_worker_publisher_confirm_timeout, 3000]).");
      assertThat(rabbit().list("nodes")).hasSize(nodes);
      rabbit().call("PUT", "users/" + USER, "{'password':'secret','tags':'administrator'}");
      cluster = starting.join();
    } catch (Exception | AssertionError e) {
      starting.thenAccept(Cluster::close);
      rabbits.forEach(RabbitMq::close);
      throw e;
    }
  }

  private RabbitMq addRabbit(Path directory, String lines) throws IOException {
    Path home = Files.createDirectory(directory.resolve("rabbitmq-" + rabbits.size()));
    rabbits.add(
        0, RabbitMq.start(source, home, PLUGINS, lines, rabbits.isEmpty() ? null : founder()));
    return rabbits.get(0);
  }

  private void addRabbitsWithTls(Path directory, int nodes) throws IOException {
    Requirements.check(Machine.obstacle("openssl"));
    String request =
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem"
            + " -out rabbit.pem -subj /CN=rabbit -addext subjectAltName=IP:127.0.0.1";
    Command.of(request.split(" ", -1)).withDirectory(directory).runSuccessfully();
    while (rabbits.size() < nodes) {
      int amqp = ReservedPort.next();
      int https = ReservedPort.next();
      addRabbit(
          directory,
          """
          listeners.ssl.default = 127.0.0.1:%1$d
          ssl_options.certfile = %3$s/rabbit.pem
          ssl_options.keyfile = %3$s/key.pem
          management.ssl.ip = 127.0.0.1
          management.ssl.port = %2$d
          management.ssl.certfile = %3$s/rabbit.pem
          management.ssl.keyfile = %3$s/key.pem
          """
              .formatted(amqp, https, directory));
      apis.add(0, "https://127.0.0.1:%d?cacertfile=rabbit.pem".formatted(https));
      brokers.add(0, "amqps://127.0.0.1:%d?cacertfile=rabbit.pem".formatted(amqp));
    }
  }

  private RabbitMq founder() {
    return rabbits.get(rabbits.size() - 1);
  }

  ManagedBroker rabbit() {
    return ManagedBroker.of(founder());
  }

  ManagedBroker quorate() {
    return ManagedBroker.of(cluster);
  }

  /**
   * Without the node that is killed. A classic queue lives on its client's node, and RabbitMQ
   * refuses its messages while that node is down.
   */
  List<Endpoint> ofRabbitMq() {
    return rabbits.stream()
        .skip(rabbits.size() > 1 ? 1 : 0)
        .map(
            node ->
                new Endpoint(
                    "RabbitMQ " + (rabbits.indexOf(node) + 1),
                    "127.0.0.1",
                    node.amqpPort,
                    node.api().toString(),
                    null))
        .toList();
  }

  List<Endpoint> ofQuorate() {
    return Endpoint.of(cluster);
  }

  /**
   * Kills and restarts the node of Quorate that runs the migration, then the node that it talks to.
   */
  void killOneNodeOfEach() throws Exception {
    int[] leader = new int[1];
    Await.until(
        "the catalog has a leader",
        LIMIT,
        () -> (leader[0] = cluster.admin(1).shards().get(0).leader()) > 0);
    cluster.kill(leader[0]);
    cluster.start(leader[0]);
    rabbits.get(0).killAndRestart();
    cluster.awaitReady();
  }

  /** Prepares the virtual hosts that the scenarios have added. */
  void prepare() throws Exception {
    for (String vhost : rabbit().list("vhosts", "name")) {
      String name = URLEncoder.encode(vhost, UTF_8);
      rabbit().permit(name, USER);
      if (source == RabbitMqSource.RELEASE_3_10) {
        rabbit()
            .call(
                "PUT",
                "policies/" + name + "/mirrored",
                "{'pattern':'','priority':-1,'apply-to':'queues',"
                    + "'definition':{'ha-mode':'all','ha-sync-mode':'automatic'}}");
      }
    }
  }

  /** Returns the harms that the plan names. */
  List<String> plan() throws Exception {
    return harms(request("plan"));
  }

  /**
   * Scenarios draw a delivery limit of 0 too, and quorum queues without a limit. The judge excuses
   * no message for these harms.
   */
  JsonElement start() throws Exception {
    // The plan advises this wait for an operator policy that was set a moment ago.
    Await.isTrueWithin(
        Duration.ofSeconds(20),
        () -> plan().stream().noneMatch(harm -> harm.contains("up to ten seconds late")));
    JsonElement reply = request("accept_harm");
    assertThat(harms(reply))
        .allMatch(
            harm ->
                harm.contains("delivery limit of 0")
                    || (source.isRelease3() && harm.contains("sets no limit on the deliveries")));
    return reply;
  }

  private JsonElement request(String flag) throws Exception {
    return quorate()
        .call(
            "PUT",
            "migration",
            "{'url':'%s','amqp_url':'%s','user':'%s','password':'secret','%s':true}"
                .formatted(String.join(" ", apis), String.join(" ", brokers), USER, flag));
  }

  /** The reply of release 0.2.0 has no such list. */
  private static List<String> harms(JsonElement reply) {
    return reply.getAsJsonObject().get("harms") instanceof JsonArray harms
        ? harms.asList().stream().map(JsonElement::getAsString).toList()
        : List.of();
  }

  /** With force, because RabbitMQ lists closed connections for some seconds. */
  JsonElement finish() throws Exception {
    return quorate().call("POST", "migration/finish", "{'force':true}");
  }

  JsonObject status() throws Exception {
    return quorate().call("GET", "migration", "").getAsJsonObject();
  }

  boolean isIn(String phase) throws Exception {
    return status().get("phase").getAsString().equals(phase);
  }

  /** Ends a migration that a failure has left. */
  void giveUp() throws Exception {
    if (quorate().send("POST", "migration/abort", "{'now':true}").statusCode() == 200) {
      Await.until("the migration is aborted", LIMIT, () -> isIn("aborted"));
    }
  }

  void copyLogs(Path folder) {
    cluster.copyLogs(folder);
  }

  @Override
  public void close() {
    try (cluster) {
      ClusterExtension.assertClean(cluster, "MigrationProof");
    } finally {
      rabbits.forEach(RabbitMq::close);
    }
  }
}
