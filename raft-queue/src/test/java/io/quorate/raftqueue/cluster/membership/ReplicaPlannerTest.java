package io.quorate.raftqueue.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Membership.Node;
import io.quorate.raftqueue.api.cluster.Membership.State;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Clusters of up to 100 nodes that nodes join and leave at random. */
class ReplicaPlannerTest {

  private static final int REPLICATION = 3;

  private static Node node(int id, State state) {
    return node(id, "").withState(state);
  }

  private static Node node(int id, String zone) {
    return new Node(id, "host" + id, 6671, zone);
  }

  private static Membership cluster(int nodes, int shards) {
    Membership cluster = Membership.NONE;
    for (int id = 1; id <= nodes; id++) {
      cluster = cluster.with(node(id, State.ACTIVE));
    }
    for (int shard = 0; shard < shards; shard++) {
      int first = shard;
      cluster =
          cluster.with(
              shard,
              IntStream.range(0, Math.min(REPLICATION, nodes))
                  .mapToObj(i -> (first + i) % nodes + 1)
                  .toList());
    }
    return cluster;
  }

  /** Applies all changes. Checks that each of them moves one replica, and that they end. */
  private static Membership settle(Membership cluster, Set<Integer> full) {
    return settle(cluster, cluster.shards().size(), full, Set.of());
  }

  private static Membership settle(
      Membership cluster, int shards, Set<Integer> full, Set<Integer> lost) {
    Map<Integer, Long> free = new HashMap<>();
    cluster.nodes().keySet().forEach(node -> free.put(node, 0L));
    free.keySet().removeAll(full);
    free.keySet().removeAll(lost);
    ReplicaPlanner planner =
        new ReplicaPlanner(REPLICATION, shards, free, Map.of(), lost, Set.of());
    Membership current = cluster;
    int limit = 4 * Math.max(cluster.members().size(), cluster.shards().size()) * REPLICATION + 4;
    for (int changes = 0; changes < limit; changes++) {
      Membership next = planner.next(current);
      if (next == null) {
        return current;
      }
      assertThat(next.version()).isEqualTo(current.version() + 1);
      int changed = next.shards().size() - current.shards().size();
      for (int shard : current.shards().keySet()) {
        List<Integer> before = current.shards().get(shard);
        List<Integer> after = next.shards().get(shard);
        changed += before.equals(after) ? 0 : 1;
        assertThat(after).doesNotHaveDuplicates();
        assertThat(after.size())
            .isGreaterThanOrEqualTo(Math.min(before.size(), next.members().size()));
      }
      assertThat(changed).isEqualTo(1);
      current = next;
    }
    throw new AssertionError("no rest after " + limit + " changes: " + current);
  }

  private static int moved(Membership from, Membership to) {
    int moved = 0;
    for (int shard : from.shards().keySet()) {
      Set<Integer> added = new HashSet<>(to.shards().get(shard));
      added.removeAll(from.shards().get(shard));
      moved += added.size();
    }
    return moved;
  }

  @Test
  void growsFromOneNodeToFive() {
    Membership cluster = cluster(1, 3);
    for (int id = 2; id <= 5; id++) {
      cluster = settle(cluster.with(node(id, State.ACTIVE)), Set.of());
    }
    assertThat(cluster.shards().values()).allSatisfy(replicas -> assertThat(replicas).hasSize(3));
    for (int id = 1; id <= 5; id++) {
      assertThat(cluster.shardsOf(id)).hasSizeBetween(1, 2);
    }
    assertThat(cluster.shards().values().stream().map(replicas -> replicas.get(0)).distinct())
        .hasSize(3);
  }

