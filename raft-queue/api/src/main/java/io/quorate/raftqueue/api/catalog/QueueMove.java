package io.quorate.raftqueue.api.catalog;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A queue on its way to another shard. {@link CatalogChange.MoveQueue} starts it, and the leader of
 * the source does the rest.
 *
 * @param number higher than that of each earlier move of the queue
 * @param isCommitted whether the source may have sealed the queue: the move cannot be cancelled
 * @param reason for the operator
 * @param isByOperator false for each move that began below level 3
 */
public record QueueMove(
    long queueId,
    long number,
    int from,
    int to,
    boolean isCommitted,
    String reason,
    boolean isByOperator) {

  /** In the whole cluster. It decides the replicated state: another value needs a feature level. */
  public static final int MAX_UNDER_WAY = 16;

  /** A move that the broker has chosen. */
  public QueueMove(
      long queueId, long number, int from, int to, boolean isCommitted, String reason) {
    this(queueId, number, from, to, isCommitted, reason, false);
  }

  /** Why a queue cannot move; null if it can. */
  public static @Nullable String obstacle(
      QueueDefinition queue, List<QueueDefinition> transitQueues) {
    if (!queue.ref().replicated()) {
      return "it is exclusive or transient, and lives in the memory of its node";
    }
    if (queue.isStream()) {
      return "it is a stream, whose segments are not in the log of its shard";
    }
    if (!queue.has(QueueRole.Rule.MAY_BE_MOVED)) {
      return queue.role() == QueueRole.TRANSIT
          ? "it is the transit queue of a bridge, and stays beside its source"
          : "the broker keeps its own state in it";
    }
    if (queue.autoDelete()) {
      return "it is auto-delete, and the other shard could take a late consumer for a lost one";
    }
    return bridgeObstacle(queue, transitQueues);
  }

  /** The one obstacle that can arise later, so the catalog's apply looks for it too. */
  public static @Nullable String bridgeObstacle(
      QueueDefinition queue, List<QueueDefinition> transitQueues) {
    QueueDefinition transit = TransitQueue.of(queue, transitQueues);
    return transit == null
        ? null
        : "a bridge reads it through the transit queue '" + transit.name() + "'";
  }
}
