package io.quorate.admin.service.trash;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.Json;
import io.quorate.admin.service.Gathering;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.DropTrashEntriesResponse;
import io.quorate.admin.v1.RestoredDefinitions;
import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.SavedQueue;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.rights.AnswerPendingException;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.trash.Advice;
import io.quorate.raftqueue.api.trash.DefinitionEntry;
import io.quorate.raftqueue.api.trash.Trash;
import io.quorate.raftqueue.api.trash.TrashEntry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The trash as one user sees it. An entry needs the right to read its queue. Rights end with their
 * virtual host, so only administrators see the entries of a deleted one.
 */
public record TrashOperations(Services services, UserDefinition user) {

  private static final long SHARD_WAIT_MS = 5_000;

  /**
   * The message {@code TrashEntry} of trash.proto. It is a record, because HTTP shows the values of
   * arguments that protobuf's {@code Struct} would change, such as large integers.
   */
  public record TrashEntryView(
      String id,
      String kind,
      String name,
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
      List<SavedBindingView> bindings,
      List<String> contents) {}

  public record SavedBindingView(
      String vhost,
      String source,
      String destination,
      boolean toExchange,
      String routingKey,
      Map<String, Object> arguments) {
    static SavedBindingView of(BindingDefinition one) {
      return new SavedBindingView(
          one.vhost(),
          one.source(),
          one.destination(),
          !one.toQueue(),
          one.routingKey(),
          one.arguments());
    }
  }

  public record TrashView(List<TrashEntryView> entries, List<Integer> silentShards) {}

  /** A restore that has begun, or had ended before. */
  public record RestoreView(TrashEntryView entry, @Json.Inline RestoredDefinitions definitions) {}

  private TrashEntryView view(TrashEntry entry) {
    QueueDefinition queue = entry.queue().definition();
    Advice advice = Advice.of(entry.cause(), entry.newLimits());
    return new TrashEntryView(
        entry.id().toString(),
        DefinitionEntry.Kind.QUEUE.label(),
        entry.name(),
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
        queue.userArguments(),
        entry.queue().bindings().stream().map(SavedBindingView::of).toList(),
        List.of());
  }

  private Trash trash() {
    return services.broker().trash();
  }

  private boolean isOfDeletedVhost(TrashEntry entry) {
    VhostDefinition present = services.catalog().vhost(entry.vhost());
    return present == null || present.id() != entry.vhostId();
  }

  private DefinitionOperations definitions() {
    return new DefinitionOperations(services, user);
  }

  /** Who may delete a virtual host may undo that, also without permissions in it. */
  private boolean isUndoOfAdministrator(TrashEntry entry) {
    return entry.cause() == TrashEntry.Cause.VHOST_DELETED && Right.ADMINISTRATOR.isOf(user);
  }

  private boolean needsPermissions(TrashEntry entry) {
    return !isOfDeletedVhost(entry) && !isUndoOfAdministrator(entry);
  }

  private boolean isVisible(TrashEntry entry) {
    if (!needsPermissions(entry)) {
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
    } else if (needsPermissions(entry)) {
      services.access(Right.asClient(user, entry.vhost()), entry.vhost()).readQueue(entry.name());
    }
    return entry;
  }

  /** The right to read lets a user empty a queue, but not a stream. */
  private TrashEntry requireRightToEmpty(TrashEntry entry) {
    if (entry.queue().definition().isStream() && needsPermissions(entry)) {
      services.access(Right.asClient(user, entry.vhost()), entry.vhost()).deleteQueue(entry.name());
    }
    return entry;
  }

  /** An empty name stands for any. */
  public CompletableFuture<TrashView> list(String vhost, String queue, Gathering gathering) {
    String ofVhost = vhost.isEmpty() ? null : vhost;
    String ofName = queue.isEmpty() ? null : queue;
    // They are read first, so that the shards' answers have the messages of each deleted queue.
    List<DefinitionEntry> deleted = trash().definitions().list(ofVhost, ofName);
    return trash()
        .list(ofVhost, ofName, gathering.waitMs())
        .thenApplyAsync(
            all -> {
              all.silentShards().forEach(gathering::missShard);
              return merge(all, deleted);
            },
            services.executor());
  }

