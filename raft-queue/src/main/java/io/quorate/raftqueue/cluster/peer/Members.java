package io.quorate.raftqueue.cluster.peer;

import com.google.protobuf.TextFormat;
import io.quorate.log.v1.StoredMembership;
import io.quorate.raftqueue.api.cluster.ClusterId;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.catalog.CatalogCodec;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The nodes of the cluster and their replicas: as the catalog has them. Before this node knows the
 * catalog: as it had them when this node last ran, or as the configuration names them. Thread-safe.
 */
public final class Members {

  /** The last membership that this node knew, for its next start. */
  private static final String FILE = "membership";

  private final Path dataDir;
  private final Membership founders;
  private final LocalCatalog catalog;

  /** What the file has. */
  private volatile Membership stored;

  /**
   * @throws IOException if the file of the last membership cannot be read
   */
  public Members(ClusterConfig config, LocalCatalog catalog) throws IOException {
    this.dataDir = config.dataDir();
    this.founders = config.founders();
    this.catalog = catalog;
    this.stored = read(dataDir);
  }

  /** A Raft group as logs and errors name it. */
  public static String groupName(int group) {
    return group == RaftGroup.CATALOG ? "catalog" : "shard " + group;
  }

  /** Returns the last membership that a data directory has; version 0 if it has none. */
  public static Membership read(Path dataDir) throws IOException {
    Path file = dataDir.resolve(FILE);
    return Files.exists(file)
        ? CatalogCodec.decode(TextFormat.parse(Files.readString(file), StoredMembership.class))
        : Membership.NONE;
  }

  /** Returns whether a node became a member by joining, whatever its settings say now. */
  public static boolean hasJoined(ClusterConfig config) throws IOException {
    Membership.Node self = read(config.dataDir()).nodes().get(config.nodeId());
    return self != null && !self.directory().isEmpty();
  }

  /** Returns the number for a node that joins. Those of {@code cluster.nodes} are kept free. */
  public int nextNumber() {
    return Math.max(current().nodes().lastKey(), founders.nodes().lastKey()) + 1;
  }

  /** Writes the file of the last membership, durably. */
  public static void write(Path dataDir, Membership membership) throws IOException {
    DurableFiles.write(
        dataDir.resolve(FILE), TextFormat.printer().printToString(CatalogCodec.encode(membership)));
  }

  /** Keeps the current membership for the next start. One thread at a time. */
  public void store() throws IOException {
    Membership current = current();
    if (current.version() > stored.version()) {
      write(dataDir, current);
      stored = current;
    }
  }

  public Membership current() {
    Membership known = catalog.membership();
    Membership latest = known.version() >= stored.version() ? known : stored;
    return latest.version() == 0 ? founders : latest;
  }

  /** The first membership of a new cluster, with the highest level of this release. */
  public Membership founders() {
    return new Membership(
        1,
        Release.THIS.maxLevel(),
        founders.nodes(),
        founders.shards(),
        founders.shards().keySet(),
        ClusterId.random());
  }

  /**
   * As {@link Membership#groups}, without the shards that are being added to a cluster. No queue is
   * placed there yet, so it is no fault that they have no leader.
   */
  public Map<Integer, List<Integer>> groupsInUse() {
    Membership current = current();
    Map<Integer, List<Integer>> groups = current.groups();
    if (!current.founding().containsAll(current.shards().keySet())) {
      current.founding().stream()
          .filter(shard -> catalog.countQueues(id -> id == shard) == 0)
          .forEach(groups::remove);
    }
    return groups;
  }

  public boolean isStandby(int node) {
    Membership.Node known = current().nodes().get(node);
    return known != null && known.state() == Membership.State.STANDBY;
  }

  public boolean isRemoved(int node) {
    Membership.Node known = current().nodes().get(node);
    return known != null && known.state() == Membership.State.REMOVED;
  }

  /** The nodes that should have a replica of a group; none if the group is unknown. */
  public List<Integer> replicas(int group) {
    return current().groups().getOrDefault(group, List.of());
  }
}