  @Test
  void comesToRestWhateverHappensAndMovesLittle() {
    for (int seed = 0; seed < Integer.getInteger("quorate.members.seeds", 3); seed++) {
      Random random = new Random(seed);
      int nodes = 3 + random.nextInt(98);
      Membership cluster = settle(cluster(nodes, 1 + random.nextInt(2 * nodes)), Set.of());
      for (int event = 0; event < 5; event++) {
        int id = 1 + random.nextInt(nodes + 1);
        boolean leaves = cluster.members().contains(id) && cluster.members().size() > 1;
        int replicas = cluster.shardsOf(id).size();
        Membership before = cluster;
        cluster = settle(cluster.with(node(id, leaves ? State.LEAVING : State.ACTIVE)), Set.of());
        int average = 3 * cluster.shards().size() / cluster.members().size() + 1;
        assertThat(moved(before, cluster))
            .as("seed %d", seed)
            .isLessThanOrEqualTo(leaves ? replicas + average : average + 1);
        if (leaves) {
          assertThat(cluster.shardsOf(id)).isEmpty();
        }
      }
    }
  }

  @Test
  void keepsReplicasOfALeavingNodeWithoutAnother() {
    Membership cluster = cluster(4, 4).with(node(4, State.LEAVING));
    Membership settled = settle(cluster, Set.of(1, 2, 3));
    assertThat(settled.shards()).isEqualTo(new TreeMap<>(cluster.shards()));
  }

  @Test
  void balancesNoShardThatKeepsAReplicaOnANodeThatIsDown() {
    int moves = 0;
    for (int seed = 0; seed < 30; seed++) {
      Random random = new Random(seed);
      int nodes = 3 + random.nextInt(6);
      Membership before = cluster(nodes, 1 + random.nextInt(2 * nodes));
      for (int id = 1; id <= nodes + 2; id++) {
        before = before.with(node(id, seed % 2 == 0 ? "" : "zone" + random.nextInt(3)));
      }
      int down = 1 + random.nextInt(nodes);

      Membership after = settle(before, Set.of(down));

      for (int shard : after.shardsOf(down)) {
        assertThat(after.shards().get(shard))
            .as("seed %d", seed)
            .containsExactlyInAnyOrderElementsOf(before.shards().get(shard));
      }
      moves += moved(before, after);
    }
    assertThat(moves).as("the other shards").isPositive();
  }

  @Test
  void aNewNodeRelievesANodeWithAnAlarm() {
    Membership settled = settle(cluster(3, 3).with(node(4, State.ACTIVE)), Set.of(1));

    assertThat(settled.shardsOf(4)).isNotEmpty().doesNotContainAnyElementsOf(settled.shardsOf(1));
  }

  @Test
  void movesOnlyWhatFits() {
    Membership cluster = cluster(3, 3).with(node(4, State.ACTIVE)).with(node(3, State.LEAVING));
    Map<Integer, Long> free = Map.of(1, 0L, 2, 0L, 3, 0L, 4, 25L);
    Map<Integer, Long> sizes = Map.of(0, 10L, 1, 30L, 2, 10L);
    Membership settled =
        new ReplicaPlanner(REPLICATION, 3, free, sizes, Set.of(), Set.of()).settle(cluster);
    assertThat(settled.shardsOf(4)).containsExactly(0, 2);
    assertThat(settled.shardsOf(3)).containsExactly(1);
    assertThat(
            new ReplicaPlanner(REPLICATION, 3, Map.of(4, 49L), sizes, Set.of(), Set.of())
                .settle(cluster)
                .shardsOf(4))
        .as("two of them fill the disk")
        .containsExactly(0, 1);
  }

  @Test
  void foundsAShardForEachNode() {
    Membership cluster = cluster(1, 1);
    for (int id = 2; id <= 5; id++) {
      cluster = settle(cluster.with(node(id, State.ACTIVE)), 0, Set.of(), Set.of());
    }
    assertThat(cluster.shards()).hasSize(5);
    assertThat(cluster.founding()).containsExactlyInAnyOrder(1, 2, 3, 4);
    assertThat(cluster.shards().values()).allSatisfy(replicas -> assertThat(replicas).hasSize(3));
    assertThat(cluster.shards().values().stream().map(replicas -> replicas.get(0)))
        .containsExactlyInAnyOrder(1, 2, 3, 4, 5);
  }

