package io.quorate.raftqueue.catalog.replica;

import io.quorate.raftqueue.raft.RaftGroup;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Makes reads of the local catalog linearizable: waits until this node has applied every change
 * that was complete before. Does the same for the replicas of shards. Retries while there is no
 * leader; the caller sets the timeout. Thread-safe.
 */
public final class ReadBarrier {

  /** The first attempt may only have woken the leader. */
  private static final long FIRST_RETRY_MS = 5;

  private static final long RETRY_MS = 50;

  private final Map<Integer, RaftGroup> groups;
  private final ScheduledExecutorService background;
  private final BooleanSupplier closed;

  /** With the group of each. */
  private final Map<CompletableFuture<Void>, Integer> waiting = new ConcurrentHashMap<>();

  /**
   * @param groups by number; contains the catalog group once it has started
   * @param closed whether to stop the retries
   */
  public ReadBarrier(
      Map<Integer, RaftGroup> groups, ScheduledExecutorService background, BooleanSupplier closed) {
    this.groups = groups;
    this.background = background;
    this.closed = closed;
  }

  public CompletableFuture<Void> await() {
    return await(RaftGroup.CATALOG);
  }

  /**
   * @param group of which this node has a replica
   */
  public CompletableFuture<Void> await(int group) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    waiting.put(done, group);
    done.whenComplete((ok, failure) -> waiting.remove(done));
    attempt(group, done, FIRST_RETRY_MS);
    return done;
  }

  /** Asks the new leader at once: a question to a frozen one fails only after seconds. */
  public void onNewLeader(int group) {
    RaftGroup replica = groups.get(group);
    List<CompletableFuture<Void>> earlier =
        waiting.entrySet().stream()
            .filter(one -> one.getValue() == group)
            .map(Map.Entry::getKey)
            .toList();
    if (replica != null && !earlier.isEmpty() && !closed.getAsBoolean()) {
      CompletableFuture.supplyAsync(replica::readBarrier, background)
          .thenCompose(barrier -> barrier)
          .thenRun(() -> earlier.forEach(done -> done.complete(null)));
    }
  }

  private void attempt(int group, CompletableFuture<Void> done, long retryMs) {
    RaftGroup replica = groups.get(group);
    if (done.isDone() || replica == null || closed.getAsBoolean()) {
      done.cancel(false);
      return;
    }
    replica
        .readBarrier()
        .whenComplete(
            (ok, failure) -> {
              if (failure == null) {
                done.complete(null);
              } else if (!closed.getAsBoolean()) {
                background.schedule(
                    () -> attempt(group, done, RETRY_MS), retryMs, TimeUnit.MILLISECONDS);
              }
            });
  }
}
