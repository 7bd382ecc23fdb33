package io.quorate.raftqueue.raft.ratis.group;

import static io.quorate.raftqueue.raft.ratis.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.election.Election;
import io.quorate.raftqueue.raft.ratis.AppendReceiver;
import io.quorate.raftqueue.raft.ratis.FaultyDisk;
import io.quorate.raftqueue.raft.ratis.ListState;
import io.quorate.raftqueue.raft.ratis.LogDamage;
import io.quorate.raftqueue.raft.ratis.RatisNode;
import io.quorate.raftqueue.raft.ratis.StalledThread;
import io.quorate.raftqueue.raft.ratis.TestCluster;
import io.quorate.raftqueue.raft.ratis.UnknownCandidates;
import io.quorate.raftqueue.raft.ratis.appends.FloorFields;
import io.quorate.raftqueue.raft.ratis.appends.LogInvariants;
import io.quorate.raftqueue.raft.ratis.internals.RatisInternals;
import io.quorate.raftqueue.raft.ratis.legacy.LostLogFile;
import io.quorate.raftqueue.raft.ratis.peers.PeerAddresses;
import io.quorate.raftqueue.raft.ratis.peers.RaftIdentity;
import io.quorate.raftqueue.raft.ratis.storage.DiscardedLog;
import io.quorate.raftqueue.raft.ratis.storage.FloorFiles;
import io.quorate.raftqueue.raft.ratis.storage.GroupSnapshot;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import io.quorate.raftqueue.raft.ratis.storage.SnapshotStore;
import io.quorate.raftqueue.raft.ratis.storage.VoteFiles;
import io.quorate.raftqueue.system.FileDigests;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** One real replica, to which the test sends what leaders would send, in an exact order. */
@Tag("raft")
class ScriptedLeaderTest {
  private static final List<Integer> THREE = List.of(1, 2, 3);
  private static final List<Integer> FOUR = List.of(1, 2, 3, 4);

  @TempDir Path directory;
  private TestCluster cluster;
  private RatisGroup replica;
  private ListState state;
  private RaftLog log;
  private AppendReceiver receiver;
  private Path files;
  private int self = 1;

  /** The replica has the entries 0 to 5 of term 1, and knows of no commit. */
  @BeforeEach
  void startWithEntries() throws Exception {
    cluster =
        new TestCluster(directory, 4, List.of(TestCluster.GROUP), TestCluster.NEVER_A_CANDIDATE);
    startAndFill();
  }

  private void startAndFill() throws Exception {
    start();
    append(
        1,
        0,
        members(1, 0, THREE),
        entry(1, 1),
        entry(1, 2),
        entry(1, 3),
        entry(1, 4),
        entry(1, 5));
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void aSnapshotDiscardsALogThatDisagrees() throws Exception {
    install(2, 3, members(2, 2, THREE));

    assertThat(log.getLastEntryTermIndex()).isNull();
    append(2, 2, entry(2, 4));
    restart();
    assertThat(log.getStartIndex()).isEqualTo(4);
  }

  @Test
  void aSnapshotLeavesALogThatAgrees() throws Exception {
    assertThat(install(1, 3, members(1, 0, THREE)))
        .isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);

    append(1, 1, entry(1, 6));
    await(() -> state.size() == 3);
  }

  @Test
  void aStartRemovesAStaleTailThatAnEarlierReleaseHasLeft() throws Exception {
    restartWithSnapshot(2, 3);

    assertThat(log.getLastEntryTermIndex()).isNull();
    assertThat(files.resolve(DiscardedLog.DIRECTORY)).isNotEmptyDirectory();
    append(2, 2, entry(2, 4));
  }

  @Test
  void aStartKeepsWhatWasAcknowledgedBehindStaleEntries() throws Exception {
    append(2, 1, entry(2, 4), entry(2, 5));

    restartWithSnapshot(2, 3);

    assertThat(log.getStartIndex()).isEqualTo(4);
    assertThat(log.getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(2, 5));
  }

