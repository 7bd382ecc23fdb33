package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.Backup;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A backup has each queue once, wherever its move stands at the moment of the snapshots. */
@Tag("cluster")
class MovedBackupTest {

  private static final int MESSAGES = 2_000;
  private static final String PADDING = " " + "x".repeat(1_000);

  @TempDir Path directory;

  @Test
  void aBackupHasTheQueuesThatMoveWhileItIsTaken() throws Exception {
    Path backup = directory.resolve("backup");
    try (TestCluster cluster = new TestCluster(directory, 1).steady().pageOutBytes(300_000)) {
      cluster.startAll();
      Broker broker = cluster.broker(1);
      QueueRef arrived = ClusterMemberTest.declare(broker, "arrived", 1);
      QueueRef copied = ClusterMemberTest.declare(broker, "copied", 0);
      fill(broker, List.of(arrived, copied));

      Backup taken = cluster.member(1).status().backup(ByteString.EMPTY);
      move(broker, arrived, 0);
      TestCluster.await(() -> broker.catalog().queue(arrived.id()).ref().shard() == 0);

      // Without room in the target, this move stays at its beginning.
      cluster.freeSpace(1).set(0);
      TestCluster.await(() -> !broker.isWritable(List.of(new QueueRef(0, 1))));
      move(broker, copied, 1);
      BackupTest.write(taken, backup);
      assertThat(broker.catalog().moves()).hasSize(1);
      cluster.stop(1);

      int restored = cluster.restore(backup);
      cluster.awaitReady();
      Broker next = cluster.broker(restored);
      TestCluster.await(() -> next.catalog().queue(copied.id()).ref().shard() == 1);
      assertHasAll(next, arrived);
      assertHasAll(next, copied);
    }
  }

  private static void move(Broker broker, QueueRef queue, int shard) throws Exception {
    broker
        .changeCatalog(new CatalogChange.MoveQueue(queue.id(), shard, ""))
        .get(30, TimeUnit.SECONDS);
  }

  private static void fill(Broker broker, List<QueueRef> queues) {
    AtomicInteger confirmed = new AtomicInteger();
    for (int i = 0; i < MESSAGES; i++) {
      broker.publish(
          ClusterMemberTest.message(i + PADDING),
          PublishOptions.NONE,
          queues,
          outcome -> confirmed.addAndGet(outcome == Outcome.ACCEPTED ? 1 : 0));
    }
    TestCluster.await(() -> confirmed.get() == MESSAGES);
  }

  /** By the reference from before the move. */
  private static void assertHasAll(Broker broker, QueueRef queue) throws Exception {
    assertThat(broker.stats(queue).get(30, TimeUnit.SECONDS).ready()).isEqualTo(MESSAGES);
    TestCluster.await(() -> !broker.stats(queue.shard(), List.of(queue.id())).join().isEmpty());
    ClusterMemberTest.Collector collector = new ClusterMemberTest.Collector();
    broker
        .consume(queue, new ConsumerOptions(false, false, 0, MESSAGES), collector)
        .get(30, TimeUnit.SECONDS);
    TestCluster.await(() -> collector.deliveries.size() == MESSAGES);
    assertThat(collector.texts())
        .isEqualTo(IntStream.range(0, MESSAGES).mapToObj(i -> i + PADDING).toList());
  }
}
