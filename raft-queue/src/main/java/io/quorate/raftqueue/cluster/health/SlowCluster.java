package io.quorate.raftqueue.cluster.health;

import io.quorate.raftqueue.api.admin.Problem;
import java.util.List;
import java.util.function.IntSupplier;

/** Tells the operator that this node has raised its election timeout for some time. Thread-safe. */
public final class SlowCluster implements Problem.Source {

  /** Longer than a single delay counts, so that one pause is no problem. */
  private static final long LASTING_NANOS = 3_500_000_000L;

  private final int node;
  private final int minMs;
  private final IntSupplier patienceMs;
  private volatile long calmNanos = System.nanoTime();

  public SlowCluster(int node, int minMs, IntSupplier patienceMs) {
    this.node = node;
    this.minMs = minMs;
    this.patienceMs = patienceMs;
  }

  @Override
  public List<Problem> problems() {
    long now = System.nanoTime();
    int currentMs = patienceMs.getAsInt();
    if (2L * currentMs < 3L * minMs) {
      calmNanos = now;
    }
    if (now - calmNanos < LASTING_NANOS) {
      return List.of();
    }
    String text =
        "node %d sees late heartbeats or pauses, and has raised its election timeout from %d to %d ms"
            .formatted(node, minMs, currentMs);
    return List.of(Problem.notice(Problem.Kind.SLOW_CLUSTER, node, null, text));
  }
}
