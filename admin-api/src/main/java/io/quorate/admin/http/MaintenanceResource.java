package io.quorate.admin.http;

import io.quorate.admin.EnumNames;
import io.quorate.admin.Json;
import io.quorate.admin.definitions.JsonItem;
import io.quorate.admin.service.ClusterSummary;
import io.quorate.admin.service.Operation;
import io.quorate.admin.service.QueueMoves;
import io.quorate.admin.service.Services;
import io.quorate.admin.v1.Disk;
import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.MoveQueueRequest;
import io.quorate.admin.v1.MoveQueueResponse;
import io.quorate.admin.v1.NamedProblem;
import io.quorate.admin.v1.Node;
import io.quorate.admin.v1.NodeState;
import io.quorate.admin.v1.Replica;
import io.quorate.admin.v1.SetNodeStateRequest;
import io.quorate.admin.v1.SetNodeStateResponse;
import io.quorate.admin.v1.Shard;
import io.quorate.admin.v1.TransferLeaderRequest;
import io.quorate.admin.v1.TransferLeaderResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The health of the cluster, the state of its nodes and the leaders of its Raft groups. */
record MaintenanceResource(Services services) implements Routes.Resource {

  record ClusterHealthView(
      String health,
      List<String> problems,
      List<String> notices,
      @Json.Only({"kind", "severity", "text", "failure"}) List<NamedProblem> namedProblems,
      int nodesToLose,
      List<NodeHealth> nodes,
      List<GroupHealth> groups,
      List<Disk> disks,
      List<Integer> unknownDisks) {}

  record NodeHealth(int id, String name, boolean reachable, String state, String version) {}

  /**
   * @param available whether it has a leader and a majority. A leader notices their loss only later
   */
  record GroupHealth(
      int id,
      boolean available,
      @Nullable Integer leader,
      @Nullable Long term,
      @Nullable Long commitIndex,
      List<ReplicaHealth> replicas) {}

  /**
   * @param behind log entries; null if the replica is unreachable
   */
  record ReplicaHealth(int node, boolean reachable, @Nullable Long behind) {}

  @Override
  public void addTo(Routes routes) {
    routes
        .get("/quorate/v1/cluster", Operation.GET_STATUS, "health, nodes and Raft groups")
        .oneLater(
            ClusterHealthView.class,
            call -> services.groups().all(call.statsMs()).thenApply(this::health));
    routes
        .put(
            "/quorate/v1/nodes/:node/state",
            Operation.SET_NODE_STATE,
            "drains, activates, replaces or removes a node; with plan only says what would move")
        .body("state string", "plan boolean?", "force boolean?")
        .publishedAs("NodeChange", "changed", "moves", "nodes_to_lose", "may_stop")
        .oneLater(SetNodeStateResponse.class, this::setNodeState);
    routes
        .put(
            "/quorate/v1/groups/:group/leader",
            Operation.TRANSFER_LEADER,
            "transfers the leadership of a Raft group to the replica on a node")
        .body("node integer")
        .publishedAs("Leader", "leader", "previous_leader")
        .oneLater(TransferLeaderResponse.class, this::transferLeader);
    routes
        .put(
            "/quorate/v1/queues/:vhost/:name/shard-move",
            Operation.MOVE_QUEUE,
            "starts to move a queue to another shard; with plan only says what would be copied")
        .body("shard integer", "plan boolean?")
        .publishedAs("QueueMove")
        .oneLater(MoveQueueResponse.class, this::startMove);
    routes
        .delete(
            "/quorate/v1/queues/:vhost/:name/shard-move",
            Operation.MOVE_QUEUE,
            "cancels the move of a queue, unless its messages are copied already")
        .publishedAs("QueueMove")
        .oneLater(
            MoveQueueResponse.class,
            call -> move(call, MoveQueueRequest.newBuilder().setCancel(true)));
  }

  private ClusterHealthView health(List<Shard> groups) {
    ClusterSummary summary = services.summary();
    GetStatusResponse status = summary.of(groups);
    return new ClusterHealthView(
        EnumNames.of(status.getHealth()),
        status.getProblemsList(),
        ClusterSummary.notices(status),
        status.getNamedProblemsList(),
        status.getNodesToLose(),
        status.getNodesList().stream().map(this::nodeHealth).toList(),
        groups.stream().map(group -> groupHealth(group, summary.isAvailable(group))).toList(),
        status.getDisksList(),
        status.getUnknownDisksList());
  }

  private NodeHealth nodeHealth(Node node) {
    String state = EnumNames.of(node.getState());
    return new NodeHealth(
        node.getId(), services.name(node.getId()), node.getReachable(), state, node.getVersion());
  }

  private static GroupHealth groupHealth(Shard group, boolean isAvailable) {
    List<ReplicaHealth> replicas = new ArrayList<>();
    for (Replica one : group.getReplicasList()) {
      Long behind =
          one.getReachable() ? Math.max(0, group.getCommitIndex() - one.getAppliedIndex()) : null;
      replicas.add(new ReplicaHealth(one.getNode(), one.getReachable(), behind));
    }
    Integer leader = group.hasLeader() ? group.getLeader() : null;
    return new GroupHealth(
        group.getId(),
        isAvailable,
        leader,
        group.hasTerm() ? group.getTerm() : null,
        group.hasCommitIndex() ? group.getCommitIndex() : null,
        replicas);
  }

  private CompletableFuture<SetNodeStateResponse> setNodeState(Call call) {
    JsonItem body = call.body();
    NodeState state =
        switch (body.text("state", "")) {
          case "active" -> NodeState.NODE_STATE_ACTIVE;
          case "draining" -> NodeState.NODE_STATE_DRAINING;
          case "leaving" -> NodeState.NODE_STATE_LEAVING;
          case "replacing" -> NodeState.NODE_STATE_REPLACING;
          default ->
              throw HttpError.badRequest(
                  "expected the state active, draining, leaving or replacing");
        };
    SetNodeStateRequest request =
        SetNodeStateRequest.newBuilder()
            .setNode(integer(call, "node"))
            .setState(state)
            .setForce(body.flag("force", false))
            .setPlan(body.flag("plan", false))
            .build();
    return services.maintenance().setNodeState(request);
  }

  private CompletableFuture<TransferLeaderResponse> transferLeader(Call call) {
    TransferLeaderRequest request =
        TransferLeaderRequest.newBuilder()
            .setShard(integer(call, "group"))
            .setNode(call.body().integer("node", 0))
            .build();
    return services.maintenance().transferLeader(request, call.statsMs());
  }

  private CompletableFuture<MoveQueueResponse> startMove(Call call) {
    JsonItem body = call.body();
    int shard = body.integer("shard", -1);
    if (shard < 0) {
      throw HttpError.badRequest("expected the number of a shard in 'shard'");
    }
    return move(
        call, MoveQueueRequest.newBuilder().setShard(shard).setPlan(body.flag("plan", false)));
  }

  private CompletableFuture<MoveQueueResponse> move(Call call, MoveQueueRequest.Builder request) {
    String vhost = call.vhost();
    String name = call.path("name");
    return call.find(() -> services.catalog().queue(vhost, name), "no queue '" + name + "'")
        .thenCompose(
            queue -> new QueueMoves(services).change(queue, request.build(), call.statsMs()));
  }

  private static int integer(Call call, String name) {
    try {
      return Integer.parseInt(call.path(name));
    } catch (NumberFormatException e) {
      throw HttpError.notFound("expected the number of a " + name + ", got " + call.path(name));
    }
  }
}
