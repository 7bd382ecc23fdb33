package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.link.v1.JoinRequest;
import io.quorate.link.v1.RecoveryQuery;
import io.quorate.link.v1.RecoveryReply;
import io.quorate.link.v1.ReplicaReport;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.RecoveryOutlook;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.failure.RecoveryAcceptedException;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.failure.RemovedException;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.ratis.GroupFounder;
import io.quorate.raftqueue.raft.ratis.RatisNode;
import io.quorate.raftqueue.system.DurableFiles;
import io.quorate.raftqueue.system.FreePort;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Most nodes of a cluster are gone for good, and the others continue. */
@Tag("cluster")
class LostNodesTest {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  private static final RecoveryQuery QUERY = RecoveryQuery.getDefaultInstance();

  @TempDir Path directory;

  static void awaitRecoveryWait(TestCluster cluster, int node, String reason) {
    TestCluster.await(
        LIMIT,
        () ->
            cluster.member(node).recovery().steps().problems().stream()
                .anyMatch(problem -> problem.text().contains(reason)));
  }

  private static void publish(TestCluster cluster, int node, QueueRef queue, List<String> sent) {
    ConcurrentLinkedQueue<Outcome> outcomes = new ConcurrentLinkedQueue<>();
    for (int i = 0; i < 200; i++) {
      sent.add("m" + sent.size());
      cluster
          .broker(node)
          .publish(
              ClusterMemberTest.message(sent.get(sent.size() - 1)),
              PublishOptions.NONE,
              List.of(queue),
              outcomes::add);
    }
    TestCluster.await(() -> outcomes.size() == 200);
    assertThat(outcomes).containsOnly(Outcome.ACCEPTED);
  }

  private static void assertDelivers(
      TestCluster cluster, int node, QueueRef queue, List<String> expected) throws Exception {
    ClusterMemberTest.Collector collector = new ClusterMemberTest.Collector();
    cluster
        .broker(node)
        .consume(queue, new ConsumerOptions(false, false, 0, 10_000), collector)
        .get(20, TimeUnit.SECONDS);
    TestCluster.await(() -> collector.deliveries.size() >= expected.size());
    assertThat(collector.texts()).isEqualTo(expected);
  }

  /** The directories with the files of the replicas that a recovery has replaced. */
  private static List<Path> listReplaced(TestCluster cluster, List<Integer> nodes)
      throws IOException {
    List<Path> found = new ArrayList<>();
    for (int node : nodes) {
      try (DirectoryStream<Path> replaced =
          Files.newDirectoryStream(cluster.directory(node).resolve("raft"), "replaced-*")) {
        replaced.forEach(found::add);
      }
    }
    return found;
  }

  private static Membership membership(TestCluster cluster, int node) {
    return MembershipTest.membership(cluster, node);
  }

