package io.quorate.raftqueue.raft.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.election.Election.Answer;
import io.quorate.raftqueue.raft.election.Election.Role;
import io.quorate.raftqueue.raft.election.Election.State;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * Node 2 of a group that node 1 leads. Has the cases that the liveness simulation does not draw.
 */
class ElectionTest implements Election.Replica {
  private static final int MIN_MS = 200;
  private static final int MAX_MS = 1_000;
  private static final int PING_MS = 400;

  private long nowMs;
  private long pingDueMs;
  private Role role = Role.FOLLOWER;
  private List<Integer> voters = List.of(1, 2, 3);
  private boolean isGone;
  private boolean isWriting;
  private boolean isSaturated;
  private final ElectionClock clock = new ElectionClock(() -> nowMs);
  private final Suspects suspects = new Suspects();
  private final Election election = new Election(2, MIN_MS, MAX_MS, clock, suspects, this);

  @Test
  void aPauseOfThisNodeIsNoSilenceOfTheLeader() {
    append(false);
    tick();
    nowMs += 60_000;
    assertThat(election.grantPreVote(3, true)).isFalse();
    assertThat(untilItStands()).isBetween(900L, 1_000L);
  }

  @Test
  void aLeaderOutlastsAPauseBeforeAndAfterItsTimerHasSeenIt() {
    role = Role.LEADER;
    tick();
    nowMs += 5_000;
    assertThat(election.majorityTimeoutMs()).isGreaterThan(6_900);
    tick();
    assertThat(election.majorityTimeoutMs()).isGreaterThan(6_900);
    run(3_000);
    assertThat(election.majorityTimeoutMs()).isEqualTo(2 * MAX_MS);
  }

  @Test
  void onlyRepeatedPausesAreReportedAndOnlyForAWhile() {
    tick();
    for (int pause = 0; pause < 3; pause++) {
      assertThat(clock.repeatedPauseMs()).isZero();
      nowMs += 520;
      tick();
    }
    assertThat(clock.repeatedPauseMs()).isEqualTo(500);
    run(11_000);
    assertThat(clock.repeatedPauseMs()).isZero();
  }

  @Test
  void lastingOverloadDoublesTheTimeoutOnlyForAConnectedLeader() {
    isSaturated = true;
    append(false);
    assertThat(untilItStands()).isEqualTo(MAX_MS);
    run(60_000);
    append(false);
    assertThat(untilItStands()).isEqualTo(2 * MAX_MS);
    isGone = true;
    append(false);
    assertThat(untilItStands()).isEqualTo(MIN_MS);
    isGone = false;
    run(Suspects.SUSPECTED_MS);
    isSaturated = false;
    run(8_000);
    append(false);
    assertThat(untilItStands()).isEqualTo(MAX_MS);
  }

  @Test
  void aFollowerNapsAsLongAsPingsArriveAndThenStandsInTime() {
    for (long seed = 0; seed < 500; seed++) {
      Random random = new Random(seed);
      long freezesMs = nowMs + 1_000 + random.nextInt(10_000);
      long nextPingMs = 0;
      long nextHeartbeatMs = 0;
      while (nowMs < freezesMs) {
        if (nowMs >= nextPingMs) {
          pingDueMs = nowMs + PING_MS;
          nextPingMs = pingDueMs + random.nextInt(MIN_MS);
        }
        if (nowMs >= nextHeartbeatMs) {
          append(random.nextInt(4) > 0);
          nextHeartbeatMs =
              nowMs + (election.state() == State.NAPPING ? Election.NAP_MS : MIN_MS / 2);
        }
        assertThat(tick()).as("seed %d", seed).isFalse();
      }
      assertThat(untilItStands()).as("seed %d", seed).isLessThan(1_200);
    }
  }

  @Test
  void aLeaderThatHasFallenSilentRegainsItsTrustOnlyAfterAWhile() {
    append(false);
    assertThat(untilItStands()).isEqualTo(MAX_MS);

    append(false);
    assertThat(election.grantPreVote(3, false)).isTrue();
    append(false);
    assertThat(untilItStands()).isEqualTo(MAX_MS / 2);

    run(Suspects.SUSPECTED_MS);
    append(false);
    assertThat(election.grantPreVote(3, false)).isFalse();
    assertThat(untilItStands()).isEqualTo(MAX_MS);
  }

  @Test
  void aLeaderWhoseHeartbeatsAreAlwaysLateIsReplaced() {
    for (long seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      bePunctual(Suspects.SUSPECTED_MS);
      long beganMs = nowMs;
      for (long nextMs = nowMs; !tick(); ) {
        assertThat(nowMs - beganMs).as("seed %d", seed).isLessThan(1_600);
        if (nowMs >= nextMs) {
          append(false);
          nextMs = nowMs + 240 + random.nextInt(600);
        }
      }
    }
  }

  @Test
  void aFollowerWithHalfOfTheArrearsBacksOneThatHasTimedOut() {
    append(false);
    run(300);
    append(false);
    assertThat(election.grantPreVote(3, false)).isFalse();

    run(300);
    append(false);
    assertThat(election.grantPreVote(3, false)).isTrue();
  }

  @Test
  void oneLongPauseLeavesTheLeaderHalfOfTheTimeout() {
    append(false);
    run(MAX_MS - 100);
    append(false);

    assertThat(untilItStands()).isEqualTo(MAX_MS / 2);
  }

