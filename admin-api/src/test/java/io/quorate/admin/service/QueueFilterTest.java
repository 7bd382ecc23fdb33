package io.quorate.admin.service;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.admin.service.QueueStatsCollector.Figures;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.problems.QueueProblems;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.api.trash.Trash;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QueueFilterTest {

  /** Without policies. */
  private static final Catalog CATALOG =
      (Catalog)
          Proxy.newProxyInstance(
              Catalog.class.getClassLoader(),
              new Class<?>[] {Catalog.class},
              (proxy, method, arguments) ->
                  Map.of(
                          "membership",
                          Membership.NONE,
                          "settings",
                          QueueSettings.NONE,
                          "queues",
                          List.of())
                      .get(method.getName()));

  private static final Trash EMPTY_TRASH =
      (Trash)
          Proxy.newProxyInstance(
              Trash.class.getClassLoader(),
              new Class<?>[] {Trash.class},
              (proxy, method, arguments) -> List.of());

  private static final QueueDefinition QUEUE =
      new QueueDefinition(
          new QueueRef(1, 0),
          "my shop",
          "orders:EU",
          true,
          false,
          false,
          null,
          Map.of("x-queue-type", "quorum"));

  private static final QueueStats STATS =
      new QueueStats(1000, 5, 0, 0, 0, 0, 0, QueueStats.Dropped.NONE);

  private static QueueFilter parse(String filter) {
    return QueueFilter.parse(filter, CATALOG, new QueueProblems(CATALOG, EMPTY_TRASH));
  }

  private static boolean matches(String filter, @Nullable QueueStats stats) {
    QueueFilter parsed = parse(filter);
    return parsed.mayMatch(QUEUE) && parsed.matches(new Figures(QUEUE, 1, stats, ""));
  }

  @ParameterizedTest
  @CsvSource({
    "'', true",
    "ready>999, true",
    "ready>1000, false",
    "ready>=1000 consumers=0, true",
    "ready>=1000 consumers!=0, false",
    "messages:1005, true",
    "unacked<5, false",
    "unacked<=5 in=0, true",
    "type:quorum, true",
    "type!=quorum, false",
    "'vhost:\"my shop\"', true",
    "vhost:my, false",
    "policy:, true",
    "state:running, true",
    "state!=running, false",
    "problem:yes, true",
    "problem:no, false",
    "problem:no_consumer, true",
    "problem:paused, false",
    "problem!=paused, true",
    "eu ORD, true",
    "eu us, false",
    "orders:eu, true",
    "READY>1 orders, true"
  })
  void allConditionsHaveToHold(String filter, boolean expected) {
    assertThat(matches(filter, STATS)).isEqualTo(expected);
  }

  @Test
  void aQueueWithoutStatisticsMatchesNoFigure() {
    assertThat(matches("ready<1", null)).isFalse();
    assertThat(matches("ready>=0", null)).isFalse();
    assertThat(matches("state:down", null)).isTrue();
  }

  @Test
  void aQueueIsUndecidedIfOnlyItsUnknownFiguresKeepItOut() {
    Figures silent = new Figures(QUEUE, 1, null, "");
    assertThat(parse("ready>0").isUndecided(silent)).isTrue();
    assertThat(parse("ready>0 state:running").isUndecided(silent)).isTrue();
    assertThat(parse("state:running").isUndecided(silent)).isTrue();
    assertThat(parse("state:down").isUndecided(silent)).isFalse();
    assertThat(parse("ready>1000").isUndecided(new Figures(QUEUE, 1, STATS, ""))).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ready>many | expected a number, got 'many'",
        "redy>1 | expected one of bytes, consumers, in, messages, oldest, out, ready, unacked, got 'redy'",
        "vhost>a | expected vhost:VALUE or vhost!=VALUE",
        "state:up | expected down, paused or running, got 'up'",
        "problem:some | expected yes, no or one of unavailable, paused, no_consumer",
        "internal:some | expected yes or no, got 'some'"
      })
  void anInvalidConditionSaysWhatIsExpected(String filter, String expected) {
    assertThatThrownBy(() -> parse(filter)).hasMessageContaining(expected);
  }
}
