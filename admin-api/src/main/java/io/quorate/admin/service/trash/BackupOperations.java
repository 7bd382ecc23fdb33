package io.quorate.admin.service.trash;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.message.v1.SavedPart;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.SavedQueue;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.trash.Trash;
import java.util.concurrent.CompletableFuture;

/**
 * Restores one queue of a backup, whose messages an administrator sends.
 *
 * @param source names the queue in its backup
 */
public record BackupOperations(Services services, UserDefinition user, String source) {

  private static final int PAGE_MESSAGES = 100;

  /**
   * @param position the target has the saved messages up to this one from an earlier attempt
   */
  public record Begun(TargetPreparation.Prepared prepared, long position) {}

  /**
   * Declares and binds the target.
   *
   * @param to empty for the old name
   */
  public CompletableFuture<Begun> begin(
      ByteString label, String to, long bytes, long lastPosition) {
    SavedQueue saved = services.broker().trash().decode(label);
    return prepare(saved, to, bytes, lastPosition)
        .thenApply(
            begun -> {
              new TrashAudit(user)
                  .restoreBegun(
                      Operation.RESTORE_QUEUE, saved.definition(), begun.prepared().target());
              return begun;
            });
  }

  private CompletableFuture<Begun> prepare(
      SavedQueue saved, String to, long bytes, long lastPosition) {
    TargetPreparation preparation = new TargetPreparation(services, user, saved, to);
    QueueDefinition existing = preparation.existing();
    if (existing == null || !existing.ref().replicated()) {
      return preparation.run(bytes).thenApply(prepared -> new Begun(prepared, 0));
    }
    boolean isOriginal =
        existing.ref().id() == saved.definition().ref().id()
            && existing.name().equals(saved.definition().name());
    return store(existing.ref().id(), SavedPart.getDefaultInstance())
        .thenCompose(
            earlier -> {
              boolean isFirst = earlier.position() == 0;
              CompletableFuture<Long> oldest =
                  isFirst && isOriginal
                      ? oldestPosition(existing)
                      : completedFuture(Long.MAX_VALUE);
              return oldest
                  .thenCompose(
                      position -> {
                        if (position <= lastPosition) {
                          throw preparation.refusal(
                              "it still has messages of the backup, which it would get twice");
                        }
                        return preparation.run(isFirst ? bytes : 0);
                      })
                  .thenApply(prepared -> new Begun(prepared, earlier.position()));
            });
  }

  private CompletableFuture<Long> oldestPosition(QueueDefinition queue) {
    if (queue.isStream()) {
      return services
          .broker()
          .streams()
          .stats(queue.ref())
          .thenApply(
              stats ->
                  stats.firstOffset() == stats.nextOffset()
                      ? Long.MAX_VALUE
                      : stats.firstOffset() + 1);
    }
    return firstPositionFrom(queue, PeekOptions.FRONT);
  }

  /** Skips waiting dead letters: a purge leaves them, and no consumer of the queue gets them. */
  private CompletableFuture<Long> firstPositionFrom(QueueDefinition queue, long from) {
    return services
        .broker()
        .peek(queue.ref(), new PeekOptions(from, false, PAGE_MESSAGES, 0))
        .thenCompose(
            page -> {
              for (PeekedMessage message : page.messages()) {
                if (message.getState() != PeekedMessage.State.DEAD_LETTER) {
                  return completedFuture(message.getDelivery().getPosition());
                }
              }
              return page.next() == 0
                  ? completedFuture(Long.MAX_VALUE)
                  : firstPositionFrom(queue, page.next());
            });
  }

  /** See {@link Trash#store}. */
  public CompletableFuture<Trash.Step> store(long targetId, SavedPart part) {
    QueueDefinition target = services.catalog().queue(targetId);
    if (target == null || !target.has(QueueRole.Rule.MAY_BE_FILLED)) {
      throw new RefusedException(
          Reason.NOT_FOUND, "the target was deleted, or only the broker fills it");
    }
    services.access(Right.asClient(user, target.vhost()), target.vhost()).fillQueue(target.name());
    return services.broker().trash().store(target, source, part);
  }
}
