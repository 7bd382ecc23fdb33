package io.quorate.raftqueue.raft.election;

/**
 * The time for which a follower's leader has lately been without its lease, less the time for which
 * it was punctual. It grows only if the leader is late more than half of the time. A leader that is
 * starved of processor time is like that: it serves nobody, and yet no single gap between its
 * heartbeats reaches the timeout. Not thread-safe.
 */
final class Arrears {

  private final long heartbeatMs;
  private final long timeoutMs;
  private long term;
  private long ms;

  /**
   * @param heartbeatMs the time between two heartbeats of a leader that is well
   * @param timeoutMs one gap counts for at most half of it, so that a single long pause does not
   *     leave a leader without any margin. The arrears stay below three times this, so that a
   *     leader that has recovered does not pay for long
   */
  Arrears(long heartbeatMs, long timeoutMs) {
    this.heartbeatMs = heartbeatMs;
    this.timeoutMs = timeoutMs;
  }

  /** Counts the gap between two appends. The lease has ended in one that outlasts the promise. */
  void add(long ofTerm, long gapMs, long promiseMs) {
    long changeMs =
        gapMs > promiseMs ? Math.min(gapMs, timeoutMs / 2) : -Math.min(gapMs, heartbeatMs);
    ms = Math.max(0, Math.min(3 * timeoutMs, ms(ofTerm) + changeMs));
    term = ofTerm;
  }

  long ms(long ofTerm) {
    return ofTerm == term ? ms : 0;
  }

  void clear() {
    ms = 0;
  }
}
