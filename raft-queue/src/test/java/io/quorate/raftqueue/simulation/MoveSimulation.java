package io.quorate.raftqueue.simulation;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueMove;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.queue.leader.context.LeaderContext.Bounds;
import io.quorate.raftqueue.queue.storage.PagingSettings;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.shard.PageBudget;
import io.quorate.raftqueue.shard.ShardSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Queues move between three shards on three nodes while clients use them. The product's catalog,
 * replicas, clients and commits run on virtual time. A seed chooses a step of the move and a party
 * that fails at it; every third seed has no fault, and stricter checks instead.
 */
final class MoveSimulation {

  enum Step {
    STARTED,
    COPYING,
    COMMITTED,
    SEALED,
    OPENED,
    FINISHED
  }

  enum Party {
    SOURCE,
    TARGET,
    OTHER_NODE,
    CATALOG,
    ALL_NODES
  }

  private static final int NODES = 3;
  private static final int SHARDS = 3;
  private static final int WORK_US = 3_000_000;
  private static final int BYPASS_US = 2_000_000;

  final SimTime time;
  final MoveMutation mutation;
  final boolean hasFaults;
  final boolean hasSharedPrefetches;
  final Step step;
  final Party party;
  final SettingValues settings;
  final int partBytes;
  long bytesPerSecond;
  final int level;
  final int sliceSteps;

  /** Its sources give up moves so early that this races with their seals. */
  boolean isImpatient;

  /** A test leads it into a state that the model forbids, and makes its own checks. */
  boolean isScripted;

  /** Clients wait for up to this time between two messages. */
  final int pauseUs;

  final LocalCatalog catalog = new LocalCatalog(queue -> {});
  final List<List<CatalogChange>> catalogLog = new ArrayList<>();
  final List<MoveGroup> groups = new ArrayList<>();
  final MoveModel model = new MoveModel(this, SHARDS);
  final MoveClients clients;
  boolean isDraining;
  int faultsAtStep;
  int backups;

  private final List<SimNode> nodes = new ArrayList<>();
  final Map<Integer, MoveProcess> processes = new HashMap<>();
  private final Map<Long, QueueMove> lastMoves = new HashMap<>();
  private final List<String> trace = new ArrayList<>();
  private final Path directory;
  private final long pageOutBytes;

  /** The queue that moves back and forth most of the time. */
  private final long restless;

  /**
   * Other faults mostly spoil {@link #bypassNode}, so some seeds begin with it alone. They need the
   * short handover timeout, since a queue does not return while it awaits consumers.
   */
  private boolean isOnlyBypassing;

  private long catalogDownUs;
  private int files;

  MoveSimulation(long seed, MoveMutation mutation, Path directory) {
    this.time = new SimTime(seed, 0);
    this.sliceSteps = seed >= Features.FIRST_WITH_SLICES ? 1 : Bounds.DEFAULT.sliceSteps();
    this.mutation = mutation;
    this.directory = directory;
    this.level = seed % 4 <= 1 ? Release.LEVEL_4 : Release.THIS.maxLevel();
    this.hasFaults = seed % 3 != 0;
    this.hasSharedPrefetches = mutation == MoveMutation.NONE && seed % 5 >= 3;
    this.isOnlyBypassing = seed % 15 == 7;
    long faulty = seed - seed / 3;
    this.step = Step.values()[(int) (faulty % Step.values().length)];
    this.party = Party.values()[(int) (faulty / Step.values().length % Party.values().length)];
    this.partBytes = time.oneIn(2) ? time.between(40, 400) : 20_000;
    this.bytesPerSecond = time.oneIn(2) ? 300_000 : 32 << 20;
    this.pauseUs = time.between(20_000, 120_000);
    this.pageOutBytes = time.oneIn(2) ? time.between(4_000, 40_000) : Long.MAX_VALUE;
    this.restless = time.between(1, MoveClients.QUEUES.size() + 1);
    this.settings =
        SettingValues.DEFAULTS
            .with(ShardSettings.ACK_DELAY_US, time.oneIn(2) ? 0 : 20_000)
            .with(ShardSettings.WATERMARK_MIN_STEP, time.oneIn(2) ? 4 : 1_024)
            .with(
                ShardSettings.HANDOVER_TIMEOUT,
                Duration.ofMillis(isOnlyBypassing || (hasFaults && time.oneIn(2)) ? 10 : 500))
            .with(ShardSettings.HOLD_TIMEOUT, Duration.ofSeconds(1));
    this.clients = new MoveClients(this);
  }

