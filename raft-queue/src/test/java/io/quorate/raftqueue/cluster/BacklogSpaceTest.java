package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The disks of all nodes follow a backlog, also of a node that sits out or has been away. */
@Tag("cluster")
class BacklogSpaceTest {
  private static final int MIB = 1 << 20;
  private static final Duration LIMIT = Duration.ofSeconds(120);

  @TempDir Path directory;
  private final List<String> sent = new ArrayList<>();

  private TestCluster start(int nodes) throws IOException {
    return new TestCluster(directory, nodes)
        .steady()
        .snapshotBytes(4 * MIB)
        .pageOutBytes(MIB)
        .startAll();
  }

  /** Publishes half a MiB to each queue in turn, and notes the messages of the first queue. */
  private void publish(TestCluster cluster, int rounds, QueueRef... queues) throws Exception {
    for (int i = 0; i < rounds; i++) {
      sent.add("m" + sent.size());
      for (QueueRef queue : queues) {
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        Message message =
            ClusterMemberTest.message(sent.get(sent.size() - 1) + " ".repeat(MIB / 2));
        cluster.broker(1).publish(message, PublishOptions.NONE, List.of(queue), outcome::complete);
        assertThat(outcome.get(60, TimeUnit.SECONDS)).isEqualTo(Outcome.ACCEPTED);
      }
    }
  }

  /** Returns the size of each file by its inode, so that hard links count once. */
  private static Map<Object, Long> files(File directory, String suffix) {
    Map<Object, Long> found = new HashMap<>();
    for (File file : Objects.requireNonNullElse(directory.listFiles(), new File[0])) {
      try {
        BasicFileAttributes its = Files.readAttributes(file.toPath(), BasicFileAttributes.class);
        if (its.isDirectory()) {
          found.putAll(files(file, suffix));
        } else if (file.getName().endsWith(suffix)) {
          found.put(List.of(its.fileKey(), its.lastModifiedTime()), its.size());
        }
      } catch (IOException e) {
        // The node has deleted it meanwhile.
      }
    }
    return found;
  }

  private static long mib(Map<Object, Long> files) {
    return files.values().stream().mapToLong(Long::longValue).sum() / MIB;
  }

  private static void awaitAtMost(TestCluster cluster, int node, String suffix, int mib) {
    TestCluster.await(LIMIT, () -> mib(files(cluster.directory(node).toFile(), suffix)) <= mib);
  }

  private static void awaitCaughtUp(TestCluster cluster) {
    long index = cluster.member(cluster.leader(1, 0)).self().groups().get(0).status().commitIndex();
    TestCluster.await(
        LIMIT, () -> cluster.member(3).self().groups().get(0).status().appliedIndex() >= index);
  }

  private static void sitOut(TestCluster cluster) {
    awaitCaughtUp(cluster);
    cluster.freeSpace(3).set(200 * MIB);
    TestCluster.await(LIMIT, () -> cluster.member(1).status().isSittingOut(3, 0));
  }

  /** Only node 3 remains, so nobody can repair its copy. */
  private void assertThirdNodeHasAll(TestCluster cluster, QueueRef queue) throws Exception {
    Stream.of(3, 2, 1).forEach(cluster::stop);
    cluster.freeSpace(3).set(1L << 40);
    cluster.lose(1, 2);
    cluster.start(3);
    cluster.awaitReady();
    assertDelivers(cluster.broker(3), queue);
  }

  private void assertDelivers(Broker broker, QueueRef queue) throws Exception {
    for (String text : sent) {
      assertThat(get(broker, queue)).isEqualTo(text);
    }
    assertThat(broker.stats(queue).get(60, TimeUnit.SECONDS).ready()).isZero();
  }

  private static String get(Broker broker, QueueRef queue) throws Exception {
    return broker
        .get(queue, true)
        .get(60, TimeUnit.SECONDS)
        .delivery()
        .getMessage()
        .getBody()
        .toStringUtf8()
        .strip();
  }

