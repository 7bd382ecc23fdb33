package io.quorate.admin.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.trash.TargetPreparation;
import io.quorate.admin.service.trash.TrashOperations;
import io.quorate.admin.service.trash.Undo;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.trash.TrashEntry;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Lists, restores and drops the entries of the trash. */
record TrashResource(Services services) implements Routes.Resource {

  static final String FOREVER = "forever boolean";
  static final String OFFER_UNDO = "offer-undo boolean";

  /** See {@link TrashEntry}. */
  record TrashEntryView(
      String id,
      String vhost,
      boolean vhostDeleted,
      String queue,
      String type,
      String cause,
      @Nullable String user,
      long timeMs,
      long expiresMs,
      long messages,
      long restored,
      long remaining,
      long bytes,
      String state,
      String target,
      String note,
      Map<String, Object> arguments,
      List<SavedBindingView> bindings) {}

  record SavedBindingView(String source, String routingKey, Map<String, Object> arguments) {}

  record TrashView(List<TrashEntryView> entries, List<Integer> silentShards) {}

  record RestoreView(
      TrashEntryView entry,
      boolean queueDeclared,
      int bindings,
      int bindingsSkipped,
      List<String> reasons) {}

  /** See {@link Undo}. */
  record UndoView(long messages, String entry, String obstacle) {}

  @Override
  public void addTo(Routes routes) {
    String all = "/quorate/v1/trash";
    routes
        .get(all, Operation.LIST_TRASH, "lists the entries of the trash")
        .query("vhost string", "queue string")
        .oneLater(TrashView.class, this::list);
    routes
        .get(all + "/:id", Operation.GET_TRASH_ENTRY, "shows an entry of the trash")
        .oneLater(
            TrashEntryView.class,
            call -> trash(call).get(call.path("id")).thenApply(entry -> view(call, entry)));
    routes
        .post(
            all + "/:id/restore",
            Operation.RESTORE_TRASH_ENTRY,
            "begins to restore an entry of the trash")
        .body("to string?")
        .oneLater(RestoreView.class, this::restore);
    routes
        .delete(
            all + "/:id", Operation.DROP_TRASH_ENTRIES, "removes an entry of the trash for ever")
        .done(
            call ->
                trash(call)
                    .get(call.path("id"))
                    .thenCompose(found -> trash(call).drop(List.of(call.path("id")))));
  }

  /**
   * Completes the route of a purge or a deletion. It replies as RabbitMQ does, unless the caller
   * asks how to undo it.
   *
   * @param removal completes with the number of ready messages
   */
  static void addRemoval(
      Routes.Route route, boolean isPurge, Function<Call, CompletableFuture<Long>> removal) {
    route
        .query(FOREVER, OFFER_UNDO)
        .reply(
            Map.of(204, Schema.NONE, 200, Schema.of(UndoView.class)),
            call -> {
              QueueDefinition kept =
                  call.flag("forever")
                      ? null
                      : call.catalog().queue(call.vhost(), call.path("queue"));
              return removal
                  .apply(call)
                  .thenCompose(
                      ready ->
                          call.flag("offer-undo")
                              ? Undo.find(
                                      call.services().broker().trash(),
                                      kept,
                                      isPurge,
                                      ready,
                                      call.statsMs())
                                  .thenApply(
                                      undo ->
                                          Reply.ok(
                                              new UndoView(ready, undo.entry(), undo.obstacle())))
                              : completedFuture(Reply.NO_CONTENT));
            });
  }

  private TrashOperations trash(Call call) {
    return new TrashOperations(services, call.user());
  }

  private CompletableFuture<TrashView> list(Call call) {
    return trash(call)
        .list(
            call.query().getOrDefault("vhost", ""),
            call.query().getOrDefault("queue", ""),
            call.statsMs())
        .thenApply(
            contents ->
                new TrashView(
                    contents.entries().stream().map(entry -> view(call, entry)).toList(),
                    contents.silentShards()));
  }

  private CompletableFuture<RestoreView> restore(Call call) {
    return trash(call)
        .restore(call.path("id"), call.body().text("to", ""))
        .thenApply(
            begun -> {
              TargetPreparation.Account account = begun.definitions();
              return new RestoreView(
                  view(call, begun.entry()),
                  account.isQueueDeclared(),
                  account.bindings(),
                  account.bindingsSkipped(),
                  account.reasons());
            });
  }

  private TrashEntryView view(Call call, TrashEntry entry) {
    QueueDefinition queue = entry.queue().definition();
    return new TrashEntryView(
        entry.id().toString(),
        entry.vhost(),
        trash(call).isOfDeletedVhost(entry),
        entry.name(),
        queue.type(),
        entry.cause().name().toLowerCase(Locale.ROOT),
        entry.user(),
        entry.timeMs(),
        entry.expiresMs(),
        entry.messages(),
        entry.restored(),
        entry.remaining(),
        entry.bytes(),
        entry.state().name().toLowerCase(Locale.ROOT),
        entry.target(),
        entry.note(),
        queue.arguments(),
        entry.queue().bindings().stream()
            .map(one -> new SavedBindingView(one.source(), one.routingKey(), one.arguments()))
            .toList());
  }
}