  @Test
  void aCrashWithinAnInstallationLeavesAReplicaThatWorks() throws Exception {
    restartWithSnapshot(2, 9); // before the purge
    append(2, 2, entry(2, 10));

    cluster.stop(1);
    Files.move(files.resolve("sm"), files.resolve("sm.tmp20260101")); // between the two renames
    start();
    assertThat(state.entries()).containsExactly("snapshot 9");
  }

  @Test
  void anAppendThatReplacesEntriesKeepsItsMembers() throws Exception {
    append(2, 1, members(2, 3, THREE), members(2, 4, FOUR));

    assertThat(replica.members().all()).isEqualTo(FOUR);
  }

  @Test
  void aRepeatedAppendKeepsTheMembersOfLaterEntries() throws Exception {
    append(1, 1, members(1, 6, FOUR));

    append(1, 1, entry(1, 5));

    assertThat(replica.members().all()).isEqualTo(FOUR);
  }

  @Test
  void theMembersOfASnapshotHoldUntilTheLogNamesOthers() throws Exception {
    install(2, 9, members(2, 200, FOUR));

    append(2, 2, entry(2, 10));
    assertThat(replica.members().all()).isEqualTo(FOUR);
    restart();
    append(2, 2, entry(2, 11));
    assertThat(replica.members().all()).isEqualTo(FOUR);
  }

  @Test
  void storedMembersThatAreAheadOfTheLogOutlastAnAppend() throws Exception {
    VoteFiles.writeMembers(files.resolve("current"), members(2, 200, FOUR));
    restartWithSnapshot(2, 9);

    append(2, 2, entry(2, 10));

    assertThat(replica.members().all()).isEqualTo(FOUR);
  }

  @Test
  void theSnapshotOfADeposedLeaderChangesNoMembers() throws Exception {
    append(2, 1, members(2, 6, FOUR));

    assertThat(install(1, 3, members(1, 0, THREE))).isEqualTo(InstallSnapshotResult.NOT_LEADER);

    assertThat(replica.members().all()).isEqualTo(FOUR);
  }

  @Test
  void aSnapshotThatArrivesDuringARestoreIsReadAfterwards() throws Exception {
    CompletableFuture<Void> begun = new CompletableFuture<>();
    CompletableFuture<Void> mayRead = new CompletableFuture<>();
    state.beforeRestore =
        () -> {
          begun.complete(null);
          mayRead.join();
        };
    try {
      install(2, 9, members(2, 6, THREE));
      begun.get(20, TimeUnit.SECONDS);
      install(2, 20, members(2, 6, THREE));
      assertThat(admits(vote(2, 19))).isFalse();
      assertThat(admits(vote(2, 20))).isTrue();
    } finally {
      mayRead.complete(null);
    }

    await(() -> state.entries().contains("snapshot 20"));
    assertThat(state.events()).isEmpty();
  }

  @Test
  void aSnapshotThatArrivesAtTheEndOfAReloadIsRead() throws Exception {
    FutureTask<InstallSnapshotResult> second =
        new FutureTask<>(() -> install(2, 20, members(2, 6, THREE)));
    try (StalledThread updater = new StalledThread("appliedIndex: setUnconditionally")) {
      install(2, 9, members(2, 6, THREE));
      await(updater::isHeld);
      Thread sender = new Thread(second);
      sender.start();
      sender.join(500);
    }

    assertThat(second.get(20, TimeUnit.SECONDS)).isEqualTo(InstallSnapshotResult.SUCCESS);
    await(() -> state.entries().contains("snapshot 20"));
  }

  @Test
  void aSnapshotReplacesStoredMembersThatAreAheadOfTheLog() throws Exception {
    VoteFiles.writeMembers(files.resolve("current"), members(2, 200, FOUR));
    restartWithSnapshot(2, 9);

    install(3, 20, members(3, 15, THREE));

    assertThat(replica.members().all()).isEqualTo(THREE);
  }

