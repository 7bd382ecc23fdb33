package io.quorate.frontend.core;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.Completion;
import io.quorate.raftqueue.api.ConsumerHandle;
import io.quorate.raftqueue.api.ConsumerOptions;
import io.quorate.raftqueue.api.DeliveryListener;
import io.quorate.raftqueue.api.QueueDefinition;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** A named consumer of a stream that has no connection, for a bridge. For one thread. */
public final class StreamFeed {

  private final EventQueue events;
  private final StreamConsumer consumer;

  /**
   * @param arguments of a consumer; invalid ones are thrown
   * @param name under which its offset is stored, unless the arguments have one
   */
  public StreamFeed(
      Broker broker,
      Executor thread,
      QueueDefinition stream,
      ConsumerOptions options,
      Map<String, Object> arguments,
      String name,
      DeliveryListener listener) {
    Map<String, Object> named = new HashMap<>(arguments);
    named.putIfAbsent(StreamOptions.CONSUMER, name);
    this.events = new EventQueue(thread, this::handleEvents);
    this.consumer =
        new StreamConsumer(
            broker,
            events,
            stream,
            options,
            StreamOptions.of(named, stream),
            listener::onDeliveries,
            listener::onQueueDeleted);
  }

  private void handleEvents() {
    events.handleAll(
        defect -> {
          throw defect;
        });
  }

  public CompletableFuture<ConsumerHandle> start() {
    return consumer.start();
  }

  /** Delivers a record again. */
  public void requeue(long offset) {
    Objects.requireNonNull(consumer.named()).release(AckBatch.Kind.REQUEUE, offset);
  }

  /** Stores the offset up to which all is acked. */
  public void ack(long[] offsets, Completion completion) {
    NamedConsumer named = Objects.requireNonNull(consumer.named());
    for (long offset : offsets) {
      named.release(AckBatch.Kind.ACK, offset);
    }
    named.store(true, completion);
  }
}