  private TrashView merge(Trash.Contents all, List<DefinitionEntry> deleted) {
    List<TrashEntryView> views =
        new ArrayList<>(all.entries().stream().filter(this::isVisible).map(this::view).toList());
    Map<Long, TrashEntry> withMessages = byDeletedQueue(all);
    for (int i = deleted.size() - 1; i >= 0; i--) {
      DefinitionEntry entry = deleted.get(i);
      QueueRef queue = entry.queue();
      boolean isAlone =
          queue == null
              || !(withMessages.containsKey(queue.id())
                  || all.silentShards().contains(queue.shard()));
      if (isAlone && definitions().isVisible(entry)) {
        views.add(definitions().summarize(entry));
      }
    }
    views.sort(Comparator.comparingLong(TrashEntryView::timeMs).reversed());
    return new TrashView(views, all.silentShards());
  }

  /**
   * The entries that stand for the definitions of their queues too, by the ids of these. One that
   * has yielded restores nothing, so it does not.
   */
  private static Map<Long, TrashEntry> byDeletedQueue(Trash.Contents all) {
    return all.entries().stream()
        .filter(entry -> entry.cause().isDeletion() && entry.state() != TrashEntry.State.YIELDED)
        .collect(
            Collectors.toMap(
                entry -> entry.queue().definition().ref().id(),
                entry -> entry,
                (latest, older) -> latest));
  }

  /** The id of a deleted queue's definition leads to the queue's messages, if it has left any. */
  private <T> CompletableFuture<T> resolve(
      String id,
      Function<DefinitionEntry, CompletableFuture<T>> ofDefinition,
      Function<String, CompletableFuture<T>> ofMessages) {
    OptionalLong number = DefinitionEntry.parseId(id);
    if (number.isEmpty()) {
      return ofMessages.apply(id);
    }
    DefinitionEntry entry = definitions().get(number.getAsLong());
    QueueRef queue = entry.queue();
    if (queue == null) {
      return completedFuture(entry).thenComposeAsync(ofDefinition, services.executor());
    }
    return trash()
        .list(entry.vhost(), entry.name(), SHARD_WAIT_MS)
        .thenComposeAsync(
            all -> {
              if (all.silentShards().contains(queue.shard())) {
                throw new RefusedException(
                    Reason.UNAVAILABLE,
                    "shard %d has not answered, and may have messages of entry %s"
                        .formatted(queue.shard(), id));
              }
              TrashEntry messages = byDeletedQueue(all).get(queue.id());
              return messages == null || !isVisible(messages)
                  ? ofDefinition.apply(entry)
                  : ofMessages.apply(messages.id().toString());
            },
            services.executor());
  }

  public CompletableFuture<TrashEntryView> show(String id) {
    return resolve(
        id,
        deleted -> completedFuture(definitions().show(deleted)),
        ofMessages -> get(ofMessages).thenApply(this::view));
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
    return resolve(
        id,
        deleted -> definitions().restore(deleted, to),
        ofMessages ->
            after.isEmpty() || DefinitionEntry.parseId(after).isPresent()
                ? restoreAfter(ofMessages, to, null)
                : get(after).thenCompose(older -> restoreAfter(ofMessages, to, older)));
  }

