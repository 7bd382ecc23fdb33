package io.quorate.admin.service;

import io.quorate.admin.v1.MoveQueueRequest;
import io.quorate.admin.v1.MoveQueueResponse;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueMove;
import io.quorate.raftqueue.api.catalog.QueuePlace;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Starts and cancels the moves of queues between shards. The catalog has the rules. */
public record QueueMoves(Services services) {

  private static final String REASON = "an operator has asked for it";

  /**
   * Completes when the catalog has the change, not when the queue has arrived.
   *
   * @param statsMs after which a plan goes without the figures of the queue
   */
  public CompletableFuture<MoveQueueResponse> change(
      QueueDefinition queue, MoveQueueRequest request, long statsMs) {
    if (request.hasShard() == request.getCancel()) {
      throw new RefusedException(Reason.COMMAND_INVALID, "expected either a shard or cancel");
    }
    return services
        .broker()
        .refreshCatalog()
        .thenCompose(current -> changeNow(queue, request, statsMs));
  }

  private CompletableFuture<MoveQueueResponse> changeNow(
      QueueDefinition queue, MoveQueueRequest request, long statsMs) {
    long id = queue.ref().id();
    QueuePlace place = services.catalog().place(id);
    if (place == null) {
      throw new RefusedException(Reason.NOT_FOUND, "the queue has been deleted");
    }
    MoveQueueResponse.Builder response = MoveQueueResponse.newBuilder().setFromShard(place.shard());
    QueueMove move = place.move();
    if (move == null && (request.getCancel() || request.getShard() == place.shard())) {
      return CompletableFuture.completedFuture(response.build());
    }
    if (move != null && request.getCancel()) {
      return services
          .changes()
          .make(new CatalogChange.CancelMove(id), request.getPlan())
          .thenRun(() -> requireStillIn(place.shard(), id))
          .thenApply(done -> response.setToShard(move.to()).build());
    }
    response.setToShard(request.getShard());
    return services
        .changes()
        .make(new CatalogChange.MoveQueue(id, request.getShard(), REASON, true), request.getPlan())
        .thenCompose(
            done ->
                request.getPlan()
                    ? services.stats().of(List.of(queue), new Gathering(statsMs))
                    : CompletableFuture.completedFuture(List.<QueueStatsCollector.Figures>of()))
        .thenApply(found -> withSize(response, found));
  }

  /** The catalog also accepts the cancellation of a move that has just ended. */
  private void requireStillIn(int shard, long id) {
    QueuePlace place = services.catalog().place(id);
    if (place != null && place.shard() != shard) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          "the queue has moved to shard %d: it is too late to cancel".formatted(place.shard()));
    }
  }

  private static MoveQueueResponse withSize(
      MoveQueueResponse.Builder response, List<QueueStatsCollector.Figures> found) {
    QueueStats stats = found.isEmpty() ? null : found.get(0).stats();
    if (stats != null) {
      response
          .setMessages(stats.ready() + stats.unacked() + stats.delayed() + stats.deadLetters())
          .setBytes(stats.bytes());
    }
    return response.build();
  }
}
