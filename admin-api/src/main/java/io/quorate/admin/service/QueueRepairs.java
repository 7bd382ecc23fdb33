package io.quorate.admin.service;

import io.quorate.admin.Json;
import io.quorate.admin.v1.UndoOffer;
import io.quorate.raftqueue.api.access.AuditLog;
import io.quorate.raftqueue.api.access.ExclusiveAccess;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.Repair;
import io.quorate.raftqueue.api.message.Selector;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** What a user does to repair one queue. Refusals are thrown at once, or fail the future. */
public record QueueRepairs(Services services, UserDefinition user, String vhost, String name) {

  /**
   * A {@link Repair.Result} as both APIs name it.
   *
   * @param nextPosition null if the repair is complete
   * @param deletionMs null unless the repair is a deletion, as {@code undo}
   */
  public record RepairView(
      long messages,
      Map<String, Long> targets,
      @Json.Only({"position", "reason", "text"}) List<Repair.Skipped> skipped,
      long skippedTotal,
      @Nullable Long nextPosition,
      long lastPosition,
      @Nullable Long deletionMs,
      @Nullable UndoOffer undo) {}

  /** After this time a call tells where to continue, so that its caller sees progress. */
  private static final long CALL_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** By so much the clock of the node that has begun a deletion may be ahead. */
  private static final long MAX_SKEW_MS = TimeUnit.MINUTES.toMillis(10);

  /** Completes when each later leader of the queue knows it. */
  public CompletableFuture<?> setPaused(boolean isPaused) {
    services.access(user, vhost).pauseQueue(name);
    CompletableFuture<Outcome> answer = new CompletableFuture<>();
    return find("its readers choose their own pace, so stop them")
        .thenCompose(
            queue -> {
              services.broker().setPaused(queue.ref(), isPaused, answer::complete);
              return answer;
            })
        .thenAccept(
            outcome -> {
              if (outcome == Outcome.UNROUTED) {
                throw RefusedException.noQueue(name, vhost);
              } else if (outcome != Outcome.ACCEPTED) {
                throw new RefusedException(
                    Reason.UNAVAILABLE, "the queue did not confirm the change; try again");
              }
            });
  }

  /**
   * Whether a call goes through the whole queue. A node of release 0.4.0 ignores a selector, and
   * refuses the call only if it lacks "all". So the two go together only once no such node can be
   * in the cluster.
   */
  public boolean isForAll(boolean hasAll, Selector selector) {
    if (hasAll
        && selector.hasCondition()
        && services.catalog().membership().level() < Release.LEVEL_5) {
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          "invalid choice of messages: expected a selector without 'all' until the upgrade is"
              + " finished, because a node of release 0.4.0 would take all messages");
    }
    return hasAll || selector.hasCondition();
  }

  /**
   * The deletion that a call begins or continues; null if the call asks for none.
   *
   * @param beganMs 0 in the first call
   */
  public Commit.@Nullable Deletion deletion(Repair.Action action, long beganMs, boolean isForever) {
    long nowMs = System.currentTimeMillis();
    if (beganMs < 0 || beganMs > nowMs + MAX_SKEW_MS) { // its entry would outstay the retention
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          "invalid deletion_ms: expected 0 or that of an earlier reply, got " + beganMs);
    }
    return action == Repair.Action.DELETE || beganMs != 0 || isForever
        ? new Commit.Deletion(user.name(), beganMs == 0 ? nowMs : beganMs, isForever)
        : null;
  }

  /**
   * Deletes, moves or retries messages, for some seconds.
   *
   * @param isAwaited whether the caller can still receive the result
   * @param waitMs for the answers that tell whether a deletion can be undone
   */
  public CompletableFuture<RepairView> repair(
      Repair repair, BooleanSupplier isAwaited, long waitMs) {
    services.access(user, vhost).readQueue(name);
    long endNanos = System.nanoTime() + CALL_NANOS;
    BooleanSupplier hasTime = () -> isAwaited.getAsBoolean() && System.nanoTime() - endNanos < 0;
    return find("its messages stay until it is trimmed, and can be replayed to a queue")
        .thenCompose(
            queue ->
                services
                    .messages()
                    .repair(user, queue, repair, hasTime)
                    .whenComplete((result, failure) -> auditFailure(repair, failure))
                    .thenCompose(result -> report(queue, repair, result, waitMs)));
  }

  private CompletableFuture<RepairView> report(
      QueueDefinition queue, Repair repair, Repair.Result result, long waitMs) {
    audit(repair, result);
    Commit.Deletion deletion = repair.deletion();
    return DeletionUndo.of(services.broker(), queue, repair, result.messages(), waitMs)
        .thenApply(
            undo ->
                new RepairView(
                    result.messages(),
                    result.targets(),
                    result.skipped(),
                    result.skippedTotal(),
                    result.next() == 0 ? null : result.next(),
                    result.last(),
                    deletion == null ? null : deletion.timeMs(),
                    deletion == null ? null : undo));
  }

  /** The line of the call has only what was asked for. */
  private void audit(Repair repair, Repair.Result result) {
    if (!repair.isPlan() && result.messages() > 0) {
      String details =
          "%s: %d messages of queue '%s' in vhost '%s'%s"
              .formatted(
                  repair.action().label(),
                  result.messages(),
                  name,
                  vhost,
                  result.targets().isEmpty() ? "" : " to " + result.targets());
      AuditLog.write(
          "repair", Operation.REPAIR_MESSAGES.action(), "done", user.name(), "", details);
    }
  }

  /** The text of the failure tells how many messages were handled before it. */
  private void auditFailure(Repair repair, @Nullable Throwable failure) {
    if (!repair.isPlan() && failure != null) {
      String details =
          "%s in queue '%s' in vhost '%s': %s"
              .formatted(
                  repair.action().label(),
                  name,
                  vhost,
                  RefusedException.cause(failure).getMessage());
      AuditLog.write(
          "repair", Operation.REPAIR_MESSAGES.action(), "failed", user.name(), "", details);
    }
  }

  private CompletableFuture<QueueDefinition> find(String ofStream) {
    return services
        .findQueue(vhost, name)
        .thenApply(
            queue -> {
              require(
                  queue.queueType().givesMessagesUp(),
                  "expected a queue, got a stream: " + ofStream);
              require(
                  queue.has(QueueRole.Rule.MAY_BE_REPAIRED),
                  "the broker keeps its own state in it");
              return ExclusiveAccess.require(queue, null);
            });
  }

  private void require(boolean holds, String problem) {
    if (!holds) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          "cannot repair queue '%s' in vhost '%s': %s".formatted(name, vhost, problem));
    }
  }
}
