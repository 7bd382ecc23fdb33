package io.quorate.raftqueue.simulation;

import io.quorate.log.v1.Drop;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Session;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.NameRange;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueuePlaces;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.memory.VhostBytes;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.client.JoinedCompletion;
import io.quorate.raftqueue.client.MovedQueues;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.cluster.broker.BrokerParts;
import io.quorate.raftqueue.cluster.peer.ClusterClock;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.leader.context.LeaderContext.Bounds;
import io.quorate.raftqueue.queue.leader.context.MoveContext;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import io.quorate.raftqueue.queue.storage.MemoryPages;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.shard.PageBudget;
import io.quorate.raftqueue.shard.ReplicaServices;
import io.quorate.raftqueue.shard.ShardReplica;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One run of a node in {@link MoveSimulation}, with the product's catalog, replicas and clients.
 */
final class MoveProcess implements ReplicaServices, QueueDefinitions, MoveContext {

  /** Ticks of 100 ms after which a request fails. */
  private static final int REQUEST_TICKS = 30;

  final LocalCatalog catalog = new LocalCatalog(this::onQueueDeleted);
  final Map<Integer, ShardClient> clients = new TreeMap<>();
  final Map<Integer, ShardReplica> replicas = new TreeMap<>();
  final Function<Commit, CompletableFuture<Void>> committer;
  long inFlightBytes;

  /** Its catalog applies nothing before this time. */
  long catalogStalledUs;

  /** It hears no leader before this time. */
  long deafUs;

  private final MoveSimulation sim;
  private final SimTime time;
  private final SimNode node;
  private final int run;
  private final MovedQueues moved = new MovedQueues(catalog, clients);
  private final Map<Integer, MoveLink> links = new TreeMap<>();
  private final VhostBytes vhostBytes = new VhostBytes();
  private final PageBudget budget;
  private int applied;
  private long lastIoUs;

  MoveProcess(MoveSimulation sim, SimNode node) {
    this.sim = sim;
    this.time = sim.time;
    this.node = node;
    this.run = node.run();
    this.budget = sim.newPageBudget();
    Session session = Session.newBuilder().setNode(id()).setIncarnation(run).build();
    AtomicLong ids = new AtomicLong();
    for (MoveGroup group : sim.groups) {
      clients.put(
          group.shard, new ShardClient(group.shard, session, ids, n -> inFlightBytes += n, moved));
    }
    clients.values().forEach(client -> client.limitSlices(sim.sliceSteps));
    ClusterClock clock = new ClusterClock(this::clusterTimeMs, () -> time.now() * 1_000);
    this.committer =
        BrokerParts.committer(session, clock, catalog, clients, moved, task -> later(20_000, task));
    catalog.onQueueRedefined(
        queue -> replica(queue, replica -> replica.definitionChanged(queue.ref().id())));
    catalog.onPlacesChange(sim.mutation.beforePlacesChange(moved), this::onPlacesChanged);
  }

  void start() {
    for (int known = time.between(1, sim.catalogLog.size() + 1); applied < known; ) {
      applyCatalogEntry();
    }
    for (MoveGroup group : sim.groups) {
      SimLoop loop = new SimLoop(node, time, sim.hasFaults);
      ShardReplica replica = new ShardReplica(group.shard, loop, this, sim.settings);
      replicas.put(group.shard, replica);
      group.join(this, replica, loop);
    }
    followCatalog();
    followLeaders();
    tick();
  }

  int id() {
    return node.id();
  }

  boolean isRunning() {
    return node.isRun(run);
  }

  boolean isResponsive() {
    return isRunning() && !node.paused();
  }

  void later(long delayUs, Runnable task) {
    if (isRunning()) {
      node.later(delayUs, task);
    }
  }

  private void tick() {
    clients.values().forEach(client -> client.tick(REQUEST_TICKS));
    moved.tick(REQUEST_TICKS);
    replicas.values().forEach(ShardReplica::wake);
    later(100_000, this::tick);
  }

  // ---- links

