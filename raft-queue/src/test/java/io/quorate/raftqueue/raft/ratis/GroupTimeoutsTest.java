package io.quorate.raftqueue.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GroupTimeoutsTest {

  private final GroupTimeouts timeouts =
      new GroupTimeouts(
          new RatisConfig.Limits(200, 400, 1 << 20, 1 << 20), new Patience(200, 0), () -> 0);

  @Test
  void followersInALocalNetworkShareTheConfiguredRange() {
    timeouts.onAppend(1, Promise.neededFor(1, 200));
    assertThat(timeouts.candidateMs(0, 2)).isEqualTo(400);
    assertThat(timeouts.candidateMs(1, 2)).isEqualTo(500);
    timeouts.setLeaderUnreachable(true);
    assertThat(timeouts.candidateMs(0, 2)).isEqualTo(200);
    assertThat(timeouts.candidateMs(1, 2)).isEqualTo(300);
    assertThat(timeouts.minRpcTimeoutMs()).isEqualTo(200);
    assertThat(timeouts.maxRpcTimeoutMs()).isEqualTo(400);
  }

  @Test
  void distantFollowersStandARoundTripApart() {
    int roundTripMs = 330;
    timeouts.onAppend(1, Promise.neededFor(roundTripMs, 200));
    assertThat(timeouts.candidateMs(1, 4) - timeouts.candidateMs(0, 4)).isEqualTo(roundTripMs);
    assertThat(timeouts.maxRpcTimeoutMs() - timeouts.minRpcTimeoutMs()).isEqualTo(4 * roundTripMs);
  }
}
