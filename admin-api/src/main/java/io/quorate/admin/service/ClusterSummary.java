package io.quorate.admin.service;

import io.quorate.admin.v1.Disk;
import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.Health;
import io.quorate.admin.v1.NamedProblem;
import io.quorate.admin.v1.Node;
import io.quorate.admin.v1.NodeState;
import io.quorate.admin.v1.Replica;
import io.quorate.admin.v1.Shard;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.DiskForecast;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.admin.Problem.Kind;
import io.quorate.raftqueue.api.admin.Redundancy;
import io.quorate.raftqueue.api.admin.Upgrade;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueMove;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.trash.UnaskedRemoval;
import io.quorate.raftqueue.system.PlainText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Sums up the state of all nodes and Raft groups. */
public final class ClusterSummary {

  private static final int MAX_REMOVALS = 5;

  private final Broker broker;
  private final ClusterStatus status;

  ClusterSummary(Broker broker, ClusterStatus status) {
    this.broker = broker;
    this.status = status;
  }

  /** With what is wrong, in sentences. */
  public GetStatusResponse of(List<Shard> all) {
    List<Problem> problems = status.problems();
    Redundancy redundancy = Redundancy.of(status).without(findSilent(all));
    List<Shard> shards = all.stream().filter(g -> g.getId() != GroupViews.CATALOG).toList();
    GetStatusResponse.Builder response =
        GetStatusResponse.newBuilder()
            .setHealth(Health.HEALTH_OK)
            .setAnsweredBy(status.nodeId())
            .setVersion(Release.THIS.version())
            .setShards(shards.size())
            .setShardsAvailable((int) shards.stream().filter(this::isAvailable).count())
            .setQueues(broker.catalog().countQueues(shard -> true))
            .setNodesToLose(redundancy.nodesToLose());
    Upgrade upgrade = Upgrade.of(broker.catalog().membership(), status.nodes());
    response.setLevel(upgrade.from()).addAllUpgradeObstacles(upgrade.obstacles());
    Membership membership = broker.catalog().membership();
    if (!membership.listeners().isEmpty()) {
      response.addAllCatalogVoters(membership.voters());
    }
    if (upgrade.isPending()) {
      response.setNextLevel(upgrade.to());
    }
    for (ClusterStatus.Node node : status.nodes()) {
      response.addNodes(node(node, all).setMayStop(redundancy.needing(node.id()).isEmpty()));
    }
    List<Problem> named = new ArrayList<>();
    List<DiskForecast> disks = status.disks();
    disks.forEach(disk -> response.addDisks(toMessage(disk)));
    status.nodes().stream()
        .map(ClusterStatus.Node::id)
        .filter(node -> disks.stream().noneMatch(disk -> disk.node() == node))
        .forEach(response::addUnknownDisks);
    boolean isAvailable = all.stream().allMatch(this::isAvailable);
    for (Problem problem : problems) {
      if (problem.kind() == Kind.NODE_UNREACHABLE && isAvailable) {
        String text = problem.text() + ": clients of the other nodes continue";
        named.add(new Problem(problem.kind(), problem.node(), null, text, problem.isFailure()));
      } else if (problem.kind() == Kind.DISK_FILLING) {
        named.add(withQueueNames(problem, disks));
      } else if (problem.kind() == Kind.MESSAGES_IN_TRASH) {
        named.addAll(withQueueNames(problem));
      } else if (problem.kind() != Kind.NO_LEADER) { // the replicas tell more, see addHealth
        named.add(problem);
      }
    }
    Set<Integer> silent =
        status.nodes().stream()
            .filter(node -> !node.reachable())
            .map(ClusterStatus.Node::id)
            .collect(Collectors.toSet());
    all.forEach(group -> addHealth(group, silent, response, named));
    named.sort(Comparator.comparing(problem -> problem.kind().severity()));
    named.forEach(problem -> add(response, problem));
    addChangesOfNodes(membership, all, response);
    all.forEach(group -> response.addAllCopies(group.getCopiesList()));
    for (QueueMove move : broker.catalog().moves()) {
      QueueDefinition queue = broker.catalog().queue(move.queueId());
      if (queue != null) {
        response
            .addMovingQueuesBuilder()
            .setVhost(queue.vhost())
            .setName(queue.name())
            .setFromShard(move.from())
            .setToShard(move.to())
            .setReason(move.reason());
      }
    }
    return response.setBalance(status.balance()).build();
  }

