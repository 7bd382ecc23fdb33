package io.quorate.raftqueue.queue.leader.messages;

import io.quorate.message.v1.Feedback;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;

/**
 * How many attempts a message has used up. The replicas keep its requeues and its failures under
 * either rule of the virtual host, so a change of {@link RetryCounts} needs no operation.
 */
public final class Attempts {

  private Attempts() {}

  /** The requeues that count towards the delivery limit, which {@code x-delivery-count} shows. */
  public static int used(QueueMessages messages, long position, QueueSettings settings) {
    int requeues = messages.deliveryCount(position);
    return requeues == 0 || settings.retryCounts() == RetryCounts.ALL
        ? requeues
        // Below level 5, the loss of a node was stored as a failure without a requeue.
        : (int) Math.min(requeues, messages.value(Column.FAILURES, position));
  }

  /** As {@link #used}, once a requeue with this feedback is applied. */
  public static int usedAfter(
      QueueMessages messages, long position, Feedback feedback, QueueSettings settings) {
    int requeues = requeuesAfter(messages, position, feedback);
    long failures = messages.value(Column.FAILURES, position) + (feedback.getFailed() ? 1 : 0);
    return settings.retryCounts() == RetryCounts.ALL
        ? requeues
        : (int) Math.min(requeues, failures);
  }

  /** The requeues of either kind, once one with this feedback is applied. */
  public static int requeuesAfter(QueueMessages messages, long position, Feedback feedback) {
    return messages.deliveryCount(position) + (feedback.getIsUncounted() ? 0 : 1);
  }

  /** The requeues that have used up no attempt. */
  public static int freeRequeues(QueueMessages messages, long position, QueueSettings settings) {
    return messages.deliveryCount(position) - used(messages, position, settings);
  }

  /** Whether a delivery has failed or was interrupted, even if that has not counted. */
  public static boolean isAnyUnanswered(QueueMessages messages, long position) {
    return messages.value(Column.INTERRUPTIONS, position) > 0
        || messages.value(Column.FAILURES, position) > 0;
  }
}
