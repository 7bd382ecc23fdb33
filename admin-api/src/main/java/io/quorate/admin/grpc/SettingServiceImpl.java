package io.quorate.admin.grpc;

import io.quorate.admin.grpc.Replies.Call;
import io.quorate.admin.service.Services;
import io.quorate.admin.service.settings.ClusterConfiguration;
import io.quorate.admin.v1.ChangeSettingsResponse;
import io.quorate.admin.v1.SetSettingRequest;
import io.quorate.admin.v1.SettingServiceGrpc;
import java.util.concurrent.CompletableFuture;

/** Shows and changes the settings of the nodes. */
record SettingServiceImpl(Services services) implements Methods.Service {

  @Override
  public Methods bind(Replies replies) {
    return new Methods(SettingServiceGrpc.getServiceDescriptor(), replies)
        .add(SettingServiceGrpc.getListSettingsMethod(), (request, call) -> nodes(call).list())
        .add(SettingServiceGrpc.getSetSettingMethod(), this::set)
        .add(
            SettingServiceGrpc.getReloadSettingsMethod(),
            (request, call) ->
                nodes(call).reload(call.user(), request.hasNode() ? request.getNode() : null));
  }

  private ClusterConfiguration nodes(Call call) {
    return new ClusterConfiguration(services, call.gathering());
  }

  private CompletableFuture<ChangeSettingsResponse> set(SetSettingRequest request, Call call) {
    Integer node = request.hasNode() ? request.getNode() : null;
    return nodes(call).set(call.user(), request.getName(), request.getValue(), node);
  }
}
