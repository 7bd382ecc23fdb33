package io.quorate.chaos.limits;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Repository;
import io.quorate.chaos.load.Amqp;
import io.quorate.chaos.load.BulkClient;
import io.quorate.chaos.load.BulkClient.Messages;
import io.quorate.chaos.load.SideTraffic;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Compares the time of a purge under load with that of another release, in alternating rounds. Only
 * {@code chaos-tests/prove undo} runs it.
 */
class PurgeBenchmark {

  private static final int MESSAGES = Integer.getInteger("quorate.undo.messages", 1_000_000);
  private static final int ROUNDS = 9;
  private static final String QUEUE = "orders";

  @Test
  void compare() throws Exception {
    try (Cluster before = startOtherRelease();
        Cluster now = Cluster.start(ClusterOptions.named("purge-now"))) {
      List<Double> ratios = new ArrayList<>();
      for (int round = 0; round < ROUNDS; round++) {
        Map<Cluster, Double> times = new HashMap<>();
        for (Cluster cluster : round % 2 == 0 ? List.of(before, now) : List.of(now, before)) {
          times.put(cluster, purgeMs(cluster));
        }
        System.out.printf(
            "undo: a purge took %.0f ms before, and %.0f ms now%n",
            times.get(before), times.get(now));
        ratios.add(times.get(now) / times.get(before));
      }
      Collections.sort(ratios);
      System.out.printf(
          "undo: a purge takes %.2f times as long (quartiles %.2f to %.2f)%n",
          ratios.get(ROUNDS / 2), ratios.get(ROUNDS / 4), ratios.get(ROUNDS * 3 / 4));
    }
  }

  private static Cluster startOtherRelease() {
    String own = Repository.distribution().toString();
    System.setProperty("quorate.dist", System.getProperty("quorate.undo.before"));
    try {
      return Cluster.start(ClusterOptions.named("purge-before"));
    } finally {
      System.setProperty("quorate.dist", own);
    }
  }

  private static double purgeMs(Cluster cluster) throws Exception {
    SideTraffic.declare(cluster, 1, QUEUE);
    try (SideTraffic traffic = new SideTraffic(cluster, 1);
        Connection connection = Amqp.connect(cluster, 1)) {
      Channel channel = connection.createChannel();
      BulkClient.publish(cluster, 1, QUEUE, new Messages(0, MESSAGES, 100));
      long began = System.nanoTime();
      int purged = channel.queuePurge(QUEUE).getMessageCount();
      long nanos = System.nanoTime() - began;
      assertThat(purged).isEqualTo(MESSAGES);
      return nanos / 1e6;
    }
  }
}
