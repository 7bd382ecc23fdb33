package io.quorate.chaos.workload;

import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.AdminApi.AdminException;
import io.quorate.chaos.cluster.AdminApi.QueueStatus;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.Daemons;
import io.quorate.chaos.cluster.NodeMetrics.Replica;
import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.EventType;
import io.quorate.chaos.history.HistoryWriter;
import io.quorate.chaos.history.Kind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Shows that queues are empty on all replicas. First it waits until their leaders say so. Then it
 * makes each replica of each shard the leader once and asks its node. An answer counts if the
 * replica led in the same term before and after it: leaderships also move without a fault.
 */
public final class DrainProof {

  /** For one replica: a transfer may time out once and be tried again. */
  private static final Duration REPLICA_LIMIT = Duration.ofSeconds(40);

  /** Longer than it takes to notice a connection that is gone, by heartbeats of five seconds. */
  private static final Duration STUCK_AFTER = Duration.ofSeconds(12);

  private static final Duration PAUSE = Duration.ofMillis(200);

  private static final String NAME = "drain";

  private final Cluster cluster;
  private final HistoryWriter history;
  private final Set<String> queues;

  /** What the leaders said last, and since when it has been the same. */
  private Map<String, QueueStatus> last = Map.of();

  private long lastChange = System.nanoTime();

  public DrainProof(Cluster cluster, HistoryWriter history, Collection<String> queues) {
    this.cluster = cluster;
    this.history = history;
    this.queues = new TreeSet<>(queues);
  }

  /**
   * Lets consumers empty the queues and records what each replica has then, or what is left after
   * {@code limit}. Half way the consumers close their channels and open new ones, so that messages
   * come back which the broker counts as theirs although they do not have them.
   */
  public void drain(List<? extends Client> consumers, Duration limit) {
    consumers.forEach(Client::finish);
    if (!awaitEmpty(consumers, limit.dividedBy(2))) {
      history.record(Event.phase("reopened"));
      consumers.forEach(Client::reconnect);
      awaitEmpty(consumers, limit.dividedBy(2));
    }
    if (areEmpty(last)) {
      Map<Integer, Set<String>> shards = new TreeMap<>();
      last.forEach(
          (name, queue) ->
              shards.computeIfAbsent(queue.shard(), shard -> new TreeSet<>()).add(name));
      askReplicas(shards);
    } else {
      queues.forEach(queue -> recordLeft(queue, last.get(queue)));
    }
  }

  /** Waits until the leaders say so and all replicas have applied the same entries. */
  private boolean awaitEmpty(List<? extends Client> consumers, Duration limit) {
    long deadline = System.nanoTime() + limit.toNanos();
    do {
      try {
        Map<String, QueueStatus> now = AdminApi.askAny(cluster, cluster.nodes(), this::queuesOf);
        if (!now.equals(last) || !consumers.stream().allMatch(Client::isIdle)) {
          lastChange = System.nanoTime();
        }
        last = now;
        if (areEmpty(now) && replicasAgree(now.values())) {
          return true;
        }
      } catch (AdminException e) {
        lastChange = System.nanoTime();
      }
      Await.pause(PAUSE);
    } while (System.nanoTime() < deadline);
    recordStuck();
    return false;
  }

  private boolean replicasAgree(Collection<QueueStatus> of) throws AdminException {
    for (int shard : of.stream().map(QueueStatus::shard).distinct().toList()) {
      if (!cluster.replicas().agree(shard)) {
        return false;
      }
    }
    return true;
  }

  /** Those whose leader has answered. */
  private Map<String, QueueStatus> queuesOf(AdminApi node) throws AdminException {
    return node.queues().stream()
        .filter(queue -> queues.contains(queue.name()) && queue.ready() >= 0)
        .collect(Collectors.toMap(QueueStatus::name, queue -> queue));
  }

  private boolean areEmpty(Map<String, QueueStatus> now) {
    return now.size() == queues.size() && now.values().stream().allMatch(QueueStatus::isEmpty);
  }

  /** Messages that stay although all consumers are connected and hold none. */
  private void recordStuck() {
    Duration unchanged = Duration.ofNanos(System.nanoTime() - lastChange);
    String left =
        last.values().stream()
            .filter(queue -> !queue.isEmpty())
            .map(QueueStatus::toString)
            .collect(Collectors.joining("; "));
    if (!left.isEmpty() && unchanged.compareTo(STUCK_AFTER) >= 0) {
      history.record(Event.phase("stuck").on(left + "; for " + unchanged.toSeconds() + " s"));
    }
  }

  private void recordLeft(String queue, @Nullable QueueStatus status) {
    if (status != null && status.ready() + status.unacked() > 0) {
      record(status, status.leader(), "replicas differ");
    } else {
      recordDoubt(queue, cluster.nodes().get(0), "not shown: other queues are not empty");
    }
  }

  /** The shards side by side, because a transfer mostly waits. */
  private void askReplicas(Map<Integer, Set<String>> shards) {
    Executor threads = task -> Daemons.thread(task, NAME).start();
    List<CompletableFuture<Void>> asked = new ArrayList<>();
    shards.forEach(
        (shard, names) ->
            asked.add(CompletableFuture.runAsync(() -> askReplicas(shard, names), threads)));
    asked.forEach(CompletableFuture::join);
  }

  private void askReplicas(int shard, Set<String> names) {
    List<Integer> nodes;
    try {
      nodes = cluster.replicas().nodesOf(shard);
    } catch (AdminException e) {
      names.forEach(name -> recordDoubt(name, 0, "its replicas are unknown: " + e.getMessage()));
      return;
    }
    for (int node : nodes) {
      names.forEach(name -> history.record(Event.phase("replica").on(name).by(NAME, node, 0)));
      askReplica(shard, node, names);
    }
  }

  private void askReplica(int shard, int node, Set<String> names) {
    AdminApi api = cluster.admin(node);
    long deadline = System.nanoTime() + REPLICA_LIMIT.toNanos();
    String doubt;
    do {
      try {
        api.transferLeader(shard, node);
        Replica before = cluster.metrics(node).replicas().get("" + shard);
        Map<String, QueueStatus> answers = queuesOf(api);
        Replica after = cluster.metrics(node).replicas().get("" + shard);
        if (hasLed(node, before, after)
            && cluster.replicas().agree(shard)
            && answers.keySet().containsAll(names)) {
          names.forEach(name -> record(answers.get(name), node, "replicas agree"));
          return;
        }
        doubt = "it did not lead all the while: before " + before + ", after " + after;
      } catch (AdminException e) {
        doubt = "it could not be made the leader: " + e.getMessage();
      }
      Await.pause(PAUSE);
    } while (System.nanoTime() < deadline);
    for (String name : names) {
      recordDoubt(name, node, doubt);
    }
  }

  /** In one term without a break. */
  private static boolean hasLed(int node, @Nullable Replica before, @Nullable Replica after) {
    return before != null
        && after != null
        && before.leader() == node
        && after.leader() == node
        && before.term() == after.term();
  }

  /** Checkers know the texts of {@code detail}. */
  private void record(@Nullable QueueStatus queue, int node, String detail) {
    if (queue != null) {
      history.record(
          answer(EventType.OK, queue.name(), node)
              .count(queue.ready())
              .tag(queue.unacked())
              .detail(detail));
    }
  }

  private void recordDoubt(String queue, int node, String doubt) {
    history.record(answer(EventType.INFO, queue, node).detail(doubt));
  }

  private Event answer(EventType type, String queue, int node) {
    return Event.of(type, Kind.DRAIN, history.nextOperation()).by(NAME, node, 0).on(queue);
  }
}
