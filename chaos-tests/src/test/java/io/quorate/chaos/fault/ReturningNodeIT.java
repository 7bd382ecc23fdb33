package io.quorate.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Capability;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.NodeSettings;
import io.quorate.chaos.cluster.Requirements;
import io.quorate.chaos.load.Amqp;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A node is away from a shard with a backlog, and the leader restarts meanwhile. What it receives
 * when it returns is counted at its network interface. Each node needs disk space for the backlog.
 */
@Tag("outages")
class ReturningNodeIT {

  private static final int MB = 1_000_000;
  private static final int BACKLOG_MB = Integer.getInteger("quorate.return.backlog-mb", 240);
  private static final int TRAFFIC_MB = Integer.getInteger("quorate.return.traffic-mb", 48);

  /** Each election and each broken stream repeats the appends in flight, of up to 18 MiB each. */
  private static final int REPEATED_MB = 150;

  private static final int BODIES_PER_MB = 4;
  private static final int BODIES_PER_CONFIRM = 64;
  private static final String QUEUE = "backlog";

  @Test
  void receivesLittleMoreThanItMissed() throws Exception {
    Requirements.check(Capability.NETWORK.obstacle());
    // Some snapshots fall into the absence; with 200 MB of traffic this is the default.
    String snapshotBytes = Math.min(64, TRAFFIC_MB / 3) + "MiB";
    ClusterOptions options =
        ClusterOptions.named("returning")
            .withCapabilities(Set.of(Capability.NETWORK))
            // Encryption would take most of the time, on nodes with the first JIT compiler only.
            .with(Map.of("cluster.key", "", "cluster.insecure", "true"))
            .with(NodeSettings.SNAPSHOT_BYTES, snapshotBytes)
            .with(NodeSettings.SHARDS, "1"); // all bytes received are of this shard
    try (Cluster cluster = Cluster.start(options)) {
      publish(cluster, 1, BACKLOG_MB);
      int shard = cluster.admin(1).queue(QUEUE).shard();
      awaitAgreement(cluster, shard);
      int leader = cluster.leaderOf(QUEUE);
      int away = cluster.nodesExcept(leader).get(0);
      int other = cluster.nodesExcept(leader).get(1);
      long before = cluster.network().receivedBytes(away);
      cluster.kill(away);

      publish(cluster, leader, TRAFFIC_MB);
      long missed = cluster.replicas().at(leader, shard).commit();
      cluster.stop(leader);
      cluster.start(leader, away);
      Await.until("node " + away + " is ready", Duration.ofMinutes(5), () -> cluster.isReady(away));
      assertThat(cluster.replicas().at(away, shard).applied()).isGreaterThanOrEqualTo(missed);
      cluster.awaitReady();
      awaitAgreement(cluster, shard);

      long received = cluster.network().receivedBytes(away) - before;
      System.out.printf(
          "returning node: backlog %d MB, missed %d MB, received %d MB%n",
          BACKLOG_MB, TRAFFIC_MB, received / MB);
      long allowedMb = TRAFFIC_MB + Math.max(TRAFFIC_MB, REPEATED_MB);
      assertThat(received)
          .as("bytes that node %d received; leader was %d%s", away, leader, causes(cluster))
          .isBetween((long) TRAFFIC_MB * MB, allowedMb * MB);
      try (Connection connection = Amqp.connect(cluster, other)) {
        assertThat(connection.createChannel().messageCount(QUEUE))
            .isEqualTo((long) (BACKLOG_MB + TRAFFIC_MB) * BODIES_PER_MB);
      }
    }
  }

  /** The lines of the logs that tell a snapshot from repeated appends. */
  private static String causes(Cluster cluster) throws IOException {
    StringBuilder causes = new StringBuilder();
    for (int node : cluster.nodes()) {
      Files.readAllLines(cluster.log(node)).stream()
          .filter(line -> line.matches(".*(WARN|ERROR|StreamLogAppender|shard 0: ).*"))
          .forEach(line -> causes.append("\nnode " + node + ": " + line));
    }
    return causes.toString();
  }

  private static void awaitAgreement(Cluster cluster, int shard) {
    Await.until(
        "all replicas have the same entries",
        Duration.ofSeconds(120 + BACKLOG_MB / 20),
        () -> cluster.replicas().agree(shard),
        () -> "" + cluster.replicas().of(shard));
  }

  private static void publish(Cluster cluster, int node, int megabytes) throws Exception {
    byte[] body = new byte[MB / BODIES_PER_MB];
    new Random(1).nextBytes(body);
    try (Connection connection = Amqp.connect(cluster, node)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare(QUEUE, true, false, false, Map.of());
      channel.confirmSelect();
      for (int i = 1; i <= megabytes * BODIES_PER_MB; i++) {
        channel.basicPublish("", QUEUE, MessageProperties.PERSISTENT_BASIC, body);
        if (i % BODIES_PER_CONFIRM == 0) {
          channel.waitForConfirmsOrDie(120_000);
        }
      }
      channel.waitForConfirmsOrDie(120_000);
    }
  }
}
