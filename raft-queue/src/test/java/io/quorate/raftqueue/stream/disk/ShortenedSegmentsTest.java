package io.quorate.raftqueue.stream.disk;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Retain;
import io.quorate.log.v1.StreamRecord;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.digest.Digest;
import io.quorate.raftqueue.stream.Segment;
import io.quorate.raftqueue.stream.SegmentHolders;
import io.quorate.raftqueue.stream.Segments;
import io.quorate.raftqueue.stream.StreamState;
import io.quorate.raftqueue.stream.Surplus;
import io.quorate.raftqueue.system.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Segments are shortened, and shared with parts in the trash, between appends, snapshots, crashes
 * and replays of the log.
 */
class ShortenedSegmentsTest {
  private static final long ID = 1;

  @TempDir Path directory;

  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
  private final List<Consumer<Replica>> log = new ArrayList<>();
  private List<StreamRecord> snapshot =
      List.of(StreamRecord.newBuilder().setSegmentBytes(8_000).build());
  private int shortened;
  private int overlaps;

  /** A stream, and its parts in the trash. */
  private static final class Replica {
    final Digest digest = new Digest();
    final SegmentHolders holders;
    final StreamState stream;
    final List<StreamState> parts = new ArrayList<>();

    Replica(List<StreamRecord> snapshot, Segments files) {
      holders = new SegmentHolders(files);
      snapshot.forEach(record -> parts.add(new StreamState(ID, record, holders, digest)));
      stream = parts.remove(0);
    }

    List<StreamRecord> capture() {
      return Stream.concat(Stream.of(stream), parts.stream()).map(StreamState::toRecord).toList();
    }

    void cut(Retain retain, boolean isKept) {
      long first = stream.firstOffset();
      if (isKept && first < retain.getFirstOffset()) {
        if (parts.isEmpty() || parts.get(parts.size() - 1).nextOffset() != first) {
          parts.add(stream.newPart(first));
        }
        stream.share(parts.get(parts.size() - 1), retain.getFirstOffset());
      }
      stream.retain(retain);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void theFilesHaveTheKeptBlocksAndNoOthers(long seed) throws IOException {
    Random random = new Random(seed);
    for (int start = 0; start < 8; start++) {
      try (SegmentStore store =
          new SegmentStore(directory.resolve("streams"), 200_000, 5_000, failure::complete)) {
        DiskSegments files = store.open(0);
        Replica replica = new Replica(snapshot, files);
        if (random.nextBoolean()) {
          sweep(replica, files);
        }
        log.forEach(entry -> entry.accept(replica));
        checkFiles(replica, files);
        for (int step = random.nextInt(120); step > 0; step--) {
          step(random, replica, files);
        }
        Replica restored = new Replica(replica.capture(), files);
        assertThat(restored.holders.list()).isEqualTo(replica.holders.list());
        assertThat(restored.digest.value()).isEqualTo(replica.digest.value());
      }
    }
    assertThat(failure).isNotDone();
    assertThat(shortened).isPositive();
    assertThat(overlaps).isPositive();
  }

  private static void sweep(Replica replica, DiskSegments files) {
    files.keepOnly(replica.holders.list(), Map.of(ID, List.copyOf(replica.stream.segments())));
  }

  private void step(Random random, Replica replica, DiskSegments files) throws IOException {
    StreamState stream = replica.stream;
    int choice = random.nextInt(44);
    boolean isKept = random.nextBoolean();
    Segment first = stream.firstClosed();
    if (choice == 0) {
      files.force();
      snapshot = replica.capture();
      log.clear();
    } else if (choice >= 42 && !replica.parts.isEmpty()) {
      int index = random.nextInt(replica.parts.size());
      StreamState part = replica.parts.get(index);
      for (long offset = part.firstOffset(); offset < part.nextOffset(); offset++) {
        assertReadable(replica.holders.segmentFrom(ID, offset), offset, files);
      }
      apply(replica, state -> state.parts.remove(index).delete());
    } else if (choice == 41) {
      long before = Math.min(stream.nextOffset(), stream.firstOffset() + random.nextInt(8));
      Retain trim = Retain.newBuilder().setFirstOffset(before).build();
      apply(replica, state -> state.cut(trim, isKept));
    } else if (choice < 3 && first != null) {
      Retain retain = Retain.newBuilder().setFirstOffset(first.nextOffset()).build();
      apply(replica, state -> state.cut(retain, isKept));
    } else if (choice < 12 && first != null) {
      int surplus = random.nextInt(3_000);
      long before = stream.bytes();
      Segment rest = files.split(ID, new Surplus(first, surplus, Long.MIN_VALUE)).rest();
      Retain retain =
          Retain.newBuilder().setFirstOffset(rest.firstOffset()).setRest(rest.toRecord()).build();
      if (random.nextBoolean()) { // the replica is behind, and learns the leader's list first
        Replica leader = new Replica(replica.capture(), Segments.NONE);
        leader.cut(retain, isKept);
        Map<Long, List<Segment>> kept = leader.holders.list();
        kept.replaceAll(replica.holders::withSourcesOf);
        files.keepOnly(kept, kept);
      }
      for (int times = random.nextInt(2); times >= 0; times--) {
        apply(replica, state -> state.cut(retain, isKept));
      }
      assertThat(stream.bytes()).isBetween(before - surplus, before);
      shortened += stream.bytes() < before ? 1 : 0;
      overlaps += stream.bytes() < before && isKept ? 1 : 0;
      if (random.nextBoolean()) {
        for (long offset = rest.firstOffset(); offset < rest.nextOffset(); offset++) {
          assertReadable(rest, offset, files);
        }
      }
    } else {
      Message message =
          Message.newBuilder().setBody(ByteString.copyFrom(new byte[random.nextInt(900)])).build();
      apply(
          replica,
          state -> {
            state.stream.append(message, 1);
            state.stream.endBlock();
          });
    }
  }

  private void apply(Replica replica, Consumer<Replica> entry) {
    log.add(entry);
    entry.accept(replica);
  }

  private static void assertReadable(Segment segment, long offset, DiskSegments files)
      throws IOException {
    BlockScan scan = new BlockScan(StreamCursor.atOffset(offset), 1, StreamFilter.ALL);
    long written = files.scanMemory(ID, segment, scan);
    if (written > 0) {
      files.scanFile(ID, segment, scan, written);
    }
    assertThat(scan.blocks()).map(Block::firstOffset).containsExactly(offset);
  }

  private void checkFiles(Replica replica, DiskSegments files) throws IOException {
    files.flush();
    List<Segment> listed = replica.holders.list().get(ID);
    assertThat(listed)
        .allMatch(one -> DiskSegments.isIntact(files.path(ID, one.firstOffset()), one));
    assertThat(DurableFiles.list(directory.resolve("streams/0/" + ID))).hasSameSizeAs(listed);
  }
}
