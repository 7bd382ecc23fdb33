package io.quorate.raftqueue.raft.ratis;

import static io.quorate.raftqueue.raft.ratis.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.raft.ratis.storage.OpenSegment;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member is away for some 250 KB of log, while a snapshot has 700 KB. */
@Tag("raft")
class AbsentMemberTest {
  private static final RatisConfig.Limits SMALL_SEGMENTS =
      new RatisConfig.Limits(300, 600, 8 << 20, 1 << 30, 32 << 10);

  @TempDir Path directory;
  private TestCluster cluster;
  private int absent;
  private long lastOfAbsent;

  @BeforeEach
  void leaveOneMemberBehind() throws Exception {
    cluster = new TestCluster(directory, 3, List.of(TestCluster.GROUP), SMALL_SEGMENTS);
    cluster.startAll();
    for (int i = 0; i < 6; i++) {
      propose(500, 200); // the state keeps these, and only the length of longer ones
    }
    takeSnapshots();
    absent = cluster.follower();
    lastOfAbsent = cluster.running.get(absent).group().status().commitIndex();
    cluster.stop(absent);
    propose(250, 1_000);
    takeSnapshots();
  }

  @AfterEach
  void close() {
    cluster.close();
  }

  @Test
  void getsOnlyTheEntriesFromANewLeader() throws Exception {
    int next = cluster.follower();
    await(
        () -> {
          cluster.leading().group().transferLeadership(next).exceptionally(failed -> null).join();
          return cluster.leader() == next;
        });
    propose(10, 1_000);
    takeSnapshots();
    assertReturnsWithoutASnapshot();
  }

  @Test
  void getsOnlyTheEntriesAfterARestartOfTheOthers() throws Exception {
    List<Integer> others = List.copyOf(cluster.running.keySet());
    cluster.close();
    for (int node : others) {
      cluster.start(node);
    }
    propose(10, 1_000);
    takeSnapshots();
    assertReturnsWithoutASnapshot();
  }

  private void assertReturnsWithoutASnapshot() throws IOException {
    ListState returned = cluster.start(absent).state();
    await(() -> returned.entries().equals(cluster.leading().state().entries()));
    assertThat(returned.restores()).as("its own snapshot, at the start").isEqualTo(1);
    // without another snapshot
    await(this::isPurgedOnTheOthers);
  }

  private boolean isPurgedOnTheOthers() {
    return cluster.running.keySet().stream()
        .allMatch(node -> node == absent || firstIndex(node) > lastOfAbsent);
  }

  private long firstIndex(int node) {
    try {
      return DurableFiles.list(cluster.directory(node).resolve("current")).stream()
          .mapToLong(OpenSegment::firstIndex)
          .min()
          .orElseThrow();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Adds entries to the state. An election on a busy machine may lose some, and is made up for. */
  private void propose(int count, int bytes) {
    byte[] entry = "x".repeat(bytes).getBytes(StandardCharsets.UTF_8);
    int goal = cluster.leading().state().size() + count;
    await(
        () -> {
          TestCluster.Member leader = cluster.leading();
          CompletableFuture<Void> last = CompletableFuture.completedFuture(null);
          for (int i = leader.state().size(); i < goal; i++) {
            last = leader.group().propose(entry, null);
          }
          last.exceptionally(failed -> null).orTimeout(30, TimeUnit.SECONDS).join();
          return leader.state().size() >= goal;
        });
  }

  private void takeSnapshots() {
    for (TestCluster.Member member : cluster.running.values()) {
      await(() -> member.state().size() == cluster.leading().state().size());
      await(
          () -> {
            member.group().takeSnapshot();
            return member.group().bytesSinceSnapshot() == 0;
          });
    }
  }
}