  @Test
  void theLastOfThreeNodesContinuesAndGetsNewOnes() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).snapshotBytes(16 << 10)) {
      cluster.startAll();
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      List<String> sent = new ArrayList<>();
      publish(cluster, 2, queue, sent);
      // The two that will be lost can confirm without node 1.
      TestCluster.await(
          () -> cluster.member(1).shards().replicas().get(0).stats().messages() == sent.size());
      String clusterId = membership(cluster, 1).clusterId();
      for (int node : List.of(1, 2, 3)) {
        cluster.stop(node);
      }

      cluster.lose(2, 3);
      cluster.start(1);
      cluster.awaitReady();
      publish(cluster, 1, queue, sent);
      cluster.stop(1);
      cluster.start(1); // the setting has no effect any more
      cluster.awaitReady();
      TestCluster.await(() -> membership(cluster, 1).members().equals(List.of(1)));
      assertThat(membership(cluster, 1).clusterId()).isNotEmpty().isEqualTo(clusterId);
      // Lost nodes may have declared queues that no other node knows.
      assertThat(ClusterMemberTest.declare(cluster.broker(1), "later", 0).id())
          .isGreaterThan(queue.id() + 1000);

      cluster.lose();
      assertThat(cluster.join()).isEqualTo(4);
      assertThat(cluster.join()).isEqualTo(5);
      TestCluster.await(
          LIMIT,
          () ->
              membership(cluster, 1).shards().values().stream()
                  .allMatch(replicas -> replicas.size() == 3));
      MembershipTest.awaitRest(cluster, 1);
      cluster.stop(1);
      publish(cluster, 4, queue, sent);
      assertDelivers(cluster, 5, queue, sent);
    }
  }

  /** The copy of node 1 has reached only entries from the time when that node was alone. */
  @Test
  void aPartialCopyOfAFormerOnlyVoterLosesToACompleteReplica() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).encrypted().replication(5)) {
      cluster.startAll();
      List<QueueRef> queues = declareInEachShard(cluster);
      saveReplicas(cluster);
      for (int node = 2; node <= 4; node++) {
        cluster.join();
      }
      TestCluster.await(
          LIMIT,
          () -> membership(cluster, 1).shards().values().stream().allMatch(all -> all.size() == 4));
      MembershipTest.awaitRest(cluster, 1);

      List<List<String>> sent = stopWithPartialCopies(cluster, queues);
      continueCatalogAlone(cluster); // as if node 1 had crashed in an earlier attempt

      cluster.lose(3, 4);
      cluster.start(1);
      awaitRecoveryWait(cluster, 1, "waiting for node 2");
      assertThatThrownBy(() -> admit(cluster, 0)).hasMessageContaining("is recovering");
      cluster.start(2);

      assertDeliversAll(cluster, queues, sent);
    }
  }

  @Test
  void aPartialCopyVotesForTheOtherRemainingMember() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3)) {
      cluster.startAll();
      List<QueueRef> queues = declareInEachShard(cluster);
      saveReplicas(cluster);
      List<List<String>> sent = stopWithPartialCopies(cluster, queues);

      cluster.lose(3);
      cluster.start(1);
      cluster.start(2);

      assertDeliversAll(cluster, queues, sent);
      // A partial copy that restarts must not take its own progress for the last entry.
      long before = toldIndex(cluster, 2, 0);
      publish(cluster, 2, queues.get(0), new ArrayList<>());
      TestCluster.await(() -> toldIndex(cluster, 2, 0) > before);
    }
  }

  @Test
  void aNodeThatWasWaitingForItsCopyFoundsTheShardAnew() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3)) {
      cluster.startAll();
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      MembershipTest.awaitRest(cluster, 1);
      List.of(1, 2, 3).forEach(cluster::stop);
      DurableFiles.delete(replicaOfNode1(cluster, 0));
      Files.writeString(
          Files.createDirectories(replicaOfNode1(cluster, 0)).resolve("new-replica"), "9 277");

      cluster.lose(2, 3);
      cluster.start(1);
      cluster.awaitReady();

      List<String> sent = new ArrayList<>();
      publish(cluster, 1, queue, sent);
      assertDelivers(cluster, 1, queue, sent);
      // After a further loss, the shard must not begin empty again.
      TestCluster.await(() -> toldIndex(cluster, 1, 0) > 0);
    }
  }

  @Test
  void aNodeThatWasAwayAsksTheNodeThatHasJoinedMeanwhile() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3)) {
      cluster.startAll();
      joinWithoutNode2(cluster, 1);
      ClusterMemberTest.declare(cluster.broker(4), "later", 0);
      List.of(1, 3, 4).forEach(cluster::stop);

      cluster.lose(1, 3);
      cluster.start(4);
      cluster.start(2);

      cluster.awaitReady();
      assertThat(membership(cluster, 2).members()).contains(2, 4);
      assertThat(listReplaced(cluster, List.of(4))).isEmpty();
    }
  }

  /** Only node 2 believes that the catalog has lost its majority. */
  @Test
  void aNodeThatWasAwayKeepsItsVoteInAGroupThatHasGrown() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3)) {
      cluster.startAll();
      joinWithoutNode2(cluster, 2);
      List.of(1, 3, 4, 5).forEach(cluster::stop);

      cluster.lose(1, 3);
      for (int node : List.of(4, 5, 2)) {
        cluster.start(node);
      }

      cluster.awaitReady();
      TestCluster.await(LIMIT, () -> membership(cluster, 2).members().equals(List.of(2, 4, 5)));
    }
  }

  /** Node 2 has the last replica of a shard, and counts on a node that has deleted its own. */
  @Test
  void aNodeThatWasAwayContinuesAShardThatItsOtherMemberHasLeft() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3)) {
      cluster.startAll();
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      List<String> sent = new ArrayList<>();
      publish(cluster, 2, queue, sent);
      TestCluster.await(
          () -> cluster.member(2).shards().replicas().get(0).stats().messages() == sent.size());
      joinWithoutNode2(cluster, 2);
      TestCluster.await(
          LIMIT,
          () ->
              place(cluster, 0, List.of(3, 4, 5))
                  && !cluster.member(1).self().groups().containsKey(0));
      List.of(1, 3, 4, 5).forEach(cluster::stop);

      cluster.lose(3, 4, 5);
      cluster.start(1);
      cluster.start(2);

      cluster.awaitReady();
      publish(cluster, 1, queue, sent);
      assertDelivers(cluster, 1, queue, sent);
    }
  }

  /** Returns whether a shard is to be on these nodes, and otherwise asks for that. */
  private static boolean place(TestCluster cluster, int shard, List<Integer> nodes) {
    Membership current = membership(cluster, 1);
    boolean isPlaced = Set.copyOf(current.shards().get(shard)).equals(Set.copyOf(nodes));
    if (!isPlaced) {
      cluster
          .member(1)
          .linkEvents()
          .catalog()
          .replica()
          .changeCatalog(new CatalogChange.PutMembership(current.with(shard, nodes)))
          .exceptionally(outdated -> null)
          .join();
    }
    return isPlaced;
  }

  private static void joinWithoutNode2(TestCluster cluster, int count) throws IOException {
    MembershipTest.awaitRest(cluster, 1);
    cluster.stop(2);
    for (int i = 0; i < count; i++) {
      RaftGroup catalog = cluster.member(cluster.join()).self().groups().get(RaftGroup.CATALOG);
      int voters = 4 + i;
      TestCluster.await(LIMIT, () -> catalog.status().members().size() == voters);
    }
    cluster.awaitReady();
  }

  /** The leader of the catalog would let a shard begin empty that no reply names. */
  @Test
  void aNodeTellsNoReplicasBeforeItHasReadThem() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3)) {
      cluster.startAll();
      cluster.stop(2);
      TestCluster.await(() -> !cluster.member(1).peers().links().isReachable(2));
      cluster.lose(3);
      cluster.start(2); // it waits for node 3 to stop
      TestCluster.await(() -> cluster.member(1).peers().links().isReachable(2));

      assertThat(cluster.member(1).peers().rpc().recovery(2, QUERY)).failsWithin(LIMIT);

      cluster.stop(3);
      cluster.awaitReady();
      assertThat(
              cluster
                  .member(1)
                  .peers()
                  .rpc()
                  .recovery(2, QUERY)
                  .join()
                  .getReport()
                  .getReplicasList())
          .hasSize(3);
    }
  }

  /** Returns the end of a replica as its node tells it to a node that recovers; -1 for none. */
  private static long toldIndex(TestCluster cluster, int node, int shard) {
    RecoveryReply reply =
        cluster.member(node).recovery().orders().answer(node, QUERY).join().orElseThrow();
    return reply.getReport().getReplicasList().stream()
        .filter(replica -> replica.getGroup() == shard)
        .mapToLong(ReplicaReport::getIndex)
        .findAny()
        .orElse(-1);
  }

  private static void continueCatalogAlone(TestCluster cluster) throws IOException {
    try (RatisNode node = cluster.openReplicas(1)) {
      node.continueAlone(RaftGroup.CATALOG);
    }
  }

  static List<QueueRef> declareInEachShard(TestCluster cluster) throws Exception {
    return List.of(
        ClusterMemberTest.declare(cluster.broker(1), "q0", 0),
        ClusterMemberTest.declare(cluster.broker(1), "q1", 1));
  }

  private static Path replicaOfNode1(TestCluster cluster, int shard) {
    return cluster.directory(1).resolve("raft").resolve(GroupFounder.directoryName("test", shard));
  }

  /**
   * Keeps the shards of node 1 as they are now, each with one of the two marks of a partial copy.
   */
  private void saveReplicas(TestCluster cluster) throws IOException {
    cluster.stop(1);
    for (int shard = 0; shard < 2; shard++) {
      Path replica = replicaOfNode1(cluster, shard);
      try (Stream<Path> files = Files.walk(replica)) {
        for (Path file : files.toList()) {
          Files.copy(
              file,
              directory.resolve("saved" + shard).resolve(replica.relativize(file)).normalize());
        }
      }
    }
    Files.writeString(directory.resolve("saved0/new-replica"), "1000 1000");
    Files.writeString(directory.resolve("saved1/lost-log"), "1000");
    cluster.start(1);
    cluster.awaitReady();
  }

  /**
   * Fills the queues, stops all nodes, and leaves node 1 only the saved beginning of each shard.
   *
   * @return the messages of each shard, all of which node 2 has
   */
  private List<List<String>> stopWithPartialCopies(TestCluster cluster, List<QueueRef> queues)
      throws Exception {
    List<List<String>> sent = fillAtNode2(cluster, queues);
    List.of(1, 2, 3, 4).forEach(cluster::stop);
    for (int shard = 0; shard < 2; shard++) {
      DurableFiles.delete(replicaOfNode1(cluster, shard));
      Files.move(directory.resolve("saved" + shard), replicaOfNode1(cluster, shard));
    }
    return sent;
  }

  /** Fills a queue of each shard, and returns its messages when node 2 has all of them. */
  static List<List<String>> fillAtNode2(TestCluster cluster, List<QueueRef> queues) {
    List<List<String>> sent = List.of(new ArrayList<>(), new ArrayList<>());
    for (QueueRef queue : queues) {
      List<String> texts = sent.get(queue.shard());
      publish(cluster, 2, queue, texts);
      TestCluster.await(
          () ->
              cluster.member(2).shards().replicas().get(queue.shard()).stats().messages()
                  == texts.size());
    }
    return sent;
  }

  static void assertDeliversAll(TestCluster cluster, List<QueueRef> queues, List<List<String>> sent)
      throws Exception {
    cluster.awaitReady();
    for (QueueRef queue : queues) {
      assertDelivers(cluster, 1, queue, sent.get(queue.shard()));
    }
  }

  @Test
  void anAcceptedPlanReachesEachRemainingNodeAndOutlastsItsRestart() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 5)) {
      cluster.startAll();
      List<QueueRef> queues = declareInEachShard(cluster);
      List<List<String>> sent = fillAtNode2(cluster, queues);
      List.of(3, 4, 5).forEach(cluster::stop);
      ClusterStatus asked = cluster.member(2).status();
      TestCluster.await(
          () -> Stream.of(3, 4, 5).noneMatch(cluster.member(2).peers().links()::isConnected));
      TestCluster.await(() -> Stream.of(3, 4, 5).noneMatch(asked::isReachable));

      RecoveryOutlook outlook = asked.recover(Set.of(3, 4, 5)).get(30, TimeUnit.SECONDS);

      assertThat(outlook.answered()).containsExactly(1, 2);
      assertThat(outlook.groups())
          .map(RecoveryOutlook.Group::hasMajority)
          .containsExactly(false, true, false);
      for (int node : outlook.answered()) {
        assertThat(cluster.member(node).failed())
            .failsWithin(LIMIT)
            .withThrowableThat()
            .withCauseInstanceOf(RecoveryAcceptedException.class);
        cluster.stop(node);
        cluster.start(node);
      }
      assertDeliversAll(cluster, queues, sent);
    }
  }

  /** The remaining node may have missed that the lost ones had joined. */
  @Test
  void noNewNodeGetsTheNumberOfALostOneThatTheCatalogDoesNotKnow() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1)) {
      cluster.startAll();
      cluster.stop(1);
      cluster.lose(2, 3);
      cluster.start(1);
      cluster.awaitReady();
      MembershipTest.awaitRest(cluster, 1);

      assertThatThrownBy(() -> admit(cluster, 3)).hasMessageContaining("expected a new number");
      assertThat(admit(cluster, 0)).isEqualTo(4);
    }
  }

  /** Returns the number of a node that asks for one; with 0, for any. It asks again like a node. */
  private static int admit(TestCluster cluster, int number) throws Exception {
    JoinRequest request =
        JoinRequest.newBuilder()
            .setDirectory("new")
            .setNode(number)
            .setHost("127.0.0.1")
            .setRaftPort(FreePort.reserve())
            .setRelease(Release.THIS.version())
            .setMinLevel(Release.THIS.minLevel())
            .setMaxLevel(Release.THIS.maxLevel())
            .build();
    for (int attempt = 1; ; attempt++) {
      try {
        return cluster
            .member(1)
            .linkEvents()
            .admission()
            .join(request)
            .get(30, TimeUnit.SECONDS)
            .getNode();
      } catch (ExecutionException e) {
        if (attempt == 10 || !RefusedException.is(e.getCause(), Reason.UNAVAILABLE)) {
          throw e;
        }
      }
    }
  }

  /** The remaining nodes start one after the other, and wait for each other. */
  @Test
  void lostNodesThatReturnTogetherEnd() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 5)) {
      cluster.startAll();
      List<Integer> all = List.of(1, 2, 3, 4, 5);
      TestCluster.await(
          LIMIT,
          () -> all.stream().noneMatch(node -> membership(cluster, 1).shardsOf(node).isEmpty()));
      MembershipTest.awaitRest(cluster, 1);
      List<Integer> gone = membership(cluster, 1).shards().get(1);
      List<Integer> remaining = all.stream().filter(node -> !gone.contains(node)).toList();
      assertThat(remaining).hasSize(2);
      int first = remaining.get(0);
      int second = remaining.get(1);
      QueueRef kept = ClusterMemberTest.declare(cluster.broker(1), "kept", 0);
      QueueRef lost = ClusterMemberTest.declare(cluster.broker(1), "lost", 1);
      List<String> sent = new ArrayList<>();
      publish(cluster, 1, kept, sent);
      publish(cluster, 1, lost, new ArrayList<>());
      // Two of the nodes that will be lost may have confirmed without the third replica.
      int keeper = membership(cluster, 1).shards().get(0).contains(first) ? first : second;
      TestCluster.await(
          () ->
              cluster.member(keeper).shards().replicas().get(0).stats().messages() == sent.size());
      gone.forEach(cluster::stop);
      remaining.forEach(cluster::stop);

      cluster.lose(gone.toArray(Integer[]::new));
      cluster.start(first);
      // From then on only the other node keeps it from continuing.
      awaitRecoveryWait(cluster, first, "waiting for node " + second);
      assertThat(cluster.directory(first).resolve("lost-nodes")).doesNotExist();
      assertThat(cluster.member(first).ready()).isFalse();
      cluster.start(second);
      cluster.awaitReady();
      List<String> anew = new ArrayList<>();
      publish(cluster, second, lost, anew);
      publish(cluster, second, kept, sent);

      cluster.lose();
      for (int node : gone) {
        cluster.start(node);
      }
      for (int node : gone) {
        assertThat(cluster.member(node).failed())
            .failsWithin(Duration.ofSeconds(20))
            .withThrowableThat()
            .withCauseInstanceOf(RemovedException.class);
        cluster.stop(node);
      }
      MembershipTest.awaitRest(cluster, first);
      assertDelivers(cluster, first, kept, sent);
      assertDelivers(cluster, second, lost, anew);
      for (int node : remaining) {
        assertThat(cluster.member(node).failed()).isNotDone();
      }
      // Both had a replica of the catalog, and only one of them continued.
      assertThat(listReplaced(cluster, remaining))
          .isNotEmpty()
          .allSatisfy(
              replaced -> assertThat(replaced).isDirectoryRecursivelyContaining("glob:**/log_*"));
    }
  }
}
