package io.quorate.admin.service.trash;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;

/** Makes many changes of the catalog that do not depend on each other. */
final class Batches {

  /** So many changes are requested together, so that they share entries of the log. */
  private static final int AT_ONCE = 100;

  private Batches() {}

  /** No batch follows one in which a change has failed. */
  static <T> CompletableFuture<?> run(
      List<T> all, Function<T, CompletableFuture<?>> change, Executor executor) {
    CompletableFuture<?> done = CompletableFuture.completedFuture(null);
    for (int from = 0; from < all.size(); from += AT_ONCE) {
      List<T> some = all.subList(from, Math.min(all.size(), from + AT_ONCE));
      done =
          done.thenComposeAsync(
              before ->
                  CompletableFuture.allOf(
                      some.stream().map(change).toArray(CompletableFuture<?>[]::new)),
              executor);
    }
    return done;
  }
}
