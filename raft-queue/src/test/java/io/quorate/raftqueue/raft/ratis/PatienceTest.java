package io.quorate.raftqueue.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;

class PatienceTest {
  private final Patience patience = new Patience(200, 0);

  @Test
  void shortDelaysChangeNothing() {
    for (int now = 0; now < 20_000; now += 20) {
      patience.recordDelay(100, now);
    }
    assertThat(patience.millis()).isEqualTo(200);
  }

  @Test
  void oneFreezeCountsBrieflyAndUpToALimit() {
    for (int group = 0; group < 4; group++) {
      patience.recordDelay(30_000, 30_000 + group);
    }
    assertThat(patience.millis()).isEqualTo(1_500);
    assertThat(patience.lastingMs()).isEqualTo(200);
    patience.advance(33_000);
    assertThat(patience.millis()).isEqualTo(200);
  }

  @Test
  void repeatedDelaysCountInFullUntilItIsCalm() {
    for (int now = 2_000; now <= 6_000; now += 2_000) {
      patience.recordDelay(1_900, now);
    }
    patience.advance(11_000);
    assertThat(patience.millis()).isEqualTo(3_800);
    assertThat(patience.lastingMs()).isEqualTo(3_800);
    patience.advance(12_000);
    assertThat(patience.millis()).isEqualTo(200);
  }

  @Test
  void itStaysWithinItsBoundsAndCoversTheLatestDelay() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      Patience drawn = new Patience(200, 0);
      for (long now = 0; now < 100_000; now += random.nextInt(3_000)) {
        int delay = random.nextInt(1 << random.nextInt(16));
        drawn.recordDelay(delay, now);
        assertThat(drawn.millis())
            .as("seed %d", seed)
            .isBetween(Math.max(200, Math.min(2 * delay, 1_500)), Patience.MAX_MS);
      }
    }
  }

  @Test
  void lastingOverloadSetsAFloorThatOutlastsAStall() {
    long now = load(0, 29_000, true);
    assertThat(patience.forLeaderMs()).isEqualTo(200);
    now = load(now, 40_000, true);
    assertThat(patience.forLeaderMs()).isEqualTo(1_500);
    assertThat(patience.millis()).as("the limits of fitness").isEqualTo(200);
    now = load(now, 7_000, false);
    assertThat(patience.forLeaderMs()).isEqualTo(1_500);
    load(now, 1_000, false);
    assertThat(patience.forLeaderMs()).isEqualTo(200);
  }

  @Test
  void burstsOfLoadSetNoFloor() {
    long now = 0;
    for (int burst = 0; burst < 100; burst++) {
      now = load(now, 20_000, true);
      assertThat(patience.forLeaderMs()).isEqualTo(200);
      now = load(now, 5_000, false);
    }
  }

  private long load(long fromMs, long lengthMs, boolean isSaturated) {
    for (long now = fromMs + 20; now <= fromMs + lengthMs; now += 20) {
      patience.recordLoad(isSaturated, now);
      patience.advance(now);
    }
    return fromMs + lengthMs;
  }
}