  @Test
  void eachNodeLeadsSeveralShardsWithDifferentPartners() {
    for (int nodes : List.of(1, 3, 7, 30)) {
      Membership cluster = cluster(nodes, nodes);
      for (int id = nodes; id <= nodes + 1; id++) { // the second one joins
        cluster = cluster.with(node(id, State.ACTIVE));
        Map<Integer, Long> free = new HashMap<>();
        cluster.members().forEach(node -> free.put(node, 0L));
        cluster =
            new ReplicaPlanner(REPLICATION, 0, free, Map.of(), Set.of(), Set.of(), 4)
                .settle(cluster);

        for (int node : cluster.members()) {
          List<List<Integer>> led =
              cluster.shards().values().stream().filter(all -> all.get(0) == node).toList();
          assertThat(led).as("node %d of %d", node, id).hasSizeBetween(3, 5);
          assertThat(led.stream().flatMap(List::stream).distinct().count())
              .as("node %d of %d, with its partners", node, id)
              .isGreaterThanOrEqualTo(Math.min(id - 1, 5));
          assertThat(cluster.shardsOf(node).size()).isLessThanOrEqualTo(13);
        }
        assertThat(cluster.shards()).hasSize(4 * id);
      }
    }
  }

  @Test
  void theShardOfAJoiningNodeWaitsUntilThatIsReachable() {
    Membership cluster = settle(cluster(3, 3).with(node(4, State.ACTIVE)), 0, Set.of(4), Set.of());
    assertThat(cluster.shards()).hasSize(3);

    assertThat(settle(cluster, 0, Set.of(), Set.of()).shards().get(3)).startsWith(4);
  }

  @Test
  void aSmallNodeLeadsOneShard() {
    long mib = 1L << 20;
    assertThat(ClusterSettings.shardsFor(2, 65_536 * mib)).isEqualTo(1);
    assertThat(ClusterSettings.shardsFor(64, 512 * mib)).isEqualTo(1);
    assertThat(ClusterSettings.shardsFor(64, 1_024 * mib)).as("the JVM of tests").isEqualTo(1);
    assertThat(ClusterSettings.shardsFor(4, 4_096 * mib)).isEqualTo(2);
    assertThat(ClusterSettings.shardsFor(64, 65_536 * mib)).isEqualTo(4);
  }

  @Test
  void noZoneHasAMajorityOfThreeZones() {
    for (int seed = 0; seed < 30; seed++) {
      Random random = new Random(seed);
      int nodes = 6 + random.nextInt(30);
      Membership cluster = cluster(nodes, 1 + random.nextInt(nodes));
      for (int id = 1; id <= nodes; id++) {
        cluster = cluster.with(node(id, "zone" + id % 3));
      }
      cluster = settle(cluster, Set.of());
      for (List<Integer> replicas : cluster.shards().values()) {
        assertThat(replicas.stream().map(id -> id % 3)).as("seed %d", seed).doesNotHaveDuplicates();
      }
    }
  }

  @Test
  void replacesLostNodesIfThereAreOthers() {
    Membership five = settle(cluster(5, 5), 5, Set.of(), Set.of(2));
    assertThat(five.shardsOf(2)).isEmpty();
    assertThat(five.shards().values()).allSatisfy(replicas -> assertThat(replicas).hasSize(3));
    Membership back = settle(five, Set.of());
    assertThat(back.shardsOf(2)).hasSize(3);

    Membership three = cluster(3, 3);
    assertThat(settle(three, 3, Set.of(), Set.of(2)).shards().values())
        .allSatisfy(replicas -> assertThat(replicas).containsExactlyInAnyOrder(1, 2, 3));
  }
}
