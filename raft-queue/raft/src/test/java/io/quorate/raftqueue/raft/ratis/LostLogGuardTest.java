package io.quorate.raftqueue.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LostLogGuardTest {
  @TempDir Path directory;
  private long lastIndex = -1;

  @Test
  void twoEmptiedMembersDoNotFoundTheGroupAnewBesideASurvivor() throws IOException {
    LostLogGuard guard = new LostLogGuard(directory, () -> lastIndex);
    assertThat(guard.admitElection(-1, true, () -> false)).isTrue();
    assertThat(guard.admitElection(400, true, () -> false)).isFalse();
    assertThat(guard.admitElection(-1, true, () -> false)).isFalse();
  }

  @Test
  void aLaterLeaderRaisesTheTargetThatAStaleOneHasSet() throws IOException {
    LostLogGuard guard = new LostLogGuard(directory, () -> lastIndex);
    guard.onAppend(1, 10);
    lastIndex = 5;
    guard.onAppend(2, 400);
    lastIndex = 10;
    assertThat(guard.admitElection(10, true, () -> false)).isFalse();
    lastIndex = 400;
    assertThat(guard.admitElection(400, true, () -> false)).isTrue();
  }

  @Test
  void onlyAMemberThatHasVotedElectsACandidateWithTheFirstEntry() throws IOException {
    assertThat(new LostLogGuard(directory, () -> -1).admitElection(0, true, () -> true)).isTrue();
    assertThat(new LostLogGuard(directory, () -> -1).admitElection(0, true, () -> false)).isFalse();
  }
}
