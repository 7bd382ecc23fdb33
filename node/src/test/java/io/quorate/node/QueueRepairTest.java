package io.quorate.node;

import static io.quorate.testing.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Pause, delete, move, retry and ages. Clients, HTTP API and command line use three nodes. */
@Tag("queues")
@Timeout(180)
class QueueRepairTest {

  @TempDir static Path directory;

  private static TestNodes nodes;
  private static Connection connection;
  private static Channel channel;
  private static ApiCalls api;
  private static CommandCalls quorate;

  @BeforeAll
  static void start() throws Exception {
    // The test waits for the next sample.
    nodes = TestNodes.startSteady(directory, Map.of("metrics.interval", "1s"));
    connection = nodes.connect(1);
    channel = connection.createChannel();
    channel.confirmSelect();
    api = new ApiCalls(nodes.api(2), "guest:guest");
    quorate = new CommandCalls(nodes.node(3));
  }

  @AfterAll
  static void stop() {
    connection.abort();
    nodes.close();
  }

  /** In a shard that this node prefers to lead. */
  private static void declare(int node, String queue, Map<String, Object> arguments)
      throws Exception {
    try (Connection other = nodes.connect(node)) {
      other.createChannel().queueDeclare(queue, true, false, false, arguments);
    }
  }

  private static void publish(String queue, Map<String, Object> headers, List<String> bodies)
      throws Exception {
    for (String body : bodies) {
      BasicProperties properties = new BasicProperties.Builder().headers(headers).build();
      channel.basicPublish("", queue, properties, body.getBytes(UTF_8));
    }
    channel.waitForConfirmsOrDie(60_000);
  }

  private static void publish(String queue, String... bodies) throws Exception {
    publish(queue, Map.of(), List.of(bodies));
  }

  private static List<String> drain(String queue) throws Exception {
    List<String> bodies = new ArrayList<>();
    for (GetResponse got; (got = channel.basicGet(queue, true)) != null; ) {
      bodies.add(new String(got.getBody(), UTF_8) + (got.getEnvelope().isRedeliver() ? "!" : ""));
    }
    return bodies;
  }

  private static String route(String queue, String action) {
    return "quorate/v1/queues/%2F/" + queue + "/messages/" + action;
  }

  private static JsonObject queue(String name) throws Exception {
    JsonObject[] found = new JsonObject[1];
    await(
        () ->
            !(found[0] = api.get("queues/%2F/" + name)).get("state").getAsString().equals("down"));
    return found[0];
  }

  @Test
  void aPausedQueueDeliversNothingUnderAnyLeader() throws Exception {
    declare(2, "paused", Map.of());
    assertThat(api.status("PUT", "queues/%2F/paused/pause")).isEqualTo(204);
    BlockingQueue<String> got = new LinkedBlockingQueue<>();
    channel.basicConsume(
        "paused", true, (tag, one) -> got.add(new String(one.getBody(), UTF_8)), tag -> {});
    publish("paused", "one");
    String shard = quorate.succeed("queue show paused").replaceAll("(?s).*Shard: (\\d+).*", "$1");
    quorate.succeed("shard transfer-leader " + shard + " 3");

    assertThat(channel.basicGet("paused", true)).isNull();
    assertThat(queue("paused").get("state").getAsString()).isEqualTo("paused");
    assertThat(quorate.succeed("queue show paused"))
        .contains("The queue is paused", "Ready: 1", "Consumers: 1", "Oldest: ");
    assertThat(quorate.succeed("queue list --filter state:paused")).contains("paused");
    assertThat(got).isEmpty();

    assertThat(quorate.succeed("queue resume paused")).contains("is running");
    assertThat(got.poll(60, SECONDS)).isEqualTo("one");
    assertThat(api.status("PUT", "queues/%2F/missing/pause")).isEqualTo(404);
    nodes.placeLeaders(); // or the shard would go back during another test
  }

  @Test
  void aShovelWaitsForTheResume() throws Exception {
    declare(1, "shoveled", Map.of());
    declare(2, "shoveled.to", Map.of());
    quorate.succeed("queue pause shoveled");
    publish("shoveled", "one");
    api.succeed(
        "PUT",
        "parameters/shovel/%2F/waits",
        "{'value': {'src-uri': 'amqp://', 'src-queue': 'shoveled', 'dest-uri': 'amqp://',"
            + " 'dest-queue': 'shoveled.to'}}");
    await(() -> channel.consumerCount("shoveled") == 1);
    assertThat(channel.messageCount("shoveled")).isEqualTo(1);
    quorate.succeed("queue resume shoveled");
    await(() -> channel.messageCount("shoveled.to") == 1);
    api.succeed("DELETE", "parameters/shovel/%2F/waits", "");
  }