  void run() {
    found();
    time.pass(1_500_000);
    processes.values().forEach(clients::start);
    time.pass(300_000);
    if (isOnlyBypassing) {
      bypassNode();
      time.pass(BYPASS_US);
      isOnlyBypassing = false;
    } else if (hasFaults && time.oneIn(3)) {
      bypassNode();
    }
    operate();
    takeSnapshots();
    new MoveBackups(this).start();
    if (hasFaults) {
      disturb();
    }
    time.pass(WORK_US);
    isDraining = true;
    log("the clients drain the queues");
    List<String> open = List.of("");
    for (int seconds = 0;
        seconds < (hasFaults ? 40 : 8) && (seconds < 2 || !open.isEmpty());
        seconds++) {
      time.pass(1_000_000);
      open = new ArrayList<>(model.leftovers());
      open.addAll(clients.pendingCalls());
      for (QueueMove move : catalog.moves()) {
        open.add(0, "the move of queue " + move.queueId() + " does not end");
      }
    }
    check(open.isEmpty(), "%s", open.subList(0, Math.min(open.size(), 4)));
    time.pass(500_000);
    clients.checkEnd();
    compareReplicas();
    processes.values().forEach(one -> check(one.inFlightBytes == 0, "bytes stay in flight"));
  }

  void found() {
    Membership membership = Membership.NONE.withLevel(level);
    for (int shard = 0; shard < SHARDS; shard++) {
      groups.add(new MoveGroup(this, shard));
      membership = membership.with(shard, List.of(1, 2, 3));
    }
    List<CatalogChange> first = new ArrayList<>();
    first.add(
        new CatalogChange.PutMembership(
            new Membership(1, level, membership.nodes(), membership.shards(), Set.of(), "")));
    MoveClients.QUEUES.forEach(
        (name, arguments) ->
            first.add(
                new CatalogChange.DeclareQueue(
                    "/", name, true, false, false, null, time.between(0, SHARDS), arguments)));
    catalogLog.add(first);
    catalog.apply(1, first);
    check(catalog.queues().size() == MoveClients.QUEUES.size(), "a declaration is refused");
    for (int id = 1; id <= NODES; id++) {
      nodes.add(new SimNode(id, time));
      processes.put(id, new MoveProcess(this, nodes.get(id - 1)));
    }
    processes.values().forEach(MoveProcess::start);
  }

  // ---- the catalog and the operator

  void change(CatalogChange change) {
    if (time.now() < catalogDownUs) {
      time.after(catalogDownUs - time.now(), () -> change(change));
      return;
    }
    long id = change instanceof CatalogChange.Move move ? move.id() : 0;
    QueueMove before = moveOf(id);
    catalogLog.add(List.of(change));
    catalog.apply(catalogLog.size(), List.of(change));
    QueueMove after = moveOf(id);
    if (id == 0 || (before == null ? after != null : !before.equals(after))) {
      log("entry %d: %s", catalogLog.size(), change);
    }
    if (before == null && after != null) {
      lastMoves.put(id, after);
      onStep(Step.STARTED, id);
    } else if (before != null && !before.isCommitted() && after != null && after.isCommitted()) {
      onStep(Step.COMMITTED, id);
      if (mutation == MoveMutation.FINISHED_BEFORE_OPEN) {
        change(new CatalogChange.FinishMove(id, after.number(), after.to()));
      }
    } else if (before != null && after == null && change instanceof CatalogChange.FinishMove) {
      onStep(Step.FINISHED, id);
    }
  }

  private QueueMove moveOf(long id) {
    return catalog.moves().stream().filter(one -> one.queueId() == id).findAny().orElse(null);
  }

  private void operate() {
    if (isDraining) {
      return;
    }
    long id = time.oneIn(2) ? restless : time.between(1, MoveClients.QUEUES.size() + 1);
    int choice = time.between(0, 40);
    if (choice < 3) {
      change(new CatalogChange.CancelMove(id));
    } else if (choice == 3) {
      Map<String, Object> limit = Map.of("max-length", time.between(1, 20));
      change(
          new CatalogChange.PutPolicy(
              new PolicyDefinition("/", "p", false, "doomed", "queues", 0, limit)));
    } else if (choice == 4 && moveOf(MoveClients.QUEUES.size()) != null) {
      change(new CatalogChange.DeleteQueue(MoveClients.QUEUES.size()));
    } else {
      change(new CatalogChange.MoveQueue(id, time.between(0, id == restless ? 2 : SHARDS), ""));
    }
    time.after(time.between(1_000, 120_000), this::operate);
  }

  private void takeSnapshots() {
    int node = time.between(1, NODES + 1);
    if (hasFaults && processes.get(node).isResponsive()) {
      groups.get(time.between(0, SHARDS)).takeSnapshot(node);
    }
    compareReplicas();
    if (!isDraining) {
      time.after(time.between(1_000, 300_000), this::takeSnapshots);
    }
  }

  private void compareReplicas() {
    for (MoveGroup group : groups) {
      group.replicas().forEach(replica -> model.compare(group.shard, replica.stats().digest()));
    }
  }

  // ---- faults

  void onStep(Step done, long queueId) {
    QueueMove move = lastMoves.get(queueId);
    if (hasFaults
        && done == step
        && !isDraining
        && !isOnlyBypassing
        && (faultsAtStep == 0 || time.oneIn(5))) {
      faultsAtStep++;
      time.after(time.oneIn(2) ? 0 : time.between(0, 5_000), () -> fail(move));
    }
  }

