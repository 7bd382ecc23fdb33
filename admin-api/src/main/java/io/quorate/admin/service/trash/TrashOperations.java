package io.quorate.admin.service.trash;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.Json;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.DropTrashEntriesResponse;
import io.quorate.admin.v1.RestoredDefinitions;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.rights.AnswerPendingException;
import io.quorate.raftqueue.api.trash.Advice;
import io.quorate.raftqueue.api.trash.Trash;
import io.quorate.raftqueue.api.trash.TrashEntry;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The trash as one user sees it. An entry needs the right to read its queue. Rights end with their
 * virtual host, so only administrators see the entries of a deleted one.
 */
public record TrashOperations(Services services, UserDefinition user) {

  /**
   * The message {@code TrashEntry} of trash.proto. It is a record, because HTTP shows the values of
   * arguments that protobuf's {@code Struct} would change, such as large integers.
   */
  public record TrashEntryView(
      String id,
      String vhost,
      boolean vhostDeleted,
      String queue,
      String type,
      String cause,
      String reason,
      String remedy,
      @Nullable String user,
      long timeMs,
      long lastMs,
      long expiresMs,
      long messages,
      long restored,
      long remaining,
      long bytes,
      String state,
      String target,
      String note,
      Map<String, Object> arguments,
      @Json.Only({"source", "routing_key", "arguments"}) List<BindingDefinition> bindings) {}

  public record TrashView(List<TrashEntryView> entries, List<Integer> silentShards) {}

  /** A restore that has begun, or had ended before. */
  public record RestoreView(TrashEntryView entry, @Json.Inline RestoredDefinitions definitions) {}

  private TrashEntryView view(TrashEntry entry) {
    QueueDefinition queue = entry.queue().definition();
    Advice advice = Advice.of(entry.cause(), entry.newLimits());
    return new TrashEntryView(
        entry.id().toString(),
        entry.vhost(),
        isOfDeletedVhost(entry),
        entry.name(),
        queue.type(),
        entry.cause().label(),
        advice.reason(),
        advice.remedy(),
        entry.user(),
        entry.timeMs(),
        entry.lastMs(),
        entry.expiresMs(),
        entry.messages(),
        entry.restored(),
        entry.remaining(),
        entry.bytes(),
        entry.state().name().toLowerCase(Locale.ROOT),
        entry.target(),
        entry.note(),
        queue.arguments(),
        entry.queue().bindings());
  }

  private Trash trash() {
    return services.broker().trash();
  }

  private boolean isOfDeletedVhost(TrashEntry entry) {
    VhostDefinition present = services.catalog().vhost(entry.vhost());
    return present == null || present.id() != entry.vhostId();
  }

  private boolean isVisible(TrashEntry entry) {
    if (isOfDeletedVhost(entry)) {
      return Right.ADMINISTRATOR.isOf(user);
    }
    Access access =
        Access.of(services.catalog(), Right.asClient(user, entry.vhost()), entry.vhost());
    return access != null && access.mayReadQueue(entry.name());
  }

  /**
   * Unlike a list, which shows only names and figures, this also asks a backend that decides
   * rights.
   */
  private TrashEntry requireRight(TrashEntry entry) {
    if (!isVisible(entry)) {
      throw entry.id().notFound();
    } else if (!isOfDeletedVhost(entry)) {
      services.access(Right.asClient(user, entry.vhost()), entry.vhost()).readQueue(entry.name());
    }
    return entry;
  }

  /** The right to read lets a user empty a queue, but not a stream. */
  private TrashEntry requireRightToEmpty(TrashEntry entry) {
    if (entry.queue().definition().isStream() && !isOfDeletedVhost(entry)) {
      services.access(Right.asClient(user, entry.vhost()), entry.vhost()).deleteQueue(entry.name());
    }
    return entry;
  }

  /** An empty name stands for any. */
  public CompletableFuture<TrashView> list(String vhost, String queue, long waitMs) {
    return trash()
        .list(vhost.isEmpty() ? null : vhost, queue.isEmpty() ? null : queue, waitMs)
        .thenApplyAsync(
            all ->
                new TrashView(
                    all.entries().stream().filter(this::isVisible).map(this::view).toList(),
                    all.silentShards()),
            services.executor());
  }

  public CompletableFuture<TrashEntryView> show(String id) {
    return get(id).thenApply(this::view);
  }

  private CompletableFuture<TrashEntry> get(String id) {
    return trash()
        .get(TrashEntry.Id.parse(id))
        .thenApplyAsync(this::requireRight, services.executor());
  }

