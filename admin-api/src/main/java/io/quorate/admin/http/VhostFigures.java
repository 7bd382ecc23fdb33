package io.quorate.admin.http;

import io.quorate.admin.Json;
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
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The messages in the queues of a virtual host, and what its clients have done with messages.
 *
 * @param lengths null if the leader of one of its queues does not reply
 */
record VhostFigures(@Json.Inline @Nullable Lengths lengths, Map<String, Object> messageStats) {

  record Lengths(
      long messages,
      Rate messagesDetails,
      long messagesReady,
      Rate messagesReadyDetails,
      long messagesUnacknowledged,
      Rate messagesUnacknowledgedDetails) {

    static Lengths of(QueueTotals totals) {
      return new Lengths(
          totals.all().total(),
          Rate.of(totals.all().perSecond()),
          totals.ready().total(),
          Rate.of(totals.ready().perSecond()),
          totals.unacked().total(),
          Rate.of(totals.unacked().perSecond()));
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
    Map<String, Optional<QueueTotals>> lengths = new HashMap<>();
    CompletableFuture<?> last = CompletableFuture.completedFuture(null);
    for (int from = 0; from < queues.size(); from += PART) {
      List<QueueDefinition> part = queues.subList(from, Math.min(queues.size(), from + PART));
      last =
          last.thenCompose(before -> services.stats().of(part, call.gathering()))
              .thenAcceptAsync(found -> add(found, lengths), services.executor());
    }
    return last.thenCombine(
        Traffic.ofVhosts(services.reports(), call.gathering()),
        (done, traffic) ->
            name -> of(lengths.getOrDefault(name, QueueTotals.OF_NO_QUEUE), traffic.of(name)));
  }

  private static void add(
      List<QueueStatsCollector.Figures> queues, Map<String, Optional<QueueTotals>> lengths) {
    for (QueueStatsCollector.Figures one : queues) {
      lengths.merge(one.queue().vhost(), QueueTotals.of(one), QueueTotals::sum);
    }
  }

  private static VhostFigures of(
      Optional<QueueTotals> totals, Map<String, QueueStats.Traffic> counted) {
    Map<String, QueueStats.Traffic> traffic = new HashMap<>(counted);
    MessageCounts.OF_VHOSTS.forEach(
        event -> traffic.putIfAbsent(event.label(), QueueStats.Traffic.NONE));
    return new VhostFigures(
        totals.map(Lengths::of).orElse(null),
        Traffic.describe(Traffic.withDeliverGet(traffic, QueueStats.Traffic::plus)));
  }
}
