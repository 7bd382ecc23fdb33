package io.quorate.chaos.cluster;

import java.time.Duration;
import java.util.concurrent.Callable;

/** Waits for conditions. */
public final class Await {

  private static final long MIN_PAUSE_MS = 20;
  private static final long MAX_PAUSE_MS = 200;

  private Await() {}

  /**
   * Asks again and again until the answer is yes. An exception of the condition counts as no.
   *
   * @param state describes the state in the message of the failure
   * @throws AssertionError if it is not within {@code limit}
   */
  public static void until(
      String what, Duration limit, Callable<Boolean> condition, Callable<String> state) {
    long began = System.nanoTime();
    long deadline = began + limit.toNanos();
    while (true) {
      Throwable last = null;
      try {
        if (condition.call()) {
          return;
        }
      } catch (Exception | AssertionError e) {
        last = e;
      }
      if (System.nanoTime() > deadline) {
        throw new AssertionError(
            "not within " + limit + ": " + what + "; " + describe(state), last);
      }
      // Each question takes processor time from the nodes that are to change the answer.
      long waitedMs = Duration.ofNanos(System.nanoTime() - began).toMillis();
      pause(Duration.ofMillis(Math.max(MIN_PAUSE_MS, Math.min(MAX_PAUSE_MS, waitedMs / 20))));
    }
  }

  /** As {@link #until(String, Duration, Callable, Callable)} without a description of the state. */
  public static void until(String what, Duration limit, Callable<Boolean> condition) {
    until(what, limit, condition, () -> "");
  }

  /** Whether a condition becomes true in time. */
  public static boolean isTrueWithin(Duration limit, Callable<Boolean> condition) {
    try {
      until("", limit, condition);
      return true;
    } catch (AssertionError e) {
      return false;
    }
  }

  private static String describe(Callable<String> state) {
    try {
      return state.call();
    } catch (Exception | AssertionError e) {
      return "its state is unknown: " + e;
    }
  }

  /** Lets time pass: for load that has to run for a while, never to wait for an event. */
  public static void pause(Duration time) {
    try {
      Thread.sleep(Math.max(0, time.toMillis()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }
}
