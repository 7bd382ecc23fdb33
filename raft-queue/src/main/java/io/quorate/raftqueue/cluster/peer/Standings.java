package io.quorate.raftqueue.cluster.peer;

import io.quorate.link.v1.Ping;
import io.quorate.link.v1.ReplicaStandings;
import io.quorate.link.v1.ReplicaStandings.Standing;
import io.quorate.raftqueue.raft.RaftGroup;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Which replicas have their data, and which nodes vote in each group, as the nodes say in their
 * pings and in the replies about their replicas. Thread-safe.
 */
public final class Standings {

  private final int self;
  private final Map<Integer, RaftGroup> groups;
  private final Map<Integer, ReplicaStandings> told = new ConcurrentHashMap<>();

  /**
   * @param groups the groups with a replica on this node, by number
   */
  public Standings(int self, Map<Integer, RaftGroup> groups) {
    this.self = self;
    this.groups = groups;
  }

  public static Standing describe(RaftGroup replica) {
    return Standing.newBuilder()
        .setHasData(replica.hasData())
        .addAllVoters(replica.status().members())
        .build();
  }

  public void report(Ping.Builder ping) {
    ReplicaStandings.Builder own = ping.getStandingsBuilder();
    groups.forEach((id, replica) -> own.putGroups(id, describe(replica)));
  }

  public void read(int node, Ping ping) {
    told.put(node, ping.getStandings());
  }

  /** Takes the reply about one replica, so that a status is not as old as the last ping. */
  void read(int node, int group, Standing standing) {
    told.merge(
        node,
        ReplicaStandings.newBuilder().putGroups(group, standing).build(),
        (before, now) -> before.toBuilder().mergeFrom(now).build());
  }

  /** The link to a node has ended. Its next process may have an empty disk. */
  public void forget(int node) {
    told.remove(node);
  }

  public boolean hasData(int node, int group) {
    return find(node, group).getHasData();
  }

  /** Returns the voters that the leader of a group names; null without a leader. */
  public @Nullable List<Integer> voters(int group, @Nullable Integer leader) {
    return leader == null ? null : find(leader, group).getVotersList();
  }

  private Standing find(int node, int group) {
    if (node == self) {
      RaftGroup replica = groups.get(group);
      return replica == null ? Standing.getDefaultInstance() : describe(replica);
    }
    return told.getOrDefault(node, ReplicaStandings.getDefaultInstance())
        .getGroupsOrDefault(group, Standing.getDefaultInstance());
  }
}