  /** Adds the nodes that leave or are being replaced, and what remains to be copied for that. */
  private void addChangesOfNodes(
      Membership membership, List<Shard> all, GetStatusResponse.Builder response) {
    Membership outcome = null;
    for (ClusterStatus.Node node : status.nodes()) {
      if (node.state() == Membership.State.REPLACING) {
        response.addProblems("node %d waits for the server that replaces it".formatted(node.id()));
      } else if (node.state() == Membership.State.FILLING) {
        outcome = membership;
        response.addProblems("node %d is new, and receives its data".formatted(node.id()));
      } else if (node.state() == Membership.State.LEAVING) {
        outcome = status.outcome(membership);
        String obstacle = NodeRemoval.findObstacle(node.id(), outcome, status);
        response.addProblems(
            "node %d is leaving: %s"
                .formatted(
                    node.id(), obstacle == null ? "its replicas are being moved" : obstacle));
      }
    }
    if (outcome != null) {
      for (Shard shard : all) {
        for (int node : outcome.shards().getOrDefault(shard.getId(), List.of())) {
          if (status.isReachable(node) && !status.hasData(node, shard.getId())) {
            long missing = countMissingBytes(shard, node, status.shardBytes(shard.getId()));
            response
                .setReplicasToCopy(response.getReplicasToCopy() + 1)
                .setBytesToCopy(response.getBytesToCopy() + missing);
          }
        }
      }
    }
  }

  /** The nodes of which no replica has replied, although their links may still be up. */
  static Set<Integer> findSilent(List<Shard> groups) {
    Map<Boolean, Set<Integer>> byReply =
        groups.stream()
            .flatMap(group -> group.getReplicasList().stream())
            .collect(
                Collectors.partitioningBy(
                    Replica::getReachable,
                    Collectors.mapping(Replica::getNode, Collectors.toSet())));
    Set<Integer> silent = new HashSet<>(byReply.getOrDefault(false, Set.of()));
    silent.removeAll(byReply.getOrDefault(true, Set.of()));
    return silent;
  }

  /** Until a node has found out which messages it lacks, the total of its copy leaves them out. */
  static long countMissingBytes(Shard shard, int node, long shardBytes) {
    long estimate = (long) (shardBytes * missingShare(shard, node));
    return shard.getCopiesList().stream()
        .filter(copy -> copy.getNode() == node)
        .mapToLong(copy -> Math.max(estimate, copy.getTotalBytes()) - copy.getSentBytes())
        .map(bytes -> Math.max(0, bytes))
        .findFirst()
        .orElse(estimate);
  }

  /** Returns which part of the log a replica has yet to receive. It may have applied less. */
  static double missingShare(Shard shard, int node) {
    long committed = 1;
    long held = 0;
    for (Replica replica : shard.getReplicasList()) {
      committed = Math.max(committed, replica.getCommitIndex());
      if (replica.getNode() == node) {
        held = Math.max(0, Math.max(replica.getCommitIndex(), replica.getAppliedIndex()));
      }
    }
    return Math.max(0, 1 - (double) held / committed);
  }

  /** Whoever may read the status may see all queues, but the health pages are open to everyone. */
  private static Problem withQueueNames(Problem warning, List<DiskForecast> disks) {
    String names =
        disks.stream()
            .filter(disk -> Integer.valueOf(disk.node()).equals(warning.node()))
            .map(DiskForecast::describeQueues)
            .collect(Collectors.joining());
    return Problem.notice(warning.kind(), warning.node(), null, warning.text() + names);
  }

