package io.quorate.raftqueue.cluster.broker;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.api.QueueStats;
import io.quorate.raftqueue.api.RefusedException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** A shard leaves queues that have moved out of its statistics. A request for one follows it. */
final class MovedStatistics {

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
                            .exceptionallyCompose(MovedStatistics::unlessDeleted))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> all);
  }

  private static CompletableFuture<Void> unlessDeleted(Throwable failure) {
    return RefusedException.is(failure, RefusedException.Reason.NOT_FOUND)
        ? CompletableFuture.completedFuture(null)
        : CompletableFuture.failedFuture(failure);
  }
}
