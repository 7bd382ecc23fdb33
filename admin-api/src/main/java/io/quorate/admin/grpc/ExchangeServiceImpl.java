package io.quorate.admin.grpc;

import io.quorate.admin.Protos;
import io.quorate.admin.Structs;
import io.quorate.admin.grpc.Replies.Call;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.trash.RemovalPlans;
import io.quorate.admin.service.trash.Undo;
import io.quorate.admin.v1.AddBindingRequest;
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
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.access.VhostOperations;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.InternalQueues;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Lists and changes exchanges and bindings, by the rights of AMQP. */
final class ExchangeServiceImpl implements Methods.Service {

  private static final int MAX_BINDINGS = 10_000;

  private final Services services;
  private final Broker broker;

  ExchangeServiceImpl(Services services) {
    this.services = services;
    this.broker = services.broker();
  }

  @Override
  public Methods bind(Replies replies) {
    return new Methods(ExchangeServiceGrpc.getServiceDescriptor(), replies)
        .add(ExchangeServiceGrpc.getListExchangesMethod(), this::listExchanges)
        .add(ExchangeServiceGrpc.getDeclareExchangeMethod(), this::declareExchange)
        .add(ExchangeServiceGrpc.getDeleteExchangeMethod(), this::deleteExchange)
        .add(ExchangeServiceGrpc.getListBindingsMethod(), this::listBindings)
        .addEmpty(ExchangeServiceGrpc.getAddBindingMethod(), this::addBinding)
        .addEmpty(ExchangeServiceGrpc.getRemoveBindingMethod(), this::removeBinding);
  }

  /**
   * Reads the catalog, which is as current as the operation demands.
   *
   * @param vhost empty for all that the caller sees
   */
  private <T> CompletableFuture<T> read(
      Call call, String vhost, BiFunction<Catalog, List<String>, T> read) {
    Right.requireVisible(call.user(), vhost);
    return Replies.requireVhost(broker, call.user(), vhost)
        .thenApply(
            known -> read.apply(broker.catalog(), vhost.isEmpty() ? vhosts(call) : List.of(vhost)));
  }

  private List<String> vhosts(Call call) {
    List<VhostDefinition> visible = services.accounts().vhostsVisibleTo(call.user());
    return visible.stream().map(VhostDefinition::name).toList();
  }

  private VhostOperations operations(Call call, String vhost, boolean isPlan) {
    return services.operations(call.asClient(vhost), vhost, isPlan);
  }

  // ---- exchanges

  private CompletableFuture<ListExchangesResponse> listExchanges(
      ListExchangesRequest request, Call call) {
    return read(
        call,
        request.getVhost(),
        (catalog, vhosts) -> {
          ListExchangesResponse.Builder response = ListExchangesResponse.newBuilder();
          vhosts.stream()
              .flatMap(vhost -> catalog.listedExchanges(vhost).stream())
              .forEach(
                  one ->
                      response.addExchanges(
                          toMessage(one, services.policies().nameOf(call.user(), one))));
          return response.build();
        });
  }

  private static Exchange.Builder toMessage(ExchangeDefinition exchange, @Nullable String policy) {
    return Protos.fill(exchange, Exchange.newBuilder(), "policy")
        .setPolicy(policy == null ? "" : policy);
  }

  private CompletableFuture<DeclareExchangeResponse> declareExchange(
      DeclareExchangeRequest request, Call call) {
    Exchange given = request.getExchange();
    String vhost = Replies.vhost(given.getVhost());
    List<String> warnings = new CopyOnWriteArrayList<>();
    return services
        .operations(call.asClient(vhost), vhost, request.getPlan(), warnings::add)
        .declareExchange(
            new ExchangeDefinition(
                vhost,
                given.getName(),
                given.getType().isEmpty() ? "direct" : given.getType(),
                given.getDurable(),
                given.getAutoDelete(),
                given.getInternal(),
                Structs.toMap(given.getArguments())))
        .thenApply(isNew -> DeclareExchangeResponse.newBuilder().addAllWarnings(warnings).build());
  }

  private CompletableFuture<DeleteExchangeResponse> deleteExchange(
      DeleteExchangeRequest request, Call call) {
    String vhost = Replies.vhost(request.getVhost());
    String name = request.getName();
    VhostOperations operations = operations(call, vhost, request.getPlan());
    return read(
            call,
            vhost,
            (catalog, vhosts) ->
                new RemovalPlans(services, call.gathering()).ofExchange(vhost, name))
        .thenCompose(
            response -> {
              ExchangeDefinition kept =
                  request.getForever() ? null : broker.catalog().exchange(vhost, name);
              return operations
                  .deleteExchange(name, false, request.getForever())
                  .thenApply(done -> Undo.ofExchange(broker.trash(), kept, request.getPlan()))
                  .thenApply(
                      undo ->
                          response.toBuilder()
                              .setUndoEntry(undo.getEntry())
                              .setUndoObstacle(undo.getObstacle())
                              .build());
            });
  }

  // ---- bindings

  private CompletableFuture<ListBindingsResponse> listBindings(
      ListBindingsRequest request, Call call) {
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
                  .map(one -> Protos.copy(one, Binding.getDefaultInstance()))
                  .toList();
          return ListBindingsResponse.newBuilder()
              .addAllBindings(found.subList(0, Math.min(max, found.size())))
              .setTruncated(found.size() > max)
              .build();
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

  private CompletableFuture<?> addBinding(AddBindingRequest request, Call call) {
    return change(call, request.getBinding(), request.getPlan(), VhostOperations::bind);
  }

  private CompletableFuture<?> removeBinding(RemoveBindingRequest request, Call call) {
    return change(call, request.getBinding(), request.getPlan(), VhostOperations::unbind);
  }

  /** Asks the latest catalog: the queue may just have been declared again, as exclusive. */
  private CompletableFuture<?> change(
      Call call,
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