  /** The cluster has grown from this node. Now the node gets the log anew, and the leader fails. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplicaDoesNotLeadAloneByTheMembersOfAnOldEntry(boolean isBeingAdded) throws Exception {
    restartEmpty();
    receive(
        FloorFields.name(heartbeat(2, 100), 100)
            .setInitializing(isBeingAdded)
            .addEntries(members(1, 0, List.of(1))));

    restart();
    await(() -> replica.election().state() != Election.State.LEADERLESS);
    Thread.sleep(500); // If this is too short, the test misses a defect but does not fail.

    assertThat(replica.currentTerm()).isEqualTo(2);
  }

  /** The cluster has grown from this node. Damage takes the entry that adds the others. */
  @Test
  void aReplicaDoesNotLeadAloneByTheMembersBeforeACut() throws Exception {
    append(1, 1, members(1, 6, List.of(1)), entry(1, 7), members(1, 8, THREE));
    cluster.stop(1);
    VoteFiles.writeMembers(files.resolve("current"), members(1, 8, THREE));
    LogDamage.LOST_WRITE.apply(files);
    start();
    append(1, 1, entry(1, 7));
    assertThat(replica.members().all()).containsExactly(1);
    cluster.stop(1);
    VoteFiles.writeMembers(files.resolve("current"), members(1, 6, List.of(1)));

    start();
    await(() -> replica.election().state() != Election.State.LEADERLESS);
    Thread.sleep(700); // If this is too short, the test misses a defect but does not fail.

    assertThat(replica.currentTerm()).isEqualTo(1);
    assertThat(files.resolve(FloorFiles.IN_DOUBT)).hasContent("1 8 1 2 3");
  }

  @Test
  void aReplicaWhoseLastFileIsMissingVotesOnlyForItsEntries() throws Exception {
    append(2, 1, entry(2, 6), entry(2, 7));
    cluster.stop(1);
    Files.delete(files.resolve("current/log_inprogress_6"));

    start();

    assertThat(admits(vote(2, 6))).isFalse();
    assertThat(admits(vote(2, 7))).isTrue();
  }

  @Test
  void aDamagedHeaderCostsNoEntry() throws Exception {
    cluster.stop(1);
    Files.write(files.resolve("current/log_inprogress_0"), new byte[8], StandardOpenOption.WRITE);

    start();

    assertThat(log.getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(1, 5));
  }

  @Test
  void aStartNamesTheDirectoryOfADamagedOlderFile() throws Exception {
    append(2, 1, entry(2, 6));
    cluster.stop(1);
    Path closed = files.resolve("current/log_0-5");
    byte[] bytes = Files.readAllBytes(closed);
    bytes[bytes.length - 1] ^= 1;
    Files.write(closed, bytes);

    assertThatThrownBy(this::start).hasMessageContainingAll(files.toString(), "checksum");
    assertThat(closed).hasBinaryContent(bytes);
  }

  /** With one old member, this is a cluster of one node that grows to two. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void aMemberThatRestartsDuringItsAdditionVotes(int oldMembers) throws Exception {
    LogEntryProto.Builder joint = members(1, 6, FOUR.subList(0, oldMembers + 1)).toBuilder();
    joint.getConfigurationEntryBuilder().addAllOldPeers(peers(FOUR.subList(1, oldMembers + 1)));
    assertVotesAfterRestart(joint.build());
  }

  @Test
  void aMemberThatRestartsWhileItBecomesAListenerVotes() throws Exception {
    LogEntryProto.Builder joint = members(1, 6, List.of(2, 3, 4)).toBuilder();
    joint
        .getConfigurationEntryBuilder()
        .addAllListeners(peers(List.of(1)))
        .addAllOldPeers(peers(FOUR));
    assertVotesAfterRestart(joint.build());
  }

  /** Node 2 has begun to change the role of node 3, and has died. */
  @ParameterizedTest
  @CsvSource({"true, 1", "true, 3", "false, 1"})
  void aNewLeaderEndsTheChangeOfARole(boolean getsVote, int successor) throws Exception {
    List<Integer> others = List.of(1, 2, 4);
    List<Integer> voters = getsVote ? FOUR : others;
    LogEntryProto.Builder joint = members(1, 6, voters).toBuilder();
    joint
        .getConfigurationEntryBuilder()
        .addAllOldPeers(peers(getsVote ? others : FOUR))
        .addAllOldListeners(peers(getsVote ? List.of(3) : List.of()))
        .addAllListeners(peers(getsVote ? List.of() : List.of(3)));
    append(1, 1, joint.build());
    for (self = 3; self <= 4; self++) {
      startAndFill();
      append(1, 1, joint.build());
    }

    cluster.stop(successor);
    cluster.ownLimits.put(successor, TestCluster.STEADY);
    RaftGroup leader = cluster.start(successor, THREE).group();

    await(() -> cluster.leaderOrZero() == successor && leader.status().members().equals(voters));
    if (!getsVote) {
      leader.changeMembers(voters, voters, List.of(3)).get(20, TimeUnit.SECONDS);
    }
    assertThat(cluster.tryPropose("after the change")).isTrue();
    cluster.awaitSizeEverywhere(6);
  }

