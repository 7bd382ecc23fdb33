package io.quorate.raftqueue.cluster.balance;

import io.quorate.link.v1.Ping;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.admin.Upgrade;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueMove;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.catalog.replica.CatalogReplica;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.replica.ShardReplicas;
import io.quorate.raftqueue.raft.RaftGroup;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * At the leader of the catalog: measures, lets the {@link QueuePlanner} plan, and starts its moves,
 * one for each node at a time. Nothing of this is stored: the next leader measures anew.
 *
 * <p>{@link #tick} is for one thread at a time; the other methods are thread-safe.
 */
public final class QueueBalancer {

  private static final Logger LOG = LoggerFactory.getLogger(QueueBalancer.class);

  /** The others are left to the operator. */
  private static final int MAX_UNDER_WAY = QueueMove.MAX_UNDER_WAY / 2;

  /** Begins the reason of each move, so that the next leader of the catalog knows it too. */
  private static final String REASON = "balancing, since ";

  /** After so many, a move is cancelled: its queue grows too fast, or the target has no room. */
  private static final int MAX_INTERVALS = 20;

  private final long intervalNanos;
  private final ClusterStatus status;
  private final LeaderDirectory leaders;
  private final LocalCatalog catalog;
  private final CatalogReplica changes;
  private final BooleanSupplier areReplicasAtRest;
  private final CostReports reports;
  private final QueuePlanner planner;

  /** The moves of the last plan that have not begun. */
  private final List<Move> planned = new ArrayList<>();

  /** Those that the catalog may not show yet. */
  private final Set<Move> starting = ConcurrentHashMap.newKeySet();

  /** Since when this node has seen each move that can still be cancelled. */
  private final Map<QueueMove, Long> seenNanos = new HashMap<>();

  private @Nullable CompletableFuture<Collection<ShardLoad>> measurement;
  private long dueNanos = System.nanoTime();

  /** Whether nothing has disturbed the interval that the next question ends. */
  private boolean isIntervalValid;

  /** This node's {@link #remark}, or that of the catalog's leader. */
  private volatile String remark = "";

  public QueueBalancer(
      ClusterConfig config,
      ClusterStatus status,
      LeaderDirectory leaders,
      LocalCatalog catalog,
      CatalogReplica changes,
      ShardReplicas replicas,
      BooleanSupplier areReplicasAtRest) {
    this.intervalNanos = config.settings().get(ClusterSettings.BALANCE_INTERVAL).toNanos();
    this.planner =
        new QueuePlanner(config.settings().get(ClusterSettings.BALANCE_THRESHOLD) / 100.0);
    this.status = status;
    this.leaders = leaders;
    this.catalog = catalog;
    this.changes = changes;
    this.areReplicasAtRest = areReplicasAtRest;
    this.reports = new CostReports(status, catalog, replicas);
  }

  /** From now on this node replies to the questions of the catalog's leader. */
  public void start() {
    reports.start();
  }

  /** See {@link ClusterStatus#balance}. */
  public String remark() {
    return remark;
  }

  public void report(Ping.Builder ping) {
    if (isCatalogLeader(status.nodeId())) {
      ping.setBalance(remark);
    }
  }

  public void read(int node, Ping ping) {
    if (isCatalogLeader(node)) {
      remark = ping.getBalance();
    }
  }

  private boolean isCatalogLeader(int node) {
    LeaderDirectory.Leader leader = leaders.leader(RaftGroup.CATALOG);
    return leader != null && leader.node() == node;
  }

  /** To be called every second. */
  public void tick() {
    Membership current = catalog.membership();
    if (!isCatalogLeader(status.nodeId())) {
      planned.clear();
      discardMeasurements();
    } else if (intervalNanos == 0) {
      remark = "";
    } else if (!planned.isEmpty() || !starting.isEmpty() || !catalog.moves().isEmpty()) {
      discardMeasurements();
      cancelOverdueMoves();
      if (!planned.isEmpty() && !pausesFor(findObstacle(current))) {
        startMoves(current);
      }
    } else {
      measure(current);
    }
  }

  private void discardMeasurements() {
    measurement = null;
    isIntervalValid = false;
    dueNanos = System.nanoTime();
    planner.forgetMeasurements();
  }

  private void measure(Membership current) {
    if (measurement != null && measurement.isDone()) {
      Collection<ShardLoad> loads = measurement.join();
      measurement = null;
      if (isIntervalValid && loads.size() == current.shards().size()) {
        accept(planner.next(List.copyOf(loads)));
      } else {
        planner.forgetMeasurements();
      }
      isIntervalValid = true;
    }
    if (measurement == null && planned.isEmpty() && System.nanoTime() - dueNanos >= 0) {
      if (current.shards().size() > 1 && !pausesFor(findObstacle(current))) {
        measurement = reports.collect(current);
      }
      dueNanos = System.nanoTime() + intervalNanos;
    }
  }

  private void accept(QueuePlanner.@Nullable Plan plan) {
    if (plan != null) {
      planned.addAll(plan.moves());
      remark =
          planned.isEmpty() ? plan.remark() : "queues are moving, since " + planned.get(0).reason();
      if (!planned.isEmpty()) {
        LOG.info("moving {} queues, since {}", planned.size(), planned.get(0).reason());
      }
    }
  }

  private boolean pausesFor(@Nullable String obstacle) {
    if (obstacle != null) {
      planned.clear();
      discardMeasurements();
      // A cluster that was even has nothing to wait for.
      remark = remark.isEmpty() ? "" : "paused, since " + obstacle;
    }
    return obstacle != null;
  }

  /** Why no move may begin now; null if one may. */
  private @Nullable String findObstacle(Membership current) {
    List<ClusterStatus.Node> nodes = status.nodes();
    for (Problem problem : status.problems()) {
      if (problem.isFailure() && problem.kind() != Problem.Kind.QUEUE_QUARANTINED) {
        return problem.text();
      }
    }
    for (ClusterStatus.Node node : nodes) {
      if (node.state() != Membership.State.ACTIVE && node.state() != Membership.State.STANDBY) {
        return "node %d is drained or leaving".formatted(node.id());
      }
    }
    if (Upgrade.of(current, nodes).isPending()
        || nodes.stream().map(ClusterStatus.Node::release).distinct().count() > 1) {
      return "an upgrade is not finished";
    }
    return areReplicasAtRest.getAsBoolean() ? null : "replicas are moving";
  }

  private void startMoves(Membership current) {
    Set<Integer> busy = new HashSet<>();
    int underWay = starting.size();
    starting.forEach(move -> busy.addAll(List.of(move.fromNode(), move.toNode())));
    for (QueueMove move : catalog.moves()) {
      underWay++;
      busy.addAll(List.of(nodeOf(current, move.from()), nodeOf(current, move.to())));
    }
    for (Iterator<Move> all = planned.iterator(); all.hasNext() && underWay < MAX_UNDER_WAY; ) {
      Move move = all.next();
      if (!reports.canMove(move.queueId(), move.fromShard())) {
        all.remove();
      } else if (!busy.contains(move.fromNode()) && !busy.contains(move.toNode())) {
        all.remove();
        busy.addAll(List.of(move.fromNode(), move.toNode()));
        underWay++;
        start(move);
      }
    }
  }

  private void cancelOverdueMoves() {
    long now = System.nanoTime();
    List<QueueMove> moves = catalog.moves();
    seenNanos.keySet().retainAll(moves);
    for (QueueMove move : moves) {
      if (!move.isCommitted()
          && move.reason().startsWith(REASON)
          && now - seenNanos.computeIfAbsent(move, key -> now) > MAX_INTERVALS * intervalNanos) {
        seenNanos.remove(move);
        LOG.info("queue {} does not arrive in shard {}: cancelling", move.queueId(), move.to());
        changes
            .changeCatalog(new CatalogChange.CancelMove(move.queueId()))
            .exceptionally(failure -> null); // it has arrived, or is overdue again later
      }
    }
  }

  private static int nodeOf(Membership current, int shard) {
    return current.shards().getOrDefault(shard, List.of(0)).get(0);
  }

  private void start(Move move) {
    starting.add(move);
    changes
        .changeCatalog(
            new CatalogChange.MoveQueue(move.queueId(), move.toShard(), REASON + move.reason()))
        .whenComplete(
            (done, failure) -> {
              starting.remove(move);
              if (failure != null) {
                LOG.info("queue {} does not move: {}", move.queueId(), failure.getMessage());
              }
            });
  }
}
