package io.quorate.raftqueue.cluster.stream;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.api.stream.BlockBuilder;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamRead;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ReadTurnsTest {
  private static final Block MEBIBYTE =
      new BlockBuilder(Block.Kind.MESSAGES, 0, 0)
          .add(Message.newBuilder().setBody(ByteString.copyFrom(new byte[1 << 20])).build())
          .build();

  private final ReadTurns turns = new ReadTurns(8 << 20, Runnable::run);

  private static CompletableFuture<StreamRead> result() {
    return CompletableFuture.completedFuture(
        new StreamRead(List.of(MEBIBYTE), StreamCursor.atOffset(1), 0, 9));
  }

  @Test
  void readsShrinkAndThenWaitUntilAResultIsReleasedOrOld() {
    List<Integer> allowed = new ArrayList<>();
    List<CompletableFuture<StreamRead>> reads = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      reads.add(
          turns.take(
              1,
              bytes -> {
                allowed.add(bytes);
                return result();
              }));
    }
    assertThat(allowed).hasSize(8).isSortedAccordingTo((one, other) -> other - one);
    assertThat(allowed.get(7)).isLessThan(allowed.get(0));

    turns.release(StreamCursor.atOffset(1)); // of another reader
    assertThat(reads.get(8)).isNotDone();
    turns.release(reads.get(0).join().next());
    assertThat(reads.get(8)).isDone();
    assertThat(reads.get(9)).isNotDone();

    for (int i = 0; i < 3; i++) {
      turns.tick();
    }
    assertThat(reads).allMatch(CompletableFuture::isDone);
  }

  /** Each has a record of a kibibyte in a block of a mebibyte, and never comes back. */
  @Test
  void fiveHundredStalledReadersKeepNobodyWaiting() {
    BlockBuilder builder = new BlockBuilder(Block.Kind.MESSAGES, 0, 0);
    for (int i = 0; i < 1_000; i++) {
      builder.add(Message.newBuilder().setBody(ByteString.copyFrom(new byte[1_000])).build());
    }
    StreamRead whole =
        new StreamRead(List.of(builder.build()), StreamCursor.atOffset(1_000), 0, 1_000);
    CompletableFuture<StreamRead> disk = new CompletableFuture<>();
    ArrayDeque<Runnable> started = new ArrayDeque<>();
    ReadTurns small = new ReadTurns(26 << 20, started::add);
    List<CompletableFuture<StreamRead>> reads = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      reads.add(small.take(1, bytes -> disk.thenApply(read -> BlockCutter.cut(read, 7, bytes))));
    }
    disk.complete(whole);
    while (!started.isEmpty()) {
      started.remove().run();
    }
    assertThat(reads).allMatch(CompletableFuture::isDone);
  }

  @Test
  void thePartsOfABlockHaveEachRecordOnce() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      BlockBuilder builder = new BlockBuilder(Block.Kind.MESSAGES, 100, 5);
      for (int i = random.nextInt(40); i >= 0; i--) {
        builder.add(
            Message.newBuilder().setRoutingKey(i + "x".repeat(random.nextInt(200))).build());
      }
      Block block = builder.build();
      long end = block.nextOffset();
      StreamRead whole =
          new StreamRead(List.of(block), new StreamCursor(end, 0, 777 + block.length()), 100, end);
      long from = random.nextLong(100, end);
      List<Message> got = new ArrayList<>();
      for (long offset = from; offset < end; ) {
        StreamRead read = BlockCutter.cut(whole, offset, random.nextInt(600));
        Block part = read.blocks().get(0);
        got.addAll(part.messages().subList((int) (offset - part.firstOffset()), part.records()));
        offset = read.next().offset();
        assertThat(offset).isEqualTo(part.nextOffset());
        assertThat(part.timeMs()).isEqualTo(5);
        assertThat(read.next().hint()).isEqualTo(offset == end ? whole.next().hint() : 777);
      }
      assertThat(got).isEqualTo(block.messages().subList((int) from - 100, block.records()));
    }
  }

  @Test
  void aNodeThatDoesNotReplyDelaysOnlyItsOwnReads() {
    CompletableFuture<StreamRead> silent = new CompletableFuture<>();
    for (int i = 0; i < ReadTurns.READS_PER_NODE; i++) {
      assertThat(turns.take(2, bytes -> silent)).isNotDone();
    }
    CompletableFuture<StreamRead> behind = turns.take(2, bytes -> result());
    assertThat(behind).isNotDone();
    assertThat(turns.take(1, bytes -> result())).isDone();

    silent.completeExceptionally(new IOException("the link has ended"));
    assertThat(behind).isCompleted();
  }
}