  @Test
  void anUnknownCandidateNeedsALaterLogAndAnUnusedVote() throws Exception {
    assertThat(grants(4, vote(1, 4))).as("a shorter log").isFalse();
    assertThat(grants(4, vote(1, 5))).as("the same log").isFalse();
    assertThat(grants(5, vote(1, 6).toBuilder().setPreVote(true).build())).isTrue();
    assertThat(replica.currentTerm()).isEqualTo(1);
    assertThat(grants(4, vote(1, 6))).isTrue();

    restart();

    assertThat(grants(4, vote(1, 6))).as("a repeated request").isTrue();
    assertThat(grants(5, vote(1, 7))).as("an unknown rival").isFalse();
    assertThat(grants(2, vote(1, 7))).as("a known rival").isFalse();
    assertThat(grants(2, vote(2, 7))).as("the next term").isTrue();
    assertThat(grants(4, vote(2, 8))).as("after a vote for a member").isFalse();
    assertThat(grants(4, vote(1, 6))).as("an earlier term").isFalse();
  }

  @Test
  void anUnknownCandidateMustBeAheadOfTheSnapshot() throws Exception {
    restartWithSnapshot(1, 9);

    assertThat(grants(4, vote(1, 8))).isFalse();
    assertThat(grants(4, vote(1, 10))).isTrue();
  }

