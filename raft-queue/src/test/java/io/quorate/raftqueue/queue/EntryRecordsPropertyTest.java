package io.quorate.raftqueue.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Batch;
import io.quorate.log.v1.Drop;
import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.MessageRecord.Place;
import io.quorate.raftqueue.api.records.RecordKind;
import io.quorate.raftqueue.queue.BatchMaker.Step;
import io.quorate.raftqueue.stream.StreamState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** A reader who knows only the records knows which messages each queue has. */
class EntryRecordsPropertyTest {

  @Provide
  Arbitrary<List<Step>> steps() {
    return new ShardStatePropertyTest().steps();
  }

  @Property(tries = 600, seed = "81", edgeCases = EdgeCasesMode.NONE)
  void theRecordsAccountForEachMessage(@ForAll("steps") List<Step> steps) {
    ShardState state = new ShardState();
    // The value says whether the message is a dead letter.
    Map<Place, Boolean> believed = new HashMap<>();
    long index = 0;
    for (Batch batch : BatchMaker.batches(steps)) {
      state.records().begin(record -> follow(record, believed), 0, ++index, batch.getTimeMs());
      state.apply(asLeadersWriteIt(batch), ApplyListener.NONE);

      believed.keySet().forEach(place -> assertThat(has(state, place)).as("%s", place).isTrue());
      for (QueueState queue : state.queues()) {
        for (long at = queue.messages().firstFrom(0);
            at >= 0;
            at = queue.messages().firstFrom(at + 1)) {
          // A letter for the history is acked, and an outbox has no messages of users.
          boolean isTold =
              !Outbox.isOutbox(queue.id())
                  && !(queue.isDeadLetter(at) && queue.letterReason(at) == Drop.Reason.ACKED);
          assertThat(believed.get(new Place(queue.id(), at)))
              .isEqualTo(isTold ? queue.isDeadLetter(at) : null);
        }
      }
    }
  }

  /** Only releases without records have written a purge that takes dead letters too. */
  private static Batch asLeadersWriteIt(Batch batch) {
    Batch.Builder written = batch.toBuilder();
    written.getRunsBuilderList().stream()
        .flatMap(run -> run.getOperationsBuilderList().stream())
        .filter(operation -> operation.hasPurge())
        .forEach(operation -> operation.getPurgeBuilder().setKeepsLetters(true));
    return written.build();
  }

  private static boolean has(ShardState state, Place place) {
    QueueState queue = state.queue(place.queueId());
    StreamState stream = queue == null ? null : queue.stream();
    return stream != null
        ? place.position() >= stream.firstOffset() && place.position() < stream.nextOffset()
        : queue != null && queue.messages().has(place.position());
  }

  private static void follow(MessageRecord record, Map<Place, Boolean> believed) {
    switch (record.kind().shape()) {
      case ARRIVAL -> {
        if (record.position() != MessageRecord.NO_POSITION) {
          assertThat(believed.put(record.place(), record.kind() == RecordKind.REFUSED)).isNull();
        }
      }
      case RETURN -> assertThat(believed).containsEntry(record.place(), false);
      case REMOVAL -> {
        assertThat(believed.remove(record.place())).as("%s", record).isNotNull();
        if (record.amount() == 1) {
          believed.put(record.place(), true);
        }
      }
      case RANGE ->
          believed
              .entrySet()
              .removeIf(
                  one ->
                      record.covers(one.getKey())
                          && !(one.getValue() && record.kind() == RecordKind.PURGED));
      default -> throw new AssertionError("no entry causes " + record);
    }
  }
}
