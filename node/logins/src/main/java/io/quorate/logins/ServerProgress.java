package io.quorate.logins;

import io.quorate.raftqueue.thread.Progress;

/** Whether a server on which logins depend gives answers. Thread-safe. */
final class ServerProgress implements Progress {
  /** A question can fail long before a watchdog would name it, so it counts as waiting on. */
  private static final long FAILURE_LIFE_MS = 60_000;

  private int waiting;
  private long answers;
  private boolean hasNewFailure;
  private long failedUntilMs = Long.MIN_VALUE;

  synchronized void onAsked() {
    waiting++;
  }

  synchronized void onEnded(boolean isAnswered) {
    waiting--;
    answers += isAnswered ? 1 : 0;
    hasNewFailure = !isAnswered;
    failedUntilMs = Long.MIN_VALUE;
  }

  synchronized boolean isWaiting() {
    return waiting > 0;
  }

  @Override
  public synchronized long mark(long nowMs) {
    if (hasNewFailure) {
      hasNewFailure = false;
      failedUntilMs = nowMs + FAILURE_LIFE_MS;
    }
    return waiting > 0 || nowMs < failedUntilMs ? answers : IDLE;
  }
}
