package io.quorate.raftqueue.shard;

import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.ObjLongConsumer;

/**
 * Keeps the state of a shard unchanged for a moment, so that a backup can save all shards as they
 * are at one time. It belongs to one leadership, and is for the event loop only.
 *
 * <p>A pause begins and ends with a mark in the log. If this leadership commits both marks, no
 * other leader has written between them. So the proof of a pause needs no clock.
 */
final class BackupPauses {
  private final BatchPipeline pipeline;
  private final ObjLongConsumer<Runnable> schedule;
  private final Runnable onEnded;

  /** The marks of the present pauses. Several backups can run at a time. */
  private final Set<Long> pauses = new HashSet<>();

  /** One future for each mark in flight, in the order of the log. */
  private final ArrayDeque<CompletableFuture<Void>> inFlight = new ArrayDeque<>();

  /**
   * @param schedule runs a task after some milliseconds
   */
  BackupPauses(BatchPipeline pipeline, ObjLongConsumer<Runnable> schedule, Runnable onEnded) {
    this.onEnded = onEnded;
    this.pipeline = pipeline;
    this.schedule = schedule;
  }

  CompletableFuture<Void> pause(long mark, long limitMs) {
    pauses.add(mark);
    pipeline.setPaused(true);
    schedule.accept(() -> end(mark), limitMs);
    return propose(mark);
  }

  CompletableFuture<Void> resume(long mark) {
    return end(mark)
        ? propose(mark)
        : RefusedException.future(
            Reason.UNAVAILABLE, "it has gone on before all groups were saved");
  }

  private boolean end(long mark) {
    boolean wasPaused = pauses.remove(mark);
    if (wasPaused) {
      onEnded.run();
    }
    pipeline.setPaused(!pauses.isEmpty());
    return wasPaused;
  }

  private CompletableFuture<Void> propose(long mark) {
    CompletableFuture<Void> applied = new CompletableFuture<>();
    inFlight.add(applied);
    pipeline.proposeMark(mark);
    return applied;
  }

  void onMarkApplied() {
    inFlight.remove().complete(null);
  }

  void stop() {
    inFlight.forEach(mark -> mark.completeExceptionally(notLeading()));
  }

  static RefusedException notLeading() {
    return new RefusedException(Reason.UNAVAILABLE, "its leader has changed");
  }
}
