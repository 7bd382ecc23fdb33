package io.quorate.raftqueue.cluster;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.catalog.replica.CatalogReplica;
import io.quorate.raftqueue.catalog.replica.PropagationTracker;
import io.quorate.raftqueue.catalog.replica.ReadBarrier;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.replica.CatalogMessenger;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.shard.ShardSettings;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A node's replica of the catalog, and the parts that wait for the catalog. */
record CatalogParts(
    CatalogReplica replica,
    CatalogMessenger messenger,
    PropagationTracker propagation,
    ReadBarrier readBarrier,
    LevelGate levelGate) {

  static CatalogParts create(
      NodeBasics self,
      PeerParts peers,
      Supplier<CatalogReplica.Callbacks> events,
      Supplier<ClusterStatus> status) {
    LevelGate levelGate =
        new LevelGate(self.id(), peers.members()::current, () -> status.get().nodes());
    self.problems().add(levelGate);
    PropagationTracker propagation =
        new PropagationTracker(
            () -> followers(peers, status.get()),
            self.background(),
            self.config().settings().millis(ClusterSettings.CATALOG_TIMEOUT));
    CatalogReplica replica =
        new CatalogReplica(
            self.catalog(),
            self.id(),
            self.incarnation(),
            events,
            propagation,
            self.background(),
            self.config().settings().get(ShardSettings.SNAPSHOT_BYTES));
    return new CatalogParts(
        replica,
        new CatalogMessenger(self.id(), peers.leaders(), peers.links(), replica, self.background()),
        propagation,
        new ReadBarrier(self.groups(), self.background(), self.lifecycle()::isClosed),
        levelGate);
  }

  /** The nodes for which the reply to a change of the catalog waits. */
  private static Set<Integer> followers(PeerParts peers, ClusterStatus status) {
    Set<Integer> nodes = peers.links().connectedFrontends();
    nodes.removeIf(
        node -> peers.members().isStandby(node) || status.isSittingOut(node, RaftGroup.CATALOG));
    return nodes;
  }

  void onLeaderChanged(int group, LeaderDirectory.@Nullable Leader leader) {
    messenger.leaderChanged(group, leader);
    if (leader != null) {
      readBarrier.onNewLeader(group);
    }
  }
}
