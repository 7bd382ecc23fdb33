package io.quorate.raftqueue.raft.ratis.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.ratis.apply.LogCache;
import org.junit.jupiter.api.Test;

class SnapshotTakerTest {

  @Test
  void aCopyHurriesBeforeEitherBoundOfTheKeptLog() {
    assertThat(SnapshotTaker.isCopyUrgent(1 << 20, LogCache.SNAPSHOT_ENTRIES)).isFalse();
    assertThat(SnapshotTaker.isCopyUrgent(SnapshotTaker.MAX_LOG_FOR_FOLLOWER / 2, 1)).isTrue();
    assertThat(SnapshotTaker.isCopyUrgent(1, SnapshotTaker.MAX_ENTRIES_FOR_FOLLOWER / 2)).isTrue();
  }
}
