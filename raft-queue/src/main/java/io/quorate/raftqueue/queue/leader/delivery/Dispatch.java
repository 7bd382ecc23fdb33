package io.quorate.raftqueue.queue.leader.delivery;

import io.quorate.raftqueue.queue.leader.consumers.Consumer;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import org.jspecify.annotations.Nullable;

/**
 * Which message of a queue is delivered next, and to which consumer. The state is the queue's, so
 * one instance serves all queues, and a queue can change to another when it learns its settings.
 */
public interface Dispatch {

  /** How many more messages are certain to be delivered at once. */
  long credit(QueueContext queue);

  /** How many more messages consumers would take but for a shortage of the broker. */
  default long heldCredit(QueueContext queue) {
    return 0;
  }

  boolean anyCanReceive(QueueContext queue);

  /** The next message; -1 if there is none, or {@code MessageView.SEARCHING}. */
  long first(QueueContext queue, QueueMessages messages);

  /** The consumer that receives the next message; null if none can. */
  @Nullable Consumer choose(QueueContext queue, QueueMessages messages, long position);

  /** How many ready messages can leave now at most, whatever the consumers can take. */
  default long deliverable(QueueContext queue) {
    return queue.messages().readyCount();
  }

  default void onDelivered(QueueContext queue) {}

  /** Whether a delivery may be waiting until the acks of consumers are applied. */
  default boolean awaitsAcks(QueueContext queue) {
    return false;
  }

  /** Whether ready messages are held back until a new leader knows all consumers. */
  default boolean awaitsHandover(QueueContext queue) {
    return false;
  }

  /** An ack was applied, for which another consumer may have waited. */
  default void onAcked(QueueContext queue) {}

  /** Whether a consumer can ask to be the only one. */
  default boolean allowsExclusive() {
    return true;
  }

  /** The consumers of the highest priority that can receive a message take turns. */
  class RoundRobin implements Dispatch {

    @Override
    public long credit(QueueContext queue) {
      return queue.consumers().credit();
    }

    @Override
    public long heldCredit(QueueContext queue) {
      return queue.consumers().heldCredit();
    }

    @Override
    public boolean anyCanReceive(QueueContext queue) {
      return queue.consumers().anyCanReceive();
    }

    @Override
    public long first(QueueContext queue, QueueMessages messages) {
      return queue.messages().next(messages);
    }

    @Override
    public @Nullable Consumer choose(QueueContext queue, QueueMessages messages, long position) {
      return queue.consumers().next();
    }
  }

  /** One consumer receives all messages ({@code x-single-active-consumer}). */
  class SingleActive extends RoundRobin {

    @Override
    public long credit(QueueContext queue) {
      Consumer active = active(queue);
      return active == null ? 0 : active.usableCredit();
    }

    @Override
    public long heldCredit(QueueContext queue) {
      Consumer active = active(queue);
      return active == null ? 0 : active.heldCredit();
    }

    @Override
    public boolean anyCanReceive(QueueContext queue) {
      Consumer active = active(queue);
      return active != null && active.canReceive();
    }

    @Override
    public @Nullable Consumer choose(QueueContext queue, QueueMessages messages, long position) {
      return active(queue);
    }

    @Override
    public void onAcked(QueueContext queue) {
      queue.touch();
    }

    @Override
    public boolean awaitsAcks(QueueContext queue) {
      return active(queue) == null;
    }

    @Override
    public boolean allowsExclusive() {
      return false;
    }

    /**
     * Null while another consumer has messages, also one that was cancelled. A new leader waits for
     * the consumer that may have been active before.
     */
    private static @Nullable Consumer active(QueueContext queue) {
      Consumer active = queue.consumers().active();
      if (active == null || queue.messages().unackedCount() > active.unacked) {
        return null;
      }
      return active.unacked > 0 || !queue.anyMayBeUnacked() ? active : null;
    }
  }

  /** One consumer receives all messages, but none that waits for a retry in its group. */
  final class SingleActiveByGroup extends SingleActive {

    @Override
    public long credit(QueueContext queue) {
      return 0; // the next message may have to wait for its group
    }

    @Override
    public boolean awaitsHandover(QueueContext queue) {
      return queue.messages().anyGroupAwaitsHandover();
    }
  }

  /** Round robin, but each group stays with one consumer: see {@code MessageGroups}. */
  final class ByGroup extends RoundRobin {

    @Override
    public long credit(QueueContext queue) {
      return 0; // the next message may have to wait for its group
    }

    @Override
    public @Nullable Consumer choose(QueueContext queue, QueueMessages messages, long position) {
      Consumer consumer = queue.messages().consumerOfGroup(position);
      return consumer == null ? super.choose(queue, messages, position) : consumer;
    }

    @Override
    public boolean awaitsAcks(QueueContext queue) {
      return true; // also if no message waits in a lane: the search may not have reached it yet
    }

    @Override
    public boolean awaitsHandover(QueueContext queue) {
      return queue.messages().anyGroupAwaitsHandover();
    }

    @Override
    public void onAcked(QueueContext queue) {
      queue.touch();
    }
  }
}
