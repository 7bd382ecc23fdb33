package io.quorate.raftqueue.cluster.health;

import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.problems.QueueProblems;
import io.quorate.raftqueue.api.stats.Lateness;
import io.quorate.raftqueue.system.PlainText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Names the queues of this node whose work has fallen behind, as {@link QueueProblems} judges them.
 * These are notices, because a failure would stop the balancer, which may relieve the node. One
 * thread at a time calls {@link #set}; all else is thread-safe.
 */
public final class LateQueues implements Problem.Source {
  static final int MAX_NAMED = 5;

  private final int node;
  private volatile List<Problem> problems = List.of();

  public LateQueues(int node) {
    this.node = node;
  }

  /**
   * @param definitions finds a queue by its id; null if it is deleted
   */
  public void set(
      Map<Long, Lateness> byQueue, LongFunction<@Nullable QueueDefinition> definitions) {
    List<Problem> found = new ArrayList<>();
    for (Map.Entry<Long, Lateness> one : new TreeMap<>(byQueue).entrySet()) {
      List<String> late = QueueProblems.nameLateWork(one.getValue());
      QueueDefinition queue =
          late.isEmpty() || found.size() == MAX_NAMED ? null : definitions.apply(one.getKey());
      if (queue != null) {
        found.add(problem(queue, late));
      }
    }
    problems = found;
  }

  private Problem problem(QueueDefinition queue, List<String> late) {
    int shard = queue.ref().shard();
    String text =
        "queue '%s' in vhost '%s' has fallen behind at node %d: %s"
            .formatted(queue.name(), queue.vhost(), node, String.join(", and ", late));
    return Problem.notice(
        Problem.Kind.QUEUE_LATE, node, shard < 0 ? null : shard, PlainText.printable(text));
  }

  @Override
  public List<Problem> problems() {
    return problems;
  }
}
