package io.quorate.admin.service;

import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Connections, channels and consumers of all nodes. As in RabbitMQ, users without the tag
 * monitoring see their own connections and channels, and the consumers of their virtual hosts.
 * Thread-safe.
 */
public final class Clients {

  /** The reason that a client gets without another one; RabbitMQ's. */
  public static final String CLOSED = "Closed via management API";

  private final Broker broker;
  private final NodeReports reports;
  private final Executor executor;

  Clients(Broker broker, NodeReports reports, Executor executor) {
    this.broker = broker;
    this.reports = reports;
    this.executor = executor;
  }

  public CompletableFuture<List<ConnectionView>> connections(
      UserDefinition user, Predicate<ConnectionView> isChosen, Gathering gathering) {
    return reports.items(
        NodeReports.CONNECTIONS,
        Right.MONITORING.isOf(user) ? Map.of() : Map.of("user", user.name()),
        isChosen.and(one -> Right.seesClientsOf(user, one.user())),
        gathering);
  }

  public CompletableFuture<List<ChannelView>> channels(
      UserDefinition user, Predicate<ChannelView> isChosen, Gathering gathering) {
    return reports.items(
        NodeReports.CHANNELS,
        Map.of(),
        isChosen.and(one -> Right.seesClientsOf(user, one.user())),
        gathering);
  }

  public CompletableFuture<List<ConsumerView>> consumers(
      UserDefinition user, Predicate<ConsumerView> isChosen, Gathering gathering) {
    return listConsumers(user, Map.of(), isChosen, gathering)
        .thenCompose(found -> askLeaders(found, (queue, own) -> mayWait(queue), gathering));
  }

  private CompletableFuture<List<ConsumerView>> listConsumers(
      UserDefinition user,
      Map<String, String> only,
      Predicate<ConsumerView> isChosen,
      Gathering gathering) {
    return reports.items(
        NodeReports.CONSUMERS,
        only,
        isChosen.and(one -> Right.canSee(user, one.queue().vhost())),
        gathering);
  }

  /** Whether only the leader of a queue knows which of its consumers is active. */
  private boolean mayWait(QueueDefinition queue) {
    return broker.catalog().settings(queue).singleActiveConsumer();
  }

  /** The consumers of a queue, with the age of their oldest message: it says which one is stuck. */
  public CompletableFuture<List<ConsumerView>> consumersOf(
      UserDefinition user, QueueDefinition queue, Gathering gathering) {
    var name = new ConsumerView.QueueName(queue.name(), queue.vhost());
    return listConsumers(
            user, Map.of("queue", queue.name()), one -> one.queue().equals(name), gathering)
        .thenCompose(found -> askLeaders(found, (any, consumers) -> true, gathering));
  }

  /** Adds that age to consumers of any queues, if the leaders of these queues reply in time. */
  public CompletableFuture<List<ConsumerView>> withOldest(
      List<ConsumerView> consumers, Gathering gathering) {
    return askLeaders(
        consumers,
        (queue, own) -> own.stream().anyMatch(one -> one.messagesUnacknowledged() > 0),
        gathering);
  }

  /**
   * Completes consumers with what is known of their queues.
   *
   * @param isAsked whether the leader of a queue with these consumers is asked
   */
  private CompletableFuture<List<ConsumerView>> askLeaders(
      List<ConsumerView> consumers,
      BiPredicate<QueueDefinition, List<ConsumerView>> isAsked,
      Gathering gathering) {
    long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(gathering.waitMs());
    Map<ConsumerView.QueueName, QueueSettings> settings = new HashMap<>();
    Map<Integer, List<QueueDefinition>> byShard = new HashMap<>();
    consumers.stream()
        .collect(Collectors.groupingBy(ConsumerView::queue))
        .forEach(
            (name, own) -> {
              QueueDefinition queue = broker.catalog().queue(name.vhost(), name.name());
              if (queue != null) {
                settings.put(name, broker.catalog().settings(queue));
                if (isAsked.test(queue, own)) {
                  byShard.computeIfAbsent(queue.ref().shard(), key -> new ArrayList<>()).add(queue);
                }
              }
            });
    Map<ConsumerView.QueueName, List<QueueStats.OfConsumer>> replies = new ConcurrentHashMap<>();
    Function<QueueDefinition, CompletableFuture<Boolean>> ask =
        queue ->
            consumerStats(
                    queue.ref(),
                    gathering.within(TimeUnit.NANOSECONDS.toMillis(endNanos - System.nanoTime())))
                .thenApply(
                    stats ->
                        replies.put(new ConsumerView.QueueName(queue.name(), queue.vhost()), stats)
                            == null);
    return CompletableFuture.allOf(
            byShard.values().stream()
                .map(
                    queues ->
                        ConcurrentCalls.all(
                            queues, QueueStatsCollector.QUERIES_PER_SHARD, executor, ask))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> merge(consumers, settings, replies));
  }