  private void fail(QueueMove move) {
    MoveProcess source = groups.get(move.from()).leader();
    MoveProcess target = groups.get(move.to()).leader();
    if (party == Party.CATALOG) {
      catalogDownUs = time.now() + time.between(100_000, 1_500_000);
    }
    for (MoveProcess process : List.copyOf(processes.values())) {
      boolean isChosen =
          switch (party) {
            case SOURCE -> process == source;
            case TARGET -> process == target;
            case OTHER_NODE -> process != source && process != target;
            case ALL_NODES -> true;
            case CATALOG -> false;
          };
      if (isChosen && (party == Party.ALL_NODES || !time.oneIn(3))) {
        crash(process);
      } else if (isChosen) {
        pause(process);
      }
    }
  }

  private void disturb() {
    if (isDraining) {
      return;
    }
    MoveProcess process = processes.get(time.between(1, NODES + 1));
    int shard = time.between(0, SHARDS);
    switch (time.between(0, 9)) {
      case 0 -> crash(process);
      case 1 -> pause(process);
      case 2 -> groups.get(shard).depose();
      case 3, 4 -> process.catalogStalledUs = time.now() + time.between(50_000, 1_200_000);
      case 5, 6 -> { // long enough for a queue to leave and to return
        process.deafUs = time.now() + time.between(500_000, 2_000_000);
        process.catalogStalledUs = process.deafUs;
      }
      default -> process.breakLink(shard);
    }
    time.after(time.between(1_000, 1_500_000), this::disturb);
  }

  /** Chance alone seldom lets a queue leave and return behind the back of a node. */
  private void bypassNode() {
    int home = catalog.queue(1).ref().shard();
    for (MoveProcess process : processes.values()) {
      if (process != groups.get(home).leader()
          && process != groups.get((home + 1) % SHARDS).leader()) {
        process.deafUs = time.now() + BYPASS_US;
        process.catalogStalledUs = process.deafUs;
        leaveAndReturn(home, process.deafUs);
        return;
      }
    }
  }

  private void leaveAndReturn(int home, long untilUs) {
    if (isDraining || time.now() >= untilUs) {
      return;
    }
    if (catalog.queue(1).ref().shard() != home) {
      change(new CatalogChange.MoveQueue(1, home, ""));
      return;
    }
    if (moveOf(1) == null) {
      change(new CatalogChange.MoveQueue(1, (home + 1) % SHARDS, ""));
    }
    time.after(20_000, () -> leaveAndReturn(home, untilUs));
  }

  private void crash(MoveProcess process) {
    if (!process.isRunning()) {
      return;
    }
    log("node %d crashes", process.id());
    SimNode node = nodes.get(process.id() - 1);
    node.crash();
    groups.forEach(group -> process.breakLink(group.shard));
    time.after(
        time.between(10_000, 900_000),
        () -> {
          node.restart();
          MoveProcess next = new MoveProcess(this, node);
          processes.put(node.id(), next);
          next.start();
          next.refreshCatalog().thenRun(() -> next.later(0, () -> clients.start(next)));
        });
  }

  private void pause(MoveProcess process) {
    if (process.isResponsive()) {
      log("node %d is paused", process.id());
      SimNode node = nodes.get(process.id() - 1);
      node.pause();
      time.after(
          time.between(10_000, 1_500_000),
          () -> {
            if (process.isRunning()) {
              node.resume();
            }
          });
    }
  }

  // ---- for the parts

  /** With faults, a message may take longer than a queue needs to leave and return. */
  int linkDelayUs() {
    if (hasFaults && time.oneIn(1_000)) {
      return time.between(100_000, 1_000_000);
    }
    return time.oneIn(100) ? time.between(1_000, 40_000) : time.between(20, 800);
  }

  Set<Integer> responsiveNodes() {
    Set<Integer> ids = new TreeSet<>();
    processes.values().stream().filter(MoveProcess::isResponsive).forEach(one -> ids.add(one.id()));
    return ids;
  }

  void whenDraining(MoveProcess process, Runnable task) {
    process.later(100_000, isDraining ? task : () -> whenDraining(process, task));
  }

  PageBudget newPageBudget() {
    return new PageBudget(
        SettingValues.DEFAULTS.with(PagingSettings.PAGE_OUT_BYTES, pageOutBytes), () -> SHARDS);
  }

  Path newPath() {
    return directory.resolve("snapshot" + ++files);
  }

  void check(boolean holds, String format, Object... arguments) {
    if (!holds) {
      log("violation");
      throw new Violation("", format.formatted(arguments));
    }
  }

  void log(String format, Object... arguments) {
    trace.add(time.now() / 1_000 + " ms: " + format.formatted(arguments));
  }

  String trace() {
    return String.join("\n", trace);
  }
}