  @Test
  void aPurgeFreesPagesSnapshotsAndLogWithoutAnAlarm() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 1).startAll()) {
      QueueRef kept = ClusterMemberTest.declare(cluster.broker(1), "kept", 0);
      QueueRef purged = ClusterMemberTest.declare(cluster.broker(1), "purged", 0);
      publish(cluster, 50, kept, purged, purged);

      cluster.broker(1).purge(purged).get(60, TimeUnit.SECONDS);

      awaitAtMost(cluster, 1, "", 25 + 16 + 4); // the open segments of the logs stay
      cluster.stop(1);
      cluster.start(1);
      cluster.awaitReady();
      assertDelivers(cluster.broker(1), kept);
    }
  }

  @Test
  void aNodeThatSitsOutFreesWhatTheOthersRemoveAndReturns() throws Exception {
    try (TestCluster cluster = start(3)) {
      QueueRef kept = ClusterMemberTest.declare(cluster.broker(1), "kept", 0);
      QueueRef purged = ClusterMemberTest.declare(cluster.broker(1), "purged", 0);
      publish(cluster, 24, kept, purged);
      sitOut(cluster);
      publish(cluster, 12, kept);

      cluster.broker(1).purge(purged).get(60, TimeUnit.SECONDS);

      awaitAtMost(cluster, 3, ".page", 13);
      assertThat(cluster.member(3).status().isSittingOut(3, 0)).isTrue();
      cluster.freeSpace(3).set(1L << 40);
      awaitCaughtUp(cluster);
      assertThirdNodeHasAll(cluster, kept);
    }
  }

  @Test
  void aRecoveryFromANodeThatSatOutDeliversWhatItHasNotFreed() throws Exception {
    try (TestCluster cluster = start(3)) {
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      publish(cluster, 40, queue);
      sitOut(cluster);
      TestCluster.await(LIMIT, () -> mib(files(cluster.directory(3).toFile(), ".page")) >= 19);

      for (int i = 0; i < 16; i++) {
        assertThat(get(cluster.broker(1), queue)).isEqualTo(sent.remove(0));
      }

      TestCluster.await(
          LIMIT,
          () ->
              cluster
                      .member(3)
                      .shards()
                      .replicas()
                      .get(0)
                      .ask(now -> now.state().store().shedBytes())
                      .join()
                  >= 8 * MIB);
      awaitAtMost(cluster, 3, ".page", 12);
      TestCluster.await(
          LIMIT, () -> cluster.member(3).self().groups().get(0).freeDiskSpace(0, true).join());
      assertThirdNodeHasAll(cluster, queue);
    }
  }

  @Test
  void aReturningNodeKeepsItsPageFiles() throws Exception {
    try (TestCluster cluster = start(3)) {
      QueueRef kept = ClusterMemberTest.declare(cluster.broker(1), "kept", 0);
      QueueRef passing = ClusterMemberTest.declare(cluster.broker(1), "passing", 0);
      publish(cluster, 32, kept);
      awaitCaughtUp(cluster);
      TestCluster.await(
          LIMIT, () -> cluster.member(3).self().groups().get(0).freeDiskSpace(0, true).join());
      cluster.stop(3);
      Map<Object, Long> before = files(cluster.directory(3).toFile(), ".page");
      for (int i = 0; i < 12; i++) { // more log than the others keep for it
        publish(cluster, 1, kept, passing, passing, passing, passing, passing, passing, passing);
        cluster.broker(1).purge(passing).get(60, TimeUnit.SECONDS);
      }
      awaitAtMost(cluster, 1, "", 44);
      awaitAtMost(cluster, 2, "", 44);

      cluster.start(3);
      cluster.awaitReady();
      publish(cluster, 1, kept);
      awaitCaughtUp(cluster);

      assertThat(cluster.member(3).shards().copies().isAboutToFit(0))
          .as("an excuse for a low disk")
          .isFalse();

      before.keySet().retainAll(files(cluster.directory(3).toFile(), ".page").keySet());
      assertThat(mib(before)).isEqualTo(16);
      awaitAtMost(cluster, 3, ".page", 23);
      assertThirdNodeHasAll(cluster, kept);
    }
  }
}
