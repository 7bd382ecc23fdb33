package io.quorate.chaos.overload;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.NodeLogs;
import io.quorate.chaos.load.Amqp;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Many queues have their backlog on disk, and all their consumers want the next messages at once.
 * One chunk of each queue would take twice the node's heap.
 */
@Tag("overload")
class ReturningConsumersIT {

  private static final int HEAP_MIB = Integer.getInteger("quorate.consumers.heap-mib", 256);
  private static final int QUEUES = 6 * HEAP_MIB;
  private static final int BODY_BYTES = 4_000;

  /** Together they exceed what a node keeps in memory without a consumer. */
  private static final int MESSAGES = 2_500;

  /** The first round takes only messages from the head of a queue, which stays in memory. */
  private static final int PREFETCH = 3;

  private static final int ROUNDS = 5;
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @Test
  void eachConsumerGetsItsMessagesInOrder() throws Exception {
    ClusterOptions one = ClusterOptions.named("consumers").withNodes(1);
    try (Cluster cluster =
            Cluster.start(one.withJavaOptions(one.javaOptions() + " -Xmx" + HEAP_MIB + "m"));
        Connection connection = Amqp.connect(cluster, 1)) {
      NodeLogs logs = NodeLogs.of(cluster);
      fill(connection.createChannel());
      Await.until(
          "most of the backlog is on disk",
          PATIENCE,
          () -> cluster.metric(1, "quorate_paging_messages") > 0.5 * QUEUES * MESSAGES);

      Channel channel = connection.createChannel();
      channel.basicQos(PREFETCH);
      List<List<Integer>> received = new ArrayList<>();
      for (int queue = 0; queue < QUEUES; queue++) {
        List<Integer> own = new CopyOnWriteArrayList<>();
        received.add(own);
        channel.basicConsume(
            "q" + queue,
            (tag, delivery) -> own.add(ByteBuffer.wrap(delivery.getBody()).getInt()),
            tag -> {});
      }
      for (int round = 1; round <= ROUNDS; round++) {
        int wanted = round * PREFETCH;
        Await.until(
            "each consumer has " + wanted + " messages",
            PATIENCE,
            () -> !cluster.isRunning(1) || received.stream().allMatch(own -> own.size() >= wanted));
        assertThat(cluster.exitCode(1)).as("the node's exit code").isEmpty();
        channel.basicAck((long) wanted * QUEUES, true); // all consumers have room at once
      }

      List<Integer> first = IntStream.range(0, ROUNDS * PREFETCH).boxed().toList();
      assertThat(received)
          .allSatisfy(own -> assertThat(own.stream().limit(first.size())).isEqualTo(first));
      assertThat(logs.errors()).isEmpty();
    }
  }

  private static void fill(Channel channel) throws Exception {
    for (int queue = 0; queue < QUEUES; queue++) {
      channel.queueDeclareNoWait("q" + queue, true, false, false, Map.of());
      channel.queueBindNoWait("q" + queue, "amq.fanout", "", Map.of());
    }
    channel.confirmSelect();
    ByteBuffer body = ByteBuffer.allocate(BODY_BYTES);
    for (int number = 0; number < MESSAGES; number++) {
      channel.basicPublish(
          "amq.fanout", "", MessageProperties.PERSISTENT_BASIC, body.putInt(0, number).array());
    }
    channel.waitForConfirmsOrDie(PATIENCE.toMillis());
  }
}
