package io.quorate.raftqueue.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.Membership;
import io.quorate.raftqueue.api.Membership.Node;
import io.quorate.raftqueue.api.Membership.State;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/**
 * The planner and the leaders that follow it, in clusters of up to 100 nodes that fail, return,
 * join and leave at any time. Raft is reduced to the members of each group.
 */
class MembershipSimulationTest {

  private static final int REPLICATION = 3;

  private final Map<Integer, List<Integer>> voters = new TreeMap<>();
  private final Set<Integer> down = new HashSet<>();

  /** Nodes that are down for so long that others get their replicas. */
  private final Set<Integer> lost = new HashSet<>();

  private Membership cluster = Membership.NONE;
  private String run = "";

  @Test
  void noStepCostsAMajorityAndAllComesToRest() {
    for (int seed = 0; seed < 30; seed++) {
      Random random = new Random(seed);
      start(3 + random.nextInt(98), 1 + random.nextInt(100));
      for (int step = 0; step < 150; step++) {
        run = "seed " + seed + ", step " + step;
        disturb(random);
        lead(random);
        plan();
      }
      down.clear();
      lost.clear();
      rest();
    }
  }

  private void start(int nodes, int shards) {
    voters.clear();
    down.clear();
    lost.clear();
    cluster = Membership.NONE;
    for (int id = 1; id <= nodes; id++) {
      join(id);
    }
    for (int shard = 0; shard < shards; shard++) {
      List<Integer> replicas = new ArrayList<>();
      for (int i = 0; i < REPLICATION; i++) {
        replicas.add((shard + i) % nodes + 1);
      }
      cluster = cluster.with(shard, replicas);
      voters.put(shard, replicas);
    }
  }

  private void join(int id) {
    cluster = cluster.with(new Node(id, "host" + id, 6671, ""));
  }

  private void disturb(Random random) {
    int node = 1 + random.nextInt(cluster.nodes().lastKey());
    switch (random.nextInt(12)) {
      case 0, 1 -> down.add(node);
      case 2 -> lost.addAll(down);
      case 3 -> join(cluster.nodes().lastKey() + 1);
      case 4 -> {
        Node known = cluster.nodes().get(node);
        if (known != null && cluster.members().size() > REPLICATION) {
          cluster =
              cluster.with(
                  known.withState(known.state() == State.ACTIVE ? State.LEAVING : State.ACTIVE));
        }
      }
      default -> {
        down.remove(node);
        lost.remove(node);
      }
    }
  }

  private boolean isUp(int node) {
    return !down.contains(node);
  }

  private boolean hasMajority(List<Integer> members) {
    return members.stream().filter(this::isUp).count() * 2 > members.size();
  }

  /** Some leaders take one step. */
  private void lead(Random random) {
    for (int shard : List.copyOf(voters.keySet())) {
      List<Integer> before = voters.get(shard);
      List<Integer> wanted = cluster.shards().get(shard);
      if (before == null || wanted == null || !hasMajority(before) || random.nextInt(3) == 0) {
        continue;
      }
      int leader =
          wanted.stream()
              .filter(node -> before.contains(node) && isUp(node))
              .findFirst()
              .orElseGet(() -> before.stream().filter(this::isUp).findFirst().orElseThrow());
      List<Integer> after = GroupReconciler.nextVoters(leader, before, wanted, this::isUp);
      if (after != null) {
        assertThat(Math.abs(after.size() - before.size())).as(run).isEqualTo(1);
        assertThat(hasMajority(after)).as(run).isTrue();
        assertThat(after).as(run).contains(leader);
        if (after.size() < before.size()) {
          assertThat(after)
              .as("%s: no replica leaves before its successor", run)
              .containsAll(wanted);
        }
        voters.put(shard, after);
      }
    }
  }

  /** The leader of the catalog plans one change. Returns whether there was one. */
  private boolean plan() {
    Map<Integer, List<Integer>> led = new HashMap<>(voters);
    led.values().removeIf(members -> !hasMajority(members));
    if (MembershipTask.isMoving(cluster, led, this::isUp)) {
      return true;
    }
    Map<Integer, Long> free = new HashMap<>();
    cluster.nodes().keySet().forEach(node -> free.put(node, 0L));
    free.keySet().removeAll(down);
    Set<Integer> fixed = new HashSet<>(voters.keySet());
    fixed.removeAll(led.keySet());
    Membership next =
        new ReplicaPlanner(REPLICATION, voters.size(), free, Map.of(), lost, fixed).next(cluster);
    if (next != null) {
      cluster = next;
    }
    return next != null;
  }

  private void rest() {
    Random all =
        new Random() {
          @Override
          public int nextInt(int bound) {
            return bound - 1;
          }
        };
    int limit = 100 * voters.size() + 1_000;
    for (int step = 0; plan(); step++) {
      assertThat(step).as("%s: steps until all rest", run).isLessThan(limit);
      lead(all);
    }
    voters.forEach(
        (shard, members) ->
            assertThat(members)
                .as(run)
                .containsExactlyInAnyOrderElementsOf(cluster.shards().get(shard)));
    for (Node node : cluster.nodes().values()) {
      if (node.state() == State.LEAVING) {
        assertThat(cluster.shardsOf(node.id())).as(run).isEmpty();
      }
    }
  }
}
