package io.quorate.raftqueue.raft.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.SizeInBytes;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Segments that are written over purged ones, read by Ratis after a crash. */
class OpenSegmentTest {
  private static final int SECTOR = 512;
  private static final int SEGMENT_BYTES = 64 << 10;
  private static final int POWER_CUTS = 400;

  @TempDir Path group;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(64 << 10);
  private Path log;

  @BeforeEach
  void createLogDirectory() throws IOException {
    log = Files.createDirectories(group.resolve("current"));
  }

  private Path open(long firstIndex) {
    return log.resolve("log_inprogress_" + firstIndex);
  }

  private SegmentedRaftLogOutputStream start(long firstIndex) throws IOException {
    buffer.clear();
    return new SegmentedRaftLogOutputStream(
        open(firstIndex).toFile(), false, SEGMENT_BYTES, SEGMENT_BYTES / 4, buffer);
  }

  private static LogEntryProto entry(long term, long index, int bytes, Random random) {
    byte[] data = new byte[bytes];
    random.nextBytes(data);
    return LogEntryProto.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setStateMachineLogEntry(
            StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(data)))
        .build();
  }

  /** Writes a full segment, closes it and purges it, as Ratis does. Returns the next index. */
  private long purgedSegment(long firstIndex, int entryBytes, Random random) throws IOException {
    long index = firstIndex;
    try (SegmentedRaftLogOutputStream segment = start(firstIndex)) {
      for (int written = 0; written < SEGMENT_BYTES; written += entryBytes) {
        segment.write(entry(1, index++, entryBytes, random));
      }
    }
    Path closed = log.resolve("log_" + firstIndex + "-" + (index - 1));
    Files.move(open(firstIndex), closed);
    Files.delete(closed);
    return index;
  }

  private static List<LogEntryProto> read(Path segment) throws IOException {
    List<LogEntryProto> entries = new ArrayList<>();
    LogSegment.readSegmentFile(
        segment.toFile(),
        LogSegmentPath.matchLogSegment(segment).getStartEnd(),
        SizeInBytes.valueOf(1 << 20),
        CorruptionPolicy.EXCEPTION,
        null,
        entries::add);
    return entries;
  }

  /**
   * The last write reaches the disk in part: each sector has its old or its new content. The
   * entries have the same sizes as those in the purged segment, so old entries begin exactly where
   * new ones end.
   */
  @Test
  @Tag("raft")
  void aPowerCutKeepsAllForcedEntriesAndNoOldOnes() throws Exception {
    for (int seed = 0; seed < POWER_CUTS; seed++) {
      Random random = new Random(seed);
      int entryBytes = 1 + random.nextInt(4 * SECTOR);
      long firstIndex = purgedSegment(random.nextInt(3), entryBytes, random);
      Path path = open(firstIndex);
      List<LogEntryProto> entries = new ArrayList<>();
      SegmentedRaftLogOutputStream segment = start(firstIndex);
      assertThat(Files.size(path)).as("written over the purged one").isGreaterThan(SEGMENT_BYTES);
      int forced = random.nextInt(SEGMENT_BYTES / (entryBytes + 40));
      for (int i = 0; i < forced; i++) {
        entries.add(entry(2, firstIndex + i, entryBytes, random));
        segment.write(entries.get(i));
        segment.flush();
      }
      byte[] before = Files.readAllBytes(path);
      entries.add(entry(2, firstIndex + forced, entryBytes, random));
      segment.write(entries.get(forced));
      segment.flush();
      byte[] after = Files.readAllBytes(path);
      segment.close();
      for (int sector = 0; sector < before.length; sector += SECTOR) {
        if (random.nextBoolean()) {
          int bytes = Math.min(SECTOR, before.length - sector);
          System.arraycopy(before, sector, after, sector, bytes);
        }
      }
      Files.write(path, after);

      OpenSegment.cut(log);

      List<LogEntryProto> stored = read(path);
      assertThat(stored).as("seed %d", seed).hasSizeBetween(forced, forced + 1);
      assertThat(stored).isEqualTo(entries.subList(0, stored.size()));
      Files.delete(path);
      SpareSegments.clear(log);
    }
  }

  @Test
  void aKilledProcessLosesNothingThatItWrote() throws Exception {
    Random random = new Random(1);
    long firstIndex = purgedSegment(0, 100, random);
    SegmentedRaftLogOutputStream segment = start(firstIndex);
    LogEntryProto entry = entry(2, firstIndex, 100, random);
    segment.write(entry);
    segment.flush();

    OpenSegment.cut(log);

    assertThat(read(open(firstIndex))).containsExactly(entry);
    segment.close();
  }

  /**
   * @param bit position in the second of three entries: in its size, its index and its content
   */
  @ParameterizedTest
  @ValueSource(ints = {3, 34, 500})
  void flippedBitsAreNotTakenForTheEndOfTheLog(int bit) throws Exception {
    Random random = new Random(2);
    Path path = open(0);
    try (SegmentedRaftLogOutputStream segment = start(0)) {
      for (int i = 0; i < 3; i++) {
        segment.write(entry(1, i, 100, random));
      }
    }
    byte[] bytes = Files.readAllBytes(path);
    int second = 8 + (bytes.length - 8) / 3;
    bytes[second + bit / 8] ^= (byte) (1 << bit % 8);
    Files.write(path, bytes);

    assertThatThrownBy(() -> OpenSegment.cut(log)).hasMessageContaining("no other replica");

    assertThat(path).hasBinaryContent(bytes);
    assertThatThrownBy(() -> read(path)).isInstanceOf(IOException.class);
  }

  /** The only replica must start by itself, and has forced nothing that it cuts off. */
  @Test
  void aPowerCutWithinAForceOfSeveralEntriesNeedsNoOperator() throws Exception {
    for (int seed = 0; seed < 40; seed++) {
      Random random = new Random(seed);
      long first = seed % 2 == 0 ? purgedSegment(0, 300, random) : 0;
      byte[] before;
      byte[] after;
      byte[] mark;
      try (SegmentedRaftLogOutputStream segment = start(first)) {
        segment.write(entry(2, first, 300, random));
        segment.flush();
        before = Files.readAllBytes(open(first));
        mark = Files.readAllBytes(log.resolve(ForcedMark.FILE));
        for (int i = 1; i <= 10; i++) {
          segment.write(entry(2, first + i, 300, random));
        }
        segment.flush();
        after = Files.readAllBytes(open(first));
      }
      int lost = random.nextInt(5) * SECTOR;
      System.arraycopy(before, lost, after, lost, SECTOR);
      Files.write(open(first), after);
      assertThatThrownBy(() -> OpenSegment.cut(log), "the same gap after the force has ended")
          .hasMessageContaining("as durable");
      Files.write(log.resolve(ForcedMark.FILE), mark);

      OpenSegment.cut(log);

      assertThat(read(open(first))).as("seed %d", seed).hasSizeBetween(1, 10);
      assertThat(group.resolve(FloorFiles.IN_DOUBT)).hasContent("2 " + (first + 10));
      assertThat(DurableFiles.list(group.resolve(DiscardedLog.DIRECTORY)).get(0))
          .hasBinaryContent(after);
      DurableFiles.deleteContents(group);
      createLogDirectory();
    }
  }

  @Test
  void theOnlyReplicaDoesNotStartWithoutAWriteThatWasForced() throws Exception {
    Random random = new Random(5);
    try (SegmentedRaftLogOutputStream segment = start(0)) {
      for (int i = 0; i < 200; i++) {
        segment.write(entry(1, i, 100, random));
      }
    }
    byte[] bytes = Files.readAllBytes(open(0));
    Arrays.fill(bytes, 8, SECTOR, (byte) 0);
    Files.write(open(0), bytes);

    assertThatThrownBy(() -> OpenSegment.cut(log))
        .hasMessageContaining("entry 0 at byte 8 is damaged");

    assertThat(open(0)).hasBinaryContent(bytes);
  }

  @Test
  void segmentsWithReplacedEntriesAreNotUsedAgain() throws Exception {
    Random random = new Random(3);
    start(0).close();
    purgedSegment(500, 100, random); // deleted because a new leader replaced its entries

    try (SegmentedRaftLogOutputStream segment = start(400)) {
      segment.write(entry(2, 400, 100, random));
    }
    Files.delete(open(0));
    assertThat(SpareSegments.find(open(600))).isEqualTo(group.resolve("spare").resolve("0"));
    assertThat(Files.list(group.resolve("spare")).map(path -> path.getFileName().toString()))
        .containsExactlyInAnyOrder("0", "400");
  }

  @Test
  void afterACloseTheFileEndsWithTheLastEntry() throws Exception {
    Random random = new Random(4);
    long firstIndex = purgedSegment(0, 100, random);
    start(firstIndex).close();

    assertThat(open(firstIndex)).hasBinaryContent(Arrays.copyOf("RaftLog1".getBytes(), 8));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aLostLastWriteIsReportedOnce(int intact) throws Exception {
    Random random = new Random(6);
    byte[] before = {};
    try (SegmentedRaftLogOutputStream segment = start(0)) {
      for (int i = 0; i <= intact; i++) {
        before = Files.readAllBytes(open(0));
        segment.write(entry(2, i, 100, random));
        segment.flush();
      }
    }
    Files.write(open(0), before);

    OpenSegment.cut(log);
    assertThat(group.resolve(FloorFiles.IN_DOUBT)).hasContent("2 " + intact);

    Files.delete(group.resolve(FloorFiles.IN_DOUBT));
    OpenSegment.cut(log);
    assertThat(group.resolve(FloorFiles.IN_DOUBT)).doesNotExist();
  }

  @Test
  void neitherReplacedEntriesNorADamagedMarkCountAsALostWrite() throws Exception {
    purgedSegment(0, 100, new Random(7));
    byte[] mark = Files.readAllBytes(log.resolve(ForcedMark.FILE));
    start(0).close();
    OpenSegment.cut(log);

    mark[Long.BYTES + 1] ^= 1;
    Files.write(log.resolve(ForcedMark.FILE), mark);
    OpenSegment.cut(log);

    assertThat(group.resolve(FloorFiles.IN_DOUBT)).doesNotExist();
  }
}
