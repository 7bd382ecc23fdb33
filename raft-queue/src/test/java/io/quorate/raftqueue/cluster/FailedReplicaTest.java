package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.log.v1.Batch;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Placement;
import io.quorate.log.v1.Quarantine;
import io.quorate.log.v1.Run;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.queue.QuarantineOrders.Order;
import io.quorate.raftqueue.shard.ShardReplica;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An entry that throws an exception ends one replica, and not its node. */
@Tag("cluster")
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
                    "the replica of shard 0 on node %d has stopped: entry %d fails with IndexOutOfBoundsException in queue 'bad\\u000aname' in vhost '/'"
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
      cluster.member(1).shards().replicas().send(0, failing(bad), done -> {});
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

  @Test
  void aQueueIsSetAsideAndItsShardGoesOn() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      QueueRef bad = ClusterMemberTest.declare(cluster.broker(1), "bad", 0);
      QueueRef good = ClusterMemberTest.declare(cluster.broker(1), "good", 0);
      publish(cluster, 1, bad);
      publish(cluster, 1, good);
      assertThatThrownBy(() -> quarantine(cluster, 1, bad))
          .hasMessageContaining("shard 0 is not down because of this queue");

      cluster.member(1).shards().replicas().send(0, failing(bad), done -> {});
      TestCluster.await(() -> failedReplicas(cluster, 1).size() >= 2);
      assertThatThrownBy(() -> quarantine(cluster, 1, good))
          .hasMessageContaining("shard 0 is not down because of this queue");

      // One node misses the command, and fails at the entry when it returns.
      List<Integer> stopped =
          failedReplicas(cluster, 1).stream()
              .map(problem -> Objects.requireNonNull(problem.node()))
              .limit(2)
              .sorted()
              .toList();
      int first = stopped.get(0);
      int absent = 6 - first - stopped.get(1);
      cluster.stop(absent);
      for (int node : stopped) {
        cluster.broker(node).refreshCatalog().get(60, TimeUnit.SECONDS);
      }
      assertThat(quarantine(cluster, first, bad)).isEqualTo(stopped);
      for (int node : stopped) {
        cluster.stop(node);
        cluster.start(node);
      }
      TestCluster.await(() -> cluster.member(first).canServe());
      publish(cluster, first, good);

      cluster.start(absent);
      TestCluster.await(
          () ->
              cluster.member(absent).shards().replicas().awaitsRestart(0)
                  || !replica(cluster, absent).quarantines().isEmpty()); // by a snapshot
      cluster.stop(absent);
      cluster.start(absent);
      cluster.awaitReady();
      for (int node : NODES) {
        publish(cluster, node, good);
        assertThat(outcome(cluster, node, bad)).isEqualTo(Outcome.REJECTED);
        TestCluster.await(() -> failedReplicas(cluster, node).isEmpty());
        TestCluster.await(() -> !problems(cluster, node, Problem.Kind.QUEUE_QUARANTINED).isEmpty());
        assertThat(problems(cluster, node, Problem.Kind.QUEUE_QUARANTINED))
            .singleElement()
            .satisfies(one -> assertThat(one.text()).startsWith("queue 'bad' in vhost '/'"));
      }
      for (int node : NODES) { // three of the queue that is set aside: the entry has two
        TestCluster.await(() -> replica(cluster, node).stats().messages() == 5 + 3);
      }

      Broker broker = cluster.broker(absent);
      assertThat(broker.stats(good).get(60, TimeUnit.SECONDS).ready()).isEqualTo(5);
      PeekOptions all = new PeekOptions(PeekOptions.FRONT, false, 10, 100);
      assertThat(broker.peek(bad, all).get(60, TimeUnit.SECONDS).messages()).hasSize(3);
      assertThatThrownBy(() -> broker.get(bad, true).get(60, TimeUnit.SECONDS))
          .hasMessageContaining("set aside");
      assertThatThrownBy(() -> broker.purge(bad).get(60, TimeUnit.SECONDS))
          .hasMessageContaining("set aside");
      assertThatThrownBy(() -> quarantine(cluster, first, bad))
          .hasMessageContaining("set aside already");

      broker.delete(bad, DeleteCondition.NONE).get(60, TimeUnit.SECONDS);
      for (int node : NODES) {
        TestCluster.await(() -> problems(cluster, node, Problem.Kind.QUEUE_QUARANTINED).isEmpty());
        TestCluster.await(() -> replica(cluster, node).stats().messages() == 5);
      }
    }
  }

  @Test
  void onlyTheConsumersOfTheQueueThatIsSetAsideAreCancelled() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      QueueRef bad = ClusterMemberTest.declare(cluster.broker(1), "bad", 0);
      QueueRef good = ClusterMemberTest.declare(cluster.broker(1), "good", 0);
      Listener ofBad = consume(cluster, bad);
      Listener ofGood = consume(cluster, good);
      publish(cluster, 1, bad);
      TestCluster.await(() -> !ofBad.positions.isEmpty()); // and it is not acknowledged
      for (int node : NODES) {
        cluster.broker(node).refreshCatalog().get(60, TimeUnit.SECONDS);
      }

      cluster.member(1).shards().replicas().send(0, failing(bad), done -> {});
      TestCluster.await(() -> failedReplicas(cluster, 1).size() >= 2);
      quarantine(cluster, 1, bad);
      for (int node : List.of(2, 3)) { // a majority, and the consumers' node stays
        cluster.stop(node);
        cluster.start(node);
      }

      ofBad.cancelled.get(60, TimeUnit.SECONDS);
      publish(cluster, 1, good);
      TestCluster.await(() -> !ofGood.positions.isEmpty());
      assertThat(ofGood.cancelled).isNotDone();
      assertThatThrownBy(() -> consume(cluster, bad)).hasMessageContaining("set aside");
      PeekOptions all = new PeekOptions(PeekOptions.FRONT, false, 10, 100);
      assertThat(cluster.broker(1).peek(bad, all).get(60, TimeUnit.SECONDS).messages()).hasSize(3);
    }
  }

  private static final class Listener implements DeliveryListener {
    final List<Long> positions = new CopyOnWriteArrayList<>();
    final CompletableFuture<Void> cancelled = new CompletableFuture<>();

    @Override
    public void onDeliveries(List<Delivery> deliveries) {
      deliveries.forEach(delivery -> positions.add(delivery.getPosition()));
    }

    @Override
    public void onQueueDeleted() {
      cancelled.complete(null);
    }
  }

  /** At node 1. */
  private static Listener consume(TestCluster cluster, QueueRef queue) throws Exception {
    Listener listener = new Listener();
    cluster
        .broker(1)
        .consume(queue, new ConsumerOptions(false, false, 0, 10), listener)
        .get(60, TimeUnit.SECONDS);
    return listener;
  }

  @Test
  void anOrderThatTheOthersHaveNotGotEndsWithoutHarm() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "queue", 0);
      publish(cluster, 1, queue);
      int node = cluster.leader(1, 0);
      ClusterStatus.Group group =
          cluster.member(node).status().groups().stream()
              .filter(one -> one.id() == 0)
              .findAny()
              .orElseThrow();
      Quarantine entry =
          Quarantine.newBuilder().setQueueId(queue.id()).setIndex(group.appliedIndex()).build();

      // The replica is past the entry, so it stops, and the others elect a leader without the
      // order.
      cluster
          .member(node)
          .shards()
          .replicas()
          .order(replica(cluster, node), new Order(entry, group.term()))
          .get(60, TimeUnit.SECONDS);
      assertThat(failedReplicas(cluster, node).get(0).text())
          .endsWith("restart the node to set the queue aside");
      publish(cluster, node, queue);

      cluster.stop(node);
      cluster.start(node);
      TestCluster.await(
          () ->
              failedReplicas(cluster, node).stream()
                  .anyMatch(one -> one.text().contains("QuarantineVoidException")));

      cluster.stop(node);
      cluster.start(node);
      cluster.awaitReady();
      publish(cluster, node, queue);
      TestCluster.await(() -> replica(cluster, node).stats().messages() == 3);
      assertThat(replica(cluster, node).quarantines()).isEmpty();
    }
  }

  private static List<Integer> quarantine(TestCluster cluster, int node, QueueRef queue)
      throws Exception {
    return cluster.member(node).status().quarantine(queue).get(60, TimeUnit.SECONDS);
  }

  private static ShardReplica replica(TestCluster cluster, int node) {
    return Objects.requireNonNull(cluster.member(node).shards().replicas().get(0));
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
    Objects.requireNonNull(cluster.member(node).shards().replicas().get(queue.shard()))
        .apply(1, INDEX, ByteBuffer.wrap(entry.toByteArray()), null)
        .get(60, TimeUnit.SECONDS);
  }

  private static List<Problem> failedReplicas(TestCluster cluster, int node) {
    return problems(cluster, node, Problem.Kind.REPLICA_FAILED);
  }

  private static List<Problem> problems(TestCluster cluster, int node, Problem.Kind kind) {
    return cluster.member(node).status().problems().stream()
        .filter(problem -> problem.kind() == kind)
        .toList();
  }

  private static void publish(TestCluster cluster, int node, QueueRef queue) throws Exception {
    assertThat(outcome(cluster, node, queue)).isEqualTo(Outcome.ACCEPTED);
  }

  private static Outcome outcome(TestCluster cluster, int node, QueueRef queue) throws Exception {
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    cluster
        .broker(node)
        .publish(
            ClusterMemberTest.message("m"), PublishOptions.NONE, List.of(queue), outcome::complete);
    return outcome.get(60, TimeUnit.SECONDS);
  }
}
