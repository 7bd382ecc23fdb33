package io.quorate.raftqueue.link.route;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Decides through which node this node reaches each other node (decision 0071). Pure: the owner
 * passes in what it observes, with the time in milliseconds of a monotonic clock. Not thread-safe.
 *
 * <pre>
 *   direct --silent, a witness hears it, and knocks stay unanswered--> relayed
 *   relayed --the direct route has worked for a while, or is needed, or nothing works--> direct
 * </pre>
 *
 * A <em>witness</em> is a node that this node reaches directly, and that has just heard the silent
 * node directly. So a node that is dead or frozen changes no route. A <em>knock</em> is an attempt
 * to open a TCP connection. The kernel answers it, so a node that is only busy changes no route.
 */
public final class RouteChooser {

  /** In place of the number of a relay. */
  public static final int DIRECT = 0;

  /** How often the owner calls {@link #decide}. */
  public static final int TICK_MS = 200;

  /** Silence after which this node knocks. A link has a ping every 400 ms. */
  public static final int DOUBT_MS = 600;

  /** Unanswered knocks, one in each tick, that show a cut. One lost packet must not. */
  static final int KNOCKS = 3;

  /** What a node has heard reaches this node after up to two pings and their round trips. */
  static final int WITNESS_MS = 1_500;

  /**
   * Silence after which a route is given up although nothing shows a cut: a proxy answers knocks,
   * and some paths lose large packets only. The first TLS handshake of a busy node is shorter.
   */
  static final int MUTE_MS = 8_000;

  /** Silence after which a relayed route that has no alternative is given up. */
  static final int HOPELESS_MS = 3_000;

  /** Silence after which a relayed route, or the probe of a direct one, does not work. */
  static final int SILENT_MS = 1_200;

  private static final long NEVER = Long.MIN_VALUE / 2;

  private static final class Peer {
    int relay = DIRECT;

    /** When the node was last heard on its route, or got that route. */
    long heardMs;

    /** When it has last heard other nodes directly, at the earliest. */
    final Map<Integer, Long> reports = new TreeMap<>();

    // While the route is direct.
    long witnessedSinceMs = NEVER;
    long knockAnsweredMs = NEVER;
    long firstKnockMs;
    int knocks;

    /** Relays that were tried in a row without a word of the node. */
    int silentRelays;

    // While the route is relayed.
    long probeHeardMs = NEVER;
    long probeWorksSinceMs;
  }

  private final long directAfterMs;
  private final Map<Integer, Peer> peers = new TreeMap<>();

  /**
   * @param directAfterMs how long a direct route must work before it replaces a working relay
   */
  public RouteChooser(long directAfterMs) {
    this.directAfterMs = directAfterMs;
  }

  /** Adds a node, or starts again with one that has a new address. Its route is direct. */
  public void add(int node, long nowMs) {
    Peer peer = new Peer();
    peer.heardMs = nowMs;
    peers.put(node, peer);
  }

  public void remove(int node) {
    peers.remove(node);
    peers.values().stream()
        .filter(peer -> peer.relay == node)
        .forEach(peer -> change(peer, DIRECT, peer.heardMs));
  }

  /** Returns the node through which another is reached, or {@link #DIRECT}. */
  public int relay(int node) {
    return peer(node).relay;
  }

  /** A node has sent something on its current route. */
  public void heard(int node, long atMs) {
    Peer peer = peer(node);
    if (atMs > peer.heardMs) {
      peer.heardMs = atMs;
      peer.silentRelays = 0;
    }
  }

  /** A relayed node has sent something on the probe, a second link that is direct. */
  public void probeHeard(int node, long atMs) {
    Peer peer = peer(node);
    if (atMs - peer.probeHeardMs > SILENT_MS) {
      peer.probeWorksSinceMs = atMs;
    }
    peer.probeHeardMs = Math.max(peer.probeHeardMs, atMs);
  }

  /**
   * A node has answered a ping.
   *
   * @param askedMs when the ping was sent
   * @param silentMs for each node to which it would relay, how long ago it has heard that node
   */
  public void reported(int node, long askedMs, Map<Integer, Integer> silentMs) {
    Map<Integer, Long> reports = peer(node).reports;
    reports.clear();
    silentMs.forEach((other, silent) -> reports.put(other, askedMs - silent));
  }

  public void knockAnswered(int node, long nowMs) {
    peer(node).knockAnsweredMs = nowMs;
  }

  /**
   * Changes the routes; see {@link #relay}.
   *
   * @return the nodes at which the owner must knock now
   */
  public List<Integer> decide(long nowMs) {
    List<Integer> knockAt = new ArrayList<>();
    peers.forEach(
        (node, peer) -> {
          if (peer.relay != DIRECT) {
            decideRelayed(node, peer, nowMs);
          } else if (decideDirect(node, peer, nowMs)) {
            knockAt.add(node);
          }
        });
    return knockAt;
  }

