package io.quorate.node.metrics;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.DiskForecast;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;

/** The metrics of the forecast for this node's disk. */
public final class DiskMetrics {

  private record Figure(MultiGauge gauge, Function<DiskForecast, Stream<MultiGauge.Row<?>>> rows) {}

  private final ClusterStatus status;
  private final List<Figure> figures;

  /**
   * @param maxQueues how many queues may have metrics of their own
   */
  public DiskMetrics(ClusterStatus status, MeterRegistry registry, int maxQueues) {
    this.status = status;
    this.figures =
        List.of(
            new Figure(
                gauge(registry, "full.seconds", "Time until the disk alarm, while the node warns"),
                disk -> Stream.of(MultiGauge.Row.of(Tags.empty(), secondsUntilFull(disk)))),
            new Figure(
                gauge(registry, "used.bytes", "Used disk space, by content"),
                disk ->
                    Stream.of(
                        row("queues", disk.queueBytes()),
                        row("logs", disk.logBytes()),
                        row("other", disk.otherBytes()))),
            new Figure(
                gauge(registry, "growth.bytes.per.second", "Lasting growth of the used disk space"),
                disk ->
                    Stream.of(
                        row("queues", disk.queueBytesPerSecond()),
                        row("other", disk.otherBytesPerSecond()))),
            new Figure(
                gauge(registry, "queue.bytes", "Sizes of the queues that fill the disk"),
                disk -> disk.queues().stream().limit(maxQueues).map(DiskMetrics::row)));
  }

  /** Reads the current values. It is called before each scrape, one at a time. */
  public void refresh() {
    List<DiskForecast> own =
        status.disks().stream().filter(disk -> disk.node() == status.nodeId()).toList();
    for (Figure figure : figures) {
      figure.gauge().register(own.stream().flatMap(figure.rows()).toList(), true);
    }
  }

  private static double secondsUntilFull(DiskForecast disk) {
    Long seconds = disk.secondsUntilFull();
    return seconds == null ? Double.POSITIVE_INFINITY : seconds;
  }

  private static MultiGauge gauge(MeterRegistry registry, String name, String description) {
    return MultiGauge.builder("quorate.disk." + name).description(description).register(registry);
  }

  private static MultiGauge.Row<?> row(String content, long value) {
    return MultiGauge.Row.of(Tags.of("content", content), value);
  }

  private static MultiGauge.Row<?> row(DiskForecast.Queue queue) {
    return MultiGauge.Row.of(QueueMetrics.tags(queue.definition()), queue.bytes());
  }
}
