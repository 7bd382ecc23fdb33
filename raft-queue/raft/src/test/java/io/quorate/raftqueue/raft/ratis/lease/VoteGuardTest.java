package io.quorate.raftqueue.raft.ratis.lease;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;

/** Times in milliseconds; the shortest election timeout is 300. */
class VoteGuardTest {
  private static final long START = Long.MAX_VALUE - 1_000_000_000; // nanoTime may wrap around
  private static final int MIN = 300;

  private static long at(long millis) {
    return START + millis * 1_000_000;
  }

  private static VoteGuard guard() {
    return new VoteGuard(at(0));
  }

  @Test
  void noVoteFollowsAnAckWithinTheShortestTimeout() {
    VoteGuard guard = guard();
    assertThat(guard.mayAcknowledge(3, MIN, at(0))).isTrue();
    assertThat(guard.mayVote(4, false, at(MIN - 1))).isFalse();
    assertThat(guard.mayAcknowledge(3, MIN, at(MIN - 1))).isTrue();
    assertThat(guard.mayVote(4, false, at(MIN))).isFalse();
    assertThat(guard.mayVote(4, false, at(2 * MIN))).isTrue();
  }

  @Test
  void noAckToAnEarlierLeaderFollowsAVote() {
    VoteGuard guard = guard();
    assertThat(guard.mayVote(4, false, at(0))).isTrue();
    assertThat(guard.mayAcknowledge(3, MIN, at(1))).isFalse();
    assertThat(guard.mayAcknowledge(4, MIN, at(2))).isTrue();
  }

  @Test
  void aRefusedAckDoesNotDelayAVote() {
    VoteGuard guard = guard();
    assertThat(guard.mayVote(4, false, at(0))).isTrue();
    assertThat(guard.mayAcknowledge(3, MIN, at(1))).isFalse();
    assertThat(guard.mayVote(5, false, at(2))).isTrue();
  }

  @Test
  void aVoteForATransferIsSentAtOnce() {
    VoteGuard guard = guard();
    assertThat(guard.mayAcknowledge(3, MIN, at(0))).isTrue();
    assertThat(guard.mayVote(4, true, at(1))).isTrue();
  }

  @Test
  void anAckOfAnEarlierProcessDelaysAVote() {
    VoteGuard guard = new VoteGuard(at(MIN));
    assertThat(guard.mayVote(4, false, at(MIN - 1))).isFalse();
    assertThat(guard.mayVote(4, false, at(MIN))).isTrue();
  }

  @Test
  void aPromiseIsNeverShortened() {
    VoteGuard guard = guard();
    assertThat(guard.mayAcknowledge(3, 1_000, at(0))).isTrue();
    assertThat(guard.mayAcknowledge(3, 100, at(10))).isTrue();
    assertThat(guard.mayVote(4, false, at(999))).isFalse();
    assertThat(guard.mayVote(4, false, at(1_000))).isTrue();
  }

  /** Two followers, appends and elections in random order: a lease never outlives its term. */
  @Test
  void noOtherLeaderIsElectedWhileALeaseIsValid() {
    for (int seed = 0; seed < 2_000; seed++) {
      Random random = new Random(seed);
      VoteGuard[] voters = {guard(), guard()};
      FollowerLease[] leases = {newLease(), newLease()};
      long[] appendSent = {-1, -1};
      long now = 0;
      long term = 4;
      for (int step = 0; step < 200; step++) {
        now += random.nextInt(120);
        int one = random.nextInt(2);
        switch (random.nextInt(4)) {
          case 0 -> appendSent[one] = now;
          case 1, 2 -> {
            int promiseMs = random.nextInt(8) == 0 ? MIN + random.nextInt(1_000) : MIN;
            if (appendSent[one] >= 0 && voters[one].mayAcknowledge(3, promiseMs, at(now))) {
              leases[one].renew(at(appendSent[one]), promiseMs, at(now));
            }
          }
          default -> {
            // One of the followers stands; it needs its own vote and the other's.
            long standing = term++;
            if (voters[one].mayVote(standing, false, at(now))
                && voters[1 - one].mayVote(standing, false, at(now + random.nextInt(50)))) {
              assertThat(leases[0].isValid(at(now)) || leases[1].isValid(at(now)))
                  .as("seed %d: lease of the old leader at %d ms", seed, now)
                  .isFalse();
            }
          }
        }
      }
    }
  }

  private static FollowerLease newLease() {
    return new FollowerLease();
  }
}
