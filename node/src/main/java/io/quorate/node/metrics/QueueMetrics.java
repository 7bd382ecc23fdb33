package io.quorate.node.metrics;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.problems.QueueProblem;
import io.quorate.raftqueue.api.problems.QueueProblems;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.system.PlainText;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Metrics of the longest queues, and of all queues together. A node reports the queues of the
 * shards that it leads, and its unreplicated queues: the sum over all nodes counts each queue once.
 *
 * <p>Each round queries a bounded number of queues: the reported ones, and a window of the others
 * that moves with each round. The longest of them are reported.
 */
public final class QueueMetrics implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(QueueMetrics.class);

  /** Queues that a round queries beyond the reported ones. */
  private static final int WINDOW = 500;

  private static final Comparator<Map.Entry<QueueDefinition, QueueStats>> LONGEST_FIRST =
      Comparator.<Map.Entry<QueueDefinition, QueueStats>>comparingLong(
              entry -> -entry.getValue().messages())
          .thenComparingLong(entry -> entry.getKey().ref().id());

  /**
   * A gauge with a row for each reported queue.
   *
   * @param isRare whether a queue has no row while its value is 0, as most queues have
   */
  private record Figure(MultiGauge gauge, boolean isRare, ToDoubleFunction<QueueStats> value) {}

  private final Broker broker;
  private final ClusterStatus status;
  private final MeterRegistry registry;
  private final int limit;
  private final List<Figure> figures = new ArrayList<>();
  private final MultiGauge dropped;
  private final QueueProblemMetrics problems;
  private final StreamMetrics streams;
  private final QuotaMetrics quotas;
  private final QueueTimeMetrics times = new QueueTimeMetrics();

  /** By the name of the reason. */
  private final Map<String, ToDoubleFunction<QueueStats>> reasons =
      Map.of(
          "expired", stats -> stats.dropped().expired(),
          "length", stats -> stats.dropped().overLength(),
          "delivery-limit", stats -> stats.dropped().overDeliveryLimit(),
          "replaced", stats -> stats.dropped().replaced(),
          "refused", stats -> stats.dropped().refused());

  /** Null if one of the shards has failed to reply. */
  private volatile @Nullable QueueStats totals = QueueStats.EMPTY;

  private volatile int queues;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("queue-metrics"));

  /** Used by the timer's thread only. */
  private Map<Long, QueueDefinition> reported = Map.of();

  /** By shard, the id after which the next window begins. */
  private final Map<Integer, Long> windows = new HashMap<>();

  /** Results of the current round; added by other threads. */
  private Map<QueueDefinition, QueueStats> results = new ConcurrentHashMap<>();

  /**
   * Starts the rounds.
   *
   * @param limit maximum reported queues; 0 reports none
   * @param interval pause between two rounds
   */
  public QueueMetrics(
      Broker broker,
      ClusterStatus status,
      PrometheusMeterRegistry registry,
      int limit,
      Duration interval) {
    this.broker = broker;
    this.status = status;
    this.registry = registry;
    this.limit = limit;
    this.streams = new StreamMetrics(broker, registry, limit);
    this.quotas = new QuotaMetrics(broker, status, registry);
    add("ready", "Messages that wait for a consumer", false, QueueStats::ready);
    add("unacked", "Messages that are delivered, not yet acknowledged", false, QueueStats::unacked);
    add("consumers", "Consumers", false, QueueStats::consumers);
    add("bytes", "Bytes of all messages", false, QueueStats::bytes);
    add(
        "dead.lettered",
        "Messages that became dead letters of the queue",
        true,
        stats -> stats.dropped().deadLettered());
    add("delayed", "Messages whose delay has not passed", true, QueueStats::delayed);
    add(
        "dead.letters",
        "Dead letters on their way to the queues of their exchange",
        true,
        QueueStats::deadLetters);
    add("paused", "1 while the queue is paused", true, stats -> stats.isPaused() ? 1 : 0);
    add(
        "oldest.seconds",
        "Age of the oldest message",
        false,
        stats -> stats.ages().oldestMs() / 1000.0);
    registry.getPrometheusRegistry().register(times);
    dropped = gauge("dropped", "Messages that the queue has removed or refused, by reason");
    problems = new QueueProblemMetrics(registry);
    Gauge.builder("quorate.queues", this, m -> m.queues)
        .description("Queues that this node leads")
        .register(registry);
    total("messages.ready", "Ready messages in these queues", QueueStats::ready);
    total("messages.unacked", "Unacknowledged messages in these queues", QueueStats::unacked);
    total("queues.consumers", "Their consumers", QueueStats::consumers);
    timer.scheduleWithFixedDelay(this::safeRound, 0, interval.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Prometheus takes NaN for unknown, also in a sum over the nodes. */
  private void total(String name, String description, ToDoubleFunction<QueueStats> figure) {
    ToDoubleFunction<QueueMetrics> value =
        metrics -> {
          QueueStats known = metrics.totals;
          return known == null ? Double.NaN : figure.applyAsDouble(known);
        };
    Gauge.builder("quorate." + name, this, value).description(description).register(registry);
  }

  private void add(
      String name, String description, boolean isRare, ToDoubleFunction<QueueStats> value) {
    figures.add(new Figure(gauge(name, description), isRare, value));
  }

  private MultiGauge gauge(String name, String description) {
    return MultiGauge.builder("quorate.queue." + name).description(description).register(registry);
  }

  private void safeRound() {
    try {
      round();
    } catch (RuntimeException e) {
      LOG.warn("failed to read the metrics of queues: {}", e.toString());
    }
  }

  /** Reports the results of the last round and starts the next queries. */
  private void round() {
    Set<Integer> led = ledShards(broker, status);
    readTotals(led);
    queues = broker.catalog().countQueues(led::contains);
    List<Map.Entry<QueueDefinition, QueueStats>> longest = new ArrayList<>(longest(true));
    streams.round(longest.stream().map(Map.Entry::getKey).toList());
    longest.addAll(longest(false));
    Map<QueueDefinition, List<QueueProblem>> troubled = findTroubled();
    // A concurrent scrape would have duplicate rows: see NodeMetrics.page.
    synchronized (registry) {
      figures.forEach(figure -> fill(figure, longest));
      fillDropped(longest);
      problems.fill(troubled, results);
      quotas.fill();
      times.report(longest);
    }
    reported = new HashMap<>();
    longest.forEach(entry -> reported.put(entry.getKey().ref().id(), entry.getKey()));

    troubled.keySet().forEach(queue -> reported.put(queue.ref().id(), queue));
    Map<QueueDefinition, QueueStats> next = new ConcurrentHashMap<>();
    results = next;
    for (QueueDefinition queue : candidates(led)) {
      broker
          .stats(queue.ref())
          .whenComplete(
              (stats, failure) -> {
                if (failure == null) {
                  next.put(queue, stats);
                }
              });
    }
  }

  /** Streams have places of their own: they keep their messages, so they would take all. */
  private List<Map.Entry<QueueDefinition, QueueStats>> longest(boolean ofStreams) {
    return results.entrySet().stream()
        .filter(entry -> entry.getKey().isStream() == ofStreams)
        .sorted(LONGEST_FIRST)
        .limit(limit)
        .toList();
  }

  /** These have places of their own too, because a queue that drops its messages is short. */
  private Map<QueueDefinition, List<QueueProblem>> findTroubled() {
    QueueProblems rules = new QueueProblems(broker.catalog(), broker.trash());
    return results.entrySet().stream()
        .sorted(LONGEST_FIRST)
        .map(entry -> Map.entry(entry.getKey(), rules.of(entry.getKey(), entry.getValue(), "")))
        .filter(entry -> !entry.getValue().isEmpty())
        .limit(limit)
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  /** With the shard of this node's unreplicated queues. */
  static Set<Integer> ledShards(Broker broker, ClusterStatus status) {
    Set<Integer> led =
        status.groups().stream()
            .filter(group -> group.id() >= 0 && group.role().equals("LEADER"))
            .map(ClusterStatus.Group::id)
            .collect(Collectors.toCollection(HashSet::new));
    led.add(broker.localShard());
    return led;
  }

  /** Asks each shard once, however many queues it has. */
  private void readTotals(Set<Integer> shards) {
    List<CompletableFuture<QueueStats>> replies = shards.stream().map(broker::totals).toList();
    CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
        .whenComplete(
            (done, failure) ->
                totals =
                    failure != null
                        ? null
                        : QueueStats.totals(
                            replies.stream().map(CompletableFuture::join).toList()));
  }

  private List<QueueDefinition> candidates(Set<Integer> led) {
    if (limit == 0) {
      return List.of();
    }
    Map<Long, QueueDefinition> chosen = new LinkedHashMap<>();
    for (long id : reported.keySet()) {
      QueueDefinition queue = broker.catalog().queue(id);
      if (queue != null && led.contains(queue.ref().shard())) {
        chosen.put(id, queue);
      }
    }
    windows.keySet().retainAll(led);
    long all = Math.max(1, queues);
    for (int shard : led) { // each has its share, so all queues have their turn equally often
      long own = broker.catalog().countQueues(one -> one == shard);
      int size = (int) Math.min(own, (own * WINDOW + all - 1) / all);
      window(shard, size).forEach(queue -> chosen.put(queue.ref().id(), queue));
    }
    return new ArrayList<>(chosen.values());
  }

  /** The next queues of a shard, without claims; after its last come its first. */
  private List<QueueDefinition> window(int shard, int size) {
    List<QueueDefinition> found = new ArrayList<>();
    long after = windows.getOrDefault(shard, 0L);
    for (int ends = 0; found.size() < size && ends < 2; ) {
      List<QueueDefinition> next = broker.catalog().queuesOf(shard, after, size - found.size());
      next.stream().filter(queue -> queue.has(QueueRole.Rule.IS_COUNTED)).forEach(found::add);
      after = next.isEmpty() ? 0 : next.get(next.size() - 1).ref().id();
      ends += next.isEmpty() ? 1 : 0;
    }
    windows.put(shard, after);
    return found;
  }

  /** Only what has happened: most queues keep all messages. */
  private void fillDropped(List<Map.Entry<QueueDefinition, QueueStats>> queues) {
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    for (Map.Entry<QueueDefinition, QueueStats> entry : queues) {
      Tags tags = tags(entry.getKey());
      reasons.forEach(
          (reason, count) -> {
            double value = count.applyAsDouble(entry.getValue());
            if (value > 0) {
              rows.add(MultiGauge.Row.of(tags.and("reason", reason), value));
            }
          });
    }
    dropped.register(rows, true);
  }

  private static void fill(Figure figure, List<Map.Entry<QueueDefinition, QueueStats>> queues) {
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    for (Map.Entry<QueueDefinition, QueueStats> entry : queues) {
      double value = figure.value().applyAsDouble(entry.getValue());
      if (value > 0 || !figure.isRare()) {
        rows.add(MultiGauge.Row.of(tags(entry.getKey()), value));
      }
    }
    figure.gauge().register(rows, true);
  }

  static Tags tags(QueueDefinition queue) {
    return Tags.of("vhost", PlainText.label(queue.vhost()), "queue", PlainText.label(queue.name()));
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
