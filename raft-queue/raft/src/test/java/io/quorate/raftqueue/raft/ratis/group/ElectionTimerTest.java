package io.quorate.raftqueue.raft.ratis.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.ratis.TestCluster;
import io.quorate.raftqueue.raft.ratis.TestCluster.Member;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.testing.TimeLimit;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses long timeouts, so that a busy machine does not change the results. */
@Tag("raft")
class ElectionTimerTest {
  private static final int MIN_MS = 2_000;
  private static final int MAX_MS = 5_000;

  @TempDir Path directory;

  private TestCluster cluster() throws Exception {
    TestCluster cluster =
        new TestCluster(
            directory,
            3,
            List.of(TestCluster.GROUP),
            new RatisConfig.Limits(MIN_MS, MAX_MS, 8 << 20, 1 << 30));
    cluster.startAll();
    return cluster;
  }

  @Test
  @Tag("timing")
  void anUnreachableLeaderIsReplacedAfterTheMinimumTimeout() throws Exception {
    try (TestCluster cluster = cluster()) {
      int dead = awaitFirstLeader(cluster);
      cluster.propose("before", null);
      cluster.awaitSizeEverywhere(1);
      cluster.stop(dead);
      cluster.running.values().forEach(member -> member.node.reachable(dead, false));
      long waitMs = runningMsUntilALeader(cluster);
      TimeLimit.check(() -> assertThat(waitMs).isLessThan(MIN_MS + 2_500));
      cluster.propose("after", null);
      cluster.awaitSizeEverywhere(2);
    }
  }

  @Test
  @Tag("timing")
  void aSilentLeaderIsReplacedAfterTheMaximumTimeout() throws Exception {
    try (TestCluster cluster = cluster()) {
      int dead = awaitFirstLeader(cluster);
      cluster.propose("before", null);
      cluster.awaitSizeEverywhere(1);
      cluster.stop(dead);
      long waitMs = runningMsUntilALeader(cluster);
      TimeLimit.check(() -> assertThat(waitMs).isLessThan(MAX_MS + 2_500));
    }
  }

  @Test
  void aBrokenConnectionDoesNotReplaceAWorkingLeader() throws Exception {
    try (TestCluster cluster = cluster()) {
      int leader = awaitFirstLeader(cluster);
      cluster.propose("before", null);
      long term = cluster.leading().group().status().term();
      for (Member member : cluster.running.values()) {
        member.node.reachable(leader, false);
      }
      Thread.sleep(2 * MIN_MS);
      assertThat(cluster.leader()).isEqualTo(leader);
      assertThat(cluster.leading().group().status().term()).isEqualTo(term);
    }
  }

  /** Leaves out the pauses of this process, as the clock of the elections does. */
  private static long runningMsUntilALeader(TestCluster cluster) {
    AtomicLong lastLookMs = new AtomicLong(ElectionTimer.nowMs());
    AtomicLong runningMs = new AtomicLong();
    TestCluster.await(
        () -> {
          long now = ElectionTimer.nowMs();
          runningMs.addAndGet(
              Math.min(now - lastLookMs.getAndSet(now), 2L * ElectionTimer.TICK_MS));
          return cluster.leaderOrZero() != 0;
        });
    return runningMs.get();
  }

  private static int awaitFirstLeader(TestCluster cluster) {
    TestCluster.await(
        Duration.ofSeconds(60),
        () -> cluster.running.values().stream().anyMatch(member -> member.group().leaseValid()));
    return cluster.leader();
  }
}
