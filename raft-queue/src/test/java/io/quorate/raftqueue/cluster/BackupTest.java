package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.quorate.log.v1.BackupFile;
import io.quorate.log.v1.BackupGroup;
import io.quorate.log.v1.BackupManifest;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Backup;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.cluster.ClusterId;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.cluster.backup.BackupRestore;
import io.quorate.raftqueue.cluster.backup.repository.ManifestFile;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
class BackupTest {

  private static final int MESSAGES = 3_000;
  private static final String PADDING = " " + "x".repeat(500);

  /** Of a producer that numbers its messages. */
  private static final PublishOptions NUMBERED =
      new PublishOptions(
          QueueSettings.UNLIMITED, 0, -1, new PublishOptions.Number("producer", 1, 1, 0), 0);

  @TempDir Path directory;

  private final AtomicInteger confirmed = new AtomicInteger();
  private int published;

  private void publish(Broker broker, PublishOptions options, String text, QueueRef... queues) {
    published++;
    broker.publish(
        ClusterMemberTest.message(text),
        options,
        List.of(queues),
        outcome -> {
          assertThat(outcome).isEqualTo(Outcome.ACCEPTED);
          confirmed.incrementAndGet();
        });
  }

  private void awaitConfirms() {
    TestCluster.await(() -> confirmed.get() == published);
  }

  /** Each of the four nodes lacks one of the two shards, or none: the backup needs other nodes. */
  @Test
  void aNewClusterHasEverythingThatWasConfirmedBeforeTheBackup() throws Exception {
    Path backup = directory.resolve("backup");
    try (TestCluster cluster =
        new TestCluster(directory, 4).steady().pageOutBytes(300_000).snapshotBytes(200_000)) {
      cluster.startAll();
      Broker broker = cluster.broker(1);
      List<QueueRef> queues = new ArrayList<>();
      for (int shard = 0; shard < 2; shard++) {
        queues.add(ClusterMemberTest.declare(broker, "q" + shard, shard));
      }
      QueueRef numbered = ClusterMemberTest.declare(broker, "numbered", 1);
      publish(broker, NUMBERED, "once", numbered);
      broker
          .changeCatalog(
              new CatalogChange.DeclareQueue(
                  "/", "transient", false, false, false, null, QueueRef.localShard(2), Map.of()))
          .get(20, TimeUnit.SECONDS);
      for (int i = 0; i < MESSAGES; i++) {
        publish(broker, PublishOptions.NONE, i + PADDING, queues.toArray(QueueRef[]::new));
      }
      awaitConfirms();
      int consumed = consumeSome(broker, queues.get(0));

      // The clients do not notice the backup.
      AtomicBoolean stop = new AtomicBoolean();
      CompletableFuture<Void> load =
          CompletableFuture.runAsync(
              () -> {
                for (int i = MESSAGES; !stop.get(); i++) {
                  publish(
                      broker, PublishOptions.NONE, i + PADDING, queues.toArray(QueueRef[]::new));
                  if (i % 50 == 0) {
                    awaitConfirms();
                  }
                }
              });
      write(cluster.member(1).status().backup(ByteString.EMPTY), backup);
      String originalId = cluster.member(1).catalog().membership().clusterId();
      stop.set(true);
      load.get(20, TimeUnit.SECONDS);
      awaitConfirms();
      for (int node = 1; node <= 4; node++) {
        Path kept = directory.resolve("node" + node).resolve("backup");
        TestCluster.await(() -> isEmpty(kept)); // deleted in the background
        cluster.stop(node);
      }

      int restored = cluster.restore(backup);
      cluster.awaitReady();
      assertThat(cluster.member(restored).catalog().queues())
          .extracting(queue -> queue.name())
          .containsExactlyInAnyOrder("q0", "q1", "numbered");
      Membership membership = cluster.member(restored).catalog().membership();
      assertThat(membership.clusterId()).isNotEmpty().isNotEqualTo(originalId);
      assertThat(ClusterId.mayShareOrigin(membership.clusterId(), originalId)).isTrue();
      assertThat(membership.members()).containsExactly(restored);
      assertThat(membership.nodes())
          .as("the others of cluster.nodes may join")
          .containsOnlyKeys(restored);
      publish(cluster.broker(restored), NUMBERED, "twice", numbered);
      awaitConfirms();

      // With the same configuration, and as one of several nodes.
      cluster.stop(restored);
      cluster.start(restored);
      cluster.awaitReady();
      int joined = cluster.join();
      TestCluster.await(
          () -> {
            List<Integer> members = cluster.member(restored).status().raftMembers(0).join();
            return members != null && members.contains(joined);
          });
      cluster.awaitReady();
      cluster
          .member(restored)
          .status()
          .transferLeadership(0, joined)
          .get(20, TimeUnit.SECONDS); // its copy must be complete too
      assertThat(cluster.broker(joined).stats(numbered).get(20, TimeUnit.SECONDS).ready())
          .isEqualTo(1);
      assertHasAll(cluster.broker(joined), queues.get(0), consumed);
      assertHasAll(cluster.broker(joined), queues.get(1), 0);
    }
  }

