package io.quorate.admin.service;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.grpc.Status;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.api.QueueStats;
import io.quorate.raftqueue.api.UserDefinition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Connections, channels and consumers of all nodes, as a caller may see them. Each node describes
 * its own in JSON, with the fields of the HTTP API. Thread-safe.
 */
public final class Clients {

  /** What a node reports, by the name of the report. */
  public static final String CONNECTIONS = "connections";

  public static final String CHANNELS = "channels";
  public static final String CONSUMERS = "consumers";

  /** Closes the connection {@code name} if it is a node's own. */
  public static final String CLOSE = "close";

  /** The reason that a client gets without another one; RabbitMQ's. */
  public static final String CLOSED = "Closed via management API";

  private final Broker broker;
  private final NodeReports reports;

  public Clients(Broker broker, NodeReports reports) {
    this.broker = broker;
    this.reports = reports;
  }

  /**
   * As in RabbitMQ, users without the tag monitoring see their own connections and channels, and
   * the consumers of their virtual hosts.
   */
  public CompletableFuture<List<JsonObject>> list(
      UserDefinition user, String kind, long timeoutMs) {
    return reports
        .items(kind, timeoutMs)
        .thenApply(found -> found.stream().filter(one -> isVisible(user, kind, one)).toList());
  }

  private static boolean isVisible(UserDefinition user, String kind, JsonObject one) {
    return kind.equals(CONSUMERS)
        ? Right.canSee(user, text(one.getAsJsonObject("queue"), "vhost"))
        : text(one, "user").equals(user.name()) || Right.MONITORING.isOf(user);
  }

  /**
   * The consumers of a queue. Those with unacknowledged messages have {@code
   * oldest_unacknowledged_ms} too: it says which of them is stuck.
   */
  public CompletableFuture<List<JsonObject>> consumersOf(
      UserDefinition user, QueueDefinition queue, long timeoutMs) {
    return list(user, CONSUMERS, timeoutMs)
        .thenCombine(
            consumerStats(queue.ref(), timeoutMs),
            (consumers, stats) -> {
              List<JsonObject> chosen = new ArrayList<>();
              for (JsonObject consumer : consumers) {
                JsonObject of = consumer.getAsJsonObject("queue");
                if (text(of, "vhost").equals(queue.vhost())
                    && text(of, "name").equals(queue.name())) {
                  chosen.add(consumer);
                }
              }
              return withOldest(chosen, stats);
            });
  }

