package io.quorate.chaos.overload;

import com.rabbitmq.client.Connection;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Capability;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Requirements;
import io.quorate.chaos.load.Amqp;
import java.time.Duration;
import java.util.Map;
import java.util.Set;

/** A cluster whose nodes have disks of their own, and a queue that its first node leads. */
final class ClusterWithDisks {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  interface Test {
    void run(Cluster cluster) throws Exception;
  }

  private ClusterWithDisks() {}

  /** Runs a test on it; fails on a machine that does not allow it. */
  static void run(String queue, Test test) throws Exception {
    Requirements.check(Capability.DISK.obstacle());
    ClusterOptions options = ClusterOptions.named(queue).withCapabilities(Set.of(Capability.DISK));
    try (Cluster cluster = Cluster.start(options)) {
      try (Connection connection = Amqp.connect(cluster, 1)) {
        connection.createChannel().queueDeclare(queue, true, false, false, Map.of());
      }
      Await.until("node 1 leads", LIMIT, () -> cluster.leaderOf(queue) == 1);
      try {
        test.run(cluster);
      } catch (Exception | AssertionError e) {
        cluster.keepLogs(queue);
        throw e;
      }
    }
  }
}
