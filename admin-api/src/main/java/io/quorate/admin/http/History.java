package io.quorate.admin.http;

import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.NodeReports;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.ClusterStatus.Group;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Samples of the last day, for rates and charts: of the cluster, and of the queues with the most
 * traffic. Each node keeps them for the whole cluster, in memory: the history of a queue outlives
 * its leader. Thread-safe.
 */
final class History {

  private static final long TIMEOUT_MS = 3_000;

  /** A queue that has not changed for so long can lose its history to one that has traffic. */
  private static final long IDLE_SECONDS = 60;

  private static final int MIN_QUEUES_PER_SHARD = 20;

  private final Broker broker;
  private final ClusterStatus status;
  private final NodeReports reports;
  private final int maxQueues;

  private final Series cluster = new Series();

  /** Messages since this node began to count, by name; and what each node had counted last. */
  private final Map<String, Long> sums = new HashMap<>();

  private final Map<Integer, Map<String, Long>> counts = new HashMap<>();

  /** By id, the one that has been idle the longest first. */
  private final Map<Long, QueueHistory> queues = new LinkedHashMap<>();

  /**
   * @param maxQueues with a history
   */
  History(Broker broker, ClusterStatus status, NodeReports reports, int maxQueues) {
    this.broker = broker;
    this.status = status;
    this.reports = reports;
    this.maxQueues = maxQueues;
  }

  /** Of the cluster, by the names of {@code queue_totals} and {@code message_stats}. */
  Series cluster() {
    return cluster;
  }

  /** Of a queue, by the names that RabbitMQ's API has for a queue; null without a history. */
  synchronized @Nullable Series queue(QueueRef queue) {
    QueueHistory history = queues.get(queue.id());
    return history == null ? null : history.series;
  }

  // ---- samples

  /** Called once in each {@link Series#STEP}. */
  void sample() {
    long second = System.currentTimeMillis() / 1000;
    long step = second - second % Series.STEP;
    int share = queuesPerShard();
    reports
        .all(NodeReports.MESSAGES, new Gathering(TIMEOUT_MS))
        .thenAcceptBoth(
            busiest(shard -> shard >= 0 ? share : maxQueues),
            (messages, shards) -> add(step, messages, shards));
  }

  /**
   * Twice a shard's share of the histories. Every node asks every shard, so the whole number would
   * make the work of an idle node grow with the cluster. Unreplicated queues have no share: they
   * are where their clients are.
   */
  private int queuesPerShard() {
    long shards = Math.max(1, status.groups().stream().filter(group -> group.id() >= 0).count());
    return (int) Math.min(maxQueues, Math.max(MIN_QUEUES_PER_SHARD, 2L * maxQueues / shards));
  }

  /**
   * As {@link Broker#busiest}, of all shards that reply in time: to ask for the figures of 100,000
   * queues takes long.
   */
  CompletableFuture<Map<Integer, Map<Long, QueueStats>>> busiest(int count) {
    return busiest(shard -> count);
  }

