package io.quorate.raftqueue.raft.ratis.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.election.Election;
import io.quorate.raftqueue.raft.ratis.TestCluster;
import io.quorate.raftqueue.raft.ratis.TestCluster.Member;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("raft")
class GroupSleepTest {
  private static final int AN_HOUR_MS = 3_600_000;

  @TempDir Path directory;

  @Test
  void anIdleGroupSleepsWithFollowersThatGetPingsAndWakesWhenItIsUsed() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      cluster.propose("first", null);
      int leader = cluster.leader();
      RatisGroup leading = group(cluster.leading());
      long term = leading.currentTerm();
      List<Member> followers =
          cluster.running.values().stream().filter(other -> other != cluster.leading()).toList();

      followers.get(0).node.onPing(leader, AN_HOUR_MS);
      TestCluster.await(() -> isNapping(followers.get(0)));
      assertThat(isNapping(followers.get(1))).as("without pings").isFalse();
      followers.get(1).node.onPing(leader, AN_HOUR_MS);
      TestCluster.await(() -> isNapping(followers.get(1)));

      leading.readBarrier().get(30, TimeUnit.SECONDS);
      assertThat(leading.sleep().isAsleep()).isFalse();
      TestCluster.await(() -> followers.stream().noneMatch(GroupSleepTest::isNapping));
      cluster.propose("second", null);
      cluster.awaitSizeEverywhere(2);
      assertThat(leading.currentTerm()).isEqualTo(term);
    }
  }

  @Test
  void aSleepingLeaderIsReplacedAlthoughItsNodeStillSendsPings() throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 3)) {
      TestCluster.await(() -> cluster.tryPropose("first"));
      for (int node : cluster.running.keySet()) {
        cluster.running.values().forEach(member -> member.node.onPing(node, AN_HOUR_MS));
      }
      TestCluster.await(
          () -> cluster.running.values().stream().filter(GroupSleepTest::isNapping).count() == 2);

      cluster.stop(cluster.leader());

      TestCluster.await(() -> cluster.tryPropose("second"));
      assertThat(cluster.running).hasSize(2);
    }
  }

  private static RatisGroup group(Member member) {
    return (RatisGroup) member.group();
  }

  private static boolean isNapping(Member member) {
    return group(member).election().state() == Election.State.NAPPING;
  }
}