  private void followLeaders() {
    for (MoveGroup group : sim.groups) {
      MoveLink link = links.get(group.shard);
      MoveProcess leader = group.announced;
      if (link != null && (!link.isUsable() || link.announcement != group.announcement)) {
        links.remove(group.shard).breakDown();
        clients.get(group.shard).leaderLost();
      } else if (link == null && leader != null && leader.isResponsive()) {
        links.put(group.shard, new MoveLink(sim, this, leader, group));
        clients.get(group.shard).leaderFound(links.get(group.shard));
      }
    }
    later(time.between(2_000, 20_000), this::followLeaders);
  }

  void breakLink(int shard) {
    if (links.containsKey(shard)) {
      links.get(shard).breakDown();
    }
  }

  void publish(Message message, PublishOptions options, List<QueueRef> queues, Completion done) {
    var parts = BrokerParts.byShard(message, options, queues);
    Completion joined = new JoinedCompletion(done, parts.size());
    parts.forEach((shard, enqueue) -> clients.get(shard).publish(enqueue, 100, joined));
  }

  // ---- the catalog

  private void followCatalog() {
    if (time.now() >= catalogStalledUs && sim.catalogLog.size() - applied > 2 && time.oneIn(2)) {
      restoreCatalog();
    }
    while (time.now() >= catalogStalledUs && applied < sim.catalogLog.size()) {
      applyCatalogEntry();
    }
    later(time.between(500, 10_000), this::followCatalog);
  }

  void restoreCatalog() {
    applied = sim.catalogLog.size();
    catalog.restore(sim.catalog.capture());
    replicas.values().forEach(ShardReplica::deleteUndefinedQueues);
    replicas.values().forEach(ShardReplica::catalogChanged);
  }

  void applyCatalogEntry() {
    List<CatalogChange> entry = sim.catalogLog.get(applied++);
    catalog.apply(applied, entry);
    replicas.values().forEach(ShardReplica::catalogChanged);
  }

  private void onQueueDeleted(QueueDefinition queue) {
    replica(queue, replica -> replica.definitionDeleted(queue.ref().id(), queue));
  }

  private void replica(QueueDefinition queue, Consumer<ShardReplica> action) {
    if (!replicas.isEmpty()) {
      action.accept(replicas.get(queue.ref().shard()));
    }
  }

  private void onPlacesChanged(List<Long> queueIds) {
    sim.mutation.afterPlacesChanged(this, () -> moved.afterChange(queueIds));
    replicas.values().forEach(replica -> replica.placesChanged(queueIds));
  }

  @Override
  public CompletableFuture<Void> refreshCatalog() {
    CompletableFuture<Void> refreshed = new CompletableFuture<>();
    whenApplied(sim.catalogLog.size(), () -> refreshed.complete(null));
    return refreshed;
  }

  private void whenApplied(int entries, Runnable task) {
    later(2_000, applied >= entries ? task : () -> whenApplied(entries, task));
  }

  @Override
  public int level() {
    return sim.level;
  }

  @Override
  public @Nullable QueueDefinition find(long queueId) {
    return catalog.queue(queueId);
  }

  @Override
  public QueueSettings settings(long queueId) {
    QueueDefinition queue = catalog.queue(queueId);
    return queue == null ? QueueSettings.NONE : catalog.settings(queue);
  }

  @Override
  public Object settingsVersion() {
    return catalog.settingsVersion();
  }

  @Override
  public boolean isCurrent() {
    // In the other runs a leader goes on with an old catalog, which is harder on a move.
    return !sim.isImpatient || applied >= sim.catalogLog.size();
  }

  @Override
  public void whenCurrent(Runnable task) {
    refreshCatalog().thenRun(task);
  }

  @Override
  public boolean canPoliciesActOnIdleQueues() {
    return !catalog.policies().isEmpty();
  }

  @Override
  public List<QueueDefinition> queuesOf(int shard, long afterId, int max) {
    return catalog.queuesOf(shard, afterId, max);
  }

  @Override
  public List<NameRange> reachOfChange(Object earlierVersion, Object version) {
    return LocalCatalog.reachOfChange(earlierVersion, version);
  }

  @Override
  public List<QueueDefinition> queuesNamed(
      int shard, NameRange range, @Nullable String afterName, int max) {
    return catalog.queuesNamed(shard, range, afterName, max);
  }

  @Override
  public VhostBytes vhostBytes() {
    return vhostBytes;
  }

  @Override
  public long lastQueueId() {
    return catalog.lastQueueId();
  }

