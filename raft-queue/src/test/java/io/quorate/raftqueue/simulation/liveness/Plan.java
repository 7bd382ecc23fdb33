package io.quorate.raftqueue.simulation.liveness;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * What a seed draws. It does not depend on what the product does, so a seed keeps its faults when
 * the product changes. The nodes without a lasting fault of their own are the core, a majority.
 *
 * @param hasRandomPhase whether all nodes have passing faults before the core is healed
 * @param roundTripMs of a long way between all nodes; 0 for a local network
 * @param pauseMs the longest of the pauses that all nodes have, each at its own times; 0 for none
 */
record Plan(
    int nodes,
    int replicas,
    int megabits,
    int diskMs,
    Greed greed,
    boolean hasRandomPhase,
    List<Fault> lasting,
    int roundTripMs,
    int pauseMs) {
  static final int SHARDS = 3;

  /** The first leaders are elected. */
  static final int STARTED_MS = 3_000;

  static final int HEALED_MS = 20_000;
  static final int END_MS = HEALED_MS + 120_000;

  /** What the greedy client publishes. */
  enum Greed {
    NOTHING,
    WIDE_FANOUT,
    LARGE_BODIES
  }

  static Plan draw(SplittableRandom random) {
    int nodes = random.nextBoolean() ? 3 : 5;
    boolean isFaultless = random.nextInt(10) == 0;
    int slowness = isFaultless ? -1 : random.nextInt(6);
    List<Fault> lasting = new ArrayList<>();
    for (int i = 0; i < nodes / 2 && !isFaultless; i++) {
      if (random.nextInt(4) > 0) {
        lasting.add(Fault.draw(random, random.nextInt(nodes) + 1, nodes));
      }
    }
    return new Plan(
        nodes,
        random.nextBoolean() ? 3 : nodes,
        random.nextBoolean() ? 100 : 1_000,
        random.nextInt(1, 10),
        Greed.values()[random.nextInt(Greed.values().length)],
        !isFaultless && random.nextBoolean(),
        lasting,
        slowness == 0 ? random.nextInt(100, 400) : 0,
        slowness == 1 ? random.nextInt(200, 800) : 0);
  }

  /** Schedules the faults. Those that stay begin in the random phase, or else at its end. */
  void inject(Cluster cluster, SplittableRandom random) {
    for (int i = hasRandomPhase ? random.nextInt(1, 6) : 0; i > 0; i--) {
      int fromMs = random.nextInt(STARTED_MS, HEALED_MS);
      Fault.draw(random, random.nextInt(nodes) + 1, nodes)
          .inject(cluster, fromMs, Math.min(HEALED_MS, fromMs + random.nextInt(200, 10_000)));
    }
    int fromMs = hasRandomPhase ? random.nextInt(STARTED_MS, HEALED_MS) : HEALED_MS;
    lasting.forEach(fault -> fault.inject(cluster, fromMs, END_MS));
    cluster.at(fromMs, () -> cluster.delayUs += roundTripMs * 500);
    for (int node = 1; node <= nodes && pauseMs > 0; node++) {
      Host host = cluster.node(node).host;
      for (int atMs = fromMs; atMs < END_MS; ) {
        atMs += random.nextInt(50, 1_000);
        cluster.at(atMs, () -> host.pause(1));
        atMs += random.nextInt(pauseMs / 4, pauseMs);
        cluster.at(atMs, () -> host.pause(-1));
      }
    }
  }

  /** The first is the preferred leader. */
  List<Integer> members(int shard) {
    return IntStream.range(shard, shard + replicas).mapToObj(i -> i % nodes + 1).toList();
  }
}
