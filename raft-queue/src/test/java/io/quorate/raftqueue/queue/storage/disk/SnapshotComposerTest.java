package io.quorate.raftqueue.queue.storage.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.quorate.raftqueue.fetch.Range;
import io.quorate.raftqueue.queue.storage.KeptMessages;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Three replicas page the same seeded history differently. One of them stays behind, begins to copy
 * from the first leader, restarts, and ends the copy with the second.
 */
class SnapshotComposerTest {
  private static final int QUEUES = 3;
  private static final String TRAILER = "checksum 0123456789abcdef\n";

  @TempDir private Path folder;
  private Random random;
  private long fetchedBytes;

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6})
  void aFollowerFetchesWhatItLacksOnce(int seed) throws IOException {
    random = new Random(seed);
    try (DiskReplica first = new DiskReplica(folder.resolve("first"), QUEUES);
        DiskReplica second = new DiskReplica(folder.resolve("second"), QUEUES);
        DiskReplica follower = new DiskReplica(folder.resolve("follower"), QUEUES)) {
      publish(2_000, first, second, follower);
      follower.pageOutTo(0);
      long ownBytes = follower.fileBytes();
      consume(first, second);
      long newBytes = publish(3_000, first, second);
      first.store().writeForSnapshot(1 << 20, () -> {});
      second.store().writeForSnapshot(1 << 20, () -> {});

      Path abandoned = first.snapshot(false);
      SnapshotComposer interrupted = begin(follower, first, abandoned);
      assertThat(follower.fileBytes()).isLessThan(ownBytes * 9 / 10);
      assertThatThrownBy(
              () ->
                  interrupted.fetch(
                      (ranges, target) -> {
                        if (fetchedBytes > 0) {
                          Files.writeString(target, "torn");
                          throw new IOException("killed");
                        }
                        fetch(abandoned, ranges, target);
                      }))
          .hasMessage("killed");
      follower.restore(follower.snapshot(false));
      follower.assertHas(first.expected);

      Path snapshot = Files.writeString(second.snapshot(false), TRAILER, StandardOpenOption.APPEND);
      long digest = second.state.digest();
      List<Long> later = second.expected.get(1L).keySet().stream().limit(200).toList();
      second.ack(1, later);
      SnapshotComposer composer = begin(follower, second, snapshot);
      composer.fetch((ranges, target) -> fetch(snapshot, ranges, target));
      Path composed = follower.newPath();
      composer.write(composed, DiskReplica.attachments(composed));
      follower.restore(composed);

      assertThat(fetchedBytes).isLessThan(newBytes * 13 / 10);
      assertThat(Files.readAllBytes(composed))
          .endsWith(ByteString.copyFromUtf8(TRAILER).toByteArray());
      assertThat(follower.state.digest()).isEqualTo(digest);
      assertThat(follower.store().shedBytes()).isPositive();
      follower.ack(1, later);
      assertThat(follower.store().shedBytes()).isZero();
      follower.compact();
      follower.restore(follower.snapshot(false));
      assertThat(follower.state.digest()).isEqualTo(second.state.digest());
      follower.assertHas(second.expected);
    }
  }

  private long publish(int messages, DiskReplica... replicas) {
    long bytes = 0;
    for (int i = 0; i < messages; i++) {
      ByteString body = DiskReplica.body(random, 8 + random.nextInt(10_000));
      int set = 1 + random.nextInt((1 << QUEUES) - 1);
      List<Long> queues =
          LongStream.rangeClosed(1, QUEUES)
              .filter(id -> ((set >> (id - 1)) & 1) != 0)
              .boxed()
              .toList();
      for (DiskReplica replica : replicas) {
        replica.publish(body, queues);
        replica.pageOutTo(random.nextInt(300) == 0 ? 0 : 3 << 20);
      }
      bytes += body.size();
    }
    return bytes;
  }

  /** Removes the head of each queue, and single messages after it. */
  private void consume(DiskReplica one, DiskReplica other) {
    for (long id = 1; id <= QUEUES; id++) {
      int head = 400 + random.nextInt(300);
      List<Long> gone =
          one.expected.get(id).keySet().stream()
              .filter(position -> position < head || random.nextInt(20) == 0)
              .toList();
      one.ack(id, gone);
      other.ack(id, gone);
    }
  }

  private SnapshotComposer begin(DiskReplica follower, DiskReplica leader, Path snapshot)
      throws IOException {
    KeptMessages kept = leader.store().kept();
    FetchedPages fetched = new FetchedPages(folder.resolve("fetched"));
    fetched.keepOnly(kept, false);
    follower.store().shed(kept);
    follower.compact();
    SnapshotComposer composer = new SnapshotComposer(snapshot, 1, kept, fetched);
    Path own = follower.snapshot(true);
    composer.addOwn(own, DiskReplica.attachments(own));
    assertThat(composer.plan()).isPositive();
    return composer;
  }

  private void fetch(Path snapshot, List<Range> ranges, Path target) throws IOException {
    try (OutputStream out = Files.newOutputStream(target)) {
      for (Range range : ranges) {
        try (InputStream in =
            Files.newInputStream(DiskReplica.attachments(snapshot).resolve(range.file()))) {
          in.skipNBytes(range.offset());
          out.write(in.readNBytes((int) range.length()));
        }
        fetchedBytes += range.length();
      }
    }
  }
}
