package io.quorate.raftqueue.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.Batch;
import io.quorate.log.v1.CreateQueue;
import io.quorate.log.v1.DeleteQueue;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.ForgetKeys;
import io.quorate.log.v1.KeyRule;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Run;
import io.quorate.raftqueue.api.catalog.KeyHeaders;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Keys in numbers that {@link ShardModel} does not reach. */
@Tag("shards")
class ManyKeysTest {

  private final ShardState state = new ShardState();

  private QueueState createQueue() {
    apply(Operation.newBuilder().setCreateQueue(CreateQueue.newBuilder().setQueueId(1)));
    return Objects.requireNonNull(state.queue(1));
  }

  private void apply(Operation.Builder operation) {
    state.apply(
        Batch.newBuilder().addRuns(Run.newBuilder().addOperations(operation)).build(),
        ApplyListener.NONE);
  }

  private static KeyRule rule(long key) {
    return KeyRule.newBuilder().setLow(key).setUntilMs(key).setWindowSize(Long.MAX_VALUE).build();
  }

  @Test
  void keysAreBoundedCountAsMemoryAndAreForgottenInParts() {
    QueueState queue = createQueue();
    for (long key = 1; key <= KeyHeaders.MAX_KEYS + 1; key++) {
      queue.addKey(rule(key), key);
    }
    assertThat(queue.isDuplicate(rule(1))).isFalse();
    assertThat(queue.isDuplicate(rule(2))).isTrue();
    assertThat(state.residentBytes()).isEqualTo(128_000_000);

    ForgetKeys.Builder all = ForgetKeys.newBuilder().setQueueId(1).setUpToMs(Long.MAX_VALUE);
    apply(Operation.newBuilder().setForgetKeys(all));
    assertThat(state.residentBytes())
        .isEqualTo(128L * (KeyHeaders.MAX_KEYS - DeduplicationKeys.MAX_FORGOTTEN));
    apply(Operation.newBuilder().setDeleteQueue(DeleteQueue.newBuilder().setQueueId(1)));
    assertThat(state.residentBytes()).isZero();
  }

  @Test
  void eachCancellationFindsItsMessageAmongManyChunks() {
    QueueState queue = createQueue();
    int messages = 40_000;
    for (int i = 1; i <= messages; i++) {
      Enqueue.Builder delayed = Enqueue.newBuilder().addQueueIds(1);
      delayed.getKeysBuilder().setDelayKey(hash(i));
      delayed.addPlacementsBuilder().setReadyAtMs(10);
      apply(Operation.newBuilder().setEnqueue(delayed));
      if (i > messages / 4 && i % 2 == 0) { // so the index is built late, and chunks come and go
        cancel(hash(i / 2 - messages / 8));
      }
    }
    assertThat(queue.messages().firstFrom(0)).isEqualTo(messages * 3 / 8 + 1);
    assertThat(queue.messages().count()).isEqualTo(messages * 5 / 8);
  }

  private void cancel(long key) {
    Enqueue.Builder cancellation = Enqueue.newBuilder().addQueueIds(1);
    cancellation.getKeysBuilder().setCancelledKey(key);
    cancellation.addPlacementsBuilder().getCancellationBuilder().setAfterMs(9);
    apply(Operation.newBuilder().setEnqueue(cancellation));
  }

  private static long hash(long number) {
    return number * 0x9e3779b97f4a7c15L;
  }
}
