package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.quorate.raftqueue.api.catalog.TransitQueue;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Searches the data directories of real nodes for what was removed for ever. */
@Tag("queues")
@Timeout(300)
class ErasureTest {
  private static final Map<String, Object> STREAM = Map.of("x-queue-type", "stream");

  @TempDir Path directory;
  private TestNodes nodes;
  private Connection connection;
  private Channel channel;

  private void start(Map<String, String> settings) throws Exception {
    nodes = TestNodes.startSteady(directory, settings);
    connect(1);
  }

  private void connect(int node) throws Exception {
    connection = nodes.connect(node);
    channel = connection.createChannel();
    channel.confirmSelect();
  }

  @AfterEach
  void stop() {
    connection.abort();
    nodes.close();
  }

  private String quorate(String command) {
    return new CommandCalls(nodes.node(3)).succeed(command);
  }

  private void declare(String queue, Map<String, Object> arguments) throws Exception {
    channel.queueDeclare(queue, true, false, false, arguments);
  }

  private void declareIn(int shard, String queue, Map<String, Object> arguments) throws Exception {
    declare(queue, arguments);
    JsonElement shown = JsonParser.parseString(quorate("queue show " + queue + " --output json"));
    if (shown.getAsJsonObject().getAsJsonObject("queue").get("shard").getAsInt() != shard) {
      quorate("queue move " + queue + " " + shard);
    }
  }

  /** Publishes one message, whose routing key is a secret too, to the queues. */
  private void publish(String name, String... queues) throws Exception {
    channel.exchangeDeclare(name, "fanout", true);
    for (String queue : queues) {
      channel.queueBind(queue, name, "");
    }
    Secrets.publish(channel, name, Secrets.key(name), name, 0, 0);
    channel.waitForConfirmsOrDie(60_000);
  }

  private List<String> drain(String queue) throws Exception {
    List<String> bodies = new ArrayList<>();
    for (GetResponse next; (next = channel.basicGet(queue, true)) != null; ) {
      bodies.add(new String(next.getBody(), StandardCharsets.UTF_8));
    }
    return bodies;
  }

  private void assertHasStory(String name) {
    assertThat(quorate("message find --id " + Secrets.id(name, 0))).contains(Secrets.key(name));
  }

  @Test
  void eachWayErasesItsMessagesOnAQuietClusterAndNoOthers() throws Exception {
    start(Map.of());
    for (String queue : List.of("purged", "deleted", "dropped", "repaired", "bystander")) {
      declare(queue, null);
    }
    declare("deleted.transit-0123456789ab", TransitQueue.arguments("deleted"));
    declare("stream", STREAM);
    declare("trashed-stream", STREAM);
    declare("trimmed", STREAM);
    channel.queueDeclare("transient", false, false, false, null);
    declareIn(0, "source", Map.of("x-dead-letter-exchange", "letters"));
    declareIn(1, "letters", null);
    channel.exchangeDeclare("letters", "fanout", true);
    channel.queueBind("letters", "letters", "");

    publish("earlier", "purged");
    quorate("queue purge purged");
    publish("acked", "purged");
    assertThat(drain("purged")).hasSize(1);
    publish("unacked", "purged");
    GetResponse unacked = channel.basicGet("purged", false);
    publish("purged", "purged");
    publish("deleted", "deleted");
    Secrets.publish(channel, "", "deleted.transit-0123456789ab", "transit", 0, 0);
    publish("dropped", "dropped");
    publish("before", "repaired");
    publish("single", "repaired");
    publish("after", "repaired");
    publish("stream", "stream");
    publish("records", "trashed-stream");
    publish("trimmed", "trimmed");
    publish("transient", "transient");
    publish("letter", "source");
    channel.basicReject(channel.basicGet("source", false).getEnvelope().getDeliveryTag(), false);
    publish("bystander", "bystander");
    quorate("vhost add clinic");
    quorate("user grant guest clinic");
    publishInVhost("clinic");
    NodeFixture.awaitAsserted(() -> assertThat(channel.messageCount("letters")).isEqualTo(1));
    Secrets.awaitStored(directory, "tenant", "id", "records");
    Secrets.awaitStored(directory, "stream", "body", "streams");

    quorate("queue purge purged --forever");
    quorate("queue delete deleted --forever");
    quorate("queue purge dropped");
    quorate("trash drop dropped");
    quorate("message delete repaired --position 2 --forever");
    quorate("queue delete stream --forever");
    quorate("stream trim trimmed --before 1 --forever");
    quorate("queue delete trashed-stream");
    quorate("trash drop trashed-stream");
    quorate("queue purge transient --forever");
    quorate("queue purge letters --forever");
    quorate("vhost delete clinic --forever");

    Secrets.awaitErased(
        directory,
        "acked",
        "purged",
        "deleted",
        "transit",
        "dropped",
        "single",
        "stream",
        "records",
        "trimmed",
        "transient",
        "letter",
        "tenant",
        "guest");
    List.of("earlier", "unacked", "before", "after", "bystander").forEach(this::assertHasStory);
    assertThat(quorate("message find --queue purged"))
        .contains("its routing key and ids are erased");
    channel.basicNack(unacked.getEnvelope().getDeliveryTag(), false, true);
    quorate("trash restore purged");
    assertThat(drain("purged"))
        .containsExactly(Secrets.body("unacked", 0, 0), Secrets.body("earlier", 0, 0));
    assertThat(drain("repaired")).hasSize(2);
  }