  private CompletableFuture<Map<Integer, Map<Long, QueueStats>>> busiest(IntUnaryOperator count) {
    Map<Integer, Map<Long, QueueStats>> shards = new ConcurrentHashMap<>();
    List<CompletableFuture<?>> replies = new ArrayList<>();
    for (int shard : shards(status)) {
      replies.add(
          broker
              .busiest(shard, count.applyAsInt(shard))
              .copy()
              .orTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS)
              .handle((found, failure) -> found == null ? null : shards.put(shard, found)));
    }
    return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> shards);
  }

  /** Those with replicas, and those in the memory of a node that is reachable. */
  static List<Integer> shards(ClusterStatus status) {
    List<Integer> shards = new ArrayList<>();
    status.groups().stream().map(Group::id).filter(id -> id >= 0).forEach(shards::add);
    status.nodes().stream()
        .filter(ClusterStatus.Node::reachable)
        .forEach(node -> shards.add(QueueRef.localShard(node.id())));
    return shards;
  }

  private synchronized void add(
      long second,
      Map<Integer, Map<String, Long>> messages,
      Map<Integer, Map<Long, QueueStats>> shards) {
    shards.forEach(
        (shard, found) ->
            found.forEach(
                (id, stats) -> {
                  if (id != 0) {
                    add(second, id, stats);
                  }
                }));
    for (long id : List.copyOf(queues.keySet())) {
      QueueDefinition queue = broker.catalog().queue(id);
      if (queue == null) {
        queues.remove(id);
      } else if (!shards.containsKey(queue.ref().shard())) {
        Objects.requireNonNull(queues.get(id)).series.add(second, Map.of());
      }
    }
    Map<Integer, QueueStats> ofShards = new HashMap<>();
    shards.forEach((shard, found) -> ofShards.put(shard, found.getOrDefault(0L, QueueStats.EMPTY)));
    Map<String, Long> figures = new HashMap<>(count(messages));
    totals(broker.catalog(), ofShards)
        .ifPresent(
            all -> {
              figures.putAll(lengths(all.ready(), all.unacked(), all.messages()));
              figures.put(QueueTotals.BACKLOG, QueueTotals.of(all).backlog().total());
            });
    cluster.add(second, figures);
  }

  /** The sum of the shards that have replied; empty if another one has queues. */
  static Optional<QueueStats> totals(Catalog catalog, Map<Integer, QueueStats> ofShards) {
    return catalog.countQueues(shard -> !ofShards.containsKey(shard)) > 0
        ? Optional.empty()
        : Optional.of(QueueStats.totals(List.copyOf(ofShards.values())));
  }

  private static Map<String, Long> lengths(long ready, long unacked, long all) {
    return Map.of("messages_ready", ready, "messages_unacknowledged", unacked, "messages", all);
  }

  /**
   * Adds what each node has counted since its last reply. The sums are unknown while a node is too
   * slow to reply. One that is unreachable drops out of them, or a node that is down for a day
   * would hide the traffic of the others; what it counts meanwhile would be a spike at its return.
   */
  private Map<String, Long> count(Map<Integer, Map<String, Long>> messages) {
    counts.keySet().removeIf(node -> !messages.containsKey(node) && !status.isReachable(node));
    boolean isFirst = sums.isEmpty();
    messages.forEach(
        (node, now) -> {
          Map<String, Long> known = counts.put(node, now);
          Map<String, Long> last = known != null ? known : isFirst ? Map.<String, Long>of() : now;
          now.forEach(
              (name, count) ->
                  sums.merge(name, increase(last.getOrDefault(name, 0L), count), Long::sum));
        });
    return messages.keySet().containsAll(counts.keySet()) ? sums : Map.of();
  }

  /** Of a total that begins again with 0 when a node starts, or begins to lead. */
  private static long increase(long before, long now) {
    return now < before ? now : now - before;
  }

  private void add(long second, long id, QueueStats stats) {
    QueueHistory history = queues.get(id);
    if (history == null) {
      if (queues.size() >= maxQueues && !removeIdle(second, stats)) {
        return;
      }
      history = new QueueHistory();
      queues.put(id, history);
    }
    if (history.add(second, stats)) {
      queues.remove(id);
      queues.put(id, history); // behind those that are idle
    }
  }

  /** Makes room for a queue with traffic. */
  private boolean removeIdle(long second, QueueStats busier) {
    Iterator<QueueHistory> idlest = queues.values().iterator();
    if (busier.published().perSecond() + busier.acked().perSecond() == 0
        || !idlest.hasNext()
        || second - idlest.next().changedAt < IDLE_SECONDS) {
      return false;
    }
    idlest.remove();
    return true;
  }

  private static final class QueueHistory {
    final Series series = new Series();
    private QueueStats last = QueueStats.EMPTY;
    private Map<String, Long> lastFigures = Map.of();
    private long published;
    private long delivered;
    private long acked;
    private long changedAt;

    /** Whether something has changed. */
    boolean add(long second, QueueStats stats) {
      published += increase(last.published().total(), stats.published().total());
      delivered += increase(last.delivered().total(), stats.delivered().total());
      acked += increase(last.ackedByClients().total(), stats.ackedByClients().total());
      Map<String, Long> figures =
          new HashMap<>(lengths(stats.ready(), stats.unacked(), stats.messages()));
      figures.putAll(Map.of("publish", published, "deliver_get", delivered, "ack", acked));
      series.add(second, figures);
      boolean hasChanged = !figures.equals(lastFigures);
      last = stats;
      lastFigures = figures;
      changedAt = hasChanged ? second : changedAt;
      return hasChanged;
    }
  }
}
