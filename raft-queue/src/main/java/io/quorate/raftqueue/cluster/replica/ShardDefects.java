package io.quorate.raftqueue.cluster.replica;

import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.queue.Outbox;
import io.quorate.raftqueue.queue.leader.context.FailedDecisions;
import io.quorate.raftqueue.system.PlainText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs and names the exceptions that this node has survived in its shards. Thread-safe. */
final class ShardDefects implements Problem.Source {

  private static final Logger LOG = LoggerFactory.getLogger(ShardDefects.class);

  private static final int MAX_NAMED_QUEUES = 3;

  private record Recent(Problem problem, long nanos) {}

  private final int node;
  private final LongFunction<@Nullable QueueDefinition> queues;
  private final LongSupplier nanoTime;

  // By shard.
  private final Map<Integer, Problem> stopped = new ConcurrentSkipListMap<>();
  private final Map<Integer, Recent> ofLeaders = new ConcurrentSkipListMap<>();
  private final Set<Integer> awaitingRestart = ConcurrentHashMap.newKeySet();

  ShardDefects(int node, LongFunction<@Nullable QueueDefinition> queues, LongSupplier nanoTime) {
    this.node = node;
    this.queues = queues;
    this.nanoTime = nanoTime;
  }

  /** A problem until the replica is removed or the node starts again. */
  void onReplicaStopped(int shard, long index, List<Long> queueIds, RuntimeException cause) {
    String text =
        "the replica of shard %d on node %d has stopped: entry %d fails with %s%s"
            .formatted(shard, node, index, cause.getClass().getSimpleName(), where(queueIds));
    LOG.error("{}; this is a defect", text, cause);
    stopped.put(shard, Problem.failure(Problem.Kind.REPLICA_FAILED, node, shard, text));
  }

  /** A problem for as long as the leader may refuse operations because of it. */
  void onLeaderFailed(int shard, List<Long> queueIds, RuntimeException cause) {
    String text =
        "the leader of shard %d on node %d refuses operations that keep failing; the last one failed with %s%s"
            .formatted(shard, node, cause.getClass().getSimpleName(), where(queueIds));
    LOG.error("{}; this is a defect, and the leadership begins again", text, cause);
    // To those who read a problem, -1 is the catalog, and the shards begin with 0.
    Integer group = shard < 0 ? null : shard;
    Problem problem = Problem.failure(Problem.Kind.OPERATION_FAILED, node, group, text);
    ofLeaders.put(shard, new Recent(problem, nanoTime.getAsLong()));
  }

  /** The order to set a queue aside is stored. A stopped replica needs a restart to follow it. */
  void onOrdered(int shard) {
    Problem problem = stopped.get(shard);
    if (problem != null && awaitingRestart.add(shard)) {
      String text = problem.text() + "; restart the node to set the queue aside";
      stopped.put(shard, Problem.failure(Problem.Kind.REPLICA_FAILED, node, shard, text));
    }
  }

  boolean awaitsRestart(int shard) {
    return awaitingRestart.contains(shard);
  }

  void onReplicaRemoved(int shard) {
    awaitingRestart.remove(shard);
    stopped.remove(shard);
    ofLeaders.remove(shard);
  }

  private String where(List<Long> queueIds) {
    if (queueIds.isEmpty()) {
      return "";
    }
    int more = queueIds.size() - MAX_NAMED_QUEUES;
    return queueIds.stream()
        .limit(MAX_NAMED_QUEUES)
        .map(id -> name(id))
        .collect(Collectors.joining(" or ", " in ", more > 0 ? " or " + more + " more" : ""));
  }

  private String name(long queueId) {
    if (Outbox.isOutbox(queueId)) {
      return "the transactions for shard " + Outbox.target(queueId);
    }
    QueueDefinition queue = queues.apply(queueId);
    return queue == null ? "the queue with the number " + queueId : name(queue);
  }

  static String name(QueueDefinition queue) {
    // a problem is one line, whatever a client calls its queue
    return PlainText.printable("queue '%s' in vhost '%s'".formatted(queue.name(), queue.vhost()));
  }

  @Override
  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>(stopped.values());
    for (Recent recent : ofLeaders.values()) {
      if (nanoTime.getAsLong() - recent.nanos() < FailedDecisions.MEMORY_NANOS) {
        problems.add(recent.problem());
      }
    }
    return problems;
  }
}
