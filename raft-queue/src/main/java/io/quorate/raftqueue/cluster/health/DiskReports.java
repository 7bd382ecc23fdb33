package io.quorate.raftqueue.cluster.health;

import io.quorate.link.v1.DiskReport;
import io.quorate.link.v1.Ping;
import io.quorate.raftqueue.api.admin.DiskForecast;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The latest forecast for the disk of each node. Pings carry them. Thread-safe. */
public final class DiskReports implements Problem.Source {
  private static final Logger LOG = LoggerFactory.getLogger(DiskReports.class);
  private static final long LOG_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(10);

  /** A disk that hangs stops the measurements, and their last result must not stay for ever. */
  private static final long OWN_LIFE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private record Entry(DiskReport report, long expiryNanos) {}

  private final int self;
  private final Catalog catalog;
  private final Map<Integer, Entry> entries = new ConcurrentSkipListMap<>();
  private volatile long nextLogNanos = System.nanoTime();

  public DiskReports(int self, Catalog catalog) {
    this.self = self;
    this.catalog = catalog;
  }

  void setOwn(DiskReport report) {
    entries.put(self, new Entry(report, System.nanoTime() + OWN_LIFE_NANOS));
    // The log is what remains of an incident. The alarm has a line of its own.
    if (report.getSecondsUntilFull() > 0 && System.nanoTime() - nextLogNanos >= 0) {
      nextLogNanos = System.nanoTime() + LOG_INTERVAL_NANOS;
      DiskForecast forecast = toForecast(self, report, findQueues(report));
      LOG.warn(
          "{}{}", Objects.requireNonNull(forecast.warning()).text(), forecast.describeQueues());
    }
  }

  public void report(Ping.Builder ping) {
    DiskReport own = findReport(self);
    if (own != null) {
      ping.setDisk(own);
    }
  }

  public void read(int node, Ping ping) {
    if (ping.hasDisk()) {
      entries.put(node, new Entry(ping.getDisk(), System.nanoTime() + Problems.REPORT_LIFE_NANOS));
    }
  }

  /** The forecasts in the order of their nodes, without the queues that were deleted since. */
  public List<DiskForecast> all() {
    List<DiskForecast> all = new ArrayList<>();
    for (int node : entries.keySet()) {
      DiskReport report = findReport(node);
      if (report != null) {
        all.add(toForecast(node, report, findQueues(report)));
      }
    }
    return all;
  }

  @Override
  public List<Problem> problems() {
    DiskReport own = findReport(self);
    Problem warning = own == null ? null : toForecast(self, own, List.of()).warning();
    return warning == null ? List.of() : List.of(warning);
  }

  private @Nullable DiskReport findReport(int node) {
    Entry entry = entries.get(node);
    return entry == null || System.nanoTime() - entry.expiryNanos() > 0 ? null : entry.report();
  }

  private List<DiskForecast.Queue> findQueues(DiskReport report) {
    List<DiskForecast.Queue> queues = new ArrayList<>();
    for (DiskReport.Queue queue : report.getQueuesList()) {
      QueueDefinition definition = catalog.queue(queue.getId());
      if (definition != null) {
        queues.add(new DiskForecast.Queue(definition, queue.getBytes(), queue.getBytesPerSecond()));
      }
    }
    return queues;
  }

  private static DiskForecast toForecast(
      int node, DiskReport report, List<DiskForecast.Queue> queues) {
    return new DiskForecast(
        node,
        report.hasSecondsUntilFull() ? report.getSecondsUntilFull() : null,
        report.getRoomBytes(),
        report.getQueueBytes(),
        report.getLogBytes(),
        report.getOtherBytes(),
        report.getQueueBytesPerSecond(),
        report.getOtherBytesPerSecond(),
        queues);
  }
}
