package io.quorate.raftqueue.raft.ratis.group;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class KeptLogTest {
  private static final long NOTHING = Long.MAX_VALUE;

  /** Entries 100 to 399, in three segments of 1,000 bytes. */
  private final KeptLog log =
      new KeptLog(new TreeMap<>(Map.of(100L, 1_000L, 200L, 1_000L, 300L, 1_000L)), 399);

  @Test
  void beginsWithTheLastEntryOfTheMemberThatIsFurthestBehind() {
    assertThat(log.firstIndex(List.of(399L, 250L), 10_000, 10_000)).isEqualTo(250);
  }

  @Test
  void isWholeForAMemberThatNobodyHasHeard() {
    assertThat(log.firstIndex(List.of(399L, KeptLog.UNKNOWN), 10_000, 10_000)).isEqualTo(100);
  }

  @Test
  void isAsLongAsItMayBeForAMemberThatNobodyHasHeard() {
    assertThat(log.firstIndex(List.of(399L, KeptLog.UNKNOWN), 2_500, 10_000)).isEqualTo(200);
    assertThat(log.firstIndex(List.of(399L, KeptLog.UNKNOWN), 10_000, 150)).isEqualTo(300);
  }

  @Test
  void hasNothingForAMemberThatNeedsTheSnapshotAnyway() {
    assertThat(log.firstIndex(List.of(99L), 10_000, 10_000)).isEqualTo(NOTHING);
    assertThat(new KeptLog(new TreeMap<>(), 399).firstIndex(List.of(KeptLog.UNKNOWN), 10, 10))
        .isEqualTo(NOTHING);
  }

  @Test
  void givesUpOnlyTheMembersThatAreBeyondALimit() {
    assertThat(log.firstIndex(List.of(150L, 250L), 2_500, 10_000)).isEqualTo(250);
    assertThat(log.firstIndex(List.of(150L, 250L), 10_000, 250)).isEqualTo(250);
    assertThat(log.firstIndex(List.of(150L, 250L), 0, 10_000)).isEqualTo(NOTHING);
  }
}
