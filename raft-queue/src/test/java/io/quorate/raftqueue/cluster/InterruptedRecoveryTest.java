package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.recovery.RecoverySteps;
import io.quorate.raftqueue.raft.ratis.RatisNode;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The nodes 1 and 2 of five remain, and crash while they apply their plan to real replicas. */
@Tag("cluster")
class InterruptedRecoveryTest {
  private static final List<Integer> REMAINING = List.of(1, 2);
  private static final List<Integer> LOST = List.of(3, 4, 5);

  @TempDir Path directory;

  @Test
  void aCrashAfterEachWriteEndsInTheSameReplicas() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 5)) {
      cluster.startAll();
      // Shard 0 is on the nodes 1 to 3, and keeps its members. Shard 1 is on the nodes 2 to 4.
      List<QueueRef> queues = LostNodesTest.declareInEachShard(cluster);
      List<List<String>> sent = LostNodesTest.fillAtNode2(cluster, queues);
      List.of(1, 2, 3, 4, 5).forEach(cluster::stop);
      RecoverySteps steps = new RecoverySteps(LOST);
      for (int node : REMAINING) {
        try (RatisNode raft = cluster.openReplicas(node)) {
          steps.report(node, raft);
        }
      }

      for (int node : REMAINING) {
        crashAtEachWrite(cluster, node, steps);
      }

      // The stored plan is applied without the setting.
      cluster.start(1);
      cluster.start(2);
      LostNodesTest.assertDeliversAll(cluster, queues, sent);
      TestCluster.await(() -> MembershipTest.membership(cluster, 1).members().equals(REMAINING));
    }
  }

  /** Leaves the node as after a crash in the middle of its writes. */
  private void crashAtEachWrite(TestCluster cluster, int node, RecoverySteps steps)
      throws IOException {
    Path data = cluster.directory(node);
    steps.storePlan(config(node, data));
    List<Path> crashes = new ArrayList<>();
    Path watched =
        WatchedFiles.watch(
            data,
            () -> {
              crashes.add(directory.resolve("crash-" + node + "-" + crashes.size()));
              copy(data, crashes.get(crashes.size() - 1));
            });
    try (RatisNode raft = cluster.openReplicas(node, watched)) {
      RecoverySteps.apply(config(node, watched), raft);
    }
    List<Object> expected = startAgain(cluster, node);
    assertThat(crashes).hasSizeGreaterThan(10);

    for (Path crash : crashes) {
      copy(crash, data);
      assertThat(startAgain(cluster, node)).as("after %s", crash.getFileName()).isEqualTo(expected);
    }
    copy(crashes.get(crashes.size() / 2), data);
  }

  private static List<Object> startAgain(TestCluster cluster, int node) throws IOException {
    try (RatisNode raft = cluster.openReplicas(node)) {
      RecoverySteps.apply(config(node, cluster.directory(node)), raft);
      return describe(raft, cluster.directory(node));
    }
  }

  private static ClusterConfig config(int node, Path data) {
    return ClusterConfig.of(
        "test", node, List.of(new ClusterConfig.Node(node, "127.0.0.1", 1)), data);
  }

  /** Returns the replicas, and the names of all files, also of those that are set aside. */
  private static List<Object> describe(RatisNode raft, Path data) throws IOException {
    List<Object> all = new ArrayList<>();
    for (int group = -1; group < 2; group++) {
      all.add(
          RecoverySteps.describe(raft, group).map(one -> one.toBuilder().clearWrittenMs().build()));
    }
    try (Stream<Path> files = Files.walk(data)) {
      files.sorted().forEach(all::add);
    }
    return all;
  }

  private static void copy(Path from, Path to) throws IOException {
    DurableFiles.delete(to);
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        Files.copy(path, to.resolve(from.relativize(path)).normalize());
      }
    }
  }
}
