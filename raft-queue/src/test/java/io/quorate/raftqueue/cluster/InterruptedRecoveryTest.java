package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.api.system.DurableFiles;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.recovery.CrashingSteps;
import io.quorate.raftqueue.raft.ratis.RatisNode;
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
  void aCrashAfterEachStepEndsInTheSameReplicas() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 5)) {
      cluster.startAll();
      // Shard 0 is on the nodes 1 to 3, and keeps its members. Shard 1 is on the nodes 2 to 4.
      List<QueueRef> queues = LostNodesTest.declareInEachShard(cluster);
      List<List<String>> sent = LostNodesTest.fillAtNode2(cluster, queues);
      List.of(1, 2, 3, 4, 5).forEach(cluster::stop);
      CrashingSteps steps = new CrashingSteps(LOST);
      for (int node : REMAINING) {
        try (RatisNode raft = cluster.openReplicas(node)) {
          steps.report(node, raft);
        }
      }

      for (int node : REMAINING) {
        crashAtEachStep(cluster, node, steps);
      }

      // The stored plan is applied without the setting.
      cluster.start(1);
      cluster.start(2);
      LostNodesTest.assertDeliversAll(cluster, queues, sent);
      TestCluster.await(() -> MembershipTest.membership(cluster, 1).members().equals(REMAINING));
    }
  }

  /** Leaves the node as after a crash in its second step. */
  private void crashAtEachStep(TestCluster cluster, int node, CrashingSteps steps)
      throws IOException {
    Path data = cluster.directory(node);
    ClusterConfig config =
        ClusterConfig.of("test", node, List.of(new ClusterConfig.Node(node, "127.0.0.1", 1)), data);
    steps.storePlan(config);
    Path saved = directory.resolve("saved" + node);
    copy(data, saved);
    List<Object> expected;
    int count;
    try (RatisNode raft = cluster.openReplicas(node)) {
      count = steps.apply(config, raft, Integer.MAX_VALUE);
      expected = describe(raft, data);
    }
    assertThat(count).isGreaterThanOrEqualTo(3);
    for (int crash = 1; crash <= count; crash++) {
      copy(saved, data);
      try (RatisNode raft = cluster.openReplicas(node)) {
        steps.apply(config, raft, crash);
      }
      try (RatisNode raft = cluster.openReplicas(node)) {
        assertThat(steps.apply(config, raft, Integer.MAX_VALUE)).as("steps again").isPositive();
        assertThat(describe(raft, data)).as("after a crash in step %d", crash).isEqualTo(expected);
      }
    }
    copy(saved, data);
    try (RatisNode raft = cluster.openReplicas(node)) {
      steps.apply(config, raft, 2);
    }
  }

  /** Returns the replicas, and the names of all files, also of those that are set aside. */
  private static List<Object> describe(RatisNode raft, Path data) throws IOException {
    List<Object> all = new ArrayList<>();
    for (int group = -1; group < 2; group++) {
      all.add(
          CrashingSteps.describe(raft, group).map(one -> one.toBuilder().clearWrittenMs().build()));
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
