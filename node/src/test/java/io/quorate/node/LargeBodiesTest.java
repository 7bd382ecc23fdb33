package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.message.v1.LargeBody;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Bodies above 16 MiB pass through three nodes, and through what the queues do with messages. */
@Tag("queues")
@Timeout(180)
class LargeBodiesTest extends ThreeNodeFixture {
  private static final byte[] LARGE = new byte[(16 << 20) + 12_345];

  static {
    new Random(1).nextBytes(LARGE);
  }

  @TempDir Path backup;

  @Override
  Map<String, String> settings() {
    return Map.of("amqp.max-message-bytes", "64MiB");
  }

  private void publishLarge(String exchange, String key) throws Exception {
    channel.basicPublish(exchange, key, null, LARGE);
    channel.waitForConfirmsOrDie(60_000);
  }

  private void assertGetsLarge(String queue) throws Exception {
    awaitReady(queue, 1);
    assertThat(Arrays.equals(channel.basicGet(queue, true).getBody(), LARGE)).as(queue).isTrue();
  }

  private Channel confirming() throws Exception {
    Channel own = connection.createChannel();
    own.confirmSelect();
    return own;
  }

  private void awaitBodies(int count) {
    NodeFixture.awaitAsserted(
        () -> {
          double sum = 0;
          for (int node = 1; node <= 3; node++) {
            String page =
                new ApiCalls("http://127.0.0.1:" + nodes.node(node).httpPort(), "")
                    .succeed("GET", "/metrics", "");
            sum +=
                page.lines()
                    .filter(line -> line.startsWith("quorate_large_bodies "))
                    .mapToDouble(line -> Double.parseDouble(line.split(" ")[1]))
                    .sum();
          }
          return assertThat(sum).isEqualTo(count);
        });
  }

  @Test
  void itKeepsItsPlaceInEachQueueOfAFanOut() throws Exception {
    declare("first", null, List.of());
    declare("second", Map.of("x-queue-type", "quorum"), List.of());
    try (Connection other = nodes.connect(2)) {
      Channel consuming = other.createChannel();
      List<String> queues = List.of("first", "second", consuming.queueDeclare().getQueue());
      for (String queue : queues) {
        consuming.queueBind(queue, "amq.fanout", "");
      }
      channel.basicPublish("amq.fanout", "", null, new byte[] {1});
      channel.basicPublish("amq.fanout", "", null, LARGE);
      channel.basicPublish("amq.fanout", "", null, new byte[] {2});
      channel.waitForConfirmsOrDie(60_000);
      for (String queue : queues) {
        BlockingQueue<byte[]> got = new LinkedBlockingQueue<>();
        consuming.basicConsume(queue, true, (tag, one) -> got.add(one.getBody()), tag -> {});
        assertThat(got.take()).containsExactly(1);
        assertThat(Arrays.equals(got.take(), LARGE)).isTrue();
        assertThat(got.take()).containsExactly(2);
        consuming.queueDelete(queue);
      }
    }
  }

  @Test
  void itIsReturnedBeforeItsConfirmAndTheChannelGoesOn() throws Exception {
    try (Channel own = confirming()) {
      BlockingQueue<byte[]> returned = new LinkedBlockingQueue<>();
      own.addReturnListener(back -> returned.add(back.getBody()));
      own.basicPublish("", "nowhere", true, null, LARGE);
      own.basicPublish("", "nowhere", true, null, new byte[] {3});
      own.waitForConfirmsOrDie(60_000);
      assertThat(Arrays.equals(returned.remove(), LARGE)).isTrue();
      assertThat(returned.remove()).containsExactly(3);
    }
  }

  /** The body of a purged queue shows when the collector has had its chance at the others. */
  @Test
  void itOutlastsItsQueueAsADeadLetterAfterAMoveAndInTheTrash() throws Exception {
    declare("dead", null, List.of());
    declare(
        "expiring",
        Map.of(
            "x-message-ttl", 1, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", "dead"),
        List.of());
    for (String queue : List.of("purged", "deleted", "forgotten", "repaired")) {
      declare(queue, null, List.of());
    }
    for (String queue : List.of("expiring", "purged", "deleted", "forgotten")) {
      publishLarge("", queue);
    }
    awaitReady("dead", 1);
    int shard =
        JsonParser.parseString(quorate.succeed("queue show dead --output json"))
            .getAsJsonObject()
            .getAsJsonObject("queue")
            .get("shard")
            .getAsInt();
    quorate.succeed("queue move dead " + (shard == 0 ? 1 : 0));
    channel.queuePurge("purged");
    quorate.succeed("queue move-messages deleted repaired");
    quorate.succeed("queue delete forgotten --forever");
    awaitBodies(3);

    api.succeed("POST", latestEntry("purged") + "/restore", "{}");
    for (String queue : List.of("dead", "purged", "repaired")) {
      assertGetsLarge(queue);
    }
  }

  @Test
  void itIsDelayedRejectedRetriedAndMovedByHand() throws Exception {
    declare("rejected", null, List.of());
    declare("parked", null, List.of());
    declare(
        "delaying",
        Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "rejected"),
        List.of());
    BasicProperties delayed = new BasicProperties.Builder().headers(Map.of("x-delay", 500)).build();
    channel.basicPublish("", "delaying", delayed, LARGE);
    channel.waitForConfirmsOrDie(60_000);
    awaitReady("delaying", 1);
    channel.basicReject(channel.basicGet("delaying", false).getEnvelope().getDeliveryTag(), false);
    awaitReady("rejected", 1);
    quorate.succeed("message retry rejected --all");
    quorate.succeed("message move delaying parked --all");
    assertGetsLarge("parked");
  }