  /**
   * @param to empty for the target of a restore under way, or else the old name
   * @param after an older entry whose restore has to end first; empty for none
   */
  public CompletableFuture<RestoreView> restore(String id, String to, String after) {
    return after.isEmpty()
        ? restoreAfter(id, to, null)
        : get(after).thenCompose(older -> restoreAfter(id, to, older));
  }

  private CompletableFuture<RestoreView> restoreAfter(
      String id, String to, @Nullable TrashEntry after) {
    return get(id)
        .thenApply(this::requireRightToEmpty)
        .thenCompose(
            entry -> {
              boolean isSameTarget = to.isEmpty() || to.equals(entry.target());
              if (entry.state() == TrashEntry.State.YIELDED) {
                throw refusal(entry, "its messages were removed, because " + entry.note());
              } else if (entry.state() != TrashEntry.State.KEPT && isSameTarget) {
                return completedFuture(
                    new RestoreView(view(entry), RestoredDefinitions.getDefaultInstance()));
              } else if (entry.state() == TrashEntry.State.RESTORED) {
                throw refusal(
                    entry, "its messages have returned into queue '%s'".formatted(entry.target()));
              }
              return new TargetPreparation(services, user, entry.queue(), to)
                  .run(entry.bytes())
                  .thenCompose(prepared -> requireRoute(entry, prepared))
                  .thenCompose(
                      prepared -> begin(entry, requireRaisedLimits(entry, prepared), after));
            });
  }

  /** The shovel would take the restored messages, and put them into the trash again. */
  private CompletableFuture<TargetPreparation.Prepared> requireRoute(
      TrashEntry entry, TargetPreparation.Prepared prepared) {
    if (entry.cause() != TrashEntry.Cause.UNROUTABLE) {
      return completedFuture(prepared);
    }
    return services
        .bridges()
        .shovelWithoutRoute(prepared.target())
        .thenApply(
            shovel -> {
              if (shovel != null) {
                throw refusal(
                    entry,
                    "shovel '%s' reads queue '%s', and its exchange had no queue for them; add the binding, and restart the shovel if that exchange is in another broker, or restore into another queue"
                        .formatted(shovel, prepared.target().name()));
              }
              return prepared;
            });
  }

  /** The limit would hold when the restored messages come, and so destroy them. */
  private TargetPreparation.Prepared requireRaisedLimits(
      TrashEntry entry, TargetPreparation.Prepared prepared) {
    QueueDefinition target = prepared.target();
    if (entry.newLimits().isAnyKeptBy(DropLimits.of(services.catalog().settings(target)))) {
      throw refusal(
          entry,
          "queue '%s' has the limit that has removed these messages (%s); correct its policy first, or restore into a queue without that limit"
              .formatted(target.name(), entry.newLimits().describe()));
    }
    return prepared;
  }

  private CompletableFuture<RestoreView> begin(
      TrashEntry entry, TargetPreparation.Prepared prepared, @Nullable TrashEntry after) {
    return trash()
        .restore(entry, prepared.target(), after)
        .thenApply(
            begun -> {
              new TrashAudit(user)
                  .restoreBegun(
                      Operation.RESTORE_TRASH_ENTRY, entry.queue().definition(), prepared.target());
              return new RestoreView(view(begun), prepared.definitions());
            });
  }

  private static RefusedException refusal(TrashEntry entry, String problem) {
    return new RefusedException(
        Reason.PRECONDITION_FAILED,
        "cannot restore entry %s of queue '%s': %s".formatted(entry.id(), entry.name(), problem));
  }

  /** Counts those of the entries that existed for this user. */
  public CompletableFuture<DropTrashEntriesResponse> drop(List<String> ids) {
    List<TrashEntry> found = new ArrayList<>();
    CompletableFuture<?> read = completedFuture(null);
    for (String id : new LinkedHashSet<>(ids)) {
      read =
          read.thenComposeAsync(
              before ->
                  AnswerPendingException.repeat(
                          () -> get(id).thenApply(this::requireRightToEmpty), services.executor())
                      .thenAccept(found::add)
                      .exceptionallyCompose(
                          failure ->
                              RefusedException.is(failure, Reason.NOT_FOUND)
                                  ? completedFuture(null)
                                  : CompletableFuture.failedFuture(failure)),
              services.executor());
    }
    return read.thenCompose(all -> trash().drop(found))
        .thenApply(
            dropped -> {
              found.forEach(new TrashAudit(user)::dropped);
              return DropTrashEntriesResponse.newBuilder()
                  .setEntries(found.size())
                  .setMessages(found.stream().mapToLong(TrashEntry::remaining).sum())
                  .build();
            });
  }
}
