package io.quorate.raftqueue.raft.ratis.peers;

import io.quorate.raftqueue.raft.RequestGuard;
import io.quorate.raftqueue.tls.ClusterKey;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Configuration of a node's Raft server.
 *
 * @param cluster name of the cluster. It is part of the identity of each group, so replicas of
 *     different clusters never accept each other
 * @param clusterId supplies the {@link io.quorate.raftqueue.api.cluster.ClusterId} for each
 *     request; empty while this node knows none
 * @param node number of this node
 * @param bindHost address on which the Raft port listens; empty for the host of this node's peer
 * @param peers the nodes that are known at the start, including this one
 * @param dataDirectory contains a directory for each group; created if it does not exist
 * @param key of the nodes of the cluster; null sends everything unencrypted, to and from everyone
 */
public record RatisConfig(
    String cluster,
    Supplier<String> clusterId,
    int node,
    String bindHost,
    List<Peer> peers,
    Path dataDirectory,
    @Nullable ClusterKey key,
    Limits limits,
    RequestGuard guard) {

  public RatisConfig {
    peers = List.copyOf(peers);
    Peer self = find(peers, node);
    if (bindHost.isEmpty()) {
      bindHost = self.host();
    }
  }

  /** Creates a configuration that admits every process of the other nodes. */
  public RatisConfig(
      String cluster,
      Supplier<String> clusterId,
      int node,
      String bindHost,
      List<Peer> peers,
      Path dataDirectory,
      @Nullable ClusterKey key,
      Limits limits) {
    this(cluster, clusterId, node, bindHost, peers, dataDirectory, key, limits, RequestGuard.NONE);
  }

  public RatisConfig withGuard(RequestGuard other) {
    return new RatisConfig(
        cluster, clusterId, node, bindHost, peers, dataDirectory, key, limits, other);
  }

  private static Peer find(List<Peer> peers, int node) {
    return peers.stream()
        .filter(peer -> peer.node() == node)
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "unknown node " + node + ": expected one of " + peers));
  }

  /** Returns where this node listens. */
  public Peer self() {
    return find(peers, node);
  }

  /**
   * A node of the cluster.
   *
   * @param port port of Raft and the links
   */
  public record Peer(int node, String host, int port) {}

  /**
   * Timeouts and sizes.
   *
   * @param electionTimeoutMinMs minimum election timeout in milliseconds, at least 50. The
   *     heartbeat interval is half of it
   * @param electionTimeoutMaxMs maximum election timeout in milliseconds, greater than the minimum.
   *     A leader steps down when it has not reached a majority for twice this time
   * @param appendBytesInFlight unacknowledged bytes, for each follower and group, at which a leader
   *     stops sending entries
   * @param snapshotRate maximum bytes of a snapshot per second that a leader sends to a follower
   * @param segmentBytes size of a log segment file. Purging deletes whole segments
   */
  public record Limits(
      int electionTimeoutMinMs,
      int electionTimeoutMaxMs,
      int appendBytesInFlight,
      int snapshotRate,
      int segmentBytes) {

    private static final int DEFAULT_SEGMENT_BYTES = 16 << 20;

    public Limits {
      if (electionTimeoutMinMs < 50 || electionTimeoutMaxMs <= electionTimeoutMinMs) {
        throw new IllegalArgumentException(
            "invalid election timeouts: expected 50 <= minimum < maximum, got "
                + electionTimeoutMinMs
                + " and "
                + electionTimeoutMaxMs);
      }
    }

    /** Creates limits with log segments of 16 MiB. */
    public Limits(
        int electionTimeoutMinMs,
        int electionTimeoutMaxMs,
        int appendBytesInFlight,
        int snapshotRate) {
      this(
          electionTimeoutMinMs,
          electionTimeoutMaxMs,
          appendBytesInFlight,
          snapshotRate,
          DEFAULT_SEGMENT_BYTES);
    }
  }
}
