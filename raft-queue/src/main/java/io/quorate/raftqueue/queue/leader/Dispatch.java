package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.queue.storage.QueueMessages;
import org.jspecify.annotations.Nullable;

/**
 * Which message of a queue is delivered next, and to which consumer. The state is the queue's, so
 * one instance serves all queues, and a queue can change to another when it learns its settings.
 */
interface Dispatch {

  /** How many more messages are certain to be delivered at once. */
  long credit(FifoLeader queue);

  boolean anyCanReceive(FifoLeader queue);

  /** The next message; -1 if there is none, or {@link MessageGroups#PAUSED}. */
  long first(FifoLeader queue, QueueMessages messages);

  /** The oldest ready message of the lowest priority, also if it has to wait; -1 without one. */
  long oldest(FifoLeader queue, QueueMessages messages);

  /** The consumer that receives the next message; null if none can. */
  @Nullable Consumer choose(FifoLeader queue, QueueMessages messages, long position);

  default void onDelivered(
      FifoLeader queue, QueueMessages messages, long position, Consumer consumer) {}

  /** Whether a delivery may be waiting until the acks of consumers are applied. */
  default boolean awaitsAcks(FifoLeader queue) {
    return false;
  }

  /** Whether ready messages are held back until a new leader knows all consumers. */
  default boolean awaitsHandover(FifoLeader queue) {
    return false;
  }

  /** An ack was applied, for which another consumer may have waited. */
  default void onAcked(FifoLeader queue) {}

  /** Whether a consumer can ask to be the only one. */
  default boolean allowsExclusive() {
    return true;
  }

  /** The consumers of the highest priority that can receive a message take turns. */
  class RoundRobin implements Dispatch {

    @Override
    public long credit(FifoLeader queue) {
      return queue.consumers().credit();
    }

    @Override
    public boolean anyCanReceive(FifoLeader queue) {
      return queue.consumers().anyCanReceive();
    }

    @Override
    public long first(FifoLeader queue, QueueMessages messages) {
      return queue.ready.first(messages, queue.heldBack(messages));
    }

    @Override
    public long oldest(FifoLeader queue, QueueMessages messages) {
      return queue.ready.firstOfLowestPriority(messages, queue.heldBack(messages));
    }

    @Override
    public @Nullable Consumer choose(FifoLeader queue, QueueMessages messages, long position) {
      return queue.consumers().next();
    }
  }

  /** One consumer receives all messages ({@code x-single-active-consumer}). */
  final class SingleActive extends RoundRobin {

    @Override
    public long credit(FifoLeader queue) {
      Consumer active = active(queue);
      return active != null && active.canReceive() ? active.credit : 0;
    }

    @Override
    public boolean anyCanReceive(FifoLeader queue) {
      return credit(queue) > 0;
    }

    @Override
    public @Nullable Consumer choose(FifoLeader queue, QueueMessages messages, long position) {
      return active(queue);
    }

    @Override
    public void onAcked(FifoLeader queue) {
      queue.touch();
    }

    @Override
    public boolean awaitsAcks(FifoLeader queue) {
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
    private static @Nullable Consumer active(FifoLeader queue) {
      Consumer active = queue.consumers().active();
      if (active == null || queue.unacked.count() > active.unacked) {
        return null;
      }
      return active.unacked > 0 || !queue.watermark.anyMayBeUnacked() ? active : null;
    }
  }

  /** Round robin, but each group stays with one consumer: see {@link MessageGroups}. */
  final class ByGroup extends RoundRobin {

    @Override
    public long credit(FifoLeader queue) {
      return 0; // the next message may have to wait for its group
    }

    @Override
    public long first(FifoLeader queue, QueueMessages messages) {
      return queue.groups().first(messages, queue.ready, queue.heldBack(messages));
    }

    @Override
    public long oldest(FifoLeader queue, QueueMessages messages) {
      long ready = super.oldest(queue, messages);
      long waiting = queue.groups().firstWaiting(messages, false, queue.heldBack(messages));
      return waiting >= 0 && (ready < 0 || waiting < ready) ? waiting : ready;
    }

    @Override
    public @Nullable Consumer choose(FifoLeader queue, QueueMessages messages, long position) {
      Consumer consumer = queue.groups().consumer(messages, position);
      return consumer == null ? super.choose(queue, messages, position) : consumer;
    }

    @Override
    public void onDelivered(
        FifoLeader queue, QueueMessages messages, long position, Consumer consumer) {
      queue.groups().onDelivered(messages, position, consumer);
    }

    @Override
    public boolean awaitsAcks(FifoLeader queue) {
      return true; // also if no message is listed as waiting: a search may not have reached it yet
    }

    @Override
    public boolean awaitsHandover(FifoLeader queue) {
      return queue.groups().awaitsHandover();
    }

    @Override
    public void onAcked(FifoLeader queue) {
      queue.touch();
    }
  }
}