  /** Returns whether to knock. */
  private boolean decideDirect(int node, Peer peer, long nowMs) {
    int witness =
        nowMs - peer.heardMs < DOUBT_MS ? DIRECT : findWitness(node, nowMs - WITNESS_MS, DIRECT);
    if (witness == DIRECT) {
      peer.witnessedSinceMs = NEVER;
      peer.knocks = 0;
      return false;
    }
    if (peer.witnessedSinceMs < peer.heardMs) { // another silence than the last time
      peer.witnessedSinceMs = nowMs;
      peer.knocks = 0;
    }
    if (nowMs - peer.witnessedSinceMs >= MUTE_MS && isHeard(witness, nowMs)) {
      change(peer, witness, nowMs);
      return false;
    }
    if (peer.knocks > 0 && peer.knockAnsweredMs >= peer.firstKnockMs) {
      peer.knocks = 0;
    }
    if (nowMs - peer.knockAnsweredMs < DOUBT_MS) {
      return false;
    }
    if (peer.knocks >= KNOCKS) {
      // What was heard before the first knock may have been the last words of the node, and what
      // was heard after the last knock may be its first words after an outage.
      int lateWitness = findWitness(node, Math.max(peer.firstKnockMs, nowMs - WITNESS_MS), DIRECT);
      if (lateWitness != DIRECT && !isWitness(lateWitness, node, nowMs - TICK_MS + 1)) {
        change(peer, lateWitness, nowMs);
        return false;
      }
    }
    if (peer.knocks++ == 0) {
      peer.firstKnockMs = nowMs;
    }
    return true;
  }

  private void decideRelayed(int node, Peer peer, long nowMs) {
    long silentMs = nowMs - peer.heardMs;
    if (nowMs - peer.probeHeardMs <= SILENT_MS
        && (peer.probeHeardMs - peer.probeWorksSinceMs >= directAfterMs
            || peer.probeHeardMs - peer.heardMs > SILENT_MS
            || isOnlyWayToAnother(peer, nowMs))) {
      change(peer, DIRECT, nowMs);
    } else if (silentMs > relayedSilenceMs(peer)) {
      // A witness must have heard more than this node has: the node itself may be silent.
      long sinceMs = Math.max(peer.heardMs + DOUBT_MS, nowMs - WITNESS_MS);
      boolean relayHears = isWitness(peer.relay, node, sinceMs);
      int other = findWitness(node, sinceMs, peer.relay);
      if (other != DIRECT && (!relayHears || silentMs >= MUTE_MS)) {
        change(peer, other, nowMs);
      } else if (!relayHears && silentMs >= HOPELESS_MS) {
        change(peer, DIRECT, nowMs);
      }
    }
  }

  /**
   * On a long round trip, a connection through a relay takes longer to open than {@link
   * #SILENT_MS}. Each further route gets twice the time, or two relays would take turns for ever.
   */
  private static long relayedSilenceMs(Peer peer) {
    return Math.min(MUTE_MS, (long) (SILENT_MS * Math.pow(2, Math.max(0, peer.silentRelays - 1))));
  }

  /** A relay needs a direct route itself, so this one cannot wait for it. */
  private boolean isOnlyWayToAnother(Peer relayed, long nowMs) {
    return peers.entrySet().stream()
        .anyMatch(
            other ->
                relayed.reports.getOrDefault(other.getKey(), NEVER)
                        >= Math.max(other.getValue().heardMs + DOUBT_MS, nowMs - WITNESS_MS)
                    && findWitness(other.getKey(), nowMs - WITNESS_MS, DIRECT) == DIRECT);
  }

  private boolean isHeard(int node, long nowMs) {
    return nowMs - peer(node).heardMs < DOUBT_MS;
  }

  /** Returns the first witness after the node in the ring of numbers, which spreads the load. */
  private int findWitness(int node, long sinceMs, int except) {
    int first = DIRECT;
    for (int other : peers.keySet()) {
      if (other != except && isWitness(other, node, sinceMs)) {
        if (other > node) {
          return other;
        }
        first = first == DIRECT ? other : first;
      }
    }
    return first;
  }

  private boolean isWitness(int other, int node, long sinceMs) {
    Peer witness = peer(other);
    return other != node
        && witness.relay == DIRECT
        && witness.reports.getOrDefault(node, NEVER) >= sinceMs;
  }

  private static void change(Peer peer, int relay, long nowMs) {
    if (relay == DIRECT) {
      peer.probeHeardMs = NEVER;
    }
    peer.silentRelays = relay == DIRECT ? 0 : peer.silentRelays + 1;
    peer.relay = relay;
    peer.heardMs = nowMs;
    peer.knocks = 0;
    peer.witnessedSinceMs = NEVER;
  }

  private Peer peer(int node) {
    Peer peer = peers.get(node);
    if (peer == null) {
      throw new IllegalArgumentException(
          "unknown node: expected one of " + peers.keySet() + ", got " + node);
    }
    return peer;
  }
}
