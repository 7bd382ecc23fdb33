package io.quorate.raftqueue.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Membership.Node;
import io.quorate.raftqueue.api.cluster.Membership.State;
import io.quorate.raftqueue.catalog.CatalogCodec;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The votes of the catalog in clusters of up to 30 nodes that fail, return, join and leave. */
class VoterSimulationTest {

  private final Set<Integer> down = new HashSet<>();
  private final Set<Integer> lost = new HashSet<>();
  private Membership cluster = Membership.NONE;
  private Roles raft = new Roles(List.of(), List.of());
  private int zones = 3;
  private String run = "";

  @Test
  void noStepCostsAMajorityOrLeavesANodeWithoutTheCatalog() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      zones = 1 + random.nextInt(6);
      found(1 + random.nextInt(30));
      for (int step = 0; step < 100; step++) {
        run = "seed " + seed + ", step " + step;
        disturb(random);
        step();
      }
      down.clear();
      lost.clear();
      rest();

      List<Integer> members = cluster.members();
      assertThat(raft.voters()).as(run).containsExactlyInAnyOrderElementsOf(cluster.voters());
      assertThat(raft.listeners()).as(run).containsExactlyInAnyOrderElementsOf(cluster.listeners());
      assertThat(cluster.voters().stream().filter(members::contains))
          .as(run)
          .hasSize(Math.min(5, members.size()));
      assertThat(zonesOf(cluster.voters()).size())
          .as(run)
          .isGreaterThanOrEqualTo(Math.min(5, zonesOf(members).size()));
      assertThat(CatalogCodec.decode(CatalogCodec.encode(cluster))).isEqualTo(cluster);
    }
  }

  @Test
  void onlyFiveOfTheFoundersKeepTheirVotes() {
    found(8);
    assertThat(cluster.voters()).hasSize(8);
    rest();
    assertThat(raft.voters()).containsExactlyInAnyOrder(1, 2, 3, 4, 5);
  }

  @Test
  void aVoterKeepsItsVoteThroughARestartAndDoesNotGetItBackAfterALoss() {
    found(9);
    rest();
    set(2, State.DRAINING);
    down.add(2);
    rest();
    assertThat(cluster.voters()).containsExactly(1, 2, 3, 4, 5);

    lost.add(2);
    step();
    assertThat(raft.voters()).as("the dead one goes first").containsExactlyInAnyOrder(1, 3, 4, 5);
    rest();
    down.clear();
    lost.clear();
    set(2, State.ACTIVE);
    rest();
    assertThat(cluster.voters()).containsExactly(1, 3, 4, 5, 6);
  }

  @Test
  void anActiveNodeGetsAVoteWhenAllVotersAreDrained() {
    found(6);
    rest();
    cluster.voters().forEach(node -> set(node, State.DRAINING));
    rest();
    assertThat(cluster.voters()).hasSize(5).contains(6);
  }

  private void found(int nodes) {
    cluster = Membership.NONE;
    for (int id = 1; id <= nodes; id++) {
      join();
    }
    cluster = cluster.withVoters(cluster.members());
    raft = new Roles(cluster.voters(), List.of());
  }

  private void join() {
    int id = cluster.nodes().size() + 1;
    Node node = new Node(id, "host" + id, 6671, "zone" + id % zones);
    cluster = cluster.with(node.withVote(!VoterPlanner.hasAllVoters(cluster)));
  }

  private void set(int node, State state) {
    cluster = cluster.with(cluster.nodes().get(node).withState(state));
  }

  private Set<String> zonesOf(List<Integer> nodes) {
    return nodes.stream().map(node -> cluster.nodes().get(node).zone()).collect(Collectors.toSet());
  }

  private void disturb(Random random) {
    Node node = cluster.nodes().get(1 + random.nextInt(cluster.nodes().size()));
    switch (random.nextInt(10)) {
      case 0, 1 -> down.add(node.id());
      case 2 -> lost.addAll(down);
      case 3 -> join();
      case 4, 5 -> {
        if (node.state() == State.LEAVING && node.isListener()) {
          set(node.id(), State.REMOVED);
        } else if (node.isMember() && cluster.members().size() > 3) {
          set(node.id(), State.LEAVING);
        }
      }
      default -> {
        down.remove(node.id());
        lost.remove(node.id());
      }
    }
  }

  private boolean isUp(int node) {
    return !down.contains(node);
  }

  private boolean hasMajority(List<Integer> voters) {
    return voters.stream().filter(this::isUp).count() * 2 > voters.size();
  }

  private void rest() {
    for (int step = 0; step(); step++) {
      assertThat(step).as("%s: steps until all rest", run).isLessThan(200);
    }
  }

  /** The leader plans, and changes one node. Returns whether anything has changed. */
  private boolean step() {
    if (!hasMajority(raft.voters())) {
      return false;
    }
    List<Integer> up = raft.voters().stream().filter(this::isUp).toList();
    int leader = up.stream().filter(cluster.voters()::contains).findFirst().orElse(up.get(0));
    Set<Integer> fit = new HashSet<>(cluster.nodes().keySet());
    fit.removeAll(down);
    VoterPlanner planner = new VoterPlanner(leader, fit, lost);
    Membership planned = planner.next(cluster);
    if (planned != null) {
      cluster = planned;
      assertThat(cluster.voters()).as(run).hasSizeBetween(1, 5);
      assertThat(planner.next(cluster)).as("%s: the choice stands", run).isNull();
    }
    Roles wanted = new Roles(cluster.voters(), cluster.listeners());
    Roles next = raft.stepTowards(wanted, leader, this::isUp);
    if (next != null) {
      check(next, leader);
      raft = next;
    }
    return planned != null || next != null;
  }

  private void check(Roles next, int leader) {
    assertThat(Math.abs(next.voters().size() - raft.voters().size())).as(run).isLessThan(2);
    assertThat(hasMajority(next.voters())).as(run).isTrue();
    assertThat(next.voters()).as(run).contains(leader);
    List<Integer> holders = new ArrayList<>(next.voters());
    holders.addAll(next.listeners());
    assertThat(holders).as(run).doesNotHaveDuplicates();
    for (Node node : cluster.present()) {
      if (raft.voters().contains(node.id()) || raft.listeners().contains(node.id())) {
        assertThat(holders).as(run).contains(node.id());
      }
    }
  }
}
