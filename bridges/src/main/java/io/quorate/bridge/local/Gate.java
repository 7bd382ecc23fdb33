package io.quorate.bridge.local;

import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Makes the clients of a queue with a single active consumer wait: a consumer without credit takes
 * the active place. Unlike a pause, it ends with its node, and lets a bridge pass.
 */
public final class Gate implements DeliveryListener {

  /** The priority of a consumer that passes the gate. */
  public static final long PASS = Long.MAX_VALUE;

  private Gate() {}

  /** The gate opens when the consumer is cancelled. */
  public static CompletableFuture<ConsumerHandle> close(Broker broker, QueueRef queue) {
    return consume(broker, queue, PASS - 1);
  }

  /** A consumer that is in nobody's way, and only keeps an auto-delete queue alive. */
  public static CompletableFuture<ConsumerHandle> anchor(Broker broker, QueueRef queue) {
    return consume(broker, queue, Long.MIN_VALUE);
  }

  private static CompletableFuture<ConsumerHandle> consume(
      Broker broker, QueueRef queue, long priority) {
    return broker.consume(
        queue,
        new ConsumerOptions(false, false, priority, 0, 1, false, ConsumerOptions.NO_TIMEOUT),
        new Gate());
  }

  @Override
  public void onDeliveries(List<Delivery> deliveries) {
    // None comes without credit.
  }

  @Override
  public void onQueueDeleted() {
    // Nobody waits any more.
  }
}
