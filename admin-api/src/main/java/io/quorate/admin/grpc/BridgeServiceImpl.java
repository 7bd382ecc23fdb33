package io.quorate.admin.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.admin.Structs;
import io.quorate.admin.service.BridgeOperations;
import io.quorate.admin.service.Right;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.Bridge;
import io.quorate.admin.v1.BridgeAction;
import io.quorate.admin.v1.BridgeServiceGrpc;
import io.quorate.admin.v1.ControlBridgeRequest;
import io.quorate.admin.v1.ControlBridgeResponse;
import io.quorate.admin.v1.DeleteParameterRequest;
import io.quorate.admin.v1.DeleteParameterResponse;
import io.quorate.admin.v1.ListBridgesRequest;
import io.quorate.admin.v1.ListBridgesResponse;
import io.quorate.admin.v1.MoveMessagesRequest;
import io.quorate.admin.v1.MoveMessagesResponse;
import io.quorate.admin.v1.Parameter;
import io.quorate.admin.v1.ParameterName;
import io.quorate.admin.v1.SetParameterRequest;
import io.quorate.admin.v1.SetParameterResponse;
import io.quorate.raftqueue.api.admin.Bridges;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/** Lists and changes shovels and federation. */
final class BridgeServiceImpl extends BridgeServiceGrpc.BridgeServiceImplBase {

  private final Replies replies;
  private final Services services;
  private final BridgeOperations bridges;

  BridgeServiceImpl(Replies replies, Services services) {
    this.replies = replies;
    this.services = services;
    this.bridges = services.bridges();
  }

  @Override
  public void listBridges(
      ListBridgesRequest request, StreamObserver<ListBridgesResponse> observer) {
    replies.replyWith(
        observer,
        call -> {
          Right.requireVisible(call.user(), request.getVhost());
          return bridges
              .status(call.user())
              .thenApplyAsync(all -> list(call.user(), request, all), services.executor());
        });
  }

  private ListBridgesResponse list(
      UserDefinition user, ListBridgesRequest request, List<Bridges.Status> all) {
    Predicate<String> isVhost =
        vhost -> request.getVhost().isEmpty() || vhost.equals(request.getVhost());
    String component = request.getComponent();
    String name = request.getName();
    ListBridgesResponse.Builder response = ListBridgesResponse.newBuilder();
    all.stream()
        .filter(one -> isVhost.test(one.vhost()))
        .filter(one -> name.isEmpty() || BridgeOperations.isOf(one, component, name))
        .forEach(one -> response.addBridges(toMessage(one)));
    if (Right.POLICYMAKER.isOf(user)) {
      bridges.parameters(user).stream()
          .filter(one -> isVhost.test(one.vhost()))
          .filter(
              one ->
                  name.isEmpty() || (one.component().equals(component) && one.name().equals(name)))
          .forEach(one -> response.addParameters(toMessage(one)));
    }
    return response.build();
  }

  @Override
  public void setParameter(
      SetParameterRequest request, StreamObserver<SetParameterResponse> observer) {
    ParameterName key = request.getParameter();
    replies.replyWith(
        observer,
        call ->
            bridges
                .put(
                    call.user(),
                    Replies.vhost(key.getVhost()),
                    key.getComponent(),
                    key.getName(),
                    Structs.toObject(request.getValue()),
                    request.getPlan())
                .thenApply(isNew -> SetParameterResponse.newBuilder().setCreated(isNew).build()));
  }

  @Override
  public void deleteParameter(
      DeleteParameterRequest request, StreamObserver<DeleteParameterResponse> observer) {
    ParameterName key = request.getParameter();
    replies.replyWith(
        observer,
        call ->
            bridges
                .delete(
                    call.user(),
                    Replies.vhost(key.getVhost()),
                    key.getComponent(),
                    key.getName(),
                    request.getPlan())
                .thenApply(
                    existed -> DeleteParameterResponse.newBuilder().setMissing(!existed).build()));
  }

  @Override
  public void controlBridge(
      ControlBridgeRequest request, StreamObserver<ControlBridgeResponse> observer) {
    replies.replyWith(
        observer,
        call ->
            control(call.user(), request.getParameter(), request.getAction())
                .thenApply(done -> ControlBridgeResponse.getDefaultInstance()));
  }

  private CompletableFuture<Void> control(
      UserDefinition user, ParameterName key, BridgeAction action) {
    String vhost = Replies.vhost(key.getVhost());
    String component = key.getComponent();
    return switch (action) {
      case BRIDGE_ACTION_PAUSE -> bridges.setPaused(user, vhost, component, key.getName(), true);
      case BRIDGE_ACTION_RESUME -> bridges.setPaused(user, vhost, component, key.getName(), false);
      case BRIDGE_ACTION_RESTART -> bridges.restart(user, vhost, component, key.getName());
      case BRIDGE_ACTION_UNSPECIFIED, UNRECOGNIZED ->
          throw Replies.invalid("missing action: expected pause, resume or restart");
    };
  }

  @Override
  public void moveMessages(
      MoveMessagesRequest request, StreamObserver<MoveMessagesResponse> observer) {
    String vhost = Replies.vhost(request.getVhost());
    replies.replyWith(
        observer,
        call ->
            bridges
                .move(
                    call.asClient(vhost),
                    vhost,
                    request.getFrom(),
                    request.getTo(),
                    request.getLimit(),
                    request.getPlan())
                .thenApply(name -> MoveMessagesResponse.newBuilder().setShovel(name).build()));
  }

  private static Bridge toMessage(Bridges.Status status) {
    Bridge.Builder bridge =
        Bridge.newBuilder()
            .setKind(status.kind())
            .setVhost(status.vhost())
            .setName(status.name())
            .setState(status.state().name().toLowerCase(Locale.ROOT))
            .setReason(status.reason())
            .setForwarded(status.forwarded())
            .setPending(status.pending())
            .setExactlyOnce(status.isExactlyOnce())
            .setDetails(Structs.of(status.details()));
    if (status.node() != 0) {
      bridge.setNode(status.node());
    }
    if (status.remaining() >= 0) {
      bridge.setRemaining(status.remaining());
    }
    return bridge.build();
  }

  private static Parameter toMessage(ParameterDefinition parameter) {
    return Parameter.newBuilder()
        .setVhost(parameter.vhost())
        .setComponent(parameter.component())
        .setName(parameter.name())
        .setValue(Structs.value(parameter.value()))
        .setPaused(parameter.isPaused())
        .build();
  }
}
