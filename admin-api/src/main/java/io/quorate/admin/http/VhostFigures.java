package io.quorate.admin.http;

import io.quorate.admin.service.QueueStatsCollector;
import io.quorate.admin.service.Rate;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.Traffic;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.stats.MessageCounts;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The messages in the queues of a virtual host, and what its clients have done with messages. */
record VhostFigures(
    long messages,
    Rate messagesDetails,
    long messagesReady,
    Rate messagesReadyDetails,
    long messagesUnacknowledged,
    Rate messagesUnacknowledgedDetails,
    Map<String, Object> messageStats) {

  private record Lengths(
      QueueStats.Traffic all, QueueStats.Traffic ready, QueueStats.Traffic unacked) {
    static final Lengths NONE =
        new Lengths(QueueStats.Traffic.NONE, QueueStats.Traffic.NONE, QueueStats.Traffic.NONE);

    static Lengths of(QueueStats stats) {
      return new Lengths(
          new QueueStats.Traffic(stats.messages(), stats.messagesPerSecond()),
          new QueueStats.Traffic(stats.ready(), stats.readyPerSecond()),
          new QueueStats.Traffic(stats.unacked(), stats.unackedPerSecond()));
    }

    Lengths plus(Lengths other) {
      return new Lengths(all.plus(other.all), ready.plus(other.ready), unacked.plus(other.unacked));
    }
  }

  /** Queues whose statistics are in memory at one time. */
  private static final int PART = 10_000;

  /** By name, for the virtual hosts that a call is about; null if it wants no figures. */
  static CompletableFuture<Function<String, @Nullable VhostFigures>> collect(Call call) {
    if (!call.wants("message")) {
      return CompletableFuture.completedFuture(name -> null);
    }
    Services services = call.services();
    List<QueueDefinition> queues =
        call.catalog().countedQueues().stream()
            .filter(queue -> call.isAbout(queue.vhost()))
            .toList();
    Map<String, Lengths> lengths = new HashMap<>();
    CompletableFuture<?> last = CompletableFuture.completedFuture(null);
    for (int from = 0; from < queues.size(); from += PART) {
      List<QueueDefinition> part = queues.subList(from, Math.min(queues.size(), from + PART));
      last =
          last.thenCompose(before -> services.stats().of(part, call.statsMs()))
              .thenAcceptAsync(found -> add(found, lengths), services.executor());
    }
    return last.thenCombine(
        Traffic.ofVhosts(services.reports(), call.gathering()),
        (done, traffic) -> name -> of(lengths.getOrDefault(name, Lengths.NONE), traffic.of(name)));
  }

  private static void add(List<QueueStatsCollector.Figures> queues, Map<String, Lengths> lengths) {
    for (QueueStatsCollector.Figures one : queues) {
      if (one.stats() != null) {
        lengths.merge(one.queue().vhost(), Lengths.of(one.stats()), Lengths::plus);
      }
    }
  }

  private static VhostFigures of(Lengths lengths, Map<String, QueueStats.Traffic> counted) {
    Map<String, QueueStats.Traffic> traffic = new HashMap<>(counted);
    MessageCounts.OF_VHOSTS.forEach(
        event -> traffic.putIfAbsent(event.label(), QueueStats.Traffic.NONE));
    return new VhostFigures(
        lengths.all().total(),
        Rate.of(lengths.all().perSecond()),
        lengths.ready().total(),
        Rate.of(lengths.ready().perSecond()),
        lengths.unacked().total(),
        Rate.of(lengths.unacked().perSecond()),
        Traffic.describe(Traffic.withDeliverGet(traffic, QueueStats.Traffic::plus)));
  }
}
