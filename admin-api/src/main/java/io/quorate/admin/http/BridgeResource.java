package io.quorate.admin.http;

import static io.quorate.admin.service.Right.MONITORING;
import static io.quorate.admin.service.Right.POLICYMAKER;
import static io.quorate.raftqueue.api.admin.Bridges.FEDERATION;
import static io.quorate.raftqueue.api.admin.Bridges.SHOVEL;

import com.google.gson.JsonPrimitive;
import io.quorate.admin.Json;
import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Services;
import io.quorate.raftqueue.api.admin.Bridges.State;
import io.quorate.raftqueue.api.admin.Bridges.Status;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The status of shovels and of federation's links. {@link ParameterResource} defines them. */
record BridgeResource(Services services) implements Routes.Resource {

  /**
   * @param srcVhost null unless the source is in this cluster; {@code destVhost} likewise
   * @param progress null if no node that replies runs it
   */
  record ShovelView(
      String name,
      String vhost,
      String type,
      @Nullable String node,
      String timestamp,
      String state,
      @Nullable String reason,
      @Nullable String blockedStatus,
      @Nullable String srcUri,
      @Nullable String srcVhost,
      @Nullable String srcProtocol,
      @Nullable String srcAddress,
      @Nullable String srcQueue,
      @Nullable String srcExchange,
      @Nullable String srcExchangeKey,
      @Nullable String destUri,
      @Nullable String destVhost,
      @Nullable String destProtocol,
      @Nullable String destAddress,
      @Nullable String destQueue,
      @Nullable String destExchange,
      @Nullable String destExchangeKey,
      @Json.Inline @Nullable Progress progress,
      boolean exactlyOnce) {}

  /**
   * @param remaining a number, or {@code unlimited}
   */
  record Progress(
      long forwarded,
      long unroutable,
      @Nullable String noRoute,
      long pending,
      JsonPrimitive remaining,
      JsonPrimitive remainingUnacked) {

    static Progress of(Status status) {
      boolean isUnlimited = status.remaining() < 0;
      return new Progress(
          status.forwarded(),
          status.unroutable(),
          status.noRoute(),
          status.pending(),
          isUnlimited ? UNLIMITED : new JsonPrimitive(status.remaining()),
          isUnlimited ? UNLIMITED : new JsonPrimitive(status.remaining() + status.pending()));
    }
  }

  record FederationLinkView(
      String id,
      String vhost,
      @Nullable String type,
      @Nullable String node,
      String timestamp,
      String status,
      @Nullable String error,
      @Nullable String upstream,
      @Nullable String uri,
      @Nullable String upstreamVhost,
      @Nullable String exchange,
      @Nullable String upstreamExchange,
      @Nullable String queue,
      @Nullable String upstreamQueue,
      @Nullable String consumerTag,
      @Nullable Long forwarded) {}

  /**
   * RabbitMQ has the parameter here, and clients of its older releases expect the status.
   *
   * @param value without secrets; null for a user who only has the tag management
   */
  record ShovelDetailsView(
      @Json.Inline ShovelView status, String component, @Nullable Object value) {}

  record MoveView(String shovel) {}

  private static final JsonPrimitive UNLIMITED = new JsonPrimitive("unlimited");

  /** RabbitMQ writes the hour without a leading zero. */
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd H:mm:ss", Locale.ROOT).withZone(ZoneOffset.UTC);

  @Override
  public void addTo(Routes routes) {
    addShovels(routes);
    for (String path : List.of("/federation-links", "/federation-links/:vhost")) {
      routes
          .get(path + "/state/down", Operation.LIST_BRIDGES, "federation links that have failed")
          .listLater(FederationLinkView.class, call -> links(call, BridgeResource::isDown));
      routes
          .get(path, Operation.LIST_BRIDGES, "federation links")
          .listLater(FederationLinkView.class, call -> links(call, link -> true));
    }
    routes
        .delete(
            "/federation-links/vhost/:vhost/:id/:node/restart",
            Operation.CONTROL_BRIDGE,
            "restarts a link")
        .done(this::restartLink);
    routes
        .post(
            "/quorate/v1/queues/:vhost/:queue/move",
            Operation.MOVE_MESSAGES,
            "starts a shovel that moves the ready messages to another queue")
        .body("to string", "limit integer?")
        .oneLater(MoveView.class, this::move);
  }

  private void addShovels(Routes routes) {
    routes
        .get("/shovels", Operation.LIST_BRIDGES, "shovels")
        .listLater(ShovelView.class, this::shovels);
    routes
        .get("/shovels/:vhost", Operation.LIST_BRIDGES, "shovels of a virtual host")
        .listLater(ShovelView.class, this::shovels);
    String one = "/shovels/vhost/:vhost/:name";
    routes
        .get(one, Operation.LIST_BRIDGES, "a shovel")
        .oneLater(ShovelDetailsView.class, this::details);
    routes.delete(one, Operation.DELETE_PARAMETER, "deletes a shovel").done(this::delete);
    routes
        .delete(one + "/restart", Operation.CONTROL_BRIDGE, "restarts a shovel")
        .done(
            call ->
                services.bridges().restart(call.user(), call.vhost(), SHOVEL, call.path("name")));
    routes
        .put(
            "/shovels/:vhost/:name/pause",
            Operation.CONTROL_BRIDGE,
            "stops a shovel until it is resumed")
        .done(call -> setPaused(call, true));
    routes
        .put("/shovels/:vhost/:name/resume", Operation.CONTROL_BRIDGE, "resumes a shovel")
        .done(call -> setPaused(call, false));
  }

