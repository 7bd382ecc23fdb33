package io.quorate.raftqueue.cluster;

import static io.quorate.raftqueue.cluster.MembershipTest.membership;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.api.catalog.CatalogChange.PutMembership;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Membership.State;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Another node answers at the address of a member. */
@Tag("cluster")
class ReusedAddressTest {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  @TempDir Path directory;

  @Test
  void twoOfFiveNodesConfirmNothing() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 5).replication(5)) {
      cluster.move(4, cluster.port(2));
      for (int node : List.of(1, 2, 3)) {
        cluster.start(node);
      }
      // Node 2 answers at the address of node 4, and must not count as that founder either.
      TestCluster.await(
          () -> cluster.member(1).network().founding().problems().toString().contains("[4, 5]"));
      assertThat(cluster.member(1).status().found()).containsExactly(4, 5);
      cluster.awaitReady();
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      TestCluster.await(
          LIMIT,
          () ->
              cluster
                  .member(1)
                  .status()
                  .transferLeadership(0, 1)
                  .handle((done, e) -> e == null)
                  .join());
      assertThat(publish(cluster, queue).get(30, TimeUnit.SECONDS)).isEqualTo(Outcome.ACCEPTED);

      cluster.stop(3);
      CompletableFuture<Outcome> outcome = publish(cluster, queue);
      TestCluster.await(
          () ->
              outcome.isDone()
                  || cluster.member(1).status().groups().stream()
                      .noneMatch(group -> group.role().equals("LEADER")));
      assertThat(outcome.getNow(Outcome.UNKNOWN)).isNotEqualTo(Outcome.ACCEPTED);
      assertThat(cluster.member(1).status().isReachable(4)).isFalse();
    }
  }

  private static CompletableFuture<Outcome> publish(TestCluster cluster, QueueRef queue) {
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    cluster
        .broker(1)
        .publish(
            ClusterMemberTest.message("m"), PublishOptions.NONE, List.of(queue), outcome::complete);
    return outcome;
  }

  /** This is what a Kubernetes pod does that has lost its volume. */
  @Test
  void aNewNodeJoinsAtTheAddressOfAMemberOnlyAfterItsRemoval() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      int port = cluster.port(3);
      TestCluster.await(() -> cluster.member(1).status().isReachable(3));
      assertThatThrownBy(() -> cluster.join("127.0.0.1", port, Duration.ZERO))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("belongs to node 3. That node is running");

      cluster.stop(3);
      TestCluster.await(() -> !cluster.member(1).status().isReachable(3));
      assertThatThrownBy(() -> cluster.join("127.0.0.1", port, Duration.ZERO))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("the address 127.0.0.1:" + port + " belongs to node 3")
          .hasMessageContaining("run 'quorate node replace 3'");
      assertThat(membership(cluster, 1).nodes()).containsOnlyKeys(1, 2, 3);

      change(cluster, current -> current.with(current.nodes().get(3).withState(State.LEAVING)));
      assertThat(cluster.join("127.0.0.1", port, LIMIT)).isEqualTo(4);
      TestCluster.await(LIMIT, () -> membership(cluster, 4).shardsOf(4).size() == 2);
      assertThat(membership(cluster, 4).members()).containsExactly(1, 2, 4);
    }
  }

  /** The members cannot refuse this join, because the address has another host name. */
  @Test
  void aDeadNodeIsDownAndIsReplacedAlthoughAnotherNodeHasItsAddress() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3).replaceAfter(Duration.ofSeconds(5)).startAll()) {
      cluster.stop(3);
      cluster.join("localhost", cluster.port(3), LIMIT);

      TestCluster.await(LIMIT, () -> membership(cluster, 1).shardsOf(3).isEmpty());
      assertThat(membership(cluster, 1).shardsOf(4)).hasSize(2);
      assertThat(cluster.member(1).status().isReachable(3)).isFalse();
      assertThat(cluster.member(4).status().isReachable(3)).isFalse();
    }
  }

  @Test
  void aClusterOfAnEarlierReleaseGetsAnIdAndKeepsIt() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      String founded = membership(cluster, 1).clusterId();
      assertThat(founded).isNotEmpty();
      change(cluster, current -> current.withClusterId(""));
      TestCluster.await(() -> !membership(cluster, 1).clusterId().isEmpty());
      String given = membership(cluster, 1).clusterId();
      assertThat(given).isNotEqualTo(founded);

      cluster.stop(1);
      cluster.start(1);
      TestCluster.await(() -> cluster.member(1).ready());
      assertThat(membership(cluster, 1).clusterId()).isEqualTo(given);
    }
  }

  /** Changes the membership at node 1, and tries again if the cluster has changed it first. */
  private static void change(TestCluster cluster, UnaryOperator<Membership> change) {
    TestCluster.await(
        LIMIT,
        () ->
            cluster
                .broker(1)
                .changeCatalog(new PutMembership(change.apply(membership(cluster, 1))))
                .handle((done, failure) -> failure == null)
                .join());
  }
}