  /** Dead letters go round between two shards, and a further queue moves back and forth. */
  @Test
  void messagesThatTravelBetweenShardsAreSavedOnce() throws Exception {
    int count = 300;
    List<Path> backups = List.of(directory.resolve("first"), directory.resolve("second"));
    try (TestCluster cluster = new TestCluster(directory, 1).steady()) {
      cluster.startAll();
      Broker broker = cluster.broker(1);
      QueueRef first = ClusterMemberTest.declare(broker, "q0", 0);
      ClusterMemberTest.declare(broker, "q1", 1);
      QueueRef restless = ClusterMemberTest.declare(broker, "restless", 0);
      passOn(broker, "q0", "q1");
      passOn(broker, "q1", "q0");
      List<String> texts = IntStream.range(0, count).mapToObj(Integer::toString).toList();
      texts.forEach(text -> publish(broker, PublishOptions.NONE, text, first, restless));
      awaitConfirms();
      TestCluster.await(() -> broker.stats(first).join().received() > 2L * count);

      for (int i = 0; i < backups.size(); i++) {
        broker.changeCatalog(new CatalogChange.MoveQueue(restless.id(), 1 - i, "")).join();
        write(cluster.member(1).status().backup(ByteString.EMPTY), backups.get(i));
        TestCluster.await(() -> broker.catalog().moves().isEmpty());
      }
      cluster.stop(1);

      for (Path backup : backups) {
        int node = cluster.restore(backup);
        cluster.awaitReady();
        Broker restored = cluster.broker(node);
        for (QueueRef queue : List.of(first, restless)) {
          ClusterMemberTest.Collector collector = new ClusterMemberTest.Collector();
          restored
              .consume(queue, new ConsumerOptions(false, false, 0, 1_000_000), collector)
              .join();
          TestCluster.await(() -> collector.deliveries.size() >= count);
          assertThat(collector.texts()).containsExactlyInAnyOrderElementsOf(texts);
        }
        cluster.stop(node);
      }
    }
  }

  @Test
  void aRestoredAutoDeleteQueueWaitsForAConsumer() throws Exception {
    Path backup = directory.resolve("backup");
    try (TestCluster cluster = new TestCluster(directory, 1).steady().startAll()) {
      Broker broker = cluster.broker(1);
      broker
          .changeCatalog(
              new CatalogChange.DeclareQueue("/", "brief", true, false, true, null, 0, Map.of()))
          .join();
      QueueRef queue = broker.catalog().queue("/", "brief").ref();
      publish(broker, PublishOptions.NONE, "kept", queue);
      awaitConfirms();
      ConsumerOptions options = new ConsumerOptions(false, false, 0, 10);
      broker.consume(queue, options, new ClusterMemberTest.Collector()).join();
      write(cluster.member(1).status().backup(ByteString.EMPTY), backup);
      cluster.stop(1);

      Broker restored = cluster.broker(cluster.restore(backup));
      cluster.awaitReady();
      assertThatThrownBy(() -> restored.delete(queue, DeleteCondition.LAST_CONSUMER_GONE).join())
          .hasMessageContaining("declared again");
      ClusterMemberTest.Collector collector = new ClusterMemberTest.Collector();
      restored.consume(queue, options, collector).join();
      TestCluster.await(() -> collector.texts().contains("kept"));
    }
  }

