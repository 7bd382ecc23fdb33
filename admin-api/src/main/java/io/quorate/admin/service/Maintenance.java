package io.quorate.admin.service;

import io.quorate.admin.v1.Move;
import io.quorate.admin.v1.RecoverRequest;
import io.quorate.admin.v1.RecoverResponse;
import io.quorate.admin.v1.RecoveredGroup;
import io.quorate.admin.v1.Replica;
import io.quorate.admin.v1.SetNodeStateRequest;
import io.quorate.admin.v1.SetNodeStateResponse;
import io.quorate.admin.v1.Shard;
import io.quorate.admin.v1.TransferLeaderRequest;
import io.quorate.admin.v1.TransferLeaderResponse;
import io.quorate.admin.v1.UpgradeResponse;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.ClusterStatus.Group;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.admin.RecoveryOutlook;
import io.quorate.raftqueue.api.admin.Redundancy;
import io.quorate.raftqueue.api.admin.Upgrade;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Changes what nodes are to do, which replicas lead, and the feature level. */
public final class Maintenance {

  private static final int MAX_ATTEMPTS = 20;

  private final GroupViews groups;
  private final Broker broker;
  private final ClusterStatus status;
  private final Executor executor;

  Maintenance(GroupViews groups, Broker broker, ClusterStatus status, Executor executor) {
    this.executor = executor;
    this.groups = groups;
    this.broker = broker;
    this.status = status;
  }

  /**
   * Decides on the present membership. The cluster changes the membership too, at each step of a
   * move of replicas, so a decision that such a change has overtaken is made again.
   */
  private <T> CompletableFuture<T> onMembership(
      Function<Membership, CompletableFuture<T>> decision, int attempts) {
    Membership seen = broker.catalog().membership();
    return decision
        .apply(seen)
        .exceptionallyCompose(
            failure -> {
              if (attempts == 1 || !RefusedException.is(failure, Reason.PRECONDITION_FAILED)) {
                return CompletableFuture.failedFuture(failure);
              }
              return broker
                  .refreshCatalog()
                  .thenCompose(
                      refreshed ->
                          broker.catalog().membership().version() == seen.version()
                              ? CompletableFuture.failedFuture(failure)
                              : onMembership(decision, attempts - 1));
            });
  }

  // ---- nodes

  /**
   * Activates, drains, replaces or removes a node. Completes when the cluster has stored the
   * change.
   */
  public CompletableFuture<SetNodeStateResponse> setNodeState(SetNodeStateRequest request) {
    return status
        .findSilent()
        .thenComposeAsync(
            silent -> onMembership(current -> setNodeState(request, current, silent), MAX_ATTEMPTS),
            executor);
  }

