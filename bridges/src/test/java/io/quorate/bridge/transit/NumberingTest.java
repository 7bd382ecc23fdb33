package io.quorate.bridge.transit;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.TransitQueue;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.queue.Producers;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NumberingTest {

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void noFloorPassesAWaitingMessageAndNoProducerOutgrowsItsDestination(long seed) {
    Random random = new Random(seed);
    Numbering numbering = new Numbering("run");
    List<PublishOptions.Number> queue = new ArrayList<>();
    Set<String> given = new HashSet<>();
    int longest = 0;
    for (int round = 0; round < 60; round++) {
      for (long i = Math.min(numbering.room(), random.nextInt(4_000)); i > 0; i--) {
        PublishOptions.Number number = numbering.next();
        queue.add(number);
        assertThat(given.add(number.producer() + " " + number.sequence())).isTrue();
        assertThat(number.floor()).isBetween(1L, queue.get(0).sequence());
        assertThat(number.sequence() - number.floor()).isLessThan(2L * Producers.MAX_RANGES);
      }
      longest = Math.max(longest, queue.size());
      int stuck = Math.min(queue.size(), random.nextInt(2));
      queue.subList(stuck, Math.min(queue.size(), stuck + random.nextInt(2_500))).clear();
      numbering.onSettled();
      numbering.onOldest(
          numbering.settled(), queue.isEmpty(), queue.isEmpty() ? null : queue.get(0));
    }
    assertThat(longest).isBetween(4_000, TransitQueue.WINDOW);
  }
}
