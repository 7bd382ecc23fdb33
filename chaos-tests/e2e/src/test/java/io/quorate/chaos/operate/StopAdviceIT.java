package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Command;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The tools beside node 1, while the other nodes freeze and their links are still up. */
@Tag("operator-tools")
class StopAdviceIT {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  @Test
  void aFrozenNodeDoesNotCount() throws Exception {
    ClusterOptions options = ClusterOptions.named("stop-advice").with("link.timeout", "60s");
    try (Cluster cluster = Cluster.start(options)) {
      String stop = "probe read http://" + cluster.metricsAddress(1) + "/health/stop";
      Await.until("node 1 may stop", LIMIT, () -> run(cluster, stop).out().contains("may stop"));

      cluster.pause(3);
      assertThat(run(cluster, stop).out()).startsWith("needed");
      assertThat(run(cluster, "rabbitmqctl check_if_node_is_quorum_critical").err())
          .contains("no majority without this node");
      assertThat(run(cluster, "rabbitmqctl cluster_status").out()).contains("no node may fail");

      cluster.pause(2);
      Await.until(
          "the status names the cause",
          LIMIT,
          () -> run(cluster, "rabbitmqctl status").err().contains("catalog group has no leader"));
      Command.Result list = run(cluster, "rabbitmqctl list_queues");
      assertThat(list.err()).contains("reaches no majority");
      assertThat(list.out()).contains("Listing queues");
      cluster.resume(2, 3);
    }
  }

  private static Command.Result run(Cluster cluster, String line) {
    String[] words = line.split(" ", -1);
    words[0] = cluster.distribution().resolve("bin").resolve(words[0]).toString();
    return Command.of(words)
        .withEnvironment(Map.of("QUORATE_DATA_DIR", cluster.data(1).toAbsolutePath().toString()))
        .withTimeout(LIMIT)
        .run();
  }
}
