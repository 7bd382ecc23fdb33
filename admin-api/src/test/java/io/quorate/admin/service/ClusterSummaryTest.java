package io.quorate.admin.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.v1.Shard;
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
}
