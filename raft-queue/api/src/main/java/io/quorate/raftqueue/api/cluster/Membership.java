package io.quorate.raftqueue.api.cluster;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The nodes of a cluster, and the nodes that should have a replica of each shard. The catalog has
 * the current version. Raft's own configuration of a group follows it step by step. Immutable.
 *
 * @param version rises by one with each change; 0 in a cluster whose catalog has none yet
 * @param level the feature level: what each node can read, see {@link Release}. It never falls
 * @param nodes all nodes that the cluster ever had, by number
 * @param shards the nodes of each shard, by number; the first one is its preferred leader
 * @param founding shards that their nodes found together: they are not known to have a leader yet
 * @param clusterId see {@link ClusterId}; empty below level 2. Only a restored backup gets a new
 *     one
 */
public record Membership(
    long version,
    int level,
    SortedMap<Integer, Node> nodes,
    SortedMap<Integer, List<Integer>> shards,
    Set<Integer> founding,
    String clusterId) {

  public static final Membership NONE =
      new Membership(0, Release.THIS.minLevel(), new TreeMap<>(), new TreeMap<>(), Set.of(), "");

  /** From level 2 on, further nodes follow the catalog without a vote. */
  public static final int MAX_VOTERS = 5;

  private static final int CATALOG = -1;

  /** What a node is to do. */
  public enum State {
    /** Has replicas, leads shards and serves clients. */
    ACTIVE,
    /** Keeps its replicas and leads nothing, so that it can be stopped. */
    DRAINING,
    /** Gives its replicas to other nodes. */
    LEAVING,
    /** Has no replica and must not take part any more. Its number is not given again. */
    REMOVED,
    /** Has a copy of every group, but no vote, no leadership and no clients. From level 2 on. */
    STANDBY,
    /** As {@link #DRAINING}, until a new server takes its place. From level 4 on. */
    REPLACING,
    /** A new server has its number, and leads nothing until it has the data. From level 4 on. */
    FILLING;

    /** Whether the node should get no new clients, and its consumers no new messages. */
    public boolean isAboutToStop() {
      return this == DRAINING || this == LEAVING || this == REPLACING;
    }
  }

  /**
   * @param host where the other nodes reach it
   * @param raftPort port of Raft and links
   * @param zone nodes of one zone may fail together; empty if it has none
   * @param directory random id of the data directory of a node that joined; empty for a founder
   * @param isListener whether it follows the catalog without a vote. From level 2 on
   */
  public record Node(
      int id,
      String host,
      int raftPort,
      String zone,
      String directory,
      State state,
      boolean isListener) {

    /** A node that votes in the catalog, unless it is a standby. */
    public Node(int id, String host, int raftPort, String zone, String directory, State state) {
      this(id, host, raftPort, zone, directory, state, false);
    }

    /** A founder. */
    public Node(int id, String host, int raftPort, String zone) {
      this(id, host, raftPort, zone, "", State.ACTIVE);
    }

    public Node withState(State changed) {
      return new Node(id, host, raftPort, zone, directory, changed, isListener);
    }

    public Node withVote(boolean hasVote) {
      return new Node(id, host, raftPort, zone, directory, state, !hasVote);
    }

    /** The same node in another place. */
    public Node at(String newHost, int newPort, String newZone) {
      return new Node(id, newHost, newPort, newZone, directory, state, isListener);
    }

    /** As clients and tools of RabbitMQ see it. */
    public String name() {
      return String.format(Locale.ROOT, "quorate-%d@%s", id, host);
    }

    /** Whether it should have replicas. */
    public boolean isMember() {
      return switch (state) {
        case ACTIVE, DRAINING, REPLACING, FILLING -> true;
        case LEAVING, REMOVED, STANDBY -> false;
      };
    }
  }

  public Membership {
    nodes = new TreeMap<>(nodes);
    shards = new TreeMap<>(shards);
    shards.replaceAll((shard, replicas) -> List.copyOf(replicas));
    founding = Set.copyOf(founding);
  }

  /** The next version, with a node added or changed. */
  public Membership with(Node node) {
    SortedMap<Integer, Node> changed = new TreeMap<>(nodes);
    changed.put(node.id(), node);
    return new Membership(version + 1, level, changed, shards, founding, clusterId);
  }

  /** The next version, in which a node leaves and a new one takes its place. */
  public Membership withSuccessor(Node leaving, Node successor) {
    SortedMap<Integer, Node> changed = new TreeMap<>(nodes);
    changed.put(successor.id(), successor);
    changed.put(leaving.id(), leaving.withState(State.LEAVING));
    return new Membership(version + 1, level, changed, shards, founding, clusterId);
  }

  /** The next version, with other replicas of a shard. */
  public Membership with(int shard, List<Integer> replicas) {
    SortedMap<Integer, List<Integer>> changed = new TreeMap<>(shards);
    changed.put(shard, replicas);
    return new Membership(version + 1, level, nodes, changed, founding, clusterId);
  }

  /** The next version, with a new shard. */
  public Membership withNew(int shard, List<Integer> replicas) {
    Set<Integer> more = new HashSet<>(founding);
    more.add(shard);
    Membership next = with(shard, replicas);
    return new Membership(next.version, level, nodes, next.shards, more, clusterId);
  }

  /** The next version, in which all shards have a leader. */
  public Membership founded() {
    return new Membership(version + 1, level, nodes, shards, Set.of(), clusterId);
  }

  /** The next version, in which these nodes vote in the catalog and the others listen. */
  public Membership withVoters(Collection<Integer> voters) {
    SortedMap<Integer, Node> changed = new TreeMap<>(nodes);
    changed.replaceAll(
        (id, node) ->
            node.state() == State.STANDBY || node.state() == State.REMOVED
                ? node
                : node.withVote(voters.contains(id)));
    return new Membership(version + 1, level, changed, shards, founding, clusterId);
  }

  /** Whether the cluster is founded, and has a level at which this release serves no clients. */
  public boolean isLevelTooLow() {
    return version > 0 && level < Release.LOWEST_SERVED_LEVEL;
  }

  /** The next version, with a higher level. */
  public Membership withLevel(int higher) {
    return new Membership(version + 1, higher, nodes, shards, founding, clusterId);
  }

  /** The next version, with an id for a cluster that had none. */
  public Membership withClusterId(String id) {
    return new Membership(version + 1, level, nodes, shards, founding, id);
  }

  /** The nodes that should have replicas, by number. */
  public List<Integer> members() {
    return nodes.values().stream().filter(Node::isMember).map(Node::id).toList();
  }

  /** The standby nodes, by number. */
  public List<Integer> standbys() {
    return nodes.values().stream()
        .filter(node -> node.state() == State.STANDBY)
        .map(Node::id)
        .toList();
  }

  /** The nodes that take part, also those that leave and the standby nodes. */
  public List<Node> present() {
    return nodes.values().stream().filter(node -> node.state() != State.REMOVED).toList();
  }

  /** The nodes that should vote in the catalog, by number. */
  public List<Integer> voters() {
    return withCatalog(false);
  }

  /** The nodes that should follow the catalog without a vote. Without the {@link #standbys}. */
  public List<Integer> listeners() {
    return withCatalog(true);
  }

  /** Those that leave have the catalog too, so that they know when they may stop. */
  private List<Integer> withCatalog(boolean isListener) {
    return present().stream()
        .filter(node -> node.state() != State.STANDBY && node.isListener() == isListener)
        .map(Node::id)
        .toList();
  }

  /** The nodes that should vote in each group, the catalog ({@code -1}) first. */
  public Map<Integer, List<Integer>> groups() {
    Map<Integer, List<Integer>> groups = new LinkedHashMap<>();
    groups.put(CATALOG, voters());
    groups.putAll(shards);
    return groups;
  }

  /** The shards with a replica on a node. */
  public List<Integer> shardsOf(int node) {
    List<Integer> found = new ArrayList<>();
    shards.forEach(
        (shard, replicas) -> {
          if (replicas.contains(node)) {
            found.add(shard);
          }
        });
    return found;
  }
}
