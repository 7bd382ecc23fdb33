package io.quorate.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.quorate.chaos.check.Checks;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.NodeMetrics;
import io.quorate.chaos.cluster.NodeSettings;
import io.quorate.chaos.load.Amqp;
import io.quorate.chaos.load.Load;
import io.quorate.chaos.load.LoadOptions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A node is down while many messages go through, so many that the log it would need is gone; it
 * comes back and catches up from a snapshot while traffic goes on. Then it leads, and has what was
 * queued all along.
 */
@Tag("outages")
class CatchUpIT {

  private static final int MESSAGES = Integer.getInteger("quorate.catchup.messages", 100_000);
  private static final int KEPT = 500;
  private static final String QUEUE = "catch-up";
  private static final String KEPT_QUEUE = "catch-up-kept";

  @Test
  void aNodeThatMissedManyMessagesCatchesUp() throws Exception {
    // One shard, so that both queues are in it.
    ClusterOptions options =
        ClusterOptions.named("catch-up")
            // One log, and a short one, so that the absent node needs a snapshot.
            .with(NodeSettings.SNAPSHOT_BYTES, "1MiB")
            .with(NodeSettings.SHARDS, "1");
    LoadOptions fast = new LoadOptions(50_000, 500, 300, 1000, 20, false);
    try (Cluster cluster = Cluster.start(options);
        Load load = new Load(cluster, QUEUE, fast).declareQueue(1)) {
      keepSomeMessages(cluster);
      int leader = cluster.leaderOf(QUEUE);
      int behind = cluster.nodesExcept(leader).get(0);
      int other = cluster.nodesExcept(leader).get(1);
      cluster.kill(behind);
      int shard = cluster.admin(leader).queue(QUEUE).shard();
      long missedFrom = cluster.replicas().at(leader, shard).applied();

      load.consumer(leader).consumer(other);
      load.publisher(leader).publisher(other);
      Await.until(
          MESSAGES
              + " messages have gone through, and the log that node "
              + behind
              + " needs is gone",
          Duration.ofSeconds(120 + MESSAGES / 1000),
          () ->
              load.confirmed() >= MESSAGES && LogFiles.firstIndex(cluster, leader) > missedFrom + 1,
          () ->
              load.confirmed()
                  + " confirmed, the log begins at "
                  + LogFiles.firstIndex(cluster, leader)
                  + ", needed from "
                  + missedFrom);
      load.stopPublishing();

      try (Load traffic = new Load(cluster, QUEUE + "-traffic", LoadOptions.moderate())) {
        traffic.declareQueue(leader).publisher(leader).publisher(other).consumer(other);
        traffic.awaitConfirms(500);
        long started = System.nanoTime();
        cluster.start(behind);
        awaitCaughtUp(cluster, shard, behind);
        System.out.printf(
            "catch-up: node %d had caught up %d ms after its start%n",
            behind, (System.nanoTime() - started) / 1_000_000);
        traffic.awaitConfirms(500);
        Checks.assertValid("catch-up traffic", traffic.finish());
      }
      Checks.assertValid("catch-up", load.finish());
      Await.until(
          "the replicas agree", Duration.ofSeconds(60), () -> cluster.replicas().agree(shard));

      cluster.awaitReady();
      cluster.admin(leader).transferLeader(shard, behind);
      takeKeptMessages(cluster, behind);
      ClusterExtension.assertClean(cluster, "catch-up");
    }
  }

  /**
   * Caught up: it has applied what was committed when it was asked for before, with traffic going
   * on in between.
   */
  private static void awaitCaughtUp(Cluster cluster, int shard, int behind) {
    Await.until(
        "node " + behind + " catches up",
        Duration.ofSeconds(90),
        () -> {
          long goal =
              cluster.replicas().of(shard).values().stream()
                  .mapToLong(NodeMetrics.Replica::commit)
                  .max()
                  .orElseThrow();
          return cluster.replicas().of(shard).get(behind).applied() >= goal;
        },
        () -> "" + cluster.replicas().of(shard));
  }

  private static void keepSomeMessages(Cluster cluster) throws Exception {
    try (Connection connection = Amqp.connect(cluster, 2)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare(KEPT_QUEUE, true, false, false, Map.of());
      channel.confirmSelect();
      for (int i = 0; i < KEPT; i++) {
        channel.basicPublish(
            "",
            KEPT_QUEUE,
            MessageProperties.PERSISTENT_BASIC,
            ("kept " + i).getBytes(StandardCharsets.UTF_8));
      }
      channel.waitForConfirmsOrDie(20_000);
    }
  }

  private static void takeKeptMessages(Cluster cluster, int node) throws Exception {
    try (Connection connection = Amqp.connect(cluster, node)) {
      Channel channel = connection.createChannel();
      assertThat(channel.messageCount(KEPT_QUEUE)).isEqualTo(KEPT);
      // All at once, and not with auto-ack: such a delivery can be lost in an election.
      BlockingQueue<String> bodies = new LinkedBlockingQueue<>();
      channel.basicQos(KEPT);
      channel.basicConsume(
          KEPT_QUEUE,
          false,
          (tag, message) -> bodies.add(new String(message.getBody(), StandardCharsets.UTF_8)),
          tag -> {});
      for (int i = 0; i < KEPT; i++) {
        assertThat(bodies.poll(60, TimeUnit.SECONDS)).isEqualTo("kept " + i);
      }
      assertThat(channel.messageCount(KEPT_QUEUE)).isZero();
    }
  }
}
