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
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Segments are shortened between appends, snapshots, crashes and replays of the log. */
class ShortenedSegmentsTest {
  private static final long ID = 1;

  @TempDir Path directory;

  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
  private final List<Consumer<StreamState>> log = new ArrayList<>();
  private StreamRecord snapshot = StreamRecord.newBuilder().setSegmentBytes(8_000).build();
  private int shortened;

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void theFilesHaveTheKeptBlocksAndNoOthers(long seed) throws IOException {
    Random random = new Random(seed);
    for (int start = 0; start < 8; start++) {
      try (SegmentStore store =
          new SegmentStore(directory.resolve("streams"), 200_000, 5_000, failure::complete)) {
        DiskSegments files = store.open(0);
        Digest digest = new Digest();
        StreamState stream = new StreamState(ID, snapshot, files, digest);
        if (random.nextBoolean()) {
          files.keepOnly(Map.of(ID, List.copyOf(stream.segments())));
        }
        log.forEach(entry -> entry.accept(stream));
        checkFiles(stream, files);
        for (int step = random.nextInt(80); step > 0; step--) {
          step(random, stream, files);
        }
        Digest restored = new Digest();
        assertThat(new StreamState(ID, stream.toRecord(), files, restored).bytes())
            .isEqualTo(stream.bytes());
        assertThat(restored.value()).isEqualTo(digest.value());
      }
    }
    assertThat(failure).isNotDone();
    assertThat(shortened).isPositive();
  }

  private void step(Random random, StreamState stream, DiskSegments files) throws IOException {
    int choice = random.nextInt(40);
    Segment first = stream.firstClosed();
    if (choice == 0) {
      files.force();
      snapshot = stream.toRecord();
      log.clear();
    } else if (choice < 3 && first != null) {
      apply(
          stream,
          state -> state.retain(Retain.newBuilder().setFirstOffset(first.nextOffset()).build()));
    } else if (choice < 12 && first != null) {
      int surplus = random.nextInt(3_000);
      long before = stream.bytes();
      Segment rest = files.split(ID, new Surplus(first, surplus, Long.MIN_VALUE)).rest();
      Retain retain =
          Retain.newBuilder().setFirstOffset(rest.firstOffset()).setRest(rest.toRecord()).build();
      if (random.nextBoolean()) { // the replica is behind, and learns the leader's list first
        List<Segment> later = new ArrayList<>(stream.segments());
        later.set(0, rest);
        files.keepOnly(Map.of(ID, stream.withSourceOf(later)));
      }
      for (int times = random.nextInt(2); times >= 0; times--) {
        apply(stream, state -> state.retain(retain));
      }
      assertThat(stream.bytes()).isBetween(before - surplus, before);
      shortened += stream.bytes() < before ? 1 : 0;
      if (random.nextBoolean()) {
        assertReadable(rest, files);
      }
    } else {
      Message message =
          Message.newBuilder().setBody(ByteString.copyFrom(new byte[random.nextInt(900)])).build();
      apply(
          stream,
          state -> {
            state.append(message, 1);
            state.endBlock();
          });
    }
  }

  private void apply(StreamState stream, Consumer<StreamState> entry) {
    log.add(entry);
    entry.accept(stream);
  }

  private static void assertReadable(Segment segment, DiskSegments files) throws IOException {
    for (long offset = segment.firstOffset(); offset < segment.nextOffset(); offset++) {
      BlockScan scan = new BlockScan(StreamCursor.atOffset(offset), 1, StreamFilter.ALL);
      long written = files.scanMemory(ID, segment, scan);
      if (written > 0) {
        files.scanFile(ID, segment, scan, written);
      }
      assertThat(scan.blocks()).map(Block::firstOffset).containsExactly(offset);
    }
  }

  private void checkFiles(StreamState stream, DiskSegments files) throws IOException {
    files.flush();
    assertThat(stream.segments())
        .allMatch(one -> DiskSegments.isIntact(files.path(ID, one.firstOffset()), one));
    assertThat(DurableFiles.list(directory.resolve("streams/0/" + ID)))
        .hasSameSizeAs(stream.segments());
  }
}
