package io.quorate.raftqueue.cluster;

import com.google.protobuf.ByteString;
import io.quorate.raftqueue.api.admin.Backup;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.DiskForecast;
import io.quorate.raftqueue.api.admin.HealthCheck;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.admin.RecoveryOutlook;
import io.quorate.raftqueue.api.admin.Redundancy;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.cluster.backup.ClusterBackup;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.fitness.Ailment;
import io.quorate.raftqueue.limits.Alarm;
import io.quorate.raftqueue.link.PeerLink;
import io.quorate.raftqueue.shard.ReplicaDigest;
import io.quorate.raftqueue.shard.ShardReplica;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The cluster as this node sees it. Thread-safe. */
final class ClusterView implements ClusterStatus {

  private final ClusterMember member;

  /** What replies to {@link #ask}, by the prefix of the request. */
  private final Map<ByteString, Function<ByteString, CompletableFuture<ByteString>>> handlers =
      new ConcurrentHashMap<>();

  ClusterView(ClusterMember member) {
    this.member = member;
  }

  @Override
  public CompletableFuture<List<Integer>> quarantine(QueueRef queue) {
    return member.levelGate.isOpen()
        ? member.quarantine.order(queue)
        : CompletableFuture.failedFuture(RefusedException.levelTooLow());
  }

  @Override
  public List<Integer> found() {
    return member.founding.order();
  }

  @Override
  public CompletableFuture<RecoveryOutlook> recover(Set<Integer> accepted) {
    return member.recoveryOrders.recover(accepted);
  }

  @Override
  public Backup backup() {
    return new ClusterBackup(
        member.config,
        member.catalog,
        member.broker()::refreshCatalog,
        member.leaders,
        member.links,
        member.snapshots,
        member.rpc);
  }

  @Override
  public CompletableFuture<ByteString> ask(int node, ByteString request) {
    return node == nodeId() ? member.replicaRequests.ask(request) : member.rpc.ask(node, request);
  }

  @Override
  public void onAsked(Function<ByteString, CompletableFuture<ByteString>> handler) {
    onAsked(ByteString.EMPTY, handler);
  }

  @Override
  public void onAsked(
      ByteString prefix, Function<ByteString, CompletableFuture<ByteString>> handler) {
    handlers.put(prefix, handler);
    member.replicaRequests.setAdmin(this::reply);
  }

  private CompletableFuture<ByteString> reply(ByteString request) {
    return handlers.entrySet().stream()
        .filter(handler -> request.startsWith(handler.getKey()))
        .max(Comparator.comparingInt(handler -> handler.getKey().size()))
        .map(handler -> handler.getValue().apply(request.substring(handler.getKey().size())))
        .orElseGet(
            () ->
                RefusedException.future(
                    RefusedException.Reason.UNAVAILABLE, "the administration has not started"));
  }

  @Override
  public int nodeId() {
    return member.config.nodeId();
  }

  @Override
  public List<Node> nodes() {
    return member.members.current().present().stream()
        .map(
            node ->
                new Node(
                    node.id(),
                    node.host(),
                    node.raftPort(),
                    node.state(),
                    member.links.isReachable(node.id()),
                    release(node.id()),
                    Alarm.labels(alarms(node.id()))))
        .toList();
  }

  /** Flow control knows only those that block publishers. */
  private Set<Alarm> alarms(int node) {
    Set<Alarm> alarms = new HashSet<>(member.flowControl.alarms(node).kinds());
    if (member.fitness.report(node).ailments().contains(Ailment.LOW_DISK)) {
      alarms.add(Alarm.DISK);
    }
    return alarms;
  }

  @Override
  public @Nullable Duration standbyLag(int node) {
    return member.standbyLag.of(node);
  }

  @Override
  public List<DiskForecast> disks() {
    return member.diskReports.all();
  }

  @Override
  public String balance() {
    return member.maintenance.queueBalancer.remark();
  }

  @Override
  public boolean isBlockingPublishers(Node node) {
    return member.flowControl.blocksAllPublishers(node.id());
  }

  @Override
  public List<Integer> shardsWithoutRoom(Node node) {
    return member.flowControl.alarms(node.id()).shardsWithoutRoom().stream().sorted().toList();
  }

  @Override
  public boolean isSittingOut(int node, int group) {
    return member.fitness.report(node).groupsSatOut().contains(group)
        || member.problems.hasFailed(node, group);
  }

  @Override
  public List<Integer> voters(Group group) {
    List<Integer> told = member.standings.voters(group.id(), group.leader());
    if (told != null) {
      return told;
    }
    return member.groups.containsKey(group.id()) ? group.voters() : group.members();
  }

  @Override
  public boolean hasData(int node, int group) {
    return member.standings.hasData(node, group);
  }

  @Override
  public long shardBytes(int shard) {
    return member.diskSpace.bytesOf(shard);
  }

  private @Nullable Release release(int node) {
    PeerLink link = member.links.peer(node);
    return node == nodeId() ? Release.THIS : link == null ? null : link.release();
  }

