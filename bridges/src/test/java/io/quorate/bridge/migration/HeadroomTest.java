package io.quorate.bridge.migration;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.QueueSettings;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HeadroomTest {
  @ParameterizedTest
  @CsvSource({
    "x-max-length, 100, 7",
    "x-max-length-bytes, 10000, 7",
    "x-max-length-bytes, 200000, 0"
  })
  void aBacklogArrivesWithoutPassingTheLimit(String key, int limit, int consumedInATick) {
    Headroom.Capacity capacity =
        Headroom.Capacity.of(QueueSettings.of(Map.of(key, limit), Map.of(), Map.of()));
    Random random = new Random(limit);
    Queue<Integer> here = new ArrayDeque<>(random.ints(500, 1, 500).boxed().toList());
    Queue<Integer> there = new ArrayDeque<>(Collections.nCopies(100, 100));
    Headroom headroom = new Headroom();
    RabbitSide.Use listed = RabbitSide.Use.NONE;

    for (long nowMs = 200; nowMs < 60_000; nowMs += 200) {
      if (nowMs % 10_000 == 0) {
        listed = new RabbitSide.Use(1, 0, there.size(), bytes(there));
      }
      headroom.measure(capacity, there.size(), listed, nowMs);
      while (!here.isEmpty() && headroom.fits(here.element(), nowMs)) {
        headroom.take(here.element());
        there.add(here.remove());
      }
      assertThat((long) there.size()).isLessThanOrEqualTo(capacity.messages());
      assertThat(bytes(there)).isLessThanOrEqualTo(capacity.bytes());
      for (int i = 0; i < consumedInATick; i++) {
        there.poll();
      }
    }
    assertThat(here).isEmpty();
  }

  private static long bytes(Queue<Integer> sizes) {
    return sizes.stream().mapToLong(Integer::longValue).sum();
  }
}
