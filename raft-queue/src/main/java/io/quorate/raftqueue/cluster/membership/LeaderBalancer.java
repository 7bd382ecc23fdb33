package io.quorate.raftqueue.cluster.membership;

import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.fitness.Ailment;
import io.quorate.raftqueue.fitness.FitnessReport;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Balances leaders: transfers a shard that this node leads to its preferred leader, the first
 * active member. That node must have been reachable for some time, must have earned its shards back
 * if it was unfit, paused or silent, and must be level with this one. A node that is drained or
 * loses its replica hands over at once, to the first active member that is fit. For one thread.
 *
 * <p>Raft priorities are no alternative: deliveries must stop before the leadership moves.
 */
public final class LeaderBalancer {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderBalancer.class);

  /** Ticks without a commit after which a shard is idle: nobody waits for its transfer. */
  private static final int IDLE_TICKS = 5;

  /**
   * Ticks for which a busy shard stays while a node is under strain, where a transfer can take
   * seconds. Not for ever: leading too many shards may be the very cause of the strain.
   */
  private static final int MAX_STRAINED_TICKS = 300;

  /** A shard that this node leads and should not. */
  private static final class Misplaced {

    /** Ticks in a row for which the preferred leader was reachable. */
    int ticks;

    int idleTicks;

    /** As of the last tick. */
    long commitIndex;

    Misplaced(long commitIndex) {
      this.commitIndex = commitIndex;
    }
  }

  private final ClusterConfig config;
  private final ClusterStatus status;
  private final IntFunction<FitnessReport> reports;
  private final IntPredicate isRelayed;
  private final Map<Integer, Misplaced> misplaced = new ConcurrentHashMap<>();
  private final Map<Integer, ReturnBackoff> backoffs = new ConcurrentHashMap<>();

  /**
   * @param reports by node, also of this one
   * @param isRelayed whether a node is reached through another one, which makes a transfer slow
   */
  public LeaderBalancer(
      ClusterConfig config,
      ClusterStatus status,
      IntFunction<FitnessReport> reports,
      IntPredicate isRelayed) {
    this.reports = reports;
    this.isRelayed = isRelayed;
    this.config = config;
    this.status = status;
  }

  /** To be called every second. */
  public void tick() {
    Set<Integer> active =
        status.nodes().stream()
            .filter(node -> node.state() == Membership.State.ACTIVE)
            .map(ClusterStatus.Node::id)
            .collect(Collectors.toSet());
    for (ClusterStatus.Group group : status.groups()) {
      int id = group.id();
      boolean mayLead =
          active.contains(config.nodeId()) && group.members().contains(config.nodeId());
      Integer preferred =
          group.members().stream()
              .filter(active::contains)
              .filter(node -> mayLead || isFit(node))
              .findFirst()
              .orElse(null);
      if (preferred != null) {
        backoff(id).observe(group.leader(), preferred, reports.apply(preferred).incarnation());
      }
      if (!group.role().equals("LEADER")
          || (id < 0 && mayLead)
          || preferred == null
          || preferred == config.nodeId()
          || !group.voters().contains(preferred) // Raft has not added it yet
          || !status.isReachable(preferred)) {
        misplaced.remove(id);
      } else {
        tick(group, preferred, mayLead);
      }
    }
  }

  private void tick(ClusterStatus.Group group, int preferred, boolean mayLead) {
    Misplaced shard =
        misplaced.computeIfAbsent(group.id(), id -> new Misplaced(group.commitIndex()));
    long earlierIndex = shard.commitIndex;
    shard.commitIndex = group.commitIndex();
    shard.idleTicks = shard.commitIndex == earlierIndex ? shard.idleTicks + 1 : 0;
    if (++shard.ticks >= requiredTicks(group.id(), mayLead)
        && (!mayLead || isGoodTime(shard, preferred, backoff(group.id())))) {
      // Under load a follower always trails a little. One whose disk hangs stays where it is.
      long levelIndex = Math.max(earlierIndex, group.commitIndex() - ClusterStatus.MAX_LAG_ENTRIES);
      transferIfLevel(group.id(), shard, preferred, levelIndex);
    }
  }

  private boolean isFit(int node) {
    return status.isReachable(node) && reports.apply(node).ailments().isEmpty();
  }

  private boolean isGoodTime(Misplaced shard, int preferred, ReturnBackoff history) {
    FitnessReport target = reports.apply(preferred);
    FitnessReport own = reports.apply(config.nodeId());
    if (!isFit(preferred) || target.isOnProbation()) {
      return false;
    }
    boolean isCheapOrOverdue = shard.idleTicks >= IDLE_TICKS || shard.ticks >= MAX_STRAINED_TICKS;
    if (target.steadyMs() < history.requiredSteadyMs()) {
      // A node that pauses itself sees gaps in all pings, and is no better leader.
      boolean isNoBetter =
          own.steadyMs() < ReturnBackoff.MIN_STEADY_MS || own.strains().contains(Ailment.PAUSES);
      return isNoBetter && isCheapOrOverdue;
    }
    return (target.strains().isEmpty() && own.strains().isEmpty() && !isRelayed.test(preferred))
        || isCheapOrOverdue;
  }

  private long requiredTicks(int shard, boolean mayLead) {
    return mayLead
        ? backoff(shard).requiredTicks(ReturnBackoff.MIN_TICKS)
        : Math.min(backoff(shard).requiredTicks(1), ReturnBackoff.MIN_TICKS);
  }

  private ReturnBackoff backoff(int shard) {
    return backoffs.computeIfAbsent(shard, id -> new ReturnBackoff());
  }

  private void transferIfLevel(int group, Misplaced shard, int preferred, long levelIndex) {
    status
        .replicas(group)
        .thenAccept(
            replicas -> {
              // Replies to the questions of several ticks may arrive together.
              if (isLevel(replicas, preferred, levelIndex) && misplaced.remove(group, shard)) {
                transfer(group, preferred);
              }
            });
  }

  private static boolean isLevel(List<ClusterStatus.Replica> replicas, int node, long index) {
    return replicas.stream().anyMatch(r -> r.node() == node && r.appliedIndex() >= index);
  }

  private void transfer(int shard, int preferred) {
    LOG.info("{}: transferring leadership to node {}", Members.groupName(shard), preferred);
    status
        .transferLeadership(shard, preferred)
        .exceptionally(
            failure -> {
              backoff(shard).onFailedTransfer();
              LOG.info(
                  "{}: leadership transfer failed: {}",
                  Members.groupName(shard),
                  failure.getMessage());
              return null;
            });
  }
}