  @Test
  void thePauseAndTheAgeSurviveARestart(@TempDir Path own) throws Exception {
    long arrival;
    try (TestNodes one = TestNodes.start(own, 1, Map.of())) {
      CommandCalls calls = new CommandCalls(one.node(1));
      calls.succeed("queue declare kept");
      calls.succeed("message publish kept one");
      calls.succeed("queue pause kept");
      JsonObject before = new ApiCalls(one.api(1), "guest:guest").get("queues/%2F/kept");
      arrival = before.get("head_message_timestamp").getAsLong();
    }
    try (TestNodes one = TestNodes.start(own, 1, Map.of());
        Connection again = one.connect(1)) {
      assertThat(again.createChannel().basicGet("kept", true)).isNull();
      JsonObject after = new ApiCalls(one.api(1), "guest:guest").get("queues/%2F/kept");
      assertThat(after.get("head_message_timestamp").getAsLong()).isEqualTo(arrival);
    }
  }

  @Test
  void whatAStoppingNodeRequeuesPushesNothingOut(@TempDir Path own) throws Exception {
    try (TestNodes one = TestNodes.start(own, 1, Map.of())) {
      ConnectionFactory factory = new ConnectionFactory();
      factory.setPort(one.node(1).amqpPort());
      factory.setAutomaticRecoveryEnabled(false);
      Channel holder = factory.newConnection().createChannel(); // the node has to close it
      holder.confirmSelect();
      holder.queueDeclare("short", true, false, false, Map.of("x-max-length", 1));
      for (int i = 0; i < 3; i++) {
        holder.basicPublish("", "short", null, new byte[1]);
        holder.waitForConfirmsOrDie(60_000);
        assertThat(holder.basicGet("short", false)).isNotNull();
      }
    }
    try (TestNodes one = TestNodes.start(own, 1, Map.of());
        Connection again = one.connect(1)) {
      Channel reader = again.createChannel();
      await(() -> reader.messageCount("short") == 3);
    }
  }

  @Test
  void chosenMessagesAreDeletedOrMovedAndTheOthersAreNamed() throws Exception {
    declare(1, "chosen", Map.of());
    declare(3, "chosen.to", Map.of());
    publish("chosen", "taken", "deleted", "kept", "moved");
    publish("chosen", Map.of("x-delay", 3_600_000), List.of("delayed", "delayed and deleted"));
    GetResponse taken = channel.basicGet("chosen", false);

    assertThat(quorate.succeed("message delete chosen --position 2,6 --plan"))
        .contains("this would delete 2 messages");
    assertThat(quorate.succeed("message delete chosen --position 2,6"))
        .contains("deleted 2 messages of queue chosen");
    assertThat(quorate.fail("message move chosen chosen.to --position 5,4,2,1,99"))
        .contains(
            "moved 2 messages of queue chosen to queue chosen.to",
            "skipped position 1: a consumer has it",
            "skipped position 2: it is not in the queue",
            "skipped position 99: it is not in the queue");

    channel.basicAck(taken.getEnvelope().getDeliveryTag(), false);
    assertThat(drain("chosen.to")).containsExactly("moved", "delayed");
    assertThat(drain("chosen")).containsExactly("kept");
    assertThat(queue("chosen").get("messages").getAsInt()).isZero();
  }

