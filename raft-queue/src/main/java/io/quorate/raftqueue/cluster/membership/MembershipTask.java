package io.quorate.raftqueue.cluster.membership;

import io.quorate.link.v1.Location;
import io.quorate.link.v1.RecoveryPlan;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.catalog.CatalogChange.PutMembership;
import io.quorate.raftqueue.api.cluster.ClusterId;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Membership.State;
import io.quorate.raftqueue.catalog.replica.CatalogReplica;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.peer.DiskSpace;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.cluster.recovery.RecoveryRecord;
import io.quorate.raftqueue.cluster.replica.LocalGroups;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.thread.Activity;
import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the cluster in line with its {@link Membership}, one step at a time. Each step follows
 * from the membership and from what Raft says now, and none from an earlier step: so another node
 * can continue after any crash. Thread-safe.
 *
 * <ul>
 *   <li>Each node connects to the others, and starts and deletes its replicas.
 *   <li>The leader of each group changes its Raft members: {@link GroupReconciler}.
 *   <li>The leader of the catalog plans which nodes should vote in it, and which should have the
 *       replicas of the shards.
 * </ul>
 */
public final class MembershipTask {

  private static final Logger LOG = LoggerFactory.getLogger(MembershipTask.class);

  /** A plan asks the leaders of all groups, so an idle cluster at rest has one in so many runs. */
  private static final int IDLE_RUNS = 10;

  private final ClusterConfig config;
  private final Members members;
  private final Map<Integer, RaftGroup> groups;
  private final CatalogReplica catalog;
  private final ClusterStatus status;
  private final DiskSpace diskSpace;
  private final RecoveryRecord losses;
  private final LocalGroups localGroups;
  private final Consumer<Membership.Node> connect;
  private final Runnable onRemoved;
  private final LevelTimer levelTimer;
  private final GroupReconciler reconciler;

  /** Shards that do not need the replica of this node any more, as their leaders say. */
  private final Set<Integer> unused = ConcurrentHashMap.newKeySet();

  /** Whether this node is asking for the state of all shards, to plan. */
  private volatile boolean planning;

  /** The version of the membership in which the last plan found nothing to do or to wait for. */
  private volatile long restingVersion = -1;

  /** Guarded by this. */
  private long idleRuns;

  /** Where the nodes say that they are. */
  private final Map<Integer, Location> locations = new ConcurrentHashMap<>();

  /** Since when this node, as the leader of the catalog, cannot reach others. */
  private final Map<Integer, Long> unreachableNanos = new ConcurrentHashMap<>();

  /**
   * @param groups the groups with a replica on this node, by number
   * @param connect connects to a node at its present address, or disconnects a removed node
   * @param onRemoved learns that this node was removed and must stop
   */
  public MembershipTask(
      ClusterConfig config,
      Members members,
      Map<Integer, RaftGroup> groups,
      CatalogReplica catalog,
      ClusterStatus status,
      DiskSpace diskSpace,
      RecoveryRecord losses,
      LocalGroups localGroups,
      Consumer<Membership.Node> connect,
      Runnable onRemoved) {
    this.config = config;
    this.members = members;
    this.groups = groups;
    this.catalog = catalog;
    this.status = status;
    this.diskSpace = diskSpace;
    this.losses = losses;
    this.localGroups = localGroups;
    this.connect = connect;
    this.onRemoved = onRemoved;
    this.levelTimer = new LevelTimer(config.settings().get(ClusterSettings.UPGRADE_AFTER));
    this.reconciler = new GroupReconciler(config.nodeId(), status::isReachable);
    setLocation(config.nodeId(), location(config));
  }

  /** Where this node is, for the others. */
  public static Location location(ClusterConfig config) {
    return Location.newBuilder()
        .setHost(config.self().host())
        .setRaftPort(config.self().raftPort())
        .setZone(config.settings().get(ClusterSettings.ZONE))
        .setShards(ClusterSettings.shardsPerNode(config.settings()))
        .build();
  }

