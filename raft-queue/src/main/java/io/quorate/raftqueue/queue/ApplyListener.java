package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Hold;
import io.quorate.log.v1.Operation;
import java.util.List;

/**
 * Is notified of each change while an entry is applied, in order. The leader reacts to them; other
 * replicas pass {@link #NONE}.
 */
public interface ApplyListener {

  ApplyListener NONE = new ApplyListener() {};

  /** Who is notified of the changes to the messages of a queue. */
  default QueueListener of(QueueState queue) {
    return QueueListener.NONE;
  }

  /** The operations of a session after {@code before} and up to its last are applied. */
  default void onSessionAdvanced(int node, SessionState session, long before) {}

  /** Operations of a transaction that the leader had accepted have no effect. */
  default void onRefused(List<Operation> operations) {}

  /** Deliveries were taken from their consumers for a transaction. */
  default void onHeld(Hold hold) {}

  /** The queue was to be closed; {@link QueueState#closed} tells whether it is. */
  default void onCloseDecided(QueueState queue) {}

  default void onQueueDeleted(QueueState queue) {}

  /** An entry has done a step of the move of a queue. */
  default void onMove(long queueId, Moves.Event event) {}
}
