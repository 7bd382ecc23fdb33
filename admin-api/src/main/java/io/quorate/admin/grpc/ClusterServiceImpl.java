package io.quorate.admin.grpc;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.grpc.stub.ServerCalls;
import io.quorate.admin.grpc.Replies.Call;
import io.quorate.admin.service.NodeUsage;
import io.quorate.admin.service.RunningJobs;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.FoundResponse;
import io.quorate.admin.v1.GetStatusRequest;
import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.Node;
import io.quorate.raftqueue.api.admin.LastBackup;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Summarizes the state of the nodes and the Raft groups. */
record ClusterServiceImpl(Services services) implements Methods.Service {

  @Override
  public Methods bind(Replies replies) {
    return new Methods(ClusterServiceGrpc.getServiceDescriptor(), replies)
        .add(ClusterServiceGrpc.getGetStatusMethod(), this::getStatus)
        .add(
            ClusterServiceGrpc.getSetNodeStateMethod(),
            (request, call) -> services.maintenance().setNodeState(request))
        .add(
            ClusterServiceGrpc.getListJobsMethod(),
            (request, call) -> new RunningJobs(services).list(request, call.statsMs()))
        .add(
            ClusterServiceGrpc.getFoundMethod(),
            (request, call) ->
                completedFuture(
                    FoundResponse.newBuilder()
                        .addAllAbsentNodes(services.status().found())
                        .build()))
        .add(
            ClusterServiceGrpc.getRecoverMethod(),
            (request, call) -> services.maintenance().recover(request))
        .add(
            ClusterServiceGrpc.getUpgradeMethod(),
            (request, call) -> services.maintenance().upgrade(request.getPlan()))
        .addEmpty(
            ClusterServiceGrpc.getRecordBackupMethod(),
            (request, call) ->
                services.changes().makeAsItIs(LastBackup.set(System.currentTimeMillis())))
        .addHandler(
            ClusterServiceGrpc.getBackupMethod(),
            ServerCalls.asyncServerStreamingCall(
                (request, observer) ->
                    new BackupStream(
                            observer,
                            services.status().backup(request.getHoldings()),
                            services.executor())
                        .start()));
  }

  private CompletableFuture<GetStatusResponse> getStatus(GetStatusRequest request, Call call) {
    CompletableFuture<Map<Integer, NodeUsage>> usage =
        request.getUsage()
            ? services.reports().usageByNode(call.statsMs())
            : completedFuture(Map.of());
    return services
        .groups()
        .all(call.statsMs())
        .thenCombine(usage, (all, found) -> withUsage(services.summary().of(all), found));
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
}
