package io.quorate.admin.http;

import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.http.Endpoint.Schema;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.Traffic;
import io.quorate.admin.service.trash.Undo;
import io.quorate.admin.v1.UndoOffer;
import io.quorate.raftqueue.api.catalog.DefinitionName;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Exchanges; declares and deletes them by the rights of AMQP. */
final class ExchangeResource implements Routes.Resource {

  /**
   * @param userWhoPerformedAction RabbitMQ's; the catalog does not keep it
   * @param messageStats null if no client has published to it
   * @param incoming null in a list, as {@code outgoing}
   */
  record ExchangeView(
      String name,
      String vhost,
      String type,
      boolean durable,
      boolean autoDelete,
      boolean internal,
      Map<String, Object> arguments,
      @Nullable String policy,
      @Nullable String userWhoPerformedAction,
      @Nullable Map<String, Object> messageStats,
      @Nullable List<FlowFields.FlowStats> incoming,
      @Nullable List<FlowFields.FlowStats> outgoing) {

    ExchangeView with(FlowFields flows) {
      return new ExchangeView(
          name,
          vhost,
          type,
          durable,
          autoDelete,
          internal,
          arguments,
          policy,
          userWhoPerformedAction,
          messageStats,
          flows.publishedByChannel(),
          flows.routedByQueue());
    }
  }

  private static final String NOT_FOUND = "exchange_not_found";

  @Override
  public void addTo(Routes routes) {
    routes
        .get("/exchanges", Operation.LIST_EXCHANGES, "exchanges of all virtual hosts")
        .query(Call.DISABLE_STATS)
        .listLater(ExchangeView.class, this::list);
    routes
        .get("/exchanges/:vhost", Operation.LIST_EXCHANGES, "exchanges of a virtual host")
        .query(Call.DISABLE_STATS)
        .listLater(ExchangeView.class, this::list);
    String one = "/exchanges/:vhost/:exchange";
    routes
        .get(one, Operation.LIST_EXCHANGES, "an exchange")
        .query(Call.DISABLE_STATS)
        .oneLater(ExchangeView.class, this::get);
    routes
        .put(one, Operation.DECLARE_EXCHANGE, "declares an exchange")
        .creates(call -> DefinitionName.ofExchange(call.vhost(), call.exchange("exchange")))
        .body(
            "type string?",
            "durable boolean?",
            "auto_delete boolean?",
            "internal boolean?",
            "arguments object?")
        .created(this::declare);
    routes
        .delete(one, Operation.DELETE_EXCHANGE, "deletes an exchange")
        .query("if-unused boolean", TrashResource.FOREVER, TrashResource.OFFER_UNDO)
        .reply(Map.of(204, Schema.NONE, 200, Schema.of(UndoOffer.class)), this::delete);
  }

  private CompletableFuture<List<ExchangeView>> list(Call call) {
    return describe(
        call,
        call.path(),
        call.vhosts()
            .flatMap(vhost -> call.catalog().listedExchanges(vhost.name()).stream())
            .toList());
  }

  private CompletableFuture<ExchangeView> get(Call call) {
    return find(call)
        .thenCompose(
            one ->
                describe(call, Map.of("vhost", one.vhost(), "exchange", one.name()), List.of(one))
                    .thenCombine(
                        FlowFields.of(
                            call,
                            one.vhost(),
                            flows -> flows.ofExchange(one.vhost(), one.name()),
                            "incoming",
                            "outgoing"),
                        (views, flows) -> views.get(0).with(flows)));
  }

  /**
   * @param only as in {@link Traffic#ofExchanges}
   */
  private CompletableFuture<List<ExchangeView>> describe(
      Call call, Map<String, String> only, List<ExchangeDefinition> exchanges) {
    if (!call.wants("message_stats")) {
      return CompletableFuture.completedFuture(
          exchanges.stream().map(one -> describe(call, one, Map.of())).toList());
    }
    return Traffic.ofExchanges(call.services().reports(), only, call.gathering())
        .thenApplyAsync(
            traffic ->
                exchanges.stream()
                    .map(one -> describe(call, one, traffic.of(one.vhost(), one.name())))
                    .toList(),
            call.services().executor());
  }

  static CompletableFuture<ExchangeDefinition> find(Call call) {
    return call.find(
        () -> call.catalog().exchange(call.vhost(), call.exchange("exchange")), NOT_FOUND);
  }

  private ExchangeView describe(
      Call call, ExchangeDefinition one, Map<String, QueueStats.Traffic> traffic) {
    return new ExchangeView(
        one.name(),
        one.vhost(),
        one.type(),
        one.durable(),
        one.autoDelete(),
        one.internal(),
        one.arguments(),
        call.services().policies().nameOf(call.user(), one),
        null,
        traffic.isEmpty() ? null : Traffic.describe(traffic),
        null,
        null);
  }

  private CompletableFuture<Boolean> declare(Call call) {
    JsonItem body = call.body();
    return call.operations()
        .declareExchange(
            new ExchangeDefinition(
                call.vhost(),
                call.exchange("exchange"),
                body.text("type", "direct"),
                body.flag("durable", true),
                body.flag("auto_delete", false),
                body.flag("internal", false),
                body.item("arguments").table()));
  }

  /** Replies as RabbitMQ does, unless the caller asks how to undo the deletion. */
  private CompletableFuture<Reply> delete(Call call) {
    boolean isForever = call.flag("forever");
    ExchangeDefinition kept =
        isForever ? null : call.catalog().exchange(call.vhost(), call.exchange("exchange"));
    return call.operations()
        .deleteExchange(call.exchange("exchange"), call.flag("if-unused"), isForever)
        .thenApply(
            existed -> {
              if (!existed) {
                throw HttpError.notFound(NOT_FOUND);
              }
              return call.flag("offer-undo")
                  ? Reply.ok(Undo.ofExchange(call.services().broker().trash(), kept, false))
                  : Reply.NO_CONTENT;
            });
  }
}
