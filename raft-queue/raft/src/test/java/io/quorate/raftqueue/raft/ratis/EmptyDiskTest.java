package io.quorate.raftqueue.raft.ratis;

import static io.quorate.raftqueue.raft.ratis.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The leader and one follower have confirmed entries. That follower loses its disk and starts with
 * its old number, and the leader stops. The two that run must wait for the leader.
 */
@Tag("raft")
class EmptyDiskTest {

  /** An append has at most 64 entries. */
  private static final int CONFIRMED = 400;

  @TempDir Path directory;
  private TestCluster cluster;
  private int leader;
  private int stale;
  private int emptied;

  @BeforeEach
  void confirmWithoutOneNode() throws Exception {
    cluster = TestCluster.started(directory, 3);
    await(() -> cluster.tryPropose("first"));
    cluster.running.values().forEach(member -> await(() -> member.state().size() > 0));
    stale = cluster.follower();
    cluster.stop(stale);
    for (int i = 1; i < CONFIRMED; i++) {
      cluster.leading().group().propose(new byte[1_000], null);
    }
    await(() -> cluster.tryPropose("last"));
    leader = cluster.leader();
    emptied = cluster.follower();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void anEmptyReplicaElectsNoMemberThatIsBehind() throws Exception {
    List<String> confirmed = cluster.leading().state().entries();
    cluster.close();
    DurableFiles.delete(directory.resolve("n" + emptied));

    assertThatTheOthersWaitForTheLeader(confirmed);
  }

  @Test
  void aReplicaWithAPartOfItsLogBackIsNotElectedAlsoAfterARestart() throws Exception {
    List<String> confirmed = cluster.leading().state().entries();
    // The third node keeps the leader in office, and then returns to its older files.
    Path staleFiles = directory.resolve("n" + stale);
    Path older = directory.resolve("older");
    RatisNodeTest.copyTree(staleFiles, older);
    cluster.start(stale);
    cluster.awaitSizeEverywhere(confirmed.size());
    cluster.stop(emptied);
    DurableFiles.delete(directory.resolve("n" + emptied));
    try (SlowPort link = new SlowPort(cluster.port(emptied))) {
      link.bytesPerSecond = 100_000;
      cluster.running.values().forEach(m -> m.node.addPeer(emptied, "127.0.0.1", link.port()));
      TestCluster.Member refilled = cluster.start(emptied);
      await(() -> refilled.state().size() > 1);
      link.isDropping = true;
      cluster.close();
    }
    DurableFiles.delete(staleFiles);
    RatisNodeTest.copyTree(older, staleFiles);

    assertThatTheOthersWaitForTheLeader(confirmed);

    // With its whole log the replica counts again.
    cluster.stop(leader);
    await(() -> cluster.tryPropose("without the old leader"));
  }

  private void assertThatTheOthersWaitForTheLeader(List<String> confirmed)
      throws IOException, InterruptedException {
    cluster.start(stale);
    cluster.start(emptied);
    // Time for a wrong election. If it is too short, the test misses a defect but does not fail.
    TimeUnit.MILLISECONDS.sleep(3 * TestCluster.LIMITS.electionTimeoutMaxMs());
    cluster.start(leader);
    await(() -> cluster.tryPropose("after"));
    for (TestCluster.Member member : cluster.running.values()) {
      await(() -> member.state().entries().contains("after"));
      assertThat(member.state().size()).isGreaterThan(confirmed.size());
      assertThat(member.state().entries().subList(0, confirmed.size())).isEqualTo(confirmed);
    }
  }
}
