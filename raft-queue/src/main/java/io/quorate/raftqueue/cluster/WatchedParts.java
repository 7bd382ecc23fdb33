package io.quorate.raftqueue.cluster;

import io.quorate.raftqueue.api.login.LoginBackends;
import io.quorate.raftqueue.api.stats.Lateness;
import io.quorate.raftqueue.api.stats.QueueLook;
import io.quorate.raftqueue.catalog.replica.CatalogReplica;
import io.quorate.raftqueue.client.Silence;
import io.quorate.raftqueue.cluster.broker.ClusterBroker;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.health.LateQueues;
import io.quorate.raftqueue.cluster.health.MemoryWaits;
import io.quorate.raftqueue.cluster.health.Watchdog;
import io.quorate.raftqueue.cluster.health.Watchdog.Part;
import io.quorate.raftqueue.cluster.health.Watchdog.Role;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.link.LinkServer;
import io.quorate.raftqueue.link.PeerLink;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.shard.EventLoopThread;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.thread.LoopProgress;
import io.quorate.raftqueue.thread.PeriodicTask;
import io.quorate.raftqueue.thread.Progress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/** Shows the {@link Watchdog} the parts of this node on which clients depend. */
final class WatchedParts {
  private static final long TICK_MS = 1_000;

  /** The limit of the watchdog has room for the default of {@code catalog.propagation-timeout}. */
  private static final long USUAL_PROPAGATION_MS = 1_000;

  private final NodeBasics self;
  private final PeerParts peers;
  private final ShardParts shards;
  private final HealthParts health;
  private final CatalogReplica catalogReplica;
  private final LinkServer linkServer;
  private final ClusterBroker broker;
  private final LoginBackends logins;
  private final MemoryWaits memoryWaits;
  private final LateQueues lateQueues;
  private final long catalogGraceMs;

  // Of the periodic task.
  private final Map<Integer, Silence> silences = new HashMap<>();
  private Map<ShardReplica, CompletableFuture<QueueLook>> queueLooks = Map.of();
  private final AtomicLong ticks = new AtomicLong();

  /** The task takes the locks of all clients of shards, and shares its threads with the catalog. */
  private final Progress periodicTask = nowMs -> ticks.get();

  /** By replica, link or event loop; of the watchdog's thread. */
  private Map<Object, Part> loopParts = Map.of();

  WatchedParts(
      NodeBasics self,
      PeerParts peers,
      ShardParts shards,
      HealthParts health,
      CatalogReplica catalogReplica,
      LinkServer linkServer,
      ClusterBroker broker,
      LoginBackends logins) {
    this.self = self;
    this.peers = peers;
    this.shards = shards;
    this.health = health;
    this.catalogReplica = catalogReplica;
    this.linkServer = linkServer;
    this.broker = broker;
    this.logins = logins;
    this.memoryWaits = new MemoryWaits(self.id(), broker.memory());
    this.lateQueues = new LateQueues(self.id());
    this.catalogGraceMs =
        Math.max(
            0,
            self.config().settings().millis(ClusterSettings.CATALOG_TIMEOUT)
                - USUAL_PROPAGATION_MS);
  }

  void start() {
    self.problems().add(memoryWaits);
    self.problems().add(lateQueues);
    PeriodicTask.schedule(self.background(), TICK_MS, "check for answers", this::tick);
    List<Part> threads =
        List.of(
            new Part(Role.STORAGE, RaftGroup.CATALOG, "the catalog", catalogReplica.progress()),
            new Part(Role.STORAGE, null, "page files", shards.replicas().pageProgress()),
            new Part(Role.STORAGE, null, "reads of streams", shards.streams().readProgress()),
            new Part(Role.STORAGE, null, "periodic tasks", periodicTask),
            new Part(Role.LOGINS, null, "checks of passwords", broker.passwordChecks()),
            new Part(Role.LOGINS, null, "checks of tokens", logins.tokenChecks()));
    List<Part> questions =
        logins.questions().entrySet().stream()
            .map(one -> new Part(Role.LOGIN_SERVER, null, one.getKey(), one.getValue()))
            .toList();
    health.watchdog().watch(() -> threads);
    health.watchdog().watch(() -> questions);
    health.watchdog().watch(this::loops);
    health.watchdog().watch(this::catalogRequests);
  }

