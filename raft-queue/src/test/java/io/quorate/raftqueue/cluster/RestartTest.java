package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.raft.RaftGroup;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that starts has the catalog of its last snapshot, and then those of its log in turn. */
@Tag("cluster")
class RestartTest {

  private static final int MESSAGES = 20;

  @Test
  void aDeletedPolicyDropsNoMessage(@TempDir Path directory) throws Exception {
    // With one replica, node 1 alone can lead shard 0, while its catalog stays at the snapshot.
    try (TestCluster cluster = new TestCluster(directory, 2).replication(1).startAll()) {
      Broker broker = cluster.broker(1);
      QueueRef queue = ClusterMemberTest.declare(broker, "orders", 0);
      PolicyDefinition limit =
          new PolicyDefinition("/", "limit", false, ".*", "queues", 0, Map.of("max-length", 1L));
      await(broker.changeCatalog(new CatalogChange.PutPolicy(limit)));
      RaftGroup catalog = cluster.member(1).self().groups().get(RaftGroup.CATALOG);
      long logged = catalog.bytesSinceSnapshot();
      catalog.takeSnapshot();
      // The planner of a new cluster may add an entry behind the snapshot.
      TestCluster.await(() -> catalog.bytesSinceSnapshot() < logged);
      await(broker.changeCatalog(new CatalogChange.DeletePolicy("/", "limit", false)));
      for (int i = 0; i < MESSAGES; i++) {
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        broker.publish(
            ClusterMemberTest.message("" + i),
            PublishOptions.NONE,
            List.of(queue),
            outcome::complete);
        assertThat(await(outcome)).isEqualTo(Outcome.ACCEPTED);
      }
      cluster.stop(1);
      cluster.stop(2);

      cluster.start(1);
      TestCluster.await(
          () -> cluster.member(1).self().groups().get(0).status().role().equals("LEADER"));
      Thread.sleep(1_000); // a leader would drop the messages at once
      assertThat(cluster.member(1).catalog().policies()).as("the old catalog").hasSize(1);
      cluster.start(2);
      cluster.awaitReady();

      assertThat(await(cluster.broker(1).stats(queue)).ready()).isEqualTo(MESSAGES);
    }
  }

  private static <T> T await(CompletableFuture<T> future) throws Exception {
    return future.get(60, TimeUnit.SECONDS);
  }
}
