package io.quorate.raftqueue.queue.leader;

import io.quorate.link.v1.RemovalCount;
import io.quorate.link.v1.RemovalCounts;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.RestoreHold;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.operation.LimitCodec;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeader;
import io.quorate.raftqueue.queue.leader.lifecycle.QueueLeaders;

/** Counts what other settings would remove from queues, with the work of one burst at most. */
final class RemovalQueries {

  private RemovalQueries() {}

  /** Answers for the first queue at least. Only the last count of the reply can be unfinished. */
  static RemovalCounts answer(QueueLeaders queues, LeaderContext context, RemovalCounts query) {
    RemovalCounts.Builder reply = RemovalCounts.newBuilder();
    long stepsLeft = context.bounds().burstSteps();
    for (int i = 0; i < query.getQueuesCount() && stepsLeft > 0; i++) {
      RemovalCount.Builder count = query.getQueues(i).toBuilder();
      stepsLeft -= LeaderContext.Bounds.QUEUE_STEPS + count(queues, context, count, stepsLeft);
      reply.addQueues(count);
    }
    return reply.build();
  }

  private static long count(
      QueueLeaders queues, LeaderContext context, RemovalCount.Builder count, long maxSteps) {
    long id = count.getQueueId();
    QueueDefinition definition = context.definitions().find(id);
    if (definition != null
        && (definition.ref().shard() != context.shard() || queues.isChangingShard(id))) {
      count.setStage(RemovalCount.Stage.ELSEWHERE);
      return 0;
    }
    QueueState state = context.state().queue(id);
    if (definition == null || state == null || state.length() == 0) {
      count.clearParts().setStage(RemovalCount.Stage.DONE);
      return 0;
    }
    // A leader that is made for a resting queue looks at its messages.
    long steps = queues.awake(id) == null ? state.messages().count() : 0;
    QueueLeader queue = queues.inspect(id);
    if (queue == null) {
      count.clearParts().setStage(RemovalCount.Stage.DONE);
      return 0;
    }
    queue.readSettings();
    QueueSettings next =
        queue
            .settings()
            .withRemovalRules(
                LimitCodec.decode(count.getLimits()),
                count.getDeliveryLimit(),
                count.getCountsOnlyFailures() ? RetryCounts.FAILURES : RetryCounts.ALL,
                count.getExpiresMs(),
                count.getLacksHold() ? RestoreHold.NONE : queue.settings().heldUpTo());
    return steps + queue.countRemovals(next, count, maxSteps);
  }
}
