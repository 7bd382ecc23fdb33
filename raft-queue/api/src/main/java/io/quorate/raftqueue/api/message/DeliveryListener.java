package io.quorate.raftqueue.api.message;

import io.quorate.message.v1.Delivery;
import java.util.List;

/** Receives the deliveries of a consumer. Called by one thread at a time; must not block. */
public interface DeliveryListener {

  /** Messages in the order of the queue; each uses one credit. */
  void onDeliveries(List<Delivery> deliveries);

  /** The queue is deleted, or another consumer has exclusive access: no delivery will come. */
  void onQueueDeleted();
}
