package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.GetResponse;
import io.quorate.admin.cli.Quorate;
import io.quorate.testing.Polling;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Queues move between the shards of three nodes, under RabbitMQ's client. */
@Tag("queues")
@Timeout(180)
class QueueMoveTest {

  @TempDir static Path directory;
  private static TestNodes nodes;

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.startSteady(directory, Map.of());
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @Test
  void clientsOfOtherNodesGoOnWhileBothQueuesOfATransactionMove() throws Exception {
    try (Connection sending = nodes.connect(1);
        Connection working = nodes.connect(2);
        Connection receiving = nodes.connect(3)) {
      Channel publisher = sending.createChannel();
      publisher.queueDeclare("in", true, false, false, null);
      publisher.queueDeclare("out", true, false, false, null);
      publisher.queueBind("in", "amq.direct", "in");
      publisher.confirmSelect();

      Channel worker = working.createChannel();
      worker.basicQos(20);
      worker.txSelect();
      worker.basicConsume(
          "in",
          false,
          (tag, one) -> {
            worker.basicPublish("", "out", null, one.getBody());
            worker.basicAck(one.getEnvelope().getDeliveryTag(), false);
            worker.txCommit();
          },
          tag -> {});
      BlockingQueue<Delivery> received = new LinkedBlockingQueue<>();
      receiving
          .createChannel()
          .basicConsume("out", true, (tag, one) -> received.add(one), tag -> {});

      AtomicBoolean stop = new AtomicBoolean();
      FutureTask<Integer> published =
          new FutureTask<>(
              () -> {
                int count = 0;
                while (!stop.get()) {
                  publisher.basicPublish("amq.direct", "in", null, bytes(count++));
                  publisher.waitForConfirmsOrDie(60_000);
                  Thread.sleep(20);
                }
                return count;
              });
      new Thread(published).start();
      for (String queue : new String[] {"in", "out", "in", "out", "in"}) {
        moveOn(queue);
      }
      stop.set(true);

      for (int i = 0; i < published.get(); i++) {
        assertThat(received.take().getBody()).isEqualTo(bytes(i));
      }
      assertThat(worker.isOpen()).isTrue();
    }
  }

  @Test
  void aLargeMessageAPauseAndAnUnacknowledgedMessageMoveWithTheirQueue() throws Exception {
    try (Connection connection = nodes.connect(2)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("kept", true, false, false, Map.of("x-queue-type", "quorum"));
      channel.confirmSelect();
      byte[] large = new byte[15 << 20];
      for (byte[] body : new byte[][] {bytes(0), bytes(1), large}) {
        channel.basicPublish("", "kept", null, body);
      }
      channel.waitForConfirmsOrDie(60_000);
      long held = channel.basicGet("kept", false).getEnvelope().getDeliveryTag();
      channel.basicReject(channel.basicGet("kept", false).getEnvelope().getDeliveryTag(), true);
      channel.basicQos(1); // replied after the reject
      quorate("queue pause kept", 0);

      int target = (shard("kept") + 1) % 3;
      assertThat(quorate("queue move kept " + target + " --plan", 0))
          .contains("to shard " + target + " with 3 messages");
      assertThat(shard("kept")).isNotEqualTo(target);
      moveOn("kept");

      assertThat(channel.basicGet("kept", true)).isNull();
      quorate("queue resume kept", 0);
      channel.basicAck(held, false);
      GetResponse requeued = channel.basicGet("kept", true);
      assertThat(requeued.getBody()).isEqualTo(bytes(1));
      assertThat(requeued.getProps().getHeaders()).containsEntry("x-delivery-count", 1L);
      assertThat(channel.basicGet("kept", true).getBody()).isEqualTo(large);
      channel.close();
      assertThat(connection.createChannel().basicGet("kept", true)).isNull();
    }
  }

  @Test
  void aMoveFlagsTheDeliveredMessageAndNoneOfTheDelayedOnesBeforeIt() throws Exception {
    try (Connection connection = nodes.connect(1)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("later", true, false, false, null);
      channel.confirmSelect();
      AMQP.BasicProperties delayed =
          new AMQP.BasicProperties.Builder().headers(Map.of("x-delay", 3_600_000)).build();
      for (int i = 0; i < 50; i++) {
        channel.basicPublish("", "later", delayed, bytes(i));
      }
      channel.basicPublish("", "later", null, bytes(50));
      channel.waitForConfirmsOrDie(60_000);
      assertThat(channel.basicGet("later", false).getBody()).isEqualTo(bytes(50));

      moveOn("later");

      assertThat(quorate("queue list --match later", 0))
          .containsPattern("READY +UNACKED +DELAYED .*\\s+/ +later +0 +1 +50 ");
      String page =
          new ApiCalls(nodes.api(2), "guest:guest")
              .succeed("GET", "quorate/v1/queues/%2F/later/messages", "");
      assertThat(JsonParser.parseString(page).getAsJsonObject().getAsJsonArray("messages"))
          .hasSize(51)
          .map(JsonElement::getAsJsonObject)
          .filteredOn(one -> one.get("redelivered").getAsBoolean())
          .map(one -> one.get("position").getAsInt())
          .containsExactly(51);
    }
  }

