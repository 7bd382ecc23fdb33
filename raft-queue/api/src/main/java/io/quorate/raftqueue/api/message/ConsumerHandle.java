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
