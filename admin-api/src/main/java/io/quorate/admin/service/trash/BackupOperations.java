package io.quorate.admin.service.trash;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.BackupProgress;
import io.quorate.admin.v1.BackupUpload;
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
import org.jspecify.annotations.Nullable;

/**
 * Restores one queue of a backup, whose messages an administrator sends.
 *
 * @param source names the queue in its backup
 */
public record BackupOperations(Services services, UserDefinition user, String source) {

  private static final int PAGE_MESSAGES = 100;

  /** Declares and binds the target. The result tells how far an earlier attempt has got. */
  public CompletableFuture<BackupProgress> begin(BackupUpload request) {
    SavedQueue saved = services.broker().trash().decode(request.getData());
    TargetPreparation preparation =
        new TargetPreparation(
            services, callerIn(saved.definition().vhost()), saved, request.getTo());
    if (isSpared(request, saved, preparation.existing())) {
      return completedFuture(BackupProgress.newBuilder().setIsSpared(true).build());
    }
    return findProgress(preparation, saved, request.getLastPosition())
        .thenCompose(
            position ->
                preparation
                    .run(position == 0 ? request.getBytes() : 0)
                    .thenCompose(
                        prepared -> holdIfNew(prepared, position).thenApply(held -> prepared))
                    .thenApply(
                        prepared -> {
                          new TrashAudit(user)
                              .restoreBegun(
                                  Operation.RESTORE_QUEUE, saved.definition(), prepared.target());
                          return BackupProgress.newBuilder()
                              .setPosition(position)
                              .setTargetId(prepared.target().ref().id())
                              .setTarget(prepared.target().name())
                              .setDefinitions(prepared.definitions())
                              .build();
                        }));
  }

  private UserDefinition callerIn(String vhost) {
    return VhostFromBackup.withRights(user, vhost, services.catalog());
  }

  /** Only within one cluster does an id name the same queue. */
  private boolean isSpared(
      BackupUpload request, SavedQueue saved, @Nullable QueueDefinition existing) {
    return existing != null
        && !request.getSparedCluster().isEmpty()
        && existing.ref().id() == saved.definition().ref().id()
        && request.getSparedCluster().equals(services.catalog().membership().clusterId());
  }

  /** A repetition must not hold again what an operator has released. */
  private CompletableFuture<?> holdIfNew(TargetPreparation.Prepared prepared, long position) {
    return position == 0
        ? holds().holdFor(prepared.target(), SavedPart.getDefaultInstance())
        : completedFuture(null);
  }

  private RestoreHolds holds() {
    return new RestoreHolds(services, user);
  }

  /** Completes with the position up to which the target has the saved messages already. */
  private CompletableFuture<Long> findProgress(
      TargetPreparation preparation, SavedQueue saved, long lastPosition) {
    QueueDefinition existing = preparation.existing();
    if (existing == null || !existing.ref().replicated()) {
      return completedFuture(0L);
    }
    boolean isOriginal =
        existing.ref().id() == saved.definition().ref().id()
            && existing.name().equals(saved.definition().name());
    return services
        .broker()
        .trash()
        .store(requireTarget(existing.ref().id()), source, SavedPart.getDefaultInstance())
        .thenCompose(
            earlier -> {
              boolean isFirst = earlier.position() == 0;
              CompletableFuture<Long> oldest =
                  isFirst && isOriginal
                      ? oldestPosition(existing)
                      : completedFuture(Long.MAX_VALUE);
              return oldest.thenApply(
                  position -> {
                    if (position <= lastPosition) {
                      throw preparation.refusal(
                          "it still has messages of the backup, which it would get twice");
                    }
                    return earlier.position();
                  });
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

  private QueueDefinition requireTarget(long targetId) {
    QueueDefinition target = services.catalog().queue(targetId);
    if (target == null || !target.has(QueueRole.Rule.MAY_BE_FILLED)) {
      throw new RefusedException(
          Reason.NOT_FOUND, "the target was deleted, or only the broker fills it");
    }
    String vhost = target.vhost();
    services.access(Right.asClient(callerIn(vhost), vhost), vhost).fillQueue(target.name());
    return target;
  }

  /** Follows the last messages. The result tells what the operator has to know of the target. */
  public CompletableFuture<BackupProgress> end(long targetId, SavedPart part) {
    QueueDefinition target = requireTarget(targetId);
    CompletableFuture<Boolean> hasOffsets =
        part.hasEnd()
            ? services.broker().trash().endStream(target, part.getEnd())
            : completedFuture(false);
    return hasOffsets.thenCombine(
        holds().limitToPresent(targetId),
        (isAligned, isHeld) ->
            BackupProgress.newBuilder().setHasSavedOffsets(isAligned).setIsHeld(isHeld).build());
  }

  /** See {@link Trash#store}. */
  public CompletableFuture<BackupProgress> store(long targetId, SavedPart part) {
    QueueDefinition target = requireTarget(targetId);
    return holds()
        .holdFor(target, part)
        .thenCompose(held -> services.broker().trash().store(target, source, part))
        .thenApply(
            step ->
                BackupProgress.newBuilder()
                    .setPosition(step.position())
                    .setMessages(step.messages())
                    .build());
  }
}
