package io.quorate.admin.grpc;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.admin.service.NodeReports;
import io.quorate.admin.service.NodeUsage;
import io.quorate.admin.service.RunningJobs;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.BackupRequest;
import io.quorate.admin.v1.BackupResponse;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.FoundRequest;
import io.quorate.admin.v1.FoundResponse;
import io.quorate.admin.v1.GetStatusRequest;
import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.ListJobsRequest;
import io.quorate.admin.v1.ListJobsResponse;
import io.quorate.admin.v1.Node;
import io.quorate.admin.v1.RecoverRequest;
import io.quorate.admin.v1.RecoverResponse;
import io.quorate.admin.v1.SetNodeStateRequest;
import io.quorate.admin.v1.SetNodeStateResponse;
import io.quorate.admin.v1.UpgradeRequest;
import io.quorate.admin.v1.UpgradeResponse;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Summarizes the state of the nodes and the Raft groups. */
final class ClusterServiceImpl extends ClusterServiceGrpc.ClusterServiceImplBase {

  private final Replies replies;
  private final Services services;

  ClusterServiceImpl(Replies replies, Services services) {
    this.replies = replies;
    this.services = services;
  }

  @Override
  public void getStatus(GetStatusRequest request, StreamObserver<GetStatusResponse> observer) {
    replies.replyWith(
        observer,
        call -> {
          CompletableFuture<Map<Integer, NodeUsage>> usage =
              request.getUsage()
                  ? services.reports().all(NodeReports.USAGE, call.statsMs())
                  : CompletableFuture.completedFuture(Map.of());
          return services
              .groups()
              .all(call.statsMs())
              .thenCombine(usage, (all, found) -> withUsage(services.summary().of(all), found));
        });
  }

  private static GetStatusResponse withUsage(
      GetStatusResponse status, Map<Integer, NodeUsage> usage) {
    GetStatusResponse.Builder response = status.toBuilder();
    for (Node.Builder node : response.getNodesBuilderList()) {
      NodeUsage report = usage.get(node.getId());
      if (report != null) {
        node.getUsageBuilder()
            .setUptimeMs(report.uptime())
            .setMemoryBytes(report.memUsed())
            .setMemoryLimitBytes(report.memLimit())
            .setDiskFreeBytes(report.diskFree())
            .setDiskLimitBytes(report.diskFreeLimit())
            .setConnections(report.connections());
      }
    }
    return response.build();
  }

  @Override
  public void setNodeState(
      SetNodeStateRequest request, StreamObserver<SetNodeStateResponse> observer) {
    replies.replyWith(observer, call -> services.maintenance().setNodeState(request));
  }

  @Override
  public void listJobs(ListJobsRequest request, StreamObserver<ListJobsResponse> observer) {
    replies.replyWith(observer, call -> new RunningJobs(services).list(request, call.statsMs()));
  }

  @Override
  public void found(FoundRequest request, StreamObserver<FoundResponse> observer) {
    replies.replyWith(
        observer,
        call ->
            CompletableFuture.completedFuture(
                FoundResponse.newBuilder().addAllAbsentNodes(services.status().found()).build()));
  }

  @Override
  public void recover(RecoverRequest request, StreamObserver<RecoverResponse> observer) {
    replies.replyWith(observer, call -> services.maintenance().recover(request));
  }

  @Override
  public void backup(BackupRequest request, StreamObserver<BackupResponse> observer) {
    new BackupStream(
            (ServerCallStreamObserver<BackupResponse>) observer,
            services.status().backup(),
            services.executor())
        .start();
  }

  @Override
  public void upgrade(UpgradeRequest request, StreamObserver<UpgradeResponse> observer) {
    replies.replyWith(observer, timeouts -> services.maintenance().upgrade(request.getPlan()));
  }
}