  @Test
  void aReplicaOutsideTheGroupRefusesAnUnknownCandidate() throws Exception {
    append(1, 1, members(1, 6, List.of(2, 3)));

    assertThat(grants(4, vote(1, 7))).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplicaThatIsBeingFilledRefusesACandidateBelowItsFloor(boolean restarts) throws Exception {
    restartEmpty();
    nameFloor(2, 200);
    if (restarts) {
      restart();
    }

    assertThat(admits(vote(2, 199))).isFalse();
    assertThat(admits(vote(1, 900))).as("a deposed leader").isFalse();
    assertThat(admits(vote(2, 200))).isTrue();
  }

  @Test
  void aBlankReplicaVotesOnlyInAFounding() throws Exception {
    restartEmpty();
    RequestVoteRequestProto ofEmpty = vote(0, -1).toBuilder().setPreVote(true).build();
    assertThat(admits(ofEmpty)).isTrue();

    assertThat(admits(vote(1, 5))).isFalse();

    assertThat(admits(ofEmpty)).as("after a sign that the group is not new").isFalse();
  }

  /** A deposed leader takes an emptied member for a new one, and knows too few commits. */
  @Test
  void aBlankReplicaTakesNoFloorFromWhatALeaderHasCommitted() throws Exception {
    restartEmpty();

    receive(heartbeat(1, 5).setInitializing(true));

    assertThat(admits(vote(1, 5))).isFalse();
    assertThat(files.resolve(FloorFiles.FIRM)).doesNotExist();
  }

  /** The replica has followed node 2 in term 3, and then a deposed leader reaches it first. */
  @Test
  void aHalfFilledReplicaKeepsItsFloorThroughARestart() throws Exception {
    restartEmpty();
    nameFloor(3, 200);
    append(3, 0, members(1, 0, THREE), entry(1, 1));
    restart();

    assertThatThrownBy(() -> receive(heartbeat(1, 1))).hasMessageContaining("a later leader");
    receive(heartbeat(4, 1)); // a new leader that has committed nothing yet

    assertThat(admits(vote(1, 5))).isFalse();
    assertThat(admits(vote(3, 200))).isTrue();
  }

  /** The process has died after it stored the floor, and before Ratis stored the term. */
  @Test
  void aReplicaHasTheTermOfItsFloor() throws Exception {
    restartEmpty();
    cluster.stop(1);
    Files.writeString(files.resolve(FloorFiles.FIRM), "3 200");
    start();

    assertThatThrownBy(() -> append(2, 0, members(1, 0, THREE)))
        .hasMessageContaining("a later leader");

    assertThat(log.getNextIndex()).isZero();
  }

  /** Otherwise later damage to the log of an only voter would keep it from standing for ever. */
  @Test
  void aFloorEndsWhenTheReplicaHasForcedItsEntry() throws Exception {
    restartEmpty();
    nameFloor(1, 1);
    append(1, 0, members(1, 0, THREE));
    assertThat(files.resolve(FloorFiles.FIRM)).hasContent("1 1");

    append(1, 1, entry(1, 1));

    await(() -> !Files.exists(files.resolve(FloorFiles.FIRM)));
  }

  @Test
  void theFloorOfASnapshotLastsUntilTheStateHasReadIt() throws Exception {
    CompletableFuture<Void> mayRead = new CompletableFuture<>();
    state.beforeRestore = mayRead::join;
    try {
      install(2, 9, members(2, 6, THREE));
      Thread.sleep(3 * ReplicaFloor.CHECK_MS); // If this is too short, the test misses a defect.

      assertThat(admits(vote(2, 8))).isFalse();
    } finally {
      mayRead.complete(null);
    }
    await(() -> !Files.exists(files.resolve(FloorFiles.FIRM)));
  }

  /** Nodes 3 and 4 report empty logs, as voters of long ago would report short ones. */
  @Test
  void neitherACutNorReportsLowerTheFirmFloor() throws Exception {
    restartEmpty();
    nameFloor(2, 200);
    append(2, 0, members(1, 0, List.of(1, 3, 4)), entry(1, 1), entry(1, 2));
    cluster.stop(1);
    LogDamage.FLIPPED_LAST_ENTRY.apply(files);
    cluster.start(3, List.of());
    cluster.start(4, List.of());
    start();
    await(() -> !Files.exists(files.resolve(FloorFiles.IN_DOUBT)));

    assertThat(admits(vote(2, 199))).isFalse();
    assertThat(admits(vote(2, 200))).isTrue();
  }

  /** The lost nodes had the entries 6 to 200, and another remaining node has those up to 7. */
  @Test
  void aRecoveryLowersTheFloorToTheLastRemainingEntry() throws Exception {
    cluster.stop(1);
    Files.writeString(files.resolve(FloorFiles.FIRM), "1 100");
    Files.writeString(files.resolve(FloorFiles.IN_DOUBT), "1 200 1 2 3");
    try (RatisNode node = RatisNode.create(cluster.config(1), List.of(), Map.of())) {
      node.setFloor(TestCluster.GROUP, 1, 7);
    }

    start();

    assertThat(admits(vote(1, 6))).isFalse();
    assertThat(admits(vote(1, 7))).isTrue();
  }

  @Test
  void theFileOfAnEmptiedMemberOfAnEarlierReleaseBecomesAFloor() throws Exception {
    cluster.stop(1);
    Files.writeString(files.resolve(LostLogFile.NAME), "200");

    start();

    assertThat(admits(vote(1, 199))).isFalse();
    assertThat(admits(vote(1, 200))).isTrue();
    assertThat(files.resolve(FloorFiles.FIRM)).hasContent("1 200");
    assertThat(files.resolve(LostLogFile.NAME)).doesNotExist();
  }

  private boolean admits(RequestVoteRequestProto vote) {
    return replica.admission().ofVote(vote) == null;
  }

  private void restartEmpty() throws IOException {
    cluster.stop(1);
    LogDamage.EMPTY_DISK.apply(files);
    start();
  }

  private void nameFloor(long term, long index) throws Exception {
    receive(FloorFields.name(heartbeat(term, -1), index));
  }

  private AppendEntriesRequestProto.Builder heartbeat(long term, long committed) {
    return AppendEntriesRequestProto.newBuilder()
        .setServerRequest(header())
        .setLeaderTerm(term)
        .setLeaderCommit(-1)
        .addCommitInfos(
            CommitInfoProto.newBuilder()
                .setServer(peers(List.of(2)).iterator().next())
                .setCommitIndex(committed));
  }

  private void receive(AppendEntriesRequestProto.Builder request) throws Exception {
    receiver.append(request.build()).get(20, TimeUnit.SECONDS);
  }

  /** The others may have had many elections without it. */
  @Test
  void aReplicaThatHasContinuedAloneHasALaterLogThanItsFormerGroup() throws Exception {
    cluster.stop(1);
    try (RatisNode node = RatisNode.create(cluster.config(1), List.of(), Map.of())) {
      node.continueAlone(TestCluster.GROUP);
    }
    start();
    await(() -> cluster.tryPropose("alone"));

    assertThat(replica.machine().division().getRaftLog().getLastEntryTermIndex())
        .isGreaterThan(TermIndex.valueOf(10_000, 500));
  }

  private boolean grants(int candidate, RequestVoteRequestProto vote) throws IOException {
    RequestVoteRequestProto request =
        vote.toBuilder()
            .setServerRequest(replica.header(PeerIds.peerId(candidate), PeerIds.peerId(self)))
            .build();
    return UnknownCandidates.reconsider(
            replica, request, replica.machine().division().getRaftServer().requestVote(request))
        .getServerReply()
        .getSuccess();
  }

  private void assertVotesAfterRestart(LogEntryProto joint) throws Exception {
    append(1, 1, joint);

    restart();

    assertThat(
            replica
                .machine()
                .division()
                .getRaftServer()
                .requestVote(vote(1, 7))
                .getServerReply()
                .getSuccess())
        .isTrue();
  }

  @Test
  void entriesThatReplaceOthersAreAcknowledgedOnlyWhenForced() throws Exception {
    Semaphore forces = new Semaphore(0);
    try (FaultyDisk unused = new FaultyDisk(files, () -> forces.tryAcquire(20, TimeUnit.SECONDS))) {
      CompletableFuture<AppendEntriesReplyProto> first = send(2, 1, entry(2, 2));
      send(2, 2, entry(2, 3));
      forces.release(); // for the header of the new segment
      await(() -> forces.availablePermits() == 0 && first.isDone());
      forces.release(100);

      assertThat(first).isCompletedExceptionally();
    }
  }

  @Test
  void aStartDoesNotFindAnEntryWhoseForceHasFailed() throws Exception {
    try (FaultyDisk unused = FaultyDisk.failing(files)) {
      assertThatThrownBy(() -> append(1, 1, entry(1, 6))).hasMessageContaining(FaultyDisk.FAILURE);
      assertThat(state.events().toString()).contains(FaultyDisk.FAILURE);
    }

    restart();

    assertThat(log.getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(1, 5));
  }

  /** A new term begins a segment, whose failure Ratis reports only with the entry behind it. */
  @Test
  void aFailedStartOfASegmentNamesTheErrorOfTheDisk() throws Exception {
    try (FaultyDisk unused = FaultyDisk.failing(files)) {
      assertThatThrownBy(() -> append(2, 1, entry(2, 2))).isInstanceOf(ExecutionException.class);
    }

    assertThat(state.events().toString()).contains(FaultyDisk.FAILURE);
  }

  @Test
  void aReplicaThatBreaksAnInvariantStops() throws Exception {
    assertThat(LogInvariants.findSnapshotConflict(log, TermIndex.valueOf(2, 3)))
        .contains("differs");
    assertThat(LogInvariants.findSnapshotConflict(log, TermIndex.valueOf(1, 9)))
        .contains("ends before");
    RatisInternals.forgetMembersFrom(replica.machine().division(), 0);

    assertThatThrownBy(() -> replica.checkLog(0)).hasMessageContaining("wrong members");

    assertThat(state.events().toString()).contains("wrong members");
    assertThatThrownBy(() -> send(1, 1, entry(1, 6))).hasMessageContaining("sits out");
  }

  private void start() throws IOException {
    TestCluster.Member member = cluster.start(self, THREE);
    replica = (RatisGroup) member.group();
    state = member.state();
    log = replica.machine().division().getRaftLog();
    files = cluster.directory(self);
    GroupRegistry groups = new GroupRegistry();
    groups.add(replica);
    receiver = new AppendReceiver(groups, new RaftIdentity(cluster.config(self)));
    receiver.setServer(replica.machine().division().getRaftServer());
  }

  private void restart() throws IOException {
    cluster.stop(1);
    start();
  }

  /** Puts a snapshot beside the log, which stays as it is. */
  private void restartWithSnapshot(long term, long index) throws IOException {
    cluster.stop(1);
    storeSnapshot(files, term, index);
    start();
  }

  private static GroupSnapshot storeSnapshot(Path root, long term, long index) throws IOException {
    SnapshotStore store = new SnapshotStore();
    store.open(root);
    Path file = store.newFile();
    Path attachments = store.newAttachments();
    ListState content = new ListState();
    content.apply(term, index, StandardCharsets.UTF_8.encode("snapshot " + index), null);
    content.writeSnapshot(file, attachments).join();
    return store.add(file, attachments, TermIndex.valueOf(term, index));
  }

  private InstallSnapshotResult install(long term, long index, LogEntryProto members)
      throws IOException {
    Path leader = Files.createTempDirectory(directory, "leader");
    SnapshotChunkProto.Builder chunk =
        SnapshotChunkProto.newBuilder()
            .setRequestId(UUID.randomUUID().toString())
            .setTermIndex(TermIndex.valueOf(term, index).toProto())
            .setDone(true);
    for (FileInfo file : storeSnapshot(leader, term, index).getFiles()) {
      chunk
          .addFileChunksBuilder()
          .setFilename(leader.relativize(file.getPath()).toString())
          .setData(ByteString.copyFrom(Files.readAllBytes(file.getPath())))
          .setFileDigest(ByteString.copyFrom(FileDigests.md5(file.getPath())))
          .setDone(true);
    }
    return receiver
        .install(
            InstallSnapshotRequestProto.newBuilder()
                .setServerRequest(header())
                .setLeaderTerm(term)
                .setSnapshotChunk(chunk)
                .setLastRaftConfigurationLogEntryProto(members)
                .build())
        .getResult();
  }

  private void append(long term, long previousTerm, LogEntryProto... entries) throws Exception {
    assertThat(send(term, previousTerm, entries).get(20, TimeUnit.SECONDS).getResult())
        .isEqualTo(AppendResult.SUCCESS);
  }

  private CompletableFuture<AppendEntriesReplyProto> send(
      long term, long previousTerm, LogEntryProto... entries) throws IOException {
    AppendEntriesRequestProto.Builder request =
        AppendEntriesRequestProto.newBuilder()
            .setServerRequest(header())
            .setLeaderTerm(term)
            .setLeaderCommit(-1)
            .addAllEntries(List.of(entries));
    if (entries[0].getIndex() > 0) {
      request.setPreviousLog(TermIndex.valueOf(previousTerm, entries[0].getIndex() - 1).toProto());
    }
    return receiver.append(request.build());
  }

  private RequestVoteRequestProto vote(long lastTerm, long lastIndex) {
    return RequestVoteRequestProto.newBuilder()
        .setServerRequest(header())
        .setCandidateTerm(lastTerm + 1)
        .setCandidateLastEntry(TermIndex.valueOf(lastTerm, lastIndex).toProto())
        .build();
  }

  private RaftRpcRequestProto header() {
    return replica.header(PeerIds.peerId(2), PeerIds.peerId(self));
  }

  private static LogEntryProto entry(long term, long index) {
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setStateMachineLogEntry(
            StateMachineLogEntryProto.newBuilder()
                .setClientId(ClientId.randomId().toByteString())
                .setLogData(ByteString.copyFromUtf8("entry " + index)))
        .build();
  }

  private LogEntryProto members(long term, long index, List<Integer> nodes) {
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setConfigurationEntry(RaftConfigurationProto.newBuilder().addAllPeers(peers(nodes)))
        .build();
  }

  private Iterable<RaftPeerProto> peers(List<Integer> nodes) {
    PeerAddresses addresses = new PeerAddresses();
    nodes.forEach(node -> addresses.put(node, "127.0.0.1", cluster.port(node)));
    return ProtoUtils.toRaftPeerProtos(addresses.members(nodes));
  }
}
