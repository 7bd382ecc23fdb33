package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.message.PeekResult;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.cluster.ClusterMemberTest.Collector;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backlog of many times the page budget. */
@Tag("cluster")
class BacklogTest {

  private static final int MESSAGES = 3_000;
  private static final long BUDGET = 300_000;

  @TempDir Path directory;

  @Test
  void pagesOutABacklogAndDeliversItInOrderAfterARestart() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3).pageOutBytes(BUDGET).snapshotBytes(500_000)) {
      cluster.startAll();
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      List<String> sent = fill(cluster, queue);

      for (int node = 1; node <= 3; node++) {
        cluster.stop(node);
        assertThat(pageFiles(node)).isZero();
      }
      cluster.startAll();
      awaitPaged(cluster);

      assertDrained(cluster, queue, sent);
      TestCluster.await(
          () -> cluster.gauges("quorate.paging.files").stream().allMatch(files -> files == 0));
      assertThat(cluster.gauges("quorate.paging.messages")).containsOnly(0.0);
      for (int node = 1; node <= 3; node++) {
        int drained = node;
        TestCluster.await(() -> hasNoPageFiles(drained)); // deleted in the background
      }
    }
  }

  /** The older of the two snapshots names all page files; the idle shard has to take new ones. */
  @Test
  void freesTheDiskSpaceOfAPurgedBacklogWithoutFurtherOperations() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3).pageOutBytes(BUDGET).snapshotBytes(500_000)) {
      cluster.startAll();
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      fill(cluster, queue);
      assertThat(cluster.broker(1).purge(queue).get(20, TimeUnit.SECONDS)).isEqualTo(MESSAGES);
      TestCluster.await(() -> pageBytesAnywhere() <= 4 * 500_000 * 3);
    }
  }

  /** Bytes of page files, in use or in snapshots; each file counts once. */
  private long pageBytesAnywhere() {
    try (Stream<Path> all = Files.walk(directory)) {
      Map<Object, Long> sizes = new HashMap<>();
      for (Path path : all.filter(file -> file.toString().endsWith(".page")).toList()) {
        sizes.put(Files.getAttribute(path, "unix:ino"), Files.size(path));
      }
      return sizes.values().stream().mapToLong(Long::longValue).sum();
    } catch (IOException | UncheckedIOException e) {
      return Long.MAX_VALUE; // one was deleted while they were listed
    }
  }

  private boolean hasNoPageFiles(int node) {
    try {
      return pageFiles(node) == 0;
    } catch (IOException | UncheckedIOException e) {
      return false; // one was deleted while they were listed
    }
  }

  private static List<String> fill(TestCluster cluster, QueueRef queue) {
    AtomicInteger confirmed = new AtomicInteger();
    List<String> sent = new ArrayList<>();
    for (int i = 0; i < MESSAGES; i++) {
      String text = i + " " + "x".repeat(1_000);
      sent.add(text);
      cluster
          .broker(1)
          .publish(
              Message.newBuilder()
                  .setRoutingKey("q")
                  .setBody(ByteString.copyFromUtf8(text))
                  .build(),
              PublishOptions.NONE,
              List.of(queue),
              outcome -> confirmed.incrementAndGet());
    }
    TestCluster.await(() -> confirmed.get() == MESSAGES);
    awaitPaged(cluster);
    return sent;
  }

  /** All pages of the leader are damaged while it runs. */
  @Test
  void repairsDamagedPagesFromAnotherReplica() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).pageOutBytes(BUDGET)) {
      cluster.startAll();
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      List<String> sent = fill(cluster, queue);
      int leader = cluster.leader(1, 0);
      damagePagesOf(leader);
      assertDrained(cluster, queue, sent);
      if (cluster.leader(1, 0) == leader) {
        assertThat(cluster.counter(leader, "quorate.paging.damages")).isGreaterThan(2);
      }
      assertThat(cluster.gauges("quorate.paging.damaged.pages")).containsOnly(0.0);
    }
  }

  /** It is refused where it meets one; soon after, the messages of another replica are there. */
  @Test
  void aPeekFindsDamagedPagesAndHasThemRepaired() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3).pageOutBytes(BUDGET)) {
      cluster.startAll();
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      List<String> sent = fill(cluster, queue);
      damagePagesOf(cluster.leader(1, 0));
      List<String> read = new ArrayList<>();
      int refused = 0;
      long position = PeekOptions.FRONT;
      do {
        try {
          PeekResult page =
              cluster
                  .broker(2)
                  .peek(queue, new PeekOptions(position, false, MESSAGES, 2_000))
                  .get(20, TimeUnit.SECONDS);
          page.messages()
              .forEach(
                  message -> read.add(message.getDelivery().getMessage().getBody().toStringUtf8()));
          position = page.next();
        } catch (ExecutionException e) {
          assertThat(e).hasMessageContaining("cannot be read from disk");
          refused++;
        }
      } while (position > 0 || read.isEmpty());
      assertThat(read).isEqualTo(sent);
      assertThat(refused).isPositive();
    }
  }

  private void damagePagesOf(int node) throws IOException {
    for (Path file : pageFilesOf(node)) {
      byte[] bytes = Files.readAllBytes(file);
      for (int at = 1_000; at < bytes.length; at += 50_000) {
        bytes[at] ^= 4;
      }
      Files.write(file, bytes, StandardOpenOption.WRITE);
    }
  }

  /** A follower verifies and repairs its pages without any consumer. */
  @Test
  void scrubbingFindsAndRepairsDamage() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 3).pageOutBytes(BUDGET).scrubRate(16 << 20)) {
      cluster.startAll();
      QueueRef queue = ClusterMemberTest.declare(cluster.broker(1), "q", 0);
      List<String> sent = fill(cluster, queue);
      int follower = 1 + cluster.leader(1, 0) % 3;
      for (Path file : pageFilesOf(follower)) {
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length / 2] ^= 4;
        Files.write(file, bytes, StandardOpenOption.WRITE);
      }
      TestCluster.await(() -> cluster.counter(follower, "quorate.paging.damages") > 0);
      TestCluster.await(
          () -> cluster.gauges("quorate.paging.damaged.pages").stream().allMatch(n -> n == 0));
      assertThat(cluster.counter(follower, "quorate.paging.scrubbed.bytes")).isPositive();

      for (int node = 1; node <= 3; node++) {
        if (node != follower) {
          int other = node;
          assertThat(cluster.counter(other, "quorate.paging.damages")).isZero();
        }
      }
      assertDrained(cluster, queue, sent);
    }
  }

  /** No node scrubs, and nobody consumes. */
  @Test
  void aReplicaFindsTheDamageInASnapshotThatItReceives() throws Exception {
    try (TestCluster cluster =
        new TestCluster(directory, 1).encrypted().pageOutBytes(BUDGET).snapshotBytes(500_000)) {
      cluster.startAll();
      fill(cluster, ClusterMemberTest.declare(cluster.broker(1), "q", 0));
      TestCluster.await(this::hasSnapshotWithPages);
      damagePagesOf(1);

      int joined = cluster.join();

      TestCluster.await(() -> cluster.counter(joined, "quorate.paging.damages") > 0);
    }
  }

  private boolean hasSnapshotWithPages() {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.map(file -> file.getParent().toString())
          .filter(parent -> parent.contains("/sm/files."))
          .anyMatch(files -> Files.exists(Path.of(files.replace("/sm/files.", "/sm/snapshot."))));
    } catch (IOException | UncheckedIOException e) {
      return false; // one was deleted while they were listed
    }
  }

  /** A consumer at another node receives all messages in order. */
  private static void assertDrained(TestCluster cluster, QueueRef queue, List<String> sent)
      throws Exception {
    Collector collector = new Collector();
    cluster
        .broker(2)
        .consume(queue, new ConsumerOptions(true, false, 0, 2 * MESSAGES), collector)
        .get(20, TimeUnit.SECONDS);
    TestCluster.await(() -> collector.deliveries.size() == MESSAGES);
    assertThat(collector.texts()).isEqualTo(sent);
  }

  /** Waits until the messages in memory fit into the budget on every node. */
  private static void awaitPaged(TestCluster cluster) {
    TestCluster.await(
        () ->
            cluster.gauges("quorate.paging.messages").stream()
                    .allMatch(paged -> paged > MESSAGES * 0.7)
                && cluster.gauges("quorate.memory.resident.bytes").stream()
                    .allMatch(bytes -> bytes < BUDGET + 8 * MESSAGES));
  }

  private long pageFiles(int node) throws IOException {
    return pageFilesOf(node).size();
  }

  private List<Path> pageFilesOf(int node) throws IOException {
    Path pages = directory.resolve("node" + node).resolve("pages");
    if (!Files.exists(pages)) {
      return List.of();
    }
    try (Stream<Path> all = Files.walk(pages)) {
      return all.filter(Files::isRegularFile).toList();
    }
  }
}