  /**
   * Adds {@code oldest_unacknowledged_ms} to consumers of any queues, if the leaders of these
   * queues reply in time.
   */
  public CompletableFuture<List<JsonObject>> withOldest(
      List<JsonObject> consumers, Executor executor, long timeoutMs) {
    long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    Map<Integer, List<QueueRef>> byShard =
        consumers.stream()
            .filter(one -> one.get("messages_unacknowledged").getAsInt() > 0)
            .map(one -> one.getAsJsonObject("queue"))
            .map(queue -> broker.catalog().queue(text(queue, "vhost"), text(queue, "name")))
            .filter(Objects::nonNull)
            .map(QueueDefinition::ref)
            .distinct()
            .collect(Collectors.groupingBy(QueueRef::shard));
    List<CompletableFuture<List<List<QueueStats.OfConsumer>>>> shards =
        byShard.values().stream()
            .map(
                queues ->
                    ConcurrentCalls.all(
                        queues,
                        QueueStatsCollector.QUERIES_PER_SHARD,
                        executor,
                        queue ->
                            consumerStats(
                                queue,
                                TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime()))))
            .toList();
    return CompletableFuture.allOf(shards.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            done ->
                withOldest(
                    consumers,
                    shards.stream()
                        .flatMap(shard -> shard.join().stream())
                        .flatMap(List::stream)
                        .toList()));
  }

  /** Empty if the leader does not reply in time. */
  private CompletableFuture<List<QueueStats.OfConsumer>> consumerStats(
      QueueRef queue, long timeoutMs) {
    return timeoutMs <= 0
        ? CompletableFuture.completedFuture(List.of())
        : broker
            .consumerStats(queue)
            .copy()
            .completeOnTimeout(List.of(), timeoutMs, TimeUnit.MILLISECONDS)
            .exceptionally(failure -> List.of());
  }

  private static List<JsonObject> withOldest(
      List<JsonObject> consumers, List<QueueStats.OfConsumer> stats) {
    Map<String, Long> oldestMs = new HashMap<>();
    stats.forEach(one -> oldestMs.put(one.node() + "/" + one.consumer(), one.oldestMs()));
    for (JsonObject consumer : consumers) {
      Long age = oldestMs.get(text(consumer, "id"));
      if (age != null) {
        consumer.addProperty("oldest_unacknowledged_ms", age);
      }
    }
    return consumers;
  }

  /** A connection and the number of its node. */
  private record Located(int node, JsonObject connection) {}

  /**
   * Closes connections, each at its node. To see the connections of others is not enough. If a node
   * does not reply, its connections may stay open: then this fails with UNAVAILABLE, after the
   * others are closed.
   *
   * @param isMeant chooses the connections
   * @param expected the number of connections that are meant; with fewer, a node that does not
   *     reply may have another one
   * @param reason for the clients; null closes nothing
   * @return the closed connections, or those that would be closed
   * @throws io.grpc.StatusRuntimeException PERMISSION_DENIED if the caller may not
   */
  public CompletableFuture<List<JsonObject>> close(
      UserDefinition user,
      Predicate<JsonObject> isMeant,
      int expected,
      @Nullable String reason,
      long timeoutMs) {
    return reports
        .all(new NodeReports.Request(CONNECTIONS, Map.of()), timeoutMs)
        .thenCompose(
            replies -> {
              List<Located> chosen = new ArrayList<>();
              replies.forEach(
                  (node, reply) -> {
                    for (JsonElement one : (JsonArray) reply) {
                      JsonObject connection = one.getAsJsonObject();
                      if (isVisible(user, CONNECTIONS, connection) && isMeant.test(connection)) {
                        chosen.add(new Located(node, connection));
                      }
                    }
                  });
              requireClose(user, chosen);
              Set<Integer> silent = new ConcurrentSkipListSet<>();
              if (chosen.size() < expected) {
                silent.addAll(reports.nodesWithout(replies));
              }
              return (reason == null
                      ? CompletableFuture.completedFuture(null)
                      : closeAll(chosen, reason, timeoutMs, silent))
                  .thenApply(
                      done -> {
                        requireReplies(silent);
                        return chosen.stream().map(Located::connection).toList();
                      });
            });
  }

  private CompletableFuture<Void> closeAll(
      List<Located> chosen, String reason, long timeoutMs, Set<Integer> silent) {
    return CompletableFuture.allOf(
        chosen.stream()
            .map(
                one ->
                    reports
                        .of(
                            one.node(),
                            new NodeReports.Request(
                                CLOSE,
                                Map.of("name", text(one.connection(), "name"), "reason", reason)),
                            timeoutMs)
                        .thenAccept(
                            reply -> {
                              if (reply == null) {
                                silent.add(one.node());
                              }
                            }))
            .toArray(CompletableFuture<?>[]::new));
  }

  private static void requireReplies(Set<Integer> silent) {
    if (!silent.isEmpty()) {
      throw Status.UNAVAILABLE
          .withDescription(
              "nodes %s did not reply: their connections may still be open; try again"
                  .formatted(
                      silent.stream().map(String::valueOf).collect(Collectors.joining(", "))))
          .asRuntimeException();
    }
  }

  private static void requireClose(UserDefinition user, List<Located> chosen) {
    if (!Right.ADMINISTRATOR.isOf(user)
        && chosen.stream().anyMatch(one -> !text(one.connection(), "user").equals(user.name()))) {
      throw Status.PERMISSION_DENIED
          .withDescription(
              "user '%s' may not close connections of others: expected the tag administrator"
                  .formatted(user.name()))
          .asRuntimeException();
    }
  }

  public static String text(JsonObject json, String field) {
    return json.get(field).getAsString();
  }
}
