package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Batch;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.log.v1.Run;
import io.quorate.raftqueue.api.Outcome;
import io.quorate.raftqueue.api.Problem;
import io.quorate.raftqueue.api.PublishOptions;
import io.quorate.raftqueue.api.QueueRef;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An entry that throws an exception ends one replica, and not its node. */
class FailedReplicaTest {

  private static final List<Integer> NODES = List.of(1, 2, 3);
  private static final long INDEX = 1_000_000;

  @TempDir Path directory;

  @Test
  void theOtherReplicasAndTheOtherShardsGoOn() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      QueueRef bad = ClusterMemberTest.declare(cluster.broker(1), "bad\nname", 0);
      QueueRef other = ClusterMemberTest.declare(cluster.broker(1), "other", 1);
      for (int node : NODES) {
        cluster.broker(node).refreshCatalog().get(60, TimeUnit.SECONDS);
      }
      publish(cluster, 1, bad);
      int first = cluster.leader(1, 0);

      fail(cluster, first, bad);
      for (int node : NODES) {
        TestCluster.await(() -> !failedReplicas(cluster, node).isEmpty());
        assertThat(failedReplicas(cluster, node))
            .containsExactly(
                Problem.failure(
                    Problem.Kind.REPLICA_FAILED,
                    first,
                    0,
                    "the replica of shard 0 on node %d has stopped: entry %d fails with IndexOutOfBoundsException in queue 'bad?name' in vhost '/'"
                        .formatted(first, INDEX)));
        publish(cluster, node, bad);
        publish(cluster, node, other);
      }

      TestCluster.await(
          () ->
              cluster
                  .member(first)
                  .unreadyReplicas()
                  .contains("shard 0: the replica on node %d takes no part".formatted(first)));
      assertThat(cluster.member(first).status().transferLeadership(0, first))
          .isCompletedExceptionally();

      // Without a majority the shard waits, and its nodes serve the other shards.
      int second = 1 + first % 3;
      fail(cluster, second, bad);
      for (int node : NODES) {
        TestCluster.await(() -> failedReplicas(cluster, node).size() == 2);
        publish(cluster, node, other);
        assertThat(cluster.member(node).failed()).isNotDone();
      }

      // The entry was not in the log, so a new process has a sound replica.
      for (int node : List.of(first, second)) {
        cluster.stop(node);
        cluster.start(node);
      }
      cluster.awaitReady();
      for (int node : NODES) {
        TestCluster.await(() -> failedReplicas(cluster, node).isEmpty());
      }
      publish(cluster, first, bad);
      assertThat(cluster.broker(first).stats(bad).get(60, TimeUnit.SECONDS).ready()).isEqualTo(5);
    }
  }

  @Test
  void aNodeStartsThoughItsLogHasAnEntryThatFails() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      QueueRef bad = ClusterMemberTest.declare(cluster.broker(1), "bad", 0);
      QueueRef other = ClusterMemberTest.declare(cluster.broker(1), "other", 1);
      cluster.member(1).replicas().send(0, failing(bad), done -> {});
      // Without the other two, the last replica may never learn that the entry is committed.
      TestCluster.await(() -> failedReplicas(cluster, 1).size() >= 2);
      publish(cluster, 1, other);

      NODES.forEach(cluster::stop);
      for (int node : NODES) {
        cluster.start(node);
      }
      for (int node : NODES) {
        ClusterMember member = cluster.member(node);
        TestCluster.await(() -> failedReplicas(cluster, node).size() >= 2 && member.canServe());
        publish(cluster, node, other);
        assertThat(member.failed()).isNotDone();
      }
      ClusterMember failed =
          cluster.member(Objects.requireNonNull(failedReplicas(cluster, 1).get(0).node()));
      TestCluster.await(() -> !failed.ready() && failed.unreadyReplicas().isEmpty());
    }
  }

  /** Changes a queue, and then throws an exception: a placement is missing. */
  private static Operation failing(QueueRef queue) {
    return Operation.newBuilder()
        .setEnqueue(
            Enqueue.newBuilder()
                .addQueueIds(queue.id())
                .addQueueIds(queue.id())
                .addPlacements(Placement.getDefaultInstance()))
        .build();
  }

  /** Gives one replica an entry that is not in the log. */
  private static void fail(TestCluster cluster, int node, QueueRef queue) throws Exception {
    Batch entry =
        Batch.newBuilder()
            .addRuns(
                Run.newBuilder()
                    .addOperations(
                        Operation.newBuilder() // a follower may not have the queue yet
                            .setCreateQueue(CreateQueue.newBuilder().setQueueId(queue.id())))
                    .addOperations(failing(queue)))
            .build();
    Objects.requireNonNull(cluster.member(node).replicas().get(queue.shard()))
        .apply(1, INDEX, ByteBuffer.wrap(entry.toByteArray()), null)
        .get(60, TimeUnit.SECONDS);
  }

  private static List<Problem> failedReplicas(TestCluster cluster, int node) {
    return cluster.member(node).status().problems().stream()
        .filter(problem -> problem.kind() == Problem.Kind.REPLICA_FAILED)
        .toList();
  }

  private static void publish(TestCluster cluster, int node, QueueRef queue) throws Exception {
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    cluster
        .broker(node)
        .publish(
            ClusterMemberTest.message("m"), PublishOptions.NONE, List.of(queue), outcome::complete);
    assertThat(outcome.get(60, TimeUnit.SECONDS)).isEqualTo(Outcome.ACCEPTED);
  }
}
