package io.quorate.raftqueue.raft.ratis.apply;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CatchUpTest {
  private static final int ENTRIES_PER_S = 100;

  private final CatchUp catchUp = new CatchUp();
  private long second;
  private long applied = -1;

  @Test
  void aMemberIsBehindUntilItHasWhatTheLeaderNamed() {
    assertThat(isCaughtUp()).isFalse();
    catchUp.onAppend(1, 500, applied, now());
    assertThat(isCaughtUp()).isFalse();
    applied = 500;
    assertThat(isCaughtUp()).isTrue();
  }

  @Test
  void aFounderIsBehindUntilItHasTheFirstEntry() {
    catchUp.onAppend(1, -1, applied, now());
    assertThat(isCaughtUp()).isFalse();
    applied = 0;
    assertThat(isCaughtUp()).isTrue();
  }

  @Test
  void reachingWhereTheLeaderWasLongAgoIsNotEnough() {
    follow(100, 20);
    assertThat(isCaughtUp()).isFalse();
    follow(25, 1);
    assertThat(isCaughtUp()).isTrue();
  }

  @Test
  void loadDoesNotUndoItUntilTheReplicaIsFarBehind() {
    follow(5, 0);
    for (int i = 0; i < 100; i++) {
      follow(1, 25);
      assertThat(isCaughtUp()).isTrue();
    }
    follow(100, 40);
    assertThat(isCaughtUp()).isFalse();
  }

  @Test
  void anElectionDoesNotUndoItAlthoughItDropsEntries() {
    follow(5, 0);
    catchUp.onAppend(1, applied + 50, applied, now());
    for (int i = 0; i < 100; i++) {
      second++;
      catchUp.onAppend(2, applied, applied, now());
      catchUp.onAppend(1, applied + 50, applied, now());
      assertThat(isCaughtUp()).isTrue();
    }
  }

  @Test
  void aReplicaThatWasCutOffOrSatOutOrNeedsASnapshotBeginsAgain() {
    follow(5, 0);
    second += 60;
    catchUp.onAppend(1, applied + 1, applied, now());
    assertThat(isCaughtUp()).isFalse();
    follow(5, 0);
    assertThat(isCaughtUp()).isTrue();
    catchUp.onSnapshot(true);
    assertThat(isCaughtUp()).isFalse();
    follow(5, 0);
    catchUp.onSatOut();
    assertThat(isCaughtUp()).isFalse();
  }

  @Test
  void aReplicaThatIsBeingAddedNeverCountsAsBehind() {
    assertThat(catchUp.isCaughtUp(false, applied, now())).isTrue();
    catchUp.onSnapshot(false);
    assertThat(isCaughtUp()).isTrue();
    second += 600;
    catchUp.onAppendToNewMember();
    assertThat(isCaughtUp()).isTrue();
    catchUp.onAppend(1, 500, applied, now());
    assertThat(isCaughtUp()).isTrue();
  }

  @Test
  void aLeaderRemainsCaughtUpWhenItHandsOver() {
    catchUp.onLeading(1);
    second += 600;
    assertThat(isCaughtUp()).isTrue();
    catchUp.onNotLeading(now());
    catchUp.onAppend(2, 500, applied, now());
    assertThat(isCaughtUp()).isTrue();
  }

  /** The leader commits at a steady rate, and the replica is some seconds behind it. */
  private void follow(int seconds, int lagSeconds) {
    for (int i = 0; i < seconds; i++) {
      second++;
      applied = Math.max(applied, (second - lagSeconds) * ENTRIES_PER_S);
      catchUp.onAppend(1, second * ENTRIES_PER_S + 1, applied, now());
    }
  }

  private boolean isCaughtUp() {
    return catchUp.isCaughtUp(true, applied, now());
  }

  private long now() {
    return TimeUnit.SECONDS.toNanos(second);
  }
}
