package io.quorate.admin.service;

import io.quorate.raftqueue.api.memory.MemoryPool;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Lets calls take turns that need many megabytes before the size of their reply is known. A call
 * keeps its turn while it works, even if its client has gone. Thread-safe.
 */
public final class BulkyCalls {
  private static final long HEAP_OF_A_CALL = 64 << 20;

  /** What a call counts while it works. */
  private static final long WORK_BYTES = HEAP_OF_A_CALL / 4;

  private final MemoryPool places;

  public BulkyCalls(long heapBytes) {
    long calls = Math.max(1, heapBytes / HEAP_OF_A_CALL - 1); // one more may overdraw
    this.places = new MemoryPool(calls * WORK_BYTES);
  }

  /** For what a reply keeps after its turn. That leaves less room for the turns of others. */
  public CallMemory newMemory() {
    return new CallMemory(places, places);
  }

  /**
   * @param ended gives up the place in line
   * @param timeoutMs after which work that hangs loses its turn
   */
  public <T> CompletableFuture<T> run(
      Supplier<CompletableFuture<T>> work,
      CompletableFuture<?> ended,
      long timeoutMs,
      Executor executor) {
    MemoryPool.Account place = places.newAccount();
    CompletableFuture<Boolean> turn = new CompletableFuture<>();
    CompletableFuture<T> result;
    if (place.reserve(WORK_BYTES, false, () -> turn.complete(true))) {
      result = CompletableFuture.completedFuture(true).thenCompose(begun -> work.get());
    } else {
      ended.thenRun(() -> turn.completeExceptionally(new TimeoutException()));
      result = turn.thenComposeAsync(begun -> work.get(), executor);
    }
    result
        .copy()
        .orTimeout(timeoutMs, TimeUnit.MILLISECONDS)
        .whenComplete((value, error) -> place.clear());
    return result;
  }
}
