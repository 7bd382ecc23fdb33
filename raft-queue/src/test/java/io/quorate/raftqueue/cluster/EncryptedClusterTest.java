package io.quorate.raftqueue.cluster;

import static io.quorate.raftqueue.cluster.ClusterMemberTest.declare;
import static io.quorate.raftqueue.cluster.ClusterMemberTest.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Votes, appends, read barriers and links of a cluster with a key. */
@Tag("cluster")
class EncryptedClusterTest {

  @TempDir Path directory;

  @Test
  void messagesPassBetweenAllNodesAndThroughAFailover() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).encrypted().startAll()) {
      QueueRef queue = declare(cluster.broker(1), "q", 0);
      ClusterMemberTest.Collector collector = new ClusterMemberTest.Collector();
      cluster
          .broker(2)
          .consume(queue, new ConsumerOptions(false, false, 0, 1000), collector)
          .get(20, TimeUnit.SECONDS);
      for (int node = 1; node <= 3; node++) {
        cluster.broker(node).refreshCatalog().get(20, TimeUnit.SECONDS); // asks the leader
        cluster
            .broker(node)
            .publish(message("m" + node), PublishOptions.NONE, List.of(queue), outcome -> {});
      }
      TestCluster.await(() -> collector.deliveries.size() == 3);
      cluster.stop(1);
      cluster.start(1);
      cluster.awaitReady();
      cluster.broker(1).publish(message("m4"), PublishOptions.NONE, List.of(queue), outcome -> {});
      TestCluster.await(() -> collector.texts().contains("m4"));
      assertThat(collector.texts()).contains("m1", "m2", "m3");
    }
  }
}
