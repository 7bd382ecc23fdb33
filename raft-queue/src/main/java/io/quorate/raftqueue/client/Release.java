package io.quorate.raftqueue.client;

import io.quorate.link.v1.PendingRelease;
import io.quorate.log.v1.DeliveredMessages;

/** The messages that an ack or a requeue takes from a consumer when it is confirmed. */
record Release(ClientConsumer consumer, long[] positions, long[] receptions) {

  void apply() {
    for (int i = 0; i < positions.length; i++) {
      consumer.removeUnacked(positions[i], receptions[i]);
    }
  }

  /** Leaves out of its operation the messages that the consumer has received again since. */
  void removeReceivedAgain(DeliveredMessages.Builder messages) {
    long[] latest = consumer.receptions(positions);
    messages.clearPositions();
    for (int i = 0; i < positions.length; i++) {
      if (latest[i] <= receptions[i]) {
        messages.addPositions(positions[i]);
      }
    }
  }

  /** For a leader that may or may not have applied the operation. */
  PendingRelease toPending(long sequence) {
    PendingRelease.Builder pending = PendingRelease.newBuilder().setSequence(sequence);
    for (int i = 0; i < positions.length; i++) {
      if (consumer.hasUnacked(positions[i], receptions[i])) {
        pending.addPositions(positions[i]);
      }
    }
    return pending.build();
  }
}