  @Test
  void itReachesAnAlternateExchangeTheFirehoseAndADirectReplyTo() throws Exception {
    declare("alternate", null, List.of());
    declare("traced", null, List.of());
    channel.exchangeDeclare("spare", "fanout");
    channel.exchangeDeclare("main", "direct", false, false, Map.of("alternate-exchange", "spare"));
    channel.queueBind("alternate", "spare", "");
    api.succeed("PUT", "vhosts/%2F", "{'tracing': true}");
    channel.queueBind("traced", "amq.rabbitmq.trace", "publish.main");
    publishLarge("main", "unbound");
    api.succeed("PUT", "vhosts/%2F", "{'tracing': false}");
    assertGetsLarge("alternate");
    assertGetsLarge("traced");

    try (Connection other = nodes.connect(2)) {
      Channel caller = other.createChannel();
      BlockingQueue<byte[]> replies = new LinkedBlockingQueue<>();
      String replyTo = "amq.rabbitmq.reply-to";
      caller.basicConsume(replyTo, true, (tag, one) -> replies.add(one.getBody()), tag -> {});
      caller.basicPublish(
          "", "alternate", new BasicProperties.Builder().replyTo(replyTo).build(), new byte[0]);
      awaitReady("alternate", 1);
      publishLarge("", channel.basicGet("alternate", true).getProps().getReplyTo());
      assertThat(Arrays.equals(replies.take(), LARGE)).isTrue();
    }
  }

  @Test
  void aDiskAlarmStopsItsUploadUntilThereIsRoom() throws Exception {
    declare("alarmed", null, List.of());
    try (Connection other = nodes.connect(2)) {
      CompletableFuture<String> blocked = new CompletableFuture<>();
      other.addBlockedListener(blocked::complete, () -> {});
      Channel own = other.createChannel();
      own.confirmSelect();
      FutureTask<Boolean> confirmed =
          new FutureTask<>(
              () -> {
                own.basicPublish("", "alarmed", null, LARGE);
                return own.waitForConfirms(120_000);
              });
      quorate.succeed("settings set disk.free-limit=1024GiB");
      try {
        NodeFixture.awaitAsserted(
            () -> assertThat(nodes.node(2).broker().isWritable(List.of(ref("alarmed")))).isFalse());
        new Thread(confirmed).start();
        assertThat(blocked.get()).contains("disk");
        assertThat(channel.messageCount("alarmed")).isZero();
      } finally {
        quorate.succeed("settings reload");
      }
      assertThat(confirmed.get()).isTrue();
    }
    assertGetsLarge("alarmed");
  }

  /** Only the loss of a majority leaves such a message, so the test hands it to the broker. */
  @Test
  void aMessageWithoutItsBodyEndsOneConnectionAndGoesToTheTrash() throws Exception {
    declare("bereft", null, List.of());
    LargeBody.Builder lost = LargeBody.newBuilder().setId(1L << 61).setBytes(LARGE.length);
    Message message = Message.newBuilder().setRoutingKey("bereft").setLargeBody(lost).build();
    CompletableFuture<Outcome> stored = new CompletableFuture<>();
    nodes
        .node(1)
        .broker()
        .publish(message, PublishOptions.NONE, List.of(ref("bereft")), stored::complete);
    assertThat(stored.get()).isEqualTo(Outcome.ACCEPTED);
    publish("", "bereft", "behind");

    Connection other = NodeFixture.factory(nodes.node(2).amqpPort()).newConnection();
    CompletableFuture<Exception> closed = new CompletableFuture<>();
    other.addShutdownListener(closed::complete);
    other.createChannel().basicConsume("bereft", false, (tag, one) -> {}, tag -> {});
    assertThat(closed.get()).hasMessageContaining("the body of the message is lost");

    NodeFixture.awaitAsserted(() -> assertThat(entries("bereft")).hasSize(1));
    awaitReady("bereft", 1);
    assertThat(drain("bereft")).containsExactly("behind");
  }

  private QueueRef ref(String queue) {
    return Objects.requireNonNull(nodes.node(1).broker().catalog().queue("/", queue)).ref();
  }

