package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.link.v1.Ping;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.CatalogResult;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.memory.PublisherBudget;
import io.quorate.raftqueue.api.message.GetResult;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.cluster.broker.ConnectionBudget;
import io.quorate.raftqueue.limits.Alarm;
import io.quorate.raftqueue.limits.DiskAlarm;
import io.quorate.raftqueue.limits.NodeAlarms;
import io.quorate.raftqueue.limits.PublisherFlowControl;
import io.quorate.raftqueue.raft.RaftGroup;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node with a disk alarm sits out, or else blocks the publishers of the shards that need it. */
@Tag("cluster")
class DiskAlarmTest {

  private static final long LIMIT = 256L << 20;

  @TempDir Path directory;

  @Test
  void isOnBelowTheLimitAndOffAnEighthAboveIt() {
    AtomicLong free = new AtomicLong(LIMIT);
    DiskAlarm alarm = new DiskAlarm(free::get, () -> LIMIT);
    assertThat(alarm.check(0)).isFalse();
    free.set(LIMIT - 1);
    assertThat(alarm.check(0)).isTrue();
    free.set(LIMIT + LIMIT / 8 - 1);
    assertThat(alarm.check(0)).isTrue();
    free.set(LIMIT + LIMIT / 8);
    assertThat(alarm.check(0)).isFalse();
    assertThat(alarm.freeBytes()).isEqualTo(LIMIT + LIMIT / 8);
  }

  @Test
  void countsTheRoomForUnwrittenMessagesAsTaken() {
    DiskAlarm alarm = new DiskAlarm(() -> 4 * LIMIT, () -> LIMIT);
    assertThat(alarm.check(2 * LIMIT)).isFalse();
    assertThat(alarm.bytesUntilAlarm()).isEqualTo(LIMIT);
    assertThat(alarm.measureBytesUntilAlarm()).isEqualTo(LIMIT);
    assertThat(alarm.roomForCopies()).isEqualTo(2 * LIMIT - LIMIT / 4);
    assertThat(alarm.measureRoomForCopies()).isEqualTo(2 * LIMIT - LIMIT / 4);
    assertThat(alarm.check(3 * LIMIT + 1)).isTrue();
    assertThat(alarm.measureBytesUntilAlarm()).isEqualTo(-1);
    assertThat(alarm.freeBytes()).isEqualTo(4 * LIMIT);
  }

