package io.quorate.raftqueue.cluster.membership;

import io.quorate.link.v1.GroupPlan;
import io.quorate.link.v1.RecoveryPlan;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Membership.State;
import io.quorate.raftqueue.cluster.recovery.Recovery;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the plan of a recovery into the membership. It decides nothing about any data. */
final class MembersAfterLoss {

  /** Operators find all lines of a recovery under one name. */
  private static final Logger LOG = LoggerFactory.getLogger(Recovery.class);

  private MembersAfterLoss() {}

  /**
   * Returns the membership without the lost nodes. A shard without any replica gets a remaining
   * node, which founds it anew.
   *
   * @param self the leader of the catalog
   */
  static Membership of(Membership current, RecoveryPlan plan, IntPredicate isLost, int self) {
    SortedMap<Integer, Membership.Node> nodes = new TreeMap<>(current.nodes());
    nodes.replaceAll((id, node) -> isLost.test(id) ? node.withState(State.REMOVED) : node);
    if (plan.getIsShared()) {
      // The catalog has applied joins that no report named. Those nodes are late ones.
      nodes
          .values()
          .removeIf(
              node -> node.state() != State.REMOVED && !plan.getNodesList().contains(node.id()));
    }
    if (nodes.values().stream().noneMatch(Membership.Node::isMember)) {
      LOG.warn("no active node is left: the standby nodes take over");
      nodes.replaceAll(
          (id, node) -> node.state() == State.STANDBY ? node.withState(State.ACTIVE) : node);
    }
    List<Integer> remaining =
        nodes.values().stream()
            .filter(node -> node.state() != State.REMOVED)
            .map(Membership.Node::id)
            .toList();
    SortedMap<Integer, List<Integer>> shards = new TreeMap<>(current.shards());
    Set<Integer> founding = new TreeSet<>(current.founding());
    shards.replaceAll(
        (shard, replicas) -> {
          List<Integer> holders = findHolders(plan, shard);
          List<Integer> kept = replicas.stream().filter(remaining::contains).toList();
          if (!holders.isEmpty()) {
            return kept.isEmpty() ? holders : kept;
          }
          if (!plan.getIsShared()) {
            return kept.isEmpty() ? replicas : kept; // The shard is newer than the plan.
          }
          LOG.warn("shard {}: all its replicas are lost, so it begins empty", shard);
          founding.add(shard);
          // A node that waits for its first replica already would continue to wait.
          List<Integer> others = new ArrayList<>(remaining);
          others.removeAll(kept);
          List<Integer> founders = others.isEmpty() ? remaining : others;
          return List.of(founders.get(shard % founders.size()));
        });
    Membership left =
        new Membership(
            current.version(), current.level(), nodes, shards, founding, current.clusterId());
    // The voters change in the same step, since all of them may be lost.
    return left.withVoters(new VoterPlanner(self, Set.copyOf(remaining), Set.of()).choose(left));
  }

  private static List<Integer> findHolders(RecoveryPlan plan, int shard) {
    return plan.getGroupsList().stream()
        .filter(group -> group.getGroup() == shard)
        .map(GroupPlan::getHoldersList)
        .findFirst()
        .orElse(List.of());
  }
}
