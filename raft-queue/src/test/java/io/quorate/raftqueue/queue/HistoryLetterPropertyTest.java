package io.quorate.raftqueue.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Batch;
import io.quorate.log.v1.DeliveredMessages;
import io.quorate.log.v1.Drop;
import io.quorate.log.v1.Operation;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.records.RecordKind;
import io.quorate.raftqueue.queue.BatchMaker.Kind;
import io.quorate.raftqueue.queue.BatchMaker.Step;
import io.quorate.raftqueue.queue.storage.NoPages;
import io.quorate.raftqueue.shard.ShardSnapshot;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;

/** A letter for the history has its record at once, and is counted when it leaves its queue. */
class HistoryLetterPropertyTest {

  private static final int QUEUE = 1;

  @Property(tries = 100, seed = "85")
  void recordAndCountSayWhetherTheConsumerSendsAcks(
      @ForAll @Size(min = 1, max = 20) List<Boolean> withoutAck,
      @ForAll @IntRange(min = Release.LEVEL_3, max = Release.LEVEL_4) int level,
      @ForAll boolean restarts)
      throws IOException {
    ShardState state = new ShardState();
    Step enqueue = new Step(Kind.ENQUEUE, 0, 0, List.of(QUEUE), List.of(), false);
    for (Batch batch : BatchMaker.batches(Collections.nCopies(withoutAck.size(), enqueue))) {
      state.apply(batch.toBuilder().setLevel(level).build(), ApplyListener.NONE);
    }
    List<RecordKind> records = new ArrayList<>();
    List<RecordKind> expected = new ArrayList<>();
    DeliveredMessages.Builder passedOn = DeliveredMessages.newBuilder().setQueueId(QUEUE);
    long position = -1;
    for (boolean isWithoutAck : withoutAck) {
      position = state.queue(QUEUE).messages().firstFrom(position + 1);
      Drop.Builder drop =
          Drop.newBuilder()
              .setQueueId(QUEUE)
              .addPositions(position)
              .setReason(Drop.Reason.ACKED)
              .setDeadLetter(true)
              .setWithoutAck(isWithoutAck);
      apply(state, level, Operation.newBuilder().setDrop(drop), records);
      passedOn.addPositions(position);
      boolean isTold = isWithoutAck && level == Release.LEVEL_4;
      expected.add(isTold ? RecordKind.AUTO_ACKED : RecordKind.ACKED);
    }
    if (restarts) {
      byte[] snapshot = ShardStatePropertyTest.bytes(ShardSnapshot.capture(state, 1));
      state =
          ShardSnapshot.read(new ByteArrayInputStream(snapshot), new NoPages(), restoring -> {});
    }

    apply(state, level, Operation.newBuilder().setAck(passedOn), records);

    assertThat(records).isEqualTo(expected);
    assertThat(state.ledger().count(Ledger.Item.DELIVERED_WITHOUT_ACK))
        .isEqualTo(Collections.frequency(expected, RecordKind.AUTO_ACKED));
    assertThat(state.ledger().count(Ledger.Item.ACKED))
        .isEqualTo(Collections.frequency(expected, RecordKind.ACKED));
  }

  private static void apply(
      ShardState state, int level, Operation.Builder operation, List<RecordKind> records) {
    Batch.Builder batch = Batch.newBuilder().setLevel(level);
    batch.addRunsBuilder().addOperations(operation);
    state.records().begin(record -> records.add(record.kind()), 0, 1, 0);
    state.apply(batch.build(), ApplyListener.NONE);
  }
}
