package io.quorate.raftqueue.raft.ratis.group;

import static io.quorate.raftqueue.raft.ratis.group.CheckedGroup.APPEND;
import static io.quorate.raftqueue.raft.ratis.group.CheckedGroup.INSTALL;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.ratis.FaultyDisk;
import io.quorate.raftqueue.raft.ratis.TestCluster;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import io.quorate.raftqueue.raft.ratis.storage.VoteFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The leader, node 1, fails when only some replicas know of a change of the members. */
@Tag("raft")
class InterruptedChangeTest {
  private static final List<Integer> FOUR = List.of(1, 2, 3, 4);

  @TempDir Path directory;
  private CheckedGroup group;

  @BeforeEach
  void found() throws IOException {
    group = new CheckedGroup(directory);
    group.cluster.ownLimits.put(1, TestCluster.STEADY);
    for (int node = 2; node <= 4; node++) {
      group.cluster.ownLimits.put(node, TestCluster.NEVER_A_CANDIDATE);
    }
    group.found();
  }

  @AfterEach
  void stop() {
    CodeInjectionForTesting.remove(APPEND);
    CodeInjectionForTesting.remove(INSTALL);
    group.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theOthersElectALeaderIfOnlyTheLeavingNodeWasReached(boolean listens) throws Exception {
    group.start(4);
    group.changeMembers(FOUR);
    group.check();
    List.of(2, 3).forEach(node -> group.cluster.running.get(node).node.refuse(Set.of(1)));

    group.replica(1).changeMembers(FOUR, List.of(1, 2, 3), listens ? List.of(4) : List.of());
    Thread.sleep(500); // time for node 4 to get ahead

    goOnWith(2, 3, 4);
  }

  /** The voters and the listeners after each step by which node 4 replaces node 3. */
  private static List<List<List<Integer>>> recipe(boolean isDead) {
    return List.of(
        List.of(CheckedGroup.FOUNDERS, List.of(4)),
        isDead ? List.of(List.of(1, 2), List.of(4)) : List.of(FOUR, List.of()),
        List.of(List.of(1, 2, 4), List.of()));
  }

  /** Beside a dead voter the leader is a second fault, so there it returns at once. */
  @ParameterizedTest(name = "dead: {0}, step {1} reaches only node {2}")
  @CsvSource({
    "true, 0, 4",
    "true, 1, 2",
    "true, 1, 4",
    "true, 2, 2",
    "true, 2, 4",
    "false, 0, 4",
    "false, 1, 2",
    "false, 1, 4",
    "false, 2, 2",
    "false, 2, 4"
  })
  void aReplacementEndsWhicheverStepIsInterrupted(boolean isDead, int step, int reached)
      throws Exception {
    List<List<List<Integer>>> steps = recipe(isDead);
    group.start(4);
    if (isDead) {
      group.stop(3);
    }
    steps.subList(0, step).forEach(roles -> group.changeMembers(roles.get(0), roles.get(1)));
    group.confirm();
    group.running().stream()
        .filter(node -> node != 1 && node != reached)
        .forEach(node -> group.cluster.running.get(node).node.refuse(Set.of(1)));
    RatisGroup leader = group.replica(1);
    long index = group.log(1).getNextIndex();
    leader.changeMembers(leader.members().all(), steps.get(step).get(0), steps.get(step).get(1));
    // A node without a vote gets the entry only after a majority of the voters.
    int holder = steps.get(step).get(0).contains(reached) ? reached : 1;
    group.until(() -> group.log(holder).getFlushIndex() >= index);

    restartWith(isDead ? 1 : 3, 2, 4);
    group.confirm();

    if (!isDead) {
      group.start(1);
    }
    steps
        .subList(step, steps.size())
        .forEach(roles -> group.changeMembersAt(2, roles.get(0), roles.get(1)));
    if (!isDead) {
      group.stop(3);
    }
    group.check();
    assertThat(group.replica(4).members().all()).containsExactly(1, 2, 4);
  }

  /** A crash would take the entry from the leader, which could not get the other vote again. */
  @Test
  void theLeavingNodeOfTwoGetsNoEntryThatTheLeaderHasNotForced() throws Exception {
    group.changeMembers(List.of(1, 2));
    group.stop(3);
    group.check();
    CountDownLatch works = new CountDownLatch(1);

    try (FaultyDisk unused =
        new FaultyDisk(group.files(1), () -> works.await(20, TimeUnit.SECONDS))) {
      group.replica(1).changeMembers(List.of(1, 2), List.of(1));
      group.assertNever(() -> !group.replica(2).members().includeSelf());
    } finally {
      works.countDown();
    }

    group.changeMembers(List.of(1));
    assertThat(group.replica(1).members().all()).containsExactly(1);
  }

  @Test
  void aMemberVotesForANodeWhoseAdditionItHasMissed() throws Exception {
    group.stop(3);
    group.start(4);
    group.changeMembers(FOUR);
    group.changeMembers(List.of(1, 3, 4));
    group.confirm();

    goOnWith(3, 4);
  }

  @Test
  void aListenerVotesAlthoughItHasMissedItsPromotion() throws Exception {
    group.changeMembers(List.of(1, 2), List.of(3));
    group.check();
    group.stop(3);
    group.changeMembers(CheckedGroup.FOUNDERS);
    group.confirm();

    goOnWith(2, 3);
  }

  /** The part of the log that node 2 has got still names node 3, whose log is longer. */
  @Test
  void aReplicaThatRestartsDuringItsCopyElectsNoRemovedMember() throws Exception {
    for (int i = 0; i < RatisProperties.MAX_ENTRIES_PER_APPEND; i++) {
      group.propose(1);
    }
    group.check();
    group.stop(3);
    group.changeMembers(List.of(1, 2));
    group.changeMembers(List.of(1));
    group.confirm();
    group.interruptCopy(1);
    assertThat(group.replica(2).members().all()).isEqualTo(CheckedGroup.FOUNDERS);
    group.cluster.ownLimits.remove(3);

    group.checkReturnOfRemovedMember();
  }

  /** A snapshot can name removed members too, and does not tell what has been committed since. */
  @Test
  void aNewReplicaLearnsWhatIsCommittedBeforeItGetsASnapshot() throws Exception {
    group.snapshot(1);
    group.start(4);
    CompletableFuture<String> first = new CompletableFuture<>();
    for (String point : List.of(APPEND, INSTALL)) {
      CodeInjectionForTesting.put(
          point,
          (local, remote, arguments) -> PeerIds.peerId(4).equals(local) && first.complete(point));
    }

    group.changeMembers(FOUR);

    assertThat(first).isCompletedWithValue(APPEND);
    group.check();
  }

  /** The vote of a deleted replica stays, and its group can be founded anew. */
  @Test
  void aGroupAddsANodeThatRemembersALaterTerm() throws Exception {
    VoteFiles.skipTerms(Files.createDirectories(group.files(4).resolve("current")));
    group.start(4);

    group.changeMembers(FOUR);

    group.check();
  }

  private void goOnWith(int... nodes) throws IOException {
    restartWith(nodes);
    group.check();
  }

  /** Only these nodes run from now on, and each of them may stand. */
  private void restartWith(int... nodes) throws IOException {
    group.running().forEach(group::stop);
    group.cluster.ownLimits.clear();
    group.start(nodes);
  }
}
