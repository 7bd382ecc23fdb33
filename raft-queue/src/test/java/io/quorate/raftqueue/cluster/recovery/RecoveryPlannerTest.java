package io.quorate.raftqueue.cluster.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.GroupPlan;
import io.quorate.link.v1.GroupPlan.Action;
import io.quorate.link.v1.NodeReport;
import io.quorate.link.v1.RecoveryPlan;
import io.quorate.link.v1.ReplicaReport;
import io.quorate.raftqueue.raft.RaftGroup;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The plans for one group, over all reports that up to five nodes can give of a short history. */
class RecoveryPlannerTest {

  /** The end of a log, and the voters there. Node 3 is a listener where it does not vote. */
  private record Entry(long term, long index, List<List<Integer>> voters) {}

  private static final List<Entry> HISTORY =
      List.of(
          new Entry(1, 1, List.of(List.of(1))),
          new Entry(1, 9, List.of(List.of(1, 2, 3))), // It is long, but of a deposed leader.
          new Entry(2, 5, List.of(List.of(1, 2, 3, 4), List.of(1, 2, 3))),
          new Entry(2, 7, List.of(List.of(2, 4, 5))));

  private static ReplicaReport replica(Entry last) {
    ReplicaReport.Builder replica =
        ReplicaReport.newBuilder()
            .setGroup(RaftGroup.CATALOG)
            .setTerm(last.term)
            .setIndex(last.index);
    last.voters.forEach(voters -> replica.addVotersBuilder().addAllNodes(voters));
    return (last.voters.get(0).contains(3) ? replica : replica.addListeners(3)).build();
  }

  private static NodeReport report(int node, ReplicaReport replica) {
    return NodeReport.newBuilder().setNode(node).addReplicas(replica).build();
  }

  /** Returns each report that a node can give. */
  private static List<NodeReport> listReports(int node) {
    List<NodeReport> all = new ArrayList<>();
    all.add(NodeReport.newBuilder().setNode(node).build());
    for (Entry last : HISTORY) {
      all.add(report(node, replica(last)));
      all.add(report(node, replica(last).toBuilder().setIsPartial(true).build()));
    }
    Entry last = HISTORY.get(2);
    all.add(report(node, replica(last).toBuilder().setIsCut(true).build()));
    // An earlier recovery was interrupted after it had made this node the only voter.
    all.add(report(node, replica(new Entry(last.term, last.index, List.of(List.of(node))))));
    return all;
  }

  private static void enumerate(
      List<List<NodeReport>> choices, List<NodeReport> chosen, Consumer<List<NodeReport>> check) {
    if (choices.isEmpty()) {
      check.accept(chosen);
      return;
    }
    List<List<NodeReport>> rest = choices.subList(1, choices.size());
    enumerate(rest, chosen, check); // The node is lost.
    for (NodeReport report : choices.get(0)) {
      chosen.add(report);
      enumerate(rest, chosen, check);
      chosen.remove(chosen.size() - 1);
    }
  }

  @Test
  @Tag("cluster")
  void eachGroupGetsOneFutureThatHasTheLastEntry() {
    Set<Action> seen = EnumSet.noneOf(Action.class);
    enumerate(
        List.of(1, 2, 3, 4, 5).stream().map(RecoveryPlannerTest::listReports).toList(),
        new ArrayList<>(),
        reports -> {
          RecoveryPlan plan = RecoveryPlanner.plan(List.of(), reports);
          seen.add(plan.getGroups(0).getAction());
          String fault = findFault(reports, plan);
          if (fault != null) {
            throw new AssertionError(fault + ":\n" + plan + "from\n" + reports);
          }
        });
    assertThat(seen).containsOnly(Action.KEEP_MEMBERS, Action.CONTINUE_ALONE, Action.FOUND_ANEW);
  }

