package io.quorate.raftqueue.stream.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.BlockBuilder;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.stream.Segment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskSegmentsTest {
  private static final int UNWRITTEN_BYTES = 200_000;
  private static final int RECENT_BYTES = 50_000;

  @TempDir Path directory;
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
  private SegmentStore store;
  private DiskSegments files;

  /** One segment, and what it should have. */
  private final class Model {
    final long streamId;
    final List<Block> blocks = new ArrayList<>();
    Segment segment;

    Model(long streamId, long firstOffset) {
      this.streamId = streamId;
      this.segment = Segment.empty(firstOffset);
    }

    Model append(Random random, int bodyBytes) {
      BlockBuilder builder =
          new BlockBuilder(
              Block.Kind.MESSAGES, segment.nextOffset(), segment.lastTimeMs() + random.nextInt(3));
      for (int i = random.nextInt(3); i >= 0; i--) {
        byte[] body = new byte[bodyBytes];
        random.nextBytes(body);
        builder.add(
            Message.newBuilder()
                .setBody(ByteString.copyFrom(body))
                .setFilterHash(random.nextInt(4))
                .build());
      }
      Block block = builder.build();
      files.append(streamId, segment.firstOffset(), segment.bytes(), block);
      segment = segment.with(block.header());
      blocks.add(block);
      return this;
    }

    Path path() {
      return files.path(streamId, segment.firstOffset());
    }
  }

  @BeforeEach
  void open() {
    store =
        new SegmentStore(
            directory.resolve("streams"), UNWRITTEN_BYTES, RECENT_BYTES, failure::complete);
    files = store.open(0);
  }

  @AfterEach
  void close() {
    store.close();
  }

  private void read(Model model, StreamCursor from, int bytes, StreamFilter filter, List<Block> to)
      throws IOException {
    for (StreamCursor cursor = from; cursor.offset() < model.segment.nextOffset(); ) {
      BlockScan scan = new BlockScan(cursor, bytes, filter);
      long written = files.scanMemory(model.streamId, model.segment, scan);
      if (written > 0) {
        files.scanFile(model.streamId, model.segment, scan, written);
      }
      assertThat(scan.cursor().offset()).isGreaterThan(cursor.offset());
      assertThat(scan.blocks().stream().skip(1).mapToInt(Block::length).sum()).isLessThan(bytes);
      to.addAll(scan.blocks());
      cursor = scan.cursor();
    }
  }

  private static List<ByteString> bytes(List<Block> blocks) {
    return blocks.stream().map(Block::bytes).toList();
  }

  @Test
  void readersGetTheSameBlocksFromMemoryAndFromFiles() throws IOException {
    for (int seed = 0; seed < 10; seed++) {
      Random random = new Random(seed);
      List<Model> models = List.of(new Model(2 * seed, 0), new Model(2 * seed + 1, 500));
      for (int step = 0; step < 120; step++) {
        Model model = models.get(random.nextInt(2));
        model.append(random, random.nextInt(random.nextInt(40) == 0 ? 150_000 : 3_000));
        if (random.nextInt(4) == 0) {
          store.tick();
        }
        Segment segment = model.segment;
        StreamCursor cursor =
            new StreamCursor(
                random.nextLong(segment.firstOffset(), segment.nextOffset()),
                random.nextBoolean() ? 0 : random.nextLong(segment.lastTimeMs() + 1),
                random.nextLong(-1, segment.bytes() + 10)); // a wrong hint does no harm
        StreamFilter filter =
            random.nextBoolean() ? StreamFilter.ALL : new StreamFilter(Set.of(random.nextInt(4)));
        List<Block> read = new ArrayList<>();
        read(model, cursor, 1 + random.nextInt(30_000), filter, read);
        List<Block> expected = new ArrayList<>(model.blocks);
        expected.removeIf(
            block ->
                block.nextOffset() <= cursor.offset()
                    || block.timeMs() < cursor.timeMs()
                    || !block.header().passes(filter));
        assertThat(bytes(read)).as("seed %d, step %d", seed, step).isEqualTo(bytes(expected));
      }
      files.force();
      models.forEach(one -> assertThat(DiskSegments.isIntact(one.path(), one.segment)).isTrue());
    }
  }

  @Test
  void memoryIsBoundedAndFreeAgainSoon() throws IOException {
    Random random = new Random(1);
    Model model = new Model(1, 0);
    for (int i = 0; i < 1_000; i++) {
      model.append(random, 3_000);
      assertThat(store.heapBytes()).isLessThan(UNWRITTEN_BYTES + RECENT_BYTES + 10_000);
    }
    files.flush();
    assertThat(store.heapBytes()).isPositive();
    for (int i = 0; i < 10; i++) {
      store.tick();
    }
    assertThat(store.heapBytes()).isZero();
  }

  @Test
  void noDamagedByteIsDelivered() throws IOException {
    Random random = new Random(2);
    Model model = new Model(1, 7).append(random, 5).append(random, 5).append(random, 5);
    files.forgetMemory();
    byte[] good = Files.readAllBytes(model.path());
    for (int position = 0; position < good.length; position++) {
      byte[] flipped = good.clone();
      flipped[position] ^= (byte) (1 << random.nextInt(8));
      for (byte[] damaged : List.of(flipped, Arrays.copyOf(good, position))) {
        Files.write(model.path(), damaged);
        List<Block> read = new ArrayList<>();
        assertThatThrownBy(
                () -> read(model, StreamCursor.atOffset(7), 1 << 20, StreamFilter.ALL, read))
            .isInstanceOf(IOException.class);
        assertThat(bytes(read)).isEqualTo(bytes(model.blocks.subList(0, read.size())));
        assertThat(
                read.stream().mapToInt(Block::length).sum()
                    + model.blocks.get(read.size()).length())
            .as("all blocks before the damage")
            .isGreaterThan(position);
        assertThat(DiskSegments.isIntact(model.path(), model.segment)).isFalse();
      }
    }
  }

  @Test
  void deletionsWaitForAHoldAndComeAfterEarlierWrites() throws IOException {
    Random random = new Random(3);
    Model old = new Model(1, 0).append(random, 9);
    Model kept = new Model(1, 10).append(random, 9);
    Model unlisted = new Model(1, 20).append(random, 9);
    Model deleted = new Model(2, 0).append(random, 9);
    Model unknown = new Model(3, 0).append(random, 9);
    Map<Long, List<Segment>> listed = Map.of(1L, List.of(kept.segment));

    Runnable release = files.holdDeletions();
    files.delete(1, 0);
    files.deleteStream(2);
    assertThat(files.keepOnly(listed, listed)).isFalse();
    files.flush();
    List.of(old, kept, unlisted, deleted, unknown).forEach(one -> assertThat(one.path()).exists());

    release.run();
    assertThat(files.keepOnly(listed, listed)).isTrue();
    files.force();
    store.close();
    try (var left = Files.walk(directory)) {
      assertThat(left.filter(Files::isRegularFile)).containsExactly(kept.path());
    }
  }

  @Test
  void aFailedWriteStopsTheNodeAndNoSnapshotCounts() throws Exception {
    Model model = new Model(1, 0);
    Files.createDirectories(model.path());
    Random random = new Random(4);
    for (int i = 0; i < 200; i++) {
      model.append(random, 3_000); // beyond the limit: apply must not wait for ever
    }
    assertThat(failure.get(30, TimeUnit.SECONDS)).hasMessageContaining("cannot write the streams");
    Files.delete(model.path());
    assertThatThrownBy(files::force).hasMessageContaining("cannot write the streams");
  }

  @Test
  void noSnapshotCountsAfterBlocksWereDroppedAtTheStop() {
    new Model(1, 0).append(new Random(5), 9);
    store.close();
    assertThatThrownBy(files::force).hasMessageContaining("the node stops");
    assertThat(failure).isNotDone();
  }

  @Test
  void aSearchDeepInAFileCostsNoMoreThanOneAtItsStart() throws IOException {
    Random random = new Random(58);
    Model model = new Model(1, 700);
    for (int i = 0; i < 2_000; i++) {
      model.append(random, 500);
    }
    files.flush();
    store.close();
    open(); // nothing but the file is left, as after an upgrade
    Segment segment = model.segment;
    int searches = 300;
    long seen = 0;
    for (int i = 0; i < searches; i++) {
      StreamCursor cursor =
          random.nextBoolean()
              ? StreamCursor.atOffset(random.nextLong(700, segment.nextOffset()))
              : new StreamCursor(
                  700, random.nextLong(segment.lastTimeMs() + 1), StreamCursor.NO_HINT);
      BlockScan scan = new BlockScan(cursor, 1, StreamFilter.ALL);
      files.scanFile(1, segment, scan, segment.bytes());
      assertThat(bytes(scan.blocks()))
          .isEqualTo(
              bytes(
                  model.blocks.stream()
                      .filter(
                          block ->
                              block.nextOffset() > cursor.offset()
                                  && block.timeMs() >= cursor.timeMs())
                      .limit(1)
                      .toList()));
      seen += scan.seenBlocks();
    }
    assertThat(seen)
        .isLessThan(model.blocks.size() + (long) searches * SegmentIndex.STRETCH_BYTES / 500);
  }
}
