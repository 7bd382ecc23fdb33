package io.quorate.mqtt;

import io.quorate.message.v1.Delivery;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.mqtt.protocol.Topics;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.RetainedExchange;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.PeekOptions;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The topics in a queue of retained messages, as far as this node has read it. A long topic is here
 * as its {@link Topics#storedName}, so memory is bounded by the number of topics. Thread-safe.
 */
final class RetainedIndex {

  private static final int PAGE = 1_000;

  /** The queue drops a message that removes another one after a day. */
  private static final long MAX_AGE_NANOS = TimeUnit.HOURS.toNanos(12);

  /** No message has this position. */
  static final long NOWHERE = -1;

  /** The late copy of a removal is checked soon after it. */
  private static final int MAX_REMOVALS = 10_000;

  record Entry(long position, int bytes) {}

  /** The topics after a refresh. Later refreshes may show in it. */
  static final class View {

    private final NavigableMap<String, Entry> entries = new ConcurrentSkipListMap<>();
    private volatile long end;

    /** The position of the last message that it has. */
    long end() {
      return end;
    }

    RetainedSearch search(Collection<String> filters) {
      return new RetainedSearch(entries, filters);
    }
  }

  private final Broker broker;
  private final QueueRef queue;
  private View view = new View();
  private int size;

  /** The positions of the last messages without a body, by topic. */
  private final Map<String, Long> removals = new LinkedHashMap<>();

  private long next = PeekOptions.FRONT;
  private long readNanos = System.nanoTime();

  /** Reads up to the end of the queue. */
  private CompletableFuture<View> running = CompletableFuture.completedFuture(view);

  /** Begins when that is done; null if nobody waits for it. */
  private @Nullable CompletableFuture<View> waiting;

  RetainedIndex(Broker broker, QueueRef queue) {
    this.broker = broker;
    this.queue = queue;
  }

  QueueRef queue() {
    return queue;
  }

  /** Completes when the index has all messages from before this call. */
  synchronized CompletableFuture<View> refresh() {
    CompletableFuture<View> planned = waiting;
    if (planned != null) {
      return planned;
    }
    CompletableFuture<View> before = running;
    CompletableFuture<View> done = new CompletableFuture<>();
    waiting = done;
    running = done;
    before
        .handle((earlier, error) -> true)
        .thenCompose(ended -> begin())
        .whenComplete(
            (read, error) -> {
              if (error == null) {
                done.complete(read);
              } else {
                done.completeExceptionally(error);
              }
            });
    return done;
  }

  /** The position of the retained message with the topic and the body of a copy, or NOWHERE. */
  CompletableFuture<Long> positionOf(Message copy) {
    return refresh().thenCompose(read -> positionOf(copy, read));
  }

  private CompletableFuture<Long> positionOf(Message copy, View read) {
    String name = Topics.swap(copy.getRoutingKey());
    Entry entry = read.entries.get(name);
    if (entry == null) {
      return CompletableFuture.completedFuture(copy.getBody().isEmpty() ? removal(name) : NOWHERE);
    }
    // One octet more tells a longer body from the same one.
    return broker
        .peek(queue, new PeekOptions(entry.position(), false, 1, copy.getBody().size() + 1))
        .thenApply(
            page ->
                page.messages().stream()
                    .map(PeekedMessage::getDelivery)
                    .filter(one -> one.getPosition() == entry.position())
                    .filter(one -> one.getMessage().getBody().equals(copy.getBody()))
                    .map(Delivery::getPosition)
                    .findAny()
                    .orElse(NOWHERE));
  }

  private synchronized long removal(String name) {
    return removals.getOrDefault(name, NOWHERE);
  }

  private synchronized CompletableFuture<View> begin() {
    waiting = null;
    if (System.nanoTime() - readNanos > MAX_AGE_NANOS || size > 2 * RetainedExchange.MAX_TOPICS) {
      view = new View();
      size = 0;
      next = PeekOptions.FRONT;
      readNanos = System.nanoTime();
    }
    return read();
  }

  private synchronized CompletableFuture<View> read() {
    return broker
        .peek(queue, new PeekOptions(next, false, PAGE, 0))
        .thenCompose(
            page -> {
              page.messages().forEach(this::add);
              return page.next() == 0 ? CompletableFuture.completedFuture(onRead()) : read();
            });
  }

  private synchronized View onRead() {
    readNanos = System.nanoTime();
    return view;
  }

  /** A message without a body removes the one before it. */
  private synchronized void add(PeekedMessage peeked) {
    Message message = peeked.getDelivery().getMessage();
    String name = Topics.swap(message.getRoutingKey());
    long position = peeked.getDelivery().getPosition();
    next = position + 1;
    removals.remove(name);
    if (peeked.getBodyBytes() == 0) {
      removals.put(name, position);
      if (removals.size() > MAX_REMOVALS) {
        removals.remove(removals.keySet().iterator().next());
      }
      size -= view.entries.remove(name) == null ? 0 : 1;
    } else {
      int bytes = (int) (peeked.getBodyBytes() + MessageSize.payload(message));
      size += view.entries.put(name, new Entry(position, bytes)) == null ? 1 : 0;
    }
    view.end = position;
  }
}
