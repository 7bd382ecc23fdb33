package io.quorate.raftqueue.cluster.balance;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Plans the moves that take queues to the nodes of their clients. For one plan. */
final class ClientAffinity {

  /** A queue with less traffic is not worth a move. */
  private static final double MIN_COST = 1;

  private record Candidate(long queueId, ShardLoad from, int node, double cost) {}

  private final List<Map<Integer, ShardLoad>> intervals;
  private final Collection<ShardLoad> latest;
  private final MoveHistory history;

  /**
   * @param intervals the latest measurements, each by shard
   */
  ClientAffinity(List<Map<Integer, ShardLoad>> intervals, MoveHistory history) {
    this.intervals = intervals;
    this.latest = intervals.get(intervals.size() - 1).values();
    this.history = history;
  }

  /**
   * @param maxUsage no node gets a queue that could take it to this part of its capacity
   */
  List<Move> plan(double maxUsage) {
    Map<Integer, Double> usages = new HashMap<>();
    for (Map<Integer, ShardLoad> interval : intervals) {
      interval.values().forEach(shard -> usages.merge(shard.node(), shard.usage(), Math::max));
    }
    Map<Integer, Double> received = new HashMap<>();
    List<Move> moves = new ArrayList<>();
    for (Candidate queue : candidates()) {
      ShardLoad to =
          latest.stream()
              .filter(shard -> shard.node() == queue.node)
              .min(
                  Comparator.comparingDouble(
                      shard -> shard.cost() + received.getOrDefault(shard.shard(), 0.0)))
              .orElse(null);
      double usage = usages.getOrDefault(queue.node, 0.0) + usageOf(queue);
      if (to != null && usage < maxUsage && history.permits(queue.queueId, to.shard(), to.node())) {
        usages.put(to.node(), usage);
        received.merge(to.shard(), queue.cost, Double::sum);
        String reason = "the clients are at node " + to.node();
        Move move =
            new Move(
                queue.queueId,
                queue.from.shard(),
                queue.from.node(),
                to.shard(),
                to.node(),
                reason);
        history.add(move);
        moves.add(move);
        if (moves.size() == Move.MAX_IN_PLAN) {
          break;
        }
      }
    }
    return moves;
  }

  /** Errs on the high side: all work of a node is put down to the queues that it leads. */
  private double usageOf(Candidate queue) {
    double ofNode =
        latest.stream()
            .filter(shard -> shard.node() == queue.from.node())
            .mapToDouble(ShardLoad::cost)
            .sum();
    return queue.from.usage() * queue.cost / ofNode;
  }

  /** The busiest first. */
  private List<Candidate> candidates() {
    List<Candidate> all = new ArrayList<>();
    for (ShardLoad shard : latest) {
      shard
          .clientNodes()
          .forEach(
              (id, node) -> {
                if (node != shard.node() && isSteady(id, shard, node)) {
                  all.add(new Candidate(id, shard, node, shard.movable().getOrDefault(id, 0.0)));
                }
              });
    }
    all.sort(Comparator.comparingDouble(queue -> -queue.cost));
    return all;
  }

  private boolean isSteady(long queueId, ShardLoad shard, int node) {
    return intervals.stream()
        .map(interval -> interval.getOrDefault(shard.shard(), shard))
        .allMatch(
            load ->
                load.clientNodes().getOrDefault(queueId, -1) == node
                    && load.movable().getOrDefault(queueId, 0.0) >= MIN_COST);
  }
}
