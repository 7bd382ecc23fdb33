package io.quorate.raftqueue.cluster.backup;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Finds one moment at which all shards and the catalog are saved.
 *
 * <p>Each shard pauses at a mark in its log, where one replica takes its snapshot. When all have
 * paused, the catalog is read, and then all resume. So the snapshots are what the cluster had
 * committed at the moment of that read, as after a power cut of all nodes. Whatever carries a
 * message between shards survives such a crash, and so needs no rule of its own for backups.
 */
public final class ConsistentCut {
  /** The leader of a shard, with the methods of {@link io.quorate.raftqueue.shard.ShardReplica}. */
  public interface Leader {
    CompletableFuture<?> pause();

    CompletableFuture<?> resume();
  }

  private ConsistentCut() {}

  /**
   * Completes with the result of a read during which no shard has changed. Fails if a shard cannot
   * confirm that. The shards resume in both cases.
   */
  public static <T> CompletableFuture<T> take(
      List<? extends Leader> leaders, Supplier<CompletableFuture<T>> read) {
    CompletableFuture<T> result = askAll(leaders, Leader::pause).thenCompose(paused -> read.get());
    return result
        .handle((value, failure) -> askAll(leaders, Leader::resume))
        .thenCompose(resumed -> result.thenCompose(value -> resumed.thenApply(all -> value)));
  }

  /** Fails with the first failure, so that no shard pauses for a cut that cannot succeed. */
  private static CompletableFuture<Void> askAll(
      List<? extends Leader> leaders, Function<Leader, CompletableFuture<?>> step) {
    CompletableFuture<?>[] replies =
        leaders.stream().map(step).toArray(CompletableFuture<?>[]::new);
    CompletableFuture<Void> all = CompletableFuture.allOf(replies);
    for (CompletableFuture<?> reply : replies) {
      reply.whenComplete(
          (done, failure) -> {
            if (failure != null) {
              all.completeExceptionally(failure);
            }
          });
    }
    return all;
  }
}