  private void tick() {
    ticks.incrementAndGet();
    Map<Integer, Long> silentMs = new TreeMap<>();
    shards
        .clients()
        .byShard()
        .forEach(
            (shard, client) -> {
              LeaderDirectory.Leader leader = peers.leaders().leader(shard);
              Silence silence = silences.computeIfAbsent(shard, id -> new Silence(id, client));
              silentMs.put(shard, TICK_MS * silence.tick(leader == null ? null : leader.node()));
            });
    health.watchdog().setSilences(silentMs);
    health.haltedReaders().tick();
    memoryWaits.tick();
    lookForStuckQueues();
  }

  /** A shard gets one look at a time, or those behind a slow task would count as seconds. */
  private void lookForStuckQueues() {
    Map<Long, Long> waitsMs = new HashMap<>();
    Map<Long, Lateness> lateness = new HashMap<>();
    Map<ShardReplica, CompletableFuture<QueueLook>> next = new HashMap<>();
    shards
        .replicas()
        .forEach(
            replica -> {
              CompletableFuture<QueueLook> last = queueLooks.get(replica);
              if (last != null && !last.isCompletedExceptionally()) {
                QueueLook look = last.getNow(QueueLook.NOTHING);
                look.stuck().forEach((id, looks) -> waitsMs.put(id, TICK_MS * looks));
                lateness.putAll(look.lateness());
              }
              next.put(
                  replica, last == null || last.isDone() ? replica.lookForStuckQueues() : last);
            });
    queueLooks = next;
    health.watchdog().setQueueWaits(waitsMs, self.catalog()::queue);
    lateQueues.set(lateness, self.catalog()::queue);
  }

  private List<Part> loops() {
    Map<Object, Part> next = new LinkedHashMap<>();
    shards.replicas().forEach(replica -> keep(next, replica, () -> partOf(replica)));
    for (PeerLink link : peers.links().peers()) {
      if (link.isUp()) { // otherwise it may wait for DNS, and delays nobody
        keep(next, link, () -> probed("the link to node " + link.node(), link::execute));
      }
    }
    for (Executor loop : linkServer.loops()) {
      keep(next, loop, () -> probed("links from other nodes", loop));
    }
    loopParts = next;
    return new ArrayList<>(next.values());
  }

  private void keep(Map<Object, Part> next, Object key, Supplier<Part> create) {
    next.put(key, Objects.requireNonNullElseGet(loopParts.get(key), create));
  }

  private static Part partOf(ShardReplica replica) {
    int shard = replica.shard();
    return new Part(
        Role.STORAGE,
        shard < 0 ? null : shard,
        Watchdog.shardName(shard),
        (EventLoopThread) replica.loop());
  }

  private static Part probed(String name, Executor loop) {
    return new Part(Role.NETWORK, null, name, new LoopProgress(loop));
  }

  /** The answers pass through this node's replica. If that is behind, it has a problem already. */
  private List<Part> catalogRequests() {
    int id = RaftGroup.CATALOG;
    RaftGroup replica = self.groups().get(id);
    if (replica == null
        || peers.leaders().leader(id) == null
        || replica.standing() != RaftGroup.Standing.CAUGHT_UP) {
      return List.of();
    }
    return List.of(
        new Part(
            Role.OPERATIONS, id, "changes of the catalog", broker.catalogChanges(), catalogGraceMs),
        new Part(Role.OPERATIONS, id, "reads of the catalog", broker.catalogReads()));
  }
}
