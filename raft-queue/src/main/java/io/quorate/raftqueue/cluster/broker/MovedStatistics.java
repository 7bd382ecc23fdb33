package io.quorate.raftqueue.cluster.broker;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** A shard leaves queues that have moved out of its statistics. A request for one follows it. */
final class MovedStatistics {

  /** A queue between two shards may not answer for long, and the others must not wait for it. */
  private static final long TIMEOUT_MS = 500;

  private MovedStatistics() {}

  static CompletableFuture<Map<Long, QueueStats>> addTo(
      Map<Long, QueueStats> found, int shard, List<Long> asked, Broker broker) {
    if (found.size() == asked.size()) {
      return CompletableFuture.completedFuture(found);
    }
    Map<Long, QueueStats> all = new ConcurrentHashMap<>(found);
    return CompletableFuture.allOf(
            asked.stream()
                .filter(id -> !found.containsKey(id) && broker.catalog().queue(id) != null)
                .map(
                    id ->
                        broker
                            .stats(new QueueRef(id, shard))
                            .thenAccept(stats -> all.put(id, stats))
                            .orTimeout(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                            .exceptionally(deletedOrLate -> null))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> Map.copyOf(all));
  }
}
