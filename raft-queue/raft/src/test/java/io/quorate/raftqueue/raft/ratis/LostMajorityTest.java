package io.quorate.raftqueue.raft.ratis;

import static io.quorate.raftqueue.raft.ratis.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.ReplicaSummary;
import io.quorate.raftqueue.raft.ratis.group.RatisGroup;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.raft.ratis.storage.FloorFiles;
import io.quorate.raftqueue.raft.ratis.storage.VoteFiles;
import io.quorate.raftqueue.system.DurableFiles;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two of three members are gone for good, and the third one continues alone. */
@Tag("raft")
class LostMajorityTest {

  @TempDir Path directory;

  private static List<String> propose(TestCluster cluster, int count) throws Exception {
    List<String> proposed = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      proposed.add("e" + i);
      cluster.propose("e" + i, null);
    }
    return proposed;
  }

  private static void changeMembers(TestCluster cluster, List<Integer> from, List<Integer> to)
      throws Exception {
    cluster.leading().group().changeMembers(from, to).get(30, TimeUnit.SECONDS);
  }

  @Test
  void theLastMemberHasAllItsEntriesAndGetsNewMembers() throws Exception {
    // The leader must still take an entry when it has just lost its majority.
    RatisConfig.Limits slow = new RatisConfig.Limits(500, 4000, 8 << 20, 1 << 30);
    List<Integer> founders = List.of(1, 2, 3);
    try (TestCluster cluster = new TestCluster(directory, 5, List.of(TestCluster.GROUP), slow)) {
      for (int node : founders) {
        cluster.start(node, founders);
      }
      List<String> expected = propose(cluster, 20);
      int last = cluster.leader();
      RatisGroup leading = (RatisGroup) cluster.leading().group();
      for (int lost : founders) {
        if (lost != last) {
          cluster.stop(lost);
          DurableFiles.delete(directory.resolve("n" + lost));
        }
      }
      leading.propose("not committed".getBytes(StandardCharsets.UTF_8), null);
      expected.add("not committed");
      Path guard = cluster.directory(last).resolve(FloorFiles.IN_DOUBT);
      cluster.stop(last);

      ReplicaSummary before;
      try (RatisNode node = RatisNode.create(cluster.config(last), List.of(), Map.of())) {
        before = node.summarize(TestCluster.GROUP);
        assertThat(before.voters()).containsExactly(Set.of(1, 2, 3));
        assertThat(before.writtenMs()).isBetween(1L, System.currentTimeMillis());
        assertThat(before.isPartial()).isFalse();
        assertThat(before.isCut()).isFalse();
        Files.writeString(guard, "9 9");
        assertThat(node.summarize(TestCluster.GROUP).isCut()).isTrue();
        node.setFloor(TestCluster.GROUP, before.term(), before.index());
        assertThat(node.summarize(TestCluster.GROUP)).isEqualTo(before);
        node.setFloor(TestCluster.GROUP, 999, 999);
        assertThat(node.summarize(TestCluster.GROUP).isPartial()).isTrue();
        node.continueAlone(TestCluster.GROUP);
      } // and the process dies before the group starts
      try (RatisNode node = RatisNode.create(cluster.config(last), List.of(), Map.of())) {
        ReplicaSummary after = node.summarize(TestCluster.GROUP);
        assertThat(after.voters()).containsExactly(Set.of(last));
        assertThat(after.isPartial()).isFalse();
        assertThat(after.index()).isEqualTo(before.index());
        assertThat(after.writtenMs()).isEqualTo(before.writtenMs());
      }

      cluster.start(last, founders);
      cluster.propose("after", null);
      expected.add("after");
      assertThat(cluster.leading().state().entries()).isEqualTo(expected);

      cluster.start(4, List.of());
      cluster.start(5, List.of());
      changeMembers(cluster, List.of(last), List.of(last, 4));
      changeMembers(cluster, List.of(last, 4), List.of(last, 4, 5));
      cluster.stop(last);
      cluster.propose("without it", null);
      expected.add("without it");
      cluster.start(last, founders);
      cluster.awaitSizeEverywhere(expected.size());
      for (TestCluster.Member member : cluster.running.values()) {
        assertThat(member.state().entries()).isEqualTo(expected);
      }
    }
  }

  /** The lost nodes were only away, and elect a leader of their own. */
  @Test
  void lostMembersThatReturnChangeNothing() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      List<String> expected = propose(cluster, 5);
      cluster.awaitSizeEverywhere(5);
      List<Path> ofLost = List.of(cluster.directory(2), cluster.directory(3));
      cluster.close();
      for (Path files : ofLost) {
        VoteFiles.skipTerms(files.resolve("current")); // or their terms alone would stop them
      }
      try (RatisNode node = RatisNode.create(cluster.config(1), List.of(), Map.of())) {
        node.continueAlone(TestCluster.GROUP);
      }
      TestCluster.Member survivor = cluster.start(1);
      survivor.node.refuse(Set.of(2, 3));
      cluster.propose("after", null);
      expected.add("after");

      cluster.running.remove(1);
      for (int election = 0; election < 3; election++) { // until their term is higher
        cluster.start(2);
        cluster.start(3);
        cluster.propose("by lost nodes", null);
        cluster.close();
      }
      cluster.running.put(1, survivor);
      survivor
          .group()
          .propose("last".getBytes(StandardCharsets.UTF_8), null)
          .get(10, TimeUnit.SECONDS);
      expected.add("last");
      assertThat(survivor.state().entries()).isEqualTo(expected);
      assertThat(survivor.state().events()).containsExactly("ready");
    }
  }

  /** The process dies when the directory with the vote is ready, before or after the move. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aCrashInTheMoveOfAReplicaKeepsItsVote(boolean hasMoved) throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      propose(cluster, 5);
      int voter = cluster.leader();
      Path replica = cluster.directory(voter);
      cluster.close();
      Path vote = Path.of("current", VoteFiles.VOTE);
      String before = Files.readString(replica.resolve(vote));
      Path next = replica.resolveSibling(ReplicaFiles.SUCCESSOR_PREFIX + replica.getFileName());
      Files.createDirectories(next.resolve("current"));
      Files.writeString(next.resolve(vote), hasMoved ? before : "term=");
      if (hasMoved) {
        Files.move(replica, replica.resolveSibling("removed-" + replica.getFileName()));
      }

      try (RatisNode node = RatisNode.create(cluster.config(voter), List.of(), Map.of())) {
        assertThat(node.isStored(TestCluster.GROUP)).isEqualTo(!hasMoved);
      }

      assertThat(replica.resolve(vote)).hasContent(before);
      assertThat(next).doesNotExist();
    }
  }

  @Test
  void aReplicaThatIsSetAsideIsMadeAnew() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      propose(cluster, 5);
      cluster.awaitSizeEverywhere(5);
      int stale = cluster.follower();
      cluster.stop(stale);
      try (RatisNode node = RatisNode.create(cluster.config(stale), List.of(), Map.of())) {
        Path aside = node.setAside(TestCluster.GROUP);
        Path vote = Path.of("current", VoteFiles.VOTE);
        assertThat(aside.resolve("current")).isNotEmptyDirectory();
        assertThat(
                aside
                    .resolveSibling(
                        GroupFounder.directoryName(
                            cluster.config(stale).cluster(), TestCluster.GROUP))
                    .resolve(vote))
            .hasSameTextualContentAs(aside.resolve(vote));
        assertThat(node.isStored(TestCluster.GROUP)).isFalse();
      }
      TestCluster.Member anew = cluster.start(stale);
      await(() -> anew.state().size() == 5);
    }
  }
}
