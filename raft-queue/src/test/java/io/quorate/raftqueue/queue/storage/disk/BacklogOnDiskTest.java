package io.quorate.raftqueue.queue.storage.disk;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.raftqueue.queue.storage.Places;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * What a backlog takes of the heap and of the disk, however its messages are routed and removed.
 */
class BacklogOnDiskTest {
  @TempDir private Path folder;
  private final Random random = new Random(76);

  /** The first queue gets each message, and each other queue some percent of them. */
  @ParameterizedTest
  @CsvSource({"3, 100, 1.2", "20, 100, 1.3", "4, 50, 2", "12, 10, 2.6"})
  void aWaitingMessageTakesAtMostFourBytes(int queues, int percent, double copies)
      throws IOException {
    try (DiskReplica replica = new DiskReplica(folder, queues)) {
      long bodyBytes = 0;
      for (long id = 1; id <= queues; id++) { // so that their chunks begin at different messages
        for (int i = random.nextInt(100); i > 0; i--) {
          replica.publish(DiskReplica.body(random, 100), List.of(id));
          bodyBytes += 100;
        }
      }
      for (int i = 0; i < 15_000; i++) {
        ByteString body = DiskReplica.body(random, 80 + random.nextInt(40));
        replica.publish(
            body,
            LongStream.rangeClosed(1, queues)
                .filter(id -> id == 1 || random.nextInt(100) < percent)
                .boxed()
                .toList());
        replica.pageOutTo(2 << 20);
        bodyBytes += body.size();
      }
      replica.pageOutTo(0);

      assertThat(replica.store().residentBytes())
          .isLessThanOrEqualTo(4 * replica.store().messages());
      assertThat((double) replica.fileBytes() / bodyBytes).isLessThan(copies);
      long resident = replica.store().residentBytes();
      replica.restore(replica.snapshot(false));
      assertThat(replica.store().residentBytes()).isEqualTo(resident);
      replica.assertHas(replica.expected);
    }
  }

  /** An estimate that is far too high would keep a low disk from the snapshot that frees it. */
  @Test
  void theEstimateOfASnapshotCountsSmallSharedMessagesOnce() throws IOException {
    try (DiskReplica replica = new DiskReplica(folder, 3)) {
      for (int i = 0; i < 20 * Places.SLOTS; i++) {
        replica.publish(DiskReplica.body(random, 100), List.of(1L, 2L, 3L));
      }
      long estimate = replica.store().snapshotBytes();

      replica.store().writeForSnapshot(1 << 20, () -> {});

      assertThat(estimate).isBetween(replica.fileBytes(), replica.fileBytes() * 3 / 2);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"one of two queues", "most of each chunk", "the larger part of a fan-out"})
  void theFilesShrinkAfterTheRemovalOf(String removed) throws IOException {
    try (DiskReplica replica = new DiskReplica(folder, 2)) {
      for (int i = 0; i < 4_000; i++) {
        List<Long> second = removed.endsWith("fan-out") ? List.of(1L, 2L) : List.of(2L);
        replica.publish(DiskReplica.body(random, 4_000), i % 3 == 0 ? second : List.of(1L));
        replica.pageOutTo(2 << 20);
      }
      replica.pageOutTo(0);
      replica.restore(replica.snapshot(false));

      replica.ack(
          1,
          replica.expected.get(1L).keySet().stream()
              .filter(position -> !removed.endsWith("chunk") || position % 10 != 0)
              .toList());
      replica.compact();

      assertThat(replica.fileBytes()).isLessThan(4_000 * replica.store().messages() + (1 << 20));
      replica.assertHas(replica.expected);
    }
  }
}
