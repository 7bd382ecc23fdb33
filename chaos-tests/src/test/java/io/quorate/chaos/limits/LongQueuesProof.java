package io.quorate.chaos.limits;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.load.Amqp;
import io.quorate.chaos.load.BulkClient;
import io.quorate.chaos.load.BulkClient.Messages;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Three nodes with 512 MiB of heap hold the backlog of a fan-out. It runs only if it is named. */
class LongQueuesProof {
  private static final int MESSAGES = Integer.getInteger("quorate.long.messages", 10_000_000);
  private static final int BODY_BYTES = 100;
  private static final int PORTION = 1_000_000;
  private static final List<String> QUEUES = List.of("first", "second", "third");
  private static final String KEY = "all";
  private static final int HEAP_PER_MESSAGE = 4;

  /** Buffers take up to this much whatever the backlog is, so a small run can show no less. */
  private static final long RESOLUTION_BYTES = 8 << 20;

  /** More messages than the 8 MiB that a node keeps in memory without a sweep. */
  private static final int UNPAGED = 30_000;

  private static final Duration LIMIT = Duration.ofMinutes(10);

  private final long began = System.nanoTime();

  @Test
  void theBacklogSurvivesRestartsAndTakesLittleHeap() throws Exception {
    try (Cluster cluster = Cluster.start(ClusterOptions.named("long-queues"))) {
      try {
        prove(cluster);
      } finally {
        cluster.keepLogs("proof");
      }
    }
  }

  private void prove(Cluster cluster) throws Exception {
    declareQueues(cluster);
    int measured = cluster.leaderOf(QUEUES.get(0));
    long emptyBytes = Footprint.measureHeap(cluster, measured).bytes();
    for (int first = 0; first < MESSAGES; first += PORTION) {
      int count = Math.min(PORTION, MESSAGES - first);
      BulkClient.publish(cluster, measured, KEY, new Messages(first, count, BODY_BYTES));
      say("%d messages are confirmed".formatted(first + count));
    }

    long waiting = (long) MESSAGES * QUEUES.size();
    Await.until(
        "the backlog has left memory",
        LIMIT,
        () -> cluster.metric(measured, "quorate_paging_messages") > waiting - UNPAGED);
    long grownBytes = measureAsLeader(cluster, measured) - emptyBytes;
    say(
        "the live heap has grown from %d KiB by %d KiB, or %.2f bytes for each waiting message"
            .formatted(emptyBytes >> 10, grownBytes >> 10, (double) grownBytes / waiting));

    for (int node : cluster.nodes()) {
      restart(cluster, node);
    }
    for (String queue : QUEUES) {
      BulkClient.consume(
          cluster, cluster.leaderOf(queue), queue, new Messages(0, MESSAGES, BODY_BYTES));
      Await.until(queue + " is empty", LIMIT, () -> cluster.admin(1).queue(queue).isEmpty());
      say("the queue " + queue + " has delivered all messages in order");
    }
    assertThat(cluster.nodes()).allMatch(cluster::isRunning);
    ClusterExtension.assertClean(cluster, "proof");
    assertThat(grownBytes)
        .as("the heap for %d waiting messages", waiting)
        .isLessThanOrEqualTo(Math.max(RESOLUTION_BYTES, HEAP_PER_MESSAGE * waiting));
  }

  private static void declareQueues(Cluster cluster) throws Exception {
    try (Connection connection = Amqp.connect(cluster, 1)) {
      Channel channel = connection.createChannel();
      for (String queue : QUEUES) {
        channel.queueDeclare(queue, true, false, false, Map.of());
        channel.queueBind(queue, "amq.direct", KEY);
      }
    }
  }

  /** A leader holds all that a follower does, and its own state of the queues. */
  private static long measureAsLeader(Cluster cluster, int node) throws Exception {
    AdminApi admin = cluster.admin(node);
    for (String queue : QUEUES) {
      cluster.replicas().makeLeader(admin.queue(queue).shard(), node, LIMIT);
      Await.until(
          queue + " has all messages",
          LIMIT,
          () -> admin.queue(queue).ready() == MESSAGES,
          () -> "" + admin.queue(queue));
    }
    return Footprint.measureHeap(cluster, node).bytes();
  }

  private void restart(Cluster cluster, int node) {
    assertThat(cluster.nodes()).as("no node has ended by itself").allMatch(cluster::isRunning);
    cluster.stop(node);
    cluster.start(node);
    Await.until(
        "node " + node + " is ready, and another one may stop",
        LIMIT,
        () -> cluster.isReady(node) && cluster.admin(node).status().getNodesToLose() == 1,
        () -> "" + cluster.admin(node).status().getProblemsList());
    say("node " + node + " has restarted");
  }

  private void say(String text) {
    System.out.printf("long-queues: %d s: %s%n", (System.nanoTime() - began) / 1_000_000_000, text);
  }
}
