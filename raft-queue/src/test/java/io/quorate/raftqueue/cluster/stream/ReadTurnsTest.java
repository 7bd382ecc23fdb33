package io.quorate.raftqueue.cluster.stream;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Block;
import io.quorate.raftqueue.api.BlockBuilder;
import io.quorate.raftqueue.api.StreamCursor;
import io.quorate.raftqueue.api.StreamRead;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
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
    assertThat(allowed.get(7)).isLessThan(allowed.get(0) / 4);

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
