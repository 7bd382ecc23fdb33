package io.quorate.raftqueue.cluster;

import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.membership.Founding;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import io.quorate.raftqueue.cluster.replica.LocalGroups;
import io.quorate.raftqueue.limits.LimitSettings;
import io.quorate.raftqueue.link.LinkIdentity;
import io.quorate.raftqueue.link.LinkListener;
import io.quorate.raftqueue.link.LinkServer;
import io.quorate.raftqueue.link.PeerLink;
import io.quorate.raftqueue.link.Router;
import io.quorate.raftqueue.link.route.Relay;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.ratis.RatisNode;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** The port of a node, which Raft and the links share, and its connections to other nodes. */
final class NodeNetwork {
  private final NodeBasics self;
  private final NodeLinks links;
  private final Supplier<LinkListener> events;
  private final LinkIdentity greeting;
  private final NodeIdentity identity;
  private final LinkServer linkServer;
  private final Router router;
  private final RatisNode raft;
  private final Founding founding;

  NodeNetwork(NodeBasics self, PeerParts peers, Supplier<LinkListener> events) throws IOException {
    ClusterConfig config = self.config();
    this.self = self;
    this.links = peers.links();
    this.events = events;
    this.greeting = new LinkIdentity(config.cluster(), self.id(), self.incarnation());
    this.identity = new NodeIdentity(self, peers.members(), links, () -> founding().isWaiting());
    this.linkServer = new LinkServer(greeting, events, config.settings());
    this.router =
        new Router(
            self.id(),
            links::peers,
            (node, route) -> raft().setRoute(node, route),
            config.settings());
    this.raft =
        RatisNode.create(
            LocalGroups.ratisConfig(config, peers.members(), self.key())
                .withGuard(identity.guard()),
            List.of(linkServer.service()),
            Map.of(LinkServer.MAGIC, linkServer::accept, Relay.MAGIC, router.relay()::accept));
    raft.refuse(self.losses().refused());
    raft.reserveDiskSpace(() -> config.settings().get(LimitSettings.DISK_FREE_LIMIT));
    this.founding =
        new Founding(
            self.id(),
            config.nodes().stream().map(ClusterConfig.Node::id).toList(),
            !config.joins()
                && peers.members().current().version() == 0
                && !raft.isStored(RaftGroup.CATALOG));
    self.problems().add(router);
    self.problems().add(founding);
  }

  /** Connects to a member at its present address, or forgets it if it is removed. */
  void follow(Membership.Node node) {
    if (node.state() == Membership.State.REMOVED) {
      links.removePeer(node.id());
      self.clock().remove(node.id());
    } else {
      connect(node.id(), node.host(), node.raftPort());
    }
  }

  /** Connects to a node, unless this node is connected to that address. */
  void connect(int node, String host, int port) {
    PeerLink existing = links.peer(node);
    if (node == self.id()
        || self.losses().isRefused(node)
        || (existing != null && existing.address().equals(host + ":" + port))) {
      return;
    }
    links.removePeer(node);
    raft.addPeer(node, host, port);
    PeerLink link =
        new PeerLink(
            node, host, port, self.key(), greeting, events.get(), self.config().settings());
    links.addPeer(link);
    link.start();
    router.start();
  }

  NodeIdentity identity() {
    return identity;
  }

  LinkServer linkServer() {
    return linkServer;
  }

  Router router() {
    return router;
  }

  RatisNode raft() {
    return raft;
  }

  Founding founding() {
    return founding;
  }
}
