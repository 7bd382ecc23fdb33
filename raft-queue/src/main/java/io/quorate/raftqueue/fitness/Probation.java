package io.quorate.raftqueue.fitness;

/**
 * The time of fitness with which a node that sat out earns its shards back. It doubles when the
 * node falls sick again soon after it, so that a fault that comes and goes interrupts clients less
 * and less often. For one thread.
 */
final class Probation {

  static final long MIN_MS = 30_000;
  static final long MAX_MS = 600_000;

  private long lengthMs = MIN_MS;
  private long endMs = Long.MIN_VALUE;

  /** To be called for as long as the node sits out. */
  void restart(long nowMs) {
    if (!isOn(nowMs)) {
      lengthMs = nowMs < endMs + 2 * lengthMs ? Math.min(2 * lengthMs, MAX_MS) : MIN_MS;
    }
    endMs = nowMs + lengthMs;
  }

  boolean isOn(long nowMs) {
    return nowMs < endMs;
  }
}
