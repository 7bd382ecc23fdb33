package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.HealthCheck;
import io.quorate.raftqueue.api.catalog.QueueRef;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real threads get stuck, and every node names them. */
@Tag("cluster")
class StallTest {
  @TempDir Path directory;

  @Test
  void aShardThatHangsOnAllNodesIsNamedAndTakesNoNodeOutOfService() throws Exception {
    List<Integer> nodes = List.of(1, 2, 3);
    CompletableFuture<Void> released = new CompletableFuture<>();
    try (TestCluster cluster = new TestCluster(directory, 3).steady().startAll()) {
      try {
        for (int node : nodes) {
          ClusterMember member = cluster.member(node);
          Objects.requireNonNull(member.shards().replicas().get(0)).loop().execute(released::join);
          member.broker().totals(0);
        }
        // No election can replace this leader.
        int local = QueueRef.localShard(1);
        Objects.requireNonNull(cluster.member(1).shards().replicas().get(local))
            .loop()
            .execute(released::join);
        cluster.broker(2).totals(local);
        for (int node : nodes) {
          ClusterStatus status = cluster.member(node).status();
          nodes.forEach(
              stuck ->
                  awaitText(
                      status,
                      "a thread of node %d for shard 0 is stuck: quorate-shard-0 waits"
                          .formatted(stuck)));
          awaitText(
              status, "node 2 gets no answer to operations on the unreplicated queues of node 1");
          assertThat(status.stalls(HealthCheck.SERVICE)).isNotEmpty();
          assertThat(status.stalls(HealthCheck.ROUTING)).isEmpty();
          assertThat(status.stalls(HealthCheck.LIVENESS)).isEmpty();
          assertThat(cluster.member(node).network().linkServer().loops())
              .as("watched loops")
              .isNotEmpty();
        }
      } finally {
        released.complete(null);
      }
      for (int node : nodes) {
        TestCluster.await(
            () -> cluster.member(node).status().stalls(HealthCheck.SERVICE).isEmpty());
      }
    }
  }

  private static void awaitText(ClusterStatus status, String text) {
    TestCluster.await(
        () ->
            status.problems().stream()
                .anyMatch(one -> one.isFailure() && one.text().startsWith(text)));
  }
}
