package io.quorate.admin.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class QueueStatsCollectorTest {

  private static QueueDefinition queue(long id) {
    QueueRef ref = new QueueRef(id, QueueRef.localShard(1));
    return new QueueDefinition(ref, "/", "q" + id, false, false, false, null, Map.of());
  }

  private static <T> T answering(Class<T> type, Object answer) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> answer));
  }

  @Test
  void theThreadOfTheReplyDoesNotDoTheWorkOfTheCaller() {
    CompletableFuture<Map<Long, QueueStats>> reply = new CompletableFuture<>();
    Queue<Runnable> tasks = new ArrayDeque<>();
    GroupViews groups = new GroupViews(answering(ClusterStatus.class, List.of()), tasks::add);
    QueueStatsCollector collector =
        new QueueStatsCollector(groups, answering(Broker.class, reply), tasks::add);
    CompletableFuture<Integer> described =
        collector.of(List.of(queue(1), queue(2)), new Gathering(60_000)).thenApply(List::size);

    reply.complete(Map.of(1L, QueueStats.EMPTY, 2L, QueueStats.EMPTY));

    assertThat(described).isNotDone();
    tasks.remove().run();
    assertThat(described).isCompletedWithValue(2);
  }
}
