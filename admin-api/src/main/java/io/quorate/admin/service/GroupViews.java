package io.quorate.admin.service;

import io.quorate.admin.v1.Copy;
import io.quorate.admin.v1.Replica;
import io.quorate.admin.v1.Role;
import io.quorate.admin.v1.Shard;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.ClusterStatus.Group;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Describes Raft groups by the state of this node and the replies of the replicas. Every node
 * returns the same description, even if it lags or is partitioned.
 */
public final class GroupViews {

  static final int CATALOG = -1;

  /** Maximum concurrent queries of one call. */
  private static final int CONCURRENT_QUERIES = 16;

  private final ClusterStatus status;
  private final Executor executor;

  GroupViews(ClusterStatus status, Executor executor) {
    this.status = status;
    this.executor = executor;
  }

  /** A group as this node knows it; null if it does not exist. */
  public @Nullable Group local(int id) {
    return status.groups().stream().filter(group -> group.id() == id).findFirst().orElse(null);
  }

  /** All groups, the catalog group first. Never fails. */
  public CompletableFuture<List<Shard>> all(long timeoutMs) {
    long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    return ConcurrentCalls.all(
        status.groups(),
        CONCURRENT_QUERIES,
        executor,
        group ->
            view(group, TimeUnit.NANOSECONDS.toMillis(Math.max(0, endNanos - System.nanoTime()))));
  }

  /** One group. Replicas that do not reply in time are unreachable. Never fails. */
  public CompletableFuture<Shard> view(Group group, long timeoutMs) {
    return status
        .replicas(group.id())
        .copy()
        .orTimeout(timeoutMs, TimeUnit.MILLISECONDS)
        .exceptionally(error -> ownReplica(group))
        .thenApply(replies -> shard(group, replies));
  }

  private List<ClusterStatus.Replica> ownReplica(Group group) {
    if (!group.members().contains(status.nodeId())) {
      return List.of();
    }
    return List.of(
        new ClusterStatus.Replica(
            status.nodeId(),
            group.role(),
            group.term(),
            group.commitIndex(),
            group.appliedIndex(),
            group.members(),
            List.of()));
  }

  private Shard shard(Group group, List<ClusterStatus.Replica> replies) {
    Map<Integer, ClusterStatus.Replica> byNode =
        replies.stream()
            .collect(
                Collectors.toMap(
                    ClusterStatus.Replica::node, Function.identity(), (first, second) -> first));
    Shard.Builder shard = Shard.newBuilder().setId(group.id());
    if (!replies.isEmpty()) {
      shard
          .setTerm(max(group.term(), replies, ClusterStatus.Replica::term))
          .setCommitIndex(max(group.commitIndex(), replies, ClusterStatus.Replica::commitIndex));
    }
    leader(group, byNode).ifPresent(shard::setLeader);
    group.members().stream()
        .sorted()
        .forEach(node -> shard.addReplicas(replica(node, byNode.get(node))));
    ClusterStatus.Replica leader = shard.hasLeader() ? byNode.get(shard.getLeader()) : null;
    if (leader != null) {
      shard.addAllCopies(copies(group, leader)).addAllMembers(leader.members());
    }
    return shard.build();
  }

  /** The replicas that the leader brings up to date, and those that nodes have yet to get. */
  private List<Copy> copies(Group group, ClusterStatus.Replica leader) {
    List<Copy> copies = new ArrayList<>();
    for (ClusterStatus.Copy copy : leader.copies()) {
      copies.add(
          Copy.newBuilder()
              .setShard(group.id())
              .setNode(copy.toNode())
              .setSentBytes(copy.sentBytes())
              .setTotalBytes(copy.totalBytes())
              .setBytesPerSecond(copy.sentBytes() * 1_000 / Math.max(1, copy.elapsedMs()))
              .build());
    }
    for (int node : group.members()) {
      if (!leader.members().isEmpty()
          && !leader.members().contains(node)
          && copies.stream().noneMatch(copy -> copy.getNode() == node)) {
        copies.add(
            Copy.newBuilder()
                .setShard(group.id())
                .setNode(node)
                .setWaits(waits(node, leader.copies()))
                .build());
      }
    }
    return copies;
  }

  /** Why a node does not get its replica now; empty if it does. */
  private String waits(int node, List<ClusterStatus.Copy> others) {
    if (!status.isReachable(node)) {
      return "node " + node + " is unreachable";
    }
    return others.isEmpty() ? "" : "node " + others.get(0).toNode() + " gets its copy first";
  }

  private static long max(
      long own, List<ClusterStatus.Replica> replies, Function<ClusterStatus.Replica, Long> value) {
    return Math.max(own, replies.stream().map(value).max(Comparator.naturalOrder()).orElse(own));
  }

  /**
   * The replica with the role leader; the one of the highest term, since an earlier leader may not
   * have noticed its end. Otherwise the leader that this node knows, if it did not reply.
   */
  private static Optional<Integer> leader(Group group, Map<Integer, ClusterStatus.Replica> byNode) {
    Optional<Integer> byRole =
        byNode.values().stream()
            .filter(replica -> role(replica.role()) == Role.ROLE_LEADER)
            .max(Comparator.comparingLong(ClusterStatus.Replica::term))
            .map(ClusterStatus.Replica::node);
    if (byRole.isPresent()) {
      return byRole;
    }
    return Optional.ofNullable(group.leader()).filter(leader -> !byNode.containsKey(leader));
  }

  private static Replica replica(int node, ClusterStatus.@Nullable Replica reply) {
    if (reply == null) {
      return Replica.newBuilder().setNode(node).setReachable(false).build();
    }
    return Replica.newBuilder()
        .setNode(node)
        .setReachable(true)
        .setRole(role(reply.role()))
        .setTerm(reply.term())
        .setCommitIndex(reply.commitIndex())
        .setAppliedIndex(reply.appliedIndex())
        .build();
  }

  private static Role role(String name) {
    return switch (name) {
      case "LEADER" -> Role.ROLE_LEADER;
      case "FOLLOWER" -> Role.ROLE_FOLLOWER;
      case "CANDIDATE" -> Role.ROLE_CANDIDATE;
      case "LISTENER" -> Role.ROLE_LISTENER;
      default -> Role.ROLE_UNSPECIFIED;
    };
  }
}
