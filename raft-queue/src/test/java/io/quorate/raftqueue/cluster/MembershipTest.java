package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareQueue;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutMembership;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Membership.State;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes join and leave a running cluster. */
@Tag("cluster")
class MembershipTest {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  @TempDir Path directory;

  static Membership membership(TestCluster cluster, int node) {
    return cluster.member(node).catalog().membership();
  }

  /**
   * The leader's planner changes the membership too, so a version that it overtook is read again.
   */
  static void set(TestCluster cluster, int asked, int node, State state) throws Exception {
    Membership current = membership(cluster, asked);
    try {
      cluster
          .broker(asked)
          .changeCatalog(
              new PutMembership(current.with(current.nodes().get(node).withState(state))))
          .get(20, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      if (!e.getMessage().contains("the membership has changed")) {
        throw e;
      }
      TestCluster.await(() -> !membership(cluster, asked).equals(current));
      set(cluster, asked, node, state);
    }
  }

  /** Waits until each group has exactly the members that it should have. */
  static void awaitRest(TestCluster cluster, int asked) {
    TestCluster.await(
        LIMIT,
        () ->
            membership(cluster, asked).groups().entrySet().stream()
                .allMatch(
                    group -> {
                      List<Integer> members =
                          cluster.member(asked).status().raftMembers(group.getKey()).join();
                      return members != null
                          && members.size() == group.getValue().size()
                          && members.containsAll(group.getValue());
                    }));
  }

  @Test
  void growsFromOneNodeToThreeAndLosesTheFirst() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).encrypted()) {
      cluster.startAll();
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      ConcurrentLinkedQueue<Outcome> outcomes = new ConcurrentLinkedQueue<>();
      List<String> sent = new ArrayList<>();
      publish(cluster, 1, queue, sent, outcomes);

      assertThat(cluster.join()).isEqualTo(2);
      assertThat(cluster.join()).isEqualTo(3);
      TestCluster.await(
          LIMIT,
          () ->
              membership(cluster, 1).members().size() == 3
                  && membership(cluster, 1).shards().values().stream()
                      .allMatch(replicas -> replicas.size() == 3));
      awaitRest(cluster, 1);
      publish(cluster, 3, queue, sent, outcomes);

      set(cluster, 2, 1, State.LEAVING);
      TestCluster.await(LIMIT, () -> cluster.member(1).failed().isDone());
      cluster.stop(1);
      awaitRest(cluster, 2);
      publish(cluster, 2, queue, sent, outcomes);

      assertThat(membership(cluster, 2).members()).containsExactly(2, 3);
      assertThat(outcomes).hasSize(sent.size()).containsOnly(Outcome.ACCEPTED);
      ClusterMemberTest.Collector collector = new ClusterMemberTest.Collector();
      cluster
          .broker(3)
          .consume(queue, new ConsumerOptions(false, false, 0, 1000), collector)
          .get(20, TimeUnit.SECONDS);
      TestCluster.await(() -> collector.deliveries.size() >= sent.size());
      assertThat(collector.texts()).isEqualTo(sent);
    }
  }

  @Test
  void oneNodeOfTwoCanStopAsSoonAsItCountsAsRemoved() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 2)) {
      cluster.startAll();
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      ConcurrentLinkedQueue<Outcome> outcomes = new ConcurrentLinkedQueue<>();
      List<String> sent = new ArrayList<>();
      publish(cluster, 1, queue, sent, outcomes);

      set(cluster, 2, 1, State.LEAVING);
      TestCluster.await(LIMIT, () -> cluster.member(2).peers().members().isRemoved(1));
      cluster.stop(1);
      cluster.stop(2);
      cluster.start(2);
      cluster.awaitReady();

      ClusterMemberTest.declare(cluster.broker(2), "alone", 0);
      publish(cluster, 2, queue, sent, outcomes);
      assertThat(outcomes).containsOnly(Outcome.ACCEPTED);
      assertThat(cluster.broker(2).stats(queue).get(20, TimeUnit.SECONDS).ready())
          .isEqualTo(sent.size());
    }
  }

  /** A replica that gets a snapshot while entries are appended, and replaces another one. */
  @Test
  void replacesADeadNodeUnderLoad() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).snapshotBytes(64 << 10)) {
      cluster.startAll();
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      ConcurrentLinkedQueue<Outcome> outcomes = new ConcurrentLinkedQueue<>();
      List<String> sent = new ArrayList<>();
      for (int i = 0; i < 50; i++) {
        publish(cluster, 1, queue, sent, outcomes);
      }
      cluster.stop(3);
      cluster.join();
      set(cluster, 2, 3, State.LEAVING);
      while (membership(cluster, 1).nodes().get(3).state() != State.REMOVED) {
        publish(cluster, 1 + sent.size() / 100 % 2, queue, sent, outcomes);
      }
      awaitRest(cluster, 1);

      assertThat(membership(cluster, 4).shards().values())
          .allSatisfy(replicas -> assertThat(replicas).containsExactlyInAnyOrder(1, 2, 4));
      assertThat(outcomes).hasSize(sent.size()).containsOnly(Outcome.ACCEPTED);
      assertThat(cluster.broker(4).stats(queue).get(20, TimeUnit.SECONDS).ready())
          .isEqualTo(sent.size());
      for (int node : List.of(1, 2, 4)) {
        assertThat(cluster.member(node).failed()).isNotDone();
      }

      cluster.stop(2); // a founder returns without another one
      cluster.start(2);
      awaitRest(cluster, 2);
    }
  }

  @Test
  void anOutboxDropsItsPartForARemovedNode() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3)) {
      cluster.startAll();
      int shard = QueueRef.localShard(3);
      DeclareQueue local = new DeclareQueue("/", "t", false, false, false, null, shard, Map.of());
      CatalogResult declared = cluster.broker(3).changeCatalog(local).get(20, TimeUnit.SECONDS);
      QueueRef durable = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      List<QueueRef> both = List.of(((CatalogResult.Queue) declared).queue().ref(), durable);
      cluster.stop(3);
      Commit.Publish part =
          new Commit.Publish(ClusterMemberTest.message("m"), PublishOptions.NONE, both);
      cluster.broker(1).commit(new Commit(List.of(part), List.of())).get(60, TimeUnit.SECONDS);
      TestCluster.await(() -> outboxMessages(cluster) > 0);

      set(cluster, 1, 3, State.LEAVING);

      TestCluster.await(LIMIT, () -> cluster.member(1).peers().members().isRemoved(3));
      TestCluster.await(() -> outboxMessages(cluster) == 0);
    }
  }

  private static double outboxMessages(TestCluster cluster) {
    return Collections.max(cluster.gauges("quorate.outbox.messages"));
  }

  @Test
  void replicasMoveFromANodeThatStaysUnreachable() throws Exception {
    Duration replaceAfter = Duration.ofSeconds(5); // the minimum
    try (TestCluster cluster = new TestCluster(directory, 3).replaceAfter(replaceAfter)) {
      cluster.startAll();
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      List<String> sent = new ArrayList<>();
      publish(cluster, 1, queue, sent, new ConcurrentLinkedQueue<>());
      assertThat(membership(cluster, 1).shardsOf(3)).hasSize(2);

      long stopped = System.nanoTime();
      cluster.stop(3);
      cluster.join();
      TestCluster.await(LIMIT, () -> membership(cluster, 1).shardsOf(3).isEmpty());
      assertThat(Duration.ofNanos(System.nanoTime() - stopped)).isGreaterThan(replaceAfter);

      awaitRest(cluster, 1);
      assertThat(membership(cluster, 1).shards().values())
          .allSatisfy(replicas -> assertThat(replicas).containsExactlyInAnyOrder(1, 2, 4));
      assertThat(membership(cluster, 1).nodes().get(3).state()).isEqualTo(State.ACTIVE);
      assertThat(cluster.broker(4).stats(queue).get(20, TimeUnit.SECONDS).ready())
          .isEqualTo(sent.size());
    }
  }

  /** A follower, and then a node that joined, return at other addresses. */
  @Test
  void nodesChangeTheirAddresses() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).encrypted()) {
      cluster.startAll();
      cluster.join();
      awaitRest(cluster, 1);
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      ConcurrentLinkedQueue<Outcome> outcomes = new ConcurrentLinkedQueue<>();
      List<String> sent = new ArrayList<>();
      for (int moved : List.of(2, 4, 1)) {
        cluster.stop(moved);
        cluster.move(moved);
        cluster.start(moved);
        cluster.awaitReady();
        int port = cluster.port(moved);
        for (int node : List.of(1, 2, 3, 4)) {
          TestCluster.await(
              LIMIT, () -> membership(cluster, node).nodes().get(moved).raftPort() == port);
        }
        publish(cluster, moved, queue, sent, outcomes);
      }
      // Votes and appends reach each node at its new address: any of them can lead.
      for (int leader : List.of(1, 2, 4)) {
        if (membership(cluster, 3).groups().get(0).contains(leader)) {
          TestCluster.await(
              LIMIT, () -> succeeds(cluster.member(3).status().transferLeadership(0, leader)));
          publish(cluster, 3, queue, sent, outcomes);
        }
      }
      cluster.stop(3);
      publish(cluster, 1, queue, sent, outcomes);
      assertThat(outcomes).hasSize(sent.size()).containsOnly(Outcome.ACCEPTED);
    }
  }

  private static boolean succeeds(CompletableFuture<?> future) {
    return future.handle((done, failure) -> failure == null).join();
  }

  private static void publish(
      TestCluster cluster,
      int node,
      QueueRef queue,
      List<String> sent,
      ConcurrentLinkedQueue<Outcome> outcomes) {
    for (int i = 0; i < 100; i++) {
      sent.add("m" + sent.size());
      cluster
          .broker(node)
          .publish(
              ClusterMemberTest.message(sent.get(sent.size() - 1)),
              PublishOptions.NONE,
              List.of(queue),
              outcomes::add);
    }
    TestCluster.await(() -> outcomes.size() == sent.size());
  }
}
