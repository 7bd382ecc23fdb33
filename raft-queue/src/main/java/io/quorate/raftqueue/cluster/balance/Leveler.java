package io.quorate.raftqueue.cluster.balance;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Plans the moves that even out one measure among some bins: the nodes, or the shards of one node.
 * For one plan.
 */
final class Leveler {

  /** Moves begin when a bin is this much above the mean, or twice as much below it. */
  private static final double BEGIN = 0.2;

  /** Once they have begun, they go on down to this. */
  private static final double END = 0.08;

  /**
   * A queue with more than this part of the difference between two bins would only take the problem
   * with it. So one that alone makes its bin hot stays.
   */
  private static final double MAX_PART = 0.6;

  /** A shard, with what it will carry after the moves so far. */
  static final class Slot {
    final int shard;
    final int node;
    final Map<Long, Double> movable;
    double load;

    Slot(int shard, int node, double load, Map<Long, Double> movable) {
      this.shard = shard;
      this.node = node;
      this.load = load;
      this.movable = movable;
    }
  }

  /** It gives by its lowest measurement and takes by its highest, so a burst moves nothing. */
  static final class Bin {
    final String name;
    final List<Slot> slots;

    /** Before the moves. */
    final double measured;

    double lowest;
    double highest;
    boolean mayReceive = true;

    /** It gives only while it carries more. */
    double keeps;

    private int moves;

    Bin(String name, List<Slot> slots, double lowest, double highest) {
      this.name = name;
      this.slots = slots;
      this.measured = slots.stream().mapToDouble(slot -> slot.load).sum();
      this.lowest = lowest;
      this.highest = highest;
    }
  }

  private record Choice(Slot from, long queueId, double load) {}

  private final List<Bin> bins;
  private final String measure;
  private final MoveHistory history;
  private final double mean;
  private final double band;
  private final double minGap;

  /**
   * @param measure its name in a sentence
   * @param minGap a smaller difference between two bins is not worth a move
   * @param hasBegun whether a recent plan for these bins had moves
   */
  Leveler(List<Bin> bins, String measure, double minGap, boolean hasBegun, MoveHistory history) {
    this.bins = bins;
    this.measure = measure;
    this.history = history;
    this.mean = bins.stream().mapToDouble(bin -> bin.measured).average().orElse(0);
    this.band = hasBegun ? END : BEGIN;
    this.minGap = Math.max(hasBegun ? minGap / 4 : minGap, band * mean);
  }

  List<Move> plan() {
    List<Move> moves = new ArrayList<>();
    List<Bin> receivers = new ArrayList<>(bins.stream().filter(bin -> bin.mayReceive).toList());
    while (!receivers.isEmpty()) {
      Bin lightest = Collections.min(receivers, Comparator.comparingDouble(bin -> bin.highest));
      Move move = lightest.moves < Move.MAX_IN_PLAN ? fill(lightest) : null;
      if (move == null) {
        receivers.remove(lightest);
      } else {
        history.add(move);
        moves.add(move);
      }
    }
    return moves;
  }

  /** The bins that carry too much, the heaviest first. */
  List<Bin> hot() {
    double least = bins.stream().mapToDouble(bin -> bin.highest).min().orElse(0);
    return heaviestFirst().stream()
        .filter(bin -> bin.lowest > bin.keeps && isHot(bin) && bin.lowest - least >= minGap)
        .toList();
  }

  String describe(Bin bin) {
    return "%s has %d %% of the mean %s"
        .formatted(bin.name, Math.round(100 * bin.measured / mean), measure);
  }

  private boolean isHot(Bin bin) {
    return bin.lowest > mean * (1 + band);
  }

  private boolean isCold(Bin bin) {
    return bin.highest < mean * (1 - 2 * band);
  }

  private List<Bin> heaviestFirst() {
    return bins.stream().sorted(Comparator.comparingDouble(bin -> -bin.lowest)).toList();
  }

  private @Nullable Move fill(Bin receiver) {
    Slot to = Collections.min(receiver.slots, Comparator.comparingDouble(slot -> slot.load));
    for (Bin giver : heaviestFirst()) {
      double gap = giver.lowest - receiver.highest;
      if (gap < minGap || !(isHot(giver) || isCold(receiver))) {
        return null;
      }
      boolean mayGive = giver.moves < Move.MAX_IN_PLAN && giver.lowest > giver.keeps;
      Choice choice = mayGive ? choose(giver, to, gap) : null;
      if (choice != null) {
        // A bin that is only cold because another one is hot is not the cause.
        String reason =
            describe(giver.measured > mean * (1 + BEGIN) || !isCold(receiver) ? giver : receiver);
        choice.from.movable.remove(choice.queueId);
        add(giver, choice.from, -choice.load);
        add(receiver, to, choice.load);
        return new Move(
            choice.queueId, choice.from.shard, choice.from.node, to.shard, to.node, reason);
      }
    }
    return null;
  }

  private static void add(Bin bin, Slot slot, double load) {
    slot.load += load;
    bin.lowest += load;
    bin.highest += load;
    bin.moves++;
  }

  /** The largest queue that leaves the giver near the mean; else the smallest that helps. */
  private @Nullable Choice choose(Bin giver, Slot to, double gap) {
    double spare = giver.lowest - mean * (1 - 2 * END);
    Choice largest = null;
    Choice smallest = null;
    List<Slot> slots = new ArrayList<>(giver.slots);
    slots.sort(
        Comparator.comparingDouble(slot -> -slot.load)); // of equal queues the first is taken
    for (Slot from : slots) {
      for (Map.Entry<Long, Double> queue : from.movable.entrySet()) {
        double load = queue.getValue();
        if (load > MAX_PART * gap || !history.permits(queue.getKey(), to.shard, to.node)) {
          continue;
        }
        if (load <= spare && (largest == null || load > largest.load)) {
          largest = new Choice(from, queue.getKey(), load);
        }
        if (smallest == null || load < smallest.load) {
          smallest = new Choice(from, queue.getKey(), load);
        }
      }
    }
    return largest == null ? smallest : largest;
  }
}
