package io.quorate.frontend.core.consuming;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.message.v1.Feedback;
import io.quorate.raftqueue.api.catalog.QueueRef;
import org.junit.jupiter.api.Test;

class AckBatchTest {

  @Test
  void anAckWithAFeedbackIsAnAck() {
    AckBatch batch = new AckBatch(new QueueRef(1, 0), 1, null);

    batch.add(AckBatch.Kind.ACK, 7, Feedback.newBuilder().setFailed(true).build());

    assertThat(batch.take(AckBatch.Kind.ACK)).containsExactly(7);
    assertThat(batch.isEmpty()).isTrue();
  }
}
