package io.quorate.bridge;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The end from which a bridge takes messages. It is opened once. All calls, also those of its
 * listener, are on {@link Context#loop} and do not block.
 */
public interface Source {

  /** What a bridge no longer needs at its source. */
  enum Leftovers {
    BINDING,
    /** Also the queue of the binding, and the transit queue. */
    ALL
  }

  /** Calls after {@link #close} are ignored. */
  interface Listener {

    /**
     * @param ready messages of the queue
     * @param unacked messages that other consumers have; 0 if that is not known
     */
    void onOpen(long ready, long unacked);

    void onDelivery(Parcel parcel);

    /** A delivery is no message. The parcel only serves to reject it. */
    void onUnreadable(Parcel parcel, String reason);

    /** The consumer has started or ended. */
    void onConsumerChanged();

    /** The source has failed or cannot be opened. The reason has no secret. */
    void onLost(String reason);
  }

  /**
   * Finds or declares the queue, and does not consume yet.
   *
   * @param protection that of the open destination
   */
  void open(Listener listener, Destination.Protection protection);

  /** Where it is, without credentials. */
  String uri();

  /** Whether each message reaches the destination once. Known when it is open. */
  boolean isExactlyOnce();

  /**
   * Starts or cancels the consumer. Deliveries can follow a cancellation.
   *
   * @param room how many more deliveries are welcome; a remote queue only knows the prefetch
   */
  void demand(boolean isWanted, long room);

  /** Whether a delivery can come. */
  boolean isConsuming();

  void ack(List<Parcel> parcels);

  /** The queue drops the message, or makes it a dead letter. */
  void reject(Parcel parcel);

  /** The queue delivers the message again after a delay. Only a local queue can. */
  default void postpone(Parcel parcel, Duration delay) {
    throw new UnsupportedOperationException("a remote queue cannot delay a message");
  }

  /** Gives the other deliveries back. Completes on any thread, and never fails. */
  CompletableFuture<Void> close();
}
