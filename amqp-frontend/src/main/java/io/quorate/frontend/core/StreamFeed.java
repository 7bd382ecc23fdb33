package io.quorate.frontend.core;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.Commit;
import io.quorate.raftqueue.api.Completion;
import io.quorate.raftqueue.api.ConsumerHandle;
import io.quorate.raftqueue.api.ConsumerOptions;
import io.quorate.raftqueue.api.DeliveryListener;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.StreamCursor;
import io.quorate.raftqueue.api.StreamFilter;
import io.quorate.raftqueue.api.StreamRead;
import io.quorate.raftqueue.api.StreamStart;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** A named consumer of a stream that has no connection, for a bridge. For one thread. */
public final class StreamFeed {

  private final Broker broker;
  private final StreamOptions wanted;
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
    this.broker = broker;
    this.wanted = StreamOptions.of(named, stream);
    this.events = new EventQueue(thread, this::handleEvents);
    this.consumer =
        new StreamConsumer(
            broker,
            events,
            stream,
            options,
            wanted,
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
    return broker
        .streams()
        .storedOffset(consumer.queue(), Objects.requireNonNull(wanted.name()))
        .thenCompose(stored -> stored.isPresent() ? completedFuture(null) : storeStart())
        .thenCompose(stored -> consumer.start());
  }

  /** Else a bridge that fails before its first ack would begin at a later end, or a later time. */
  private CompletableFuture<Void> storeStart() {
    StreamStart.Kind kind = wanted.start().kind();
    if (kind == StreamStart.Kind.FIRST || kind == StreamStart.Kind.OFFSET) {
      return completedFuture(null);
    }
    String name = Objects.requireNonNull(wanted.name());
    return broker
        .streams()
        .resolve(consumer.queue(), wanted.start())
        .thenCompose(this::offsetOf)
        .thenApply(
            start -> new Commit.Offset(consumer.queue(), name, start - 1, OptionalLong.empty()))
        .thenCompose(before -> broker.commit(new Commit(List.of(), List.of(), List.of(before))));
  }

  /** Only a read finds the offset of a time. */
  private CompletableFuture<Long> offsetOf(StreamCursor cursor) {
    if (cursor.timeMs() == 0) {
      return completedFuture(cursor.offset());
    }
    return broker
        .streams()
        .read(consumer.queue(), cursor, new StreamRead.Options(1, StreamFilter.ALL, true))
        .thenCompose(
            read ->
                read.blocks().isEmpty()
                    ? offsetOf(read.next())
                    : completedFuture(read.blocks().get(0).firstOffset()));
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
