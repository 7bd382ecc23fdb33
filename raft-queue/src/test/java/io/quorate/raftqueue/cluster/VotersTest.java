package io.quorate.raftqueue.cluster;

import static io.quorate.raftqueue.cluster.MembershipTest.membership;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.CatalogChange.PutMembership;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Membership.State;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.raft.RaftGroup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clusters with more nodes than the catalog has voters, and with several shards for each node. */
@Tag("cluster")
class VotersTest {

  private static final Duration LIMIT = Duration.ofSeconds(120);

  @TempDir Path directory;

  /** Waits for a membership, and until Raft has its voters and listeners. */
  private static Membership await(TestCluster cluster, int asked, Predicate<Membership> test) {
    Membership[] found = new Membership[1];
    TestCluster.await(
        LIMIT,
        () -> {
          found[0] = membership(cluster, asked);
          RaftGroup catalog = cluster.member(asked).self().groups().get(RaftGroup.CATALOG);
          return test.test(found[0])
              && catalog.status().members().equals(found[0].voters())
              && catalog.listeners().equals(found[0].listeners());
        });
    return found[0];
  }

  private static void declareAndFind(TestCluster cluster, int node, String name, int other)
      throws Exception {
    QueueRef queue = ClusterMemberTest.declare(cluster.broker(node), name, 0);
    TestCluster.await(() -> cluster.member(other).catalog().queue(queue.id()) != null);
  }

  private static int findOther(List<Integer> nodes, Integer... but) {
    return nodes.stream().filter(node -> !List.of(but).contains(node)).findFirst().orElseThrow();
  }

  @Test
  void fiveOfSevenVoteAndThoseThatGoAreReplaced() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 6).replaceAfter(Duration.ofSeconds(5))) {
      cluster.startAll();
      Membership six = await(cluster, 1, now -> now.voters().size() == 5);
      int demoted = six.listeners().get(0);
      assertThat(cluster.join()).isEqualTo(7);
      await(cluster, 7, now -> now.listeners().equals(List.of(demoted, 7)));
      declareAndFind(cluster, 7, "at a listener", demoted);

      // Only after a start does Ratis itself take a replica for a listener.
      cluster.stop(7);
      cluster.start(7);
      cluster.awaitReady();
      cluster.broker(7).refreshCatalog().get(60, TimeUnit.SECONDS);

      int leaving = cluster.leader(7, RaftGroup.CATALOG);
      MembershipTest.set(cluster, 7, leaving, State.LEAVING);
      TestCluster.await(LIMIT, () -> cluster.member(leaving).failed().isDone());
      cluster.stop(leaving);
      Membership left = await(cluster, 7, now -> now.present().size() == 6);
      assertThat(left.voters()).hasSize(5).doesNotContain(leaving);

      int dead = findOther(left.voters(), demoted, 7);
      cluster.stop(dead);
      Membership healed = await(cluster, 7, now -> now.listeners().equals(List.of(dead)));
      assertThat(healed.voters()).hasSize(5).contains(demoted, 7);

      // Now each election and each entry needs the votes of both former listeners.
      int last = findOther(healed.voters(), demoted, 7, cluster.leader(7, RaftGroup.CATALOG));
      healed.voters().stream()
          .filter(node -> !Set.of(demoted, 7, last).contains(node))
          .forEach(cluster::stop);
      declareAndFind(cluster, 7, "with three voters", last);
      cluster.start(dead);
      declareAndFind(cluster, dead, "after its return", 7);
      assertThat(List.of(demoted, 7, last, dead))
          .noneMatch(n -> cluster.member(n).failed().isDone());
    }
  }

  @Test
  void votersSpanTheZonesAndListenersContinueAfterTheLossOfAll() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 7)
            .configure(
                config -> config.with(ClusterSettings.ZONE, config.nodeId() < 7 ? "a" : "b"))) {
      cluster.startAll();
      Membership seven =
          await(
              cluster,
              1,
              now ->
                  now.present().stream().noneMatch(node -> node.zone().isEmpty())
                      && now.voters().size() == 5
                      && now.voters().contains(7));
      List<Integer> listeners = new ArrayList<>(seven.listeners());
      int first = listeners.get(0);
      int second = listeners.get(1);
      for (int node : listeners) {
        await(cluster, node, now -> now.listeners().equals(listeners));
      }
      declareAndFind(cluster, first, "before", second);
      seven.nodes().keySet().forEach(cluster::stop);

      cluster.lose(seven.voters().toArray(Integer[]::new));
      cluster.start(first);
      cluster.start(second);
      await(cluster, first, now -> now.voters().equals(listeners));
      await(cluster, second, now -> now.voters().equals(listeners));

      assertThat(cluster.member(second).catalog().queue("/", "before")).isNotNull();
      declareAndFind(cluster, second, "after", first);
    }
  }

  @Test
  void theSmallestNodeDecidesHowManyShardsEachLeads() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 2)
            .configure(
                config ->
                    config
                        .with(ClusterSettings.SHARDS, 0)
                        .with(ClusterSettings.LEADS, config.nodeId() == 1 ? 4 : 2))) {
      cluster.startAll();
      TestCluster.await(
          LIMIT,
          () ->
              cluster
                  .member(cluster.leader(1, RaftGroup.CATALOG))
                  .linkEvents()
                  .membership()
                  .isAtRest());

      Membership grown = membership(cluster, cluster.leader(1, RaftGroup.CATALOG));
      assertThat(grown.shards().values().stream().map(replicas -> replicas.get(0)))
          .containsExactlyInAnyOrder(1, 1, 2, 2);
      MembershipTest.awaitRest(cluster, 1);
    }
  }

  @Test
  void aShardThatIsBeingAddedIsNoFault() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).steady()) {
      cluster.startAll();
      TestCluster.await(
          LIMIT,
          () ->
              cluster
                  .member(cluster.leader(1, RaftGroup.CATALOG))
                  .linkEvents()
                  .membership()
                  .isAtRest());
      int leader = cluster.leader(1, RaftGroup.CATALOG);
      int down = leader % 3 + 1;
      cluster.stop(down);
      Membership added = membership(cluster, leader).withNew(2, List.of(down));
      cluster.broker(leader).changeCatalog(new PutMembership(added)).get(60, TimeUnit.SECONDS);

      cluster.awaitReady();
      assertThat(cluster.member(leader).status().groups()).noneMatch(group -> group.id() == 2);

      cluster.start(down);
      TestCluster.await(LIMIT, () -> cluster.member(leader).status().groups().size() == 4);
    }
  }
}
