package io.quorate.raftqueue.cluster.recovery;

import io.quorate.link.v1.GroupPlan;
import io.quorate.link.v1.GroupPlan.Action;
import io.quorate.link.v1.NodeReport;
import io.quorate.link.v1.RecoveryPlan;
import io.quorate.link.v1.ReplicaReport;
import io.quorate.raftqueue.api.admin.Redundancy;
import io.quorate.raftqueue.raft.RaftGroup;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Decides from the reports of all remaining nodes how each group continues. Pure. */
final class RecoveryPlanner {

  /** The replica of one node. */
  private record Replica(int node, ReplicaReport report) {

    boolean isVoter() {
      return report.getVotersCount() > 0 && report.getVoters(0).getNodesList().contains(node);
    }

    /** An interrupted recovery may have made it the only voter, so no other replica may win. */
    boolean namesOnlyItself() {
      return isVoter() && report.getVotersCount() == 1 && report.getVoters(0).getNodesCount() == 1;
    }
  }

  /** By Raft's rule, the log with the last entry has every committed entry of the other logs. */
  private static final Comparator<Replica> BY_RANK =
      Comparator.comparingLong((Replica replica) -> replica.report.getTerm())
          .thenComparingLong(replica -> replica.report.getIndex())
          .thenComparing(Replica::namesOnlyItself)
          .thenComparing(replica -> !replica.report.getIsPartial())
          .thenComparing(Replica::isVoter)
          .thenComparing(Replica::node, Comparator.reverseOrder());

  private RecoveryPlanner() {}

  /** Returns the nodes that may have a replica, as far as these reports tell. */
  static SortedSet<Integer> findNodes(Collection<NodeReport> reports) {
    SortedSet<Integer> nodes = new TreeSet<>();
    for (NodeReport report : reports) {
      nodes.add(report.getNode());
      nodes.addAll(report.getPresentList());
      report.getReplicasList().stream().flatMap(RecoveryPlanner::members).forEach(nodes::add);
    }
    nodes.removeAll(findDeparted(reports));
    return nodes;
  }

  static Set<Integer> findDeparted(Collection<NodeReport> reports) {
    Set<Integer> departed = new TreeSet<>();
    reports.forEach(report -> departed.addAll(report.getDepartedList()));
    return departed;
  }

  private static Stream<Integer> members(ReplicaReport replica) {
    return Stream.concat(
        replica.getVotersList().stream().flatMap(voters -> voters.getNodesList().stream()),
        replica.getListenersList().stream());
  }

  /**
   * Returns the plan. The order of the reports does not matter.
   *
   * @param reports of all nodes that {@link #findNodes} names, apart from the lost ones
   */
  static RecoveryPlan plan(Collection<Integer> lost, Collection<NodeReport> reports) {
    SortedMap<Integer, SortedMap<Integer, Replica>> groups = new TreeMap<>();
    groups.put(RaftGroup.CATALOG, new TreeMap<>());
    for (NodeReport report : reports) {
      report.getShardsList().forEach(shard -> groups.putIfAbsent(shard, new TreeMap<>()));
      for (ReplicaReport replica : report.getReplicasList()) {
        groups
            .computeIfAbsent(replica.getGroup(), group -> new TreeMap<>())
            .put(report.getNode(), new Replica(report.getNode(), replica));
      }
    }
    RecoveryPlan.Builder plan =
        RecoveryPlan.newBuilder()
            .addAllLost(new TreeSet<>(lost))
            .addAllNodes(reports.stream().map(NodeReport::getNode).sorted().toList());
    groups.forEach((group, replicas) -> plan.addGroups(plan(replicas).setGroup(group)));
    return plan.build();
  }

  private static GroupPlan.Builder plan(Map<Integer, Replica> replicas) {
    if (replicas.isEmpty()) {
      return GroupPlan.newBuilder().setAction(Action.FOUND_ANEW).setIndex(-1);
    }
    for (Replica replica : replicas.values()) {
      if (replica.report.getIsLeading() && hasMajority(replica, replicas::containsKey)) {
        return from(replica, Action.LEAVE_ALONE, replicas.keySet()).setIsComplete(true);
      }
    }
    Replica last = replicas.values().stream().max(BY_RANK).orElseThrow();
    boolean canBeElected =
        last.isVoter() && !last.report.getIsPartial() && hasMajority(last, replicas::containsKey);
    // Of two replicas that each name only themselves, both would be elected.
    Predicate<Integer> stays =
        node -> {
          Replica replica = replicas.get(node);
          return replica != null
              && (node == last.node || !(last.namesOnlyItself() && replica.namesOnlyItself()));
        };
    GroupPlan.Builder plan =
        canBeElected
            ? from(last, Action.KEEP_MEMBERS, members(last.report).filter(stays).toList())
            : from(last, Action.CONTINUE_ALONE, List.of(last.node));
    return plan.setIsComplete(hasAllCommitted(last, replicas));
  }

  private static GroupPlan.Builder from(Replica source, Action action, Collection<Integer> stay) {
    return GroupPlan.newBuilder()
        .setAction(action)
        .setSource(source.node)
        .setTerm(source.report.getTerm())
        .setIndex(source.report.getIndex())
        .setWrittenMs(source.report.getWrittenMs())
        .addAllHolders(new TreeSet<>(stay));
  }

  /** Returns whether some nodes are a majority of each set of voters that a replica knows. */
  private static boolean hasMajority(Replica replica, Predicate<Integer> counts) {
    return replica.report.getVotersList().stream()
        .allMatch(voters -> Redundancy.isMajority(voters.getNodesList(), counts));
  }

  /** No entry is missing if the voters that may have forgotten one are no majority. */
  private static boolean hasAllCommitted(Replica last, Map<Integer, Replica> replicas) {
    Predicate<Integer> mayHaveForgotten =
        node -> {
          Replica replica = replicas.get(node);
          return replica == null || replica.report.getIsPartial() || replica.report.getIsCut();
        };
    return !last.report.getIsPartial()
        && last.report.getVotersCount() > 0
        && last.report.getVotersList().stream()
            .noneMatch(voters -> Redundancy.isMajority(voters.getNodesList(), mayHaveForgotten));
  }

  /** Returns whether no group changes its members or goes back, so that nodes may keep running. */
  static boolean isHarmless(RecoveryPlan plan) {
    return plan.getGroupsList().stream().allMatch(RecoveryPlanner::isHarmless);
  }

  static boolean isHarmless(GroupPlan group) {
    return group.getIsComplete() && group.getAction() != Action.CONTINUE_ALONE;
  }

  /** Returns whether a remaining node has a catalog, without which no cluster can continue. */
  static boolean hasCatalog(RecoveryPlan plan) {
    return plan.getGroups(0).getAction() != Action.FOUND_ANEW;
  }
}
