package io.quorate.raftqueue.cluster.stream;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.BlockBuilder;
import io.quorate.raftqueue.fetch.Fetch;
import io.quorate.raftqueue.fetch.FileSource;
import io.quorate.raftqueue.fetch.Range;
import io.quorate.raftqueue.stream.Segment;
import io.quorate.raftqueue.stream.disk.SegmentFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Fills segment files that are damaged, cut off, or of another history of their shard. */
class SegmentTargetTest {
  private static final int SEEDS = 100;
  private static final int BLOCKS = 8;
  private static final long FIRST_OFFSET = 100;

  @TempDir Path directory;
  private int sentBlocks;

  /** A node would answer a query from this offset on as if the segment were deleted. */
  private long wantedEnd;

  @Test
  void fetchesOnlyTheBlocksThatAreDamagedOrMissing() throws IOException {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed * 7919L);
      List<Block> wanted = extend(List.of(), random);
      int stored = 1 + random.nextInt(BLOCKS);
      byte[] file = bytes(wanted.subList(0, stored));
      file[random.nextInt(file.length)] ^= 1;
      sentBlocks = 0;

      Fetch fetch = fill(file, Segment.empty(FIRST_OFFSET), wanted, List.of(wanted));

      assertThat(sentBlocks).as("seed " + seed).isEqualTo(BLOCKS - stored + 1);
      assertThat(fetch.copiedBytes()).as("seed " + seed).isEqualTo(fetch.totalBytes());
    }
  }

  @Test
  void replacesTheBlocksOfAnotherHistoryWhereverTheyAre() throws IOException {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed * 7919L);
      List<Block> wanted = extend(List.of(), random);
      List<Block> own = extend(wanted.subList(0, random.nextInt(BLOCKS)), random);
      List<Block> other = extend(wanted.subList(0, random.nextInt(BLOCKS)), random);
      int stored = random.nextInt(BLOCKS + 1);

      fill(
          bytes(own.subList(0, stored)),
          Segment.empty(FIRST_OFFSET),
          wanted,
          List.of(other, wanted));
    }
  }

  @Test
  void replacesAlsoAPartThatWasTakenToBeGood() throws IOException {
    Random random = new Random(1);
    List<Block> wanted = extend(List.of(), random);
    List<Block> own = extend(List.of(), random).subList(0, 2);

    fill(bytes(own), segment(own), wanted, List.of(wanted));
  }

  private Fetch fill(byte[] stored, Segment known, List<Block> wanted, List<List<Block>> replicas)
      throws IOException {
    Path path = Files.write(directory.resolve("segment"), stored);
    byte[] all = bytes(wanted);
    wantedEnd = segment(wanted).nextOffset();
    Fetch fetch = new Fetch(() -> {});
    fetch.expect(all.length);
    try (SegmentFile file = SegmentFile.forWriting(path)) {
      SegmentTarget target = new SegmentTarget(file, known, segment(wanted), failure -> failure);
      fetch.copy(
          replicas.stream().map(blocks -> new Replica(blocks, target)).toList(),
          List.of(new Range("segment", 0, all.length)),
          target);
    }
    assertThat(Arrays.copyOf(Files.readAllBytes(path), all.length)).isEqualTo(all);
    return fetch;
  }

  /** Answers with the block that has the target's next record, as another node does. */
  private final class Replica implements FileSource {
    private final List<Block> blocks;
    private final SegmentTarget target;

    Replica(List<Block> blocks, SegmentTarget target) {
      this.blocks = blocks;
      this.target = target;
    }

    @Override
    public String name() {
      return toString();
    }

    @Override
    public Limits limits() {
      return new Limits(Integer.MAX_VALUE, 1, Duration.ofMinutes(1), 1);
    }

    @Override
    public CompletableFuture<ByteBuffer> read(List<Range> ranges) throws IOException {
      assertThat(target.nextOffset()).isLessThan(wantedEnd);
      Block block =
          blocks.stream()
              .filter(one -> one.nextOffset() > target.nextOffset())
              .findFirst()
              .orElseThrow(() -> new IOException("the replica is behind"));
      sentBlocks++;
      int length = (int) Math.min(block.length(), ranges.get(0).length());
      return CompletableFuture.completedFuture(
          block.bytes().substring(0, length).asReadOnlyByteBuffer());
    }
  }

  /** Bodies have few sizes, so that the blocks of two histories often begin at the same byte. */
  private static List<Block> extend(List<Block> start, Random random) {
    List<Block> blocks = new ArrayList<>(start);
    while (blocks.size() < BLOCKS) {
      BlockBuilder builder =
          new BlockBuilder(Block.Kind.MESSAGES, segment(blocks).nextOffset(), blocks.size());
      for (int i = random.nextInt(2); i >= 0; i--) {
        byte[] body = new byte[100 << random.nextInt(2)];
        random.nextBytes(body);
        builder.add(Message.newBuilder().setBody(ByteString.copyFrom(body)).build());
      }
      blocks.add(builder.build());
    }
    return blocks;
  }

  private static Segment segment(List<Block> blocks) {
    Segment segment = Segment.empty(FIRST_OFFSET);
    for (Block block : blocks) {
      segment = segment.with(block.header());
    }
    return segment;
  }

  private static byte[] bytes(List<Block> blocks) {
    return ByteString.copyFrom(blocks.stream().map(Block::bytes).toList()).toByteArray();
  }
}
