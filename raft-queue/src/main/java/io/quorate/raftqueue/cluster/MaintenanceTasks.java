package io.quorate.raftqueue.cluster;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.cluster.balance.QueueBalancer;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.copy.ReplicaCopies;
import io.quorate.raftqueue.cluster.health.StandbyLag;
import io.quorate.raftqueue.cluster.membership.LeaderBalancer;
import io.quorate.raftqueue.fitness.DiskDemand;
import io.quorate.raftqueue.limits.LimitSettings;
import io.quorate.raftqueue.limits.MemoryAlarm;
import io.quorate.raftqueue.shard.ReplicaStats;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.thread.PacedTask;
import io.quorate.raftqueue.thread.PeriodicTask;
import java.util.concurrent.ScheduledExecutorService;

/**
 * The periodic tasks of a node: timeouts of requests, leader balancing, alarms, verification of
 * pages. Each runs on one thread at a time.
 */
final class MaintenanceTasks {

  private static final long TICK_MS = 1_000;
  private static final long SCRUB_MS = 1_000;
  private static final long MEMORY_CHECK_MS = 100;
  private static final long DISK_CHECK_MS = 200;
  private static final long IDLE_CHECK_MS = 2_000;

  /** Ticks without a link to a node after which operations on its local shard are refused. */
  private static final int UNREACHABLE_TICKS = 3;

  private final ClusterMember member;
  private final MemoryAlarm memoryAlarm;
  private final LeaderBalancer balancer;
  final QueueBalancer queueBalancer;

  /**
   * @param member has all its other parts
   */
  MaintenanceTasks(ClusterMember member) {
    this.member = member;
    this.memoryAlarm =
        new MemoryAlarm(
            member::residentBytes, () -> LimitSettings.memoryAlarmBytes(member.config.settings()));
    this.balancer =
        new LeaderBalancer(
            member.config,
            member.status(),
            member.fitness::report,
            node -> member.router.relayedNodes().containsKey(node));
    this.queueBalancer =
        new QueueBalancer(
            member.config,
            member.status(),
            member.leaders,
            member.catalog,
            member.catalogReplica,
            member.replicas,
            member.membership::isAtRest);
  }

  void start(ScheduledExecutorService background) {
    PeriodicTask.schedule(background, TICK_MS, "maintenance", this::tick);
    PacedTask.schedule(
        background,
        TICK_MS,
        IDLE_CHECK_MS,
        "check for due snapshots",
        () -> member.replicas.forEach(ShardReplica::wake));
    PeriodicTask.schedule(background, TICK_MS, "membership", this::tendReplicas);
    queueBalancer.start();
    PeriodicTask.schedule(background, TICK_MS, "queue balancing", queueBalancer::tick);
    PeriodicTask.schedule(
        background, SCRUB_MS, "page verification", () -> member.replicas.scrub(SCRUB_MS));
    PacedTask.schedule(
        background, MEMORY_CHECK_MS, IDLE_CHECK_MS, "memory check", this::checkMemory);
    PacedTask.schedule(background, DISK_CHECK_MS, IDLE_CHECK_MS, "disk check", this::checkDisk);
    PeriodicTask.schedule(background, ReplicaCopies.TICK_MS, "disk relief", member.copies::tick);
    if (member.members.isStandby(member.config.nodeId())) {
      PeriodicTask.schedule(
          background, StandbyLag.ASK_MS, "standby lag", member.standbyLag::askLeaders);
    }
  }

  private void tick() {
    if (member.catalogReplica.hasPendingRequests()) {
      member.catalogReplica.resendRequests();
    }
    balancer.tick();
    member.lateNodes.tick();
    member.streams.tick();
    for (Membership.Node node : member.members.current().nodes().values()) {
      ShardClient local = member.clients.get(QueueRef.localShard(node.id()));
      if (local != null) {
        local.abandonAfter(UNREACHABLE_TICKS);
      }
    }
    long limit =
        Math.max(1, member.config.settings().millis(ClusterSettings.REQUEST_TIMEOUT) / TICK_MS);
    member.clients.values().forEach(client -> client.tick(limit));
    member.moved.tick(limit);
    member.flowControl.shareMemoryAmong(member.catalog.membership().nodes().size());
  }

  /** These steps may wait for the disk, and together they take only one of the threads. */
  private void tendReplicas() {
    member.membership.run();
    if (member.levelGate.isOpen()) {
      member.comparison.tick();
      if (member.diskAlarm.freeBytes() >= 0) {
        member.trash.tick();
      }
    }
  }

  private void checkMemory() {
    member.replicas.forEach(ShardReplica::relieveMemory);
    member.flowControl.setMemoryAlarm(member.config.nodeId(), memoryAlarm.check());
  }

  void checkDisk() {
    member.flowControl.setShards(member.members.current().shards().keySet());
    DiskDemand demand = member.fitness.diskDemand();
    long unwrittenBytes = member.replicas.sum(ReplicaStats::unwrittenBytes);
    member.flowControl.setDiskAlarm(
        member.config.nodeId(),
        member.diskAlarm.check(unwrittenBytes) && !demand.isSpared(),
        demand.onlyShards());
    member.records.onDiskChecked(member.diskAlarm.bytesUntilAlarm());
  }
}