  /** The problem with the sum stays only if some queues have no sentence of their own. */
  private List<Problem> withQueueNames(Problem sum) {
    List<UnaskedRemoval> all = broker.trash().unasked();
    List<Problem> named = new ArrayList<>();
    for (UnaskedRemoval one : all.subList(0, Math.min(all.size(), MAX_REMOVALS))) {
      String place = "queue '%s' in vhost '%s'".formatted(one.queue(), one.vhost());
      named.add(Problem.notice(sum.kind(), null, null, PlainText.printable(one.describe(place))));
    }
    if (all.size() > MAX_REMOVALS) {
      named.add(sum);
    }
    return named;
  }

  private static Disk toMessage(DiskForecast forecast) {
    Disk.Builder disk =
        Disk.newBuilder()
            .setNode(forecast.node())
            .setRoomBytes(forecast.roomBytes())
            .setQueueBytes(forecast.queueBytes())
            .setLogBytes(forecast.logBytes())
            .setOtherBytes(forecast.otherBytes())
            .setQueueBytesPerSecond(forecast.queueBytesPerSecond())
            .setOtherBytesPerSecond(forecast.otherBytesPerSecond());
    Long seconds = forecast.secondsUntilFull();
    if (seconds != null) {
      disk.setSecondsUntilFull(seconds);
    }
    for (DiskForecast.Queue queue : forecast.queues()) {
      disk.addQueuesBuilder()
          .setVhost(queue.definition().vhost())
          .setName(queue.definition().name())
          .setBytes(queue.bytes())
          .setBytesPerSecond(queue.bytesPerSecond());
    }
    return disk.build();
  }

  private Node.Builder node(ClusterStatus.Node node, List<Shard> groups) {
    Node.Builder reply = Node.newBuilder();
    Duration lag = status.standbyLag(node.id());
    if (lag != null) {
      reply.setStandbyLagMs(lag.toMillis());
    }
    Release release = node.release();
    if (release != null) {
      reply
          .setVersion(release.version())
          .setMinLevel(release.minLevel())
          .setMaxLevel(release.maxLevel());
    }
    return reply
        .setId(node.id())
        .setHost(node.host())
        .setRaftPort(node.raftPort())
        .setReachable(node.reachable())
        .setState(NodeState.valueOf("NODE_STATE_" + node.state()))
        .addAllReplicas(
            groups.stream()
                .filter(
                    group ->
                        group.getReplicasList().stream()
                            .anyMatch(replica -> replica.getNode() == node.id()))
                .map(Shard::getId)
                .toList())
        .addAllLeads(
            groups.stream()
                .filter(group -> group.hasLeader() && group.getLeader() == node.id())
                .map(Shard::getId)
                .toList());
  }

  /** Most failures leave the cluster available. */
  private static void add(GetStatusResponse.Builder response, Problem problem) {
    NamedProblem.Builder named =
        response
            .addNamedProblemsBuilder()
            .setKind(problem.kind().label())
            .setSeverity(problem.kind().severity().label())
            .setText(problem.text())
            .setFailure(problem.isFailure());
    if (problem.node() != null) {
      named.setNode(problem.node());
    }
    if (problem.group() != null) {
      named.setShard(problem.group());
    }
    if (problem.isFailure()) {
      response.addProblems(problem.text());
      if (problem.kind() == Kind.OPERATIONS_UNANSWERED) {
        response.setHealth(Health.HEALTH_UNAVAILABLE);
      } else if (response.getHealth() == Health.HEALTH_OK) {
        response.setHealth(Health.HEALTH_DEGRADED);
      }
    }
  }

  private static void addFailure(List<Problem> named, Kind kind, Shard group, String text) {
    named.add(Problem.failure(kind, null, group.getId(), text));
  }

  /** The sentences of the problems that are only information. */
  public static List<String> notices(GetStatusResponse status) {
    return status.getNamedProblemsList().stream()
        .filter(problem -> !problem.getFailure())
        .map(NamedProblem::getText)
        .toList();
  }

