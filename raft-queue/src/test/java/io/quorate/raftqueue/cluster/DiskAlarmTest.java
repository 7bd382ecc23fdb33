package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.ClusterStatus;
import io.quorate.raftqueue.api.GetResult;
import io.quorate.raftqueue.api.Outcome;
import io.quorate.raftqueue.api.Problem;
import io.quorate.raftqueue.api.PublishOptions;
import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.limits.Alarm;
import io.quorate.raftqueue.limits.DiskAlarm;
import io.quorate.raftqueue.raft.RaftGroup;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node with a disk alarm sits out, or else blocks the publishers of the whole cluster. */
class DiskAlarmTest {

  private static final long LIMIT = 256L << 20;

  @TempDir Path directory;

  @Test
  void isOnBelowTheLimitAndOffAnEighthAboveIt() {
    AtomicLong free = new AtomicLong(LIMIT);
    DiskAlarm alarm = new DiskAlarm(free::get, LIMIT);
    assertThat(alarm.check()).isFalse();
    free.set(LIMIT - 1);
    assertThat(alarm.check()).isTrue();
    free.set(LIMIT + LIMIT / 8 - 1);
    assertThat(alarm.check()).isTrue();
    free.set(LIMIT + LIMIT / 8);
    assertThat(alarm.check()).isFalse();
    assertThat(alarm.freeBytes()).isEqualTo(LIMIT + LIMIT / 8);
  }

  @Test
  void isDisabledWithoutALimit() {
    assertThat(new DiskAlarm(() -> 0, 0).check()).isFalse();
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
            LIMIT);
    assertThat(alarm.check()).isTrue();
    free.set(-1);
    assertThat(alarm.check()).isTrue();
  }

  @Test
  void readsTheRealDisk() throws Exception {
    DiskAlarm alarm = new DiskAlarm(DiskAlarm.usableSpaceOf(directory), Long.MAX_VALUE / 2);
    assertThat(alarm.check()).isTrue();
    assertThat(alarm.freeBytes()).isBetween(0L, Files.getFileStore(directory).getTotalSpace());
  }

  @Test
  void convertsAlarmsToPingsAndBack() {
    assertThat(Alarm.fromPing(Alarm.toPing(EnumSet.allOf(Alarm.class))))
        .containsOnly(Alarm.values());
    assertThat(Alarm.fromPing(Alarm.toPing(Set.of(Alarm.DISK)))).containsOnly(Alarm.DISK);
    assertThat(Alarm.fromPing(Alarm.toPing(Set.of()))).isEmpty();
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
}
