package io.quorate.raftqueue.raft.ratis.group;

import static io.quorate.raftqueue.raft.ratis.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.raft.NotProposedException;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.ratis.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.exceptions.TimeoutIOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("raft")
class ShortPathTest {
  @TempDir Path directory;

  @Test
  void theThreadThatCompletesTheMajorityAppliesTheEntry() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      List<String> threads = new CopyOnWriteArrayList<>();
      for (int i = 0; i < 50; i++) {
        cluster.propose("e" + i, (Runnable) () -> threads.add(Thread.currentThread().getName()));
      }
      // The updater may look just between the commit and the application of an entry.
      assertThat(threads)
          .filteredOn(name -> name.matches(".*(-replies|LogWorker).*"))
          .hasSizeGreaterThan(25);
      cluster.awaitSizeEverywhere(50);
    }
  }

  @Test
  void aLeaderAloneCommitsNothingAndPassesNoReadBarrier() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      cluster.propose("e", null);
      TestCluster.Member leader = cluster.leading();
      RaftGroup group = leader.group();
      await(() -> group.readBarrier().handle((passed, failure) -> failure == null).join());
      int node = cluster.leader();
      List.of(1, 2, 3).stream().filter(other -> other != node).forEach(cluster::stop);
      await(() -> !group.leaseValid());

      assertThatThrownBy(() -> group.readBarrier().get(20, TimeUnit.SECONDS))
          .hasCauseInstanceOf(NotProposedException.class);
      CompletableFuture<Void> proposed = group.propose(new byte[1], null);
      var log = ((RatisGroup) group).machine().division().getRaftLog();
      await(() -> log.getFlushIndex() == log.getNextIndex() - 1);
      ((RatisGroup) group).commitAtOnce();
      assertThat(proposed.isDone() && !proposed.isCompletedExceptionally()).isFalse();
      assertThat(leader.state().entries()).containsExactly("e");
    }
  }

  @Test
  void theSpareFollowerTakesOverFromOneWhoseDiskHangs() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      var field = RatisGroup.class.getDeclaredField("logDirectory");
      field.setAccessible(true);
      Object disk = field.get(cluster.running.get(cluster.leader() == 1 ? 2 : 1).group());
      RaftGroup leader = cluster.leading().group();
      for (int i = 0; i < 100; i++) {
        leader.propose(new byte[1], null).get(20, TimeUnit.SECONDS);
      }
      synchronized (disk) { // its log waits before each force
        for (int i = 0; i < 10; i++) {
          leader.propose(new byte[1], null).get(20, TimeUnit.SECONDS);
        }
      }
      cluster.awaitSizeEverywhere(110);
    }
  }

  /** The leader gives up a stream after 3 s, and sends the entry again on the next one. */
  @Test
  void anEntryThatIsSentAgainCountsOnlyWhenTheFollowerHasForcedIt() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 2, List.of(TestCluster.GROUP), TestCluster.STEADY)) {
      cluster.ownLimits.put(2, TestCluster.NEVER_A_CANDIDATE);
      cluster.startAll();
      cluster.awaitCaughtUp();
      cluster.propose("first", null);
      var field = RatisGroup.class.getDeclaredField("logDirectory");
      field.setAccessible(true);
      TestCluster.Member leader = cluster.running.get(1);
      synchronized (field.get(cluster.running.get(2).group())) { // its log waits before each force
        leader.group().propose(new byte[1], null);
        Thread.sleep(5_000);
        assertThat(leader.state().size()).isEqualTo(1);
      }
      cluster.awaitSizeEverywhere(2);
    }
  }

  @Test
  void entriesAroundTheSizeOfTheWriteBufferSurviveARestart() throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 1)) {
      int[] sizes = {16_300, 16_400, 300, (1 << 20) - 60, (1 << 20) - 20, 1 << 20, 300, 3 << 20};
      for (int size : sizes) {
        cluster.leading().group().propose(new byte[size], null).get(20, TimeUnit.SECONDS);
      }
      List<String> before = cluster.leading().state().entries();
      cluster.close();
      cluster.startAll();
      assertThat(cluster.leading().state().entries()).hasSize(sizes.length).isEqualTo(before);
    }
  }

  @Test
  void theTimerOfAnEarlierSnapshotDoesNotFailTheNextOne() {
    Throwable timeout = new CompletionException(new TimeoutIOException("within 60000ms"));
    assertThat(SnapshotTaker.isEarlierTimeout(timeout, TimeUnit.SECONDS.toNanos(1))).isTrue();
    assertThat(SnapshotTaker.isEarlierTimeout(timeout, TimeUnit.SECONDS.toNanos(60))).isFalse();
    assertThat(SnapshotTaker.isEarlierTimeout(new IllegalStateException(), 0)).isFalse();
  }
}
