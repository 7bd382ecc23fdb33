package io.quorate.raftqueue.thread;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SaturationTest {

  private long now;
  private double load;
  private final Saturation saturation = new Saturation(() -> now, () -> load, () -> false);

  private long share(int seconds) {
    for (int i = 0; i < 4 * seconds; i++) {
      now += 250_000_000;
      saturation.share(1);
    }
    return saturation.share(1_000);
  }

  @Test
  void waitingPaysWhenProcessorsAreBusy() {
    assertThat(share(10)).isZero();
    load = 0.45;
    assertThat(share(10)).isZero();
    load = 0.60;
    assertThat(share(10)).isBetween(70L, 80L);
    load = 0.80;
    assertThat(share(10)).isEqualTo(150);
    load = 1;
    assertThat(share(10)).isGreaterThan(990);
    load = -1; // unknown
    assertThat(share(10)).isGreaterThan(990);
    load = 0;
    assertThat(share(10)).isZero();
  }

  @Test
  void anOldLoadDoesNotCount() {
    load = 1;
    assertThat(share(10)).isGreaterThan(990);
    load = 0.2;
    now += 3_600_000_000_000L;
    assertThat(saturation.share(1_000)).isZero();
  }
}
