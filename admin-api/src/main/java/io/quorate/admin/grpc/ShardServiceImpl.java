package io.quorate.admin.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.ListShardsRequest;
import io.quorate.admin.v1.ListShardsResponse;
import io.quorate.admin.v1.ShardServiceGrpc;
import io.quorate.admin.v1.TransferLeaderRequest;
import io.quorate.admin.v1.TransferLeaderResponse;

/** Lists the Raft groups and transfers their leadership. */
final class ShardServiceImpl extends ShardServiceGrpc.ShardServiceImplBase {

  private final Replies replies;
  private final Services services;

  ShardServiceImpl(Replies replies, Services services) {
    this.replies = replies;
    this.services = services;
  }

  @Override
  public void listShards(ListShardsRequest request, StreamObserver<ListShardsResponse> observer) {
    replies.replyWith(
        observer,
        timeouts ->
            services
                .groups()
                .all(timeouts.statsMs())
                .thenApply(
                    shards ->
                        ListShardsResponse.newBuilder()
                            .addAllShards(shards)
                            .setAnsweredBy(services.status().nodeId())
                            .build()));
  }

  @Override
  public void transferLeader(
      TransferLeaderRequest request, StreamObserver<TransferLeaderResponse> observer) {
    replies.replyWith(
        observer, call -> services.maintenance().transferLeader(request, call.statsMs()));
  }
}
