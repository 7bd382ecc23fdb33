package io.quorate.node.metrics;

import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.Set;

/** The metrics for readers without a login, who must not learn the names that users have chosen. */
final class NamelessMetrics {

  /**
   * The values of these labels are numbers, or words of Quorate or the JVM. A metric with any other
   * label, also a new one, needs a login.
   */
  private static final Set<String> HARMLESS =
      Set.of(
          "action",
          "area",
          "cause",
          "content",
          "direction",
          "error",
          "gc",
          "id",
          "java",
          "kind",
          "node",
          "outcome",
          "protocol",
          "reason",
          "role",
          "shard",
          "source",
          "state",
          "status",
          "version");

  private NamelessMetrics() {}

  static MetricSnapshots of(MetricSnapshots all) {
    return new MetricSnapshots(all.stream().filter(NamelessMetrics::isHarmless).toList());
  }

  private static boolean isHarmless(MetricSnapshot metric) {
    return metric.getDataPoints().stream()
        .flatMap(point -> point.getLabels().stream())
        .allMatch(label -> HARMLESS.contains(label.getName()));
  }
}
