package io.quorate.bridge.migration;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** How often a large RabbitMQ is asked. */
class PaceTest {
  private static final int ITEMS = 15_000;
  private static final List<Integer> SIGNS = List.of(5_000);

  private final MirrorPace pace = new MirrorPace();

  @Test
  void aSmallBrokerIsListedInEachRound() {
    pace.onListed(1_000, 1, false, 0);
    assertThat(pace.listsAlways()).isTrue();
    pace.onListed(1_001, 1, false, 0);
    assertThat(pace.listsAlways()).isFalse();
  }

  @Test
  void aLargeBrokerIsListedSeldomOnceTwoListsAreEqual() {
    pace.isDue(SIGNS, 0);
    pace.onListed(ITEMS, 1, false, 0);
    assertThat(nextList(SIGNS, 0)).isEqualTo(3_000);
    pace.onListed(ITEMS, 1, false, 3_000);
    assertThat(nextList(SIGNS, 3_000)).isEqualTo(48_000);
  }

  @Test
  void aSignOfChangeOrOpenWorkEndsALongPause() {
    pace.isDue(SIGNS, 0);
    pace.onListed(ITEMS, 0, false, 0);
    assertThat(pace.isDue(SIGNS, 10_000)).isFalse();
    assertThat(pace.isDue(List.of(5_001), 10_000)).isTrue();
    pace.onListed(ITEMS, 0, true, 10_000);
    assertThat(nextList(List.of(5_001), 10_000)).isEqualTo(13_000);
  }

  @Test
  void fewQueuesOfALargeBrokerAreAskedOneByOne() {
    assertThat(interest(0, 250).needsList()).isTrue();
    assertThat(interest(499, 5_000).needsList()).isFalse();
    assertThat(interest(500, 5_000).needsList()).isTrue();
    assertThat(interest(5_000, 5_000).pauseMs()).isLessThan(Polls.LAG_MS / 2);
  }

  @Test
  void aQueueWithoutClientsAndMessagesNeedsNoFigures() {
    Lane lane = new Lane();
    lane.observe(Side.Counts.NONE, 0, 0, 1_000);
    assertThat(lane.isDormant(1_000)).isTrue();
    lane.observe(new Side.Counts(1, 0), 1, 0, 2_000);
    assertThat(lane.isDormant(2_000)).isFalse();
  }

  @Test
  void withoutAFigureOfBytesOnlyAnEmptyQueueHasRoomForThem() {
    Headroom headroom = new Headroom();
    Headroom.Capacity capacity = new Headroom.Capacity(100, 1_000);
    headroom.measure(capacity, 5, new RabbitSide.Use(0, 0, 5, -1), 0);
    assertThat(headroom.fits(1, 0)).isFalse();
    headroom.measure(capacity, 0, new RabbitSide.Use(0, 0, 5, -1), 0);
    assertThat(headroom.fits(1, 0)).isTrue();
  }

  private long nextList(List<?> signs, long fromMs) {
    long ms = fromMs;
    while (!pace.isDue(signs, ms)) {
      ms += 100;
    }
    return ms;
  }

  private static UseWatch.Interest interest(int queues, int total) {
    Set<QueueName> names =
        IntStream.range(0, queues)
            .mapToObj(number -> new QueueName("/", "q" + number))
            .collect(Collectors.toSet());
    return new UseWatch.Interest(names, total);
  }
}