  @Test
  void aLeaderThatIsPunctualHalfOfTheTimeStays() {
    for (long seed = 0; seed < 200; seed++) {
      long gapMs = 240 + 20 * new Random(seed).nextInt(35);
      append(false);
      for (long endMs = nowMs + gapMs; nowMs < endMs; ) {
        assertThat(tick()).as("seed %d", seed).isFalse();
      }
      assertThat(election.grantPreVote(3, true)).as("seed %d", seed).isFalse();
      bePunctual(gapMs);
    }
  }

  private void bePunctual(long ms) {
    for (long endMs = nowMs + ms; nowMs < endMs; run(MIN_MS / 2)) {
      append(false);
    }
  }

  @Test
  void aSilenceInOneGroupCountsInTheOthersOfThatLeaderOnly() {
    append(false);
    untilItStands();
    Election ofSameLeader = new Election(2, MIN_MS, MAX_MS, clock, suspects, this);
    Election ofOtherLeader = new Election(2, MIN_MS, MAX_MS, clock, suspects, this);
    ofSameLeader.onAppend(1, 1, MIN_MS, false);
    ofOtherLeader.onAppend(3, 1, MIN_MS, false);

    assertThat(ofSameLeader.grantPreVote(3, true)).isTrue();
    assertThat(ofOtherLeader.grantPreVote(1, true)).isFalse();
  }

  @Test
  void aLeaderThatWasGoneIsNotSuspectedAfterItsReturn() {
    isGone = true;
    append(false);
    untilItStands();
    isGone = false;
    append(false);

    assertThat(election.grantPreVote(3, true)).isFalse();
  }

  @Test
  void aClosedLinkEndsTheNapForGood() {
    pingDueMs = 3_600_000;
    append(true);
    run(1_500);
    isGone = true;
    tick();
    isGone = false;
    assertThat(untilItStands()).isEqualTo(MAX_MS);
  }

  @Test
  void theOnlyVoterStandsAtOnceAndAListenerNever() {
    voters = List.of();
    election.start(false);
    run(10_000);
    assertThat(election.state()).isEqualTo(State.LEADERLESS);
    voters = List.of(2);
    election.start(false);
    assertThat(tick()).isTrue();
  }

  @Test
  void ofTwoRivalsWithEqualLogsTheLowerNumberGoesOn() {
    untilItStands();
    role = Role.CANDIDATE;
    Election.Request request = election.request(true, 1);
    assertThat(election.grantPreVote(3, false)).isFalse();
    assertThat(request.onAnswer(Answer.REFUSED)).isPositive();
    assertThat(election.grantPreVote(1, false)).isTrue();
    assertThat(request.isOpen()).isFalse();
    assertThat(election.grantPreVote(3, true)).isFalse();
  }

  @Test
  void aCandidateThatNeverWinsDoesNotKeepItFromStanding() {
    do {
      assertThat(election.grantPreVote(1, true)).isTrue();
      assertThat(nowMs).isLessThan(MAX_MS);
    } while (!tick());
  }

  @Test
  void aDeposedLeaderDoesNotEndACandidacy() {
    role = Role.CANDIDATE;
    Election.Request request = election.request(false, 1);
    election.onAppend(1, 0, MIN_MS, false);
    assertThat(request.isOpen()).isTrue();
    append(false);
    assertThat(request.isOpen()).isFalse();
  }

  @Test
  void aFollowerWithALowerNumberStandsFirst() {
    election.onAppend(3, 1, MIN_MS, false);
    assertThat(untilItStands()).isBetween(MAX_MS + 50L, MAX_MS + 100L);
  }

  @Test
  void aSplitVoteDoesNotWaitForAFrozenMember() {
    role = Role.CANDIDATE;
    Election.Request toFrozen = election.request(false, 1);
    election.request(false, 1).onAnswer(Answer.REFUSED);
    run(MIN_MS);
    assertThat(toFrozen.isOpen()).isFalse();
  }

  @Test
  void aSlowWriteOfThisNodeIsNoSilenceOfTheLeader() {
    append(false);
    isWriting = true;
    run(2 * MAX_MS);
    assertThat(election.state()).isEqualTo(State.FOLLOWING);
  }

  private void append(boolean asksForNap) {
    election.onAppend(1, 1, MIN_MS, asksForNap);
  }

  private boolean tick() {
    nowMs += Election.TICK_MS;
    boolean stands = election.tick();
    clock.onTick(Election.TICK_MS, isSaturated);
    return stands;
  }

  private void run(long ms) {
    for (long endMs = nowMs + ms; nowMs < endMs; ) {
      tick();
    }
  }

  private long untilItStands() {
    long beganMs = nowMs;
    while (!tick()) {
      assertThat(nowMs - beganMs).isLessThan(10_000);
    }
    return nowMs - beganMs;
  }

  @Override
  public Role role() {
    return role;
  }

  @Override
  public long term() {
    return 1;
  }

  @Override
  public List<Integer> voters() {
    return voters;
  }

  @Override
  public boolean isBound(long inMs) {
    return false;
  }

  @Override
  public boolean isWriting() {
    return isWriting;
  }

  @Override
  public boolean isGone(int node) {
    return isGone;
  }

  @Override
  public long untilPingMs(int node) {
    return pingDueMs - nowMs;
  }
}
