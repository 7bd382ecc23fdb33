package io.quorate.raftqueue.queue;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class KeyCountsTest {

  @Test
  void countsAsAMapWhileItGrowsAndShrinks() {
    Random random = new Random(1);
    long[] keys = random.longs(2_000).toArray();
    KeyCounts counts = new KeyCounts();
    Map<Long, Integer> model = new HashMap<>();
    for (int step = 0; step < 120_000; step++) {
      long key = keys[random.nextInt(keys.length)];
      if (step % 40_000 < 5_000 || random.nextInt(100) == 0) {
        counts.add(key);
        model.merge(key, 1, Integer::sum);
      } else {
        counts.remove(key);
        model.computeIfPresent(key, (same, count) -> count == 1 ? null : count - 1);
      }
      assertThat(counts.of(key)).isEqualTo(model.getOrDefault(key, 0));
      assertThat(counts.size()).isEqualTo(model.size());
    }
    assertThat(counts.total()).isEqualTo(model.values().stream().mapToLong(count -> count).sum());
  }
}