  /** Takes the steps that are possible now. To be called every second, and by a new leader. */
  public synchronized void run() {
    Membership current = members.current();
    try {
      members.store();
    } catch (ClosedByInterruptException stopping) {
      return; // as after a crash, the next start gets the membership from the catalog
    } catch (IOException e) {
      LOG.warn("the membership is not stored for the next start, trying again: {}", e.toString());
    }
    followAsNode(current);
    // Version 0 is the configuration, which may be outdated.
    if (current.version() > 0 && !current.isLevelTooLow() && !losses.isOutdated(current)) {
      for (int id : current.groups().keySet()) {
        RaftGroup group = groups.get(id);
        if (group != null && isLeader(id)) {
          reconciler.step(group, () -> wantedRoles(id));
        }
      }
    }
    if (!isLeader(RaftGroup.CATALOG)) {
      unreachableNanos.clear();
      levelTimer.stop();
    } else {
      if (current.version() > 0) {
        int level = levelTimer.next(current.level(), status.nodes(), System.nanoTime());
        if (level > current.level()) {
          change(current.withLevel(level));
        } else if (!current.isLevelTooLow() && current.clusterId().isEmpty()) {
          change(current.withClusterId(ClusterId.random())); // an earlier release founded it
        } else {
          plan(current);
        }
      } else if (!config.joins()) {
        change(members.founders()); // with version 1
      }
    }
  }

  /** The nodes that get a copy of each group. After a loss they may be about to take over. */
  private List<Integer> standbysOf(Membership current) {
    return losses.findOpenPlan(current) != null ? List.of() : current.standbys();
  }

  private Roles wantedRoles(int group) {
    Membership current = members.current();
    Stream<Integer> listeners =
        group == RaftGroup.CATALOG ? current.listeners().stream() : Stream.empty();
    return new Roles(
        Objects.requireNonNull(current.groups().get(group)),
        Stream.concat(listeners, standbysOf(current).stream()).toList());
  }

  /** Whether all replicas are where they should be. Only the leader of the catalog knows. */
  public boolean isAtRest() {
    return restingVersion == members.current().version();
  }

  /** See {@link ClusterStatus#outcome}. */
  public Membership outcome(Membership changed) {
    Membership settled = replicaPlanner(changed, Set.of()).settle(changed);
    return settled.withVoters(voterPlanner(Set.of()).choose(settled));
  }

  private boolean isLeader(int group) {
    RaftGroup raft = groups.get(group);
    return raft != null && raft.status().role().equals("LEADER");
  }

  private void change(Membership next) {
    catalog
        .changeCatalog(new PutMembership(next))
        .exceptionally(
            failure -> {
              LOG.debug("membership not changed: {}", failure.toString());
              return null; // the next run looks again
            });
  }

  /** Another node has told where it is now. */
  public void setLocation(int node, Location location) {
    locations.put(node, location);
  }

  /** Where another node says that it is; null if it has not connected yet. */
  public @Nullable Location toldLocation(int node) {
    return locations.get(node);
  }

  // ---- as a node

  private void followAsNode(Membership current) {
    Membership.Node self = current.nodes().get(config.nodeId());
    if (current.version() == 0 || self == null) {
      return;
    }
    current.nodes().values().forEach(connect);
    if (self.state() == State.REMOVED) {
      // Until the catalog has removed this node, its majority may need it.
      ifNoMember(RaftGroup.CATALOG, onRemoved);
    }
    current
        .shards()
        .forEach(
            (shard, replicas) -> {
              boolean isMember = replicas.contains(config.nodeId());
              boolean isWanted = isMember || standbysOf(current).contains(config.nodeId());
              boolean founds = isMember && current.founding().contains(shard);
              if (founds && replicas.size() == 1) {
                localGroups.stopWaitingForOthers(shard);
              }
              boolean exists = groups.containsKey(shard);
              boolean isUnused = unused.remove(shard);
              if (isWanted && !exists) {
                localGroups.startShard(shard, founds ? replicas : List.of());
              } else if (!isWanted && isUnused) {
                localGroups.removeShard(shard);
              } else if (!isWanted && exists && self.state() != State.STANDBY) {
                ifNoMember(shard, () -> unused.add(shard));
              }
            });
  }

  /** Runs an action if the leader of a group says that this node is no member of it. */
  private void ifNoMember(int group, Runnable action) {
    status
        .raftMembers(group)
        .thenAccept(
            voters -> {
              if (voters != null && !voters.contains(config.nodeId())) {
                action.run();
              }
            });
  }

  // ---- as the leader of the catalog

  /** Returns the membership after a node has moved to another address or zone; null if none has. */
  private @Nullable Membership moved(Membership current) {
    for (Membership.Node node : current.present()) {
      Location location = locations.get(node.id());
      Membership.Node moved =
          location == null
              ? node
              : node.at(location.getHost(), location.getRaftPort(), location.getZone());
      if (!moved.equals(node)) {
        LOG.info("{} moves to {}", node, moved);
        return current.with(moved);
      }
    }
    return null;
  }