  private CompletableFuture<SetNodeStateResponse> setNodeState(
      SetNodeStateRequest request, Membership current, Set<Integer> silent) {
    if (!request.hasNode()) {
      throw new RefusedException(Reason.COMMAND_INVALID, "missing node: expected its number");
    }
    Membership.State state =
        switch (request.getState()) {
          case NODE_STATE_ACTIVE -> Membership.State.ACTIVE;
          case NODE_STATE_DRAINING -> Membership.State.DRAINING;
          case NODE_STATE_LEAVING -> Membership.State.LEAVING;
          case NODE_STATE_REPLACING -> Membership.State.REPLACING;
          default ->
              throw new RefusedException(
                  Reason.COMMAND_INVALID,
                  "invalid state: expected active, draining, leaving or replacing");
        };
    Membership.Node node = current.nodes().get(request.getNode());
    boolean isLate = node == null && state == Membership.State.LEAVING && isLate(request.getNode());
    if (isLate) {
      node = new Membership.Node(request.getNode(), "", 0, "");
    }
    if (node == null) {
      throw new RefusedException(
          Reason.NOT_FOUND,
          "node %d does not exist: expected one of %s"
              .formatted(
                  request.getNode(), current.present().stream().map(Membership.Node::id).toList()));
    }
    Redundancy now = Redundancy.of(status).without(silent);
    SetNodeStateResponse.Builder response =
        SetNodeStateResponse.newBuilder()
            .setNode(node.id())
            .setState(request.getState())
            .setNodesToLose(now.nodesToLose())
            .setMayStop(now.needing(node.id()).isEmpty());
    if (node.state() == state) {
      return CompletableFuture.completedFuture(response.build());
    }
    if (node.state() == Membership.State.REMOVED) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          "node " + node.id() + " was removed: start one with a new number");
    }
    boolean isStandby = node.state() == Membership.State.STANDBY;
    if (isStandby && state != Membership.State.LEAVING) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          "node %d is a standby: it can be stopped or removed, and takes over in a recovery"
              .formatted(node.id()));
    }
    if (state == Membership.State.REPLACING && current.level() < Release.LEVEL_4) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          "a replacement needs feature level 4, but the cluster has level %d: run 'quorate cluster upgrade', or add a node and remove node %d"
              .formatted(current.level(), node.id()));
    }
    // A standby or a late node has nothing to give away, and one that leaves would get a vote in
    // the catalog.
    Membership changed =
        current.with(node.withState(isStandby || isLate ? Membership.State.REMOVED : state));
    if (changed.nodes().values().stream()
        .noneMatch(other -> other.state() == Membership.State.ACTIVE)) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          "no other node is active: expected at least one that remains; 'quorate node resume' makes a drained node active again");
    }
    Membership outcome = status.outcome(changed);
    if (!request.getForce() && state != Membership.State.ACTIVE && !isStandby && !isLate) {
      requireService(node, outcome, state == Membership.State.LEAVING);
    }
    response.addAllMoves(moves(current, outcome));
    if (state == Membership.State.LEAVING) { // the other states change no voters
      response.setNodesToLose(Redundancy.expected(outcome, status).nodesToLose());
    }
    if (request.getPlan()) {
      return CompletableFuture.completedFuture(response.build());
    }
    return broker
        .changeCatalog(new CatalogChange.PutMembership(changed))
        .thenApply(done -> response.setChanged(true).build());
  }

  /** Refuses a change after which the nodes that answer could not serve the queues. */
  private void requireService(Membership.Node node, Membership outcome, boolean isLeaving) {
    String obstacle = isLeaving ? NodeRemoval.findObstacle(node.id(), outcome, status) : null;
    if (obstacle == null
        && isServing(node)
        && outcome.present().stream().noneMatch(this::isServing)) {
      obstacle = "no other active node answers; start one, or resume a drained one";
    }
    if (obstacle != null) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED, "node %d must stay: %s".formatted(node.id(), obstacle));
    }
  }

  private boolean isServing(Membership.Node node) {
    return node.state() == Membership.State.ACTIVE && status.isReachable(node.id());
  }

  /** Whether a node is outside the cluster, with data that a recovery did not know. */
  private boolean isLate(int node) {
    return status.problems().stream()
        .anyMatch(one -> one.kind() == Problem.Kind.NEWER_DATA && Objects.equals(one.node(), node));
  }

  private static List<Move> moves(Membership from, Membership to) {
    List<Move> moves = new ArrayList<>();
    to.shards()
        .forEach(
            (shard, nodes) -> {
              List<Integer> before = from.shards().getOrDefault(shard, List.of());
              if (!Set.copyOf(before).equals(Set.copyOf(nodes))) {
                moves.add(
                    Move.newBuilder()
                        .setShard(shard)
                        .addAllFrom(before.stream().sorted().toList())
                        .addAllTo(nodes.stream().sorted().toList())
                        .build());
              }
            });
    return moves;
  }

  // ---- recovery

  /** Plans a recovery, and begins it if the request accepts the loss of the silent nodes. */
  public CompletableFuture<RecoverResponse> recover(RecoverRequest request) {
    return status
        .recover(Set.copyOf(request.getAcceptedLossList()))
        .thenApply(
            outlook ->
                RecoverResponse.newBuilder()
                    .addAllAnsweredNodes(outlook.answered())
                    .addAllSilentNodes(outlook.silent())
                    .setNeeded(outlook.isNeeded())
                    .addAllGroups(outlook.groups().stream().map(Maintenance::toMessage).toList())
                    .setBegun(request.getAcceptedLossCount() > 0)
                    .build());
  }

  private static RecoveredGroup toMessage(RecoveryOutlook.Group group) {
    RecoveredGroup.Builder message =
        RecoveredGroup.newBuilder()
            .setShard(group.id())
            .setMajority(group.hasMajority())
            .setComplete(group.isComplete())
            .setWrittenMs(group.writtenMs());
    Integer source = group.source();
    return (source == null ? message : message.setSource(source)).build();
  }

  // ---- leaders

  /**
   * Transfers the leadership of a group to the replica on another node.
   *
   * @param statsMs after which the call goes on without nodes that do not reply
   */
  public CompletableFuture<TransferLeaderResponse> transferLeader(
      TransferLeaderRequest request, long statsMs) {
    return groups
        .view(group(request), statsMs)
        .thenCompose(shard -> transfer(shard, request.getNode(), request.getPlan()));
  }

  private Group group(TransferLeaderRequest request) {
    if (!request.hasShard()) {
      throw new RefusedException(
          Reason.COMMAND_INVALID,
          "missing shard: expected its number, or -1 for the catalog group");
    }
    if (!request.hasNode()) {
      throw new RefusedException(
          Reason.COMMAND_INVALID, "missing node: expected the number of the new leader");
    }
    Group group = groups.local(request.getShard());
    if (group == null) {
      throw new RefusedException(
          Reason.NOT_FOUND,
          "shard "
              + request.getShard()
              + " does not exist: expected one of "
              + listed(status.groups().stream().map(Group::id).filter(id -> id >= 0).toList())
              + ", or the catalog group");
    }
    return group;
  }

  private CompletableFuture<TransferLeaderResponse> transfer(Shard shard, int node, boolean plan) {
    String name = Group.name(shard.getId());
    Replica target =
        shard.getReplicasList().stream()
            .filter(replica -> replica.getNode() == node)
            .findFirst()
            .orElseThrow(
                () ->
                    new RefusedException(
                        Reason.COMMAND_INVALID,
                        "node "
                            + node
                            + (isListener(shard, node) ? " has no vote in " : " has no replica of ")
                            + name
                            + ": expected one of the nodes "
                            + listed(
                                shard.getReplicasList().stream().map(Replica::getNode).toList())));
    TransferLeaderResponse.Builder response =
        TransferLeaderResponse.newBuilder().setShard(shard.getId()).setLeader(node);
    if (shard.hasLeader()) {
      response.setPreviousLeader(shard.getLeader());
      if (shard.getLeader() == node) {
        return CompletableFuture.completedFuture(response.setChanged(false).build());
      }
    }
    if (!target.getReachable()) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
          "node "
              + node
              + " is unreachable and cannot lead "
              + name
              + ": expected one of the nodes "
              + listed(
                  shard.getReplicasList().stream()
                      .filter(Replica::getReachable)
                      .map(Replica::getNode)
                      .toList()));
    }
    if (!shard.hasLeader()) {
      throw new RefusedException(
          Reason.UNAVAILABLE, name + " has no leader; try again after the election");
    }
    if (plan) {
      return CompletableFuture.completedFuture(response.build());
    }
    return status
        .transferLeadership(shard.getId(), node)
        .thenApply(done -> response.setChanged(true).build());
  }

  private boolean isListener(Shard group, int node) {
    return group.getId() == GroupViews.CATALOG
        && broker.catalog().membership().listeners().contains(node);
  }

  private static String listed(Collection<Integer> numbers) {
    return numbers.isEmpty()
        ? "none"
        : numbers.stream().map(String::valueOf).collect(Collectors.joining(", "));
  }

  // ---- the feature level

  /** Raises the level to the highest one that all nodes support. */
  public CompletableFuture<UpgradeResponse> upgrade(boolean plan) {
    return onMembership(current -> upgrade(plan, current), MAX_ATTEMPTS);
  }

  private CompletableFuture<UpgradeResponse> upgrade(boolean plan, Membership current) {
    Upgrade upgrade = Upgrade.of(current, status.nodes());
    UpgradeResponse response =
        UpgradeResponse.newBuilder()
            .setPreviousLevel(upgrade.from())
            .setLevel(upgrade.to())
            .build();
    if (!upgrade.isPending()) {
      return CompletableFuture.completedFuture(response);
    }
    if (!upgrade.isPossible()) {
      throw new RefusedException(
          Reason.PRECONDITION_FAILED,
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