  private void publishInVhost(String vhost) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setPort(nodes.node(2).amqpPort());
    factory.setVirtualHost(vhost);
    try (Connection own = factory.newConnection()) {
      Channel tenant = own.createChannel();
      tenant.confirmSelect();
      tenant.queueDeclare("durable", true, false, false, null);
      tenant.queueDeclare("transient", false, false, false, null);
      Secrets.publish(tenant, "", "transient", "guest", 0, 0);
      Secrets.publish(tenant, "", "durable", "tenant", 0, 0);
      tenant.waitForConfirmsOrDie(60_000);
    }
  }

  @Test
  void aPagedBacklogLeavesTheFilesThatItSharesWithBusyQueues() throws Exception {
    start(Map.of("memory.page-out-bytes", "2MiB", "snapshot.bytes", "4MiB"));
    for (String queue : List.of("patients", "audit", "waiting", "busy")) {
      declareIn(0, queue, null);
    }
    declareIn(0, "other", null);
    // One record has the shared bodies of both exchanges, and only some of them stay.
    for (Map.Entry<String, String> exchange :
        Map.of("copied", "audit", "secret", "other").entrySet()) {
      channel.exchangeDeclare(exchange.getKey(), "fanout");
      channel.queueBind("patients", exchange.getKey(), "");
      channel.queueBind(exchange.getValue(), exchange.getKey(), "");
    }
    int count = 2_000;
    for (int i = 0; i < count; i++) {
      Secrets.publish(channel, "copied", "", "copied", i, 1_000);
      Secrets.publish(channel, "secret", "", "shared", i, 1_000);
      Secrets.publish(channel, "", "patients", "own", i, 1_000);
      Secrets.publish(channel, "", "waiting", i == 777 ? "single" : "waiting", i, 1_000);
    }
    channel.waitForConfirmsOrDie(60_000);
    for (String name : List.of("shared", "own", "single")) {
      Secrets.awaitStored(directory, name, "body", "pages");
    }
    AtomicBoolean isBusy = new AtomicBoolean(true);
    FutureTask<Integer> load = new FutureTask<>(() -> keepBusy(isBusy));
    new Thread(load).start();

    try {
      quorate("queue purge patients --forever");
      quorate("queue delete other --forever");
      quorate("message delete waiting --position 778 --forever");
      Secrets.awaitErased(directory, "shared", "own", "single");
    } finally {
      isBusy.set(false);
    }

    assertThat(load.get()).isPositive();
    assertThat(drain("audit"))
        .isEqualTo(
            IntStream.range(0, count).mapToObj(i -> Secrets.body("copied", i, 1_000)).toList());
    assertThat(drain("waiting")).hasSize(count - 1);
  }

  /** Returns how many messages have passed, each once and in order. */
  private int keepBusy(AtomicBoolean isBusy) throws Exception {
    try (Connection own = nodes.connect(2)) {
      Channel busy = own.createChannel();
      busy.confirmSelect();
      int passed = 0;
      for (; isBusy.get(); passed++) {
        Secrets.publish(busy, "", "busy", "busy", passed, 10_000);
        busy.waitForConfirmsOrDie(60_000);
        assertThat(busy.basicGet("busy", true).getProps().getMessageId())
            .isEqualTo(Secrets.id("busy", passed));
      }
      return passed;
    }
  }

  @Test
  void aNodeWithoutAReplicaErasesTheIdsThatItsClientsHavePublished() throws Exception {
    nodes = TestNodes.start(directory, 3, Map.of("replication", "1"));
    connect(1);
    for (int shard = 0; shard < 3; shard++) {
      declareIn(shard, "first" + shard, null);
      declareIn(shard, "second" + shard, null);
      publish("kept" + (char) ('a' + shard), "first" + shard);
      // The record of the publication names only one of these queues.
      publish("secret" + (char) ('a' + shard), "second" + shard, "first" + shard);
      assertThat(channel.basicGet("first" + shard, true)).isNotNull();
      assertThat(channel.basicGet("first" + shard, true)).isNotNull();
    }
    Secrets.awaitStored(nodes.directory(1), "secretc", "id", "records");

    for (int shard = 0; shard < 3; shard++) {
      quorate("queue purge second" + shard + " --forever");
    }

    Secrets.awaitErased(directory, "secreta", "secretb", "secretc");
    List.of("kepta", "keptb", "keptc").forEach(this::assertHasStory);
  }

  @Test
  void aRestartOrAnAbsenceOnlyDelaysTheErasure() throws Exception {
    start(Map.of());
    declareIn(1, "patients", null);
    declareIn(1, "bystander", null);
    publish("secret", "patients");
    publish("bystander", "bystander");
    Secrets.awaitStored(nodes.directory(1), "secret", "id", "records");
    connection.abort();
    nodes.node(1).close();

    quorate("queue purge patients --forever");
    nodes.node(2).close();
    nodes.startAgain(2);

    Secrets.awaitErased(nodes.directory(2), "secret");
    Secrets.awaitErased(nodes.directory(3), "secret");
    Secrets.awaitStored(nodes.directory(1), "secret", "body", "raft");
    nodes.startAgain(1);
    Secrets.awaitErased(directory, "secret");

    // Each log is empty now. It has to serve a transfer of the leadership, and a start.
    nodes.placeLeaders();
    nodes.node(3).close();
    nodes.startAgain(3);
    connect(3);
    publish("later", "bystander");
    assertThat(drain("bystander"))
        .containsExactly(Secrets.body("bystander", 0, 0), Secrets.body("later", 0, 0));
  }
}
