package io.quorate.chaos.everything;

import io.quorate.chaos.cluster.AdminApi;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Daemons;
import io.quorate.chaos.cluster.NodeSettings;
import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Journal;
import io.quorate.chaos.everything.journal.Outcome;
import io.quorate.chaos.everything.journal.Step;
import io.quorate.chaos.everything.journal.Verb;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;

/** Keeps many scenarios going on one cluster, and backs the cluster up meanwhile. */
public final class Everything implements AutoCloseable {
  /** The scenarios of a run have the seeds from this multiple of the run's seed on. */
  private static final long SEEDS_OF_A_RUN = 100_000;

  private static final int SCENARIOS_AT_ONCE = 40;
  private static final int SCENARIOS_FOR_LARGE_BODY = 40;
  private static final int BACKUPS = 3;

  private final Cluster cluster;
  private final Journal journal;
  private final Path folder;
  private final ExecutorService threads = Executors.newCachedThreadPool(Daemons::thread);
  private final List<CompletableFuture<?>> tasks = new ArrayList<>();

  /** The scenarios that have begun, and that still miss a message or have a breach. */
  private final Map<Long, Scenario> open = new ConcurrentSkipListMap<>();

  private final Collection<Scenario> played = new ConcurrentLinkedQueue<>();

  /** The scenarios that were open at each backup. */
  private final Map<String, List<Scenario>> backups = new ConcurrentSkipListMap<>();

  private volatile boolean hasTrash;
  private volatile boolean hasLargeBodies;
  private volatile boolean isStopped;
  private volatile boolean isSaving;

  /** Backups are written below the folder. */
  public Everything(Cluster cluster, Journal journal, Path folder) {
    this.cluster = cluster;
    this.journal = journal;
    this.folder = folder;
  }

  /** Starts the scenarios, and spreads the backups over a time. */
  public void start(long seed, Duration time) {
    Await.until(
        "the publisher is a user",
        Performer.ANSWER_LIMIT,
        () -> {
          hasTrash = cluster.admin(cluster.nodes().get(0)).hasTrash();
          hasLargeBodies = cluster.admin(cluster.nodes().get(0)).hasLargeBodies();
          new Operator("").addPublisher(Endpoint.of(cluster).get(0));
          return true;
        });
    AtomicLong next = new AtomicLong(seed * SEEDS_OF_A_RUN);
    for (int i = 0; i < SCENARIOS_AT_ONCE; i++) {
      tasks.add(
          CompletableFuture.runAsync(
              () -> {
                while (!isStopped) {
                  play(draw(next.getAndIncrement()));
                }
              },
              threads));
    }
    tasks.add(CompletableFuture.runAsync(() -> backUp(new Dice(seed), time), threads));
  }

  private Scenario draw(long seed) {
    return hasLargeBodies && seed % SCENARIOS_FOR_LARGE_BODY == 4
        ? Generator.draw(seed, Feature::drawWithLargeBody)
        : Generator.draw(seed, hasTrash);
  }

  private void play(Scenario scenario) {
    open.put(scenario.seed(), scenario);
    played.add(scenario);
    try (Performer performer = new Performer(cluster, journal, scenario, "")) {
      performer.play(threads, () -> !isStopped);
      if (!isStopped && new Drain(scenario, performer).tryBriefly()) {
        open.remove(scenario.seed());
        // A backup that is under way may count on this scenario.
        if (!isSaving) {
          threads.execute(performer::cleanUp);
        }
      }
    }
  }

  /** A fault can end a backup, so each is tried until it succeeds. */
  private void backUp(Dice dice, Duration time) {
    long began = journal.now();
    for (int i = 1; i <= BACKUPS && !isStopped; i++) {
      // Only the last one begins late enough to meet faults.
      long due = began + time.toNanos() / 100 * (i < BACKUPS ? 10 + 12 * i : 50 + dice.below(30));
      Await.isTrueWithin(Duration.ofNanos(due - journal.now()), () -> isStopped);
      String name = "backup-" + i;
      Await.until(
          name + " is made",
          time.plus(Performer.ANSWER_LIMIT.multipliedBy(3)),
          () ->
              cluster.nodes().stream().allMatch(cluster::isReady)
                  && backUp(name, dice.oneOf(cluster.nodes())));
    }
  }

  private boolean backUp(String name, int node) throws AdminApi.AdminException {
    isSaving = true;
    List<Scenario> saved = List.copyOf(open.values());
    long start = journal.now();
    try {
      cluster.admin(node).backUp(folder.resolve(name));
    } finally {
      isSaving = false;
    }
    long end = journal.now();
    for (Scenario scenario : saved) {
      journal.record(
          new Step(
              scenario.seed(),
              "",
              Action.of(Verb.BACKUP, name),
              start,
              end,
              Outcome.OK,
              List.of(),
              "(node " + node + ")"));
    }
    backups.put(name, saved);
    return true;
  }

  /** Lets each scenario end after its present action. */
  public void stop() {
    isStopped = true;
  }

  /** After {@link #stop}, drains the healed cluster, and meanwhile the restored backups. */
  public void finish(ClusterOptions options) {
    tasks.forEach(CompletableFuture::join);
    CompletableFuture<?> original =
        CompletableFuture.runAsync(() -> drain(cluster, "", open.values()), threads);
    try {
      restoreBackups(options);
    } finally {
      original.join();
    }
  }

  /** After {@link #finish}, asks what the records tell of some messages. */
  public void sampleTales() throws IOException {
    try {
      Tales.collect(Endpoint.of(cluster), journal, played, folder);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }

  /** Restores each backup to a new node, and drains the scenarios that were open in it. */
  private void restoreBackups(ClusterOptions options) {
    List<CompletableFuture<?>> restores = new ArrayList<>();
    backups.forEach(
        (name, saved) -> {
          Cluster restored =
              Cluster.start(
                  options
                      .withNodes(1)
                      .with(NodeSettings.CLUSTER_RESTORE, folder.resolve(name).toString()));
          restores.add(
              CompletableFuture.runAsync(() -> release(restored), threads)
                  .thenRunAsync(() -> drain(restored, name, saved), threads)
                  .whenComplete(
                      (nothing, failure) -> {
                        try (restored) {
                          restored.copyLogs(folder.resolve("logs-of-" + name));
                        }
                      }));
        });
    restores.forEach(CompletableFuture::join);
  }

  /** Some queues pass their messages on when they expire, which none does before the release. */
  private static void release(Cluster restored) {
    Await.until(
        "the restore is released",
        Performer.ANSWER_LIMIT,
        () -> {
          restored.admin(restored.nodes().iterator().next()).releaseRestore();
          return true;
        });
  }

  private void drain(Cluster of, String backup, Collection<Scenario> scenarios) {
    List<CompletableFuture<?>> drains = new ArrayList<>();
    for (Scenario scenario : scenarios) {
      drains.add(
          CompletableFuture.runAsync(
              () -> {
                try (Performer performer = new Performer(of, journal, scenario, backup)) {
                  new Drain(scenario, performer).finish();
                }
              },
              threads));
    }
    drains.forEach(CompletableFuture::join);
  }

  @Override
  public void close() {
    stop();
    threads.shutdownNow();
  }
}
