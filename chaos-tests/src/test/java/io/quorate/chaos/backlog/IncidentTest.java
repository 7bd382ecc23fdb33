package io.quorate.chaos.backlog;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.backlog.Incident.Absence;
import io.quorate.chaos.backlog.Incident.Kind;
import io.quorate.chaos.backlog.Incident.QueuePlan;
import io.quorate.chaos.backlog.Incident.Remedy;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class IncidentTest {
  private static final List<Incident> DRAWN =
      LongStream.range(2, 30).boxed().flatMap(seed -> Incident.draw(seed, 2).stream()).toList();

  @Test
  void aLongerRunOfASeedBeginsWithTheSameIncidents() {
    for (int seed = 0; seed < 4; seed++) {
      assertThat(Incident.draw(seed, 5).subList(0, 3)).isEqualTo(Incident.draw(seed, 3));
      assertThat(Incident.draw(seed, 3)).map(Incident::kind).contains(Kind.values());
    }
  }

  @Test
  void fourReorderingsOfAnySeedHaveEachKindAndALongerRunBeginsWithThem() {
    for (int seed = 0; seed < 4; seed++) {
      assertThat(Reordering.draw(seed, 6).subList(0, 4)).isEqualTo(Reordering.draw(seed, 4));
      assertThat(Reordering.draw(seed, 4)).map(Reordering::kind).contains(Reordering.Kind.values());
    }
    assertThat(Reordering.draw(1, 20)).map(Reordering::isLeaderKilled).contains(true, false);
  }

  @Test
  void aFewSeedsHaveEachFeature() {
    assertThat(DRAWN).map(Incident::absence).contains(Absence.values());
    assertThat(DRAWN).map(Incident::mistake).contains(Incident.Mistake.values());
    assertThat(DRAWN).map(Incident::node).containsOnly(1, 2, 3);
    assertThat(DRAWN).map(incident -> incident.queues().size()).containsOnly(1, 2, 3);
    assertThat(DRAWN).flatMap(Incident::queues).map(QueuePlan::remedy).contains(Remedy.values());
  }

  @Test
  void theRemediesOfALowDiskEndItsCause() {
    assertThat(DRAWN)
        .filteredOn(incident -> incident.kind() != Kind.ABSENT_NODE)
        .flatMap(Incident::queues)
        .isNotEmpty()
        .allMatch(queue -> queue.keptPercent() < 40);
  }
}
