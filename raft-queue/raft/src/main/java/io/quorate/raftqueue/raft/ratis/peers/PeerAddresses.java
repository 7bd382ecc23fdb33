package io.quorate.raftqueue.raft.ratis.peers;

import io.quorate.raftqueue.link.route.Route;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * Where the nodes listen now. The addresses in Raft's configurations are those of the time when a
 * node became a member: Ratis cannot change them. Thread-safe.
 */
public final class PeerAddresses {

  private final Map<RaftPeerId, RaftPeer> peers = new ConcurrentHashMap<>();
  private final Map<RaftPeerId, Route> routes = new ConcurrentHashMap<>();

  /** Adds a node or changes its address. */
  public void put(int node, String host, int port) {
    RaftPeerId id = PeerIds.peerId(node);
    peers.put(id, RaftPeer.newBuilder().setId(id).setAddress(host + ":" + port).build());
    setRoute(node, Route.direct(host, port));
  }

  /** Changes the way to a node, and closes the connections on the earlier one. */
  public synchronized void setRoute(int node, Route route) {
    RaftPeerId id = PeerIds.peerId(node);
    Route earlier = routes.get(id);
    if (earlier == null || !earlier.isSameAs(route)) {
      routes.put(id, route);
      if (earlier != null) {
        earlier.abandon();
      }
    }
  }

  /** Closes all connections to other nodes. Their users open new ones. */
  public synchronized void reconnect() {
    List<Route> earlier = List.copyOf(routes.values());
    routes.replaceAll((id, route) -> route.renewed());
    earlier.forEach(Route::abandon);
  }

  public boolean has(RaftPeerId peer) {
    return routes.containsKey(peer);
  }

  private RaftPeer get(RaftPeerId peer) {
    return Objects.requireNonNull(peers.get(peer), () -> peer + " has no address, see addPeer");
  }

  /** Returns the way for a new connection, which must be attached to it. */
  public Route route(RaftPeerId peer) {
    return Objects.requireNonNull(routes.get(peer), () -> peer + " has no address, see addPeer");
  }

  /** Returns all nodes, for a configuration of a group. */
  public List<RaftPeer> all() {
    return List.copyOf(peers.values());
  }

  /** Returns nodes for a configuration of a group. */
  public List<RaftPeer> members(List<Integer> nodes) {
    return nodes.stream().map(node -> get(PeerIds.peerId(node))).toList();
  }
}
