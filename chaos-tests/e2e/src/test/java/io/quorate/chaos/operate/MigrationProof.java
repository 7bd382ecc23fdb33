package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.quorate.chaos.check.Verdict;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Repository;
import io.quorate.chaos.everything.Findings;
import io.quorate.chaos.everything.MigratedScenarios;
import io.quorate.chaos.everything.RabbitMqSource;
import io.quorate.chaos.everything.journal.Journal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The test behind {@code chaos-tests/prove migration}: see docs/contributing/chaos.md. */
class MigrationProof {
  private static final long FIRST = Long.getLong("quorate.migration.first", 1);
  private static final int SEEDS = Integer.getInteger("quorate.migration.seeds", 50);
  private static final int CLUSTER_SEEDS = SEEDS / 5;
  private static final int SEEDS_AT_ONCE = 10;

  /** With more, six brokers on two cores need half a minute for their TLS handshakes. */
  private static final int CLUSTER_SEEDS_AT_ONCE = 5;

  /** The clients stay on RabbitMQ, so a failure is a defect of this test or of RabbitMQ. */
  private static final boolean IS_CONTROL = Boolean.getBoolean("quorate.migration.control");

  private static final RabbitMqSource SOURCE =
      RabbitMqSource.named(System.getProperty("quorate.migration.source", "latest"));

  /** The control has no plan, and that of an earlier release names no tie. */
  private static final boolean HAS_TIES = !IS_CONTROL && System.getProperty("quorate.dist") == null;

  private static final int TIES_OF_A_SEED = 4;

  private static final Duration FINISH_LIMIT = Duration.ofSeconds(90);

  @TempDir Path directory;

  @Test
  void betweenSingleNodes() throws Exception {
    run(1, FIRST, FIRST + SEEDS - CLUSTER_SEEDS);
  }

  @Test
  void betweenClustersWithTlsAndKilledNodes() throws Exception {
    run(3, FIRST + SEEDS - Math.max(1, CLUSTER_SEEDS), FIRST + SEEDS);
  }

  private void run(int nodes, long first, long end) throws Exception {
    List<Path> failed = new ArrayList<>();
    int atOnce = nodes == 1 ? SEEDS_AT_ONCE : CLUSTER_SEEDS_AT_ONCE;
    try (MigrationBrokers brokers = new MigrationBrokers(SOURCE, directory, nodes)) {
      for (long seed = first; seed < end; seed += atOnce) {
        long last = Math.min(end, seed + atOnce) - 1;
        Path folder = folder("%d-%d-on-%d".formatted(seed, last, nodes));
        long began = System.nanoTime();
        boolean hasFinished;
        try (Journal journal = new Journal(folder, () -> System.nanoTime() - began);
            MigratedScenarios scenarios =
                new MigratedScenarios(
                    LongStream.rangeClosed(seed, last),
                    SOURCE,
                    brokers.ofRabbitMq(),
                    IS_CONTROL ? brokers.ofRabbitMq() : brokers.ofQuorate(),
                    journal)) {
          TiedPolicies ties = addTies(brokers, seed, last);
          hasFinished = migrate(brokers, scenarios, nodes > 1, folder);
          if (ties != null && hasFinished) {
            ties.assertKeptIn(brokers.quorate());
          }
        } finally {
          brokers.copyLogs(folder);
        }
        Findings findings = Findings.judge(folder, false);
        boolean hasPassed = hasFinished && findings.verdict() == Verdict.VALID;
        say(
            "seeds %d to %d, cluster size %d: %s after %d s%n%s"
                .formatted(
                    seed,
                    last,
                    nodes,
                    hasPassed ? "passed" : "FAILED",
                    Duration.ofNanos(System.nanoTime() - began).toSeconds(),
                    findings));
        if (!hasPassed) {
          failed.add(folder);
        }
      }
    }
    assertThat(failed).as("the folders of the migrations that have failed").isEmpty();
  }

  /** Adds policies that tie, and changes them as the plan advises. */
  private static @Nullable TiedPolicies addTies(MigrationBrokers brokers, long first, long last)
      throws Exception {
    if (!HAS_TIES) {
      return null;
    }
    int queues = TIES_OF_A_SEED * (int) (last - first + 1);
    TiedPolicies ties = new TiedPolicies(brokers.rabbit(), "ties-" + first, first, queues);
    brokers.prepare();
    say("the plan has named %d of %d ties".formatted(ties.resolve(brokers.plan()), queues));
    return ties;
  }

  /** Returns whether the migration has finished. */
  private static boolean migrate(
      MigrationBrokers brokers, MigratedScenarios scenarios, boolean hasFaults, Path folder)
      throws Exception {
    scenarios.start(
        () -> {
          brokers.prepare();
          return IS_CONTROL
              ? null
              : Files.writeString(folder.resolve("start.json"), brokers.start().toString());
        });
    scenarios.move(
        () -> {
          if (hasFaults) {
            Await.pause(Duration.ofSeconds(3));
            brokers.killOneNodeOfEach();
          }
          return null;
        });
    scenarios.finish(() -> IS_CONTROL ? null : brokers.finish());
    boolean hasFinished = IS_CONTROL || awaitEnd(brokers, scenarios, folder);
    scenarios.drain();
    brokers.giveUp();
    return hasFinished;
  }

  private static boolean awaitEnd(
      MigrationBrokers brokers, MigratedScenarios scenarios, Path folder) throws Exception {
    boolean hasFinished =
        Await.isTrueWithin(
            FINISH_LIMIT,
            () -> {
              scenarios.makeRoom();
              return Await.isTrueWithin(Duration.ofSeconds(2), () -> brokers.isIn("finished"));
            });
    JsonObject status = brokers.status();
    Files.writeString(folder.resolve("status.json"), status.toString());
    if (!hasFinished) {
      say("it has not finished: " + status.get("problems"));
    }
    return hasFinished;
  }

  @Test
  void celeryMovesUnderLoadAndEveryResultArrives() throws Exception {
    Path folder = folder("celery");
    try (MigrationBrokers brokers = new MigrationBrokers(SOURCE, directory, 1)) {
      ManagedBroker rabbit = brokers.rabbit();
      ManagedBroker target = IS_CONTROL ? rabbit : brokers.quorate();
      try (MovingCelery one = new MovingCelery("workers-first", rabbit, target, folder);
          MovingCelery other = new MovingCelery("clients-first", rabbit, target, folder)) {
        List<MovingCelery> both = List.of(one, other);
        both.forEach(celery -> celery.await("works"));
        if (!IS_CONTROL) {
          brokers.prepare();
          brokers.start();
        }
        both.forEach(MovingCelery::proceed);
        both.forEach(celery -> celery.await("has moved"));
        if (!IS_CONTROL) {
          brokers.finish();
          Await.until(
              "the migration is finished",
              FINISH_LIMIT,
              () -> brokers.isIn("finished"),
              () -> brokers.status().toString());
        }
        both.forEach(MovingCelery::proceed);
        both.forEach(celery -> say(celery.await("has all")));
      } finally {
        brokers.copyLogs(folder);
      }
    }
  }

  private static Path folder(String name) throws IOException {
    return Files.createDirectories(
        Repository.module()
            .resolve(
                "target/proof/"
                    + (IS_CONTROL ? "control-" : "migration-")
                    + SOURCE.label()
                    + "-"
                    + name));
  }

  private static void say(String text) {
    text.lines().forEach(line -> System.out.println("migration: " + line));
  }
}