  private UserDefinition restorerOf(TrashEntry entry, String to) {
    return isUndoOfAdministrator(entry) && !isOfDeletedVhost(entry) && to.isEmpty()
        ? user.withPermissions(entry.vhost(), Permissions.ALL)
        : user;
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
              return new TargetPreparation(services, restorerOf(entry, to), modelFor(entry, to), to)
                  .run(entry.bytes())
                  .thenCompose(prepared -> requireRoute(entry, prepared))
                  .thenCompose(
                      prepared -> begin(entry, requireRaisedLimits(entry, prepared), after));
            });
  }

  /** A new queue under another name does not inherit the limit that has removed the messages. */
  private static SavedQueue modelFor(TrashEntry entry, String to) {
    SavedQueue saved = entry.queue();
    return to.isEmpty() || to.equals(entry.name())
        ? saved
        : new SavedQueue(
            entry.newLimits().removeFrom(saved.definition()),
            saved.bindings(),
            saved.bindingCount());
  }

  /** The shovel would take the restored messages, and put them into the trash again. */
  private CompletableFuture<TargetPreparation.Prepared> requireRoute(
      TrashEntry entry, TargetPreparation.Prepared prepared) {
    if (entry.cause() == TrashEntry.Cause.DEAD_LETTER_UNROUTABLE
        || entry.cause() == TrashEntry.Cause.DEAD_LETTER_REFUSED) {
      requireRouteForExpired(entry, prepared.target());
    }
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

  /** A time to live needs no consumer to make the same dead letters again. */
  private void requireRouteForExpired(TrashEntry entry, QueueDefinition target) {
    Catalog catalog = services.catalog();
    QueueSettings settings = catalog.settings(target);
    String name = settings.deadLetterExchange();
    boolean expireAgain =
        settings.messageTtl() != QueueSettings.UNLIMITED
            || (entry.hasExpiredLetters() && target.name().equals(entry.name()));
    if (!expireAgain || name == null || name.isEmpty()) {
      return;
    }
    ExchangeDefinition exchange = catalog.exchange(target.vhost(), name);
    if (exchange == null
        || (catalog.alternate(exchange) == null
            && catalog.bindingsFrom(target.vhost(), name).isEmpty())) {
      throw refusal(
          entry,
          "the messages would expire again in queue '%s', and its dead-letter exchange '%s' is missing or has no binding; mend that first, or restore into another queue"
              .formatted(target.name(), name));
    }
  }

  /** The limit would put the restored messages into the trash again. */
  private TargetPreparation.Prepared requireRaisedLimits(
      TrashEntry entry, TargetPreparation.Prepared prepared) {
    QueueDefinition target = prepared.target();
    if (entry.newLimits().isAnyKeptBy(DropLimits.of(services.catalog().settings(target)))) {
      throw refusal(
          entry,
          "queue '%s' has the limit that has removed these messages (%s); correct its policy or its arguments first, or restore into a queue without that limit"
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
    Map<TrashEntry.Id, TrashEntry> found = new LinkedHashMap<>();
    List<DefinitionEntry> deleted = new ArrayList<>();
    CompletableFuture<?> read = completedFuture(null);
    for (String id : new LinkedHashSet<>(ids)) {
      Supplier<CompletableFuture<Void>> note =
          () ->
              resolve(
                  id,
                  entry ->
                      completedFuture(definitions().requireRightToChange(entry))
                          .thenAccept(deleted::add),
                  ofMessages ->
                      get(ofMessages)
                          .thenApply(this::requireRightToEmpty)
                          .thenAccept(entry -> found.put(entry.id(), entry)));
      read =
          read.thenComposeAsync(
              before ->
                  AnswerPendingException.repeat(note, services.executor())
                      .exceptionallyCompose(
                          failure ->
                              RefusedException.is(failure, Reason.NOT_FOUND)
                                  ? completedFuture(null)
                                  : CompletableFuture.failedFuture(failure)),
              services.executor());
    }
    return read.thenCompose(all -> drop(List.copyOf(found.values()), deleted));
  }

  /** The messages go first, so that a drop still frees the disk if the catalog has no majority. */
  private CompletableFuture<DropTrashEntriesResponse> drop(
      List<TrashEntry> found, List<DefinitionEntry> deleted) {
    List<Long> numbers =
        Stream.concat(
                deleted.stream(),
                found.stream()
                    .filter(entry -> entry.cause().isDeletion())
                    .map(entry -> entry.queue().definition().ref().id())
                    .flatMap(queue -> Stream.ofNullable(trash().definitions().ofQueue(queue))))
            .map(DefinitionEntry::number)
            .toList();
    TrashAudit audit = new TrashAudit(user);
    return trash()
        .drop(found)
        .thenRun(() -> found.forEach(audit::dropped))
        .thenCompose(
            dropped ->
                numbers.isEmpty()
                    ? completedFuture(null)
                    : services
                        .changes()
                        .by(user)
                        .make(new CatalogChange.DropDefinitions(numbers), false)
                        .thenRun(() -> deleted.forEach(audit::dropped)))
        .thenApply(
            dropped ->
                DropTrashEntriesResponse.newBuilder()
                    .setEntries(found.size() + deleted.size())
                    .setMessages(found.stream().mapToLong(TrashEntry::remaining).sum())
                    .build());
  }
}
