package io.quorate.admin.grpc;

import io.quorate.admin.Protos;
import io.quorate.admin.Structs;
import io.quorate.admin.grpc.Replies.Call;
import io.quorate.admin.service.BridgeOperations;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.Bridge;
import io.quorate.admin.v1.BridgeServiceGrpc;
import io.quorate.admin.v1.ControlBridgeRequest;
import io.quorate.admin.v1.DeleteParameterRequest;
import io.quorate.admin.v1.DeleteParameterResponse;
import io.quorate.admin.v1.ListBridgesRequest;
import io.quorate.admin.v1.ListBridgesResponse;
import io.quorate.admin.v1.MoveMessagesRequest;
import io.quorate.admin.v1.MoveMessagesResponse;
import io.quorate.admin.v1.ParameterName;
import io.quorate.admin.v1.SetParameterRequest;
import io.quorate.admin.v1.SetParameterResponse;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/** Lists and changes shovels and federation. */
final class BridgeServiceImpl implements Methods.Service {

  private final Services services;
  private final BridgeOperations bridges;

  BridgeServiceImpl(Services services) {
    this.services = services;
    this.bridges = services.bridges();
  }

  @Override
  public Methods bind(Replies replies) {
    return new Methods(BridgeServiceGrpc.getServiceDescriptor(), replies)
        .add(BridgeServiceGrpc.getListBridgesMethod(), this::listBridges)
        .add(BridgeServiceGrpc.getSetParameterMethod(), this::setParameter)
        .add(BridgeServiceGrpc.getDeleteParameterMethod(), this::deleteParameter)
        .addEmpty(BridgeServiceGrpc.getControlBridgeMethod(), this::controlBridge)
        .add(BridgeServiceGrpc.getMoveMessagesMethod(), this::moveMessages);
  }

  private CompletableFuture<ListBridgesResponse> listBridges(
      ListBridgesRequest request, Call call) {
    Right.requireVisible(call.user(), request.getVhost());
    Predicate<Bridges.Status> isChosen =
        one ->
            isOfVhost(request, one.vhost())
                && (request.getName().isEmpty()
                    || BridgeOperations.isOf(one, request.getComponent(), request.getName()));
    return bridges
        .status(call.user(), isChosen, call.gathering())
        .thenApplyAsync(all -> list(call.user(), request, all), services.executor());
  }

  private static boolean isOfVhost(ListBridgesRequest request, String vhost) {
    return request.getVhost().isEmpty() || vhost.equals(request.getVhost());
  }

  private ListBridgesResponse list(
      UserDefinition user, ListBridgesRequest request, List<Bridges.Status> all) {

    String component = request.getComponent();
    String name = request.getName();
    ListBridgesResponse.Builder response = ListBridgesResponse.newBuilder();
    all.forEach(one -> response.addBridges(toMessage(one)));
    if (Right.POLICYMAKER.isOf(user)) {
      bridges.parameters(user).stream()
          .filter(one -> isOfVhost(request, one.vhost()))
          .filter(
              one ->
                  name.isEmpty() || (one.component().equals(component) && one.name().equals(name)))
          .forEach(one -> Protos.fill(one, response.addParametersBuilder()));
    }
    return response.build();
  }

  private CompletableFuture<SetParameterResponse> setParameter(
      SetParameterRequest request, Call call) {
    ParameterName key = request.getParameter();
    List<String> warnings = new CopyOnWriteArrayList<>();
    return bridges
        .put(
            call.user(),
            Replies.vhost(key.getVhost()),
            key.getComponent(),
            key.getName(),
            Structs.toObject(request.getValue()),
            request.getPlan(),
            warnings::add)
        .thenApply(
            isNew ->
                SetParameterResponse.newBuilder()
                    .setCreated(isNew)
                    .addAllWarnings(warnings)
                    .build());
  }

  private CompletableFuture<DeleteParameterResponse> deleteParameter(
      DeleteParameterRequest request, Call call) {
    ParameterName key = request.getParameter();
    return bridges
        .delete(
            call.user(),
            Replies.vhost(key.getVhost()),
            key.getComponent(),
            key.getName(),
            request.getPlan())
        .thenApply(existed -> DeleteParameterResponse.newBuilder().setMissing(!existed).build());
  }

  private CompletableFuture<?> controlBridge(ControlBridgeRequest request, Call call) {
    UserDefinition user = call.user();
    ParameterName key = request.getParameter();
    String vhost = Replies.vhost(key.getVhost());
    String component = key.getComponent();
    return switch (request.getAction()) {
      case BRIDGE_ACTION_PAUSE -> bridges.setPaused(user, vhost, component, key.getName(), true);
      case BRIDGE_ACTION_RESUME -> bridges.setPaused(user, vhost, component, key.getName(), false);
      case BRIDGE_ACTION_RESTART -> bridges.restart(user, vhost, component, key.getName());
      case BRIDGE_ACTION_UNSPECIFIED, UNRECOGNIZED ->
          throw Replies.invalid("missing action: expected pause, resume or restart");
    };
  }

  private CompletableFuture<MoveMessagesResponse> moveMessages(
      MoveMessagesRequest request, Call call) {
    String vhost = Replies.vhost(request.getVhost());
    return bridges
        .move(
            call.asClient(vhost),
            vhost,
            request.getFrom(),
            request.getTo(),
            request.getLimit(),
            request.getPlan())
        .thenApply(name -> MoveMessagesResponse.newBuilder().setShovel(name).build());
  }

  private static Bridge toMessage(Bridges.Status status) {
    Bridge.Builder bridge = Protos.fill(status, Bridge.newBuilder(), "remaining");
    if (!status.hasFigures()) {
      return bridge.clearNode().clearForwarded().clearPending().clearUnroutable().build();
    }
    if (status.remaining() >= 0) {
      bridge.setRemaining(status.remaining());
    }
    return bridge.build();
  }
}
