package io.quorate.admin.service;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Makes many asynchronous calls, a limited number of them concurrently, without blocking. */
final class ConcurrentCalls {

  private ConcurrentCalls() {}

  /**
   * The results in the order of the items. Fails when the first call fails.
   *
   * @param limit maximum concurrent calls, at least 1
   */
  static <A, B> CompletableFuture<List<B>> all(
      List<A> items, int limit, Executor executor, Function<A, CompletableFuture<B>> call) {
    Batch<A, B> batch = new Batch<>(items, executor, call);
    CompletableFuture<?>[] workers =
        IntStream.range(0, Math.min(limit, items.size()))
            .mapToObj(i -> batch.startWorker())
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture<List<B>> result = new CompletableFuture<>();
    Arrays.stream(workers)
        .forEach(
            worker ->
                worker.whenComplete(
                    (done, error) -> {
                      if (error != null) {
                        result.completeExceptionally(error);
                      }
                    }));
    CompletableFuture.allOf(workers).thenRun(() -> result.complete(batch.results()));
    return result;
  }

  private static final class Batch<A, B> {
    private final List<A> items;
    private final Executor executor;
    private final Function<A, CompletableFuture<B>> call;
    private final AtomicInteger next = new AtomicInteger();
    private final AtomicReferenceArray<B> results;

    Batch(List<A> items, Executor executor, Function<A, CompletableFuture<B>> call) {
      this.items = items;
      this.executor = executor;
      this.call = call;
      this.results = new AtomicReferenceArray<>(items.size());
    }

    CompletableFuture<Void> startWorker() {
      CompletableFuture<Void> done = new CompletableFuture<>();
      step(done);
      return done;
    }

    /** Loops over calls that are complete immediately, so that the stack stays flat. */
    private void step(CompletableFuture<Void> done) {
      try {
        for (int i = next.getAndIncrement(); i < items.size(); i = next.getAndIncrement()) {
          int index = i;
          CompletableFuture<B> result = call.apply(items.get(index));
          if (!result.isDone()) {
            result.whenCompleteAsync(
                (value, error) -> {
                  if (error != null) {
                    done.completeExceptionally(error);
                  } else {
                    results.set(index, value);
                    step(done);
                  }
                },
                executor);
            return;
          }
          results.set(index, result.join());
        }
        done.complete(null);
      } catch (RuntimeException e) {
        done.completeExceptionally(e);
      }
    }

    List<B> results() {
      List<B> list = new ArrayList<>(items.size());
      for (int i = 0; i < items.size(); i++) {
        list.add(results.get(i));
      }
      return list;
    }
  }
}
