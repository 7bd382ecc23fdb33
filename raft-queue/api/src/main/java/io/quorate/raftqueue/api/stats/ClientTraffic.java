package io.quorate.raftqueue.api.stats;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.RoutedQueues;
import io.quorate.raftqueue.api.catalog.RoutedQueues.Crossing;
import io.quorate.raftqueue.api.stats.Flow.Way;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Counts the messages of one {@link Client}, in all, for each {@link Flow} and for each {@link
 * Hop}. Thread-safe.
 *
 * <p>Invariant: its flows are bounded. It always has room for a few, so that a new client shows up
 * however busy the others are. It borrows the room for further ones from its node, and does not
 * count a flow that finds none.
 */
public final class ClientTraffic {

  private static final class Count {
    final Throughput throughput;
    long lastNanos;

    Count(long nanoTime) {
      throughput = new Throughput(nanoTime);
    }
  }

  /**
   * What is counted: a part of a flow, a hop, or both.
   *
   * @param exchange as in {@link Flow}, like the queue
   * @param last the exchange from which the messages take their hop; null without a hop
   * @param crossing a hop between exchanges, which is no part of a flow
   */
  private record Key(
      @Nullable String exchange, long queueId, @Nullable String last, @Nullable Crossing crossing) {

    @Nullable Hop hop() {
      if (crossing != null) {
        return new Hop(crossing.from(), Flow.ANY_QUEUE, crossing.to(), crossing.isAlternate());
      }
      return last == null ? null : new Hop(last, queueId, null, false);
    }
  }

  static final int OWN_FLOWS = 16;
  static final int MAX_FLOWS = 4_096;

  /** After this time without a message, a flow gives its room to a new one. */
  static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Client client;
  private final TrafficByClient node;
  private final Map<MessageEvent, Throughput> events = new EnumMap<>(MessageEvent.class);

  /** The one that was used last comes last. */
  private final LinkedHashMap<Key, Count> flows = new LinkedHashMap<>(4, 0.75f, true);

  private boolean isEnded;

  ClientTraffic(Client client, TrafficByClient node) {
    this.client = client;
    this.node = node;
  }

  public Client client() {
    return client;
  }

  public synchronized void add(MessageEvent event, int count, long nanoTime) {
    throughput(event, nanoTime).add(count, nanoTime);
  }

  /**
   * @param queues as routing has returned them
   */
  public synchronized void onPublished(String exchange, List<QueueRef> queues, long nanoTime) {
    add(MessageEvent.PUBLISH, 1, nanoTime);
    addTo(new Key(exchange, Flow.ANY_QUEUE, null, null), nanoTime);
    RoutedQueues routed = queues instanceof RoutedQueues longer ? longer : null;
    for (int i = 0; i < queues.size(); i++) {
      String last = routed == null ? exchange : routed.lastExchange(i);
      addTo(new Key(exchange, queues.get(i).id(), last, null), nanoTime);
    }
    if (routed != null) {
      for (Crossing crossing : routed.crossings()) {
        addTo(new Key(null, Flow.ANY_QUEUE, null, crossing), nanoTime);
      }
    }
  }

  /** Counts a message that takes no hop. Its flows are those of the default exchange. */
  public synchronized void onSentDirectly(List<QueueRef> queues, long nanoTime) {
    add(MessageEvent.PUBLISH, 1, nanoTime);
    addTo(new Key("", Flow.ANY_QUEUE, null, null), nanoTime);
    for (QueueRef queue : queues) {
      addTo(new Key("", queue.id(), null, null), nanoTime);
    }
  }

  public synchronized void onDelivered(MessageEvent way, long queueId, long nanoTime) {
    add(way, 1, nanoTime);
    addTo(new Key(null, queueId, null, null), nanoTime);
  }

  private Throughput throughput(MessageEvent event, long nanoTime) {
    Throughput known = events.get(event);
    if (known == null) {
      known = new Throughput(nanoTime);
      events.put(event, known);
    }
    return known;
  }

  private void addTo(Key key, long nanoTime) {
    Throughput counted = throughput(key, nanoTime);
    if (counted != null) {
      counted.add(1, nanoTime);
    }
  }

  private @Nullable Throughput throughput(Key key, long nanoTime) {
    Count count = flows.get(key);
    if (count == null) {
      if (isEnded || !makeRoom(nanoTime)) {
        return null;
      }
      count = new Count(nanoTime);
      flows.put(key, count);
    }
    count.lastNanos = nanoTime;
    return count.throughput;
  }

  private boolean makeRoom(long nanoTime) {
    Iterator<Count> eldest = flows.values().iterator();
    while (flows.size() >= OWN_FLOWS && nanoTime - eldest.next().lastNanos >= IDLE_NANOS) {
      node.returnFlows(flows.size() > OWN_FLOWS ? 1 : 0);
      eldest.remove();
    }
    return flows.size() < OWN_FLOWS || (flows.size() < MAX_FLOWS && node.borrowFlow());
  }

  /** By label, and empty if the client has had no message. */
  public synchronized Map<String, QueueStats.Traffic> read(long nanoTime) {
    Map<String, QueueStats.Traffic> read = new HashMap<>();
    events.forEach(
        (event, count) ->
            read.put(
                event.label(),
                new QueueStats.Traffic(count.total(), count.currentPerSecond(nanoTime))));
    return read;
  }

  /** Passes the flows to a consumer that does not block. */
  synchronized void readFlows(Flow.Choice choice, long nanoTime, Consumer<Flow> reader) {
    Map<Way, Flow> chosen = new LinkedHashMap<>();
    flows.forEach(
        (key, count) -> {
          if (key.crossing() == null && choice.has(key.exchange(), key.queueId())) {
            Throughput counted = count.throughput;
            chosen.merge(
                new Way(key.exchange(), key.queueId()),
                new Flow(
                    client,
                    key.exchange(),
                    key.queueId(),
                    counted.total(),
                    counted.currentPerSecond(nanoTime)),
                Flow::plus);
          }
        });
    chosen.values().forEach(reader);
  }

  /** Adds the rate of each hop to those of other clients. */
  synchronized void addHopsTo(Map<Hop, Double> rates, long nanoTime) {
    flows.forEach(
        (key, count) -> {
          Hop hop = key.hop();
          if (hop != null) {
            rates.merge(hop, count.throughput.currentPerSecond(nanoTime), Double::sum);
          }
        });
  }

  private int borrowed() {
    return Math.max(0, flows.size() - OWN_FLOWS);
  }

  /**
   * Stops counting flows, and returns their room.
   *
   * @param heir takes over their counts
   */
  void end(@Nullable ClientTraffic heir, long nanoTime) {
    Map<Key, Count> last;
    synchronized (this) {
      isEnded = true;
      node.returnFlows(borrowed());
      last = new LinkedHashMap<>(flows);
      flows.clear();
    }
    if (heir != null) {
      heir.inherit(last, nanoTime);
    }
  }

  private synchronized void inherit(Map<Key, Count> ended, long nanoTime) {
    ended.forEach(
        (key, count) -> {
          Throughput own = throughput(key, nanoTime);
          if (own != null) {
            own.addAll(count.throughput, nanoTime);
          }
        });
  }
}