  /** Empty if the leader does not reply in time. */
  private CompletableFuture<List<QueueStats.OfConsumer>> consumerStats(
      QueueRef queue, Gathering gathering) {
    CompletableFuture<List<QueueStats.OfConsumer>> reply =
        gathering.waitMs() <= 0
            ? CompletableFuture.failedFuture(new TimeoutException())
            : broker
                .consumerStats(queue)
                .copy()
                .orTimeout(gathering.waitMs(), TimeUnit.MILLISECONDS);
    return reply.exceptionally(
        failure -> {
          if (!RefusedException.is(failure, Reason.NOT_FOUND)) {
            gathering.missShard(queue.shard());
          }
          return List.of();
        });
  }

  private static List<ConsumerView> merge(
      List<ConsumerView> consumers,
      Map<ConsumerView.QueueName, QueueSettings> settings,
      Map<ConsumerView.QueueName, List<QueueStats.OfConsumer>> replies) {
    Map<String, Long> oldestMs = new HashMap<>();
    Map<ConsumerView.QueueName, String> active = new HashMap<>();
    replies.forEach(
        (queue, stats) -> {
          for (QueueStats.OfConsumer one : stats) {
            String id = one.node() + "/" + one.consumer();
            if (one.unacked() > 0) {
              oldestMs.put(id, one.oldestMs());
            }
            if (one.isSingleActive()) {
              active.put(queue, id);
            }
          }
        });
    return consumers.stream()
        .map(
            one ->
                one.with(
                    oldestMs.get(one.id()),
                    active.get(one.queue()),
                    settings.getOrDefault(one.queue(), QueueSettings.NONE)))
        .toList();
  }

  /** A connection and the number of its node. */
  private record Located(int node, ConnectionView connection) {}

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
   * @throws RefusedException ACCESS_REFUSED if the caller may not
   */
  public CompletableFuture<List<ConnectionView>> close(
      UserDefinition user,
      Predicate<ConnectionView> isMeant,
      int expected,
      @Nullable String reason,
      long timeoutMs) {
    return reports
        .all(NodeReports.CONNECTIONS, new Gathering(timeoutMs))
        .thenCompose(
            replies -> {
              List<Located> chosen = new ArrayList<>();
              replies.forEach(
                  (node, reply) -> {
                    for (ConnectionView connection : reply) {
                      if (Right.seesClientsOf(user, connection.user())
                          && isMeant.test(connection)) {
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
    List<CompletableFuture<?>> replies = new ArrayList<>();
    for (Located one : chosen) {
      Map<String, String> details = Map.of("name", one.connection().name(), "reason", reason);
      replies.add(
          reports
              .of(one.node(), NodeReports.CLOSE, details, timeoutMs)
              .thenAccept(
                  reply -> {
                    if (reply.isEmpty()) {
                      silent.add(one.node());
                    }
                  }));
    }
    return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new));
  }

  private static void requireReplies(Set<Integer> silent) {
    if (!silent.isEmpty()) {
      throw new RefusedException(
          Reason.UNAVAILABLE,
          "nodes %s did not reply: their connections may still be open; try again"
              .formatted(silent.stream().map(String::valueOf).collect(Collectors.joining(", "))));
    }
  }

  private static void requireClose(UserDefinition user, List<Located> chosen) {
    if (!Right.ADMINISTRATOR.isOf(user)
        && chosen.stream().anyMatch(one -> !one.connection().user().equals(user.name()))) {
      throw new RefusedException(
          Reason.ACCESS_REFUSED,
          "user '%s' may not close connections of others: expected the tag administrator"
              .formatted(user.name()));
    }
  }
}