  private static String findFault(List<NodeReport> reports, RecoveryPlan whole) {
    List<NodeReport> reversed = new ArrayList<>(reports);
    Collections.reverse(reversed);
    if (!RecoveryPlanner.plan(List.of(), reversed).equals(whole)) {
      return "the plan depends on the order of the reports";
    }
    GroupPlan plan = whole.getGroups(0);
    List<NodeReport> stored = reports.stream().filter(one -> one.getReplicasCount() > 0).toList();
    if (stored.isEmpty() || plan.getAction() == Action.FOUND_ANEW) {
      return stored.isEmpty() && plan.getAction() == Action.FOUND_ANEW && !plan.getIsComplete()
          ? null
          : "a group is founded anew exactly if it has no replica";
    }
    if (stored.stream().anyMatch(one -> compare(one, plan) > 0)) {
      return "a replica has a later entry";
    }
    List<NodeReport> holders =
        stored.stream().filter(one -> plan.getHoldersList().contains(one.getNode())).toList();
    NodeReport source =
        holders.stream().filter(one -> one.getNode() == plan.getSource()).findAny().orElse(null);
    if (source == null || compare(source, plan) != 0) {
      return "the last entry is set aside";
    }
    if (plan.getIsComplete() && canHaveCommittedMore(source, stored)) {
      return "the plan promises too much";
    }
    if (plan.getAction() == Action.CONTINUE_ALONE) {
      return holders.size() == 1 ? null : "a second replica stays beside the only member";
    }
    // The floor lets only replicas with the last entry win. They must count the same votes.
    List<NodeReport> electable =
        holders.stream()
            .filter(one -> compare(one, plan) == 0 && canWin(one, plan.getHoldersList()::contains))
            .toList();
    if (!electable.contains(source)) {
      return "the group elects nobody";
    }
    return electable.stream().map(one -> one.getReplicas(0).getVotersList()).distinct().count() == 1
        ? null
        : "the group has two futures";
  }

  private static int compare(NodeReport report, GroupPlan plan) {
    ReplicaReport replica = report.getReplicas(0);
    int byTerm = Long.compare(replica.getTerm(), plan.getTerm());
    return byTerm != 0 ? byTerm : Long.compare(replica.getIndex(), plan.getIndex());
  }

  private static boolean canWin(NodeReport candidate, IntPredicate votes) {
    List<ReplicaReport.Voters> sets = candidate.getReplicas(0).getVotersList();
    return sets.get(0).getNodesList().contains(candidate.getNode())
        && sets.stream().allMatch(voters -> isMajority(voters, votes));
  }

  private static boolean isMajority(ReplicaReport.Voters voters, IntPredicate counts) {
    return voters.getNodesList().stream().filter(counts::test).count() > voters.getNodesCount() / 2;
  }

  /** Returns whether a majority can have stored an entry that no remaining replica shows. */
  private static boolean canHaveCommittedMore(NodeReport source, List<NodeReport> stored) {
    List<Integer> witnesses =
        stored.stream()
            .filter(one -> !one.getReplicas(0).getIsPartial() && !one.getReplicas(0).getIsCut())
            .map(NodeReport::getNode)
            .toList();
    return source.getReplicas(0).getIsPartial()
        || source.getReplicas(0).getVotersList().stream()
            .anyMatch(voters -> isMajority(voters, node -> !witnesses.contains(node)));
  }

  @Test
  void aLeaderCountsOnlyWithItsMajority() {
    ReplicaReport follows = replica(HISTORY.get(1));
    NodeReport leader = report(1, follows.toBuilder().setIsLeading(true).build());

    RecoveryPlan both = RecoveryPlanner.plan(List.of(3), List.of(leader, report(2, follows)));
    RecoveryPlan alone = RecoveryPlanner.plan(List.of(2, 3), List.of(leader));

    assertThat(both.getGroups(0).getAction()).isEqualTo(Action.LEAVE_ALONE);
    assertThat(RecoveryPlanner.isHarmless(both)).isTrue();
    assertThat(alone.getGroups(0).getAction()).isEqualTo(Action.CONTINUE_ALONE);
    assertThat(alone.getGroups(0).getIsComplete()).isFalse();
  }

  @Test
  void aSoundMajorityKeepsItsMembersAndLosesNothing() {
    ReplicaReport sound = replica(HISTORY.get(1));

    GroupPlan plan =
        RecoveryPlanner.plan(List.of(3), List.of(report(1, sound), report(2, sound))).getGroups(0);

    assertThat(plan.getAction()).isEqualTo(Action.KEEP_MEMBERS);
    assertThat(plan.getIsComplete()).isTrue();
    assertThat(plan.getHoldersList()).containsExactly(1, 2);
  }

  @Test
  void everyNodeThatAnyReportNamesIsNeededUnlessItHasDeparted() {
    NodeReport outdated = report(1, replica(HISTORY.get(1))).toBuilder().addPresent(6).build();
    NodeReport newer = report(2, replica(HISTORY.get(3))).toBuilder().addDeparted(3).build();

    assertThat(RecoveryPlanner.findNodes(List.of(outdated, newer))).containsExactly(1, 2, 4, 5, 6);
  }
}