  /**
   * @param silent nodes that are a problem of their own: a group that works without their replicas
   *     needs no further one
   */
  private void addHealth(
      Shard group, Set<Integer> silent, GetStatusResponse.Builder response, List<Problem> named) {
    if (group.getId() == GroupViews.CATALOG && group.hasLeader()) {
      response.setCatalogLeader(group.getLeader());
    }
    List<Integer> missing =
        Stream.concat(
                voters(group).stream(), group.getReplicasList().stream().map(Replica::getNode))
            .distinct()
            .sorted()
            .filter(node -> !answers(group, node))
            .toList();
    List<Integer> others = missing.stream().filter(node -> !silent.contains(node)).toList();
    String name = ClusterStatus.Group.name(group.getId());
    if (!isAvailable(group)) {
      response.setHealth(Health.HEALTH_UNAVAILABLE);
      addFailure(
          named,
          Kind.NO_LEADER,
          group,
          group.hasLeader()
              ? name + " has no majority: " + replicas(missing, "is", "are") + " unreachable"
              : name
                  + " has no leader: "
                  + (missing.isEmpty()
                      ? "an election is in progress"
                      : replicas(missing, "is", "are") + " unreachable"));
    } else if (!others.isEmpty()) {
      addFailure(
          named,
          Kind.NODE_UNREACHABLE,
          group,
          name + " is degraded: " + replicas(others, "is", "are") + " unreachable");
    }
    List<Integer> behind =
        group.getReplicasList().stream()
            .filter(replica -> group.getMembersList().contains(replica.getNode()))
            .filter(replica -> replica.getReachable() && !isUpToDate(replica, group))
            .map(Replica::getNode)
            .toList();
    if (!behind.isEmpty()) {
      String text = describeBehind(group, behind, node -> status.isSittingOut(node, group.getId()));
      addFailure(named, Kind.REPLICA_CATCHING_UP, group, name + " is degraded: " + text);
    }
  }

  /** Says of each replica that is behind whether it catches up, and what it has left to do. */
  static String describeBehind(Shard group, List<Integer> nodes, IntPredicate isSittingOut) {
    return group.getReplicasList().stream()
        .filter(replica -> nodes.contains(replica.getNode()))
        .map(
            replica ->
                "its replica on node %d %s"
                    .formatted(replica.getNode(), describeWork(group, replica, isSittingOut)))
        .collect(Collectors.joining("; "));
  }

  private static String describeWork(Shard group, Replica replica, IntPredicate isSittingOut) {
    if (isSittingOut.test(replica.getNode())) {
      return "is behind, and takes no part";
    }
    if (group.getCopiesList().stream().anyMatch(copy -> copy.getNode() == replica.getNode())) {
      return "catches up from a copy";
    }
    return "catches up, with %d log entries left to apply"
        .formatted(group.getCommitIndex() - replica.getAppliedIndex());
  }

  /** The subject of a sentence, and its verb. */
  private static String replicas(List<Integer> nodes, String verbOfOne, String verbOfMany) {
    return nodes.size() == 1
        ? "its replica on node %d %s".formatted(nodes.get(0), verbOfOne)
        : "its replicas on the nodes %s %s"
            .formatted(
                nodes.stream().map(String::valueOf).collect(Collectors.joining(", ")), verbOfMany);
  }

  private static boolean isUpToDate(Replica replica, Shard group) {
    return replica.getReachable()
        && replica.getAppliedIndex() + ClusterStatus.MAX_LAG_ENTRIES >= group.getCommitIndex();
  }

  /** Whether a group has a leader, and a majority of its voters replies. */
  public boolean isAvailable(Shard group) {
    return group.hasLeader() && Redundancy.isMajority(voters(group), node -> answers(group, node));
  }

  /** While replicas move, those that the leader names decide, and not those that are planned. */
  private static List<Integer> voters(Shard group) {
    return group.getMembersCount() > 0
        ? group.getMembersList()
        : group.getReplicasList().stream().map(Replica::getNode).toList();
  }

  /** A voter that is to lose its replica was not asked, so its link tells. */
  private boolean answers(Shard group, int node) {
    return group.getReplicasList().stream()
        .filter(replica -> replica.getNode() == node)
        .findFirst()
        .map(Replica::getReachable)
        .orElseGet(() -> status.isReachable(node));
  }
}
