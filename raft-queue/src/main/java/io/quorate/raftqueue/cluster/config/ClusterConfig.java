package io.quorate.raftqueue.cluster.config;

import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.settings.Setting;
import io.quorate.raftqueue.settings.SettingValues;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A node and the cluster that it belongs to. All nodes have the same cluster, nodes, shards and
 * replication.
 *
 * @param cluster name of the cluster
 * @param nodeId number of this node, {@code >= 1}
 * @param nodes the nodes that found the cluster, this one included; this one alone if it joins
 * @param bindHost address that Raft and links listen on; empty for the host in {@code nodes}
 * @param dataDir directory of everything that this node stores
 */
public record ClusterConfig(
    String cluster,
    int nodeId,
    List<Node> nodes,
    String bindHost,
    Path dataDir,
    SettingValues settings) {

  /**
   * @param raftPort port of Raft and links
   */
  public record Node(int id, String host, int raftPort) {}

  public ClusterConfig {
    nodes = List.copyOf(nodes);
    if (nodes.stream().noneMatch(node -> node.id() == nodeId)) {
      throw new IllegalArgumentException("unknown node " + nodeId + ": expected one of " + nodes);
    }
    if (nodes.stream().map(Node::id).distinct().count() != nodes.size()) {
      throw new IllegalArgumentException("nodes: expected distinct numbers, got " + nodes);
    }
    int replication = settings.get(ClusterSettings.REPLICATION);
    if (replication < 1 || replication % 2 == 0) {
      throw new IllegalArgumentException("replication: expected an odd number, got " + replication);
    }
  }

  /** A configuration with the default settings. */
  public static ClusterConfig of(String cluster, int nodeId, List<Node> nodes, Path dataDir) {
    return new ClusterConfig(cluster, nodeId, nodes, "", dataDir, SettingValues.DEFAULTS);
  }

  public <T> ClusterConfig with(Setting<T> setting, T value) {
    return new ClusterConfig(
        cluster, nodeId, nodes, bindHost, dataDir, settings.with(setting, value));
  }

  /** This node. */
  public Node self() {
    return nodes.stream().filter(node -> node.id() == nodeId).findFirst().orElseThrow();
  }

  /** The directory with the Raft groups of this node. */
  public Path raftDirectory() {
    return raftDirectory(dataDir);
  }

  public static Path raftDirectory(Path dataDir) {
    return dataDir.resolve("raft");
  }

  /** The directory with the segment files of streams: {@code SHARD/STREAM/FIRST-OFFSET}. */
  public Path streamDirectory() {
    return dataDir.resolve("streams");
  }

  /** Whether this node joins a cluster that exists. Otherwise it founds one with the others. */
  public boolean joins() {
    return !settings.get(ClusterSettings.JOIN).isEmpty();
  }

  /**
   * The membership that counts until the catalog has one: that of a new cluster. A shard has {@code
   * replication} replicas. A node that joins knows other nodes, but no shards.
   */
  public Membership founders() {
    SortedMap<Integer, Membership.Node> founders = new TreeMap<>();
    for (Node node : nodes) {
      founders.put(
          node.id(),
          new Membership.Node(
              node.id(),
              node.host(),
              node.raftPort(),
              node.id() == nodeId ? settings.get(ClusterSettings.ZONE) : ""));
    }
    SortedMap<Integer, List<Integer>> shards = new TreeMap<>();
    if (!joins()) {
      List<Integer> ids = List.copyOf(founders.keySet());
      int replicas = Math.min(settings.get(ClusterSettings.REPLICATION), ids.size());
      int count = settings.get(ClusterSettings.SHARDS);
      for (int shard = 0; shard < (count == 0 ? ids.size() : count); shard++) {
        List<Integer> members = new ArrayList<>(replicas);
        for (int i = 0; i < replicas; i++) {
          members.add(ids.get((shard + i) % ids.size()));
        }
        shards.put(shard, members);
      }
    }
    return new Membership(0, Membership.NONE.level(), founders, shards, Set.of(), "");
  }
}
