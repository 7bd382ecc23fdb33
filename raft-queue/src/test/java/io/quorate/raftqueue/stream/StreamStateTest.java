package io.quorate.raftqueue.stream;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.log.v1.Append;
import io.quorate.log.v1.Batch;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.OpenSession;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Retain;
import io.quorate.log.v1.Run;
import io.quorate.log.v1.Session;
import io.quorate.log.v1.StoreOffset;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.SavedPlace;
import io.quorate.raftqueue.api.stream.Block;
import io.quorate.raftqueue.queue.ApplyListener;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.storage.NoPages;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;

/** The bounds and rare cases of streams, which the model does not reach. */
class StreamStateTest {

  private static final Session SESSION = Session.newBuilder().setNode(1).setIncarnation(1).build();

  private final MemorySegments files = new MemorySegments();
  private final ShardState state = new ShardState(new NoPages(), files);
  private final StreamState stream;
  private long sequence;

  StreamStateTest() {
    Run.Builder run =
        Run.newBuilder()
            .addOperations(op().setOpenSession(OpenSession.newBuilder().setSession(SESSION)))
            .addOperations(
                op().setCreateQueue(CreateQueue.newBuilder().setQueueId(1).setStream(true)));
    state.apply(Batch.newBuilder().setLevel(2).addRuns(run).build(), ApplyListener.NONE);
    stream = state.queue(1).stream();
  }

  private static Operation.Builder op() {
    return Operation.newBuilder();
  }

  private void apply(long timeMs, Stream<Operation.Builder> operations) {
    Run.Builder run = Run.newBuilder().setSession(SESSION);
    operations.forEach(operation -> run.addOperations(operation.setSequence(++sequence)));
    state.apply(
        Batch.newBuilder().setLevel(2).setTimeMs(timeMs).addRuns(run).build(), ApplyListener.NONE);
  }

  private boolean isRefused(Append.Builder append) {
    apply(0, Stream.of(op().setAppend(append)));
    return state.session(1).isRefused(sequence);
  }

  /** Of empty entries. */
  private static Append.Builder append(int entries) {
    return Append.newBuilder()
        .setQueueId(1)
        .setEntries(ByteString.copyFrom(new byte[4 * entries]))
        .setEntryCount(entries)
        .setRecordCount(entries);
  }

  @Test
  void aFullBlockIsFollowedByTheNext() {
    Message large = Message.newBuilder().setBody(ByteString.copyFrom(new byte[600_000])).build();
    Operation.Builder enqueue =
        op().setEnqueue(Enqueue.newBuilder().addQueueIds(1).setMessage(large));

    apply(0, Stream.of(65_000, 535, 1).map(entries -> op().setAppend(append(entries))));
    apply(0, Stream.of(enqueue, enqueue, enqueue));
    apply(0, Stream.of(1, 2).map(i -> op().setAppend(append(1).setRecordCount(1 << 30))));

    assertThat(files.blocks(stream))
        .map(Block::records)
        .containsExactly(65_535, 1, 2, 1, 1 << 30, 1 << 30);
  }

  @Test
  void theMostFilterHashesStayReadable() {
    List<Integer> hashes = IntStream.rangeClosed(1, Block.MAX_ENTRIES).boxed().toList();

    apply(
        0,
        Stream.of(append(1), append(Block.MAX_ENTRIES).addAllFilterHashes(hashes), append(1))
            .map(append -> op().setAppend(append)));

    assertThat(files.blocks(stream)).map(Block::records).containsExactly(1, Block.MAX_ENTRIES, 1);
  }

  @Test
  void impossibleCountsAreRefusedAndStopNoReplica() {
    assertThat(isRefused(append(1).setReference("r").addIds(5))).isFalse();

    assertThat(
            List.of(
                append(0),
                append(Block.MAX_ENTRIES + 1),
                append(2).setRecordCount(1),
                append(1).addFilterHashes(1).addFilterHashes(2),
                append(1).setReference("r"),
                append(1).addIds(9),
                append(1).setReference("é".repeat(128)).addIds(9),
                append(2).clearEntries().setReference("r").addIds(5).addIds(6)))
        .allMatch(this::isRefused);
    assertThat(stream.nextOffset()).isEqualTo(1);
  }

  private static SavedPlace.Builder place(long offset, long timeMs) {
    return SavedPlace.newBuilder().setOffset(offset).setTimeMs(timeMs);
  }

  private static Append.Builder end(long offset) {
    SavedPlace.Builder end = place(offset, 0);
    end.addStoredOffsetsBuilder().setName("saved").setOffset(offset - 1);
    end.addStoredOffsetsBuilder().setName("live").setOffset(offset - 1);
    return append(0).setSaved(end);
  }

