package io.quorate.node.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.problems.QueueProblem;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The problems of queues: for each queue, and as sums by kind, from which the alerts fire if their
 * scraper has no login. For the thread of {@link QueueMetrics}.
 */
final class QueueProblemMetrics {

  private final MultiGauge each;
  private final MultiGauge queues;
  private final MultiGauge ready;

  QueueProblemMetrics(MeterRegistry registry) {
    each = gauge(registry, "queue.problem", "1 while the queue has a problem of this kind");
    queues = gauge(registry, "troubled.queues", "Queues that have a problem of this kind");
    ready = gauge(registry, "troubled.queues.ready", "Ready messages in these queues");
  }

  private static MultiGauge gauge(MeterRegistry registry, String name, String description) {
    return MultiGauge.builder("quorate." + name).description(description).register(registry);
  }

  /**
   * @param stats has each of the troubled queues
   */
  void fill(
      Map<QueueDefinition, List<QueueProblem>> troubled, Map<QueueDefinition, QueueStats> stats) {
    List<MultiGauge.Row<?>> eachRows = new ArrayList<>();
    List<MultiGauge.Row<?>> queueRows = new ArrayList<>();
    List<MultiGauge.Row<?>> readyRows = new ArrayList<>();
    for (QueueProblem.Kind kind : QueueProblem.Kind.values()) {
      Tags label = Tags.of("kind", kind.label());
      List<QueueDefinition> having =
          troubled.entrySet().stream()
              .filter(queue -> queue.getValue().stream().anyMatch(one -> one.kind() == kind))
              .map(Map.Entry::getKey)
              .toList();
      long messages = 0;
      for (QueueDefinition queue : having) {
        eachRows.add(MultiGauge.Row.of(QueueMetrics.tags(queue).and(label), 1));
        messages += stats.getOrDefault(queue, QueueStats.EMPTY).ready();
      }
      queueRows.add(MultiGauge.Row.of(label, having.size()));
      readyRows.add(MultiGauge.Row.of(label, messages));
    }
    each.register(eachRows, true);
    queues.register(queueRows, true);
    ready.register(readyRows, true);
  }
}
