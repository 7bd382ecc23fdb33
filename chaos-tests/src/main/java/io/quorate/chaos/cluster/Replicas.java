package io.quorate.chaos.cluster;

import io.quorate.chaos.cluster.AdminApi.AdminException;
import io.quorate.chaos.cluster.AdminApi.Shard;
import io.quorate.chaos.cluster.NodeMetrics.Replica;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

/** What the nodes of a cluster say about their replicas. Each call asks them anew. */
public record Replicas(Cluster cluster) {

  /** The cluster looks every second whether there is something to change. */
  private static final Duration REST = Duration.ofSeconds(4);

  /** Of the catalog. */
  private static final int MAX_VOTERS = 5;

  /** What the nodes that answer say of their replicas of a shard, by node. */
  public Map<Integer, Replica> of(int shard) {
    Map<Integer, Replica> replicas = new TreeMap<>();
    for (int node : cluster.nodes()) {
      Replica replica = cluster.metrics(node).replicas().get("" + shard);
      if (replica != null) {
        replicas.put(node, replica);
      }
    }
    return replicas;
  }

  /** Waits for the answer of one node, whose first page of metrics can take over a second. */
  public Replica at(int node, int shard) {
    Map<String, Replica> said = new TreeMap<>();
    Await.until(
        "node " + node + " describes shard " + shard,
        Duration.ofMinutes(1),
        () -> {
          said.putAll(cluster.metrics(node).replicas());
          return !said.isEmpty();
        });
    return Objects.requireNonNull(said.get("" + shard), "no replica on node " + node);
  }

  /** The nodes that should have a replica of a shard. */
  public List<Integer> nodesOf(int shard) throws AdminException {
    return shards().stream()
        .filter(each -> each.id() == shard)
        .findFirst()
        .orElseThrow()
        .replicas();
  }

  /** The groups that should have a replica on a node, as metrics name them. */
  public Set<String> groupsOf(int node) throws AdminException {
    return shards().stream()
        .filter(shard -> shard.id() < 0 || shard.replicas().contains(node))
        .map(shard -> shard.id() < 0 ? "catalog" : "" + shard.id())
        .collect(Collectors.toSet());
  }

  /** Whether all replicas of a shard answer, and have applied the same log entries. */
  public boolean agree(int shard) throws AdminException {
    Map<Integer, Replica> replicas = of(shard);
    List<Long> applied =
        nodesOf(shard).stream()
            .map(node -> replicas.containsKey(node) ? replicas.get(node).applied() : -1L)
            .distinct()
            .toList();
    return applied.size() == 1 && applied.get(0) >= 0;
  }

  /**
   * Waits until the members of each group are those that the cluster has planned, on all of these
   * nodes, and no further change is planned for some seconds.
   */
  public void awaitRest(Duration limit) {
    AtomicReference<List<Shard>> last = new AtomicReference<>(List.of());
    AtomicLong since = new AtomicLong(System.nanoTime());
    Await.until(
        "the members of all groups are as planned",
        limit,
        () -> {
          List<Shard> now = shards();
          List<Integer> voters = now.get(0).replicas();
          boolean settled =
              now.stream().allMatch(Shard::isSettled)
                  && cluster.nodes().containsAll(voters)
                  && voters.size() == Math.min(MAX_VOTERS, cluster.nodes().size());
          if (!settled || !now.equals(last.getAndSet(now))) {
            since.set(System.nanoTime());
          }
          return System.nanoTime() - since.get() > REST.toNanos();
        },
        () -> shards().toString());
  }

  /** Makes a node the leader of a shard, and asks again while the cluster refuses. */
  public void makeLeader(int shard, int node, Duration limit) {
    Await.until(
        "node " + node + " leads shard " + shard,
        limit,
        () -> {
          cluster.admin(node).transferLeader(shard, node);
          return true;
        },
        () -> shards().toString());
  }

  private List<Shard> shards() throws AdminException {
    return AdminApi.askAny(cluster, cluster.nodes(), AdminApi::shards);
  }
}
