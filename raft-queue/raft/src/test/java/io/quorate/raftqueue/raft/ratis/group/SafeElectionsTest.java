package io.quorate.raftqueue.raft.ratis.group;

import static io.quorate.raftqueue.raft.ratis.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.raft.NotProposedException;
import io.quorate.raftqueue.raft.election.Election;
import io.quorate.raftqueue.raft.ratis.LogDamage;
import io.quorate.raftqueue.raft.ratis.StalledThread;
import io.quorate.raftqueue.raft.ratis.TestCluster;
import io.quorate.raftqueue.raft.ratis.peers.PeerAddresses;
import io.quorate.raftqueue.raft.ratis.peers.RaftIdentity;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.raft.ratis.storage.DiscardedLog;
import io.quorate.raftqueue.raft.ratis.storage.FloorFiles;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Who may vote and lead after damage, a lost disk, a restart or a failed transfer. */
@Tag("raft")
class SafeElectionsTest {
  private static final String APPEND = "RaftServerImpl.appendEntries";

  @TempDir Path directory;
  private CheckedGroup group;

  @BeforeEach
  void create() throws IOException {
    group = new CheckedGroup(directory);
  }

  @AfterEach
  void stop() {
    CodeInjectionForTesting.remove(APPEND);
    group.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"FLIPPED_LAST_ENTRY", "LOST_WRITE", "LOST_LAST_WRITE"})
  void aReplicaThatHasCutItsLogWaitsForTheIntactCopy(LogDamage damage) throws Exception {
    group.found();
    group.stop(3);
    group.confirm();
    group.confirm();
    group.close();
    damage.apply(group.files(2));
    group.start(2);
    group.stop(2); // the next start finds an intact log

    group.start(2, 3);
    group.assertNever(() -> group.leader() != 0);

    group.start(1);
    group.check();
    assertThat(group.files(2).resolve(DiscardedLog.DIRECTORY)).isNotEmptyDirectory();
    group.until(() -> !Files.exists(group.files(2).resolve(FloorFiles.IN_DOUBT)));
  }

  @Test
  void aReplicaThatHasCutItsLogElectsOneThatHasTheEntry() throws Exception {
    group.found();
    group.stop(2, 1, 3);
    LogDamage.FLIPPED_LAST_ENTRY.apply(group.files(2));

    group.start(1, 2);

    group.check();
  }

  @Test
  void anEmptiedMemberDoesNotServeADeposedLeader() throws Exception {
    group.cluster.ownLimits.put(1, new RatisConfig.Limits(200, 20_000, 8 << 20, 1 << 30));
    group.found();
    group.isolate(1); // with its timeout it stays the leader, as a frozen one does
    group.until(() -> group.leader() > 1);
    group.confirm();
    group.stop(2, 3);
    LogDamage.EMPTY_DISK.apply(group.files(3));
    group.start(3);

    group.propose(1);
    group.assertNever(() -> group.leader() != 0 || group.log(3).getNextIndex() > 0);

    group.heal();
    group.start(2);
    group.check();
  }

  @Test
  void aFailedTransferEndsTheTermInWhichTheTargetWasAsked() throws Exception {
    group.found();
    group.lead(1);
    long term = group.replica(1).currentTerm();
    String point = "RaftServerImpl.startLeaderElection";
    CompletableFuture<Boolean> thawed = new CompletableFuture<>();
    CodeInjectionForTesting.put(
        point, (local, remote, request) -> PeerIds.peerId(2).equals(local) && thawed.join());
    try {
      assertThatThrownBy(() -> group.replica(1).transferLeadership(2).join())
          .hasCauseInstanceOf(NotProposedException.class);
      group.confirm();
      group.until(() -> group.replica(1).currentTerm() > term);
    } finally {
      thawed.complete(true);
      CodeInjectionForTesting.remove(point);
    }
    group.check();
  }

  @Test
  void anElectionWritesItsVoteUnderTheLockOfTheReplica() throws Exception {
    group.start(1);
    RaftServer.Division division = group.replica(1).machine().division();
    RaftLog log = group.log(1);
    RaftStorageMetadata granted = RaftStorageMetadata.valueOf(6, PeerIds.peerId(2));
    FutureTask<Boolean> ownVote =
        new FutureTask<>(
            () -> {
              log.persistMetadata(RaftStorageMetadata.valueOf(5, PeerIds.peerId(1)));
              return true;
            });
    Thread election = new Thread(ownVote);

    synchronized (division) {
      election.start();
      await(() -> election.getState() == Thread.State.BLOCKED || ownVote.isDone());
      assertThat(ownVote).isNotDone();
      log.persistMetadata(granted);
    }

    ownVote.get();
    assertThat(log.loadMetadata()).isEqualTo(granted);
  }

  @Test
  void aNewLeaderThatAppliesNothingStepsDown() throws Exception {
    group.found();
    group.lead(1);
    RatisGroup stalled = group.replica(2);

    stalled
        .applier()
        .betweenEntries(
            () -> {
              group.confirm();
              group.until(
                  () -> {
                    int leader = group.leader();
                    if (leader != 0) {
                      group
                          .replica(leader)
                          .transferLeadership(2)
                          .exceptionally(failure -> null)
                          .join();
                    }
                    return stalled.status().role().equals("LEADER");
                  });
              long term = stalled.currentTerm();
              group.until(() -> stalled.currentTerm() > term);
              return true;
            });

    group.check();
  }

  /** Node 1 wins the first election, and is cut off before any other node has its entry. */
  @Test
  void anEmptiedMemberNeitherServesNorElectsTheFirstLeader() throws Exception {
    group.cluster.ownLimits.put(1, new RatisConfig.Limits(200, 20_000, 8 << 20, 1 << 30));
    group.cluster.ownLimits.put(2, TestCluster.NEVER_A_CANDIDATE);
    refuseEntriesFrom(0);
    group.start(1, 2);
    group.until(() -> group.log(1).getFlushIndex() == 0);
    long term = group.replica(1).currentTerm();
    group.stop(2);
    CodeInjectionForTesting.remove(APPEND);

    // For all that node 1 knows, nodes 2 and 3 have confirmed entries, and node 3 has lost them.
    group.start(3);
    group.assertNever(() -> group.log(3).getNextIndex() > 0);
    group.stop(1);
    group.cluster.ownLimits.remove(1);
    group.start(1);
    group.assertNever(() -> group.replica(1).currentTerm() > term);

    group.start(2);
    group.check();
  }

  /**
   * @param received how many of the two entries of the change reach the new member
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aGroupThatGrowsFromOneToTwoSurvivesARestartOfBoth(int received) throws Exception {
    group.cluster.start(1, List.of(1));
    group.start(4);
    group.confirm();
    long missed = group.log(1).getNextIndex() + 1 + received; // its floor comes before the change
    refuseEntriesFrom(missed);
    group.replica(1).changeMembers(List.of(1), List.of(1, 4));
    group.until(() -> group.log(1).getFlushIndex() >= missed);
    group.close();
    CodeInjectionForTesting.remove(APPEND);

    group.start(1, 4);

    group.check();
    assertThat(group.replica(4).members().all()).containsExactly(1, 4);
  }

  private static void refuseEntriesFrom(long index) {
    CodeInjectionForTesting.put(
        APPEND,
        (local, remote, arguments) -> {
          if (((AppendEntriesRequestProto) arguments[1])
              .getEntriesList().stream().anyMatch(entry -> entry.getIndex() >= index)) {
            throw new IllegalStateException("the test drops this append");
          }
          return true;
        });
  }

  @Test
  void aReplicaDoesNotStandWhileTheThreadOfItsLastElectionRuns() throws Exception {

    PeerAddresses addresses = new PeerAddresses();
    addresses.put(1, "127.0.0.1", group.cluster.port(1));
    try (StalledThread election = new StalledThread("submit vote requests");
        VoteChannels rival =
            new VoteChannels(addresses, new RaftIdentity(group.cluster.config(2)), null)) {
      group.start(1);
      group.until(election::isHeld);
      RatisGroup replica = group.replica(1);
      RaftRpcRequestProto header = replica.header(PeerIds.peerId(2), PeerIds.peerId(1));
      rival.requestVote(
          RequestVoteRequestProto.newBuilder()
              .setServerRequest(header)
              .setCandidateTerm(1)
              .build());
      group.until(() -> replica.currentTerm() == 1);

      replica.election().start(false); // ends its wait for the rival
      group.until(() -> replica.election().state() != Election.State.LEADERLESS);
      group.assertNever(() -> replica.status().role().equals("CANDIDATE"));
    }
    group.start(2);
    group.check();
  }

  /** The steps with which a shard replaces a dead voter. */
  @Test
  void aGroupGoesOnIfTheSuccessorOfADeadMemberFails() throws Exception {
    group.found();
    group.stop(3);
    group.start(4);
    group.changeMembers(CheckedGroup.FOUNDERS, List.of(4));
    awaitEndOfAddition(4);
    group.stop(4);
    group.changeMembers(List.of(1, 2), List.of(4));
    group.changeMembers(List.of(1, 2, 4), List.of());
    group.check();

    group.start(4); // as a listener, for all that it knows
    group.check();
    group.lead(4);
    group.stop(1);
    group.check();
  }

  /** Ratis ends the addition of a listener only when the adapter tells it to. */
  private void awaitEndOfAddition(int node) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    CodeInjectionForTesting.put(
        APPEND,
        (local, remote, arguments) ->
            PeerIds.peerId(node).equals(local)
                && !((AppendEntriesRequestProto) arguments[1]).getInitializing()
                && ended.complete(null));
    await(ended::isDone);
  }
}
