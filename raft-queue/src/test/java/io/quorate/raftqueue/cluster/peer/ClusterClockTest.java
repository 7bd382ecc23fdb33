package io.quorate.raftqueue.cluster.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Random;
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
  void goesOnEvenlyWhileNoTwoClocksAgree() {
    for (int seed = 1; seed <= 100; seed++) {
      Random random = new Random(seed);
      for (int step = 0; step < 100; step++) {
        int node = step < 3 ? 1 + step : 1 + random.nextInt(3);
        boolean isRight = step < 3 || random.nextInt(3) == 0;
        // The remainder keeps the wrong clocks of different nodes apart.
        long wrong = isRight ? 0 : (random.nextInt(5) - 2) * HOUR + node * 60_000L;
        if (node == 1) {
          error = wrong;
        } else {
          observe(node, wrong, random.nextInt(500));
        }
        time += random.nextInt(100_000);
        assertThat(clock.millis()).as("seed %d, step %d", seed, step).isEqualTo(time);
      }
    }
  }

  @Test
  void jumpsAsSoonAsAMajorityAgreesOnAnotherTime() {
    observe(2, 0, 1);
    observe(3, 0, 1);
    for (long correction : new long[] {HOUR, -HOUR}) {
      long before = clock.millis();
      error = correction;
      observe(3, 2 * correction, 1);
      assertThat(clock.millis()).isCloseTo(before, within(ClusterClock.TOLERANCE_MS + 3));
      observe(2, correction, 1);
      assertThat(clock.millis()).isEqualTo(time + correction);
    }
  }

  @Test
  void followsTheMedianOfClocksThatDriftApart() {
    for (long drift = 0; drift <= 60_000; drift += 100) {
      observe(2, drift, 1);
      observe(3, 2 * drift, 1);
      assertThat(clock.millis()).isCloseTo(time + drift, within(ClusterClock.TOLERANCE_MS + 3));
    }
  }

  @Test
  void holdsNoTimeOnWhichNoMajorityHasAgreed() {
    error = HOUR;
    assertThat(clock.millis()).isEqualTo(time + HOUR);
    observe(2, 0, 1);
    assertThat(clock.millis()).isCloseTo(time, within(ClusterClock.TOLERANCE_MS + 3));
    observe(3, 2 * HOUR, 1);
    assertThat(clock.millis()).isEqualTo(time + HOUR);
  }

  @Test
  void followsTheMajority() {
    observe(2, -HOUR, 1);
    observe(3, -HOUR, 1);
    assertThat(clock.millis()).isCloseTo(time - HOUR, within(ClusterClock.TOLERANCE_MS + 3));
  }

  @Test
  void theClocksOfRemovedNodesDoNotOutvoteACorrection() {
    observe(2, 0, 1);
    for (int node = 3; node <= 5; node++) {
      observe(node, 0, 1);
      clock.remove(node);
      observe(node, 0, 1);
    }
    assertThat(clock.millis()).isEqualTo(time);

    error = HOUR;
    observe(2, HOUR, 1);

    assertThat(clock.millis()).isEqualTo(time + HOUR);
  }
}