  @Test
  void aBlockedShovelKeepsItsOrderWhileItsSourceMoves() throws Exception {
    try (Connection connection = nodes.connect(1)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("heap", true, false, false, null);
      channel.queueDeclare(
          "narrow", true, false, false, Map.of("x-max-length", 5, "x-overflow", "reject-publish"));
      channel.confirmSelect();
      for (int i = 0; i < 60; i++) {
        channel.basicPublish("", "heap", null, bytes(i));
      }
      channel.waitForConfirmsOrDie(60_000);
      quorate(
          "bridge set heap src-uri=amqp:// src-queue=heap src-prefetch-count=10"
              + " dest-uri=amqp:// dest-queue=narrow",
          0);

      for (int i = 0; i < 40; i++) {
        Polling.await(() -> channel.messageCount("narrow") > 0);
        if (i % 10 == 0) {
          moveOn("heap");
        }
        assertThat(channel.basicGet("narrow", true).getBody()).isEqualTo(bytes(i));
      }
      quorate("bridge delete heap", 0);
    }
  }

  @Test
  void theKeysOfDeduplicationMoveWithTheirQueue() throws Exception {
    try (Connection connection = nodes.connect(3)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare("unique", true, false, false, Map.of("x-message-deduplication", true));
      channel.confirmSelect();
      AMQP.BasicProperties keyed =
          new AMQP.BasicProperties.Builder().headers(Map.of("x-deduplication-header", "k")).build();
      channel.basicPublish("", "unique", keyed, bytes(0));
      channel.waitForConfirmsOrDie(60_000);

      moveOn("unique");

      channel.basicPublish("", "unique", keyed, bytes(1));
      channel.waitForConfirms(60_000);
      assertThat(channel.messageCount("unique")).isEqualTo(1);
    }
  }

  @Test
  void whatCannotMoveIsRefusedWithItsReason() throws Exception {
    quorate("queue declare events --type stream", 0);
    quorate("queue declare brief --auto-delete", 0);
    quorate("queue declare plain", 0);
    assertThat(quorate("queue move events " + (shard("events") + 1) % 3, 1))
        .contains("it is a stream");
    assertThat(quorate("queue move brief " + (shard("brief") + 1) % 3, 1)).contains("auto-delete");
    assertThat(quorate("queue move plain 99", 1))
        .contains("expected one of the shards [0, 1, 2], got 99");
    assertThat(quorate("queue move plain", 2)).contains("either SHARD or --cancel");
    assertThat(quorate("queue move plain --cancel", 0)).contains("does not move");

    ApiCalls api = new ApiCalls(nodes.api(3), "guest:guest");
    String path = "quorate/v1/queues/%2F/plain/shard-move";
    int target = (shard("plain") + 1) % 3;
    assertThat(api.send("PUT", path, "{}").statusCode()).isEqualTo(400);
    assertThat(api.succeed("PUT", path, "{\"shard\": " + target + "}"))
        .contains("\"to_shard\":" + target);
    quorate("queue move plain " + target, 0);
    assertThat(shard("plain")).isEqualTo(target);
    assertThat(api.status("DELETE", path)).isEqualTo(200);
  }

  private static byte[] bytes(int number) {
    return Integer.toString(number).getBytes(StandardCharsets.UTF_8);
  }

  private static void moveOn(String queue) {
    int target = (shard(queue) + 1) % 3;
    assertThat(quorate("queue move " + queue + " " + target, 0)).contains("has moved");
    assertThat(shard(queue)).isEqualTo(target);
  }

  private static int shard(String queue) {
    return JsonParser.parseString(quorate("queue show " + queue + " --output json", 0))
        .getAsJsonObject()
        .getAsJsonObject("queue")
        .get("shard")
        .getAsInt();
  }

  private static String quorate(String command, int exitCode) {
    StringWriter printed = new StringWriter();
    PrintWriter writer = new PrintWriter(printed);
    Map<String, String> environment =
        Map.of(Quorate.ENVIRONMENT_VARIABLE, "127.0.0.1:" + nodes.node(1).adminPort());
    int code = Quorate.run(command.split(" "), writer, writer, environment);
    assertThat(code).as("%s: %s", command, printed).isEqualTo(exitCode);
    return printed.toString();
  }
}
