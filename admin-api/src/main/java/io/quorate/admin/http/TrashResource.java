package io.quorate.admin.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.admin.Json;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.trash.TrashOperations;
import io.quorate.admin.service.trash.TrashOperations.RestoreView;
import io.quorate.admin.service.trash.TrashOperations.TrashEntryView;
import io.quorate.admin.service.trash.TrashOperations.TrashView;
import io.quorate.admin.service.trash.Undo;
import io.quorate.admin.v1.UndoOffer;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Lists, restores and drops the entries of the trash. */
record TrashResource(Services services) implements Routes.Resource {

  static final String FOREVER = "forever boolean";
  static final String OFFER_UNDO = "offer-undo boolean";

  /** The reply to a removal, with the number of ready messages that it took. */
  record UndoView(long messages, @Json.Inline UndoOffer undo) {}

  @Override
  public void addTo(Routes routes) {
    String all = "/quorate/v1/trash";
    routes
        .get(all, Operation.LIST_TRASH, "lists the entries of the trash")
        .query("vhost string", "queue string")
        .oneLater(
            TrashView.class,
            call -> trash(call).list(call.query("vhost"), call.query("queue"), call.gathering()));
    routes
        .get(all + "/:id", Operation.GET_TRASH_ENTRY, "shows an entry of the trash")
        .oneLater(TrashEntryView.class, call -> trash(call).show(call.path("id")));
    routes
        .post(
            all + "/:id/restore",
            Operation.RESTORE_TRASH_ENTRY,
            "begins to restore an entry of the trash")
        .body("to string?", "after string?")
        .oneLater(
            RestoreView.class,
            call ->
                trash(call)
                    .restore(
                        call.path("id"),
                        call.body().text("to", ""),
                        call.body().text("after", "")));
    routes
        .delete(
            all + "/:id", Operation.DROP_TRASH_ENTRIES, "removes an entry of the trash for ever")
        .done(
            call ->
                trash(call)
                    .show(call.path("id"))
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
                  .thenCompose(ready -> offerUndo(call, kept, isPurge, ready));
            });
  }

  private static CompletableFuture<Reply> offerUndo(
      Call call, @Nullable QueueDefinition kept, boolean isPurge, long ready) {
    return call.flag("offer-undo")
        ? Undo.find(call.services().broker().trash(), kept, isPurge, ready, call.statsMs())
            .thenApply(undo -> Reply.ok(new UndoView(ready, undo)))
        : completedFuture(Reply.NO_CONTENT);
  }

  private TrashOperations trash(Call call) {
    return new TrashOperations(services, call.user());
  }
}
