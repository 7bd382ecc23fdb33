package io.quorate.raftqueue.raft.ratis.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Batch;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.catalog.CatalogCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RunningChecksumTest {
  @TempDir Path directory;

  private static RunningChecksum empty() throws IOException {
    RunningChecksum checksum = new RunningChecksum();
    checksum.restore(null, 0, -1);
    return checksum;
  }

  /** Each seventh entry is not for the state. */
  private static void apply(RunningChecksum checksum, long last, long changed) {
    for (long index = checksum.describe().applied().index() + 1; index <= last; index++) {
      if (index % 7 == 0 && index != changed) {
        checksum.advance(1, index);
      } else {
        checksum.add(1, index, ByteBuffer.allocate(8).putLong(0, index == changed ? -1 : index));
      }
    }
  }

  @Test
  void sumsDifferExactlyFromAChangedEntryOnWhateverTheSnapshotsAre() throws IOException {
    for (int seed = 0; seed < 30; seed++) {
      Random random = new Random(seed);
      long changed = random.nextInt(2_000);
      RunningChecksum steady = empty();
      RunningChecksum restarted = empty();
      int snapshotIndex = 0;
      for (int last = 1; last < 2_000; last += 1 + random.nextInt(400)) {
        apply(restarted, last, changed);
        snapshotIndex = random.nextInt(snapshotIndex, last + 1);
        Path file = Files.write(directory.resolve(seed + "-" + last), new byte[random.nextInt(60)]);
        restarted.appendTo(file, snapshotIndex);
        if (random.nextBoolean()) {
          restarted = random.nextBoolean() ? empty() : restarted;
          restarted.restore(file, 1, snapshotIndex);
          apply(restarted, last, changed);
        }
        apply(steady, last, -1);
        Map<Long, Long> expected = steady.describe().sums();
        Map<Long, Long> sums = new HashMap<>(restarted.describe().sums());
        sums.keySet().retainAll(expected.keySet());
        assertThat(sums)
            .as("seed %d", seed)
            .containsKey((long) last)
            .allSatisfy(
                (index, sum) ->
                    assertThat(sum.equals(expected.get(index))).isEqualTo(index < changed));
      }
    }
  }

  @Test
  void replicasThatAreFarApartShareARecentIndex() throws IOException {
    RunningChecksum ahead = empty();
    RunningChecksum behind = empty();
    apply(ahead, 95_000, -1);
    apply(behind, 85_000, -1);
    assertThat(ahead.describe().sums())
        .containsEntry(81_920L, behind.describe().sums().get(81_920L));
  }

  @Test
  void theFormulaAndTheLineOfASnapshotStay() throws IOException {
    RunningChecksum checksum = empty();
    apply(checksum, 2, -1);
    Path file = Files.writeString(directory.resolve("snapshot"), "state");
    checksum.appendTo(file, 0);
    assertThat(file).as("as release 0.2.0 writes it").hasContent("state");
    checksum.appendTo(file, 2);
    assertThat(file).hasContent("statechecksum f80b4950c032b42c\n");
  }

  @Test
  void entriesThatAnEarlierReleaseCanApplyDoNotCount() {
    for (int level = 0; level < 300; level++) {
      byte[] ofShard = Batch.newBuilder().setLevel(level).setTimeMs(9).build().toByteArray();
      for (byte[] entry : List.of(ofShard, CatalogCodec.encodeEntry(level, List.of()))) {
        assertThat(Release.hasLevel(ByteBuffer.wrap(entry), Release.LEVEL_3)).isEqualTo(level >= 3);
      }
    }
  }
}