  /** Those of a kind that the path names. */
  private CompletableFuture<List<Status>> status(Call call, String kind) {
    return services
        .bridges()
        .status(
            call.user(),
            one ->
                one.kind().equals(kind)
                    && call.matches("vhost", one.vhost())
                    && call.matches("name", one.name())
                    && call.matches("id", id(one)),
            call.gathering());
  }

  private static <T> T first(List<T> found, String kind) {
    return found.stream().findFirst().orElseThrow(() -> HttpError.notFound(kind + "_not_found"));
  }

  // ---- shovels

  private CompletableFuture<List<ShovelView>> shovels(Call call) {
    return status(call, SHOVEL).thenApply(all -> all.stream().map(this::shovel).toList());
  }

  private CompletableFuture<ShovelDetailsView> details(Call call) {
    Object value =
        services.bridges().parameters(call.user()).stream()
            .filter(one -> one.component().equals(SHOVEL) && call.matches("name", one.name()))
            .filter(one -> call.matches("vhost", one.vhost()))
            .filter(one -> POLICYMAKER.isOf(call.user()) || MONITORING.isOf(call.user()))
            .map(ParameterDefinition::value)
            .findFirst()
            .orElse(null);
    return shovels(call).thenApply(all -> new ShovelDetailsView(first(all, SHOVEL), SHOVEL, value));
  }

  /** In RabbitMQ a blocked shovel is running, with another {@code blocked_status}. */
  private ShovelView shovel(Status status) {
    Map<String, String> details = status.details();
    boolean isRunning = status.state() == State.RUNNING || status.state() == State.BLOCKED;
    return new ShovelView(
        status.name(),
        status.vhost(),
        "dynamic",
        node(status),
        TIME.format(Instant.ofEpochMilli(status.sinceMs())),
        word(isRunning ? State.RUNNING : status.state()),
        status.reason().isEmpty() ? null : status.reason(),
        isRunning ? word(status.state()) : null,
        details.get("src_uri"),
        details.get("src_vhost"),
        details.get("src_protocol"),
        details.get("src_address"),
        details.get("src_queue"),
        details.get("src_exchange"),
        details.get("src_exchange_key"),
        details.get("dest_uri"),
        details.get("dest_vhost"),
        details.get("dest_protocol"),
        details.get("dest_address"),
        details.get("dest_queue"),
        details.get("dest_exchange"),
        details.get("dest_exchange_key"),
        status.hasFigures() ? Progress.of(status) : null,
        status.isExactlyOnce());
  }

  private CompletableFuture<?> delete(Call call) {
    return services.bridges().delete(call.user(), call.vhost(), SHOVEL, call.path("name"), false);
  }

  private CompletableFuture<?> setPaused(Call call, boolean isPaused) {
    return services
        .bridges()
        .setPaused(call.user(), call.vhost(), SHOVEL, call.path("name"), isPaused);
  }

  private CompletableFuture<MoveView> move(Call call) {
    JsonItem body = call.body();
    return services
        .bridges()
        .move(
            call.user(),
            call.vhost(),
            call.path("queue"),
            body.text("to"),
            body.longInteger("limit", 0),
            false)
        .thenApply(MoveView::new);
  }

  // ---- federation

  private CompletableFuture<List<FederationLinkView>> links(Call call, Predicate<Status> isChosen) {
    return status(call, FEDERATION)
        .thenApply(all -> all.stream().filter(isChosen).map(this::link).toList());
  }

  private static boolean isDown(Status link) {
    return link.state() == State.TERMINATED || link.state() == State.PAUSED;
  }

  private FederationLinkView link(Status status) {
    Map<String, String> details = status.details();
    return new FederationLinkView(
        id(status),
        status.vhost(),
        details.get("type"),
        node(status),
        TIME.format(Instant.ofEpochMilli(status.sinceMs())),
        switch (status.state()) {
          case TERMINATED -> "error";
          case BLOCKED -> word(State.RUNNING);
          case STARTING, RUNNING, PAUSED -> word(status.state());
        },
        status.reason().isEmpty() ? null : status.reason(),
        details.get("upstream"),
        details.get("uri"),
        details.get("upstream_vhost"),
        details.get("exchange"),
        details.get("upstream_exchange"),
        details.get("queue"),
        details.get("upstream_queue"),
        details.get("consumer_tag"),
        status.hasFigures() ? status.forwarded() : null);
  }

  /** The node in the path does not count: the link may have moved. */
  private CompletableFuture<?> restartLink(Call call) {
    return status(call, FEDERATION)
        .thenCompose(found -> services.bridges().restart(call.user(), first(found, "link")));
  }

  private static String id(Status link) {
    return link.details().getOrDefault("id", link.name());
  }

  private @Nullable String node(Status status) {
    return status.node() == 0 ? null : services.name(status.node());
  }

  private static String word(State state) {
    return state.name().toLowerCase(Locale.ROOT);
  }
}
