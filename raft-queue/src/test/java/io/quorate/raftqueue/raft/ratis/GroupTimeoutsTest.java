package io.quorate.raftqueue.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GroupTimeoutsTest {
  private long nowMs;
  private final TimeoutParts node = new TimeoutParts(() -> nowMs * 1_000_000, true);

  @Test
  void aFollowerYieldsToARivalOnlyUntilANewLeaderAppends() {
    TimeoutParts.Group follower = node.new Group(() -> false, () -> false, () -> true, () -> 1);
    follower.onAppend(1, 200);
    follower.onElection(2);
    follower.onPreVoteGranted(1, 2);

    follower.onAppend(1, 200);
    assertThat(follower.yields()).isTrue();

    follower.onAppend(2, 200);
    assertThat(follower.yields()).isFalse();
  }

  @Test
  void aLeaderOutlastsAPauseThatItsTimerHasNotSeenYet() {
    TimeoutParts.Group leader = node.new Group(() -> true, () -> false, () -> true, () -> 1);
    assertThat(leader.maxMs()).isEqualTo(1_200);
    nowMs = 1_400;
    assertThat(leader.maxMs()).isEqualTo(2_800);
    node.onTick(1_400);
    assertThat(leader.maxMs()).isEqualTo(3_000);
  }

  @Test
  void theFirstFounderStandsFirstOnlyInTheFirstElection() {
    long[] term = {0};
    TimeoutParts.Group first = node.new Group(() -> false, () -> false, () -> false, () -> term[0]);
    TimeoutParts.Group later = node.new Group(() -> false, () -> false, () -> false, () -> term[0]);
    later.setLaterFounder();
    assertThat(later.minMs()).isGreaterThan(first.maxMs());
    term[0] = 1;
    assertThat(later.minMs()).isEqualTo(first.minMs());
  }

  @Test
  void aCandidateGivesUpBeforeRatisDoes() {
    TimeoutParts.Group candidate = node.new Group(() -> false, () -> true, () -> false, () -> 2);
    candidate.beforeCandidacy(2);
    assertThat(candidate.minMs()).isGreaterThan(candidate.voteMs(true));
    assertThat(candidate.minMs()).isGreaterThan(candidate.voteMs(false));
  }
}
