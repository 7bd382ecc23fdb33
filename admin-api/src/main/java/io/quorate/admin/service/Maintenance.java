package io.quorate.admin.service;

import io.grpc.Status;
import io.quorate.admin.grpc.Replies;
import io.quorate.admin.v1.Move;
import io.quorate.admin.v1.Replica;
import io.quorate.admin.v1.SetNodeStateRequest;
import io.quorate.admin.v1.SetNodeStateResponse;
import io.quorate.admin.v1.Shard;
import io.quorate.admin.v1.TransferLeaderRequest;
import io.quorate.admin.v1.TransferLeaderResponse;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CatalogChange;
import io.quorate.raftqueue.api.ClusterStatus;
import io.quorate.raftqueue.api.ClusterStatus.Group;
import io.quorate.raftqueue.api.Membership;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Changes what nodes are to do, and which replicas lead. */
public final class Maintenance {

  private final GroupViews groups;
  private final Broker broker;
  private final ClusterStatus status;

  public Maintenance(GroupViews groups, Broker broker, ClusterStatus status) {
    this.groups = groups;
    this.broker = broker;
    this.status = status;
  }

  // ---- nodes

  /** Activates, drains or removes a node. Completes when the cluster has stored the change. */
  public CompletableFuture<SetNodeStateResponse> setNodeState(SetNodeStateRequest request) {
    if (!request.hasNode()) {
      throw Replies.invalid("missing node: expected its number");
    }
    Membership.State state =
        switch (request.getState()) {
          case NODE_STATE_ACTIVE -> Membership.State.ACTIVE;
          case NODE_STATE_DRAINING -> Membership.State.DRAINING;
          case NODE_STATE_LEAVING -> Membership.State.LEAVING;
          default -> throw Replies.invalid("invalid state: expected active, draining or leaving");
        };
    Membership current = broker.catalog().membership();
    Membership.Node node = current.nodes().get(request.getNode());
    if (node == null) {
      throw Replies.notFound(
          "node %d does not exist: expected one of %s"
              .formatted(
                  request.getNode(), current.present().stream().map(Membership.Node::id).toList()));
    }
    SetNodeStateResponse.Builder response =
        SetNodeStateResponse.newBuilder().setNode(node.id()).setState(request.getState());
    if (node.state() == state) {
      return CompletableFuture.completedFuture(response.build());
    }
    if (node.state() == Membership.State.REMOVED) {
      throw Replies.precondition("node " + node.id() + " was removed: start one with a new number");
    }
    Membership changed = current.with(node.withState(state));
    if (changed.nodes().values().stream()
        .noneMatch(other -> other.state() == Membership.State.ACTIVE)) {
      throw Replies.precondition("no other node is active: expected at least one that remains");
    }
    Membership outcome = status.outcome(changed);
    List<Integer> kept = outcome.shardsOf(node.id());
    if (state == Membership.State.LEAVING && !kept.isEmpty()) {
      throw Replies.precondition(
          "node %d must stay: %s".formatted(node.id(), ClusterSummary.noRoom(kept)));
    }
    response.addAllMoves(moves(current, outcome)).setNodesToLose(nodesToLose(outcome));
    if (request.getPlan()) {
      return CompletableFuture.completedFuture(response.build());
    }
    return broker
        .changeCatalog(new CatalogChange.PutMembership(changed))
        .thenApply(done -> response.setChanged(true).build());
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

  /** How many nodes may fail of those that a membership will have, without those that leave. */
  private int nodesToLose(Membership outcome) {
    Set<Integer> reachable =
        status.nodes().stream()
            .filter(ClusterStatus.Node::reachable)
            .map(ClusterStatus.Node::id)
            .collect(Collectors.toSet());
    return Stream.concat(Stream.of(outcome.members()), outcome.shards().values().stream())
        .mapToInt(
            nodes ->
                ClusterStatus.replicasToLose(
                    nodes.stream().filter(reachable::contains).count(), nodes.size()))
        .min()
        .orElse(0);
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
      throw Replies.invalid("missing shard: expected its number, or -1 for the catalog group");
    }
    if (!request.hasNode()) {
      throw Replies.invalid("missing node: expected the number of the new leader");
    }
    Group group = groups.local(request.getShard());
    if (group == null) {
      throw Replies.notFound(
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
                    Replies.invalid(
                        "node "
                            + node
                            + " has no replica of "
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
      throw Replies.precondition(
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
      throw Status.UNAVAILABLE
          .withDescription(name + " has no leader; try again after the election")
          .asRuntimeException();
    }
    if (plan) {
      return CompletableFuture.completedFuture(response.build());
    }
    return status
        .transferLeadership(shard.getId(), node)
        .thenApply(done -> response.setChanged(true).build());
  }

  private static String listed(Collection<Integer> numbers) {
    return numbers.isEmpty()
        ? "none"
        : numbers.stream().map(String::valueOf).collect(Collectors.joining(", "));
  }
}
