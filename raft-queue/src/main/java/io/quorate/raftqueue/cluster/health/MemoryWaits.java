package io.quorate.raftqueue.cluster.health;

import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.memory.MemoryBudget;
import java.util.ArrayList;
import java.util.List;

/**
 * Names a {@link MemoryBudget} for which clients have waited for some seconds. One thread at a time
 * calls {@link #tick}, every second; all else is thread-safe.
 */
public final class MemoryWaits implements Problem.Source {
  static final int LASTING_TICKS = 6;

  private final int node;
  private final MemoryBudget budget;
  private long inputTicks;
  private long outputTicks;
  private volatile List<Problem> problems = List.of();

  public MemoryWaits(int node, MemoryBudget budget) {
    this.node = node;
    this.budget = budget;
  }

  public void tick() {
    inputTicks = budget.input().waiting() > 0 ? inputTicks + 1 : 0;
    outputTicks = budget.output().waiting() > 0 ? outputTicks + 1 : 0;
    List<Problem> found = new ArrayList<>();
    if (inputTicks >= LASTING_TICKS) {
      found.add(problem("input", "publishers"));
    }
    if (outputTicks >= LASTING_TICKS) {
      found.add(problem("output", "consumers"));
    }
    problems = found;
  }

  private Problem problem(String direction, String clients) {
    String text =
        "node %d has used up its memory for %s, so %s of large messages wait"
            .formatted(node, direction, clients);
    return Problem.notice(Problem.Kind.MEMORY_BUDGET_USED_UP, node, null, text);
  }

  @Override
  public List<Problem> problems() {
    return problems;
  }
}
