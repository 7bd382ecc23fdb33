package io.quorate.bridge.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.admin.Bridges.State;
import org.junit.jupiter.api.Test;

class OutageTest {
  private final Outage outage = new Outage();
  private long forwarded;
  private long nowMs;

  private boolean hasFailedAfter(int seconds, State state) {
    for (int i = 0; i < seconds; i++) {
      nowMs += 1_000;
      outage.observe(state, forwarded, nowMs);
    }
    return outage.hasFailed();
  }

  @Test
  void aMomentBetweenTwoFailuresIsNoRecovery() {
    assertThat(hasFailedAfter(3, State.TERMINATED)).isFalse();
    assertThat(hasFailedAfter(1, State.RUNNING)).isFalse();
    assertThat(hasFailedAfter(3, State.TERMINATED)).isTrue();
    assertThat(hasFailedAfter(1, State.RUNNING)).isTrue();
    assertThat(hasFailedAfter(2, State.RUNNING)).isFalse();
    assertThat(hasFailedAfter(3, State.TERMINATED)).isFalse();
  }

  @Test
  void aBlockedBridgeHasFailedOnlyIfItForwardsNothingForAMinute() {
    assertThat(hasFailedAfter(50, State.BLOCKED)).isFalse();
    forwarded++;
    assertThat(hasFailedAfter(50, State.BLOCKED)).isFalse();
    assertThat(hasFailedAfter(15, State.BLOCKED)).isTrue();
  }
}
