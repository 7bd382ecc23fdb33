package io.quorate.mqtt;

import io.quorate.frontend.core.DropReason;
import io.quorate.frontend.core.FrontendContext;
import io.quorate.frontend.core.FrontendMetrics;
import io.quorate.frontend.core.ProtocolQueues;
import io.quorate.frontend.message.Addresses;
import io.quorate.frontend.message.MqttFormat;
import io.quorate.message.v1.Message;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.mqtt.protocol.Publish;
import io.quorate.mqtt.protocol.Topics;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.PeekOptions;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.api.RetainedExchange;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The retained messages: each virtual host has them in one replicated queue that keeps the last
 * message of each topic ({@code x-last-value}). An internal exchange routes retained messages there
 * and to {@code amq.topic}.
 *
 * <p>This node remembers the topics and the positions of their messages. It reads what is new in
 * the queue when a client subscribes. Thread-safe.
 */
final class RetainedMessages {

  /** The exchange and the queue. */
  static final String NAME = RetainedExchange.NAME;

  private static final int PAGE = 1_000;

  /** The queue drops a message that removes another one after a day. */
  private static final long MAX_AGE_NANOS = TimeUnit.HOURS.toNanos(12);

  private final Broker broker;
  private final ProtocolQueues queues;
  private final FrontendMetrics metrics;
  private final Map<String, Index> indexes = new ConcurrentHashMap<>();

  RetainedMessages(FrontendContext context) {
    this.broker = context.broker();
    this.queues = context.protocolQueues();
    this.metrics = context.metrics();
  }

  // ---- publishing

  /**
   * Completes with the exchange for a message.
   *
   * @param isRetained whether the message is retained: then the exchange and the queue are declared
   *     if need be
   */
  CompletableFuture<String> prepare(String vhost, boolean isRetained) {
    if (!isRetained) {
      return CompletableFuture.completedFuture(Addresses.TOPIC_EXCHANGE);
    }
    return RetainedExchange.declare(broker, vhost).thenApply(done -> NAME);
  }

  boolean isPrepared(String vhost) {
    return RetainedExchange.isDeclared(broker.catalog(), vhost);
  }

  // ---- subscribing

  /**
   * Publishes the retained messages of some filters to the queue of a client that has just
   * subscribed.
   */
  CompletableFuture<Boolean> deliver(QueueDefinition target, List<String> filters) {
    QueueDefinition queue = broker.catalog().queue(target.vhost(), NAME);
    if (queue == null || filters.isEmpty()) {
      return CompletableFuture.completedFuture(true);
    }
    Index index =
        indexes.compute(
            target.vhost(),
            (vhost, known) ->
                known == null || !known.queue.equals(queue.ref()) ? new Index(queue.ref()) : known);
    return index.refresh().thenCompose(done -> index.deliver(filters, target.ref()));
  }

  /** The topics with a retained message, as far as the queue was read. */
  private final class Index {

    private final QueueRef queue;
    private final TreeMap<String, Long> positions = new TreeMap<>();
    private long next = PeekOptions.FRONT;
    private long readNanos = System.nanoTime();

    /** Reads up to the end of the queue. */
    private CompletableFuture<Boolean> running = CompletableFuture.completedFuture(true);

    /** Begins when that is done; null if no client waits for it. */
    private @Nullable CompletableFuture<Boolean> waiting;

    Index(QueueRef queue) {
      this.queue = queue;
    }

    /** Completes when the index has all messages from before this call. */
    synchronized CompletableFuture<Boolean> refresh() {
      CompletableFuture<Boolean> planned = waiting;
      if (planned == null) {
        CompletableFuture<Boolean> before = running;
        planned = before.handle((done, error) -> true).thenCompose(done -> begin());
        waiting = before.isDone() ? null : planned;
        running = planned;
      }
      return planned;
    }

