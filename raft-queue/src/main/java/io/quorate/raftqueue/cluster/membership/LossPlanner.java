package io.quorate.raftqueue.cluster.membership;

import io.quorate.link.v1.RecoveryReply;
import io.quorate.raftqueue.api.Membership;
import io.quorate.raftqueue.api.Membership.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides which nodes and replicas remain when {@link LostNodes} leave the membership. */
final class LossPlanner {

  /** Operators find all lines of a recovery under one name. */
  private static final Logger LOG = LoggerFactory.getLogger(LostNodes.class);

  private LossPlanner() {}

  /**
   * Returns the membership without the lost nodes. A shard without any replica gets a remaining
   * node, which founds it anew.
   *
   * @param self the leader of the catalog
   * @param replies of all remaining nodes
   */
  static Membership without(
      Membership current, Set<Integer> lost, int self, Map<Integer, RecoveryReply> replies) {
    List<Integer> remaining = List.copyOf(replies.keySet());
    SortedMap<Integer, Membership.Node> changed = new TreeMap<>(current.nodes());
    changed.replaceAll((id, node) -> lost.contains(id) ? node.withState(State.REMOVED) : node);
    if (changed.values().stream().noneMatch(Membership.Node::isMember)) {
      LOG.warn("no active node is left: the standby nodes take over");
      changed.replaceAll(
          (id, node) -> node.state() == State.STANDBY ? node.withState(State.ACTIVE) : node);
    }
    SortedMap<Integer, List<Integer>> shards = new TreeMap<>(current.shards());
    Set<Integer> founding = new TreeSet<>(current.founding());
    shards.replaceAll(
        (shard, replicas) -> {
          if (replicas.stream().noneMatch(lost::contains)) {
            return replicas;
          }
          List<Integer> holders =
              replies.entrySet().stream()
                  .filter(
                      reply ->
                          reply.getValue().getReplicasList().stream()
                              .anyMatch(replica -> replica.getGroup() == shard))
                  .map(Map.Entry::getKey)
                  .toList();
          List<Integer> kept = new ArrayList<>(replicas);
          kept.removeIf(lost::contains);
          if (!holders.isEmpty()) {
            return kept.isEmpty() ? holders : kept;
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
            current.version(), current.level(), changed, shards, founding, current.clusterId());
    // In the same change, since all voters may be lost.
    List<Integer> voters = new VoterPlanner(self, replies.keySet(), Set.of()).choose(left);
    return left.withVoters(voters);
  }
}
