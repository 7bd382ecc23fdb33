package io.quorate.chaos.limits;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension;
import io.quorate.chaos.cluster.ClusterOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;

/**
 * After a long {@link Churn}, three nodes hold what they held after its first sixth. Only {@code
 * chaos-tests/prove churn} runs it.
 */
class ChurnProof {
  private static final Duration TIME =
      Duration.ofSeconds(Long.getLong("quorate.churn.seconds", 1_800));
  private static final int VISITS_PER_SECOND = Integer.getInteger("quorate.churn.rate", 1);

  /** Until the timeouts of requests have passed, and idle queues rest. */
  private static final Duration REST = Duration.ofSeconds(Math.min(35, TIME.toSeconds() / 6));

  private int visits;

  @Test
  void churnLeavesNothingBehind() throws IOException {
    try (Cluster cluster = Cluster.start(ClusterOptions.named("churn"));
        Churn churn = new Churn(cluster)) {
      // Also in a short run, each node has loaded the classes for each kind of visit.
      while (visits < Churn.KINDS * cluster.nodes().size()) {
        churn.visit(visits++);
      }
      List<Footprint> early = runFor(TIME.dividedBy(6), churn, cluster);
      int earlyVisits = visits;
      List<Footprint> late = runFor(TIME.minus(TIME.dividedBy(6)), churn, cluster);

      // This finds a single object that one kind of visit leaves on the node that it visits.
      int leak = Math.max(30, (visits - earlyVisits) / Churn.KINDS / early.size() * 3 / 4);
      SoftAssertions all = new SoftAssertions();
      for (int i = 0; i < early.size(); i++) {
        compare(all, "node " + (i + 1) + ": ", early.get(i), late.get(i), leak);
      }
      all.assertAll();
      ClusterExtension.assertClean(cluster, "ChurnProof");
    }
  }

  /** The margins are for pools that fill late, and for the first snapshots. */
  private static void compare(
      SoftAssertions all, String node, Footprint early, Footprint late, int leak) {
    Map<String, Integer> more = late.moreObjectsThan(early, leak);
    System.out.println("churn: " + node + "more objects: " + more);
    all.assertThat(more.keySet().stream().filter(name -> name.startsWith("io/quorate/")))
        .as(node + "classes with more objects")
        .isEmpty();
    // Ids that stay in a sorted set are no objects of Quorate, and too small to show in the bytes.
    all.assertThat(more).as(node + "more objects").doesNotContainKey("java/util/TreeMap$Entry");
    all.assertThat(late.heap().bytes())
        .as(node + "live heap")
        .isLessThan(early.heap().bytes() + (2 << 20));
    all.assertThat(late.threads()).as(node + "threads").isLessThan(early.threads() + 10);
    all.assertThat(late.handles()).as(node + "handles").isLessThan(early.handles() + 10);
    all.assertThat(late.files()).as(node + "files").isLessThan(early.files() + 30);
    all.assertThat(late.fileBytes())
        .as(node + "bytes on disk")
        .isLessThan(early.fileBytes() + (1 << 20));
    all.assertThat(late.logBytes())
        .as(node + "bytes of a Raft log")
        .isLessThan(3L * Row.defaultOf("snapshot.bytes"));
  }

  private List<Footprint> runFor(Duration time, Churn churn, Cluster cluster) throws IOException {
    Duration busyBefore = processorTime(cluster);
    long began = System.nanoTime();
    for (long done = 1; System.nanoTime() - began < time.toNanos(); done++) {
      churn.visit(visits++);
      Await.pause(
          Duration.ofSeconds(done)
              .dividedBy(VISITS_PER_SECOND)
              .minusNanos(System.nanoTime() - began));
    }
    System.out.printf(
        "churn: %d visits, with %d %% of a core%n",
        visits, processorTime(cluster).minus(busyBefore).multipliedBy(100).dividedBy(time));
    Await.pause(REST);
    List<Footprint> footprints = new ArrayList<>();
    for (int node : cluster.nodes()) {
      footprints.add(Footprint.of(cluster, node));
      System.out.println("churn: node " + node + ": " + footprints.get(node - 1));
    }
    return footprints;
  }

  /** Of the nodes and the clients. */
  private static Duration processorTime(Cluster cluster) {
    return Stream.concat(
            Stream.of(ProcessHandle.current()),
            cluster.nodes().stream().map(node -> ProcessHandle.of(cluster.pid(node)).orElseThrow()))
        .map(process -> process.info().totalCpuDuration().orElseThrow())
        .reduce(Duration.ZERO, Duration::plus);
  }
}