  @Test
  void aRetryGoesToTheQueueThatDroppedTheMessageAndToNoOther() throws Exception {
    declare(2, "dead", Map.of());
    declare(1, "work", Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"));
    declare(3, "other", Map.of());
    channel.queueBind("work", "amq.direct", "order");
    channel.queueBind("other", "amq.direct", "order");
    channel.basicPublish("amq.direct", "order", null, "failed".getBytes(UTF_8));
    channel.basicReject(channel.basicGet("work", false).getEnvelope().getDeliveryTag(), false);
    await(() -> channel.messageCount("dead") == 1);
    publish("dead", Map.of("x-last-death-queue", "other"), List.of("never dead"));
    dropInto("dead", "gone", "orphan");
    channel.queueDelete("gone");
    publish("dead", Map.of("x-death", List.of(Map.of("queue", "other"))), List.of("forged"));

    assertThat(quorate.fail("message retry dead --all"))
        .contains(
            "retried 1 message of queue dead: 1 to work",
            "skipped position 2: it has never been a dead letter",
            "skipped position 3: no queue 'gone'",
            "skipped position 4: it was published with its header x-death");

    GetResponse retried = channel.basicGet("work", true);
    assertThat(retried.getEnvelope().getExchange()).isEqualTo("amq.direct");
    assertThat(retried.getEnvelope().getRoutingKey()).isEqualTo("order");
    assertThat(drain("other")).containsExactly("failed");
    assertThat(drain("dead")).containsExactly("never dead", "orphan", "forged");
  }

  /** Declares a queue, and lets one message expire there. */
  private static void dropInto(String letters, String origin, String body) throws Exception {
    long before = channel.messageCount(letters);
    declare(
        1 + (int) before % 3,
        origin,
        Map.of(
            "x-dead-letter-exchange", "", "x-dead-letter-routing-key", letters, "x-max-length", 5));
    channel.basicPublish(
        "", origin, new BasicProperties.Builder().expiration("0").build(), body.getBytes(UTF_8));
    await(() -> channel.messageCount(letters) > before);
  }

  @Test
  void deadLettersWithoutATargetCanBeRepairedEvenAfterTheirQueue() throws Exception {
    declare(
        1,
        "stuck",
        Map.of(
            "x-queue-type",
            "quorum",
            "x-dead-letter-exchange",
            "missing",
            "x-dead-letter-strategy",
            "at-least-once",
            "x-overflow",
            "reject-publish"));
    declare(2, "stuck.to", Map.of("x-max-length", 5));
    publish("stuck", "deleted", "retried", "moved", "left over");
    for (int i = 0; i < 4; i++) {
      channel.basicReject(channel.basicGet("stuck", false).getEnvelope().getDeliveryTag(), false);
    }
    assertThat(drain("stuck")).isEmpty();

    quorate.succeed("message delete stuck --position 1");
    quorate.succeed("message retry stuck --position 2");
    quorate.succeed("message move stuck stuck.to --position 3");
    assertThat(drain("stuck")).singleElement().asString().startsWith("retried");
    channel.queueDelete("stuck");
    String remnant = quorate.succeed("queue list").replaceAll("(?s).*(amq.deleted-\\d+).*", "$1");
    assertThat(quorate.fail("message move stuck.to " + remnant + " --all")).contains("no queue");
    quorate.succeed("message move " + remnant + " stuck.to --all");
    assertThat(drain("stuck.to")).containsExactly("moved", "left over");
  }

  @Test
  void oneRetryServesLimitedQueuesOfSeveralShards() throws Exception {
    declare(1, "mixed", Map.of());
    List<String> origins = List.of("mixed.a", "mixed.b", "mixed.c");
    for (String origin : origins) {
      dropInto("mixed", origin, origin);
    }

    assertThat(quorate.succeed("message retry mixed --position 1,2,3")).contains("retried 3");
    for (String origin : origins) {
      assertThat(drain(origin)).containsExactly(origin);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"reject-publish", "drop-head"})
  void aFullTargetLeavesTheRestUntouched(String overflow) throws Exception {
    for (int node = 1; node <= 2; node++) {
      String from = "many" + node + overflow;
      String to = "small" + node + overflow;
      declare(1, from, Map.of("x-delivery-limit", 0));
      declare(node, to, Map.of("x-max-length", 3, "x-overflow", overflow));
      publish(from, "1", "2", "3", "4", "5");

      assertThat(quorate.fail("message move %s %s --position 1,2,3,4".formatted(from, to)))
          .contains("queue '" + to + "' is full");
      assertThat(channel.messageCount(to)).isZero();
      assertThat(quorate.fail("message move %s %s --all".formatted(from, to)))
          .contains("stopped at position 4, after 3 of the messages");
      assertThat(drain(to)).containsExactly("1", "2", "3");
      assertThat(drain(from)).containsExactly("4", "5");
    }
  }

  @Test
  void eachMessageIsConsumedOrMovedOnceWhileLeadersChange() throws Exception {
    declare(2, "busy", Map.of());
    declare(3, "busy.to", Map.of());
    List<String> all = IntStream.range(0, 6_000).mapToObj(i -> i + " ".repeat(500)).toList();
    publish("busy", Map.of(), all);
    BlockingQueue<String> got = new LinkedBlockingQueue<>();
    String shard = quorate.succeed("queue show busy").replaceAll("(?s).*Shard: (\\d+).*", "$1");
    Channel consuming = connection.createChannel();
    consuming.basicQos(2);
    consume(consuming, "busy", got);

    CompletableFuture<String> transfer =
        CompletableFuture.supplyAsync(
            () -> quorate.succeed("shard transfer-leader " + shard + " 1"));
    assertThat(quorate.succeed("message move busy busy.to --all")).doesNotContain("moved 0");
    transfer.get();

    consuming.basicQos(500);
    consume(consuming, "busy.to", got);
    await(
        () ->
            queue("busy").get("messages").getAsInt() + queue("busy.to").get("messages").getAsInt()
                == 0);
    await(() -> got.size() >= all.size());
    assertThat(got.stream().sorted().toList()).isEqualTo(all.stream().sorted().toList());
    nodes.placeLeaders(); // or the shard would go back during another test
  }

  private static void consume(Channel on, String queue, BlockingQueue<String> bodies)
      throws Exception {
    on.basicConsume(
        queue,
        (tag, one) -> {
          bodies.add(new String(one.getBody(), UTF_8));
          on.basicAck(one.getEnvelope().getDeliveryTag(), false);
        },
        tag -> {});
  }

  @Test
  void aRefusedMoveOutOfATransientQueueIsNoDelivery() throws Exception {
    channel.queueDeclare("fleeting", false, false, false, Map.of("x-delivery-limit", 1));
    declare(2, "closed", Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
    publish("closed", "0");
    publish("fleeting", "1");
    publish("fleeting", Map.of("x-delay", 600_000), List.of("late"));

    assertThat(quorate.fail("message move fleeting closed --position 1,2")).contains("is full");
    await(() -> channel.messageCount("fleeting") > 0);
    assertThat(drain("fleeting")).containsExactly("1");
    assertThat(quorate.succeed("message delete fleeting --all")).contains("deleted 1");
  }

  @Test
  void largeMessagesLeaveATransientQueue() throws Exception {
    channel.queueDeclare("transient", false, false, false, null);
    declare(2, "large", Map.of());
    String body = "x".repeat(7 << 20);
    publish("transient", body, body, body);
    assertThat(quorate.succeed("message move transient large --position 1,2,3"))
        .contains("moved 3");
    assertThat(channel.messageCount("large")).isEqualTo(3);
    assertThat(channel.messageCount("transient")).isZero();
    assertThat(quorate.succeed("message delete large --all")).contains("deleted 3");
  }

  @Test
  void aUserNeedsRightsForSourceAndTarget() throws Exception {
    for (String name : List.of("mine", "mine.to")) {
      declare(1, name, Map.of());
    }
    dropInto("mine", "theirs", "one");
    api.succeed("PUT", "users/mine", "{'password': 'secret', 'tags': 'management'}");
    api.succeed(
        "PUT", "permissions/%2F/mine", "{'configure': '', 'write': '^mine', 'read': '^mine'}");
    ApiCalls user = new ApiCalls(nodes.api(2), "mine:secret");
    assertThat(
            user.send(
                    "POST",
                    "quorate/v1/queues/%2F/mine/messages/move",
                    "{'all': true, 'to': 'mine.to'}")
                .body())
        .contains("amq.default");
    api.succeed(
        "PUT",
        "permissions/%2F/mine",
        "{'configure': '', 'write': '^mine|^amq.default$', 'read': '^mine'}");

    assertThat(user.send("PUT", "queues/%2F/mine/pause", "").body()).contains("configure access");
    assertThat(user.send("POST", route("theirs", "delete"), "{'all': true}").body())
        .contains("read access to queue 'theirs'");
    assertThat(user.send("POST", route("mine", "move"), "{'all': true, 'to': 'theirs'}").body())
        .contains("write access to queue 'theirs'");
    assertThat(user.send("POST", route("mine", "retry"), "{'positions': [1]}").statusCode())
        .isEqualTo(401);
    assertThat(user.succeed("POST", route("mine", "retry"), "{'all': true}"))
        .contains("\"messages\":0", "\"position\":1,\"reason\":\"no_target\"");
    assertThat(
            JsonParser.parseString(
                user.succeed("POST", route("mine", "move"), "{'positions': [1], 'to': 'mine.to'}")))
        .isEqualTo(
            JsonParser.parseString(
                "{messages: 1, targets: {'mine.to': 1}, skipped: [], skipped_total: 0,"
                    + " last_position: 1}"));
  }

  @Test
  void whatMakesNoSenseIsRefusedWithItsCause() throws Exception {
    declare(1, "asked", Map.of());
    declare(1, "log", Map.of("x-queue-type", "stream"));
    Map.of(
            "{}", "either positions or all",
            "{'all': true, 'positions': [1]}", "either positions or all",
            "{'positions': [0]}", "expected 1 or more",
            "{'positions': [1.5]}", "an array of integers",
            "{'positions': '1'}", "an array of integers",
            "{'all': true, 'to': 'asked'}", "unknown field 'to'")
        .forEach((body, problem) -> assertRefused("POST", route("asked", "delete"), body, problem));
    assertRefused("POST", route("asked", "move"), "{'all': true}", "invalid target");
    assertRefused("POST", route("log", "delete"), "{'all': true}", "got a stream");
    assertRefused("PUT", "queues/%2F/log/pause", "", "got a stream");
    assertThat(quorate.fail("message move asked missing --all")).contains("no queue 'missing'");
    assertThat(quorate.fail("message delete asked")).contains("either --position or --all");
  }

  private static void assertRefused(String method, String path, String body, String problem) {
    HttpResponse<String> reply = assertDoesNotThrow(() -> api.send(method, path, body));
    assertThat(reply.statusCode()).as(body).isEqualTo(400);
    assertThat(reply.body()).contains(problem);
  }

  @Test
  void theAgesAreInTheApiAndInTheMetrics() throws Exception {
    declare(1, "aged", Map.of());
    assertThat(queue("aged").has("oldest_message_seconds")).isFalse();
    long before = System.currentTimeMillis() / 1000;
    publish("aged", "one", "two");
    await(() -> queue("aged").get("oldest_message_seconds").getAsDouble() > 0.3);
    assertThat(queue("aged").get("head_message_timestamp").getAsLong())
        .isBetween(before - 1, System.currentTimeMillis() / 1000 + 1);
    assertThat(quorate.succeed("queue list --filter oldest>0.3")).contains("aged");

    String labels = "{queue=\"aged\",vhost=\"/\"";
    await(
        () -> {
          if (!metrics().contains("quorate_queue_time_seconds_count" + labels)) {
            publish("aged", "more"); // a new leader counts from 0
            channel.basicGet("aged", true);
            Thread.sleep(400);
            return false;
          }
          return true;
        });
    await(
        () -> metrics().contains("quorate_queue_time_seconds_bucket" + labels + ",le=\"0.25\"} 0"));
    await(() -> metrics().contains("quorate_queue_oldest_seconds" + labels));
  }

  @Test
  void deadLettersThatWaitAreShownEverywhereUntilTheyAreForwarded() throws Exception {
    declare(
        2,
        "lagging",
        Map.of(
            "x-message-ttl", 0,
            "x-dead-letter-exchange", "",
            "x-dead-letter-routing-key", "lagging.dead",
            "x-dead-letter-strategy", "at-least-once"));
    publish("lagging", "one");
    String notice = "queue 'lagging' in vhost '/' has fallen behind";
    await(() -> api.get("quorate/v1/cluster").get("notices").toString().contains(notice));
    // The command asks another node, which can learn of the notice later.
    await(() -> quorate.succeed("cluster status").contains(notice));
    assertThat(quorate.succeed("cluster status"))
        .contains(notice, "no queue takes its dead letters");
    assertThat(quorate.succeed("queue list --match lagging"))
        .contains("PROBLEM", "dead_letters_wait");
    await(() -> metrics().contains("quorate_problems{kind=\"queue_late\"} 1"));

    declare(2, "lagging.dead", Map.of());
    await(() -> !api.get("quorate/v1/cluster").get("notices").toString().contains(notice));
    await(() -> channel.messageCount("lagging.dead") == 1);
  }

  private static String metrics() throws Exception {
    StringBuilder all = new StringBuilder();
    for (int node = 1; node <= 3; node++) {
      URI page = URI.create("http://127.0.0.1:" + nodes.node(node).httpPort() + "/metrics");
      try (var in = page.toURL().openStream()) {
        all.append(new String(in.readAllBytes(), UTF_8));
      }
    }
    return all.toString();
  }
}