  /** Plans the next change when the earlier ones are complete. */
  private void plan(Membership current) {
    Membership moved = moved(current);
    if (moved != null) {
      change(moved);
      return;
    }
    RecoveryPlan recovery = losses.findOpenPlan(current);
    if (recovery != null) {
      change(MembersAfterLoss.of(current, recovery, losses::isLost, config.nodeId()));
      return;
    }
    // A node that is silent or unfit ends the idleness, and a change of the members ends the rest.
    if (planning || (isAtRest() && Activity.PROCESS.isIdle() && ++idleRuns % IDLE_RUNS != 0)) {
      return;
    }
    planning = true;
    CompletableFuture<@Nullable Membership> planned =
        NodeRpc.gather(current.groups().keySet(), status::raftMembers)
            .thenApply(voters -> next(current, voters));
    planned.whenComplete(
        (next, failure) -> {
          planning = false;
          if (next != null) {
            change(next);
          }
        });
  }

  /**
   * @param voters the Raft members of each group that has a leader
   */
  private @Nullable Membership next(Membership current, Map<Integer, List<Integer>> voters) {
    if (current.isLevelTooLow()) {
      return null; // A node of an older release might not understand the plan.
    }
    if (!current.founding().isEmpty() && voters.keySet().containsAll(current.founding())) {
      return current.founded();
    }
    for (Membership.Node node : current.present()) {
      if (node.state() == State.FILLING && hasAllData(current, node.id())) {
        LOG.info("node {} has all its data, and its replacement is complete", node.id());
        return current.with(node.withState(State.ACTIVE));
      }
    }
    Set<Integer> lost = lost();
    Membership voted = voterPlanner(lost).next(current);
    if (voted != null || !current.founding().isEmpty() || isCatalogChanging(current)) {
      restingVersion = -1;
      return voted;
    }
    Map<Integer, Integer> leaders = new HashMap<>();
    for (ClusterStatus.Group group : status.groups()) {
      if (group.leader() != null) {
        leaders.put(group.id(), group.leader());
      }
    }
    ReplicaMoves moves = new ReplicaMoves(current, voters, leaders, status::isReachable);
    Membership.Node leaving = moves.nextLeaving();
    if (leaving != null) {
      return current.with(leaving);
    }
    Membership next = moves.next(replicaPlanner(current, lost));
    boolean isFilling = current.present().stream().anyMatch(node -> node.state() == State.FILLING);
    restingVersion = next == null && moves.areDone() && !isFilling ? current.version() : -1;
    return next;
  }

  private boolean hasAllData(Membership current, int node) {
    return status.hasData(node, RaftGroup.CATALOG)
        && current.shardsOf(node).stream().allMatch(shard -> status.hasData(node, shard));
  }

  /** A node that joins gets the catalog before its shards. No shard waits for a standby. */
  private boolean isCatalogChanging(Membership current) {
    RaftGroup group = groups.get(RaftGroup.CATALOG);
    List<Integer> voters = group == null ? List.of() : group.status().members();
    if (group == null || voters.isEmpty()) {
      return true;
    }
    Roles now =
        new Roles(
            voters, group.listeners().stream().filter(node -> !members.isStandby(node)).toList());
    Roles wanted = new Roles(current.voters(), current.listeners());
    return now.stepTowards(wanted, 0, status::isReachable) != null;
  }

  private VoterPlanner voterPlanner(Set<Integer> lost) {
    Set<Integer> fit =
        status.nodes().stream()
            .filter(node -> node.reachable() && !status.isSittingOut(node.id(), RaftGroup.CATALOG))
            .map(ClusterStatus.Node::id)
            .collect(Collectors.toSet());
    return new VoterPlanner(config.nodeId(), fit, lost);
  }

  private ReplicaPlanner replicaPlanner(Membership current, Set<Integer> lost) {
    // Replicas are spread evenly and shards never go, so the smallest node decides. One that has
    // not told its number yet may be that one.
    int shardsPerNode =
        current.members().stream()
            .mapToInt(
                node -> locations.getOrDefault(node, Location.getDefaultInstance()).getShards())
            .min()
            .orElse(1);
    return ReplicaPlanner.of(config, status, diskSpace, lost, Math.max(1, shardsPerNode));
  }

  /** The nodes that this node could not reach for {@code cluster.replace-after}. */
  private Set<Integer> lost() {
    long now = System.nanoTime();
    long limit = config.settings().get(ClusterSettings.REPLACE_AFTER).toNanos();
    Set<Integer> lost = new HashSet<>();
    for (ClusterStatus.Node node : status.nodes()) {
      if (node.reachable()) {
        unreachableNanos.remove(node.id());
      } else if (now - unreachableNanos.computeIfAbsent(node.id(), id -> now) >= limit) {
        lost.add(node.id());
      }
    }
    return lost;
  }
}
