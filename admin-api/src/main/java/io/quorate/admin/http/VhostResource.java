package io.quorate.admin.http;

import io.quorate.admin.Json;
import io.quorate.admin.definitions.VhostItem;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.Accounts;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.trash.Undo;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Virtual hosts and their limits. */
record VhostResource(Services services) implements Routes.Resource {

  record VhostView(
      String name,
      String description,
      List<String> tags,
      String defaultQueueType,
      boolean protectedFromDeletion,
      Metadata metadata,
      boolean tracing,
      String retryCounts,
      Map<String, String> clusterState,
      @Json.Inline @Nullable Quota quota,
      @Json.Inline @Nullable VhostFigures figures) {}

  record Quota(long maxBytes, @Nullable Long usedBytes) {}

  record Metadata(
      String description,
      List<String> tags,
      String defaultQueueType,
      @Nullable Boolean protectedFromDeletion) {}

  /** Of a virtual host or of a user. */
  record LimitsView(@Nullable String vhost, @Nullable String user, Map<String, Long> value) {}

  @Override
  public void addTo(Routes routes) {
    routes
        .get("/vhosts", Operation.LIST_VHOSTS, "virtual hosts")
        .query(Call.DISABLE_STATS)
        .listLater(VhostView.class, call -> describe(call, call.vhosts().toList()));
    routes
        .get("/vhosts/:vhost", Operation.LIST_VHOSTS, "a virtual host")
        .query(Call.DISABLE_STATS)
        .oneLater(
            VhostView.class,
            call ->
                find(call, call.vhost())
                    .thenCompose(vhost -> describe(call, List.of(vhost)))
                    .thenApply(one -> one.get(0)));
    routes
        .put("/vhosts/:name", Operation.PUT_VHOST, "creates or changes a virtual host")
        .creates(call -> DefinitionName.ofVhost(call.path("name")))
        .body(
            "description string?",
            "tags array?",
            "default_queue_type string?",
            "tracing boolean?",
            "retry_counts string?")
        .body("protected_from_deletion boolean?", "limits object?", "metadata object?")
        .created(this::put);
    routes
        .delete(
            "/vhosts/:name",
            Operation.DELETE_VHOST,
            "deletes a virtual host with all that is in it")
        .query(TrashResource.FOREVER, TrashResource.OFFER_UNDO)
        .reply(Map.of(204, Schema.NONE, 200, Schema.of(Undo.VhostUndo.class)), this::delete);
    String protection = "/vhosts/:vhost/deletion/protection";
    routes
        .post(protection, Operation.PUT_VHOST, "protects a virtual host from deletion")
        .done(call -> protect(call, true));
    routes
        .delete(protection, Operation.PUT_VHOST, "allows the deletion of a virtual host")
        .done(call -> protect(call, false));
    routes
        .post(
            "/vhosts/:vhost/start/:node",
            Operation.PUT_VHOST,
            "does nothing: virtual hosts never stop")
        .done(call -> CompletableFuture.completedFuture(true));
    routes
        .get("/vhost-limits", Operation.LIST_VHOSTS, "limits of virtual hosts")
        .list(LimitsView.class, this::limits);
    routes
        .get("/vhost-limits/:vhost", Operation.LIST_VHOSTS, "limits of a virtual host")
        .list(LimitsView.class, this::limits);
    String limit = "/vhost-limits/:vhost/:limit";
    routes
        .put(limit, Operation.PUT_VHOST, "sets a limit")
        .body("value integer")
        .done(call -> setLimit(call, call.body().require("value").longInteger("value", -1)));
    routes.delete(limit, Operation.PUT_VHOST, "removes a limit").done(call -> setLimit(call, -1));
  }

  private static CompletableFuture<VhostDefinition> find(Call call, String name) {
    return call.find(() -> call.catalog().vhost(name), "vhost_not_found");
  }

  private CompletableFuture<List<VhostView>> describe(Call call, List<VhostDefinition> vhosts) {
    return VhostFigures.collect(call)
        .thenApply(
            figures ->
                vhosts.stream().map(one -> describe(one, figures.apply(one.name()))).toList());
  }

  private VhostView describe(VhostDefinition vhost, @Nullable VhostFigures figures) {
    String type = Objects.requireNonNullElse(services.broker().defaultQueueType(vhost), "classic");
    Map<String, String> states = new TreeMap<>();
    for (ClusterStatus.Node node : services.status().nodes()) {
      states.put(node.name(), node.reachable() ? "running" : "stopped");
    }
    Metadata metadata =
        new Metadata(vhost.description(), vhost.tags(), type, vhost.isProtected() ? true : null);
    Long quota = vhost.limits().get(VhostDefinition.MAX_BYTES);
    return new VhostView(
        vhost.name(),
        vhost.description(),
        vhost.tags(),
        type,
        vhost.isProtected(),
        metadata,
        vhost.isTracing(),
        vhost.retryCounts().label(),
        states,
        quota == null ? null : new Quota(quota, services.quotaUse().of(vhost.name())),
        figures);
  }

  private CompletableFuture<Boolean> put(Call call) {
    call.input().checkFields(call.body().item("limits"), VhostDefinition.LIMITS);
    call.input().checkFields(call.body().item("metadata"), VhostItem.OF_METADATA);
    return call.services()
        .accounts()
        .putVhost(
            call.user(),
            call.path("name"),
            false,
            old ->
                new VhostItem(call.body())
                    .applyTo(old)
                    .withTracing(call.body().flag("tracing", old.isTracing())));
  }

  private CompletableFuture<Reply> delete(Call call) {
    return find(call, call.path("name"))
        .thenCompose(
            vhost ->
                services
                    .accounts()
                    .deleteVhost(call.user(), vhost.name(), false, call.flag("forever"))
                    .thenCompose(done -> replyToDeletion(call, vhost)));
  }

  /** Replies as RabbitMQ does, unless the caller asks how to undo the deletion. */
  private CompletableFuture<Reply> replyToDeletion(Call call, VhostDefinition deleted) {
    if (!call.flag("offer-undo")) {
      return CompletableFuture.completedFuture(Reply.NO_CONTENT);
    }
    return Undo.findOfVhost(
            services.broker().trash(), deleted, call.flag("forever"), call.statsMs())
        .thenApply(Reply::ok);
  }

  private CompletableFuture<?> protect(Call call, boolean isProtected) {
    return services
        .changes()
        .by(call.user())
        .changeVhost(call.vhost(), vhost -> vhost.withProtection(isProtected), false);
  }

  private List<LimitsView> limits(Call call) {
    return call.vhosts()
        .filter(vhost -> !vhost.limits().isEmpty())
        .map(vhost -> new LimitsView(vhost.name(), null, new TreeMap<>(vhost.limits())))
        .toList();
  }

  private CompletableFuture<?> setLimit(Call call, long value) {
    call.input().checkName("limit", call.path("limit"), VhostDefinition.LIMITS);
    Map<String, Long> changed = Map.of(call.path("limit"), value);
    return services
        .changes()
        .by(call.user())
        .changeVhost(
            call.vhost(),
            vhost -> vhost.withLimits(Accounts.changeLimits(vhost.limits(), changed)),
            false);
  }
}
