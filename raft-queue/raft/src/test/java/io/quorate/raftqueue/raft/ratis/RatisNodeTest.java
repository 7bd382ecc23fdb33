package io.quorate.raftqueue.raft.ratis;

import static io.quorate.raftqueue.raft.ratis.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.raft.NotProposedException;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.ratis.group.RatisGroup;
import io.quorate.raftqueue.raft.ratis.group.StreamLogAppender;
import io.quorate.raftqueue.raft.ratis.internals.RatisCalls;
import io.quorate.raftqueue.raft.ratis.internals.RatisInternals;
import io.quorate.raftqueue.raft.ratis.peers.RatisConfig;
import io.quorate.raftqueue.raft.ratis.storage.GroupSnapshot;
import io.quorate.raftqueue.raft.ratis.storage.PeerIds;
import io.quorate.raftqueue.raft.ratis.storage.SnapshotStore;
import io.quorate.raftqueue.raft.ratis.storage.VoteFiles;
import io.quorate.raftqueue.system.DurableFiles;
import io.quorate.raftqueue.system.FreePort;
import io.quorate.testing.TimeLimit;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.LeaderElectionManagementRequest;
import org.apache.ratis.protocol.exceptions.RaftException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.util.ProtoUtils;
import org.assertj.core.util.introspection.FieldSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("raft")
class RatisNodeTest {
  @TempDir Path directory;

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  @Test
  void entriesAreAppliedInOrderEverywhereWithContextOnTheProposerOnly() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      TestCluster.Member leader = cluster.leading();
      List<CompletableFuture<Void>> proposed = new ArrayList<>();
      for (int i = 0; i < 500; i++) {
        proposed.add(leader.group().propose(bytes("e" + i), i));
      }
      CompletableFuture.allOf(proposed.toArray(CompletableFuture[]::new)).get(20, TimeUnit.SECONDS);
      cluster.awaitSizeEverywhere(500);
      List<String> expected = IntStream.range(0, 500).mapToObj(i -> "e" + i).toList();
      assertThat(leader.state().contexts())
          .isEqualTo(IntStream.range(0, 500).boxed().map(Object.class::cast).toList());
      for (TestCluster.Member member : cluster.running.values()) {
        assertThat(member.state().entries()).isEqualTo(expected);
        if (member != leader) {
          assertThat(member.state().contexts()).isEmpty();
          assertThatThrownBy(() -> member.group().propose(bytes("x"), null).get())
              .hasCauseInstanceOf(NotProposedException.class);
        }
      }
      assertThat(leader.group().status().role()).isEqualTo("LEADER");
      assertThat(leader.group().status().leader()).isEqualTo(cluster.leader());
      assertThat(leader.group().bytesSinceSnapshot()).isEqualTo(500 * 4 - 110);
    }
  }

  @Test
  @Tag("timing")
  void committedEntriesSurviveTheLossOfTheLeader() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      for (int i = 0; i < 20; i++) {
        cluster.propose("e" + i, null);
      }
      int old = cluster.leader();
      long began = System.nanoTime();
      cluster.stop(old);
      Duration stop = Duration.ofNanos(System.nanoTime() - began);
      TimeLimit.check(() -> assertThat(stop).isLessThan(Duration.ofSeconds(5)));
      cluster.propose("after", null);
      cluster.awaitSizeEverywhere(21);
      assertThat(cluster.leading().state().entries()).endsWith("e19", "after");
      cluster.start(old);
      cluster.awaitSizeEverywhere(21);
    }
  }

  /** Found by the chaos suite: a damaged disk, seed 1002. */
  @Test
  void aRefusalHasOneLine() {
    RaftException refused = new RaftException("to n1: UNAVAILABLE\n\tat x.Y.z(Y.java:1)");
    assertThat(RatisCalls.failureReason(null, new CompletionException(refused)))
        .isEqualTo("to n1: UNAVAILABLE");
    assertThat(RatisCalls.failureReason(null, new RaftException(""))).isEmpty();
    assertThat(RatisCalls.failureReason(null, null)).isEqualTo("the group is closing");
  }

  /**
   * Found by the chaos suite: a damaged disk, seed 1002. gRPC alone would try about six times, with
   * increasing delays. A node that restarts in between would not be asked for its vote.
   */
  @Test
  void aPeerThatIsAwayIsTriedAgainWithEachElection() throws Exception {
    AtomicInteger tries = new AtomicInteger();
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket away = new ServerSocket(0, 50, loopback)) {
      int port = FreePort.reserve();
      Thread refusing = new Thread(() -> refuse(away, tries));
      refusing.start();
      RatisConfig config =
          new RatisConfig(
              "test",
              () -> "",
              1,
              "",
              List.of(
                  new RatisConfig.Peer(1, "127.0.0.1", port),
                  new RatisConfig.Peer(2, "127.0.0.1", away.getLocalPort())),
              directory,
              null,
              new RatisConfig.Limits(50, 100, 8 << 20, 1 << 30));
      try (RatisNode node = RatisNode.create(config, List.of(), Map.of())) {
        node.startGroup(node.addGroup(TestCluster.GROUP, new ListState()), List.of(1, 2));
        node.start();
        await(Duration.ofSeconds(20), () -> tries.get() > 12);
      }
    }
  }

  private static void refuse(ServerSocket away, AtomicInteger tries) {
    try {
      while (true) {
        away.accept().close();
        tries.incrementAndGet();
      }
    } catch (IOException e) {
      // the test has closed the socket
    }
  }

  /**
   * Found by the chaos suite, seed 3009: a node with an older copy of its disk received no entries
   * until a new one was proposed, but reported that it was ready.
   */
  @Test
  void aNodeWithAnOlderCopyOfItsDiskCatchesUpAlsoWhenNothingIsProposed() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      for (int i = 0; i < 20; i++) {
        cluster.propose("a" + i, null);
      }
      int damaged = cluster.follower();
      Path disk = directory.resolve("n" + damaged);
      cluster.stop(damaged);
      copyTree(disk, directory.resolve("old"));
      cluster.start(damaged);
      for (int i = 0; i < 20; i++) {
        cluster.propose("b" + i, null);
      }
      cluster.awaitSizeEverywhere(40);
      cluster.stop(damaged);
      DurableFiles.delete(disk);
      copyTree(directory.resolve("old"), disk);
      cluster.start(damaged);
      cluster.awaitSizeEverywhere(40);
    }
  }

  static void copyTree(Path from, Path to) throws IOException {
    try (Stream<Path> paths = Files.walk(from)) {
      for (Path path : paths.toList()) {
        Files.copy(path, to.resolve(from.relativize(path).toString()));
      }
    }
  }

  /**
   * Found by the chaos suite, seed 4006: a replica had an entry of a leader that never had a
   * majority. A heartbeat committed the entry, and the replica received no entries until the first
   * snapshot.
   */
  @Test
  void anAppendCommitsOnlyWhatItBrings() {
    AppendEntriesRequestProto heartbeat =
        AppendEntriesRequestProto.newBuilder().setLeaderCommit(0).build();
    assertThat(StreamLogAppender.limitCommitIndex(heartbeat).getLeaderCommit()).isEqualTo(-1);
    AppendEntriesRequestProto two =
        heartbeat.toBuilder()
            .setLeaderCommit(2)
            .addEntries(LogEntryProto.newBuilder().setIndex(0))
            .addEntries(LogEntryProto.newBuilder().setIndex(1))
            .build();
    assertThat(StreamLogAppender.limitCommitIndex(two).getLeaderCommit()).isEqualTo(1);
    AppendEntriesRequestProto later =
        heartbeat.toBuilder()
            .setLeaderCommit(7)
            .setPreviousLog(TermIndexProto.newBuilder().setIndex(7))
            .build();
    assertThat(StreamLogAppender.limitCommitIndex(later)).isSameAs(later);
  }

  /** The same defect: the other two replicas start empty in later terms. */
  @Test
  void aFirstEntryThatTheOthersDoNotKnowIsReplaced() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      cluster.propose("a", null);
      cluster.awaitSizeEverywhere(1);
      int late = cluster.follower();
      for (int node : List.of(1, 2, 3)) {
        Path log = cluster.directory(node).resolve("current");
        cluster.stop(node);
        if (node != late) {
          clearLog(log);
        }
      }
      for (int node : List.of(1, 2, 3)) {
        if (node != late) {
          cluster.start(node);
        }
      }
      for (int i = 0; i < 20; i++) {
        cluster.propose("b" + i, null);
      }
      assertThat(cluster.leading().group().status().term()).isGreaterThan(5);
      cluster.start(late);
      cluster.propose("c", null);
      cluster.awaitSizeEverywhere(21);
    }
  }

  private static void clearLog(Path log) throws IOException {
    for (Path file : DurableFiles.list(log)) {
      DurableFiles.delete(file);
    }
    Files.writeString(log.resolve(VoteFiles.VOTE), "term=5\nvotedFor=\n");
  }

  /** Found on a full disk: Ratis ended the election, but remained a candidate without requests. */
  @Test
  void anElectionWhoseVoteCannotBeWrittenEndsTheReplica() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 2)) {
      cluster.ownLimits.put(1, new RatisConfig.Limits(100, 200, 8 << 20, 1 << 30));
      cluster.ownLimits.put(2, TestCluster.NEVER_A_CANDIDATE);
      // Node 1 writes no vote before node 2 grants a pre-vote, so the obstacle is there in time.
      TestCluster.Member member = cluster.start(1);
      Path current = cluster.directory(1).resolve("current");
      // Ratis writes the new vote to a file of this name.
      Files.createDirectories(current.resolve(VoteFiles.VOTE + ".tmp"));
      cluster.start(2);
      await(() -> member.state().events().toString().contains("incomplete write of"));
    }
  }

  @Test
  void allNodesRestoreTheirStateFromDisk() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      for (int i = 0; i < 20; i++) {
        cluster.propose("e" + i, null);
      }
      cluster.close();
      cluster.startAll();
      cluster.leader();
      cluster.awaitSizeEverywhere(20);
      cluster.propose("after", "context");
      cluster.awaitSizeEverywhere(21);
    }
  }

  @Test
  void nodesThatStartedSeparatelyFormAGroupAfterARestart() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3, List.of(TestCluster.GROUP), TestCluster.STEADY)) {
      cluster.start(1);
      cluster.stop(1);
      cluster.start(2);
      cluster.stop(2);
      cluster.start(1);
      cluster.start(2);
      cluster.propose("e", null);
      cluster.start(3);
      cluster.awaitSizeEverywhere(1);
    }
  }

  @Test
  void aNodeThatWasDownCatchesUpFromASnapshot() throws Exception {
    try (TestCluster cluster =
        new TestCluster(
            directory,
            3,
            List.of(TestCluster.GROUP),
            new RatisConfig.Limits(300, 4_000, 8 << 20, 1 << 30, 64 << 10))) {
      cluster.startAll();
      cluster.awaitCaughtUp();
      cluster.propose("first", null);
      int down = cluster.follower();
      cluster.stop(down);
      String filler = "x".repeat(300); // the state keeps its length only: the log is the larger
      for (int i = 0; i < 2000; i++) {
        CompletableFuture<Void> proposed = cluster.leading().group().propose(bytes(filler), null);
        if (i % 500 == 499) { // the number of pending proposals is limited
          proposed.get(10, TimeUnit.SECONDS);
        }
      }
      cluster.propose("before snapshot", null);
      long before = cluster.leading().group().bytesSinceSnapshot();
      assertThat(before).isGreaterThan(300_000);
      for (TestCluster.Member member : cluster.running.values()) {
        await(() -> member.state().size() == 2002);
        member.group().takeSnapshot();
        await(() -> member.group().bytesSinceSnapshot() == 0);
      }
      // Ratis purges the log some time after the snapshot.
      await(() -> logBytes(cluster.directory(cluster.leader())) < 200_000);
      cluster.propose("after snapshot", null);

      TestCluster.Member late = cluster.start(down);
      cluster.awaitSizeEverywhere(2003);
      assertThat(late.state().entries()).isEqualTo(cluster.leading().state().entries());
      assertThat(late.state().restores()).isEqualTo(2);

      cluster.close();
      cluster.startAll();
      cluster.propose("after restart", null);
      cluster.awaitSizeEverywhere(2004);
    }
  }

  /** Found by the chaos suite: membership, seed 1. The first attempt to send the snapshot fails. */
  @Test
  void aNewMemberThatStartsLateGetsASnapshot() throws Exception {
    RatisConfig.Limits limits = new RatisConfig.Limits(300, 600, 8 << 20, 1 << 30, 64 << 10);
    try (TestCluster cluster = new TestCluster(directory, 2, List.of(TestCluster.GROUP), limits)) {
      TestCluster.Member leader = cluster.start(1, List.of(1));
      RaftGroup leading = cluster.leading().group();
      for (int i = 1; i <= 1000; i++) {
        CompletableFuture<Void> proposed = leading.propose(bytes("x".repeat(300)), null);
        if (i % 500 == 0) { // the number of pending proposals is limited
          proposed.get(30, TimeUnit.SECONDS);
        }
      }
      leader.group().takeSnapshot();
      await(() -> logBytes(cluster.directory(1)) < 200_000);

      try (RatisNode late = RatisNode.create(cluster.config(2), List.of(), Map.of())) {
        ListState state = new ListState();
        RaftGroup group = late.addGroup(TestCluster.GROUP, state);
        late.start();
        CompletableFuture<Void> added = leader.group().changeMembers(List.of(1), List.of(1, 2));
        assertThatThrownBy(() -> added.get(2, TimeUnit.SECONDS))
            .isInstanceOf(TimeoutException.class);
        late.startGroup(group, List.of());
        added.get(30, TimeUnit.SECONDS);
        // Ratis acknowledges the snapshot once it is on disk, and restores it on another thread.
        await(() -> state.size() >= 1000);
        assertThat(state.entries()).hasSize(1000).isEqualTo(leader.state().entries());
        assertThat(state.restores()).as("the empty state, then the snapshot").isEqualTo(2);
      }
    }
  }

  /**
   * The leader may die when a part of the members knows that a node was added, and that node does
   * not. Here a second new node is away, so the first one stays in between.
   */
  @Test
  void aNewNodeVotesBeforeItIsAMember() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 5)) {
      for (int node : List.of(1, 2, 3)) {
        cluster.start(node, List.of(1, 2, 3));
      }
      cluster.propose("entry", null);
      RatisGroup added = (RatisGroup) cluster.start(4, List.of()).group();
      int leader = cluster.leader();
      CompletableFuture<Void> change =
          cluster.leading().group().changeMembers(List.of(1, 2, 3), List.of(1, 2, 3, 4, 5));
      cluster.awaitSizeEverywhere(1);
      assertThat(added.members().includeSelf()).isFalse();
      assertThat(change).isNotDone();

      RatisGroup candidate = (RatisGroup) cluster.running.get(leader == 1 ? 2 : 1).group();
      cluster.stop(leader);
      await(() -> isGranted(candidate, leader == 1 ? 2 : 1, 4));
    }
  }

  private static boolean isGranted(RatisGroup candidate, int from, int to) {
    RequestVoteRequestProto request =
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(
                RaftRpcRequestProto.newBuilder()
                    .setRequestorId(PeerIds.peerId(from).toByteString())
                    .setReplyId(PeerIds.peerId(to).toByteString())
                    .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(candidate.groupId())))
            .setCandidateTerm(candidate.currentTerm() + 1)
            .setPreVote(true)
            .setCandidateLastEntry(
                TermIndexProto.newBuilder().setTerm(candidate.currentTerm()).setIndex(1000))
            .build();
    try {
      return candidate.rpcServices().requestPreVote(request).join().getServerReply().getSuccess();
    } catch (RuntimeException e) {
      return false;
    }
  }

  private static long logBytes(Path group) {
    long sum = 0;
    try {
      for (Path path : DurableFiles.list(group.resolve("current"))) {
        if (path.getFileName().toString().startsWith("log_")) {
          sum += Files.size(path);
        }
      }
    } catch (IOException e) {
      return Long.MAX_VALUE; // a file that was listed has been purged
    }
    return sum;
  }

  @Test
  void onlyTheLatestTwoSnapshotsAreKept() throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 1)) {
      for (int i = 0; i < 4; i++) {
        cluster.propose("e" + i, null);
        TestCluster.Member member = cluster.leading();
        member.group().takeSnapshot();
        await(() -> member.group().bytesSinceSnapshot() == 0);
      }
      Path snapshots = cluster.directory(1).resolve("sm");
      await(
          () -> {
            try {
              return DurableFiles.list(snapshots).size() == 6; // with digests and attached files
            } catch (IOException e) {
              throw new IllegalStateException(e);
            }
          });
      cluster.close();
      // The state after a crash between the attachments and the file that refers to them.
      Path orphan = snapshots.resolve("files.7_99");
      Files.createDirectories(orphan);
      Files.writeString(orphan.resolve("large"), "x");
      cluster.startAll();
      assertThat(orphan).doesNotExist();
      assertThat(cluster.leading().state().entries()).containsExactly("e0", "e1", "e2", "e3");
    }
  }

  @Test
  void leadershipMovesOnRequest() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      cluster.propose("e", null);
      cluster.awaitSizeEverywhere(1);
      TestCluster.Member old = cluster.leading();
      int target = cluster.follower();
      old.group().transferLeadership(target).get(10, TimeUnit.SECONDS);
      await(() -> old.state().events().contains("lost"));
      await(() -> cluster.leader() == target);
      assertThat(old.group().leaseValid()).isFalse();
      cluster.propose("after", null);
      await(() -> Integer.valueOf(target).equals(old.group().status().leader()));
    }
  }

  /** A member that has just joined holds no election until its timer has noticed the change. */
  @Test
  void aTargetThatIgnoresTheFirstRequestOfATransferIsAskedAgain() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      cluster.propose("e", null);
      cluster.awaitSizeEverywhere(1);
      int node = cluster.follower();
      RatisGroup target = (RatisGroup) cluster.running.get(node).group();
      long term = target.currentTerm();
      var serverField = RatisGroup.class.getDeclaredField("server");
      serverField.setAccessible(true);
      RaftServer server = (RaftServer) serverField.get(target);
      server
          .leaderElectionManagementAsync(
              LeaderElectionManagementRequest.newPause(
                  target.calls().clientId(),
                  server.getId(),
                  target.groupId(),
                  target.calls().next()))
          .join();
      var transfer = cluster.leading().group().transferLeadership(node);
      await(() -> target.handoff().isTarget(term + 1));
      Thread.sleep(100); // for the request to reach Ratis
      server
          .leaderElectionManagementAsync(
              LeaderElectionManagementRequest.newResume(
                  target.calls().clientId(),
                  server.getId(),
                  target.groupId(),
                  target.calls().next()))
          .join();
      transfer.get(20, TimeUnit.SECONDS);
      await(() -> cluster.leader() == node);
    }
  }

  /**
   * Found by the chaos suite, seed 3009: the target of a transfer was unreachable. Ratis's leader
   * never completed the transfer, and the shard accepted no proposals any more.
   */
  @Test
  void aLeadershipThatCannotBeTransferredGoesOn() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      cluster.propose("e", null);
      cluster.awaitSizeEverywhere(1);
      int gone = cluster.follower();
      cluster.stop(gone);
      RatisGroup leader = (RatisGroup) cluster.leading().group();
      assertThatThrownBy(() -> leader.transferLeadership(gone).get(10, TimeUnit.SECONDS))
          .hasCauseInstanceOf(NotProposedException.class);
      // the connection is known to be broken now, so the request fails at once
      assertThat(leader.rpcServices().startLeaderElection(startElection(leader, gone)))
          .extracting(reply -> reply.getServerReply().getSuccess())
          .isEqualTo(false);
      await(() -> cluster.tryPropose("after"));
    }
  }

  private static StartLeaderElectionRequestProto startElection(RatisGroup group, int node) {
    return StartLeaderElectionRequestProto.newBuilder()
        .setServerRequest(
            RaftRpcRequestProto.newBuilder()
                .setRequestorId(PeerIds.peerId(node).toByteString())
                .setReplyId(PeerIds.peerId(node).toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group.groupId())))
        .build();
  }

  /**
   * Found by the chaos suite, seed 3009: a follower received a newer snapshot from the leader while
   * it wrote its own. Ratis closed the group because the snapshot index decreased.
   */
  @Test
  void aSnapshotThatIsOlderThanTheLatestWhenItIsReadyDoesNotReplaceIt() throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 1)) {
      RatisGroup group = (RatisGroup) cluster.leading().group();
      List<GroupSnapshot> taken = new ArrayList<>();
      for (int i = 0; i < 2; i++) {
        cluster.propose("e" + i, null);
        group.takeSnapshot();
        await(() -> group.bytesSinceSnapshot() == 0);
        taken.add(group.machine().getLatestSnapshot());
      }
      assertThat(taken.get(0).getIndex()).isLessThan(taken.get(1).getIndex());
      group.machine().setCompleted(taken.get(0));
      // Ratis closes the group if it gets a lower index than before.
      assertThat(group.machine().takeSnapshot()).isNegative();
      assertThat(group.machine().getLatestSnapshot()).isSameAs(taken.get(1));
    }
  }

  /**
   * Found by the chaos suite, seed 4028: a node forced a received snapshot together with its own
   * temporary files. These were moved at the same time, and the node stopped.
   */
  @Test
  void onlyReceivedSnapshotsAreForced() throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 1)) {
      cluster.propose("e", null);
      SnapshotStore snapshots =
          ((RatisGroup) cluster.leading().group()).machine().getStateMachineStorage();
      Path temporary = cluster.directory(1).resolve("tmp");
      Path received = temporary.resolve("snapshot-1/sm/snapshot.1_1");
      Files.createDirectories(received.getParent());
      Files.writeString(received, "x");
      Files.createSymbolicLink(snapshots.newFile(), directory.resolve("gone"));
      Files.createSymbolicLink(snapshots.newAttachments(), directory.resolve("gone"));
      snapshots.forceReceived();
      assertThat(received).exists();
    }
  }

  @Test
  void aReadBarrierOnAFollowerWaitsForAllCommittedEntries() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      TestCluster.Member follower = cluster.running.get(cluster.follower());
      for (int i = 0; i < 50; i++) {
        cluster.propose("e" + i, null);
        // May fail just after the start, until this node has connected to the leader.
        await(() -> barrierPassed(follower));
        assertThat(follower.state().size()).isEqualTo(i + 1);
      }
      await(() -> barrierPassed(cluster.leading()));
    }
  }

  @Test
  @Tag("timing")
  void theLeaseEndsWithoutFollowers() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3)) {
      cluster.ownLimits.put(2, TestCluster.NEVER_A_CANDIDATE);
      cluster.ownLimits.put(3, TestCluster.NEVER_A_CANDIDATE);
      cluster.startAll();
      cluster.awaitCaughtUp();
      TestCluster.Member leader = cluster.running.get(1);
      await(() -> cluster.tryPropose("e"));
      await(leader.group()::leaseValid);
      cluster.stop(2);
      await(leader.group()::leaseValid);
      cluster.stop(3);
      TimeLimit.check(() -> await(Duration.ofSeconds(1), () -> !leader.group().leaseValid()));
      await(() -> !leader.group().leaseValid());
      await(() -> leader.state().events().contains("lost"));
      assertThatThrownBy(() -> leader.group().propose(bytes("x"), null).get(5, TimeUnit.SECONDS))
          .hasCauseInstanceOf(NotProposedException.class);
      cluster.start(3);
      await(() -> cluster.tryPropose("again"));
    }
  }

  @Test
  void largeEntriesAreReplicatedAndLargerOnesRefused() throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 3)) {
      RaftGroup group = cluster.leading().group();
      for (int size : new int[] {1 << 20, 8 << 20, (16 << 20) + 100_000}) {
        group.propose(new byte[size], null).get(20, TimeUnit.SECONDS);
      }
      cluster.awaitSizeEverywhere(3);
      assertThat(cluster.leading().state().events()).doesNotContain("lost");
      assertThatThrownBy(() -> group.propose(new byte[18 << 20], null).get())
          .hasCauseInstanceOf(NotProposedException.class)
          .hasMessageContaining("entry too large");
      cluster.propose("after", null);
      cluster.awaitSizeEverywhere(4);
    }
  }

  @Test
  @Tag("timing")
  void aFollowerLearnsOfALoneCommitWellBeforeTheNextHeartbeat() throws Exception {
    try (TestCluster cluster = TestCluster.steady(directory)) {
      cluster.propose("warm up", null);
      cluster.awaitSizeEverywhere(1);
      List<Long> millis = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        int size = i + 2;
        cluster.propose("e" + i, null);
        long began = System.nanoTime();
        cluster.leading().group().announceCommit();
        cluster.awaitSizeEverywhere(size);
        millis.add((System.nanoTime() - began) / 1_000_000);
      }
      // A heartbeat is 150 ms away.
      TimeLimit.check(() -> assertThat(millis.stream().sorted().toList().get(10)).isLessThan(50));
    }
  }

  @Test
  void aPortInUseIsReported() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1);
        ServerSocket taken = new ServerSocket()) {
      int port = cluster.config(1).self().port();
      taken.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      assertThatThrownBy(() -> cluster.start(1))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("cannot listen on 127.0.0.1:" + port);
    }
  }

  @Test
  void manyGroupsShareANode() throws Exception {
    List<Integer> groups = List.of(RaftGroup.CATALOG, 0, 1, 2);
    try (TestCluster cluster = new TestCluster(directory, 3, groups, TestCluster.STEADY)) {
      cluster.startAll();
      for (int id : groups) {
        await(
            () ->
                cluster.running.values().stream()
                    .anyMatch(m -> m.states.get(id).events().contains("ready")));
      }
      cluster.propose("e", null);
    }
  }

  private static boolean barrierPassed(TestCluster.Member member) {
    return member
        .group()
        .readBarrier()
        .handle((passed, failure) -> failure == null)
        .orTimeout(10, TimeUnit.SECONDS)
        .join();
  }

  /** Ratis closes the log of a leader whose disk has failed. */
  @Test
  void aProposalToAClosedLogFailsInItsResult() throws Exception {
    try (TestCluster failing = TestCluster.steady(directory)) {
      failing.propose("before", null);
      RatisGroup leader = (RatisGroup) failing.leading().group();
      RaftLog log = leader.machine().division().getRaftLog();
      failing.awaitSizeEverywhere(1);
      await(() -> leader.machine().updaterIndex() == log.getNextIndex() - 1);
      RatisInternals.stopCacheEviction(leader.machine().division());
      Object[] followers =
          FieldSupport.extraction().fieldValue("followers", Object[].class, leader.followers());
      StreamLogAppender appender =
          FieldSupport.extraction().fieldValue("appender", StreamLogAppender.class, followers[0]);
      // Closing takes a second, after which the appenders would have noticed it.
      FutureTask<Void> closing =
          new FutureTask<>(
              () -> {
                log.close();
                return null;
              });
      new Thread(closing).start();
      while (((RaftLogBase) log).isOpened()) {
        Thread.yield();
      }

      appender.notifyLogAppender(); // as a proposer does that has just seen the log open
      assertThat(leader.propose(new byte[60_000], null))
          .failsWithin(20, TimeUnit.SECONDS)
          .withThrowableThat()
          .withCauseInstanceOf(NotProposedException.class);
      closing.get(20, TimeUnit.SECONDS);
    }
  }
}
