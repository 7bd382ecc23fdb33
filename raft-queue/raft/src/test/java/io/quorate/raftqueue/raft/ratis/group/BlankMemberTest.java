package io.quorate.raftqueue.raft.ratis.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.ratis.LogDamage;
import io.quorate.raftqueue.raft.ratis.TestCluster;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.raft.ratis.storage.FloorFiles;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The leader's part of the floor: the counterexamples of the model, with real leaders. */
@Tag("raft")
class BlankMemberTest {
  private static final List<Integer> FOUR = List.of(1, 2, 3, 4);
  private static final List<Integer> FIVE = List.of(1, 2, 3, 4, 5);

  /** With this timeout a leader that is cut off stays in office, as a frozen one does. */
  private static final RatisConfig.Limits PATIENT =
      new RatisConfig.Limits(200, 20_000, 8 << 20, 1 << 30);

  @TempDir Path directory;
  private CheckedGroup group;

  @AfterEach
  void stop() {
    CodeInjectionForTesting.remove(CheckedGroup.APPEND);
    group.close();
  }

  /** Node 5 has helped to replace node 1, which still has node 2 and all its own entries there. */
  @Test
  void aDeposedLeaderWithAMinorityFillsNobody() throws Exception {
    foundWithPatientLeader(FIVE);
    group.cluster.ownLimits.put(2, TestCluster.NEVER_A_CANDIDATE);
    group.stop(2);
    group.start(2);
    group.check();
    group.cutOff(Set.of(1, 2));
    group.until(() -> group.leader() > 2);
    group.confirm();
    group.stop(3, 4, 5);
    group.heal();
    LogDamage.EMPTY_DISK.apply(group.files(5));

    group.start(5);
    group.assertNever(() -> group.leader() != 0 || !group.replica(5).floor().isBlank());

    group.start(3, 4);
    group.check();
  }

  /** Node 1 has missed the addition of node 4, and begins to add that node itself. */
  @Test
  void aDeposedLeaderTakesNoEmptiedMemberForANewOne() throws Exception {
    foundWithPatientLeader(CheckedGroup.FOUNDERS);
    group.start(4);
    group.isolate(1);
    group.until(() -> group.leader() > 1);
    group.changeMembers(FOUR);
    group.confirm();
    group.stop(2, 3, 4);
    group.heal();
    LogDamage.EMPTY_DISK.apply(group.files(4));
    group.start(4);

    group.replica(1).changeMembers(CheckedGroup.FOUNDERS, FOUR, List.of());
    group.assertNever(() -> group.log(4).getNextIndex() > 0 || !group.replica(4).floor().isBlank());

    group.start(2, 3);
    group.check();
  }

  @Test
  void aReplicaThatIsAddedGetsANewEntryAsItsFloor() throws Exception {
    foundWithPatientLeader(CheckedGroup.FOUNDERS);
    long next = group.log(1).getNextIndex();
    dropAppends((node, append) -> node == 4 && append.getEntriesCount() > 0);
    group.start(4);

    group.replica(1).changeMembers(CheckedGroup.FOUNDERS, FOUR, List.of());

    group.until(() -> !group.replica(4).floor().isBlank());
    assertThat(group.replica(4).floor().current().firm().index()).isGreaterThanOrEqualTo(next);
    assertThat(group.files(4).resolve(FloorFiles.FIRM)).exists();
  }

  /**
   * A candidate may still hold a vote that the member gave before it was emptied. That candidate's
   * log ends before the new entry, and so does the log of each rival in its term.
   */
  @Test
  void anEmptiedMemberVotesForNoLogThatExistedBefore() throws Exception {
    foundWithPatientLeader(FIVE);
    long last = group.log(1).getNextIndex() - 1;

    group.stop(5);
    LogDamage.EMPTY_DISK.apply(group.files(5));
    group.start(5);

    group.until(() -> group.log(5).getFlushIndex() > last);
    group.until(() -> !Files.exists(group.files(5).resolve(FloorFiles.FIRM)));
    assertThat(group.log(5).get(last + 1).hasMetadataEntry()).isTrue();
    group.stop(5, 1);
    group.start(5);
    group.check();
  }

  /**
   * The first entry of a new leader can end a change of the voters, while the old voters can still
   * elect another leader. Here node 1 is such a leader of two, since node 2 takes no entries.
   */
  @Test
  void aLeaderWithoutACommitOfItsOwnFillsNobody() throws Exception {
    foundWithPatientLeader(List.of(1, 2));
    long next = group.log(1).getNextIndex();
    group.stop(1, 2);
    group.cluster.ownLimits.put(1, TestCluster.STEADY);
    group.cluster.ownLimits.put(2, TestCluster.NEVER_A_CANDIDATE);
    dropAppends((node, append) -> append.getEntriesCount() > 0);
    group.start(1, 2);
    group.until(() -> group.log(1).getFlushIndex() >= next);
    group.stop(2);
    CodeInjectionForTesting.remove(CheckedGroup.APPEND);
    LogDamage.EMPTY_DISK.apply(group.files(2));

    group.start(2);

    group.assertNever(() -> !group.replica(2).floor().isBlank());
  }

  /** The rest of the log of node 1 names only node 3, but node 2 has the cut entry. */
  @Test
  void theVotersFromBeforeACutMustReportToo() throws Exception {
    group = new CheckedGroup(directory, List.of(1, 3));
    group.found();
    group.close();
    Path doubt = Files.writeString(group.files(1).resolve(FloorFiles.IN_DOUBT), "900 1 1 2 3");

    group.start(1, 3);
    group.assertNever(() -> !Files.exists(doubt));

    group.cluster.start(2, List.of());
    group.until(() -> !Files.exists(doubt));
  }

  /** Node 3 is dead, and the damage at node 2 hides where its log ended. */
  @Test
  void theReportOfTheLeaderEndsADoubt() throws Exception {
    foundWithPatientLeader(CheckedGroup.FOUNDERS);
    group.stop(2, 3);
    Path doubt =
        Files.writeString(group.files(2).resolve(FloorFiles.IN_DOUBT), Long.MAX_VALUE + " 1 1 2 3");

    group.start(2);

    group.until(() -> !Files.exists(doubt));
    group.check();
  }

  /** Node 1 leads a term in which nothing has happened since node 2 has voted in a later one. */
  @Test
  void theReportOfADeposedLeaderEndsNoDoubt() throws Exception {
    foundWithPatientLeader(CheckedGroup.FOUNDERS);
    group.isolate(1);
    group.until(() -> group.leader() > 1);
    group.confirm();
    group.stop(2, 3);
    LogDamage.FLIPPED_LAST_ENTRY.apply(group.files(2));
    group.heal();

    group.start(2);

    group.assertNever(() -> !Files.exists(group.files(2).resolve(FloorFiles.IN_DOUBT)));
    group.start(3);
    group.check();
  }

  private void foundWithPatientLeader(List<Integer> founders) throws IOException {
    group = new CheckedGroup(directory, founders);
    group.cluster.ownLimits.put(1, PATIENT);
    group.found();
  }

  private static void dropAppends(BiPredicate<Integer, AppendEntriesRequestProto> isDropped) {
    CodeInjectionForTesting.put(
        CheckedGroup.APPEND,
        (local, remote, arguments) -> {
          AppendEntriesRequestProto append = (AppendEntriesRequestProto) arguments[1];
          if (isDropped.test(PeerIds.nodeOf((RaftPeerId) local), append)) {
            throw new IllegalStateException("the test drops this append");
          }
          return true;
        });
  }
}
