package io.quorate.admin.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.admin.Structs;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.AddBindingRequest;
import io.quorate.admin.v1.AddBindingResponse;
import io.quorate.admin.v1.Binding;
import io.quorate.admin.v1.DeclareExchangeRequest;
import io.quorate.admin.v1.DeclareExchangeResponse;
import io.quorate.admin.v1.DeleteExchangeRequest;
import io.quorate.admin.v1.DeleteExchangeResponse;
import io.quorate.admin.v1.Exchange;
import io.quorate.admin.v1.ExchangeServiceGrpc;
import io.quorate.admin.v1.ListBindingsRequest;
import io.quorate.admin.v1.ListBindingsResponse;
import io.quorate.admin.v1.ListExchangesRequest;
import io.quorate.admin.v1.ListExchangesResponse;
import io.quorate.admin.v1.RemoveBindingRequest;
import io.quorate.admin.v1.RemoveBindingResponse;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.InternalQueues;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** Lists and changes exchanges and bindings, by the rights of AMQP. */
final class ExchangeServiceImpl extends ExchangeServiceGrpc.ExchangeServiceImplBase {

  private static final int MAX_BINDINGS = 10_000;

  private final Replies replies;
  private final Services services;
  private final Broker broker;

  ExchangeServiceImpl(Replies replies, Services services) {
    this.replies = replies;
    this.services = services;
    this.broker = services.broker();
  }

  /**
   * Reads the catalog, which is as current as the operation demands.
   *
   * @param vhost empty for all that the caller sees
   */
  private <T> CompletableFuture<T> read(
      Replies.Call call, String vhost, BiFunction<Catalog, List<String>, T> read) {
    Right.requireVisible(call.user(), vhost);
    return Replies.requireVhost(broker, call.user(), vhost)
        .thenApply(
            known -> read.apply(broker.catalog(), vhost.isEmpty() ? vhosts(call) : List.of(vhost)));
  }

  private List<String> vhosts(Replies.Call call) {
    List<VhostDefinition> visible = services.accounts().vhostsVisibleTo(call.user());
    return visible.stream().map(VhostDefinition::name).toList();
  }

  private VhostOperations operations(Replies.Call call, String vhost, boolean isPlan) {
    return services.operations(call.asClient(vhost), vhost, isPlan);
  }

  // ---- exchanges

  @Override
  public void listExchanges(
      ListExchangesRequest request, StreamObserver<ListExchangesResponse> observer) {
    replies.replyWith(
        observer,
        call ->
            read(
                call,
                request.getVhost(),
                (catalog, vhosts) ->
                    ListExchangesResponse.newBuilder()
                        .addAllExchanges(
                            vhosts.stream()
                                .flatMap(vhost -> catalog.listedExchanges(vhost).stream())
                                .map(ExchangeServiceImpl::toMessage)
                                .toList())
                        .build()));
  }

  private static Exchange toMessage(ExchangeDefinition exchange) {
    return Exchange.newBuilder()
        .setVhost(exchange.vhost())
        .setName(exchange.name())
        .setType(exchange.type())
        .setDurable(exchange.durable())
        .setAutoDelete(exchange.autoDelete())
        .setInternal(exchange.internal())
        .setArguments(Structs.of(exchange.arguments()))
        .build();
  }

  @Override
  public void declareExchange(
      DeclareExchangeRequest request, StreamObserver<DeclareExchangeResponse> observer) {
    replies.replyWith(
        observer,
        call -> {
          Exchange given = request.getExchange();
          String vhost = Replies.vhost(given.getVhost());
          return operations(call, vhost, request.getPlan())
              .declareExchange(
                  new ExchangeDefinition(
                      vhost,
                      given.getName(),
                      given.getType().isEmpty() ? "direct" : given.getType(),
                      given.getDurable(),
                      given.getAutoDelete(),
                      given.getInternal(),
                      Structs.toMap(given.getArguments())))
              .thenApply(done -> DeclareExchangeResponse.getDefaultInstance());
        });
  }