  @Test
  void blocksPublishersWhileTheMessagesInMemoryStillFitOnTheDisk() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).pageOutBytes(16 << 20).startAll()) {
      for (int i = 0; i < 100; i++) { // no chunk is complete, so none gets a page
        QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q" + i, 0);
        assertThat(publish(cluster, 1, queue, 12 << 10)).isEqualTo(Outcome.ACCEPTED);
      }

      cluster.freeSpace(1).set(LIMIT + (1 << 20));

      TestCluster.await(() -> !cluster.broker(1).isWritable());
      assertThat(cluster.broker(1).blockedReason()).isEqualTo("node 1 is low on disk");
    }
  }

  @Test
  void isDisabledWithoutALimit() {
    assertThat(new DiskAlarm(() -> 0, () -> 0).check(LIMIT)).isFalse();
  }

  @Test
  void staysAsItIsIfTheSpaceCannotBeRead() {
    AtomicLong free = new AtomicLong(0);
    DiskAlarm alarm =
        new DiskAlarm(
            () -> {
              if (free.get() < 0) {
                throw new UncheckedIOException(new IOException("no such disk"));
              }
              return free.get();
            },
            () -> LIMIT);
    assertThat(alarm.check(0)).isTrue();
    free.set(-1);
    assertThat(alarm.check(0)).isTrue();
  }

  @Test
  void readsTheRealDisk() throws Exception {
    DiskAlarm alarm = new DiskAlarm(DiskAlarm.usableSpaceOf(directory), () -> Long.MAX_VALUE / 2);
    assertThat(alarm.check(0)).isTrue();
    assertThat(alarm.freeBytes()).isBetween(0L, Files.getFileStore(directory).getTotalSpace());
  }

  @Test
  void convertsAlarmsToPingsAndBack() {
    assertThat(sent(EnumSet.allOf(Alarm.class))).containsOnly(Alarm.values());
    assertThat(sent(Set.of(Alarm.DISK))).containsOnly(Alarm.DISK);
    assertThat(sent(Set.of())).isEmpty();
  }

  @Test
  void anAlarmFreesTheFilesOfRemovedMessagesWithoutAFurtherPublish() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).snapshotBytes(4 << 20).startAll()) {
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      for (int i = 0; i < 5; i++) {
        assertThat(publish(cluster, 1, queue, 1 << 20)).isEqualTo(Outcome.ACCEPTED);
      }
      TestCluster.await(() -> snapshotBytes(directory.toFile(), false) > 3 << 20);

      cluster.broker(1).purge(queue).get(30, TimeUnit.SECONDS);
      cluster.freeSpace(1).set(LIMIT - 1);

      TestCluster.await(
          Duration.ofSeconds(60), () -> snapshotBytes(directory.toFile(), false) < 1 << 20);
    }
  }

  /** The purge leaves one page file unused, which causes a snapshot while the next is compacted. */
  @Test
  void anAlarmFreesAFileThatIsCompactedAfterTheLastEntry() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 1).snapshotBytes(4 << 20).pageOutBytes(1 << 20).startAll()) {
      QueueRef purged = ClusterMemberTest.declare(cluster.broker(1), "purged", 0);
      QueueRef kept = ClusterMemberTest.declare(cluster.broker(1), "kept", 0);
      for (int i = 0; i < 70; i++) {
        QueueRef queue = i > 35 && i < 60 && i % 4 == 0 ? kept : purged;
        assertThat(publish(cluster, 1, queue, 1 << 20)).isEqualTo(Outcome.ACCEPTED);
      }
      TestCluster.await(() -> snapshotBytes(directory.toFile(), false) > 64 << 20);

      cluster.broker(1).purge(purged).get(30, TimeUnit.SECONDS);
      cluster.freeSpace(1).set(LIMIT - 1);

      TestCluster.await(
          Duration.ofSeconds(60), () -> snapshotBytes(directory.toFile(), false) < 30 << 20);
      assertThat(cluster.broker(1).stats(kept).get(20, TimeUnit.SECONDS).ready()).isEqualTo(6);
    }
  }

  /** The purge is too small to cause a snapshot, and too much stays for an unconditional one. */
  @ParameterizedTest
  @ValueSource(strings = {"backups", "restart"})
  void anAlarmFreesTheFilesOfAPurgeAfter(String event, @TempDir Path backups) throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 1).snapshotBytes(16 << 20).pageOutBytes(1 << 20).startAll()) {
      QueueRef purged = ClusterMemberTest.declare(cluster.broker(1), "purged", 0);
      QueueRef kept = ClusterMemberTest.declare(cluster.broker(1), "kept", 0);
      for (int i = 0; i < 53; i++) {
        assertThat(publish(cluster, 1, i < 33 ? purged : kept, 1 << 20))
            .isEqualTo(Outcome.ACCEPTED);
      }
      takeSnapshot(cluster);
      assertThat(snapshotBytes(directory.toFile(), false)).isGreaterThan(50 << 20);
      cluster.broker(1).purge(purged).get(30, TimeUnit.SECONDS);
      if (event.equals("backups")) {
        BackupTest.write(
            cluster.member(1).status().backup(ByteString.EMPTY), backups.resolve("first"));
        BackupTest.write(
            cluster.member(1).status().backup(ByteString.EMPTY), backups.resolve("second"));
      } else {
        takeSnapshot(cluster);
        cluster.stop(1);
        cluster.start(1);
        cluster.awaitReady();
      }

      cluster.freeSpace(1).set(LIMIT - 1);

      TestCluster.await(
          Duration.ofSeconds(60), () -> snapshotBytes(directory.toFile(), false) < 50 << 20);
      assertThat(cluster.broker(1).stats(kept).get(20, TimeUnit.SECONDS).ready()).isEqualTo(20);
    }
  }

  private static void takeSnapshot(TestCluster cluster) {
    RaftGroup group = cluster.member(1).self().groups().get(0);
    TestCluster.await(
        Duration.ofSeconds(60),
        () -> {
          if (group.bytesSinceSnapshot() == 0) {
            return true;
          }
          group.takeSnapshot(); // it does nothing while another one is being written
          return false;
        });
  }

  /** Unlike {@link Files#walk}, it does not fail at a file that is deleted meanwhile. */
  private static long snapshotBytes(File file, boolean isOfSnapshot) {
    File[] children = file.listFiles();
    if (children == null) {
      return isOfSnapshot ? file.length() : 0;
    }
    return Stream.of(children)
        .mapToLong(child -> snapshotBytes(child, isOfSnapshot || file.getName().equals("sm")))
        .sum();
  }

  @Test
  void oneNodeSitsOutAndASecondBlocksAllPublishersButNoConsumers() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).startAll()) {
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      assertThat(publish(cluster, 1, queue, 2 << 20)).isEqualTo(Outcome.ACCEPTED);

      int low = cluster.leader(1, 0);
      int second = low % 3 + 1;
      int third = second % 3 + 1;
      cluster.freeSpace(low).set(LIMIT - 1);
      ClusterStatus status = cluster.member(second).status();
      awaitSittingOut(cluster, low);
      TestCluster.await(() -> status.isSittingOut(low, 0));
      assertThat(status.isSittingOut(low, RaftGroup.CATALOG)).isFalse();
      assertThat(status.nodes().get(low - 1).alarms()).containsExactly("disk");
      assertThat(cluster.member(low).status().problems())
          .extracting(Problem::text)
          .contains(
              "shard 0 has no spare replica: the one on node " + low + " sits out",
              "node " + low + " is low on disk: it stores no more messages");
      assertThat(status.transferLeadership(0, low))
          .failsWithin(Duration.ofSeconds(20))
          .withThrowableThat()
          .withMessageContaining("sits out");
      assertThat(publish(cluster, low, queue, 1)).isEqualTo(Outcome.ACCEPTED);
      assertThat(cluster.leader(second, 0)).isNotEqualTo(low);

      cluster.freeSpace(second).set(LIMIT - 1);
      TestCluster.await(() -> writable(cluster).isEmpty());
      assertThat(cluster.broker(third).blockedReason())
          .isEqualTo("node " + second + " is low on disk");
      CompletableFuture<Void> resumed = new CompletableFuture<>();
      cluster.broker(1).onWritable(() -> resumed.complete(null));
      GetResult got = cluster.broker(2).get(queue, true).get(20, TimeUnit.SECONDS);
      assertThat(got.delivery()).isNotNull();
      assertThat(resumed).isNotDone();

      cluster.freeSpace(second).set(2 * LIMIT);
      resumed.get(20, TimeUnit.SECONDS);

      // The large message is gone at the others: the replica catches up, to be rid of it too.
      cluster.broker(2).purge(queue).get(20, TimeUnit.SECONDS);
      TestCluster.await(
          () ->
              cluster.gauges("quorate.memory.resident.bytes").stream().allMatch(b -> b < 1 << 20));
      awaitSittingOut(cluster, low);

      cluster.freeSpace(low).set(2 * LIMIT);
      TestCluster.await(() -> !cluster.member(low).status().isSittingOut(low, 0));
      cluster.stop(third);
      assertThat(publish(cluster, second, queue, 1)).isEqualTo(Outcome.ACCEPTED);
    }
  }

  @Test
  void aNodeThatSomeShardsNeedBlocksOnlyTheirPublishersAndDeadLetters() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 4).steady().startAll()) {
      Broker broker = cluster.broker(2);
      QueueRef needy = ClusterMemberTest.declare(broker, "needy", 0); // on nodes 1, 2 and 3
      Map<String, Object> expiring =
          Map.of(
              "x-message-ttl",
              1,
              "x-dead-letter-exchange",
              "",
              "x-dead-letter-routing-key",
              "needy");
      CatalogChange declaration =
          new CatalogChange.DeclareQueue("/", "free", true, false, false, null, 1, expiring);
      QueueRef free =
          ((CatalogResult.Queue) broker.changeCatalog(declaration).get(20, TimeUnit.SECONDS))
              .queue()
              .ref();
      Map<String, Object> leased = new HashMap<>(expiring);
      leased.put("x-expires", 600_000);
      declaration =
          new CatalogChange.DeclareQueue("/", "brief", true, false, false, null, 1, leased);
      QueueRef brief =
          ((CatalogResult.Queue) broker.changeCatalog(declaration).get(20, TimeUnit.SECONDS))
              .queue()
              .ref();
      cluster.stop(3);
      cluster.freeSpace(1).set(LIMIT - 1);
      // Any node may lead the shard of the dead letter.
      TestCluster.await(
          () ->
              Stream.of(1, 2, 4)
                  .map(cluster::broker)
                  .allMatch(b -> !b.isWritable(List.of(needy)) && b.isWritable(List.of(free))));
      TestCluster.await(
          () ->
              cluster.member(2).status().problems().stream()
                  .anyMatch(
                      p -> p.text().startsWith("node 1 is low on disk: publishers to shard 0")));

      assertThat(publish(cluster, 2, free, 1)).isEqualTo(Outcome.ACCEPTED);
      Thread.sleep(500); // for a dead letter that must not come
      assertThat(broker.stats(needy).get(20, TimeUnit.SECONDS).ready()).isZero();

      // A queue that expires waits for its dead letter.
      assertThat(publish(cluster, 2, brief, 1)).isEqualTo(Outcome.ACCEPTED);
      TestCluster.await(() -> broker.stats(brief).join().deadLetters() == 1);

      // That of an exclusive queue outlives its connection.
      declaration =
          new CatalogChange.DeclareQueue(
              "/", "own", false, true, false, "owner", broker.localShard(), expiring);
      QueueRef own =
          ((CatalogResult.Queue) broker.changeCatalog(declaration).get(20, TimeUnit.SECONDS))
              .queue()
              .ref();
      assertThat(publish(cluster, 2, own, 1)).isEqualTo(Outcome.ACCEPTED);
      TestCluster.await(() -> broker.stats(own).join().deadLetters() == 1);
      broker.changeCatalog(new CatalogChange.ConnectionClosed("owner")).get(20, TimeUnit.SECONDS);
      assertThat(broker.catalog().queue("/", "own")).isNull();

      cluster.freeSpace(1).set(2 * LIMIT);
      TestCluster.await(() -> broker.stats(needy).join().ready() == 3);
      TestCluster.await(() -> broker.catalog().queue(own.id()) == null);
    }
  }

  @Test
  void aPauseForATurnEndsWithThePauseForRoomThatReplacesIt() {
    PublisherFlowControl flowControl = new PublisherFlowControl(LIMIT);
    PublisherBudget budget = new ConnectionBudget(flowControl, queue -> false);
    Message message = ClusterMemberTest.message("m");
    flowControl.budget(0).addInFlight(LIMIT * 3 / 4);
    flowControl.setDiskAlarm(3, true, Set.of(1));
    PublisherBudget.Pause forTurn = budget.charge(message, List.of(new QueueRef(1, 0)));
    PublisherBudget.Pause forRoom = budget.charge(message, List.of(new QueueRef(2, 1)));
    assertThat(forTurn.turn()).isNotDone();
    assertThat(forRoom.turn()).isNotDone();

    flowControl.setDiskAlarm(3, false, Set.of(1));
    assertThat(forRoom.turn()).isDone();
    assertThat(forTurn.turn()).isDone();
  }

  @Test
  void aConnectionPausesOnlyAtAShardWithoutRoom() {
    PublisherFlowControl flowControl = new PublisherFlowControl(LIMIT);
    PublisherBudget budget = new ConnectionBudget(flowControl, queue -> false);
    Message message = ClusterMemberTest.message("m");
    List<QueueRef> both = List.of(new QueueRef(1, 0), new QueueRef(2, 1));
    Ping ping = new NodeAlarms(Set.of(Alarm.DISK), Set.of(1)).toPing();
    flowControl.setAlarms(2, NodeAlarms.fromPing(ping));
    assertThat(budget.charge(message, both.subList(0, 1))).isNull();

    PublisherBudget.Pause pause = Objects.requireNonNull(budget.charge(message, both));
    assertThat(pause.isShardFull()).as("the client is notified").isTrue();
    assertThat(flowControl.reason()).isEqualTo("node 2 is low on disk");
    assertThat(budget.charge(message, both)).as("the same pause").isNull();

    flowControl.setDiskAlarm(3, true, Set.of(1, 2));
    flowControl.setAlarms(2, NodeAlarms.NONE);
    assertThat(pause.turn()).isNotDone();
    flowControl.setDiskAlarm(3, false, Set.of(1, 2));
    assertThat(pause.turn()).isDone();
    assertThat(budget.charge(message, both)).isNull();
  }

  @Test
  void alarmsForMemoryForEveryShardOrOfAnOldNodeBlockAllPublishers() {
    PublisherFlowControl flowControl = new PublisherFlowControl(LIMIT);
    flowControl.setShards(Set.of(0, 1));
    flowControl.setDiskAlarm(1, true, Set.of(0));
    assertThat(flowControl.isOpen()).isTrue();
    assertThat(flowControl.alarms(1).toPing().getDiskAlarm()).as("for an old node").isTrue();
    flowControl.setMemoryAlarm(1, true);
    assertThat(flowControl.isOpen()).isFalse();
    flowControl.setMemoryAlarm(1, false);
    assertThat(flowControl.isOpen()).isTrue();

    flowControl.setDiskAlarm(2, true, Set.of(1));
    assertThat(flowControl.isOpen()).isFalse();

    flowControl.setAlarms(2, NodeAlarms.fromPing(Ping.newBuilder().setDiskAlarm(true).build()));
    assertThat(flowControl.isOpen()).isFalse();
    assertThat(flowControl.reason()).isEqualTo("node 2 is low on disk");
  }

  private static void awaitSittingOut(TestCluster cluster, int node) {
    ClusterStatus status = cluster.member(node).status();
    // On a stalling machine, a group can call its replica back for half a minute.
    TestCluster.await(
        Duration.ofSeconds(90),
        () ->
            status.isSittingOut(node, 0)
                && status.isSittingOut(node, 1)
                && writable(cluster).size() == 3);
  }

  private static List<Integer> writable(TestCluster cluster) {
    return List.of(1, 2, 3).stream().filter(id -> cluster.broker(id).isWritable()).toList();
  }

  private static Outcome publish(TestCluster cluster, int node, QueueRef queue, int bytes)
      throws Exception {
    CompletableFuture<Outcome> outcome = new CompletableFuture<>();
    cluster
        .broker(node)
        .publish(
            ClusterMemberTest.message("m".repeat(bytes)),
            PublishOptions.NONE,
            List.of(queue),
            outcome::complete);
    return outcome.get(20, TimeUnit.SECONDS);
  }

  private static Set<Alarm> sent(Set<Alarm> alarms) {
    return NodeAlarms.fromPing(new NodeAlarms(alarms, Set.of()).toPing()).kinds();
  }
}