    private synchronized CompletableFuture<Boolean> begin() {
      waiting = null;
      long now = System.nanoTime();
      if (now - readNanos > MAX_AGE_NANOS || positions.size() > 2 * RetainedExchange.MAX_TOPICS) {
        positions.clear();
        next = PeekOptions.FRONT;
      }
      readNanos = now;
      return read();
    }

    private synchronized CompletableFuture<Boolean> read() {
      return broker
          .peek(queue, new PeekOptions(next, false, PAGE, 0))
          .thenCompose(
              page -> {
                page.messages().forEach(this::add);
                return page.next() == 0 ? CompletableFuture.completedFuture(true) : read();
              });
    }

    /** A message without a body removes the one before it. */
    private synchronized void add(PeekedMessage message) {
      String topic = Topics.swap(message.getDelivery().getMessage().getRoutingKey());
      next = message.getDelivery().getPosition() + 1;
      if (message.getBodyBytes() == 0) {
        positions.remove(topic);
      } else {
        positions.put(topic, message.getDelivery().getPosition());
      }
    }

    private synchronized TreeSet<Long> positions(List<String> filters) {
      TreeSet<Long> found = new TreeSet<>();
      for (String filter : filters) {
        candidates(filter)
            .forEach(
                (topic, position) -> {
                  if (Topics.matches(filter, topic)) {
                    found.add(position);
                  }
                });
      }
      return found;
    }

    /** The topics that begin as the filter does. */
    private Map<String, Long> candidates(String filter) {
      if (!Topics.hasWildcard(filter)) {
        Long position = positions.get(filter);
        return position == null ? Map.of() : Map.of(filter, position);
      }
      String prefix = filter.split("[+#]", 2)[0];
      boolean hasParent = filter.endsWith("/#") && filter.length() == prefix.length() + 1;
      String first = hasParent ? prefix.substring(0, prefix.length() - 1) : prefix;
      return positions.subMap(first, true, prefix + Character.MAX_VALUE, true);
    }

    /** In the order in which they were published. */
    CompletableFuture<Boolean> deliver(List<String> filters, QueueRef target) {
      TreeSet<Long> wanted = positions(filters);
      boolean areMost = wanted.size() > size() / 4;
      return deliver(wanted, areMost ? PAGE : 1, target);
    }

    private synchronized int size() {
      return positions.size();
    }

    /** Reads pages that begin with a wanted message, and passes on what is wanted in them. */
    private CompletableFuture<Boolean> deliver(
        TreeSet<Long> wanted, int pageSize, QueueRef target) {
      if (wanted.isEmpty()) {
        return CompletableFuture.completedFuture(true);
      }
      return broker
          .peek(queue, new PeekOptions(wanted.first(), false, pageSize, Integer.MAX_VALUE))
          .thenCompose(
              page -> {
                CompletableFuture<Boolean> published = CompletableFuture.completedFuture(true);
                for (PeekedMessage message : page.messages()) {
                  if (wanted.contains(message.getDelivery().getPosition())) {
                    published = publish(message.getDelivery().getMessage(), target);
                  }
                }
                // one that was replaced meanwhile came with the subscription
                wanted.headSet(page.next() == 0 ? Long.MAX_VALUE : page.next()).clear();
                return published.thenCompose(done -> deliver(wanted, pageSize, target));
              });
    }
  }

  private CompletableFuture<Boolean> publish(Message retained, QueueRef target) {
    long now = System.currentTimeMillis();
    Publish read = MqttFormat.read(retained, now);
    if (read == null) {
      metrics.dropped(DropReason.INVALID_TOPIC);
      return CompletableFuture.completedFuture(false);
    }
    CompletableFuture<Boolean> published = new CompletableFuture<>();
    queues.store(
        MqttFormat.forNewSubscription(retained, read, now),
        List.of(target),
        outcome -> {
          metrics.publishedUnconfirmed(outcome);
          published.complete(true);
        });
    return published;
  }
}
