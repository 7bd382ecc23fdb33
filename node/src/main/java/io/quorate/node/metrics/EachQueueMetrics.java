package io.quorate.node.metrics;

import io.quorate.node.metrics.RabbitMqMetrics.Row;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.system.PlainText;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * RabbitMQ's series for every queue that this node leads. The figures are read when a scrape asks
 * for them, so they cost nothing otherwise. The text for 100,000 queues would not fit into a small
 * heap: all scrapes share one table of numbers, and each makes its text while it is sent.
 * Thread-safe.
 */
final class EachQueueMetrics {

  private record Figures(long ready, long unacked, long consumers, long bytes) {}

  /** A gauge, with the families of {@code /metrics/detailed} that have it. */
  private record Column(Row row, ToLongFunction<Figures> value, Set<String> families) {}

  private static final Set<String> COARSE = Set.of("queue_coarse_metrics");
  private static final List<Column> COLUMNS =
      List.of(
          new Column(
              new Row("queue_messages_ready", "quorate_queue_ready"), Figures::ready, COARSE),
          new Column(
              new Row("queue_messages_unacked", "quorate_queue_unacked"), Figures::unacked, COARSE),
          new Column(
              new Row("queue_messages", "quorate_queue_ready + quorate_queue_unacked"),
              one -> one.ready() + one.unacked(),
              COARSE),
          new Column(
              new Row("queue_consumers", "quorate_queue_consumers"),
              Figures::consumers,
              Set.of("queue_consumer_count", "queue_metrics")),
          new Column(
              new Row("queue_messages_bytes", "quorate_queue_bytes"),
              Figures::bytes,
              Set.of("queue_metrics")));

  /** Queues in one request to a shard, and in one part of the text. */
  private static final int PART = 500;

  /**
   * Health checks wait behind a scrape, so a slow shard is reported with its last figures, until
   * its reading fails.
   */
  private static final long PATIENCE_MS = 1_000;

  private static final long REPLY_SECONDS = 10;

  /**
   * However many scrapes there are, they make the shards describe at most 20,000 queues a second.
   */
  private static final long PAUSE_NANOS_PER_QUEUE = 50_000;

  private final Broker broker;
  private final ClusterStatus status;

  /** By name, so that a queue that is declared anew during a scrape has one series. */
  private final Map<QueueDefinition, Figures> table =
      new ConcurrentSkipListMap<>(
          Comparator.comparing(QueueDefinition::vhost).thenComparing(QueueDefinition::name));

  /** The latest reading of each shard. */
  private final Map<Integer, CompletableFuture<Void>> readings = new HashMap<>();

  private long readNanos = System.nanoTime();

  EachQueueMetrics(Broker broker, ClusterStatus status) {
    this.broker = broker;
    this.status = status;
  }

  static Stream<Row> rows() {
    return COLUMNS.stream().map(Column::row);
  }

  /** The series of {@code /metrics/per-object}, in parts. */
  Iterator<String> perObject() {
    refresh();
    return new Text(RabbitMqMetrics.PREFIX, COLUMNS, List.of());
  }

  /**
   * The series of {@code /metrics/detailed}, in parts.
   *
   * @param families unknown ones are ignored, as in RabbitMQ
   * @param vhosts empty for all
   */
  Iterator<String> detailed(List<String> families, List<String> vhosts) {
    List<Column> chosen =
        COLUMNS.stream().filter(one -> !Collections.disjoint(one.families(), families)).toList();
    if (!chosen.isEmpty()) {
      refresh();
    }
    return new Text(RabbitMqMetrics.DETAILED, chosen, vhosts);
  }

  private synchronized void refresh() {
    if (System.nanoTime() - readNanos < table.size() * PAUSE_NANOS_PER_QUEUE) {
      return;
    }
    readNanos = System.nanoTime();
    Set<Integer> led = QueueMetrics.ledShards(broker, status);
    readings.values().removeIf(CompletableFuture::isDone);
    led.forEach(shard -> readings.computeIfAbsent(shard, idle -> readOrForget(shard)));
    CompletableFuture.allOf(readings.values().toArray(CompletableFuture<?>[]::new))
        .handle((done, failure) -> true)
        .completeOnTimeout(false, PATIENCE_MS, TimeUnit.MILLISECONDS)
        .join();
    table.keySet().removeIf(queue -> !isLed(queue, led));
  }

  private boolean isLed(QueueDefinition queue, Set<Integer> shards) {
    QueueDefinition latest = broker.catalog().queue(queue.vhost(), queue.name());
    return latest != null && shards.contains(latest.ref().shard());
  }

  private CompletableFuture<Void> readOrForget(int shard) {
    return read(shard, 0)
        .whenCompleteAsync(
            (done, failure) -> {
              if (failure != null) {
                table.keySet().removeIf(queue -> isLed(queue, Set.of(shard)));
              }
            });
  }

  /** Reads the queues of a shard that come after an id, one part at a time. */
  private CompletableFuture<Void> read(int shard, long after) {
    List<QueueDefinition> queues = broker.catalog().queuesOf(shard, after, PART);
    if (queues.isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    List<Long> ids = queues.stream().map(queue -> queue.ref().id()).toList();
    return broker
        .stats(shard, ids)
        .copy()
        .orTimeout(REPLY_SECONDS, TimeUnit.SECONDS)
        .thenComposeAsync(
            found -> {
              queues.forEach(queue -> keep(queue, found.get(queue.ref().id())));
              return read(shard, ids.get(ids.size() - 1));
            });
  }

  private void keep(QueueDefinition queue, @Nullable QueueStats stats) {
    if (stats != null && queue.has(QueueRole.Rule.IS_COUNTED)) {
      table.put(
          queue, new Figures(stats.ready(), stats.unacked(), stats.consumers(), stats.bytes()));
    }
  }

  private static String label(String name) {
    return PlainText.label(name).replace("\\", "\\\\").replace("\"", "\\\"");
  }

  /** Prometheus's text format, which wants the series of a metric together. */
  private final class Text implements Iterator<String> {
    private final String prefix;
    private final Iterator<Column> columns;
    private final List<String> vhosts;
    private Column column = COLUMNS.get(0);
    private Iterator<Map.Entry<QueueDefinition, Figures>> queues = Collections.emptyIterator();

    Text(String prefix, List<Column> columns, List<String> vhosts) {
      this.prefix = prefix;
      this.columns = columns.iterator();
      this.vhosts = vhosts;
    }

    @Override
    public boolean hasNext() {
      return queues.hasNext() || columns.hasNext();
    }

    @Override
    public String next() {
      if (!queues.hasNext()) {
        column = columns.next();
        queues = table.entrySet().iterator();
        return "# HELP %1$s %2$s\n# TYPE %1$s gauge\n"
            .formatted(prefix + column.row().name(), column.row().source());
      }
      StringBuilder text = new StringBuilder();
      for (int i = 0; i < PART && queues.hasNext(); i++) {
        Map.Entry<QueueDefinition, Figures> queue = queues.next();
        if (vhosts.isEmpty() || vhosts.contains(queue.getKey().vhost())) {
          text.append(prefix).append(column.row().name());
          text.append("{queue=\"").append(label(queue.getKey().name()));
          text.append("\",vhost=\"").append(label(queue.getKey().vhost()));
          text.append("\"} ")
              .append((double) column.value().applyAsLong(queue.getValue()))
              .append('\n');
        }
      }
      return text.toString();
    }
  }
}
