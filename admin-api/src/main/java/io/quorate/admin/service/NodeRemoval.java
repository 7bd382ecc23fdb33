package io.quorate.admin.service;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Redundancy;
import io.quorate.raftqueue.api.cluster.Membership;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Says why a node cannot leave: for the refusal of a removal, and for the status during one. */
final class NodeRemoval {

  private NodeRemoval() {}

  /**
   * Returns null if the other nodes can take the place of a node.
   *
   * @param outcome the membership after its removal
   */
  static @Nullable String findObstacle(int node, Membership outcome, ClusterStatus status) {
    List<Integer> kept = outcome.shardsOf(node);
    if (!kept.isEmpty()) {
      return "no other node can take its replicas of the shards %s; expected one that is reachable, with enough disk and memory"
          .formatted(kept);
    }
    List<Integer> held =
        Redundancy.of(status).groups().stream()
            .filter(group -> group.voters().contains(node) && status.isReachable(node))
            .map(Redundancy.Quorum::group)
            .toList();
    for (Redundancy.Quorum group : Redundancy.expected(outcome, status).groups()) {
      if (held.contains(group.group()) && !group.hasMajority()) {
        return "no other node can take its place, and %s would have no majority; first start or remove the nodes that are down: %s"
            .formatted(
                ClusterStatus.Group.name(group.group()),
                group.voters().stream().filter(other -> !status.isReachable(other)).toList());
      }
    }
    return null;
  }
}
