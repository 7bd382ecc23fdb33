package io.quorate.chaos.partial;

import java.io.IOException;
import java.time.Duration;

/**
 * A client with a queue of its own. Five times a second it publishes a message, and waits for the
 * confirm and the delivery. A refused message is published again, and the wait goes on.
 */
final class Probe {

  private static final int BYTES = 100;
  private static final int PAUSE_MS = 200;

  private final int node;
  private final int home;
  private final Traffic traffic;

  // Guarded by this.
  private boolean isWaiting;
  private long sinceNanos;
  private long longestNanos;

  /**
   * @param node where the client is connected
   * @param home the node that leads its queue at first
   */
  Probe(int node, int home, Traffic traffic) {
    this.node = node;
    this.home = home;
    this.traffic = traffic;
  }

  int node() {
    return node;
  }

  int home() {
    return home;
  }

  /** Runs until it is interrupted. After a failure of the connection its wait never ends. */
  void run() throws IOException, InterruptedException {
    while (true) {
      begin();
      while (!traffic.awaitRoundTrip(traffic.publish(BYTES))) {
        Thread.sleep(PAUSE_MS);
      }
      end();
      Thread.sleep(PAUSE_MS);
    }
  }

  private synchronized void begin() {
    isWaiting = true;
    sinceNanos = System.nanoTime();
  }

  private synchronized void end() {
    longestNanos = longestWait().toNanos();
    isWaiting = false;
  }

  /** Forgets the waits so far. */
  synchronized void reset() {
    sinceNanos = System.nanoTime();
    longestNanos = 0;
  }

  /** Includes the current wait. */
  synchronized Duration longestWait() {
    return Duration.ofNanos(Math.max(longestNanos, isWaiting ? System.nanoTime() - sinceNanos : 0));
  }
}