  @Override
  public void delete(long queueId, @Nullable String user) {
    later(time.between(500, 5_000), () -> sim.change(new CatalogChange.DeleteQueue(queueId)));
  }

  // ---- MoveContext

  @Override
  public MoveContext moves() {
    return this;
  }

  @Override
  public QueuePlaces places() {
    return catalog;
  }

  @Override
  public void request(CatalogChange.Move change) {
    later(time.between(500, 5_000), () -> sim.change(change));
  }

  @Override
  public long bytesPerSecond(int target) {
    return sim.bytesPerSecond;
  }

  @Override
  public long sealTimeoutMs() {
    return sim.isImpatient && !sim.isDraining && time.oneIn(2)
        ? time.between(0, 20)
        : MoveContext.super.sealTimeoutMs();
  }

  @Override
  public int partBytes() {
    return sim.partBytes;
  }

  // ---- ReplicaServices

  @Override
  public Bounds bounds() {
    Bounds usual = Bounds.DEFAULT;
    return new Bounds(
        usual.operationBytes(),
        usual.letterSpan(),
        usual.burstSteps(),
        sim.sliceSteps,
        usual.idleMs(),
        usual.unacked());
  }

  @Override
  public QueueDefinitions definitions() {
    return this;
  }

  @Override
  public CompletableFuture<Void> catalogReplayed() {
    return CompletableFuture.completedFuture(null);
  }

  @Override
  public int departedNodes() {
    return 0;
  }

  @Override
  public long clusterTimeMs() {
    return 1_000_000 + time.now() / 1_000;
  }

  @Override
  public void forward(DeadLetter letter, Consumer<DeadLetter.Fate> done) {
    if (letter.reason() == Drop.Reason.ACKED) {
      done.accept(DeadLetter.Fate.UNROUTABLE); // no queue has a history
      return;
    }
    PublishOptions.Number number =
        new PublishOptions.Number(letter.producer(), 0, letter.number(), letter.floor());
    publish(
        letter.message(),
        new PublishOptions(QueueSettings.UNLIMITED, 0, -1, number, 0),
        List.of(catalog.queue("/", MoveClients.DEAD).ref()),
        outcome ->
            done.accept(
                outcome == Outcome.ACCEPTED ? DeadLetter.Fate.TAKEN : DeadLetter.Fate.REFUSED));
  }

  @Override
  public void send(int shard, Operation operation, Consumer<Boolean> done) {
    clients.get(shard).send(operation, outcome -> done.accept(outcome != Outcome.REJECTED));
  }

  @Override
  public Set<Integer> connectedFrontends() {
    return sim.responsiveNodes();
  }

  @Override
  public PageBudget pageBudget() {
    return budget;
  }

  @Override
  public Executor snapshotWriter() {
    return task -> later(time.between(10, 5_000), task);
  }

  @Override
  public Pages openPages(int shard, @Nullable Path snapshotFiles, Executor owner) {
    Executor io =
        task -> {
          lastIoUs = Math.max(lastIoUs + 1, time.now() + time.between(20, 500));
          later(lastIoUs - time.now(), task);
        };
    return new MemoryPages(io, owner, snapshotFiles, () -> false, () -> false, () -> false)
        .movingOnlyIf(() -> time.oneIn(20));
  }

  @Override
  public CompletableFuture<Map<Long, Message>> fetchMessages(
      int shard, long queueId, List<Long> positions, int attempt) {
    throw new Violation("", "a page of queue " + queueId + " is damaged");
  }

  @Override
  public void onLeading(int shard, long epoch) {
    MoveGroup group = sim.groups.get(shard);
    if (group.leader() == this) {
      group.announced = this;
      group.announcement++;
    }
  }

  @Override
  public void onNotLeading(int shard, long epoch) {}

  @Override
  public void onUndelivered(int messages) {}

  @Override
  public void onDefect(int shard, String finding) {
    onFailed(new Violation("", finding));
  }

  @Override
  public void onLeaderFailed(int shard, List<Long> queueIds, RuntimeException cause) {
    onFailed(cause);
  }

  @Override
  public void onReplicaStopped(int shard, long index, List<Long> queueIds, RuntimeException cause) {
    onFailed(cause);
  }

  @Override
  public void onFailed(Throwable cause) {
    throw cause instanceof Violation violation ? violation : new AssertionError(cause);
  }
}
