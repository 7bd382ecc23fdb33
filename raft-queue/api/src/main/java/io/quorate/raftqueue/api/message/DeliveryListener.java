package io.quorate.raftqueue.api.message;

import io.quorate.message.v1.Delivery;
import java.util.List;

/** Receives the deliveries of a consumer. Called by one thread at a time; must not block. */
public interface DeliveryListener {

  /** Messages in the order of the queue; each uses one credit. */
  void onDeliveries(List<Delivery> deliveries);

  /** The queue is deleted, or another consumer has exclusive access: no delivery will come. */
  void onQueueDeleted();

  /** The consumer has kept a message for too long. It has ended, and its messages are requeued. */
  default void onTimedOut(long timeoutMs) {
    onQueueDeleted();
  }

  /**
   * For {@link SharedPrefetch.Share#onRequest}; only after {@link ConsumerHandle#sharePrefetch}.
   */
  default void onSlotRequest(int asked, int returned, boolean hasBacklog) {}
}
