package io.quorate.raftqueue.raft.ratis.lease;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Times in milliseconds; the shortest election timeout is 300. */
class FollowerLeaseTest {
  private static final long START = Long.MAX_VALUE - 1_000_000_000; // nanoTime may wrap around

  private final FollowerLease lease = new FollowerLease();

  private static long at(long millis) {
    return START + millis * 1_000_000;
  }

  @Test
  void theLeaseIsInvalidBeforeTheFirstReply() {
    assertThat(lease.isValid(at(10))).isFalse();
  }

  @Test
  void theLeaseStartsAtTheSendTimeOfTheAppend() {
    lease.renew(at(20), 300, at(21));
    assertThat(lease.isValid(at(100))).isTrue();
    assertThat(lease.isValid(at(259))).isTrue();
    assertThat(lease.isValid(at(260))).isFalse();
  }

  @Test
  void aLateReplyToAnEarlierAppendIsIgnored() {
    lease.renew(at(100), 300, at(101));
    lease.renew(at(50), 300, at(100));
    assertThat(lease.isValid(at(339))).isTrue();
    assertThat(lease.isValid(at(340))).isFalse();
  }

  @Test
  void aLeaderHasNoLeaseAfterAPause() {
    lease.renew(at(20), 300, at(21));
    assertThat(lease.isValid(at(5000))).isFalse();
    lease.renew(at(160), 300, at(5001)); // sent before the pause, the answer read after it
    assertThat(lease.isValid(at(5002))).isFalse();
  }

  @Test
  void aShorterPromiseDoesNotEndALongerOne() {
    lease.renew(at(0), 1000, at(10));
    lease.renew(at(100), 200, at(110));
    assertThat(lease.isValid(at(799))).isTrue();
    assertThat(lease.isValid(at(800))).isFalse();
  }

  @Test
  void theRoundTripIgnoresOneLateReplyAndFollowsLastingOnes() {
    assertThat(lease.roundTripMs(at(0))).isEqualTo(Long.MAX_VALUE);
    lease.renew(at(0), 200, at(2));
    lease.renew(at(100), 200, at(700));
    assertThat(lease.roundTripMs(at(700))).isEqualTo(2);
    lease.renew(at(1100), 200, at(1270));
    assertThat(lease.roundTripMs(at(1270))).isEqualTo(170);
    assertThat(lease.roundTripMs(at(5000))).isEqualTo(Long.MAX_VALUE);
  }
}
