package io.quorate.raftqueue.cluster.health;

import io.quorate.raftqueue.api.admin.Problem;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;

/** Tells the operator that this node has raised its election timeout for some time. Thread-safe. */
public final class SlowCluster implements Problem.Source {

  /** For how long the round trips must be slow, so that one stall is no problem. */
  private static final long SLOW_NETWORK_NANOS = 2_500_000_000L;

  private final int node;
  private final int minMs;
  private final LongSupplier pauseMs;
  private final IntSupplier promiseMs;
  private volatile long quickNanos = System.nanoTime();

  /**
   * @param pauseMs the length of repeated pauses; one pause is no problem
   */
  public SlowCluster(int node, int minMs, LongSupplier pauseMs, IntSupplier promiseMs) {
    this.promiseMs = promiseMs;
    this.node = node;
    this.minMs = minMs;
    this.pauseMs = pauseMs;
  }

  @Override
  public List<Problem> problems() {
    long now = System.nanoTime();
    long currentMs = minMs + pauseMs.getAsLong();
    int promisedMs = promiseMs.getAsInt();
    if (!isRaised(promisedMs)) {
      quickNanos = now;
    }
    if (isRaised(currentMs)) {
      return notice("has repeated pauses", currentMs);
    }
    // On a slow network heartbeats come in time, and only the promise to the leader grows.
    return now - quickNanos >= SLOW_NETWORK_NANOS
        ? notice("has long round trips", promisedMs)
        : List.of();
  }

  private boolean isRaised(long timeoutMs) {
    return 2L * timeoutMs >= 3L * minMs;
  }

  private List<Problem> notice(String cause, long timeoutMs) {
    String text =
        "node %d %s, and has raised its election timeout from %d to %d ms"
            .formatted(node, cause, minMs, timeoutMs);
    return List.of(Problem.notice(Problem.Kind.SLOW_CLUSTER, node, null, text));
  }
}