  @Test
  void aRestoredQueueWithoutConsumersKeepsItsLimit() throws Exception {
    Path early = directory.resolve("early");
    Path late = directory.resolve("late");
    try (TestCluster cluster = new TestCluster(directory, 1).steady().startAll()) {
      Broker broker = cluster.broker(1);
      QueueRef source = ClusterMemberTest.declare(broker, "source", 0);
      QueueRef target = ClusterMemberTest.declare(broker, "target", 0);
      publish(broker, PublishOptions.NONE, "excess", source);
      awaitConfirms();
      write(cluster.member(1).status().backup(ByteString.EMPTY), early);
      passOn(broker, "source", "target");
      write(cluster.member(1).status().backup(ByteString.EMPTY), late);
      cluster.stop(1);
      replaceShard(0, late, early); // as if the backup had come just before the drop

      int node = cluster.restore(late);
      cluster.awaitReady();

      TestCluster.await(() -> cluster.broker(node).stats(target).join().ready() == 1);
    }
  }

  private static void passOn(Broker broker, String from, String to) {
    Map<String, Object> keys =
        Map.of("max-length", 0L, "dead-letter-exchange", "", "dead-letter-routing-key", to);
    broker
        .changeCatalog(
            new CatalogChange.PutPolicy(
                new PolicyDefinition("/", from, false, from, "queues", 0, keys)))
        .join();
  }

  /** Below level 3 each shard has its own moment in a backup: that of shard 1 is later here. */
  @Test
  void whatARestoredShardSendsIsNewToOthers() throws Exception {
    Path early = directory.resolve("early");
    Path late = directory.resolve("late");
    try (TestCluster cluster = new TestCluster(directory, 1)) {
      cluster.startAll();
      QueueRef home = ClusterMemberTest.declare(cluster.broker(1), "home", 0);
      QueueRef target = ClusterMemberTest.declare(cluster.broker(1), "target", 1);
      commit(cluster.broker(1), home, target);
      write(cluster.member(1).status().backup(ByteString.EMPTY), early);
      commit(cluster.broker(1), home, target);
      write(cluster.member(1).status().backup(ByteString.EMPTY), late);
      cluster.stop(1);
      replaceShard(0, late, early);

      int restored = cluster.restore(late);
      cluster.awaitReady();
      commit(cluster.broker(restored), home, target);
      assertThat(cluster.broker(restored).stats(home).get(20, TimeUnit.SECONDS).ready())
          .isEqualTo(2);
      assertThat(cluster.broker(restored).stats(target).get(20, TimeUnit.SECONDS).ready())
          .isEqualTo(3);
    }
  }

  /** Publishes to two queues in a transaction that the shard of the first one decides. */
  private static void commit(Broker broker, QueueRef home, QueueRef target) throws Exception {
    broker
        .commit(
            new Commit(
                List.of(
                    new Commit.Publish(
                        ClusterMemberTest.message(PADDING), PublishOptions.NONE, List.of(home)),
                    new Commit.Publish(
                        ClusterMemberTest.message("small"), PublishOptions.NONE, List.of(target))),
                List.of()))
        .get(20, TimeUnit.SECONDS);
  }

  private static void replaceShard(int shard, Path backup, Path by) throws IOException {
    BackupManifest.Builder manifest = readManifest(backup);
    List<BackupGroup> groups = new ArrayList<>(manifest.getGroupsList());
    groups.removeIf(group -> group.getGroup() == shard);
    for (BackupGroup group : readManifest(by).getGroupsList()) {
      if (group.getGroup() == shard) {
        groups.add(group);
        for (BackupFile file : group.getFilesList()) {
          Files.copy(
              by.resolve(file.getName()),
              backup.resolve(file.getName()),
              StandardCopyOption.REPLACE_EXISTING);
        }
      }
    }
    Files.writeString(
        backup.resolve(ManifestFile.NAME),
        TextFormat.printer().printToString(manifest.clearGroups().addAllGroups(groups)));
  }