  @Override
  public List<Group> groups() {
    List<Group> groups = new ArrayList<>();
    member.members.groupsInUse().forEach((id, nodes) -> groups.add(group(id, nodes)));
    return groups;
  }

  @Override
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>(ClusterStatus.super.problems());
    all.addAll(member.problems.all());
    all.addAll(
        Redundancy.findMissingReplicas(
            this,
            member.members.current(),
            member.config.settings().get(ClusterSettings.REPLICATION)));
    return all;
  }

  @Override
  public List<Problem> stalls(HealthCheck check) {
    List<Integer> others =
        member.members.current().present().stream()
            .filter(node -> node.id() != nodeId() && node.state() == Membership.State.ACTIVE)
            .map(Membership.Node::id)
            .filter(member.links::isReachable)
            .toList();
    return member.watchdog.failing(
        check,
        member.fitness.report(nodeId()).ailments().contains(Ailment.HANGING_DISK),
        !others.isEmpty() && others.stream().noneMatch(member.problems::hasReportedStall));
  }

  private Group group(int id, List<Integer> nodes) {
    // Before the term: then a leader of an earlier term is known to be outdated.
    LeaderDirectory.Leader leader = member.leaders.leader(id);
    Group status = member.replicaRequests.status(id);
    if (status == null) {
      status = new Group(id, null, "NONE", 0, 0, 0, nodes);
    }
    return new Group(
        id,
        LeaderDirectory.leaderSince(leader, status.term()),
        status.role(),
        status.term(),
        status.commitIndex(),
        status.appliedIndex(),
        nodes,
        status.voters());
  }

  @Override
  public List<StateDigest> digests() {
    List<StateDigest> digests = new ArrayList<>();
    for (int shard : member.members.current().shards().keySet()) {
      ShardReplica replica = member.replicas.get(shard);
      ReplicaDigest last = replica == null ? null : replica.stats().digest();
      if (last != null && last.index() >= 0) {
        digests.add(new StateDigest(shard, last.index(), last.value()));
      }
    }
    return digests;
  }

  @Override
  public CompletableFuture<Void> transferLeadership(int group, int toNode) {
    List<Integer> nodes = member.members.replicas(group);
    if (nodes.isEmpty()) {
      return unknownGroup(group);
    }
    if (!nodes.contains(toNode)) {
      return RefusedException.future(
          Reason.PRECONDITION_FAILED,
          "node %d has no replica of group %d: expected one of the nodes %s"
              .formatted(toNode, group, nodes));
    }
    if (isSittingOut(toNode, group)) {
      return RefusedException.future(
          Reason.PRECONDITION_FAILED,
          "node %d cannot lead group %d: expected a fit node, got one that sits out"
              .formatted(toNode, group));
    }
    LeaderDirectory.Leader leader = member.leaders.leader(group);
    if (leader == null) {
      return RefusedException.future(Reason.UNAVAILABLE, "group " + group + " has no leader");
    }
    if (leader.node() == toNode) {
      return CompletableFuture.completedFuture(null);
    }
    return leader.node() == nodeId()
        ? member.replicaRequests.transferLeadership(group, toNode)
        : member.rpc.transferLeadership(leader.node(), group, toNode);
  }

  private <T> CompletableFuture<T> unknownGroup(int group) {
    return RefusedException.future(
        Reason.NOT_FOUND,
        "unknown group %d: expected one of %s"
            .formatted(group, member.members.current().groups().keySet()));
  }

  @Override
  public Membership outcome(Membership changed) {
    return member.membership.outcome(changed);
  }

  @Override
  public CompletableFuture<@Nullable List<Integer>> raftMembers(int group) {
    LeaderDirectory.Leader leader = member.leaders.leader(group);
    if (leader == null) {
      return CompletableFuture.completedFuture(null);
    }
    return replica(group, leader.node())
        .thenApply(
            replica ->
                replica == null || !replica.role().equals("LEADER") || replica.members().isEmpty()
                    ? null
                    : replica.members());
  }

  @Override
  public CompletableFuture<List<Replica>> replicas(int group) {
    Set<Integer> nodes = new LinkedHashSet<>(member.members.replicas(group));
    if (nodes.isEmpty()) {
      return unknownGroup(group);
    }
    LeaderDirectory.Leader leader = member.leaders.leader(group);
    if (leader != null) {
      nodes.add(leader.node()); // it may be about to lose its replica
    }
    return NodeRpc.gather(nodes, node -> replica(group, node))
        .thenApply(replies -> List.copyOf(replies.values()));
  }

  /** The status of a replica; null if its node does not reply. */
  private CompletableFuture<@Nullable Replica> replica(int group, int node) {
    Group status = node == nodeId() ? member.replicaRequests.status(group) : null;
    if (status != null) {
      return CompletableFuture.completedFuture(
          new Replica(
              node,
              status.role(),
              status.term(),
              status.commitIndex(),
              status.appliedIndex(),
              status.members(),
              member.replicaRequests.copies(group)));
    }
    return member
        .rpc
        .replicaStatus(node, group)
        .handle((replica, failure) -> failure == null ? replica : null);
  }
}
