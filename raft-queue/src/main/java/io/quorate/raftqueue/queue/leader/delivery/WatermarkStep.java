package io.quorate.raftqueue.queue.leader.delivery;

import java.util.concurrent.TimeUnit;

/**
 * How far the delivery watermark of a queue is raised ahead of its deliveries. Raising it takes a
 * Raft entry, so a queue delivers at most one step in the time of an entry. The step doubles while
 * deliveries wait for it, and shrinks otherwise: after a failover all messages up to the watermark
 * are flagged redelivered.
 */
final class WatermarkStep {

  /** The step shrinks by this part each time that no delivery waited. */
  private static final int SHRINKS_BY = 8;

  /** A queue that needs at most one step in this time has the minimum step. */
  private static final long SLOW_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final int min;
  private final int max;
  private int messages;
  private long requestedAtNanos;
  private boolean late;
  private boolean waited;

  /** Both in messages; a {@code max} below {@code min} counts as {@code min}. */
  WatermarkStep(int min, int max) {
    this.min = min;
    this.max = Math.max(min, max);
    this.messages = min;
  }

  /** In messages. */
  int messages() {
    return messages;
  }

  /** A delivery waits for the watermark that was requested last. */
  void deliveryWaits() {
    waited |= !late; // a longer step would not have helped
  }

  /**
   * The watermark is requested again.
   *
   * @param behind whether deliveries had reached it before it was requested
   * @return the step from the next delivery
   */
  int next(long nowNanos, boolean behind) {
    if (nowNanos - requestedAtNanos > SLOW_NANOS) {
      messages = min;
    } else if (waited) {
      messages = Math.min(max, 2 * messages);
    } else {
      messages = Math.max(min, messages - messages / SHRINKS_BY);
    }
    requestedAtNanos = nowNanos;
    late = behind;
    waited = false;
    return messages;
  }
}
