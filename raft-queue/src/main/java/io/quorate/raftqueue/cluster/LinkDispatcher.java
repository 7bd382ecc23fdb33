package io.quorate.raftqueue.cluster;

import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.JoinReply;
import io.quorate.link.v1.JoinRequest;
import io.quorate.link.v1.LeaderNotice;
import io.quorate.link.v1.Ping;
import io.quorate.link.v1.Removed;
import io.quorate.link.v1.ToNode;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.cluster.membership.MembershipTask;
import io.quorate.raftqueue.cluster.membership.NodeAdmission;
import io.quorate.raftqueue.cluster.recovery.RecoveryOrders;
import io.quorate.raftqueue.limits.NodeAlarms;
import io.quorate.raftqueue.link.InboundLink;
import io.quorate.raftqueue.link.LinkGuard;
import io.quorate.raftqueue.link.LinkListener;
import io.quorate.raftqueue.link.PeerLink;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.shard.ShardReplica;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes each event and message of a link to the part of this node that handles it. */
record LinkDispatcher(
    NodeBasics self,
    PeerParts peers,
    CatalogParts catalog,
    NodeNetwork network,
    ShardParts shards,
    RecoveryOrders recoveryOrders,
    MembershipTask membership,
    NodeAdmission admission,
    Pings pings)
    implements LinkListener {
  private static final Logger LOG = LoggerFactory.getLogger(LinkDispatcher.class);

  @Override
  public void inboundOpened(InboundLink link) {
    if (self.losses().isLost(link.node()) || isRemoved(link.node())) {
      link.send(FromNode.newBuilder().setRemoved(Removed.getDefaultInstance()).build());
      return;
    }
    peers.links().addInbound(link);
  }

  @Override
  public void inboundHasRoom(InboundLink link) {
    shards.replicas().forEach(ShardReplica::wake);
  }

  @Override
  public void inboundClosed(InboundLink link) {
    network.raft().wakeGroups();
    peers.links().removeInbound(link);
    shards.requests().onClosed(link);
    shards.replicas().forEach(replica -> replica.routeClosed(link));
    if (!peers.links().isConnected(link.node())) {
      self.flowControl().setAlarms(link.node(), NodeAlarms.NONE);
    }
    catalog.propagation().onReachabilityChanged();
  }

  @Override
  public void received(InboundLink link, ToNode message) {
    // It may have deliveries from before the recovery. A late node learns by its query that it is.
    if (self.losses().isRefused(link.node()) && !message.hasRecoveryQuery()) {
      return;
    }
    switch (message.getKindCase()) {
      case TO_SHARD -> {
        ShardReplica replica = shards.replicas().get(message.getToShard().getShard());
        if (replica != null) {
          replica.receive(message.getToShard(), link);
        }
      }
      case CATALOG_CHANGE -> catalog.messenger().onRequest(link, message.getCatalogChange());
      case CATALOG_APPLIED ->
          catalog.propagation().setApplied(link.node(), message.getCatalogApplied().getIndex());
      case LOCATION -> membership.setLocation(link.node(), message.getLocation());
      case QUARANTINE -> shards.quarantine().onRequest(link, message.getQuarantine());
      case BLOCKS_QUERY -> shards.streams().onRequest(link, message.getBlocksQuery());
      case COPY -> shards.copies().onRequest(link, message.getCopy());
      case COPY_READ -> shards.copies().onRequest(link, message.getCopyRead());
      case CONTENTS_QUERY -> shards.copies().onRequest(link, message.getContentsQuery());
      case ERASURE -> shards.eraser().onRequest(link, message.getErasure());
      case USAGE_QUERY -> link.send(peers.usage().reply(message.getUsageQuery()));
      case RECOVERY_QUERY ->
          recoveryOrders
              .answer(link.node(), message.getRecoveryQuery())
              .thenAccept(
                  answer ->
                      answer.ifPresent(
                          reply -> link.send(FromNode.newBuilder().setRecovery(reply).build())))
              .exceptionally(
                  failure -> {
                    LOG.warn(
                        "cannot report the replicas to node {}: {}",
                        link.node(),
                        RefusedException.cause(failure).toString());
                    return null;
                  });
      case REPLICA_QUERY,
          TRANSFER,
          MESSAGES_QUERY,
          SNAPSHOT,
          SNAPSHOT_READ,
          SNAPSHOT_RELEASE,
          ADMIN ->
          shards.requests().onRequest(link, message);
      case HELLO, PING, KIND_NOT_SET -> {}
    }
  }

  @Override
  public CompletableFuture<JoinReply> join(JoinRequest request) {
    return admission.join(request);
  }

  @Override
  public void outboundOpened(PeerLink link) {
    network.raft().reachable(link.node(), true);
    link.send(ToNode.newBuilder().setLocation(MembershipTask.location(self.config())).build());
    catalog.messenger().reportApplied();
  }

  @Override
  public void outboundClosed(PeerLink link) {
    network.raft().reachable(link.node(), false);
    peers.rpc().onClosed(link.node());
    peers.standings().forget(link.node());
    network.founding().forget(link.node());
    peers.leaders().removeNode(link.node());
    self.flowControl().setAlarms(link.node(), NodeAlarms.NONE);
  }

  @Override
  public void received(PeerLink link, FromNode message) {
    switch (message.getKindCase()) {
      case FROM_SHARD -> {
        ShardClient client = shards.clients().byShard().get(message.getFromShard().getShard());
        if (client != null) {
          client.receive(message.getFromShard());
        }
      }
      case LEADER -> {
        LeaderNotice notice = message.getLeader();
        if (notice.getLeads()) {
          peers.leaders().setLeader(notice.getGroup(), link.node(), notice.getEpoch());
        } else {
          peers.leaders().removeLeader(notice.getGroup(), link.node(), notice.getEpoch());
        }
      }
      case REMOVED -> self.onRemoved();
      case CATALOG_CHANGE -> catalog.replica().handleReply(message.getCatalogChange());
      case REPLICA,
          TRANSFER,
          MESSAGES,
          RECOVERY,
          SNAPSHOT,
          SNAPSHOT_DATA,
          ADMIN,
          QUARANTINE,
          BLOCKS,
          COPY,
          CONTENTS,
          ERASURE,
          USAGE ->
          peers.rpc().onReply(message);
      case HELLO, PONG, KIND_NOT_SET -> {}
    }
  }

  @Override
  public int level() {
    return self.level().current();
  }

  @Override
  public LinkGuard guard() {
    return network.identity().guard();
  }

  @Override
  public String clusterId() {
    return peers.members().current().clusterId();
  }

  @Override
  public void releaseRefused(ReleaseException reason) {
    self.lifecycle().fail(reason);
  }

  @Override
  public Ping ping() {
    return pings.next();
  }

  @Override
  public void pinged(int node, Ping ping) {
    pings.read(node, ping);
  }

  @Override
  public void clockRead(int node, long clockMs, long ageNanos) {
    self.clock().observe(node, clockMs, ageNanos);
  }

  /**
   * Whether a node was removed, and the catalog does not count it any more. It may have been away
   * and not know that.
   */
  private boolean isRemoved(int node) {
    Membership.Node known = self.catalog().membership().nodes().get(node);
    RaftGroup group = self.groups().get(RaftGroup.CATALOG);
    List<Integer> voters = group == null ? List.of() : group.status().members();
    return known != null
        && known.state() == Membership.State.REMOVED
        && !voters.isEmpty() // else they are changing, and may need that node
        && !voters.contains(node);
  }
}
