package io.quorate.admin.service.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.quorate.admin.service.QueueStatsCollector.Figures;
import io.quorate.admin.v1.QueueProblemGroup;
import io.quorate.admin.v1.QueueProblemGroup.Member;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.problems.QueueProblems;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.api.stats.QueueStats.Traffic;
import io.quorate.raftqueue.api.trash.Trash;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The order and the groups of queues with a problem. */
class ProblemGroupsTest {

  private static final QueueProblems RULES =
      new QueueProblems(
          answering(
              Catalog.class,
              Map.of(
                  "membership",
                  Membership.NONE,
                  "settings",
                  QueueSettings.NONE,
                  "queues",
                  List.of())),
          answering(Trash.class, Map.of("unaskedOf", List.of())));

  private static <T> T answering(Class<T> type, Map<String, Object> answers) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> answers.get(method.getName())));
  }

  private static Figures queue(String name, @Nullable QueueStats stats) {
    return new Figures(
        new QueueDefinition(new QueueRef(1, 0), "/", name, true, false, false, null, Map.of()),
        1,
        stats,
        stats == null ? "shard 0 has no leader" : "");
  }

  private static QueueStats stats(long ready, int consumers, double in, boolean isFull) {
    return new QueueStats(
        ready,
        consumers,
        0,
        0,
        consumers,
        0,
        0,
        QueueStats.Dropped.NONE,
        new Traffic(0, in),
        Traffic.NONE,
        Traffic.NONE,
        0,
        0,
        isFull,
        null);
  }

  private static List<QueueProblemGroup> groupsOf(List<Figures> queues) {
    ProblemGroups groups = new ProblemGroups(RULES);
    queues.forEach(groups::add);
    return groups.toResponse().getGroupsList();
  }

  @Test
  void longBacklogsAtRestAreOneGroupBelowAShortOneThatGrows() {
    List<Figures> queues = new ArrayList<>();
    for (int i = 1; i <= 12; i++) {
      queues.add(queue("idle-" + i, stats(i * 100_000L, 0, 0, false)));
    }
    queues.add(queue("stuck", stats(1_500, 1, 20, false)));
    queues.add(queue("healthy", stats(0, 1, 0, false)));
    Collections.shuffle(queues, new Random(1));

    List<QueueProblemGroup> groups = groupsOf(queues);

    assertThat(groups)
        .extracting(
            QueueProblemGroup::getWorsening,
            QueueProblemGroup::getQueueCount,
            QueueProblemGroup::getMessages,
            QueueProblemGroup::getGrowthPerSecond)
        .containsExactly(tuple(true, 1, 1_501L, 20.0), tuple(false, 12, 7_800_000L, 0.0));
    assertThat(groups.get(1).getQueuesList())
        .extracting(Member::getName)
        .containsExactly("idle-12", "idle-11", "idle-10", "idle-9", "idle-8");
  }

  @Test
  void aQueueThatGrowsIsNotGroupedWithRestingOnesOfItsKind() {
    List<Figures> queues =
        List.of(queue("rests", stats(9_000, 0, 0, false)), queue("grows", stats(2, 0, 0.2, false)));

    assertThat(groupsOf(queues))
        .extracting(QueueProblemGroup::getKind, group -> group.getQueues(0).getName())
        .containsExactly(tuple("no_consumer", "grows"), tuple("no_consumer", "rests"));
  }

  @Test
  void theSeverityComesFirstAndThenWhatGetsWorse() {
    List<Figures> ranked =
        List.of(
            queue("down", null),
            queue("fast", stats(5, 0, 900, false)),
            queue("slow", stats(50_000, 0, 1, false)),
            queue("full", stats(10, 1, 0, true)),
            queue("long", stats(100_000_001, 0, 0, false)),
            queue("short", stats(1, 0, 0, false)),
            queue("healthy", stats(0, 1, 0, false)));

    assertThat(ranked.stream().map(queue -> Urgency.rankOf(queue, RULES)))
        .isSortedAccordingTo(Comparator.naturalOrder())
        .doesNotHaveDuplicates();
    List<QueueProblemGroup> groups = groupsOf(ranked);
    assertThat(groups.stream().flatMap(group -> group.getQueuesList().stream()))
        .extracting(Member::getName)
        .containsExactly("down", "fast", "slow", "full", "long", "short");
    assertThat(groups.get(0).hasMessages()).as("the messages of a silent queue").isFalse();
  }
}
