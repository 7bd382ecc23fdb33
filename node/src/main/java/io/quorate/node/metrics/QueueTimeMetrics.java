package io.quorate.node.metrics;

import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.stats.QueueAges;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The histogram of the time in a queue. Micrometer has none for counts that others have made. */
final class QueueTimeMetrics implements Collector {
  private static final List<Double> BOUNDS =
      Stream.concat(
              QueueAges.BOUNDS_MS.stream().map(ms -> ms / 1000.0),
              Stream.of(Double.POSITIVE_INFINITY))
          .toList();

  private volatile List<Map.Entry<QueueDefinition, QueueStats>> queues = List.of();

  void report(List<Map.Entry<QueueDefinition, QueueStats>> reported) {
    queues = List.copyOf(reported);
  }

  @Override
  public MetricSnapshot collect() {
    HistogramSnapshot.Builder histogram =
        HistogramSnapshot.builder()
            .name("quorate_queue_time_seconds")
            .help("Time from the arrival of a message until its ack");
    for (Map.Entry<QueueDefinition, QueueStats> queue : queues) {
      QueueAges ages = queue.getValue().ages();
      if (ages.counts().size() == BOUNDS.size()) {
        histogram.dataPoint(
            HistogramDataPointSnapshot.builder()
                .labels(Labels.of("vhost", queue.getKey().vhost(), "queue", queue.getKey().name()))
                .classicHistogramBuckets(ClassicHistogramBuckets.of(BOUNDS, ages.counts()))
                .sum(ages.sumMs() / 1000.0)
                .build());
      }
    }
    return histogram.build();
  }
}
