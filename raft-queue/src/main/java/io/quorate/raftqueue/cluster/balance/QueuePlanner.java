package io.quorate.raftqueue.cluster.balance;

import io.quorate.raftqueue.cluster.balance.Leveler.Bin;
import io.quorate.raftqueue.cluster.balance.Leveler.Slot;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides which queues move to other shards (decision 0099). It has no clock and does no I/O. For
 * one thread.
 *
 * <p>Each plan follows from {@value #INTERVALS} measurements in a row, and does the first of these
 * that is needed: it relieves the nodes that are near their capacity, takes queues to their
 * clients, evens out the load of the shards of each node, or evens out the nodes' numbers of
 * queues. Only idle queues move for the last, so it does not undo the others.
 */
final class QueuePlanner {

  static final int INTERVALS = 3;

  /** Differences that are not worth a move. Two shards of a node differ only in their threads. */
  private static final double MIN_NODE_COST = 10;

  private static final double MIN_SHARD_COST = 1_000;
  private static final double MIN_QUEUES = 10;

  /** A node that has reached the threshold gives load until it is at this part of it. */
  private static final double RELIEVED = 0.9;

  /**
   * A node takes the queues of its clients up to this part of the threshold, so not those that it
   * has given.
   */
  private static final double COMFORT = 0.8;

  /** Idle queues take memory and no processor time, so their number is a capacity of its own. */
  static final int MANY_QUEUES = 10_000;

  /**
   * @param remark without moves: a sentence on a node that stays hot, or empty
   */
  record Plan(List<Move> moves, String remark) {}

  private final MoveHistory history = new MoveHistory();

  /** The latest measurements, each by shard. */
  private final List<Map<Integer, ShardLoad>> intervals = new ArrayList<>();

  /** The steps that have begun, by name, with the plans that they may still find nothing in. */
  private final Map<String, Integer> begun = new HashMap<>();

  /** As {@link #intervals}, scaled to the same total: a load that rises everywhere is no noise. */
  private List<Map<Integer, ShardLoad>> scaled = List.of();

  private final double threshold;

  /**
   * @param threshold the usage from which a node is near its capacity, from 0 to 1
   */
  QueuePlanner(double threshold) {
    this.threshold = threshold;
  }

  /** The measurements so far do not show the cluster as it is now. */
  void forgetMeasurements() {
    intervals.clear();
  }

  /**
   * Takes a measurement of all shards. After a plan with moves, the next measurement must begin
   * when they have ended.
   *
   * @return null while there are too few measurements
   */
  @Nullable Plan next(List<ShardLoad> shards) {
    history.advance();
    Map<Integer, ShardLoad> latest = new TreeMap<>();
    shards.forEach(shard -> latest.put(shard.shard(), shard));
    intervals.removeIf(earlier -> !earlier.keySet().equals(latest.keySet()));
    intervals.add(latest);
    if (intervals.size() < INTERVALS) {
      return null;
    }
    scaled = scale(intervals);
    Plan plan =
        plan(
            latest.values().stream()
                .collect(
                    Collectors.groupingBy(ShardLoad::node, TreeMap::new, Collectors.toList())));
    if (plan.moves().isEmpty()) {
      intervals.remove(0);
    } else {
      intervals.clear();
    }
    return plan;
  }

  private static List<Map<Integer, ShardLoad>> scale(List<Map<Integer, ShardLoad>> intervals) {
    double mean = intervals.stream().mapToDouble(QueuePlanner::total).average().orElse(0);
    List<Map<Integer, ShardLoad>> all = new ArrayList<>();
    for (Map<Integer, ShardLoad> interval : intervals) {
      double total = total(interval);
      Map<Integer, ShardLoad> shards = new TreeMap<>(interval);
      shards.replaceAll((shard, load) -> total == 0 ? load : load.times(mean / total));
      all.add(shards);
    }
    return all;
  }

  private static double total(Map<Integer, ShardLoad> interval) {
    return interval.values().stream().mapToDouble(ShardLoad::cost).sum();
  }

  private Plan plan(Map<Integer, List<ShardLoad>> nodes) {
    List<Bin> byCost = new ArrayList<>();
    nodes.forEach((node, shards) -> byCost.add(nodeBin(node, shards)));
    List<Move> moves = level("nodes", byCost, "load", MIN_NODE_COST);
    if (moves.isEmpty()) {
      moves = new ClientAffinity(intervals, history).plan(COMFORT * threshold);
    }
    if (!moves.isEmpty()) {
      return new Plan(moves, "");
    }
    for (Map.Entry<Integer, List<ShardLoad>> node : nodes.entrySet()) {
      List<Bin> shards =
          node.getValue().stream()
              .map(shard -> costBin("shard " + shard.shard(), List.of(shard)))
              .toList();
      String name = "node " + node.getKey();
      moves.addAll(level(name, shards, "load of the shards of " + name, MIN_SHARD_COST));
    }
    Leveler stuck = new Leveler(byCost, "load", MIN_NODE_COST, false, history);
    List<Bin> hot = stuck.hot();
    if (moves.isEmpty()) {
      List<Bin> byCount = new ArrayList<>();
      nodes.forEach((node, shards) -> byCount.add(countBin("node " + node, shards)));
      for (int i = 0; i < byCount.size(); i++) {
        byCount.get(i).mayReceive = !hot.contains(byCost.get(i)); // they would leave when used
      }
      moves = level("queues", byCount, "number of queues", MIN_QUEUES);
    }
    return new Plan(
        moves,
        hot.isEmpty() || !moves.isEmpty()
            ? ""
            : stuck.describe(hot.get(0)) + ", and no move of a queue would help now");
  }

  private List<Move> level(String step, List<Bin> bins, String measure, double minGap) {
    List<Move> moves = new Leveler(bins, measure, minGap, begun.containsKey(step), history).plan();
    if (moves.isEmpty()) { // one odd measurement is part of several plans
      begun.computeIfPresent(step, (name, left) -> left == 0 ? null : left - 1);
    } else {
      begun.put(step, INTERVALS);
    }
    return moves;
  }

  private Bin nodeBin(int node, List<ShardLoad> shards) {
    Bin bin = costBin("node " + node, shards);
    double usage = lowestUsage(shards);
    if (usage < threshold) {
      bin.keeps = Double.POSITIVE_INFINITY;
    } else if (usage > 0) {
      bin.keeps = bin.lowest * RELIEVED * threshold / usage;
    }
    return bin;
  }

  /** Of the node that leads these shards. */
  private double lowestUsage(List<ShardLoad> shards) {
    return sums(shards, ShardLoad::usage).getMin() / shards.size();
  }

  private Bin costBin(String name, List<ShardLoad> shards) {
    List<Slot> slots = new ArrayList<>();
    for (ShardLoad shard : shards) {
      // A report that leaves a queue out does not say that it was idle.
      Map<Long, Double> busy =
          scaled.stream()
              .flatMap(interval -> of(interval, shard).movable().entrySet().stream())
              .filter(queue -> queue.getValue() > 0)
              .collect(
                  Collectors.groupingBy(
                      Map.Entry::getKey,
                      TreeMap::new,
                      Collectors.averagingDouble(Map.Entry::getValue)));
      slots.add(slot(shard, ShardLoad::cost, busy));
    }
    return bin(name, shards, slots, ShardLoad::cost);
  }

  private Bin countBin(String name, List<ShardLoad> shards) {
    List<Slot> slots = new ArrayList<>();
    for (ShardLoad shard : shards) {
      Map<Long, Double> most = new HashMap<>();
      intervals.forEach(
          interval ->
              of(interval, shard).movable().forEach((id, cost) -> most.merge(id, cost, Math::max)));
      Map<Long, Double> idle = new TreeMap<>();
      most.forEach(
          (id, cost) -> {
            if (cost == 0) {
              idle.put(id, 1.0);
            }
          });
      slots.add(slot(shard, ShardLoad::queues, idle));
    }
    Bin bin = bin(name, shards, slots, ShardLoad::queues);
    bin.keeps = lowestUsage(shards) < threshold ? MANY_QUEUES : 0;
    return bin;
  }

  private Slot slot(
      ShardLoad shard, ToDoubleFunction<ShardLoad> measure, Map<Long, Double> movable) {
    return new Slot(
        shard.shard(), shard.node(), sums(List.of(shard), measure).getAverage(), movable);
  }

  private Bin bin(
      String name, List<ShardLoad> shards, List<Slot> slots, ToDoubleFunction<ShardLoad> measure) {
    DoubleSummaryStatistics sums = sums(shards, measure);
    return new Bin(name, slots, sums.getMin(), sums.getMax());
  }

  /** Of some shards together, over the intervals. */
  private DoubleSummaryStatistics sums(
      List<ShardLoad> shards, ToDoubleFunction<ShardLoad> measure) {
    return scaled.stream()
        .mapToDouble(
            interval -> shards.stream().map(one -> of(interval, one)).mapToDouble(measure).sum())
        .summaryStatistics();
  }

  private static ShardLoad of(Map<Integer, ShardLoad> interval, ShardLoad shard) {
    return interval.getOrDefault(shard.shard(), shard);
  }
}
