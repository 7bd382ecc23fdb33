package io.quorate.chaos.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.v1.NodeState;
import io.quorate.chaos.check.Checks;
import io.quorate.chaos.check.History;
import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.NodeSettings;
import io.quorate.chaos.load.Load;
import io.quorate.chaos.load.LoadOptions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * One node becomes five, and these become three, while 2,000 messages a second are published and
 * consumed.
 */
class GrowAndShrink {

  private static final String QUEUE = "grow-and-shrink";
  private static final Duration LIMIT = Duration.ofSeconds(90);

  /** See {@link FailoverIT}. */
  private static final Duration PAUSE_LIMIT =
      Duration.ofMillis(Long.getLong("quorate.failover.limit.ms", 1000));

  @Test
  void nothingIsLostAndPublishingGoesOn() throws Exception {
    // The first node has shards to give to those that join.
    ClusterOptions options =
        ClusterOptions.named(QUEUE).withNodes(1).with(NodeSettings.SHARDS, "3");
    try (Cluster cluster = Cluster.start(options);
        Load load =
            new Load(cluster, QUEUE, LoadOptions.moderate().withRate(500).inPeace())
                .declareQueue(1)) {
      load.publisher(1).publisher(1).publisher(1).publisher(1).consumer(1).consumer(1);
      load.awaitConfirms(5000).awaitDeliveries(5000);
      long began = load.now();
      for (int node = 2; node <= 5; node++) {
        assertThat(cluster.join()).isEqualTo(node);
        Await.until("all nodes are members", LIMIT, () -> members(cluster).equals(cluster.nodes()));
      }
      cluster.replicas().awaitRest(LIMIT);
      for (int node : List.of(2, 3)) {
        cluster.admin(1).setState(node, NodeState.NODE_STATE_LEAVING);
      }
      Await.until("two nodes have left", LIMIT, () -> members(cluster).equals(List.of(1, 4, 5)));
      cluster.forget(2);
      cluster.forget(3);
      cluster.replicas().awaitRest(LIMIT);
      long ended = load.now();
      load.awaitConfirms(1000).awaitDeliveries(1000);

      History history = load.finish();
      Checks.assertValid(QUEUE, history);
      Duration pause = Load.longestGap(history, List.of(1), began, ended);
      System.out.printf(
          "1 to 5 to 3 nodes in %d s: %d messages confirmed, longest pause %d ms%n",
          Duration.ofNanos(ended - began).toSeconds(), load.confirmed(), pause.toMillis());
      assertThat(pause).isLessThan(PAUSE_LIMIT);
    }
  }

  private static List<Integer> members(Cluster cluster) throws AdminApi.AdminException {
    return cluster.admin(1).shards().get(0).members();
  }
}
