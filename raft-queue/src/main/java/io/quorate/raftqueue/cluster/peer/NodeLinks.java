package io.quorate.raftqueue.cluster.peer;

import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.LeaderNotice;
import io.quorate.raftqueue.link.InboundLink;
import io.quorate.raftqueue.link.PeerLink;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The links between this node and the others. Announces on them which groups this node leads.
 * Thread-safe.
 */
public final class NodeLinks {

  private final int node;
  private final LeaderDirectory leaders;
  private final Map<Integer, PeerLink> peers = new ConcurrentHashMap<>();
  private final Set<InboundLink> inbound = ConcurrentHashMap.newKeySet();

  /** Epochs of the groups that this node leads. */
  private final Map<Integer, Long> led = new ConcurrentHashMap<>();

  public NodeLinks(int node, LeaderDirectory leaders) {
    this.node = node;
    this.leaders = leaders;
  }

  // ---- links of this node

  public void addPeer(PeerLink link) {
    peers.put(link.node(), link);
  }

  /** Closes the link to a node that was removed. */
  public void removePeer(int other) {
    PeerLink link = peers.remove(other);
    if (link != null) {
      link.close();
      leaders.removeNode(other);
    }
  }

  /** The link to another node; null for this node. */
  public @Nullable PeerLink peer(int other) {
    return peers.get(other);
  }

  public Collection<PeerLink> peers() {
    return Collections.unmodifiableCollection(peers.values());
  }

  /** Whether messages can be sent to a node; true for this node. */
  public boolean isReachable(int other) {
    PeerLink link = peers.get(other);
    return other == node || (link != null && link.isUp());
  }

  // ---- links of other nodes

  public void addInbound(InboundLink link) {
    inbound.add(link);
    led.forEach((group, epoch) -> link.send(notice(group, epoch, true)));
  }

  public void removeInbound(InboundLink link) {
    inbound.remove(link);
  }

  /** Whether another node has a link to this one. */
  public boolean isConnected(int other) {
    return inbound.stream().anyMatch(link -> link.node() == other);
  }

  /** Sends a message to a node on its link to this one, if it has one. */
  public void tell(int other, FromNode message) {
    inbound.stream().filter(link -> link.node() == other).forEach(link -> link.send(message));
  }

  /** Nodes whose frontends are connected to this node, itself included. */
  public Set<Integer> connectedFrontends() {
    Set<Integer> nodes = new HashSet<>();
    nodes.add(node);
    inbound.forEach(link -> nodes.add(link.node()));
    return nodes;
  }

  /** Bytes that wait to be sent, on links in both directions. */
  public long queuedBytes() {
    return peers.values().stream().mapToLong(PeerLink::queuedBytes).sum()
        + inbound.stream().mapToLong(InboundLink::queuedBytes).sum();
  }

  // ---- leadership

  /** The groups that this node leads. */
  public Set<Integer> ledGroups() {
    return Collections.unmodifiableSet(led.keySet());
  }

  /** Announces that this node leads a group. */
  public void announceLeading(int group, long epoch) {
    led.put(group, epoch);
    leaders.setLeader(group, node, epoch);
    broadcast(notice(group, epoch, true));
  }

  /** Announces that this node no longer leads a group. */
  public void announceNotLeading(int group, long epoch) {
    led.remove(group);
    leaders.removeLeader(group, node, epoch);
    broadcast(notice(group, epoch, false));
  }

  private void broadcast(FromNode message) {
    inbound.forEach(link -> link.send(message));
  }

  private static FromNode notice(int group, long epoch, boolean leads) {
    return FromNode.newBuilder()
        .setLeader(LeaderNotice.newBuilder().setGroup(group).setEpoch(epoch).setLeads(leads))
        .build();
  }
}
