package io.quorate.admin.grpc;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.quorate.admin.service.ClusterSummary;
import io.quorate.admin.service.GroupViews;
import io.quorate.admin.service.Maintenance;
import io.quorate.admin.service.NodeReports;
import io.quorate.admin.v1.BackupRequest;
import io.quorate.admin.v1.BackupResponse;
import io.quorate.admin.v1.ClusterServiceGrpc;
import io.quorate.admin.v1.GetStatusRequest;
import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.Node;
import io.quorate.admin.v1.SetNodeStateRequest;
import io.quorate.admin.v1.SetNodeStateResponse;
import io.quorate.admin.v1.UpgradeRequest;
import io.quorate.admin.v1.UpgradeResponse;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CatalogChange;
import io.quorate.raftqueue.api.ClusterStatus;
import io.quorate.raftqueue.api.Membership;
import io.quorate.raftqueue.api.Upgrade;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Summarizes the state of the nodes and the Raft groups. */
final class ClusterServiceImpl extends ClusterServiceGrpc.ClusterServiceImplBase {

  private final Replies replies;
  private final GroupViews groups;
  private final Broker broker;
  private final ClusterStatus status;
  private final Executor executor;
  private final ClusterSummary summary;
  private final Maintenance maintenance;
  private final NodeReports reports;

  ClusterServiceImpl(
      Replies replies,
      GroupViews groups,
      Broker broker,
      ClusterStatus status,
      Maintenance maintenance,
      NodeReports reports,
      Executor executor) {
    this.reports = reports;
    this.executor = executor;
    this.replies = replies;
    this.groups = groups;
    this.broker = broker;
    this.status = status;
    this.maintenance = maintenance;
    this.summary = new ClusterSummary(broker, status);
  }

  @Override
  public void getStatus(GetStatusRequest request, StreamObserver<GetStatusResponse> observer) {
    replies.replyWith(
        observer,
        call -> {
          CompletableFuture<Map<Integer, JsonElement>> usage =
              request.getUsage()
                  ? reports.all(new NodeReports.Request(NodeReports.NODE, Map.of()), call.statsMs())
                  : CompletableFuture.completedFuture(Map.of());
          return groups
              .all(call.statsMs())
              .thenCombine(usage, (all, found) -> withUsage(summary.of(all), found));
        });
  }

  private static GetStatusResponse withUsage(
      GetStatusResponse status, Map<Integer, JsonElement> reports) {
    GetStatusResponse.Builder response = status.toBuilder();
    for (Node.Builder node : response.getNodesBuilderList()) {
      if (reports.get(node.getId()) instanceof JsonObject report) {
        node.getUsageBuilder()
            .setUptimeMs(report.get("uptime").getAsLong())
            .setMemoryBytes(report.get("mem_used").getAsLong())
            .setMemoryLimitBytes(report.get("mem_limit").getAsLong())
            .setDiskFreeBytes(report.get("disk_free").getAsLong())
            .setDiskLimitBytes(report.get("disk_free_limit").getAsLong())
            .setConnections(report.get("connections").getAsInt());
      }
    }
    return response.build();
  }

  @Override
  public void setNodeState(
      SetNodeStateRequest request, StreamObserver<SetNodeStateResponse> observer) {
    replies.replyWith(observer, call -> maintenance.setNodeState(request));
  }

  @Override
  public void backup(BackupRequest request, StreamObserver<BackupResponse> observer) {
    new BackupStream((ServerCallStreamObserver<BackupResponse>) observer, status.backup(), executor)
        .start();
  }

  @Override
  public void upgrade(UpgradeRequest request, StreamObserver<UpgradeResponse> observer) {
    replies.replyWith(observer, timeouts -> upgrade(request.getPlan()));
  }

  private CompletableFuture<UpgradeResponse> upgrade(boolean plan) {
    Membership current = broker.catalog().membership();
    Upgrade upgrade = Upgrade.of(current.level(), status.nodes());
    UpgradeResponse response =
        UpgradeResponse.newBuilder()
            .setPreviousLevel(upgrade.from())
            .setLevel(upgrade.to())
            .build();
    if (!upgrade.isPending()) {
      return CompletableFuture.completedFuture(response);
    }
    if (!upgrade.isPossible()) {
      throw Replies.precondition(
          "the cluster stays at level %d: %s"
              .formatted(upgrade.from(), String.join(", ", upgrade.obstacles())));
    }
    return plan
        ? CompletableFuture.completedFuture(response)
        : broker
            .changeCatalog(new CatalogChange.PutMembership(current.withLevel(upgrade.to())))
            .thenApply(done -> response);
  }
}
