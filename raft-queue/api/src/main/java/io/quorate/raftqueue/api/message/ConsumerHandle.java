package io.quorate.raftqueue.api.message;

import io.quorate.raftqueue.api.catalog.QueueRef;
import java.util.concurrent.CompletableFuture;

/**
 * A consumer of a queue, for the frontend that created it. It survives a change of the leader.
 * Thread-safe.
 */
public interface ConsumerHandle {

  /** Unique on this node. */
  long id();

  QueueRef queue();

  /**
   * Allows more deliveries.
   *
   * @param bytes of bodies and properties that were written to the client since the last call
   */
  void grant(int credits, long bytes);

  /**
   * From now on each delivery needs a slot of a {@link SharedPrefetch} besides its credit. A later
   * call changes only the size. Not for a consumer of a stream, or one without acks.
   */
  default void sharePrefetch(int size) {
    throw new UnsupportedOperationException("this consumer cannot share a prefetch");
  }

  /**
   * Lends slots to the queue, or tells it whether any are free.
   *
   * @param answered how many of the slots that the queue has asked for this answers
   * @return false if the queue has no leader now, and has got nothing
   */
  default boolean grantSlots(int answered, int slots, boolean isFull) {
    return false;
  }

  /**
   * Delivers what is ready, within the credit, and takes back the rest of the credit. The future
   * completes after these deliveries. Until then the consumer must not be granted any credit; after
   * a failure its credit is unknown. Not for a consumer that is being cancelled.
   */
  CompletableFuture<Void> drain();

  /**
   * Ends the consumer. No delivery comes after the future completes. Unacknowledged messages stay
   * with it until they are acked or requeued.
   */
  CompletableFuture<Void> cancel();
}
