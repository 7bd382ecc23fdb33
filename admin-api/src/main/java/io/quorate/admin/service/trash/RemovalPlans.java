package io.quorate.admin.service.trash;

import io.quorate.admin.service.AdminSettings;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.QueueStatsCollector;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.DeleteExchangeResponse;
import io.quorate.admin.v1.DeleteQueueResponse;
import io.quorate.admin.v1.DeleteVhostResponse;
import io.quorate.admin.v1.PurgeQueueResponse;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * Says what a purge or a deletion would remove, and whether it could be undone. The caller has
 * checked the user's rights.
 *
 * @param gathering notes the leaders that do not reply
 */
public record RemovalPlans(Services services, Gathering gathering) {

  /** Fails if the queue is a stream, or if its leader does not reply. */
  public CompletableFuture<PurgeQueueResponse> ofPurge(QueueDefinition queue) {
    if (!queue.queueType().givesMessagesUp()) {
      throw new RefusedException(
          RefusedException.Reason.PRECONDITION_FAILED,
          "a stream cannot be purged; use 'quorate stream trim'");
    }
    return figuresOf(queue)
        .thenApply(
            figures -> {
              QueueStats stats = figures.stats();
              if (stats == null) {
                throw new RefusedException(
                    RefusedException.Reason.UNAVAILABLE, String.valueOf(figures.problem()));
              }
              return PurgeQueueResponse.newBuilder()
                  .setMessages(stats.ready())
                  .setUndo(Undo.ofPlan(services.broker().trash(), queue, true, stats))
                  .build();
            });
  }

  /** A silent leader leaves the figures out, because it must not keep anybody from a deletion. */
  public CompletableFuture<DeleteQueueResponse> ofDeletion(QueueDefinition queue) {
    return figuresOf(queue)
        .thenApply(
            figures -> {
              QueueStats stats = figures.stats();
              DeleteQueueResponse.Builder plan = DeleteQueueResponse.newBuilder();
              if (stats != null) {
                plan.setConsumers(stats.consumers()).setMessages(stats.messages());
              }
              return plan.setUndo(Undo.ofPlan(services.broker().trash(), queue, false, stats))
                  .build();
            });
  }

  private CompletableFuture<QueueStatsCollector.Figures> figuresOf(QueueDefinition queue) {
    return services
        .stats()
        .of(List.of(queue), gathering)
        .thenApply(
            found ->
                found.stream()
                    .findFirst()
                    .orElseThrow(() -> RefusedException.noQueue(queue.name(), queue.vhost())));
  }

  public DeleteExchangeResponse ofExchange(String vhost, String name) {
    Catalog catalog = services.catalog();
    long bindings =
        Stream.concat(
                catalog.bindingsFrom(vhost, name).stream(),
                catalog.bindingsTo(vhost, name).stream())
            .distinct()
            .count();
    return DeleteExchangeResponse.newBuilder()
        .setMissing(catalog.exchange(vhost, name) == null)
        .setBindings((int) bindings)
        .setUndoObstacle(
            Undo.ofExchange(services.broker().trash(), catalog.exchange(vhost, name), true)
                .getObstacle())
        .build();
  }

  /** What the catalog alone knows of a virtual host that is about to be deleted. */
  public DeleteVhostResponse describeVhost(String vhost) {
    return DeleteVhostResponse.newBuilder()
        .setMissing(services.catalog().vhost(vhost) == null)
        .setQueues(queuesOf(vhost).size())
        .build();
  }

  public CompletableFuture<DeleteVhostResponse> ofVhost(String vhost) {
    List<QueueDefinition> queues = queuesOf(vhost);
    DeleteVhostResponse.Builder plan =
        describeVhost(vhost).toBuilder()
            .setDefinitionsObstacle(
                Objects.requireNonNullElse(services.broker().trash().whyDefinitionsNotKept(), ""));
    if (queues.size() > services.settings().get(AdminSettings.MAX_PAGE_SIZE)) {
      return CompletableFuture.completedFuture(plan.build());
    }
    return services
        .stats()
        .of(queues, gathering)
        .thenApply(
            all -> {
              List<QueueStats> known =
                  all.stream().flatMap(one -> Stream.ofNullable(one.stats())).toList();
              if (known.size() == all.size()) {
                plan.setMessages(known.stream().mapToLong(QueueStats::messages).sum());
              }
              return plan.setUndoObstacle(Undo.whyVhostIsLost(services.broker().trash(), all))
                  .build();
            });
  }

  private List<QueueDefinition> queuesOf(String vhost) {
    return services.catalog().queues(vhost).stream()
        .filter(queue -> queue.has(QueueRole.Rule.IS_COUNTED))
        .toList();
  }
}