  @Override
  public void deleteExchange(
      DeleteExchangeRequest request, StreamObserver<DeleteExchangeResponse> observer) {
    replies.replyWith(
        observer,
        call -> {
          String vhost = Replies.vhost(request.getVhost());
          String name = request.getName();
          VhostOperations operations = operations(call, vhost, request.getPlan());
          return read(call, vhost, (catalog, vhosts) -> describe(catalog, vhost, name))
              .thenCompose(
                  response -> operations.deleteExchange(name, false).thenApply(done -> response));
        });
  }

  private static DeleteExchangeResponse describe(Catalog catalog, String vhost, String name) {
    return DeleteExchangeResponse.newBuilder()
        .setMissing(catalog.exchange(vhost, name) == null)
        .setBindings(
            (int)
                Stream.concat(
                        catalog.bindingsFrom(vhost, name).stream(),
                        catalog.bindingsTo(vhost, name).stream())
                    .distinct()
                    .count())
        .build();
  }

  // ---- bindings

  @Override
  public void listBindings(
      ListBindingsRequest request, StreamObserver<ListBindingsResponse> observer) {
    replies.replyWith(
        observer,
        call -> {
          int requested = request.getMaxItems();
          int max = requested <= 0 ? MAX_BINDINGS : Math.min(requested, MAX_BINDINGS);
          boolean isNamed = !request.getSource().isEmpty() || !request.getDestination().isEmpty();
          return read(
              call,
              isNamed ? Replies.vhost(request.getVhost()) : request.getVhost(),
              (catalog, vhosts) -> {
                List<Binding> found =
                    vhosts.stream()
                        .flatMap(vhost -> catalog.bindings(vhost).stream())
                        .filter(one -> isChosen(one, request))
                        .filter(one -> namesInternal(request) || !catalog.isInternal(one))
                        .limit(max + 1L)
                        .map(ExchangeServiceImpl::toMessage)
                        .toList();
                return ListBindingsResponse.newBuilder()
                    .addAllBindings(found.subList(0, Math.min(max, found.size())))
                    .setTruncated(found.size() > max)
                    .build();
              });
        });
  }

  private static boolean namesInternal(ListBindingsRequest request) {
    return request.getSource().equals(InternalQueues.MQTT_RETAINED)
        || request.getDestination().equals(InternalQueues.MQTT_RETAINED);
  }

  private static boolean isChosen(BindingDefinition binding, ListBindingsRequest request) {
    return (request.getSource().isEmpty() || request.getSource().equals(binding.source()))
        && (request.getDestination().isEmpty()
            || request.getDestination().equals(binding.destination()));
  }

  static Binding toMessage(BindingDefinition binding) {
    return Binding.newBuilder()
        .setVhost(binding.vhost())
        .setSource(binding.source())
        .setDestination(binding.destination())
        .setToExchange(!binding.toQueue())
        .setRoutingKey(binding.routingKey())
        .setArguments(Structs.of(binding.arguments()))
        .build();
  }

  @Override
  public void addBinding(AddBindingRequest request, StreamObserver<AddBindingResponse> observer) {
    replies.replyWith(
        observer,
        call ->
            change(call, request.getBinding(), request.getPlan(), VhostOperations::bind)
                .thenApply(done -> AddBindingResponse.getDefaultInstance()));
  }

  @Override
  public void removeBinding(
      RemoveBindingRequest request, StreamObserver<RemoveBindingResponse> observer) {
    replies.replyWith(
        observer,
        call ->
            change(call, request.getBinding(), request.getPlan(), VhostOperations::unbind)
                .thenApply(done -> RemoveBindingResponse.getDefaultInstance()));
  }

  /** Asks the latest catalog: the queue may just have been declared again, as exclusive. */
  private CompletableFuture<?> change(
      Replies.Call call,
      Binding given,
      boolean isPlan,
      BiFunction<VhostOperations, BindingDefinition, CompletableFuture<?>> change) {
    if (given.getSource().isEmpty()) {
      throw Replies.invalid("missing source: the bindings of the default exchange cannot change");
    }
    BindingDefinition binding =
        new BindingDefinition(
            Replies.vhost(given.getVhost()),
            given.getSource(),
            !given.getToExchange(),
            given.getDestination(),
            given.getRoutingKey(),
            Structs.toMap(given.getArguments()));
    VhostOperations operations = operations(call, binding.vhost(), isPlan);
    return broker.refreshCatalog().thenCompose(refreshed -> change.apply(operations, binding));
  }
}
