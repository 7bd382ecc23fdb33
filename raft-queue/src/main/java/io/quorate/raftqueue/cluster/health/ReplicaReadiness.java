package io.quorate.raftqueue.cluster.health;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.RaftGroup.Standing;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** Tells whether the groups can count on the replicas of this node. Thread-safe. */
public final class ReplicaReadiness implements Problem.Source {

  /** Each start has a moment in which the replicas are behind. That is no problem. */
  private static final long PROBLEM_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final int node;
  private final Map<Integer, RaftGroup> groups;
  private final LeaderDirectory leaders;
  private final Problems known;
  private final ClusterStatus status;

  /** Since when replicas are behind a leader, by group. */
  private Map<Integer, Long> behindNanos = Map.of();

  /**
   * @param groups the groups with a replica on this node, by number
   */
  public ReplicaReadiness(
      int node,
      Map<Integer, RaftGroup> groups,
      LeaderDirectory leaders,
      Problems known,
      ClusterStatus status) {
    this.status = status;
    this.node = node;
    this.groups = groups;
    this.leaders = leaders;
    this.known = known;
  }

  /** One line for each replica that could not stand in for one of another node. */
  public List<String> obstacles() {
    Map<Integer, Standing> unready = new TreeMap<>();
    // On an empty disk a replica does not know yet that it votes, or has not even started.
    for (ClusterStatus.Group group : status.groups()) {
      if (group.members().contains(node)
          && status.voters(group).contains(node)
          && !status.hasData(node, group.id())) {
        unready.put(group.id(), Standing.BEHIND);
      }
    }
    for (RaftGroup group : groups.values()) {
      Standing standing = group.standing();
      if (standing != Standing.CAUGHT_UP) {
        unready.put(group.id(), standing);
      }
    }
    return unready.entrySet().stream()
        .filter(replica -> !hasFailedWithItsShard(replica.getKey()))
        .map(replica -> describe(replica.getKey(), replica.getValue()))
        .toList();
  }

  /**
   * An entry that fails on one replica likely fails on the others too. That must not take their
   * nodes out of a load balancer at once, and no majority is left that a restart could cost.
   */
  private boolean hasFailedWithItsShard(int shard) {
    return leaders.leader(shard) == null && known.hasFailed(node, shard);
  }

  /** Whatever makes a replica sit out names that problem itself. */
  @Override
  public synchronized List<Problem> problems() {
    long now = System.nanoTime();
    Map<Integer, Long> behind = new HashMap<>();
    List<Problem> problems = new ArrayList<>();
    for (RaftGroup group : groups.values()) {
      int id = group.id();
      if (group.standing() == Standing.BEHIND && leaders.leader(id) != null) {
        long since = behindNanos.getOrDefault(id, now);
        behind.put(id, since);
        if (now - since >= PROBLEM_NANOS) {
          problems.add(
              Problem.notice(
                  Problem.Kind.REPLICA_CATCHING_UP, node, id, describe(id, Standing.BEHIND)));
        }
      }
    }
    behindNanos = behind;
    return problems;
  }

  private String describe(int group, Standing standing) {
    return "%s: the replica on node %d %s"
        .formatted(
            Members.groupName(group),
            node,
            standing == Standing.BEHIND
                ? "has not caught up with the leader yet"
                : "takes no part");
  }
}
