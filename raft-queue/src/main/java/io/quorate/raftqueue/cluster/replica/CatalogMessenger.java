package io.quorate.raftqueue.cluster.replica;

import io.quorate.link.v1.CatalogApplied;
import io.quorate.link.v1.CatalogRequest;
import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.ToNode;
import io.quorate.raftqueue.catalog.replica.CatalogReplica;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import io.quorate.raftqueue.link.InboundLink;
import io.quorate.raftqueue.link.PeerLink;
import io.quorate.raftqueue.raft.RaftGroup;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Connects this node's {@link CatalogReplica} with the leader of the catalog: sends it changes, and
 * the index of the last entry that this node has applied. Thread-safe.
 */
public final class CatalogMessenger implements LeaderDirectory.Listener {

  private final int node;
  private final LeaderDirectory leaders;
  private final NodeLinks links;
  private final CatalogReplica catalog;
  private final Executor background;
  private volatile long appliedIndex = -1;

  public CatalogMessenger(
      int node,
      LeaderDirectory leaders,
      NodeLinks links,
      CatalogReplica catalog,
      Executor background) {
    this.node = node;
    this.leaders = leaders;
    this.links = links;
    this.catalog = catalog;
    this.background = background;
  }

  @Override
  public void leaderChanged(int group, LeaderDirectory.@Nullable Leader leader) {
    if (group == RaftGroup.CATALOG && leader != null) {
      reportApplied();
      catalog.resendRequests();
      catalog.lease().onNewLeader();
    }
  }

  /** Sends a request of this node to the leader; drops it if no leader is known. */
  public void sendRequest(CatalogRequest request) {
    LeaderDirectory.Leader leader = leaders.leader(RaftGroup.CATALOG);
    if (leader == null) {
      return;
    }
    if (leader.node() == node) {
      background.execute(() -> catalog.handleRequest(request, catalog::handleReply));
      return;
    }
    PeerLink link = links.peer(leader.node());
    if (link != null) {
      link.send(ToNode.newBuilder().setCatalogChange(request).build());
    }
  }

  /** Handles a request of another node. */
  public void onRequest(InboundLink link, CatalogRequest request) {
    catalog.handleRequest(
        request, reply -> link.send(FromNode.newBuilder().setCatalogChange(reply).build()));
  }

  /** This node has applied the entries of the catalog up to an index. */
  public void onApplied(long index) {
    appliedIndex = index;
    reportApplied();
  }

  /** Reports the applied index to the leader, unless that is this node. */
  public void reportApplied() {
    LeaderDirectory.Leader leader = leaders.leader(RaftGroup.CATALOG);
    PeerLink link = leader == null ? null : links.peer(leader.node());
    if (link != null) {
      link.send(
          ToNode.newBuilder()
              .setCatalogApplied(CatalogApplied.newBuilder().setIndex(appliedIndex))
              .build());
    }
  }
}
