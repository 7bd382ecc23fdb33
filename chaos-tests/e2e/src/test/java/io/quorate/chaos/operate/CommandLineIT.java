package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension.OnSharedCluster;
import io.quorate.chaos.cluster.Command;
import io.quorate.chaos.load.Amqp;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The command line {@code quorate}: what it prints as JSON is true. */
@Tag("operator-tools")
@OnSharedCluster
class CommandLineIT {

  @Test
  void clusterStatusTellsHowTheClusterIs(Cluster cluster) {
    JsonObject[] status = new JsonObject[1];
    Await.until(
        "the cluster is healthy",
        Duration.ofSeconds(30),
        () -> {
          status[0] = CommandLine.of(cluster, 1, 2, 3).json("cluster", "status");
          return status[0].get("health").getAsString().equals("ok");
        },
        () -> "" + status[0]);
    assertThat(status[0].getAsJsonArray("nodes")).hasSize(3);
    assertThat(status[0].get("shards_available")).isEqualTo(status[0].get("shards"));

    try {
      cluster.kill(2);
      Await.until(
          "the loss of a node shows",
          Duration.ofSeconds(30),
          () -> {
            status[0] = CommandLine.of(cluster, 1, 3).json("cluster", "status");
            return status[0].get("health").getAsString().equals("degraded");
          },
          () -> "" + status[0]);
      assertThat(status[0].get("problems").toString()).contains("node 2");
    } finally {
      cluster.heal();
    }
  }

  @Test
  void shardListShowsLeadersAndReplicas(Cluster cluster) {
    JsonObject listed =
        awaitReply(
            "each shard has a leader",
            () -> CommandLine.of(cluster, 1).json("shard", "list"),
            reply ->
                reply.getAsJsonArray("shards").asList().stream()
                    .allMatch(shard -> !shard.getAsJsonObject().get("leader").isJsonNull()));
    for (JsonElement element : listed.getAsJsonArray("shards")) {
      JsonObject shard = element.getAsJsonObject();
      assertThat(shard.getAsJsonArray("replicas")).as("%s", shard).hasSize(3);
      assertThat(shard.get("leader").getAsInt()).isBetween(1, 3);
    }
  }

  @Test
  void queuesAreShownAsTheyAre(Cluster cluster) throws Exception {
    String queue = "cli-queue";
    try (Connection connection = Amqp.connect(cluster, 2)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare(queue, true, false, false, Map.of());
      channel.confirmSelect();
      for (int i = 0; i < 5; i++) {
        channel.basicPublish("", queue, MessageProperties.PERSISTENT_BASIC, new byte[10]);
      }
      channel.waitForConfirmsOrDie(10_000);
      channel.basicGet(queue, false);

      CommandLine quorate = CommandLine.of(cluster, 1, 2, 3);
      JsonObject shown =
          awaitReply(
              "one leader answers",
              () -> quorate.partialJson("queue", "show", queue),
              reply ->
                  !reply.getAsJsonObject("queue").get("stats").isJsonNull()
                      && leaders(reply).size() == 1);
      JsonObject details = shown.getAsJsonObject("queue");
      JsonObject stats = details.getAsJsonObject("stats");
      assertThat(stats.get("ready").getAsLong()).isEqualTo(4);
      assertThat(stats.get("unacked").getAsLong()).isEqualTo(1);
      assertThat(shown.getAsJsonArray("replicas")).hasSize(3);
      assertThat(leaders(shown)).containsExactly(details.get("leader"));

      JsonObject listed =
          CommandLine.of(cluster, 3).partialJson("queue", "list", "--match", "cli-*");
      assertThat(
              StreamSupport.stream(listed.getAsJsonArray("queues").spliterator(), false)
                  .map(element -> element.getAsJsonObject().get("name").getAsString()))
          .containsExactly(queue);
      channel.queueDelete(queue);
    }
    Command.Result missing = CommandLine.of(cluster, 1, 2, 3).run("queue", "show", queue);
    assertThat(missing.exitCode()).isEqualTo(1);
    assertThat(missing.err()).contains(queue).doesNotContain("\tat ");
  }

