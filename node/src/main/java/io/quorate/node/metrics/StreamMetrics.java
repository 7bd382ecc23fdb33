package io.quorate.node.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.stream.StreamTracking;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Offsets of streams, and the lag of their named consumers. Clients choose the names, so only the
 * consumers with the greatest lag have a row. For the thread of {@link QueueMetrics}.
 */
final class StreamMetrics {

  /** Rows of consumers for each stream that may be reported. */
  private static final int CONSUMERS_PER_STREAM = 10;

  private record Lag(QueueDefinition stream, String consumer, long messages) {}

  private static final Comparator<Lag> GREATEST_FIRST =
      Comparator.comparingLong(Lag::messages).reversed().thenComparing(Lag::consumer);

  private final Broker broker;
  private final MeterRegistry registry;
  private final long maxConsumers;
  private final MultiGauge nextOffsets;
  private final MultiGauge lags;

  /** Results of the current round; added by other threads. */
  private Map<QueueDefinition, StreamTracking> results = Map.of();

  /**
   * @param maxStreams that are reported
   */
  StreamMetrics(Broker broker, MeterRegistry registry, int maxStreams) {
    this.broker = broker;
    this.registry = registry;
    this.maxConsumers = (long) CONSUMERS_PER_STREAM * maxStreams;
    nextOffsets =
        MultiGauge.builder("quorate.stream.next.offset")
            .description("Offset that the next message of the stream gets")
            .register(registry);
    lags =
        MultiGauge.builder("quorate.stream.consumer.lag")
            .description("Messages after the stored offset of a named consumer")
            .register(registry);
  }

  /** Reports the results of the last round, and asks about these streams. */
  void round(List<QueueDefinition> streams) {
    List<MultiGauge.Row<?>> ends = new ArrayList<>();
    List<Lag> all = new ArrayList<>();
    results.forEach(
        (stream, tracking) -> {
          ends.add(MultiGauge.Row.of(QueueMetrics.tags(stream), tracking.stats().nextOffset()));
          tracking
              .offsets()
              .forEach(
                  (name, offset) -> all.add(new Lag(stream, name, tracking.stats().lag(offset))));
        });
    List<MultiGauge.Row<?>> greatest = new ArrayList<>();
    for (Lag lag : all.stream().sorted(GREATEST_FIRST).limit(maxConsumers).toList()) {
      Tags tags = QueueMetrics.tags(lag.stream()).and("consumer", lag.consumer());
      greatest.add(MultiGauge.Row.of(tags, lag.messages()));
    }
    // A concurrent scrape would have duplicate rows: see NodeMetrics.page.
    synchronized (registry) {
      nextOffsets.register(ends, true);
      lags.register(greatest, true);
    }
    Map<QueueDefinition, StreamTracking> next = new ConcurrentHashMap<>();
    results = next;
    for (QueueDefinition stream : streams) {
      broker.streams().tracking(stream.ref()).thenAccept(tracking -> next.put(stream, tracking));
    }
  }
}