  /** The blocks arrive in any batches, and some of them again, as after a failover. */
  @RepeatedTest(100)
  void anEmptyStreamGetsEachSavedBlockOnceAtItsOffsetAndTime(RepetitionInfo seed) {
    Random random = new Random(seed.getCurrentRepetition());
    long first = random.nextInt(3) * 1_000L;
    long offset = first;
    long timeMs = 1;
    List<String> saved = new ArrayList<>();
    List<Operation.Builder> batch = new ArrayList<>();
    for (int left = 1 + random.nextInt(20); left > 0; left--) {
      int entries = 1 + random.nextInt(4);
      timeMs += random.nextInt(3);
      Append.Builder block =
          append(entries).setSaved(place(offset, timeMs)).setReference("restore");
      saved.add(offset + "+" + entries + "@" + timeMs);
      for (int i = 0; i < entries; i++) {
        block.addIds(++offset);
      }
      do {
        batch.add(op().setAppend(block));
      } while (random.nextInt(4) == 0);
      if (left == 1 || random.nextBoolean()) {
        apply(1_000_000, batch.stream());
        batch.clear();
      }
    }

    assertThat(isRefused(end(offset))).isFalse();
    assertThat(files.blocks(stream))
        .map(block -> block.firstOffset() + "+" + block.records() + "@" + block.timeMs())
        .isEqualTo(saved);
    assertThat(stream.firstOffset()).isEqualTo(first);
    assertThat(stream.offsets()).containsEntry("saved", offset - 1);
  }

  @Test
  void savedBlocksFollowTheRecordsOfAStreamInOffsetAndTime() {
    apply(
        50, Stream.of(op().setAppend(append(2)), op().setAppend(append(1).setSaved(place(7, 10)))));

    assertThat(files.blocks(stream)).map(Block::firstOffset).containsExactly(0L, 2L);
    assertThat(files.blocks(stream)).map(Block::timeMs).containsExactly(50L, 50L);
    assertThat(isRefused(end(8))).isTrue();
    assertThat(stream.offsets()).isEmpty();
  }

  @Test
  void aStreamNeverGoesBackToASavedOffset() {
    apply(
        50,
        Stream.of(
            op().setAppend(append(5)),
            op().setRetain(Retain.newBuilder().setQueueId(1).setFirstOffset(5))));
    apply(60, Stream.of(op().setAppend(append(1).setSaved(place(0, 10)))));

    assertThat(files.blocks(stream)).map(Block::firstOffset).containsExactly(5L);
    assertThat(files.blocks(stream)).map(Block::timeMs).containsExactly(10L);
    assertThat(isRefused(append(1).setSaved(place(Long.MAX_VALUE, 10)))).isTrue();
  }

  @Test
  void aStreamWithoutRecordsReturnsAtItsEndAndKeepsNewerOffsets() {
    apply(
        0,
        Stream.of(
            op().setStoreOffset(
                    StoreOffset.newBuilder().setQueueId(1).setName("live").setOffset(3))));

    assertThat(isRefused(end(500))).isFalse();

    assertThat(List.of(stream.firstOffset(), stream.nextOffset())).containsOnly(500L);
    assertThat(stream.offsets()).isEqualTo(Map.of("live", 3L, "saved", 499L));
  }

  @Test
  void idsHaveNoSignAndBeginAtZero() {
    for (long id : new long[] {0, 0, Long.MIN_VALUE, 7, -1, -2}) {
      assertThat(isRefused(append(1).setReference("r").addIds(id))).isFalse();
    }
    assertThat(stream.nextOffset()).isEqualTo(3);
    assertThat(stream.lastIds()).containsEntry("r", -1L);
  }

  @Test
  void theLeastRecentNameIsForgotten() {
    apply(
        0,
        Stream.concat(IntStream.range(0, StreamState.MAX_NAMES).boxed(), Stream.of(0, -1))
            .flatMap(
                i ->
                    Stream.of(
                        op().setStoreOffset(
                                StoreOffset.newBuilder().setQueueId(1).setName("n" + i)),
                        op().setAppend(append(1).setReference("n" + i).addIds(sequence)))));

    assertThat(List.of(stream.offsets(), stream.lastIds()))
        .allSatisfy(
            names ->
                assertThat(names)
                    .hasSize(StreamState.MAX_NAMES)
                    .containsKeys("n0", "n-1", "n2")
                    .doesNotContainKey("n1"));
  }

  @Test
  void segmentsAreFoundByOffsetAndByTime() {
    apply(0, Stream.of(op().setRetain(Retain.newBuilder().setQueueId(1).setSegmentBytes(1))));
    for (long timeMs : new long[] {10, 20, 5, 30}) {
      apply(timeMs, Stream.of(op().setAppend(append(2))));
    }
    apply(0, Stream.of(op().setRetain(Retain.newBuilder().setQueueId(1).setFirstOffset(1))));

    assertThat(Stream.of(-1, 1, 2, 7).map(offset -> stream.segmentFrom(offset).firstOffset()))
        .containsExactly(0L, 0L, 2L, 6L);
    assertThat(Stream.of(0, 11, 20, 21).map(time -> stream.segmentSince(time).firstOffset()))
        .containsExactly(0L, 2L, 2L, 6L);
    assertThat(stream.segmentFrom(8)).isNull();
    assertThat(stream.segmentSince(31)).isNull();
  }
}
