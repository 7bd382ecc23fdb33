package io.quorate.raftqueue.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.ratis.TestCluster.Member;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("replication")
class GroupSleepTest {
  private static final int MIN_MS = 200;
  private static final int PING_MS = 400;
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

  /** The timer of a follower, with a leader that keeps its naps and then freezes. */
  @Test
  void aFollowerWaitsExactlyAsLongAsPingsArrive() {
    for (long seed = 0; seed < 500; seed++) {
      Random random = new Random(seed);
      AtomicLong now = new AtomicLong();
      GroupTimeouts timeouts =
          new GroupTimeouts(
              new RatisConfig.Limits(MIN_MS, 2 * MIN_MS, 1 << 20, 1 << 20),
              new Patience(MIN_MS, 0),
              now::get);
      long freezesMs = 1_000 + random.nextInt(10_000);
      long pingDueMs = random.nextInt(PING_MS);
      long nextPingMs = pingDueMs;
      long nextHeartbeatMs = 0;
      long heardMs = 0;
      while (now.get() - heardMs < timeouts.electionMs()) {
        if (now.get() < freezesMs && now.get() >= nextPingMs) {
          pingDueMs = now.get() + PING_MS;
          nextPingMs = pingDueMs + random.nextInt(MIN_MS / 4);
          timeouts.setLeaderPingDue(pingDueMs);
        }
        if (now.get() < freezesMs && now.get() >= nextHeartbeatMs) {
          timeouts.onAppend(1, MIN_MS, random.nextInt(4) > 0 ? pingDueMs : PeerPings.NEVER);
          heardMs = now.get();
          nextHeartbeatMs = heardMs + (timeouts.isNapping() ? GroupSleep.NAP_MS : MIN_MS / 2);
        }
        now.incrementAndGet();
      }

      assertThat(now.get())
          .as("seed %d", seed)
          .isBetween(freezesMs, freezesMs + PING_MS + MIN_MS / 2);
    }
  }

  @Test
  void aClosedConnectionEndsTheNapForGood() {
    AtomicLong now = new AtomicLong();
    Patience patience = new Patience(MIN_MS, 0);
    GroupTimeouts timeouts =
        new GroupTimeouts(
            new RatisConfig.Limits(MIN_MS, 2 * MIN_MS, 1 << 20, 1 << 20), patience, now::get);
    timeouts.onAppend(1, MIN_MS, AN_HOUR_MS);
    assertThat(timeouts.electionMs()).isEqualTo(MIN_MS + GroupSleep.NAP_MS);

    now.set(1_500);
    timeouts.setLeaderUnreachable(true);
    timeouts.setLeaderUnreachable(false);

    assertThat(timeouts.electionMs()).as("the silence counts from then").isEqualTo(1_500 + MIN_MS);
    timeouts.onAppend(1, MIN_MS);
    assertThat(timeouts.electionMs()).isEqualTo(MIN_MS);
    assertThat(patience.millis()).isEqualTo(MIN_MS);
  }

  private static RatisGroup group(Member member) {
    return (RatisGroup) member.group();
  }

  private static boolean isNapping(Member member) {
    return group(member).timeouts().isNapping();
  }
}
