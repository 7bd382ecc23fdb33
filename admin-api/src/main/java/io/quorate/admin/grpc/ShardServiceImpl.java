package io.quorate.admin.grpc;

import io.quorate.admin.grpc.Replies.Call;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.ListShardsResponse;
import io.quorate.admin.v1.ShardServiceGrpc;
import java.util.concurrent.CompletableFuture;

/** Lists the Raft groups and transfers their leadership. */
record ShardServiceImpl(Services services) implements Methods.Service {

  @Override
  public Methods bind(Replies replies) {
    return new Methods(ShardServiceGrpc.getServiceDescriptor(), replies)
        .add(ShardServiceGrpc.getListShardsMethod(), (request, call) -> listShards(call))
        .add(
            ShardServiceGrpc.getTransferLeaderMethod(),
            (request, call) -> services.maintenance().transferLeader(request, call.statsMs()));
  }

  private CompletableFuture<ListShardsResponse> listShards(Call call) {
    ListShardsResponse.Builder response =
        ListShardsResponse.newBuilder().setAnsweredBy(services.status().nodeId());
    return services
        .groups()
        .all(call.statsMs())
        .thenApply(all -> response.addAllShards(all).build());
  }
}
