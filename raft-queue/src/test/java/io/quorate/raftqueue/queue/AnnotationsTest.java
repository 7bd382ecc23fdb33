package io.quorate.raftqueue.queue;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Annotation;
import io.quorate.raftqueue.digest.Digest;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The bounds of queues and shards; {@link ShardModel} has the other rules. */
class AnnotationsTest {

  /** Fills the room of one message. */
  private static final List<Annotation> LARGEST =
      List.of(
          Annotation.newBuilder()
              .setName("x")
              .setValue(
                  ByteString.copyFrom(
                      new byte[Annotations.MAX_MESSAGE_BYTES - Annotations.OVERHEAD_BYTES - 1]))
              .build());

  private final Annotations.Total total = new Annotations.Total();
  private final Digest digest = new Digest();

  private Annotations filled(long queueId) {
    Annotations queue = new Annotations(queueId, List.of(), total, digest);
    LongStream.rangeClosed(1, 300).forEach(position -> queue.add(position, LARGEST));
    return queue;
  }

  @Test
  void queuesAndShardsKeepWhatFitsAndGetTheirRoomBack() {
    List<Annotations> queues = LongStream.rangeClosed(1, 5).mapToObj(this::filled).toList();
    assertThat(queues)
        .extracting(queue -> queue.toRecords().size())
        .containsExactly(256, 256, 256, 256, 0);

    queues.get(0).remove(1);
    assertThat(filled(6).toRecords()).hasSize(1);
  }

  @Test
  void aRestoredQueueHasNoMoreRoomThanBefore() {
    Digest restoredDigest = new Digest();
    Annotations restored =
        new Annotations(1, filled(1).toRecords(), new Annotations.Total(), restoredDigest);
    restored.add(1_000, LARGEST);
    assertThat(restored.of(1_000)).isEmpty();
    assertThat(restoredDigest.value()).isEqualTo(digest.value());

    restored.removeIf(position -> true);
    assertThat(restoredDigest.value()).isZero();
  }
}