  private static BackupManifest.Builder readManifest(Path backup) throws IOException {
    BackupManifest.Builder manifest = BackupManifest.newBuilder();
    TextFormat.merge(Files.readString(backup.resolve(ManifestFile.NAME)), manifest);
    return manifest;
  }

  private static boolean isEmpty(Path path) {
    try (Stream<Path> files = Files.list(path)) {
      return files.findAny().isEmpty();
    } catch (IOException e) {
      return true;
    }
  }

  /** Consumes some messages. Returns how many. */
  private static int consumeSome(Broker broker, QueueRef queue) throws Exception {
    int count = 100;
    for (int i = 0; i < count; i++) {
      assertThat(broker.get(queue, true).get(20, TimeUnit.SECONDS).delivery()).isNotNull();
    }
    return count;
  }

  /**
   * The queue has all messages from a number on in order; later ones may follow. Consumers may have
   * received them since the backup.
   */
  private static void assertHasAll(Broker broker, QueueRef queue, int first) throws Exception {
    long ready = broker.stats(queue).get(20, TimeUnit.SECONDS).ready();
    assertThat(ready).isGreaterThanOrEqualTo(MESSAGES - first);
    ClusterMemberTest.Collector collector = new ClusterMemberTest.Collector();
    broker
        .consume(queue, new ConsumerOptions(false, false, 0, 1_000_000), collector)
        .get(20, TimeUnit.SECONDS);
    TestCluster.await(() -> collector.deliveries.size() == ready);
    List<String> expected = new ArrayList<>();
    for (int i = first; i < first + ready; i++) {
      expected.add(i + PADDING);
    }
    assertThat(collector.texts()).isEqualTo(expected);
    assertThat(collector.deliveries).allMatch(Delivery::getRedelivered);
    assertThat(new HashSet<>(collector.deliveries.stream().map(Delivery::getPosition).toList()))
        .hasSize((int) ready);
  }

  static void write(Backup backup, Path target) throws Exception {
    try (backup) {
      writeUntil(backup, target, Backup.Part::isLast);
    }
  }

  /** After this, all snapshots are taken. */
  static void writeFirstData(Backup backup, Path target) throws Exception {
    writeUntil(backup, target, part -> !part.file().isEmpty());
  }