  @Test
  void itReturnsFromABackupWhenTheClusterHasFreedIt() throws Exception {
    declare("saved", null, List.of("before"));
    publishLarge("", "saved");
    quorate.succeed("cluster backup " + backup);
    quorate.succeed("queue delete saved --forever");
    awaitBodies(0);
    assertThat(quorate.succeed("backup restore " + backup + " saved")).contains("2 of 2 messages");
    assertThat(channel.basicGet("saved", true).getBody()).asString().isEqualTo("before");
    assertGetsLarge("saved");
  }

  @Test
  void streamsAndTransactionsRefuseItByName() throws Exception {
    declare("log", STREAM, List.of());
    Channel own = confirming();
    assertThatThrownBy(
            () -> {
              own.basicPublish("", "log", null, LARGE);
              own.waitForConfirms(60_000);
            })
        .hasMessageContaining("too large for stream 'log': expected at most 16777216 bytes");

    Channel transaction = connection.createChannel();
    transaction.txSelect();
    assertThatThrownBy(
            () -> {
              transaction.basicPublish("", "any", null, LARGE);
              transaction.txCommit();
            })
        .hasStackTraceContaining("too large for a transaction");
  }

  @Test
  void aMoveIntoAStreamIsRefusedByName() throws Exception {
    declare("archive", STREAM, List.of());
    declare("unarchived", null, List.of());
    publishLarge("", "unarchived");

    assertThat(
            api.send(
                    "POST",
                    "quorate/v1/queues/%2F/unarchived/messages/move",
                    "{'to': 'archive', 'all': true}")
                .body())
        .contains("too large for stream");
    assertGetsLarge("unarchived");
  }

  @Test
  void theLimitOfAVirtualHostReplacesTheSetting() throws Exception {
    String limit = "vhost-limits/%2F/max-message-bytes";
    declare("limited", null, List.of());
    assertThat(api.send("PUT", limit, "{'value': 1000}").body())
        .contains("expected 16777216 to 536870912");
    quorate.succeed("vhost set / --limit max-message-bytes=16385KiB");
    try {
      Channel own = confirming();
      assertThatThrownBy(
              () -> {
                own.basicPublish("", "limited", null, LARGE);
                own.waitForConfirms(60_000);
              })
          .hasMessageContaining("max size 16778240, the limit max-message-bytes of vhost '/'");
    } finally {
      api.succeed("DELETE", limit, "");
    }
  }

  @Test
  void aPublishOfTheAdministrationNamesItsOwnLimit() throws Exception {
    Path file = Files.write(backup.resolve("body"), new byte[2 << 20]);
    String request =
        "{'routing_key': 'any', 'properties': {}, 'payload_encoding': 'string', 'payload': '%s'}"
            .formatted("x".repeat(LARGE.length));

    assertThat(quorate.fail("message publish any --file " + file))
        .contains("at most 1048576 bytes (admin.request-bytes)");
    assertThat(api.send("POST", "exchanges/%2F/amq.default/publish", request).body())
        .contains("unlike one by AMQP");
  }

  @Test
  void limitsOfBytesCountTheWholeBody() throws Exception {
    declare("bounded", Map.of("x-max-length-bytes", 1 << 20), List.of());
    publishLarge("", "bounded");
    awaitReady("bounded", 0);

    declare("counted", null, List.of());
    api.succeed("PUT", "vhost-limits/%2F/max-bytes", "{'value': 25000000}");
    try (Channel own = confirming()) {
      own.basicPublish("", "counted", null, LARGE);
      assertThat(own.waitForConfirms(60_000)).isTrue();
      own.basicPublish("", "counted", null, LARGE);
      assertThat(own.waitForConfirms(60_000)).isFalse();
    } finally {
      api.succeed("DELETE", "vhost-limits/%2F/max-bytes", "");
    }
    assertGetsLarge("counted");
  }

  @Test
  void aPeekShowsItsSizeAndAGetByHttpLeavesItInItsQueue() throws Exception {
    declare("waiting", null, List.of());
    publishLarge("", "waiting");
    assertThat(api.succeed("GET", "quorate/v1/queues/%2F/waiting/messages", ""))
        .contains(Integer.toString(LARGE.length));
    assertThat(
            api.send(
                    "POST",
                    "queues/%2F/waiting/get",
                    "{'count': 1, 'ackmode': 'ack_requeue_false', 'encoding': 'auto'}")
                .body())
        .contains("too large", "position 1");
    assertThat(quorate.succeed("queue peek waiting"))
        .contains("more bytes; only a consumer gets them");
    NodeFixture.awaitAsserted(
        () ->
            assertThat(nodes.node(1).broker().stats(ref("waiting")).join().details().bytes())
                .isBetween((long) LARGE.length, LARGE.length + 2L));
    assertGetsLarge("waiting");
  }
}
