package io.quorate.admin.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.v1.Copy;
import io.quorate.admin.v1.Replica;
import io.quorate.admin.v1.Shard;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterSummaryTest {
  @Test
  void aReplicaThatHasItsSnapshotLacksOnlyTheRestOfTheLog() {
    Shard.Builder shard = Shard.newBuilder();
    shard.addReplicasBuilder().setNode(1).setCommitIndex(1_000).setAppliedIndex(1_000);
    shard.addReplicasBuilder().setNode(2).setCommitIndex(-1).setAppliedIndex(-1);
    shard.addReplicasBuilder().setNode(3).setCommitIndex(750).setAppliedIndex(750);

    assertThat(ClusterSummary.missingShare(shard.build(), 2)).isEqualTo(1);
    assertThat(ClusterSummary.missingShare(shard.build(), 3)).isEqualTo(0.25);
    assertThat(ClusterSummary.missingShare(shard.build(), 4)).isEqualTo(1);
  }

  @Test
  void aReplicaThatIsBehindShowsWhatItHasLeftToDo() {
    Shard.Builder shard = Shard.newBuilder().setCommitIndex(9_000);
    shard.addReplicasBuilder().setNode(1).setAppliedIndex(9_000);
    shard.addReplicasBuilder().setNode(2).setAppliedIndex(4_000);
    List<Integer> behind = List.of(2);

    assertThat(ClusterSummary.describeBehind(shard.build(), behind, node -> false))
        .isEqualTo("its replica on node 2 catches up, with 5000 log entries left to apply");
    assertThat(ClusterSummary.describeBehind(shard.build(), behind, node -> true))
        .isEqualTo("its replica on node 2 is behind, and takes no part");
    shard.addCopiesBuilder().setNode(2);
    assertThat(ClusterSummary.describeBehind(shard.build(), behind, node -> false))
        .isEqualTo("its replica on node 2 catches up from a copy");
  }

  @Test
  void theMissingBytesFallThroughAllStepsOfACopy() {
    Shard.Builder shard = Shard.newBuilder();
    shard.addReplicasBuilder().setNode(1).setCommitIndex(1_000).setAppliedIndex(1_000);
    Replica.Builder empty = shard.addReplicasBuilder().setNode(2).setCommitIndex(-1);
    assertThat(ClusterSummary.countMissingBytes(shard.build(), 2, 900)).isEqualTo(900);

    Copy.Builder copy = shard.addCopiesBuilder().setNode(2).setTotalBytes(50).setSentBytes(50);
    assertThat(ClusterSummary.countMissingBytes(shard.build(), 2, 900)).isEqualTo(850);
    copy.setTotalBytes(920).setSentBytes(400);
    assertThat(ClusterSummary.countMissingBytes(shard.build(), 2, 900)).isEqualTo(520);

    shard.clearCopies();
    empty.setCommitIndex(1_000); // the copy is installed, but not loaded yet
    assertThat(ClusterSummary.countMissingBytes(shard.build(), 2, 900)).isZero();
  }
}
