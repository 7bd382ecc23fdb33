package io.quorate.chaos.everything;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Daemons;
import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Journal;
import io.quorate.chaos.everything.journal.Step;
import io.quorate.chaos.everything.journal.Verb;
import io.quorate.chaos.everything.judge.Judge;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A drain gets out of the trash of a real node what a scenario has lost. */
@Tag("chaos")
class DrainIT {
  private static final int COUNT = 10;
  private static final ExecutorService THREADS = Executors.newCachedThreadPool(Daemons::thread);
  private static final Action QUEUE = Action.of(Verb.DECLARE, "q");
  private static final Action PUBLISH =
      Action.of(Verb.PUBLISH, "", "key", "q", "first", 0, "count", COUNT, "bytes", 16);

  private static Cluster cluster;
  private static long lastSeed;

  @TempDir Path folder;

  @BeforeAll
  static void startNode() throws Exception {
    cluster = Cluster.start(ClusterOptions.named("drain").withNodes(1));
    new Operator("").addPublisher(Endpoint.of(cluster).get(0));
  }

  @AfterAll
  static void stopNode() {
    try (Cluster stopped = cluster) {
      ClusterExtension.assertClean(stopped, "DrainIT");
    }
  }

  /** Returns how many messages a drain has got out of the trash, where it must leave none. */
  private long salvaged(Action... actions) throws IOException {
    List<Action> setup =
        List.of(Action.of(Verb.ADD_VHOST, ""), Action.of(Verb.PERMIT, "", "write", ".*"));
    Scenario scenario = new Scenario(++lastSeed, setup, List.of(actions));
    long began = System.nanoTime();
    try (Journal journal = new Journal(folder, () -> System.nanoTime() - began);
        Performer performer = new Performer(cluster, journal, scenario, "")) {
      performer.play(THREADS, () -> true);
      assertThat(journal.stepsOf(scenario.seed())).allMatch(Step::isOk);
      Await.until(
          "the trash has an entry",
          Performer.ANSWER_LIMIT,
          () -> !new Operator(scenario.vhost()).listTrash(Endpoint.of(cluster).get(0)).isEmpty());
      new Drain(scenario, performer).finish();

      Judge judge = new Judge(journal.stepsOf(scenario.seed()), "");
      assertThat(judge.breaches()).isEmpty();
      assertThat(judge.isComplete()).isTrue();
      assertThat(judge.guarded()).isEqualTo(COUNT);
      assertThat(performer.listTrash(0)).allMatch(entry -> entry.remaining() == 0);
      return judge.salvaged();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aMistakeLosesNothing(Mistake mistake) throws IOException {
    Dice dice = new Dice(mistake.ordinal());
    List<Action> actions = new ArrayList<>(mistake.prepare("q", dice));
    actions.add(PUBLISH);
    actions.addAll(mistake.commit("q", dice));

    assertThat(salvaged(actions.toArray(Action[]::new))).isPositive();
  }

  @Test
  void aDeletedQueueReturnsWithoutItsLimits() throws IOException {
    assertThat(salvaged(QUEUE.with("x-expires", 1_000), PUBLISH)).isEqualTo(COUNT);
  }

  @Test
  void aDeletedStreamReturns() throws IOException {
    assertThat(salvaged(QUEUE.with("x-queue-type", "stream"), PUBLISH, Action.of(Verb.DELETE, "q")))
        .isEqualTo(COUNT);
  }

  /** A trim spares the last batch. */
  @Test
  void trimmedRecordsReturn() throws IOException {
    assertThat(
            salvaged(
                QUEUE.with("x-queue-type", "stream"),
                PUBLISH.with("count", COUNT - 1),
                PUBLISH.with("first", COUNT - 1, "count", 1),
                Action.of(Verb.TRIM, "q")))
        .isEqualTo(COUNT - 1);
  }

  @Test
  void theMessagesOfADeletedVhostReturn() throws IOException {
    assertThat(salvaged(QUEUE, PUBLISH, Action.of(Verb.DELETE_VHOST, "", "user", "janitor")))
        .isEqualTo(COUNT);
  }

  @Test
  void aQuotaDoesNotHoldTheRestoreUp() throws IOException {
    assertThat(
            salvaged(
                QUEUE, PUBLISH, Action.of(Verb.PURGE, "q"), Action.of(Verb.QUOTA, "", "value", 1)))
        .isEqualTo(COUNT);
  }

  @Test
  void theOperatorRestoresAndDropsOnlyPurgesAndDeletions() throws IOException {
    Action reject = Action.of(Verb.TAKE, "q", "answer", "reject", "by", "get", "count", 1, "ms", 1);

    assertThat(
            salvaged(
                QUEUE.with("x-dead-letter-exchange", "x-missing"),
                PUBLISH,
                reject,
                Action.of(Verb.PURGE, "q"),
                Action.of(Verb.RESTORE, "q", "to", "q"),
                Action.of(Verb.DROP_TRASH, "q")))
        .isEqualTo(1);
  }
}
