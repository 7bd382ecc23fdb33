package io.quorate.admin.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.Json;
import io.quorate.admin.service.QueueStatsCollector.Figures;
import io.quorate.admin.v1.Migration;
import io.quorate.raftqueue.api.admin.Migrations;
import io.quorate.raftqueue.api.admin.Migrations.Reading;
import io.quorate.raftqueue.api.admin.Migrations.RemoteQueue;
import io.quorate.raftqueue.api.catalog.MigrationParameter;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class MigrationProgressTest {

  private static final QueueDefinition QUEUE =
      new QueueDefinition(new QueueRef(1, 0), "/", "q", true, false, false, null, Map.of());

  private static Migration progress(@Nullable RemoteQueue there, @Nullable QueueStats here) {
    Reading reading = there == null ? null : new Reading(1, 4, List.of(), List.of(there));
    return MigrationProgress.of(
        new Migrations.State(
            "", MigrationParameter.Phase.RUNNING, 1, List.of("/"), List.of(), List.of()),
        List.of(new Migrations.Report(reading, List.of(), List.of())),
        List.of(),
        List.of(new Figures(QUEUE, 1, here, "")),
        2);
  }

  private static String sums(Migration migration) {
    return (Json.of(migration.getRabbitmq()) + " " + Json.of(migration.getQuorate()))
        .replace("\"", "");
  }

  @Test
  void aKnownZeroIsANumber() {
    assertThat(sums(progress(new RemoteQueue("/", "q", 0, 0, false), QueueStats.EMPTY)))
        .isEqualTo("{connections:4,consumers:0,messages:0} {connections:2,consumers:0,messages:0}");
  }

  @Test
  void aQueueWithoutCountsMakesTheSumOfItsBrokerUnknown() {
    Migration migration = progress(new RemoteQueue("/", "q", 0, 3, true), null);
    assertThat(sums(migration)).isEqualTo("{connections:4,consumers:3} {connections:2}");
    assertThat(Json.of(migration.getQueues(0)).toString()).doesNotContain("messages", "moved");
  }

  @Test
  void rabbitMqHasNoFiguresUntilTheyAreRead() {
    Migration migration = progress(null, QueueStats.EMPTY);
    assertThat(sums(migration)).startsWith("{} ");
    assertThat(migration.getQueues(0).getRabbitmq().hasMessages()).isFalse();
  }
}
