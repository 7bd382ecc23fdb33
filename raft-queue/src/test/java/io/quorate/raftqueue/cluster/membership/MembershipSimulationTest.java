package io.quorate.raftqueue.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Membership.Node;
import io.quorate.raftqueue.api.cluster.Membership.State;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.raft.RaftGroup;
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
  private final Map<Integer, List<Integer>> listeners = new TreeMap<>();
  private final Set<Integer> down = new HashSet<>();

  /** Nodes that are down for so long that others get their replicas. */
  private final Set<Integer> lost = new HashSet<>();

  private Membership cluster = Membership.NONE;
  private String run = "";
  private int mostMoves;

  @Test
  void noStepCostsAMajorityAndAllComesToRest() {
    for (int seed = 0; seed < Integer.getInteger("quorate.members.seeds", 3); seed++) {
      Random random = new Random(seed);
      start(3 + random.nextInt(98), 1 + random.nextInt(100));
      simulate(seed, random);
    }
    assertThat(mostMoves).as("moves at the same time").isGreaterThan(1);
  }

  /** In a small cluster, the nodes that fail and those that leave share their groups. */
  @Test
  void noNodeIsRemovedWhileAGroupNeedsIt() {
    for (int seed = 0; seed < 30 * Integer.getInteger("quorate.members.seeds", 3); seed++) {
      Random random = new Random(seed);
      start(3 + random.nextInt(3), 1 + random.nextInt(5));
      simulate(seed, random);
    }
  }

  private void simulate(int seed, Random random) {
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

  private void start(int nodes, int shards) {
    voters.clear();
    listeners.clear();
    down.clear();
    lost.clear();
    cluster = Membership.NONE.withLevel(Release.LOWEST_SERVED_LEVEL);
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
        if (known != null && known.state() != State.REMOVED && cluster.members().size() > 1) {
          cluster =
              cluster.with(
                  known
                      .withVote(true)
                      .withState(known.state() == State.ACTIVE ? State.LEAVING : State.ACTIVE));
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
      int leader = leader(shard);
      Roles now = new Roles(before, listeners.getOrDefault(shard, List.of()));
      Roles next = now.stepTowards(Roles.ofVoters(wanted), leader, this::isUp);
      if (next != null) {
        checkStep(now, next, wanted);
        assertThat(next.voters()).as(run).contains(leader);
        voters.put(shard, next.voters());
        listeners.put(shard, next.listeners());
      }
    }
  }

  private void checkStep(Roles now, Roles next, List<Integer> wanted) {
    List<Integer> added = new ArrayList<>(next.voters());
    added.removeAll(now.voters());
    List<Integer> removed = new ArrayList<>(now.voters());
    removed.removeAll(next.voters());
    assertThat(next).as(run).isNotEqualTo(now);
    assertThat(added.size() + removed.size()).as(run).isLessThan(2);
    assertThat(hasMajority(next.voters())).as(run).isTrue();
    assertThat(added).as("%s: a new voter has its copy", run).isSubsetOf(now.listeners());
    if (!removed.isEmpty() && !next.voters().containsAll(wanted)) {
      assertThat(removed)
          .as("%s: no living replica leaves before its successor votes", run)
          .noneMatch(this::isUp);
      assertThat(next.listeners())
          .as("%s: no dead replica leaves before its successor has a copy", run)
          .anyMatch(node -> wanted.contains(node) && isUp(node));
    }
  }

  /** The leader of the catalog plans one change. Returns whether there was one. */
  private boolean plan() {
    Map<Integer, List<Integer>> led = new HashMap<>(voters);
    led.values().removeIf(members -> !hasMajority(members));
    Map<Integer, Integer> leaders = new HashMap<>();
    led.keySet().forEach(shard -> leaders.put(shard, leader(shard)));
    led.put(RaftGroup.CATALOG, cluster.voters());
    ReplicaMoves moves = new ReplicaMoves(cluster, led, leaders, this::isUp);
    Node node = moves.nextLeaving();
    if (node != null) {
      if (node.state() == State.REMOVED) {
        assertThat(2 * cluster.voters().stream().filter(id -> id != node.id() && isUp(id)).count())
            .as("%s: the catalog can drop a removed node that stops at once", run)
            .isGreaterThan(cluster.voters().size());
      }
      cluster = cluster.with(node);
      assertThat(voters.values()).as(run).noneMatch(members -> members.contains(node.id()));
      assertThat(hasMajority(cluster.voters())).as("%s: the catalog goes on", run).isTrue();
      return true;
    }
    Map<Integer, Long> free = new HashMap<>();
    cluster.nodes().keySet().forEach(id -> free.put(id, 0L));
    free.keySet().removeAll(down);
    Membership next =
        moves.next(new ReplicaPlanner(REPLICATION, voters.size(), free, Map.of(), lost, Set.of()));
    if (next != null) {
      checkOneMoveForEachNode(next, leaders);
      cluster = next;
    }
    return next != null || !moves.areDone();
  }

  /** The nodes that send and receive the replicas of a change take part in no other move. */
  private void checkOneMoveForEachNode(Membership next, Map<Integer, Integer> leaders) {
    List<Integer> begun = new ArrayList<>();
    List<Integer> busy = new ArrayList<>();
    int moving = 0;
    for (int shard : leaders.keySet()) {
      List<Integer> planned = cluster.shards().get(shard);
      List<Integer> added = new ArrayList<>(next.shards().get(shard));
      added.removeAll(planned);
      if (!added.isEmpty()) {
        begun.addAll(added);
        begun.add(leaders.get(shard));
      }
      List<Integer> receivers = new ArrayList<>(planned);
      receivers.removeIf(node -> voters.get(shard).contains(node) || !isUp(node));
      if (!receivers.isEmpty()) {
        busy.addAll(receivers);
        busy.add(leaders.get(shard));
        moving++;
      }
    }
    assertThat(begun).as(run).noneMatch(busy::contains);
    mostMoves = Math.max(mostMoves, moving);
  }

  private int leader(int shard) {
    List<Integer> members = voters.get(shard);
    return cluster.shards().get(shard).stream()
        .filter(node -> members.contains(node) && isUp(node))
        .findFirst()
        .orElseGet(() -> members.stream().filter(this::isUp).findFirst().orElseThrow());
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
    assertThat(cluster.present()).as(run).noneMatch(node -> node.state() == State.LEAVING);
  }
}
