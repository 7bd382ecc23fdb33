package io.quorate.chaos.workload;

import io.quorate.chaos.history.Event;
import java.time.Duration;
import java.util.Random;

/**
 * Where a reader of a stream is, whatever its protocol. It changes its node now and then. Mostly it
 * goes on where it was; else it goes back, or to the end.
 */
final class StreamPosition {

  private static final int LONGEST_STAY_MS = 10_000;
  private static final int FARTHEST_BACK = 300;

  private final Random random;
  private volatile long next;
  private long leaveAtNanos;

  StreamPosition(Random random) {
    this.random = random;
  }

  /** Begins a stay at a node. Returns an offset, or {@link Event#NEXT_OFFSET}. */
  long begin() {
    leaveAtNanos = System.nanoTime() + Duration.ofMillis(random.nextInt(LONGEST_STAY_MS)).toNanos();
    return switch (random.nextInt(6)) {
      case 0 -> Event.NEXT_OFFSET;
      case 1 -> Math.max(0, next - random.nextInt(FARTHEST_BACK));
      default -> next;
    };
  }

  boolean isStaying() {
    return System.nanoTime() - leaveAtNanos < 0;
  }

  /** From any thread. */
  void onRead(long offset) {
    next = offset + 1;
  }
}
