package io.quorate.raftqueue.cluster;

import io.quorate.raftqueue.raft.RaftGroup;
import java.util.function.IntPredicate;

/** Tells whether this node can serve clients. Thread-safe. */
record Readiness(NodeBasics self, PeerParts peers, LevelGate levelGate, ShardClients clients) {

  /** See {@link ClusterMember#ready}. */
  boolean isReady() {
    return isReady(this::hasLeader);
  }

  /** See {@link ClusterMember#canServe}. */
  boolean canServe() {
    return isReady(group -> hasLeader(group) || hasFailedReplica(group));
  }

  private boolean hasLeader(int group) {
    return peers.leaders().leader(group) != null;
  }

  private boolean hasFailedReplica(int group) {
    return peers.members().replicas(group).stream()
        .anyMatch(node -> self.problems().hasFailed(node, group));
  }

  private boolean isReady(IntPredicate isSettled) {
    return self.lifecycle().announced().isDone()
        && self.catalog().membership().version() > 0
        && levelGate.isOpen()
        && peers.members().groupsInUse().keySet().stream()
            .allMatch(
                group ->
                    isSettled.test(group)
                        && (group == RaftGroup.CATALOG || clients.byShard().containsKey(group)));
  }
}
