package io.quorate.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Capability;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.NodeMetrics;
import io.quorate.chaos.cluster.NodeSettings;
import io.quorate.chaos.cluster.Requirements;
import io.quorate.chaos.load.Amqp;
import io.quorate.chaos.load.BulkClient;
import io.quorate.chaos.load.BulkClient.Messages;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;

/**
 * A node returns to a backlog of which a part has changed, and the log that it lacks is gone. What
 * it receives is counted at its network interface. It runs only if it is named.
 */
class ChangedBacklogProof {
  private static final long MB = 1_000_000;
  private static final int BACKLOG_MB = Integer.getInteger("quorate.changed.backlog-mb", 5000);
  private static final int CHANGED_MB = Integer.getInteger("quorate.changed.mb", 1000);
  private static final String RETURNS =
      System.getProperty("quorate.changed.returns", "plain,killed");

  private static final int BODY_BYTES = 100_000;
  private static final int BODIES_PER_MB = (int) (MB / BODY_BYTES);
  private static final int BACKLOG = BACKLOG_MB * BODIES_PER_MB;
  private static final int CHANGED = CHANGED_MB * BODIES_PER_MB;
  private static final String QUEUE = "backlog";
  private static final String PASSING = "passing";
  private static final int SHARD = 0;

  /** The cluster prefers this node as the leader, so it keeps the lead while its copy is read. */
  private static final int AWAY = 1;

  private static final Duration LIMIT = Duration.ofSeconds(120 + BACKLOG_MB / 5);

  private final SoftAssertions bounds = new SoftAssertions();
  private final long began = System.nanoTime();

  /** The number of the queue's first message. */
  private int head;

  @Test
  void theNodeReceivesLittleMoreThanHasChanged() throws Exception {
    Requirements.check(Capability.NETWORK.obstacle());
    assertThat(RETURNS.split(",")).isSubsetOf("plain", "killed");
    assertThat(CHANGED_MB).as("the megabytes that change").isBetween(15, BACKLOG_MB);
    ClusterOptions options =
        ClusterOptions.named("changed-backlog")
            .withCapabilities(Set.of(Capability.NETWORK))
            // Encryption would take much time, and adds hardly any bytes.
            .with(Map.of("cluster.key", "", "cluster.insecure", "true"))
            // At the full size this is the default.
            .with(NodeSettings.SNAPSHOT_BYTES, Math.min(64, CHANGED_MB / 15) + "MiB")
            .with(NodeSettings.SHARDS, "1");
    try (Cluster cluster = Cluster.start(options)) {
      try {
        fillQueue(cluster);
        for (String kind : RETURNS.split(",")) {
          changeBacklogWithoutNode(cluster);
          measureReturn(cluster, kind.equals("killed"));
        }
        readCopyOfNode(cluster);
      } finally {
        cluster.keepLogs("proof");
      }
    }
    bounds.assertAll();
  }

  private void fillQueue(Cluster cluster) throws Exception {
    try (Connection connection = Amqp.connect(cluster, 1)) {
      Channel channel = connection.createChannel();
      channel.queueDeclare(QUEUE, true, false, false, Map.of());
      channel.queueDeclare(PASSING, true, false, false, Map.of("x-max-length", 1));
      channel.queueBind(QUEUE, "amq.direct", QUEUE);
      channel.queueBind(PASSING, "amq.direct", PASSING);
    }
    BulkClient.publish(
        cluster, cluster.leaderOf(QUEUE), QUEUE, new Messages(0, BACKLOG, BODY_BYTES));
    awaitAgreement(cluster);
    say("all nodes have %d MB".formatted(BACKLOG_MB));
  }

  private void changeBacklogWithoutNode(Cluster cluster) throws Exception {
    cluster.stop(AWAY);
    int leader = cluster.nodesExcept(AWAY).get(0);
    cluster.replicas().makeLeader(SHARD, leader, LIMIT);
    BulkClient.consume(cluster, leader, QUEUE, new Messages(head, CHANGED, BODY_BYTES));
    long missedIndex = cluster.replicas().at(leader, SHARD).commit();
    BulkClient.publish(cluster, leader, QUEUE, new Messages(head + BACKLOG, CHANGED, BODY_BYTES));
    head += CHANGED;

    // The others keep some log for the node, so in a small run other messages must pass.
    int passedMb = 0;
    int portionMb = Math.max(10, CHANGED_MB / 10);
    for (int other : cluster.nodesExcept(AWAY)) {
      while (LogFiles.firstIndex(cluster, other) <= missedIndex) {
        assertThat(passedMb)
            .as("megabytes that have passed while node %d keeps entry %d", other, missedIndex)
            .isLessThan(2 * BACKLOG_MB + 200);
        BulkClient.publish(
            cluster, leader, PASSING, new Messages(0, portionMb * BODIES_PER_MB, BODY_BYTES));
        passedMb += portionMb;
      }
    }
    say(
        "%d MB have changed, and the log is gone after %d MB of other messages"
            .formatted(CHANGED_MB, passedMb));
  }

  private void measureReturn(Cluster cluster, boolean isKilled) {
    long before = cluster.network().receivedBytes(AWAY);
    LongSupplier received = () -> cluster.network().receivedBytes(AWAY) - before;
    long changedBytes = CHANGED_MB * MB;
    cluster.start(AWAY);
    if (isKilled) {
      Await.until(
          "half of the change has arrived", LIMIT, () -> received.getAsLong() >= changedBytes / 2);
      cluster.kill(AWAY);
      say("the node was killed after %d MB".formatted(received.getAsLong() / MB));
      bounds.assertThat(received.getAsLong()).as("bytes before the kill").isLessThan(changedBytes);
      cluster.start(AWAY);
    }
    awaitAgreement(cluster);
    say("the node has caught up with %d MB".formatted(received.getAsLong() / MB));
    bounds
        .assertThat(received.getAsLong())
        .as("bytes received %s a kill", isKilled ? "with" : "without")
        .isBetween(changedBytes, changedBytes * 13 / 10);
  }

  /** A leader delivers from its own files, and logs an error if it has to ask another replica. */
  private void readCopyOfNode(Cluster cluster) throws IOException {
    cluster.replicas().makeLeader(SHARD, AWAY, LIMIT);
    long term = cluster.replicas().at(AWAY, SHARD).term();
    BulkClient.consume(cluster, AWAY, QUEUE, new Messages(head, BACKLOG, BODY_BYTES));
    assertThat(cluster.replicas().at(AWAY, SHARD))
        .as("the node has led while its copy was read")
        .returns(AWAY, NodeMetrics.Replica::leader)
        .returns(term, NodeMetrics.Replica::term);
    Await.until("the queue is empty", LIMIT, () -> cluster.admin(AWAY).queue(QUEUE).isEmpty());
    ClusterExtension.assertClean(cluster, "proof");
    say("the node has delivered all %d MB in order".formatted(BACKLOG_MB));
  }

  private static void awaitAgreement(Cluster cluster) {
    Await.until(
        "all replicas have the same entries",
        LIMIT,
        () -> cluster.isReady(AWAY) && cluster.replicas().agree(SHARD),
        () -> "" + cluster.replicas().of(SHARD));
  }

  private void say(String text) {
    System.out.printf(
        "changed-backlog: %d s: %s%n", (System.nanoTime() - began) / 1_000_000_000, text);
  }
}
