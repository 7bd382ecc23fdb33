package io.quorate.admin.grpc;

import io.grpc.stub.StreamObserver;
import io.quorate.admin.service.GroupViews;
import io.quorate.admin.service.Maintenance;
import io.quorate.admin.v1.ListShardsRequest;
import io.quorate.admin.v1.ListShardsResponse;
import io.quorate.admin.v1.ShardServiceGrpc;
import io.quorate.admin.v1.TransferLeaderRequest;
import io.quorate.admin.v1.TransferLeaderResponse;
import io.quorate.raftqueue.api.ClusterStatus;

/** Lists the Raft groups and transfers their leadership. */
final class ShardServiceImpl extends ShardServiceGrpc.ShardServiceImplBase {

  private final Replies replies;
  private final GroupViews groups;
  private final ClusterStatus status;
  private final Maintenance maintenance;

  ShardServiceImpl(
      Replies replies, GroupViews groups, ClusterStatus status, Maintenance maintenance) {
    this.replies = replies;
    this.groups = groups;
    this.status = status;
    this.maintenance = maintenance;
  }

  @Override
  public void listShards(ListShardsRequest request, StreamObserver<ListShardsResponse> observer) {
    replies.replyWith(
        observer,
        timeouts ->
            groups
                .all(timeouts.statsMs())
                .thenApply(
                    shards ->
                        ListShardsResponse.newBuilder()
                            .addAllShards(shards)
                            .setAnsweredBy(status.nodeId())
                            .build()));
  }

  @Override
  public void transferLeader(
      TransferLeaderRequest request, StreamObserver<TransferLeaderResponse> observer) {
    replies.replyWith(observer, call -> maintenance.transferLeader(request, call.statsMs()));
  }
}
