package io.quorate.raftqueue.cluster.health;

import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.limits.PublisherFlowControl;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;

/** Names the shards whose budget has held publishers of this node back for some seconds. */
public record BudgetProblems(int node, PublisherFlowControl flowControl) implements Problem.Source {

  @Override
  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>();
    new TreeMap<>(flowControl.budgets())
        .forEach(
            (shard, budget) -> {
              String cause = budget.lastingCause();
              if (cause != null) {
                problems.add(problem(shard, cause));
              }
            });
    return problems;
  }

  private Problem problem(int shard, String cause) {
    boolean isGroup = QueueRef.isReplicated(shard);
    return Problem.notice(
        Problem.Kind.SHARD_OVER_BUDGET,
        node,
        isGroup ? shard : null,
        "node %d slows down publishers to %s, mostly those to %s"
            .formatted(node, isGroup ? "shard " + shard : "unreplicated queues", cause));
  }
}
