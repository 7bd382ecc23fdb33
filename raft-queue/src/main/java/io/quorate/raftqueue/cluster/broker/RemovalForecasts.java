package io.quorate.raftqueue.cluster.broker;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.link.v1.RemovalCount;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.api.stats.RemovalForecast;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.operation.LimitCodec;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * One run of {@code Broker.forecastRemovals}. A leader counts a little for each request and keeps
 * nothing, so each shard is asked again with its last reply until all its queues are counted.
 */
final class RemovalForecasts {

  private static final int QUEUES_PER_REQUEST = 128;

  private final Map<Integer, ShardClient> clients;
  private final long replyMs;
  private final long endNanos;
  private final Map<Long, RemovalForecast> found = new ConcurrentHashMap<>();

  RemovalForecasts(Map<Integer, ShardClient> clients, long replyMs, long totalMs) {
    this.clients = clients;
    this.replyMs = replyMs;
    this.endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(totalMs);
  }

  CompletableFuture<Map<Long, RemovalForecast>> run(Map<QueueRef, QueueSettings> settings) {
    Map<Integer, Deque<RemovalCount>> byShard = new HashMap<>();
    settings.forEach(
        (queue, next) ->
            byShard
                .computeIfAbsent(queue.shard(), shard -> new ArrayDeque<>())
                .add(begin(queue, next)));
    return CompletableFuture.allOf(
            byShard.entrySet().stream()
                .map(one -> count(one.getKey(), one.getValue()))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> found);
  }

  private static RemovalCount begin(QueueRef queue, QueueSettings settings) {
    return RemovalCount.newBuilder()
        .setQueueId(queue.id())
        .setLimits(LimitCodec.encode(DropLimits.of(settings)))
        .setDeliveryLimit(settings.deliveryLimit())
        .setCountsOnlyFailures(settings.retryCounts() == RetryCounts.FAILURES)
        .setExpiresMs(settings.expires())
        .setLacksHold(!settings.isHeld())
        .build();
  }

  private CompletableFuture<?> count(int shard, Deque<RemovalCount> open) {
    ShardClient client = clients.get(shard);
    if (client == null) {
      return completedFuture(null);
    }
    CompletableFuture<Void> done = new CompletableFuture<>();
    ask(client, shard, open, done);
    return done;
  }

  /** Thousands of chained futures would overflow the stack when they complete. */
  private void ask(
      ShardClient client, int shard, Deque<RemovalCount> open, CompletableFuture<Void> done) {
    long leftMs = TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime());
    if (open.isEmpty() || leftMs <= 0) {
      done.complete(null);
      return;
    }
    client
        .requests()
        .countRemovals(shard, open.stream().limit(QUEUES_PER_REQUEST).toList())
        .orTimeout(Math.min(replyMs, leftMs), TimeUnit.MILLISECONDS)
        .thenAccept(
            counts -> {
              onReply(counts, open);
              ask(client, shard, open, done);
            })
        .exceptionally(
            failure -> {
              done.complete(null); // the remaining queues of this shard are unknown
              return null;
            });
  }

  private void onReply(List<RemovalCount> counts, Deque<RemovalCount> open) {
    for (RemovalCount count : counts) {
      open.remove();
      switch (count.getStage()) {
        case UNFIT, EXCESS -> open.addFirst(count);
        case DONE -> found.put(count.getQueueId(), decode(count));
        case ELSEWHERE, UNRECOGNIZED -> {}
      }
    }
  }

  private static RemovalForecast decode(RemovalCount count) {
    return new RemovalForecast(
        count.getPartsList().stream()
            .filter(part -> part.getMessages() > 0)
            .map(
                part ->
                    new RemovalForecast.Part(
                        RemovalForecast.Rule.valueOf(part.getRule().name()),
                        part.getMessages(),
                        part.getBytes(),
                        part.getWithinMs(),
                        part.getIsEstimate(),
                        part.getIsAskedFor()))
            .toList());
  }
}
