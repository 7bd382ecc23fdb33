package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Placement;
import io.quorate.message.v1.Message;

/**
 * Is notified of each change to the messages of a queue. A <em>letter</em> is a message that stays
 * until the leader has forwarded it: a dead letter, or an operation in an {@link Outbox}.
 */
public interface QueueListener {

  QueueListener NONE = new QueueListener() {};

  default void onEnqueued(QueueState queue, long position) {}

  /** A message that is no letter was removed by an ack. */
  default void onAcked(QueueState queue, long position) {}

  /**
   * A message that the leader had accepted is not stored: it is a duplicate or a cancellation, or
   * its producer was replaced.
   */
  default void onNotEnqueued(QueueState queue, Message message, Placement placement) {}

  /** A cancellation is about to remove a delayed message. */
  default void onCancelling(QueueState queue, long position) {}

  default void onKeysForgotten(QueueState queue) {}

  /** A message was dropped: it is gone, or a dead letter. */
  default void onDropped(QueueState queue, long position, Removal reason) {}

  /** A letter that was never ready: a limit has refused a message, or it is in an outbox. */
  default void onLetterAdded(QueueState queue, long position) {}

  /** A letter is about to be removed, by another operation than a purge. */
  default void onLetterLeaving(QueueState queue, long position) {}

  /** A dead letter was parked, or has a new number since it was resumed. */
  default void onLetterParked(QueueState queue, long position, boolean parked) {}

  default void onRequeued(QueueState queue, long position, long readyAtMs) {}

  /** A requeued message is ready earlier than at its former time. */
  default void onDelayShortened(QueueState queue, long position, long formerMs) {}

  /** A message that was held for an operator's move is as it was before. */
  default void onWithdrawalUndone(QueueState queue, long position) {}

  /** A purge has removed so many messages. */
  default void onPurged(QueueState queue, long messages) {}

  /** The watermark, a pause or a continued cancellation has changed what the queue may deliver. */
  default void onDeliverableChanged(QueueState queue) {}

  /** A stream has taken records. Its segments have them when the entry ends. */
  default void onAppended(QueueState queue, int records, long bytes) {}

  /** A {@code Retain} was applied to a stream. */
  default void onCutApplied(QueueState queue) {}
}
