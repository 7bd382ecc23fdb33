package io.quorate.chaos.partial;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Capability;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.DelayLine;
import io.quorate.chaos.cluster.Provider;
import io.quorate.chaos.partial.PartialFault.Trait;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** One fault on a new cluster, with a {@link Probe} at each fit node for each shard. */
final class PartialRun {

  private static final Duration WARM_UP = Duration.ofSeconds(5);
  private static final Duration QUIET = Duration.ofSeconds(30);

  private final PartialFault fault;
  private final Provider provider;
  private final Duration time;
  private final boolean probesStreams;
  private final List<Integer> fitNodes;
  private final Map<Integer, Duration> namedAfter = new ConcurrentHashMap<>();

  PartialRun(PartialFault fault, Provider provider, Duration time, boolean probesStreams) {
    this.probesStreams = probesStreams;
    this.fault = fault;
    this.provider = provider;
    this.time = time;
    this.fitNodes = fault.has(Trait.UNFIT_VICTIM) ? List.of(2, 3) : List.of(1, 2, 3);
  }

  Set<Capability> capabilities() {
    return fault.has(Trait.DISKS)
        ? EnumSet.of(Capability.NETWORK, Capability.DISK)
        : EnumSet.of(Capability.NETWORK);
  }

  private boolean isQuorate() {
    return provider != Provider.RABBITMQ;
  }

  /**
   * @param folder gets the logs of the nodes
   */
  Outcome run(Path folder) throws Exception {
    ClusterOptions options =
        ClusterOptions.named(fault.text())
            .withNodes(fault.has(Trait.FIVE_NODES) ? 5 : 3)
            .withCapabilities(capabilities())
            .with("disk.free-limit", "256MiB")
            // A probe's queue must stay at another node than its client, however long the run is.
            .with("cluster.balance-interval", "0s")
            .withProvider(provider);
    if (fault == PartialFault.OVERLOAD) {
      // Both JIT compilers and a heap as in production. With 512 MiB the JVM stops for full
      // collections, which the followers cannot tell from a frozen leader.
      options = options.withJavaOptions("-Xms2g -Xmx2g");
    }
    if (fault.has(Trait.DEFECT)) {
      options = options.withMutant(FailingEntry.MUTANT);
    }
    try (DelayLine line = new DelayLine();
        Cluster cluster = Cluster.start(options, fault.has(Trait.DELAY) ? line::install : c -> {});
        Scene scene = new Scene(cluster, line)) {
      try {
        return measure(scene);
      } finally {
        cluster.copyLogs(folder);
      }
    }
  }

  private Outcome measure(Scene scene) throws Exception {
    Cluster cluster = scene.cluster();
    awaitPreferredLeaders(cluster);
    List<Probe> probes = startProbes(scene);
    Await.pause(WARM_UP);
    Scene.Activity injection = fault.prepare(scene);
    Map<String, Long> terms = terms(cluster);
    probes.forEach(Probe::reset);
    long start = System.nanoTime();
    scene.start("the fault", injection);
    if (isQuorate() && !fault.problemKinds().isEmpty()) {
      fitNodes.forEach(node -> scene.start("the status", () -> awaitName(cluster, node, start)));
    }
    Await.pause(time);
    List<Duration> waits = probes.stream().map(Probe::longestWait).toList();
    System.out.println("  waits by node/leader: " + describe(probes));
    List<String> failures = scene.stop();
    cluster.resume(cluster.nodes().toArray(Integer[]::new));
    Long elections = isQuorate() ? elections(terms, terms(cluster)) : null;
    scene.delayLine().setRoundTrip(Duration.ZERO);
    scene.applyRemedy();
    cluster.heal();
    scene.notes().forEach(note -> System.out.println("  " + note));
    return new Outcome(
        fault,
        Collections.max(waits),
        scene.awaitLoss(QUIET),
        elections,
        namedAfter.size() == fitNodes.size() ? Collections.max(namedAfter.values()) : null,
        failures);
  }

  /** Node N leads shard N - 1, so that a fault of a node hits a leader and followers. */
  private void awaitPreferredLeaders(Cluster cluster) {
    if (isQuorate()) {
      Await.until(
          "each node leads its shard",
          Duration.ofMinutes(2),
          () ->
              cluster.admin(1).shards().stream()
                  .allMatch(shard -> shard.id() < 0 || shard.leader() == shard.id() + 1));
    }
  }

  private List<Probe> startProbes(Scene scene) throws Exception {
    List<Probe> probes = new ArrayList<>();
    for (int node : fitNodes) {
      for (int home = 1; home <= (fault.has(Trait.FIVE_NODES) ? 2 : 3); home++) {
        String queue = "probe-" + node + "-" + home;
        Traffic.Route route = probesStreams ? scene.stream(home, queue) : scene.queue(home, queue);
        Probe probe = new Probe(node, home, scene.connect(node, route, false));
        scene.start(queue, probe::run);
        if (home != PartialFault.VICTIM || !fault.has(Trait.DEFECT)) { // else only loss counts
          probes.add(probe);
        }
      }
    }
    return probes;
  }

  private static String describe(List<Probe> probes) {
    return probes.stream()
        .map(
            probe -> probe.node() + "/" + probe.home() + " " + Outcome.seconds(probe.longestWait()))
        .collect(Collectors.joining(", "));
  }

  private void awaitName(Cluster cluster, int node, long startNanos) throws InterruptedException {
    while (!Await.isTrueWithin(
        Duration.ZERO, () -> cluster.admin(node).namesProblem(fault.problemKinds()))) {
      Thread.sleep(250);
    }
    namedAfter.put(node, Duration.ofNanos(System.nanoTime() - startNanos));
  }

  /** Returns the highest term of each group that a fit node knows. */
  private Map<String, Long> terms(Cluster cluster) {
    Map<String, Long> terms = new HashMap<>();
    for (int node : isQuorate() ? fitNodes : List.<Integer>of()) {
      Await.until(
          "node " + node + " tells its terms",
          QUIET,
          () -> {
            var replicas = cluster.metrics(node).replicas();
            replicas.forEach((group, replica) -> terms.merge(group, replica.term(), Math::max));
            return !replicas.isEmpty();
          });
    }
    return terms;
  }

  private static long elections(Map<String, Long> before, Map<String, Long> after) {
    return before.entrySet().stream()
        .mapToLong(term -> after.getOrDefault(term.getKey(), term.getValue()) - term.getValue())
        .sum();
  }
}
