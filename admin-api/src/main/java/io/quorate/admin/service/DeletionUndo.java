package io.quorate.admin.service;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.v1.UndoOffer;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.Repair;
import io.quorate.raftqueue.api.stats.QueueStats;
import io.quorate.raftqueue.api.trash.Trash;
import io.quorate.raftqueue.api.trash.TrashEntry;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Tells whether the deletion of single messages can be undone. */
final class DeletionUndo {

  private DeletionUndo() {}

  /**
   * The offer is empty for another repair, and if the leader does not answer in time.
   *
   * @param messages that this call has deleted, or would
   */
  static CompletableFuture<UndoOffer> of(
      Broker broker, QueueDefinition queue, Repair repair, long messages, long waitMs) {
    Commit.Deletion deletion = repair.deletion();
    if (deletion == null || deletion.isForever() || messages == 0) {
      return completedFuture(UndoOffer.getDefaultInstance());
    }
    Trash trash = broker.trash();
    String obstacle = trash.whySinglesNotKept(queue, broker.catalog().policiesAfter(List.of()));
    if (obstacle != null) {
      return completedFuture(offer("", obstacle));
    } else if (repair.isPlan()) {
      return broker
          .stats(queue.ref())
          .thenApply(stats -> offer("", trash.whyNoRoom(List.of(sizeOf(queue, stats, messages)))))
          .completeOnTimeout(UndoOffer.getDefaultInstance(), waitMs, TimeUnit.MILLISECONDS);
    }
    return trash
        .entriesOf(queue, waitMs)
        .thenApply(
            entries ->
                entries.stream()
                    .filter(entry -> isOf(deletion, entry))
                    .findFirst()
                    .map(entry -> offer(entry.id().toString(), whyLost(trash, entry)))
                    .orElse(UndoOffer.getDefaultInstance()));
  }

  private static Trash.Size sizeOf(QueueDefinition queue, QueueStats stats, long messages) {
    long bytes = stats.details() == null ? stats.bytes() : stats.details().bytes();
    return Trash.Size.estimate(queue, messages, bytes / Math.max(1, stats.messages()) * messages);
  }

  private static boolean isOf(Commit.Deletion deletion, TrashEntry entry) {
    return entry.cause() == TrashEntry.Cause.MESSAGES_DELETED
        && entry.timeMs() == deletion.timeMs()
        && Objects.equals(entry.user(), deletion.user());
  }

  private static @Nullable String whyLost(Trash trash, TrashEntry entry) {
    return entry.state() == TrashEntry.State.YIELDED
        ? entry.note()
        : trash.whyNoRoom(List.of(Trash.Size.of(entry)));
  }

  private static UndoOffer offer(String entry, @Nullable String obstacle) {
    UndoOffer.Builder offer = UndoOffer.newBuilder();
    return (obstacle == null ? offer.setEntry(entry) : offer.setObstacle(obstacle)).build();
  }
}
