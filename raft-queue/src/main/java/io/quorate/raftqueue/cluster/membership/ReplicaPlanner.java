package io.quorate.raftqueue.cluster.membership;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.peer.DiskSpace;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides which nodes have the replicas of the shards. Each call returns the next single change, so
 * that a planner can stop and another one continue at any time. Pure functions.
 *
 * @param replication replicas of each shard, if there are as many nodes
 * @param shards number of shards; 0 for {@code shardsPerNode}
 * @param free nodes that can receive a replica now, with the bytes that they can store
 * @param sizes bytes of the messages of each shard; 0 for others
 * @param lost nodes that have been unreachable for so long that others get their replicas
 * @param fixed shards that cannot change now
 * @param shardsPerNode how many shards each node should lead
 */
public record ReplicaPlanner(
    int replication,
    int shards,
    Map<Integer, Long> free,
    Map<Integer, Long> sizes,
    Set<Integer> lost,
    Set<Integer> fixed,
    int shardsPerNode) {

  /** Bounds {@link #settle}: each replica moves a few times at most. */
  private static final int MAX_CHANGES = 10 * ClusterSettings.MAX_SHARDS;

  /** With one shard for each node, unless their number is given. */
  ReplicaPlanner(
      int replication,
      int shards,
      Map<Integer, Long> free,
      Map<Integer, Long> sizes,
      Set<Integer> lost,
      Set<Integer> fixed) {
    this(replication, shards, free, sizes, lost, fixed, 1);
  }

  static ReplicaPlanner of(
      ClusterConfig config,
      ClusterStatus status,
      DiskSpace diskSpace,
      Set<Integer> lost,
      int shardsPerNode) {
    return new ReplicaPlanner(
        config.settings().get(ClusterSettings.REPLICATION),
        config.settings().get(ClusterSettings.SHARDS),
        status.nodes().stream()
            .filter(node -> node.reachable() && node.alarms().isEmpty())
            .collect(Collectors.toMap(ClusterStatus.Node::id, node -> diskSpace.free(node.id()))),
        diskSpace.shards(),
        lost,
        Set.of(),
        shardsPerNode);
  }

  ReplicaPlanner withFixed(Set<Integer> others) {
    return new ReplicaPlanner(replication, shards, free, sizes, lost, others, shardsPerNode);
  }

  /** Returns the membership after all changes. */
  public Membership settle(Membership changed) {
    Membership current = changed;
    ReplicaPlanner planner = this;
    for (int i = 0; i < MAX_CHANGES; i++) {
      Membership next = planner.next(current);
      if (next == null) {
        break;
      }
      planner = planner.after(current, next);
      current = next;
    }
    return current;
  }

  /** The planner when a change is complete: the replicas that moved take space on other nodes. */
  private ReplicaPlanner after(Membership before, Membership now) {
    Map<Integer, Long> left = new HashMap<>(free);
    now.shards()
        .forEach(
            (shard, nodes) -> {
              long size = sizes.getOrDefault(shard, 0L);
              nodes.forEach(node -> left.computeIfPresent(node, (id, bytes) -> bytes - size));
              before
                  .shards()
                  .getOrDefault(shard, List.of())
                  .forEach(node -> left.computeIfPresent(node, (id, bytes) -> bytes + size));
            });
    return new ReplicaPlanner(replication, shards, left, sizes, lost, fixed, shardsPerNode);
  }

  private boolean canReceive(int node, int shard) {
    Long bytes = free.get(node);
    return bytes != null && bytes >= sizes.getOrDefault(shard, 0L);
  }

  /** The replicas and the preferred leaders of the nodes that can have any. */
  private record Load(Map<Integer, Integer> replicas, Map<Integer, Integer> leaders) {

    Comparator<Integer> fewest() {
      return Comparator.<Integer>comparingInt(node -> replicas.getOrDefault(node, 0))
          .thenComparing(Comparator.naturalOrder());
    }
  }

  /**
   * Returns the next change, or null if every shard is where it should be. In this order: replicas
   * leave nodes that are to have none, shards get missing replicas, further shards are founded, the
   * replicas of a shard are spread over the zones, the numbers of replicas are evened out, then
   * those of preferred leaders.
   */
  @Nullable Membership next(Membership current) {
    List<Integer> members = current.members();
    List<Integer> usable = members.stream().filter(node -> !lost.contains(node)).toList();
    if (usable.isEmpty()) {
      return null;
    }
    Load load = load(current, usable);
    Membership next = repair(current, members.size(), usable, load);
    if (next == null) {
      next = foundAll(current, members, usable);
    }
    if (next == null) {
      next = spreadOverZones(current, usable, load);
    }
    if (next == null) {
      next = even(current, usable, load);
    }
    return next == null ? spreadLeaders(current, usable, load) : next;
  }

  private static Load load(Membership current, List<Integer> usable) {
    Map<Integer, Integer> replicas = new HashMap<>();
    Map<Integer, Integer> leaders = new HashMap<>();
    usable.forEach(
        node -> {
          replicas.put(node, current.shardsOf(node).size());
          leaders.put(node, 0);
        });
    current.shards().values().forEach(nodes -> leaders.merge(nodes.get(0), 1, Integer::sum));
    return new Load(replicas, leaders);
  }

  private List<Integer> changeable(Membership current) {
    return current.shards().keySet().stream().filter(shard -> !fixed.contains(shard)).toList();
  }

  private static List<Integer> replicas(Membership current, int shard) {
    return new ArrayList<>(current.shards().getOrDefault(shard, List.of()));
  }

  private static String zone(Membership current, int node) {
    Membership.Node known = current.nodes().get(node);
    return known == null ? "" : known.zone();
  }

  private static int inZone(Membership current, Collection<Integer> replicas, int node) {
    String zone = zone(current, node);
    return (int) replicas.stream().filter(other -> zone(current, other).equals(zone)).count();
  }

  /** Grows with the number of replicas that may fail together. */
  private static int zoneCost(Membership current, Collection<Integer> replicas) {
    return replicas.stream().mapToInt(node -> inZone(current, replicas, node)).sum();
  }

  private @Nullable Membership repair(
      Membership current, int members, List<Integer> usable, Load load) {
    int wanted = Math.min(replication, members);
    for (int shard : changeable(current)) {
      List<Integer> before = replicas(current, shard);
      List<Integer> replicas = replicas(current, shard);
      replicas.retainAll(usable);
      while (replicas.size() < wanted) {
        Integer added =
            usable.stream()
                .filter(node -> !replicas.contains(node) && canReceive(node, shard))
                .min(
                    Comparator.<Integer>comparingInt(node -> inZone(current, replicas, node))
                        .thenComparing(load.fewest()))
                .orElse(null);
        if (added == null) {
          break;
        }
        replicas.add(added);
      }
      // Without a node for a replica, a shard keeps the one on a node that leaves or is lost.
      if (replicas.size() >= Math.min(wanted, before.size()) && !replicas.equals(before)) {
        return current.with(shard, replicas);
      }
    }
    return null;
  }

  /** Adds the missing shards in one change: they are empty, so nothing has to be copied. */
  private @Nullable Membership foundAll(
      Membership current, List<Integer> members, List<Integer> usable) {
    Membership all = null;
    Membership next = found(current, members, usable, load(current, usable));
    while (next != null) {
      all = next;
      next = found(all, members, usable, load(all, usable));
    }
    return all == null
        ? null
        : new Membership(
            current.version() + 1,
            all.level(),
            all.nodes(),
            all.shards(),
            all.founding(),
            all.clusterId());
  }

  /** Adds a shard for the node that leads fewest. */
  private @Nullable Membership found(
      Membership current, List<Integer> members, List<Integer> usable, Load load) {
    if (shards > 0
        || current.shards().size()
            >= Math.min(members.size() * shardsPerNode, ClusterSettings.MAX_SHARDS)) {
      return null;
    }
    List<Integer> replicas = new ArrayList<>();
    List<Integer> ready = usable.stream().filter(free::containsKey).toList();
    while (replicas.size() < Math.min(replication, members.size())) {
      ToIntFunction<Integer> first =
          replicas.isEmpty()
              ? node -> load.leaders.getOrDefault(node, 0)
              : node -> inZone(current, replicas, node);
      // With other partners for each of its shards, the load of a lost node spreads.
      ToIntFunction<Integer> shared =
          node -> replicas.isEmpty() ? 0 : sharedShards(current, replicas.get(0), node);
      Integer added =
          ready.stream()
              .filter(node -> !replicas.contains(node))
              .min(
                  Comparator.comparingInt(first)
                      .thenComparingInt(shared)
                      .thenComparing(load.fewest()))
              .orElse(null);
      if (added == null) {
        return null;
      }
      replicas.add(added);
    }
    // A node that has just joined may not be reachable yet. Its shard must not go to another.
    if (usable.stream().anyMatch(node -> difference(load.leaders, replicas.get(0), node) > 0)) {
      return null;
    }
    return current.withNew(
        current.shards().isEmpty() ? 0 : current.shards().lastKey() + 1, replicas);
  }

  /** The shards that one node is to lead, with a replica on another. */
  private static int sharedShards(Membership current, int leader, int other) {
    return (int)
        current.shards().values().stream()
            .filter(replicas -> replicas.get(0) == leader && replicas.contains(other))
            .count();
  }

  private @Nullable Membership spreadOverZones(
      Membership current, List<Integer> usable, Load load) {
    if (current.nodes().values().stream().allMatch(node -> node.zone().isEmpty())) {
      return null; // The search would try each node for each shard, and find nothing.
    }
    for (int shard : changeable(current)) {
      List<Integer> before = replicas(current, shard);
      Integer from =
          before.stream().max(Comparator.comparingInt(n -> inZone(current, before, n))).orElse(0);
      Membership next =
          usable.stream()
              .filter(node -> !before.contains(node) && canReceive(node, shard))
              .min(
                  Comparator.<Integer>comparingInt(node -> inZone(current, before, node))
                      .thenComparing(load.fewest()))
              .map(to -> replace(before, from, to))
              .filter(this::areAllWell)
              .filter(after -> zoneCost(current, after) < zoneCost(current, before))
              .map(after -> current.with(shard, after))
              .orElse(null);
      if (next != null) {
        return next;
      }
    }
    return null;
  }

  /**
   * A move that only improves the balance waits while a replica that stays is down or has an alarm.
   * For a moment the shard has one more voter, and its majority would need the new replica too.
   */
  private boolean areAllWell(List<Integer> replicas) {
    return free.keySet().containsAll(replicas);
  }

  private static List<Integer> replace(List<Integer> replicas, int from, int to) {
    return replicas.stream().map(node -> node == from ? to : node).toList();
  }

  /**
   * Moves a replica to the node with fewest of them, from the fullest node that has 2 more and can
   * give one.
   */
  private @Nullable Membership even(Membership current, List<Integer> usable, Load load) {
    Integer fewest = usable.stream().filter(free::containsKey).min(load.fewest()).orElse(null);
    if (fewest == null) {
      return null;
    }
    for (int from : usable.stream().sorted(load.fewest().reversed()).toList()) {
      if (difference(load.replicas, from, fewest) < 2) {
        break;
      }
      for (int shard : changeable(current)) {
        List<Integer> before = replicas(current, shard);
        List<Integer> after = replace(before, from, fewest);
        if (before.contains(from)
            && !before.contains(fewest)
            && canReceive(fewest, shard)
            && areAllWell(after)
            && zoneCost(current, after) <= zoneCost(current, before)) {
          return current.with(shard, after);
        }
      }
    }
    return null;
  }

  /** Makes another replica the preferred leader, if its node leads fewer shards by 2. */
  private @Nullable Membership spreadLeaders(Membership current, List<Integer> usable, Load load) {
    for (int shard : changeable(current)) {
      List<Integer> replicas = replicas(current, shard);
      Integer fewest =
          replicas.stream()
              .filter(usable::contains)
              .min(Comparator.comparing(load.leaders::get))
              .orElse(null);
      if (fewest != null && difference(load.leaders, replicas.get(0), fewest) >= 2) {
        replicas.remove(fewest);
        replicas.add(0, fewest);
        return current.with(shard, replicas);
      }
    }
    return null;
  }

  private static int difference(Map<Integer, Integer> counts, int more, int fewer) {
    return counts.getOrDefault(more, 0) - counts.getOrDefault(fewer, 0);
  }
}
