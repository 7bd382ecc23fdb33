package io.quorate.bridge.run;

import io.quorate.raftqueue.api.admin.Bridges.State;

/** Decides whether a bridge has failed for longer than a failover takes. For the loop. */
final class Outage {
  private static final long TERMINATED_MS = 5_000;

  /** A destination may refuse messages for a while, for example because its queue is full. */
  private static final long BLOCKED_MS = 60_000;

  /** A bridge that connects and fails again runs for a moment each time. */
  private static final long RECOVERED_MS = 2_000;

  private long lastForwarded;
  private boolean isTroubled;
  private long beganMs;
  private long lastTroubleMs;
  private boolean hasFailed;

  void observe(State state, long forwarded, long nowMs) {
    boolean isTrouble = state == State.TERMINATED || state == State.BLOCKED;
    if (forwarded != lastForwarded || (!isTrouble && nowMs - lastTroubleMs >= RECOVERED_MS)) {
      isTroubled = false;
      hasFailed = false;
    }
    lastForwarded = forwarded;
    if (isTrouble) {
      beganMs = isTroubled ? beganMs : nowMs;
      isTroubled = true;
      lastTroubleMs = nowMs;
      hasFailed |= nowMs - beganMs >= (state == State.BLOCKED ? BLOCKED_MS : TERMINATED_MS);
    }
  }

  boolean hasFailed() {
    return hasFailed;
  }
}
