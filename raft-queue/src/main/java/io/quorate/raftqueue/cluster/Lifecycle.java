package io.quorate.raftqueue.cluster;

import java.util.concurrent.CompletableFuture;

/** How far this node has come: whether it is announced, has failed or is closed. Thread-safe. */
final class Lifecycle {
  private final CompletableFuture<Void> announced = new CompletableFuture<>();
  private final CompletableFuture<Void> failed = new CompletableFuture<>();
  private volatile boolean isClosed;

  /** Completes when this node's catalog has this start, and so every change from before it. */
  CompletableFuture<Void> announced() {
    return announced;
  }

  CompletableFuture<Void> failed() {
    return failed;
  }

  void fail(Throwable cause) {
    if (!isClosed) {
      failed.completeExceptionally(cause);
    }
  }

  boolean isClosed() {
    return isClosed;
  }

  void markClosed() {
    isClosed = true;
  }
}
