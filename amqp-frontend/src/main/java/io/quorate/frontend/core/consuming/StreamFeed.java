package io.quorate.frontend.core.consuming;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.frontend.core.socket.EventQueue;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.ConsumerOptions;
import io.quorate.raftqueue.api.message.DeliveryListener;
import io.quorate.raftqueue.api.stream.StreamCursor;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.api.stream.StreamRead;
import io.quorate.raftqueue.api.stream.StreamStart;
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

    this.broker = broker;
    this.wanted = options(stream, arguments, name);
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

  private static StreamOptions options(
      QueueDefinition stream, Map<String, Object> arguments, String name) {
    Map<String, Object> named = new HashMap<>(arguments);
    named.putIfAbsent(StreamOptions.CONSUMER, name);
    return StreamOptions.of(named, stream);
  }

  public CompletableFuture<ConsumerHandle> start() {
    return keepStart(broker, consumer.queue(), wanted).thenCompose(stored -> consumer.start());
  }

  /** Makes a later feed with these arguments begin where it would begin now. */
  public static CompletableFuture<Void> keepStart(
      Broker broker, QueueDefinition stream, Map<String, Object> arguments, String name) {
    return keepStart(broker, stream.ref(), options(stream, arguments, name));
  }

  private static CompletableFuture<Void> keepStart(
      Broker broker, QueueRef stream, StreamOptions wanted) {
    return broker
        .streams()
        .storedOffset(stream, Objects.requireNonNull(wanted.name()))
        .thenCompose(
            stored ->
                stored.isPresent() ? completedFuture(null) : storeStart(broker, stream, wanted));
  }

  /** Else a bridge that fails before its first ack would begin at a later end, or a later time. */
  private static CompletableFuture<Void> storeStart(
      Broker broker, QueueRef stream, StreamOptions wanted) {
    StreamStart.Kind kind = wanted.start().kind();
    if (kind == StreamStart.Kind.FIRST || kind == StreamStart.Kind.OFFSET) {
      return completedFuture(null);
    }
    String name = Objects.requireNonNull(wanted.name());
    return broker
        .streams()
        .resolve(stream, wanted.start())
        .thenCompose(cursor -> offsetOf(broker, stream, cursor))
        .thenApply(start -> new Commit.Offset(stream, name, start - 1, OptionalLong.empty()))
        .thenCompose(before -> broker.commit(new Commit(List.of(), List.of(), List.of(before))));
  }

  /** Only a read finds the offset of a time. */
  private static CompletableFuture<Long> offsetOf(
      Broker broker, QueueRef stream, StreamCursor cursor) {
    if (cursor.timeMs() == 0) {
      return completedFuture(cursor.offset());
    }
    return broker
        .streams()
        .read(stream, cursor, new StreamRead.Options(1, StreamFilter.ALL, true))
        .thenCompose(
            read ->
                read.blocks().isEmpty()
                    ? offsetOf(broker, stream, read.next())
                    : completedFuture(read.blocks().get(0).firstOffset()));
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
