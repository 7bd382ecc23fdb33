package io.quorate.raftqueue.cluster.membership;

import io.quorate.raftqueue.api.admin.Redundancy;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Membership.State;
import io.quorate.raftqueue.raft.RaftGroup;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The replicas of shards that are on their way to other nodes. A node sends or receives one at a
 * time, so that its disk and its network have room for clients. Pure.
 */
final class ReplicaMoves {

  private final Membership current;
  private final Map<Integer, List<Integer>> voters;
  private final Predicate<Integer> isReachable;

  /** Shards that must not change now. */
  private final Set<Integer> fixed = new HashSet<>();

  /** Nodes that send or receive a replica. */
  private final Set<Integer> busy = new HashSet<>();

  /**
   * @param voters the Raft members of each group that has a leader
   * @param leaders the node that leads each of them, and so sends the replicas
   */
  ReplicaMoves(
      Membership current,
      Map<Integer, List<Integer>> voters,
      Map<Integer, Integer> leaders,
      Predicate<Integer> isReachable) {
    this.current = current;
    this.voters = voters;
    this.isReachable = isReachable;
    current
        .shards()
        .forEach(
            (shard, wanted) -> {
              List<Integer> found = voters.get(shard);
              Integer leader = leaders.get(shard);
              if (found == null || leader == null) {
                fixed.add(shard);
              } else if (Roles.ofVoters(found).stepTowards(Roles.ofVoters(wanted), 0, isReachable)
                  != null) {
                busy.add(leader);
                wanted.stream().filter(node -> !found.contains(node)).forEach(busy::add);
              }
            });
    current.shards().keySet().stream()
        .filter(shard -> busy.contains(leaders.get(shard)))
        .forEach(fixed::add);
  }

  /** Whether every shard has a leader, and none of them has a step to take. */
  boolean areDone() {
    return fixed.isEmpty();
  }

  /**
   * A node that leaves, after its next step; null if none can take one. A removed node may stop at
   * once. So if the catalog needs its vote even to drop it, it becomes a listener first.
   */
  Membership.@Nullable Node nextLeaving() {
    for (Membership.Node node : current.nodes().values()) {
      if (node.state() != State.LEAVING || isNeeded(node.id())) {
        continue;
      }
      if (canCatalogDecideWithout(node.id())) {
        return node.withState(State.REMOVED);
      } else if (!node.isListener()) {
        return node.withVote(false);
      }
    }
    return null;
  }

  private boolean canCatalogDecideWithout(int node) {
    return Redundancy.isMajority(catalogVoters(), isReachable.and(voter -> voter != node));
  }

  private List<Integer> catalogVoters() {
    return voters.getOrDefault(RaftGroup.CATALOG, List.of());
  }

  /**
   * Whether a group may still need a node that leaves. The plan alone does not tell: a shard keeps
   * the node while another one is down, and the members of a shard without a leader are unknown.
   * The catalog must have a majority once it has dropped the node.
   */
  private boolean isNeeded(int node) {
    for (int shard : current.shards().keySet()) {
      List<Integer> found = voters.get(shard);
      if (found == null || found.contains(node)) {
        return true;
      }
    }
    List<Integer> others = catalogVoters().stream().filter(voter -> voter != node).toList();
    return !current.shardsOf(node).isEmpty() || !Redundancy.isMajority(others, isReachable);
  }

  /** Returns the planner's next change that can begin beside the moves; null if there is none. */
  @Nullable Membership next(ReplicaPlanner planner) {
    Set<Integer> skipped = new HashSet<>(fixed);
    while (true) {
      // A shard waits for its best node. On the second best, the replica would move again.
      Membership next = planner.withFixed(skipped).next(current);
      Integer waiting = next == null ? null : findWithBusyReceiver(next);
      if (waiting == null) {
        return next;
      }
      skipped.add(waiting);
    }
  }

  private @Nullable Integer findWithBusyReceiver(Membership next) {
    for (Map.Entry<Integer, List<Integer>> shard : current.shards().entrySet()) {
      for (int node : next.shards().getOrDefault(shard.getKey(), List.of())) {
        if (busy.contains(node) && !shard.getValue().contains(node)) {
          return shard.getKey();
        }
      }
    }
    return null;
  }
}
