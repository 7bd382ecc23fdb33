package io.quorate.raftqueue.thread;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** The progress of work whose beginnings and ends are counted. Thread-safe. */
public final class CountedProgress implements Progress {
  private final AtomicLong unfinished = new AtomicLong();
  private final AtomicLong finished = new AtomicLong();
  private volatile @Nullable Thread thread;

  /** Runs one step on the caller's thread. */
  public void run(Runnable step) {
    thread = Thread.currentThread();
    unfinished.incrementAndGet();
    try {
      step.run();
    } finally {
      finished.incrementAndGet();
      unfinished.decrementAndGet();
    }
  }

  /** Counts a request and returns it. One that times out or has never waited proves no progress. */
  public <T> CompletableFuture<T> count(CompletableFuture<T> request) {
    if (!request.isDone()) {
      unfinished.incrementAndGet();
      request.whenComplete(
          (result, failure) -> {
            if (!(failure instanceof TimeoutException)) {
              finished.incrementAndGet();
            }
            unfinished.decrementAndGet();
          });
    }
    return request;
  }

  @Override
  public long mark(long nowMs) {
    return unfinished.get() == 0 ? IDLE : finished.get();
  }

  @Override
  public @Nullable Thread thread() {
    return thread;
  }
}
