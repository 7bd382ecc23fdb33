package io.quorate.raftqueue.simulation.liveness;

import static io.quorate.raftqueue.link.route.RouteChooser.DIRECT;

import io.quorate.raftqueue.link.route.RouteChooser;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A node's {@link RouteChooser}, with models of {@code Router} and {@code PeerLink} around it. */
final class Links {
  private static final int PING_MS = 400;
  private static final int TIMEOUT_MS = 2_500;
  private static final int DIRECT_AFTER_MS = 30_000;
  private static final int RECONNECT_MS = 100;
  private static final int RECONNECT_MAX_MS = 1_000;

  private final Cluster cluster;
  private final Node node;
  private final RouteChooser routes = new RouteChooser(DIRECT_AFTER_MS);
  private final Map<Integer, Peer> peers = new TreeMap<>();

  private static final class Peer {
    final List<Connection> onRoute = new ArrayList<>();
    int relay = DIRECT;
    boolean isKnockAnswered;
    Link link;
    @Nullable Link probe;
    @Nullable Connection votes;
  }

  Links(Node node) {
    this.cluster = node.cluster;
    this.node = node;
  }

  void start() {
    for (Node other : cluster.nodes) {
      if (other != node) {
        Peer peer = new Peer();
        peers.put(other.id, peer);
        routes.add(other.id, 0);
        peer.link = new Link(other, false);
      }
    }
    node.host.every(RouteChooser.TICK_MS, this::chooseRoutes);
  }

  boolean isUp(int other) {
    return other == node.id || link(other).isUp;
  }

  boolean relaysTo(int other) {
    return isUp(other) && peers.get(other).relay == DIRECT;
  }

  Link link(int other) {
    return peers.get(other).link;
  }

  /** Opens a connection that ends with the current route. */
  Connection connect(int to, Runnable onClosed) {
    Peer peer = peers.get(to);
    Connection connection = new Connection(cluster, node.id, peer.relay, to, onClosed);
    peer.onRoute.removeIf(old -> !old.isOpen());
    peer.onRoute.add(connection);
    return connection;
  }

  Connection votes(int to) {
    Peer peer = peers.get(to);
    if (peer.votes == null || !peer.votes.isOpen()) {
      peer.votes = connect(to, () -> {});
    }
    return peer.votes;
  }

  private Map<Integer, Integer> heardNodes() {
    Map<Integer, Integer> heard = new TreeMap<>();
    peers.forEach(
        (id, peer) -> {
          if (relaysTo(id) && cluster.mutation != Mutation.NO_RELAY) {
            heard.put(id, (int) (cluster.nowMs() - peer.link.heardMs));
          }
        });
    return heard;
  }

  private void chooseRoutes() {
    long nowMs = cluster.nowMs();
    peers.forEach(
        (id, peer) -> {
          if (peer.link.isUp) {
            routes.heard(id, peer.link.heardMs);
          }
          routes.reported(id, peer.link.askedMs, peer.link.silentMs);
          if (peer.probe != null && peer.probe.isUp) {
            routes.probeHeard(id, peer.probe.heardMs);
          }
          if (peer.isKnockAnswered) {
            peer.isKnockAnswered = false;
            routes.knockAnswered(id, nowMs);
          }
        });
    for (int id : routes.decide(nowMs)) {
      if (cluster.canTalk(node.id, id)) { // the kernels answer, also for a paused process
        cluster.time.after(2L * cluster.delayUs, () -> peers.get(id).isKnockAnswered = true);
      }
    }
    peers.forEach(this::follow);
  }

  private void follow(int id, Peer peer) {
    if (routes.relay(id) == peer.relay) {
      return;
    }
    peer.relay = routes.relay(id);
    cluster.trace(
        node.id, "reaches node " + id + (peer.relay == DIRECT ? "" : " through " + peer.relay));
    List.copyOf(peer.onRoute).forEach(Connection::close);
    peer.link.backoffMs = RECONNECT_MS;
    peer.link.open();
    if (peer.relay != DIRECT && peer.probe == null) {
      peer.probe = new Link(cluster.node(id), true);
    } else if (peer.relay == DIRECT && peer.probe != null) {
      peer.probe.isEnded = true;
      peer.probe.connection.close();
      peer.probe = null;
    }
  }

  /** This node's link to another one. */
  final class Link {
    private final Node other;
    private final boolean isProbe;
    private Connection connection;
    private boolean isUp;
    private boolean isEnded;
    private int backoffMs = RECONNECT_MS;
    private long heardMs;
    private long askedMs;
    private Map<Integer, Integer> silentMs = Map.of();

    private Link(Node other, boolean isProbe) {
      this.other = other;
      this.isProbe = isProbe;
      open();
      node.host.every(PING_MS, this::keepAlive);
    }

    /** Sends a request. The other node gets the way for its replies. */
    void send(long bytes, Consumer<Executor> received) {
      Connection current = connection;
      current.out.send(
          bytes,
          () ->
              received.accept(
                  reply ->
                      current.back.send(
                          0,
                          () -> {
                            heardMs = cluster.nowMs();
                            reply.run();
                          })));
    }

    void close() {
      connection.close();
    }

    private void open() {
      if (isEnded || (connection != null && connection.isOpen())) {
        return;
      }
      heardMs = cluster.nowMs();
      connection =
          isProbe
              ? new Connection(cluster, node.id, DIRECT, other.id, this::onClosed)
              : connect(other.id, this::onClosed);
      send(
          0,
          replies -> {
            replies.execute(
                () -> {
                  isUp = true;
                  backoffMs = RECONNECT_MS;
                });
            if (!isProbe) {
              other.onInboundOpened(node, replies);
            }
          });
    }

    private void onClosed() {
      silentMs = Map.of();
      boolean wasUp = isUp;
      isUp = false;
      if (wasUp && !isProbe) {
        node.onLinkClosed(other.id);
      }
      node.host.after(backoffMs, this::open);
      backoffMs = Math.min(2 * backoffMs, RECONNECT_MAX_MS);
    }

    private void keepAlive() {
      long sentMs = cluster.nowMs();
      if (sentMs - heardMs > TIMEOUT_MS) {
        connection.close();
      } else if (isUp) {
        Node.Ping ping = node.ping();
        send(
            0,
            replies -> {
              other.onPing(node.id, ping);
              Node.Ping pong = other.ping();
              Map<Integer, Integer> heard = other.links.heardNodes();
              replies.execute(
                  () -> {
                    askedMs = sentMs;
                    silentMs = heard;
                    node.onPing(other.id, pong);
                  });
            });
      }
    }
  }
}
