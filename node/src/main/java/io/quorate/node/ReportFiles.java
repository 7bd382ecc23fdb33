package io.quorate.node;

import io.quorate.admin.service.settings.LocalSettings;
import io.quorate.node.lifecycle.RecentLog;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.system.PlainText;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a node adds to {@code quorate report}. Thread-safe. */
final class ReportFiles implements Supplier<CompletableFuture<Map<String, String>>> {

  /** The metrics can wait for a stuck thread, and then the other files matter most. */
  private static final long METRICS_SECONDS = 3;

  private final LocalSettings settings;
  private final Supplier<String> metrics;
  private CompletableFuture<String> scrape = CompletableFuture.completedFuture("");

  ReportFiles(LocalSettings settings, Supplier<String> metrics) {
    this.settings = settings;
    this.metrics = metrics;
  }

  @Override
  public synchronized CompletableFuture<Map<String, String>> get() {
    String threads = threads();
    if (scrape.isDone()) {
      scrape =
          CompletableFuture.supplyAsync(
              metrics, task -> DaemonThreads.named("quorate-report").newThread(task).start());
    }
    return scrape
        .copy()
        .orTimeout(METRICS_SECONDS, TimeUnit.SECONDS)
        .exceptionally(failure -> "# the metrics are missing: " + failure + "\n")
        .thenApply(
            scraped ->
                Map.of(
                    "versions.txt",
                    versions(),
                    "settings.txt",
                    describeSettings(),
                    "metrics.txt",
                    scraped,
                    "log.txt",
                    RecentLog.text(),
                    "threads.txt",
                    threads));
  }

  private String describeSettings() {
    return settings.all().stream()
        .filter(one -> !one.origin().equals(LocalSettings.DEFAULT))
        .map(one -> "%s = %s (%s)\n".formatted(one.name(), one.value(), one.origin()))
        .collect(Collectors.joining());
  }

  /** The options of the JVM are left out, because they can have the password of a key store. */
  private static String versions() {
    return String.join(
        "\n",
        "Quorate: " + Release.THIS.version(),
        "Java: " + Runtime.version() + " " + System.getProperty("java.vendor"),
        "System: "
            + Stream.of("os.name", "os.version", "os.arch")
                .map(System::getProperty)
                .collect(Collectors.joining(" ")),
        "Processors: " + Runtime.getRuntime().availableProcessors(),
        "Heap: " + (Runtime.getRuntime().maxMemory() >> 20) + " MiB",
        "Started: " + Instant.ofEpochMilli(ManagementFactory.getRuntimeMXBean().getStartTime()),
        "Now: " + Instant.now() + "\n");
  }

  /** {@link ThreadInfo#toString} would end each stack after eight frames. */
  private static String threads() {
    StringBuilder text = new StringBuilder();
    for (ThreadInfo thread : ManagementFactory.getThreadMXBean().dumpAllThreads(false, false)) {
      text.append(PlainText.json(thread.getThreadName()))
          .append(' ')
          .append(thread.getThreadState());
      if (thread.getLockName() != null) {
        text.append(" on ").append(thread.getLockName());
      }
      if (thread.getLockOwnerName() != null) {
        text.append(" owned by ").append(PlainText.json(thread.getLockOwnerName()));
      }
      for (StackTraceElement frame : thread.getStackTrace()) {
        text.append("\n\tat ").append(frame);
      }
      text.append("\n\n");
    }
    return text.toString();
  }
}
