package io.quorate.bridge.federation;

import io.quorate.bridge.Context;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.stats.QueueDetails;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Which federated queues want messages from upstream: those that are empty while a consumer could
 * receive more. The links of other brokers consume with a priority below 0 and do not count, or
 * messages would go round in circles. For the bridges' thread.
 */
final class Demand {

  /** Queues in one request for figures. */
  private static final int PART = 500;

  /** The demand of a queue, for one of its links. */
  final class Watch {
    private final QueueRef queue;
    private boolean isWanted;
    private boolean isAsking;

    private Watch(QueueRef queue) {
      this.queue = queue;
    }

    boolean isWanted() {
      return isWanted;
    }

    /** Looks before the next tick. */
    void refresh(Context context) {
      if (!isAsking) {
        ask(context, queue.shard(), List.of(this));
      }
    }

    void close() {
      watches.getOrDefault(queue.shard(), new HashSet<>()).remove(this);
    }
  }

  private final Map<Integer, Set<Watch>> watches = new HashMap<>();

  Watch watch(QueueRef queue) {
    Watch watch = new Watch(queue);
    watches.computeIfAbsent(queue.shard(), shard -> new HashSet<>()).add(watch);
    return watch;
  }

  void refresh(Context context) {
    watches.forEach(
        (shard, all) -> {
          List<Watch> due = all.stream().filter(watch -> !watch.isAsking).toList();
          for (int from = 0; from < due.size(); from += PART) {
            ask(context, shard, due.subList(from, Math.min(due.size(), from + PART)));
          }
        });
  }

  private static void ask(Context context, int shard, List<Watch> some) {
    some.forEach(watch -> watch.isAsking = true);
    List<Long> ids = some.stream().map(watch -> watch.queue.id()).distinct().toList();
    context.then(
        context.broker().stats(shard, ids),
        figures -> note(some, figures),
        withoutLeader -> note(some, Map.of()));
  }

  private static void note(List<Watch> some, Map<Long, QueueStats> figures) {
    for (Watch watch : some) {
      watch.isAsking = false;
      watch.isWanted = hasRoom(figures.get(watch.queue.id()));
    }
  }

  private static boolean hasRoom(@Nullable QueueStats stats) {
    QueueDetails details = stats == null ? null : stats.details();
    return stats != null && details != null && stats.ready() == 0 && details.freeCredit() > 0;
  }
}