  private static void writeUntil(Backup backup, Path target, Predicate<Backup.Part> isEnough)
      throws Exception {
    Backup.Part part;
    do {
      part = backup.next().get(60, TimeUnit.SECONDS);
      if (!part.file().isEmpty()) {
        Path file = target.resolve(part.file());
        Files.createDirectories(file.getParent());
        try (var out =
            Files.newOutputStream(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
          part.data().writeTo(out);
        }
      }
    } while (!isEnough.test(part));
  }

  @Test
  void anUnusableBackupIsRefusedAndLeavesNothing() throws Exception {
    Path backup = directory.resolve("backup");
    try (TestCluster cluster = new TestCluster(directory, 1)) {
      cluster.startAll();
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      publish(cluster.broker(1), PublishOptions.NONE, "m", queue);
      awaitConfirms();
      write(cluster.member(1).status().backup(ByteString.EMPTY), backup);

      assertThatThrownBy(() -> restoreOver(1, backup))
          .hasMessageContaining("this node has other data")
          .hasMessageContaining("expected an empty directory");

      Path state = backup.resolve("shard-0/state");
      byte[] saved = Files.readAllBytes(state);
      try (RandomAccessFile file = new RandomAccessFile(state.toFile(), "rw")) {
        file.seek(saved.length / 2);
        file.write(saved[saved.length / 2] + 1);
      }
      assertThatThrownBy(() -> restoreOver(2, backup)).hasMessageContaining("wrong checksum");
      Files.write(state, new byte[1]);
      assertThatThrownBy(() -> restoreOver(2, backup)).hasMessageContaining("got 1");
      Files.delete(state);
      assertThatThrownBy(() -> restoreOver(2, backup)).hasMessageContaining("is missing");
      Files.write(state, saved);
      Path manifest = backup.resolve("manifest");
      Path renamed = Files.move(manifest, backup.resolve("other"));
      assertThatThrownBy(() -> restoreOver(2, backup)).hasMessageContaining("incomplete");
      Files.move(renamed, manifest);
      String whole = Files.readString(manifest);
      for (int end : List.of(whole.indexOf("groups {"), whole.lastIndexOf("groups {"))) {
        Files.writeString(manifest, whole.substring(0, end));
        assertThatThrownBy(() -> restoreOver(2, backup)).hasMessageContaining("incomplete");
      }
      Files.writeString(manifest, whole.replaceFirst("groups", "grouqs"));
      assertThatThrownBy(() -> restoreOver(2, backup)).hasMessageContaining("wrong checksum");
      Files.writeString(manifest, whole);

      cluster.stop(1);
      int restored = cluster.restore(backup);
      assertThat(restored).isEqualTo(2);
      cluster.awaitReady();
      assertThat(cluster.broker(2).get(queue, true).get(20, TimeUnit.SECONDS).delivery())
          .isNotNull();
    }
  }

  /** The messages are still in memory, so no other replica is needed. */
  @Test
  void aDamagedPageFileIsRepairedInsteadOfSaved() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1)) {
      cluster.startAll();
      Broker broker = cluster.broker(1);
      QueueRef alone = ClusterMemberTest.declare(broker, "alone", 0);
      QueueRef left = ClusterMemberTest.declare(broker, "left", 0);
      QueueRef right = ClusterMemberTest.declare(broker, "right", 0);
      for (int i = 0; i < MESSAGES; i++) {
        publish(broker, PublishOptions.NONE, i + PADDING, alone);
        publish(broker, PublishOptions.NONE, i + PADDING, left, right);
      }
      awaitConfirms();
      write(cluster.member(1).status().backup(ByteString.EMPTY), directory.resolve("intact"));
      try (Stream<Path> files = Files.walk(directory.resolve("node1/pages"))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          Files.write(file, new byte[(int) Files.size(file)], StandardOpenOption.WRITE);
        }
      }

      Path backup = backUpAfterRepair(cluster);
      cluster.stop(1);
      int restored = cluster.restore(backup);
      cluster.awaitReady();
      for (QueueRef queue : List.of(alone, left, right)) {
        assertHasAll(cluster.broker(restored), queue, 0);
      }
    }
  }

  private Path backUpAfterRepair(TestCluster cluster) throws Exception {
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (true) {
      Path backup = Files.createTempDirectory(directory, "backup");
      try {
        write(cluster.member(1).status().backup(ByteString.EMPTY), backup);
        return backup;
      } catch (ExecutionException e) {
        if (System.nanoTime() - end > 0) {
          throw e;
        }
      }
    }
  }

  private void restoreOver(int node, Path backup) throws IOException {
    BackupRestore.run(
        ClusterConfig.of(
                "test",
                node,
                List.of(new ClusterConfig.Node(node, "127.0.0.1", 1)),
                directory.resolve("node" + node))
            .with(ClusterSettings.RESTORE, backup.toString()));
  }

  /** The node with the only replica that the backup can use dies. */
  @Test
  void theFailureOfANodeIsReported() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 4)) {
      cluster.startAll();
      Membership membership = cluster.member(1).catalog().membership();
      int lacking =
          membership.members().stream()
              .filter(node -> !membership.shardsOf(node).contains(1))
              .findAny()
              .orElseThrow();
      try (Backup backup = cluster.member(lacking).status().backup(ByteString.EMPTY)) {
        writeFirstData(backup, directory.resolve("backup"));
        for (int node = 1; node <= 4; node++) {
          if (node != lacking) {
            cluster.stop(node);
          }
        }
        assertThatThrownBy(
                () -> {
                  while (!backup.next().get(30, TimeUnit.SECONDS).isLast()) {
                    // the next one
                  }
                })
            .hasMessageContaining("no backup of shard")
            .hasMessageContaining("try again");
      }
    }
  }
}
