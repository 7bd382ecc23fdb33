package io.quorate.raftqueue.queue.leader.fifo;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LagTest {

  @Test
  void itNeverExceedsTheLongestWaitAndStaysCloseToIt() {
    for (int seed = 0; seed < 20; seed++) {
      Random random = new Random(seed);
      Lag lag = new Lag();
      ArrayDeque<Integer> arrivals = new ArrayDeque<>();
      long departed = 0;
      for (int second = 0; second < 2_000; second++) {
        for (int i = random.nextInt(second < 1_000 ? 20 : 5); i > 0; i--) {
          arrivals.add(second);
        }
        for (int i = random.nextInt(5 + seed); i > 0 && arrivals.poll() != null; i--) {
          departed++;
        }
        long waitMs = arrivals.isEmpty() ? 0 : 1_000L * (second - arrivals.element());
        assertThat(lag.look(departed, arrivals.size(), TimeUnit.SECONDS.toNanos(second)))
            .as("seed %d, second %d", seed, second)
            .isBetween(waitMs * 3 / 4, waitMs);
      }
    }
  }

  @Test
  void messagesThatHaveVanishedAreNotWaitedFor() {
    Lag lag = new Lag();
    lag.look(0, 1_000_000, 0);
    lag.look(0, 5, TimeUnit.SECONDS.toNanos(1));
    assertThat(lag.look(5, 5, TimeUnit.SECONDS.toNanos(2))).isZero();
  }
}
