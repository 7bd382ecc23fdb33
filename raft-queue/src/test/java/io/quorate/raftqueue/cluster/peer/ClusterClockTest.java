package io.quorate.raftqueue.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import org.junit.jupiter.api.Test;

class ClusterClockTest {

  private static final long HOUR = 3_600_000;

  /** Of all correct clocks. */
  private long time = 1_700_000_000_000L;

  /** Of this node's clock. */
  private long error;

  private final ClusterClock clock =
      new ClusterClock(() -> time + error, () -> time * 1_000_000 - 5);

  private void observe(int node, long difference, long ageMs) {
    clock.observe(node, time + difference - ageMs, ageMs * 1_000_000);
  }

  @Test
  void slowAnswersAreNotWrongClocks() {
    assertThat(clock.millis()).isEqualTo(time);
    observe(2, 0, 700);
    observe(3, 0, 900);
    assertThat(clock.millis()).isEqualTo(time);
    time += 5;
    assertThat(clock.millis()).isEqualTo(time);
  }

  @Test
  void oneWrongClockOfThreeHasNoEffect() {
    observe(2, 0, 1);
    for (long wrong : new long[] {HOUR, -HOUR}) {
      observe(3, wrong, 1);
      assertThat(clock.millis()).isEqualTo(time);
    }
    observe(3, 0, 1);
    for (long wrong : new long[] {HOUR, -HOUR}) {
      error = wrong;
      assertThat(clock.millis()).isCloseTo(time, within(ClusterClock.TOLERANCE_MS + 3));
    }
  }

  @Test
  void followsTheMajority() {
    observe(2, -HOUR, 1);
    observe(3, -HOUR, 1);
    assertThat(clock.millis()).isCloseTo(time - HOUR, within(ClusterClock.TOLERANCE_MS + 3));
  }
}