  /** A reply lacks the leader and its figures during an election, or if the leader is slow. */
  private static JsonObject awaitReply(
      String what, Supplier<JsonObject> command, Predicate<JsonObject> isComplete) {
    JsonObject[] reply = new JsonObject[1];
    Await.until(
        what,
        Duration.ofSeconds(60),
        () -> {
          reply[0] = command.get();
          return isComplete.test(reply[0]);
        },
        () -> "" + reply[0]);
    return reply[0];
  }

  private static List<JsonElement> leaders(JsonObject shown) {
    return StreamSupport.stream(shown.getAsJsonArray("replicas").spliterator(), false)
        .map(JsonElement::getAsJsonObject)
        .filter(replica -> replica.get("role").getAsString().equals("leader"))
        .map(replica -> replica.get("node"))
        .toList();
  }

  @Test
  void leadershipIsTransferred(Cluster cluster) throws Exception {
    String queue = "cli-transfer";
    try (Connection connection = Amqp.connect(cluster, 1)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare(queue, true, false, false, Map.of());
      int shard = cluster.admin(1).queue(queue).shard();
      int from = cluster.leaderOf(queue);
      int to = cluster.nodesExcept(from).get(0);

      JsonObject moved =
          CommandLine.of(cluster, 1).json("shard", "transfer-leader", "" + shard, "" + to);
      assertThat(moved.get("leader").getAsInt()).isEqualTo(to);

      channel.confirmSelect();
      channel.basicPublish("", queue, MessageProperties.PERSISTENT_BASIC, new byte[10]);
      channel.waitForConfirmsOrDie(10_000);
      channel.queueDelete(queue);
    }
  }

  @Test
  void eachNodeShowsTheMessagesOfAQueue(Cluster cluster) throws Exception {
    String queue = "cli-messages";
    try (Connection connection = Amqp.connect(cluster, 1)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare(queue, true, false, false, Map.of());
      CommandLine.of(cluster, 1).json("message", "publish", queue, "{\"id\": 1}");
      for (int node = 1; node <= 3; node++) {
        JsonObject message =
            CommandLine.of(cluster, node)
                .json("queue", "peek", queue)
                .getAsJsonArray("messages")
                .get(0)
                .getAsJsonObject();
        assertThat(message.get("state").getAsString()).isEqualTo("ready");
        assertThat(message.getAsJsonObject("message").get("body").getAsString())
            .isEqualTo("{\"id\": 1}");
      }
      assertThat(channel.basicGet(queue, true).getEnvelope().isRedeliver()).isFalse();
      channel.queueDelete(queue);
    }
  }

  /** The program {@code script} gives the command a terminal. */
  @Test
  void aTerminalIsAskedBeforeAQueueIsDeleted(Cluster cluster) throws Exception {
    String queue = "cli-terminal";
    try (Connection connection = Amqp.connect(cluster, 1)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare(queue, true, false, false, Map.of());
      String delete =
          "%s/bin/quorate --endpoint %s queue delete %s"
              .formatted(cluster.distribution(), cluster.admin(1).address(), queue);
      String answer = "printf '%s\\n' | script -qec '" + delete + "' /dev/null";

      Command.Result kept = Command.of("bash", "-c", answer.formatted("no")).run();
      assertThat(kept.out())
          .contains("This will delete queue " + queue + " with 0 messages. Continue? [y/N]")
          .contains("nothing has changed");
      assertThat(kept.exitCode()).isEqualTo(1);
      assertThat(channel.messageCount(queue)).isZero();

      Command.Result deleted = Command.of("bash", "-c", answer.formatted("yes")).run();
      assertThat(deleted.out()).contains("queue " + queue + " is deleted");
      assertThat(deleted.exitCode()).isZero();
    }
  }

  @Test
  void anUnreachableClusterIsAnErrorOfOneLine(Cluster cluster) {
    CommandLine nowhere = new CommandLine(cluster.distribution(), "127.0.0.1:1");

    Command.Result result = nowhere.run("cluster", "status", "--timeout", "2s");

    assertThat(result.exitCode()).isEqualTo(3);
    assertThat(result.err().trim().lines()).hasSize(1);
  }
}
