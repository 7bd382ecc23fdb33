package io.quorate.raftqueue.cluster.health;

import io.quorate.link.v1.Ping;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.admin.Redundancy;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.copy.ReplicaCopies;
import io.quorate.raftqueue.cluster.peer.DiskSpace;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import io.quorate.raftqueue.cluster.replica.ShardReplicas;
import io.quorate.raftqueue.fitness.Ailment;
import io.quorate.raftqueue.fitness.Attendance;
import io.quorate.raftqueue.fitness.DiskDemand;
import io.quorate.raftqueue.fitness.Fitness;
import io.quorate.raftqueue.fitness.FitnessReport;
import io.quorate.raftqueue.limits.DiskAlarm;
import io.quorate.raftqueue.limits.LimitSettings;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.shard.EventLoop;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.thread.Activity;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.thread.PacedTask;
import io.quorate.raftqueue.thread.Saturation;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures this node for {@link Fitness}, keeps the reports of the other nodes, and carries out
 * what {@link Attendance} decides. It has a thread of its own, which waits for no disk, no event
 * loop and no lock of Raft. Thread-safe.
 */
public final class FitnessMonitor implements Problem.Source, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(FitnessMonitor.class);

  /** A replica does not catch up on a low disk to free less than this. */
  private static final long MIN_FREED_BYTES = 1 << 20;

  /** The parts of the node that are measured. */
  public record Parts(
      Map<Integer, RaftGroup> groups,
      ShardReplicas replicas,
      ReplicaCopies copies,
      Members members,
      LeaderDirectory leaders,
      NodeLinks links,
      DiskAlarm diskAlarm,
      DiskSpace diskSpace,
      Problems problems,
      Watchdog watchdog) {}

  private final int node;
  private final long incarnation;
  private final LongSupplier maxLocalBytes;
  private final Parts parts;
  private final long minTimeoutMs;
  private final BooleanSupplier isReady;
  private final BooleanSupplier leavesShardsToOthers;
  private final Executor logger;
  private final Consumer<Throwable> onFailed;
  private final DiskProbe disk;
  private final Map<Integer, Attendance.Heard> heard = new ConcurrentHashMap<>();
  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("quorate-fitness"));

  // Of the thread.
  private final LoopProbes loops = new LoopProbes();
  private final Fitness fitness = new Fitness(nowMs());
  private final Attendance attendance;
  private final Set<RaftGroup> satOut = new HashSet<>();
  private boolean hasStarted;

  private volatile @Nullable PacedTask ticks;
  private volatile FitnessReport report = FitnessReport.FIT;
  private volatile long reportedMs = nowMs() - Fitness.MIN_LIMIT_MS;
  private volatile DiskDemand diskDemand = DiskDemand.ALL;
  private volatile List<Problem> problems = List.of();

  // Guarded by this.
  private Consumer<@Nullable String> clientListener = reason -> {};
  private @Nullable String turnedAway;

  /**
   * @param leavesShardsToOthers whether this node must sit out in all shards, however fit it is
   * @param logger writes to the log, which may be on the disk that hangs
   * @param onFailed learns that the node must stop
   */
  public FitnessMonitor(
      ClusterConfig config,
      long incarnation,
      Parts parts,
      BooleanSupplier isReady,
      BooleanSupplier leavesShardsToOthers,
      Executor logger,
      Consumer<Throwable> onFailed) {
    this.node = config.nodeId();
    this.incarnation = incarnation;
    this.maxLocalBytes = () -> config.settings().get(LimitSettings.DISK_FREE_LIMIT) / 4;
    this.parts = parts;
    this.minTimeoutMs = config.settings().millis(ClusterSettings.ELECTION_TIMEOUT_MIN);
    this.isReady = isReady;
    this.leavesShardsToOthers = leavesShardsToOthers;
    this.logger = logger;
    this.onFailed = onFailed;
    this.disk = new DiskProbe(config.dataDir());
    this.attendance = new Attendance(node, fitness);
  }

  private static long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  public void start() {
    disk.start();
    ticks =
        PacedTask.schedule(
            thread, Fitness.TICK_MS, Fitness.IDLE_TICK_MS, "fitness check", this::tick);
  }

  /** See {@code ClusterMember.onTurningClientsAway}. */
  public synchronized void setClientListener(Consumer<@Nullable String> listener) {
    clientListener = listener;
    if (turnedAway != null) {
      listener.accept(turnedAway);
    }
  }

  private synchronized void turnClientsAway(@Nullable String reason) {
    if ((reason == null) != (turnedAway == null)) {
      turnedAway = reason;
      clientListener.accept(reason);
    }
  }

  public void onPing(int other, Ping ping) {
    FitnessReport sent = FitnessReport.fromPing(ping);
    heard.compute(other, (id, last) -> Attendance.Heard.after(last, sent, nowMs()));
  }

  /** The last report of a node, also of this one. One that cannot be reached reports nothing. */
  public FitnessReport report(int of) {
    if (of == node) {
      // A report that is overdue must not prove to another node that this one does better.
      boolean isOverdue =
          nowMs() - reportedMs > Fitness.MIN_LIMIT_MS / 2 + tickMs() - Fitness.TICK_MS;
      return isOverdue ? report.withStrains(EnumSet.allOf(Ailment.class)) : report;
    }
    Attendance.Heard last = heard.get(of);
    return last == null || !parts.links().isReachable(of) ? FitnessReport.FIT : last.report();
  }

  public DiskDemand diskDemand() {
    return diskDemand;
  }

  @Override
  public List<Problem> problems() {
    return problems;
  }

  private long tickMs() {
    PacedTask pace = ticks;
    return pace == null ? Fitness.TICK_MS : pace.periodMs();
  }

  private void tick() {
    hasStarted = hasStarted || isReady.getAsBoolean();
    boolean isSaturated = Saturation.MACHINE.isSaturated();

    long nowMs = nowMs();
    parts.watchdog().tick(nowMs);
    LoopProbes.Waits waits = loops.measure(nowMs, shardLoops(), this::isLeader);
    fitness.observe(
        nowMs,
        tickMs(),
        new Fitness.Signs(
            disk.waitMs(),
            waits.ledMs(),
            waits.anyMs(),
            parts.diskAlarm().isOn(),
            isSaturated,
            hasStarted),
        minTimeoutMs);

    List<Attendance.Group> groups = fitness.ailments().isEmpty() ? List.of() : describeGroups();
    Map<Integer, Attendance.Heard> others = new HashMap<>(heard);
    others.keySet().removeIf(other -> !parts.links().isReachable(other));
    FitnessReport before = report;
    FitnessReport decided = attendance.decide(groups, others).withIncarnation(incarnation);
    FitnessReport now =
        leavesShardsToOthers.getAsBoolean() ? decided.withGroupsSatOut(shards()) : decided;
    if (waits.anyMs() > 0
        || isTroubled(now)
        || others.values().stream().anyMatch(other -> isTroubled(other.report()))) {
      Activity.PROCESS.record(); // trouble is watched at the full pace
    }
    carryOut(now, others);
    report = now;
    reportedMs = nowMs;
    diskDemand = findDiskDemand(groups, now);
    problems = findProblems(groups, now);
    if (!now.groupsSatOut().equals(before.groupsSatOut())) {
      logger.execute(() -> log(now));
    }
    actOnLastingAilments(now);
  }

  /** Other strains also come from busy processors, to which an idle node should not add. */
  private static boolean isTroubled(FitnessReport report) {
    return !report.ailments().isEmpty() || report.strains().contains(Ailment.HANGING_DISK);
  }

  private void carryOut(FitnessReport now, Map<Integer, Attendance.Heard> others) {
    Map<Integer, Set<Integer>> absent = new HashMap<>();
    others.forEach(
        (other, last) -> {
          for (int id : last.report().groupsSatOut()) {
            absent.computeIfAbsent(id, any -> new HashSet<>()).add(other);
          }
        });
    parts
        .groups()
        .forEach(
            (id, group) -> {
              boolean sitsOut = now.groupsSatOut().contains(id);
              if (sitsOut ? satOut.add(group) : satOut.remove(group)) {
                group.setSittingOut(sitsOut);
              }
              group.setAbsentMembers(absent.getOrDefault(id, Set.of()));
            });
    satOut.retainAll(parts.groups().values());
  }

  private void actOnLastingAilments(FitnessReport now) {
    if (parts.members().isStandby(node)) {
      turnClientsAway("node %d is a standby".formatted(node));
    } else {
      turnClientsAway(
          attendance.isTurningClientsAway()
              ? "node %d is unfit: %s".formatted(node, describe(now))
              : null);
    }
    if (attendance.isDiskLost()) {
      onFailed.accept(
          new IOException(
              "a write has not finished for " + Attendance.DISK_LOST_MS / 1_000 + " s"));
    }
  }

  private List<Integer> shards() {
    return parts.groups().keySet().stream().filter(group -> group != RaftGroup.CATALOG).toList();
  }

  private Map<Integer, EventLoop> shardLoops() {
    Map<Integer, EventLoop> found = new HashMap<>();
    for (int group : parts.groups().keySet()) {
      ShardReplica replica = parts.replicas().get(group);
      if (replica != null) {
        found.put(group, replica.loop());
      }
    }
    return found;
  }

  private boolean isLeader(int shard) {
    RaftGroup group = parts.groups().get(shard);
    return group != null && group.status().role().equals("LEADER");
  }

  private List<Attendance.Group> describeGroups() {
    List<Attendance.Group> described = new ArrayList<>();
    parts
        .groups()
        .forEach(
            (id, group) -> {
              List<Integer> voters = group.status().members(); // none while they change
              LeaderDirectory.Leader known = parts.leaders().leader(id);
              Integer leader = known == null ? null : known.node();
              described.add(
                  new Attendance.Group(
                      id,
                      voters.isEmpty() ? parts.members().replicas(id) : voters,
                      leader,
                      // With the catalog, the node serves its clients and its operator.
                      id == RaftGroup.CATALOG
                          || parts.copies().isAboutToFit(id)
                          || (leader != null && leader != node && wouldFreeRoom(id)),
                      voters.stream()
                          .filter(voter -> parts.problems().hasFailed(voter, id))
                          .toList()));
            });
    return described;
  }

  /**
   * Whether the others have consumed most of what a replica holds, and the rest fits beside it.
   * While it sits out, it can give up only whole chunks of its state.
   */
  private boolean wouldFreeRoom(int shard) {
    Long leaderBytes = parts.diskSpace().shards().get(shard);
    return leaderBytes != null
        && messageBytes(shard) > 2 * leaderBytes + MIN_FREED_BYTES
        && 2 * leaderBytes * parts.groups().size() < parts.diskAlarm().freeBytes();
  }

  private long messageBytes(int shard) {
    ShardReplica replica = parts.replicas().get(shard);
    return replica == null ? 0 : replica.stats().messageBytes();
  }

  private DiskDemand findDiskDemand(List<Attendance.Group> groups, FitnessReport now) {
    int local = QueueRef.localShard(node);
    return DiskDemand.of(
        now, groups, messageBytes(local) > maxLocalBytes.getAsLong() ? local : null);
  }

  private List<Problem> findProblems(List<Attendance.Group> groups, FitnessReport now) {
    List<Problem> found = new ArrayList<>();
    boolean sitsOut = !now.groupsSatOut().isEmpty();
    for (Ailment ailment : fitness.ailments()) {
      if (ailment != Ailment.LOW_DISK) { // the alarm names that
        String text = "node %d %s: %s";
        found.add(
            new Problem(
                kind(ailment),
                node,
                null,
                text.formatted(node, sitsOut ? "sits out" : "is slow", ailment.description()),
                sitsOut));
      }
    }
    for (Attendance.Group group : groups) {
      int voters = group.voters().size();
      if (now.groupsSatOut().contains(group.id())
          && Redundancy.countSpare(voters - 1, voters) == 0) {
        String text = "%s has no spare replica: the one on node %d sits out";
        found.add(
            Problem.failure(
                Problem.Kind.NO_SPARE_REPLICA,
                node,
                group.id(),
                text.formatted(ClusterStatus.Group.name(group.id()), node)));
      }
    }
    return List.copyOf(found);
  }

  private static Problem.Kind kind(Ailment ailment) {
    return switch (ailment) {
      case HANGING_DISK -> Problem.Kind.DISK_HANGS;
      case STALLED_LOOP -> Problem.Kind.EVENT_LOOP_STALLS;
      case PAUSES -> Problem.Kind.NODE_PAUSES;
      case LOW_DISK -> Problem.Kind.LOW_DISK;
    };
  }

  private static void log(FitnessReport now) {
    Set<Integer> groups = now.groupsSatOut();
    if (groups.isEmpty()) {
      LOG.info("all replicas of this node take part again");
    } else {
      LOG.warn(
          "this node sits out in {}: {}",
          groups.stream().sorted().map(ClusterStatus.Group::name).collect(Collectors.joining(", ")),
          now.ailments().isEmpty() ? "it waits for a higher feature level" : describe(now));
    }
  }

  private static String describe(FitnessReport now) {
    return now.ailments().stream()
        .sorted()
        .map(Ailment::description)
        .collect(Collectors.joining(", and "));
  }

  @Override
  public void close() {
    thread.shutdown();
    disk.close();
  }
}
