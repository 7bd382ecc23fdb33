package io.quorate.raftqueue.cluster;

import io.micrometer.core.instrument.MeterRegistry;
import io.quorate.link.v1.Location;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import io.quorate.raftqueue.api.login.LoginBackends;
import io.quorate.raftqueue.api.message.DeadLetterFormat;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.cluster.balance.QueueBalancer;
import io.quorate.raftqueue.cluster.broker.ClusterBroker;
import io.quorate.raftqueue.cluster.broker.ClusterStreams;
import io.quorate.raftqueue.cluster.broker.QueuePlacement;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.health.DiskSampler;
import io.quorate.raftqueue.cluster.health.FitnessMonitor;
import io.quorate.raftqueue.cluster.health.ReplicaReadiness;
import io.quorate.raftqueue.cluster.health.Watchdog;
import io.quorate.raftqueue.cluster.login.Authenticator;
import io.quorate.raftqueue.cluster.membership.LeaderBalancer;
import io.quorate.raftqueue.cluster.membership.MembershipTask;
import io.quorate.raftqueue.cluster.membership.NodeAdmission;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.replica.ShardRouter;
import io.quorate.raftqueue.cluster.trash.ClusterTrash;
import io.quorate.raftqueue.cluster.trash.NodeParts;
import io.quorate.raftqueue.cluster.trash.TrashRoom;
import io.quorate.raftqueue.limits.DiskAlarm;
import io.quorate.raftqueue.limits.LimitSettings;
import io.quorate.raftqueue.link.PeerLink;
import io.quorate.raftqueue.raft.ratis.GroupFounder;
import io.quorate.raftqueue.raft.ratis.RatisNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A node's part in the cluster: its replicas of Raft groups, its links, and its clients of all
 * shards. Creates, connects and closes these parts. Thread-safe once it is open.
 *
 * <p>Each part gets the parts that were created before it. Where it must call a later one, it gets
 * a function for that, which it must not call before {@link NodeStart} runs.
 */
public final class ClusterMember implements AutoCloseable {

  private final NodeBasics self;
  private final PeerParts peers;
  private final NodeNetwork network;
  private final ShardParts shards;
  private final RecoveryParts recovery;
  private final Readiness readiness;
  private final HealthParts health;
  private final ClusterTrash trash;
  private final DiskSampler diskSampler;
  private final ClusterBroker broker;
  private final ClusterView status;
  private final ReplicaReadiness replicaReadiness;
  private final MembershipTask membership;
  private final QueueBalancer queueBalancer;
  private final NodeStart start;
  private final CatalogEvents catalogEvents;
  private final LinkDispatcher linkEvents;

  /**
   * Starts to take part in the cluster. {@link #ready} tells when clients can be served.
   *
   * @param logins the backends that check logins outside the cluster
   * @throws IOException if the data directory cannot be used or the port is taken
   * @throws ReleaseException if this release does not support the level of the cluster
   */
  public static ClusterMember open(
      ClusterConfig config,
      MeterRegistry registry,
      DeadLetterFormat deadLetters,
      LoginBackends logins)
      throws IOException {
    return open(config, registry, deadLetters, DiskAlarm.usableSpaceOf(config.dataDir()), logins);
  }

  /**
   * Checks that this release supports the level that a data directory has. Changes nothing there.
   *
   * @param dataDir see {@link ClusterConfig#dataDir}
   * @throws ReleaseException if it does not
   */
  public static void checkRelease(Path dataDir) throws IOException {
    StoredLevel.read(dataDir, Release.THIS);
  }

  /**
   * Returns whether a node has been in a cluster with a data directory. Until then the directory
   * has nothing that could change a start with other settings.
   *
   * @param dataDir see {@link ClusterConfig#dataDir}
   * @throws ReleaseException if this release does not support its level
   */
  public static boolean hasTakenPart(Path dataDir) throws IOException {
    checkRelease(dataDir); // The membership would be refused too, but it names no release.
    return Members.read(dataDir).version() > 0
        || GroupFounder.hasGroups(ClusterConfig.raftDirectory(dataDir));
  }

  /**
   * What an operator must know before this release starts on a data directory; null if nothing. A
   * node may be running there.
   *
   * @throws ReleaseException if this release does not support its level
   */
  public static @Nullable String findUpgradeAdvice(Path dataDir) throws IOException {
    return LevelGate.adviseBeforeStart(StoredLevel.read(dataDir, Release.THIS).current());
  }

  /**
   * @param usableBytes supplies the free space for the data directory
   */
  static ClusterMember open(
      ClusterConfig config,
      MeterRegistry registry,
      DeadLetterFormat deadLetters,
      LongSupplier usableBytes,
      LoginBackends logins)
      throws IOException {
    ClusterMember member = new ClusterMember(config, registry, deadLetters, usableBytes, logins);
    try {
      ClusterMetrics.register(
          registry, member.self, member.peers, member.shards, member.trash, member.catalogEvents);
      member.start.run();
    } catch (IOException | RuntimeException e) {
      member.close();
      throw e;
    }
    return member;
  }

  private ClusterMember(
      ClusterConfig given,
      MeterRegistry meters,
      DeadLetterFormat deadLetters,
      LongSupplier usableBytes,
      LoginBackends logins)
      throws IOException {
    self = NodeBasics.open(given, usableBytes, queue -> catalogEvents().onQueueDeleted(queue));
    peers = PeerParts.create(self);
    CatalogParts catalog = CatalogParts.create(self, peers, this::catalogEvents, this::status);
    network = new NodeNetwork(self, peers, this::linkEvents);
    RatisNode raft = network.raft();
    shards = ShardParts.create(self, peers, catalog, raft, meters, deadLetters, this::broker);
    peers.leaders().addListener(catalog::onLeaderChanged);
    catalog.levelGate().opened().thenRun(this::routeToShards);
    recovery = RecoveryParts.create(self, peers, raft, this::callBack, this::broker);
    readiness = new Readiness(self, peers, catalog.levelGate(), shards.clients());
    health = HealthParts.create(self, peers, shards, raft, readiness, this::broker);
    trash = createTrash(deadLetters);
    self.problems().add(trash.problems());
    diskSampler = createDiskSampler(usableBytes);
    broker = createBroker(catalog, deadLetters, logins);
    status = createStatus(catalog);
    replicaReadiness =
        new ReplicaReadiness(self.id(), self.groups(), peers.leaders(), self.problems(), status);
    self.problems().add(replicaReadiness);
    membership = createMembership(catalog);
    queueBalancer = createQueueBalancer(catalog);
    start = createStart(catalog, logins);
    catalogEvents = new CatalogEvents(self, peers, catalog, shards, start::onLeadingCatalog);
    catalogEvents.subscribe();
    linkEvents = createLinkEvents(catalog);
  }

  private ClusterTrash createTrash(DeadLetterFormat deadLetters) {
    ClusterConfig config = self.config();
    return new ClusterTrash(
        new NodeParts(
            config,
            self.catalog(),
            this::broker,
            shards.replicas(),
            shards.streams(),
            peers.links().ledGroups(),
            shard -> peers.standings().hasData(self.id(), shard),
            self.clock(),
            deadLetters,
            self.background()),
        shards.clients().byShard(),
        new TrashRoom(
            self.id(),
            config.dataDir().toFile()::getTotalSpace,
            () -> self.diskAlarm().bytesUntilAlarm() - shards.copies().remainingBytes(),
            shards::residentBytes,
            () -> LimitSettings.memoryAlarmBytes(config.settings())));
  }

  private DiskSampler createDiskSampler(LongSupplier usableBytes) {
    return new DiskSampler(
        self.config().dataDir(),
        usableBytes,
        () -> trash.yieldingBytes() + self.records().bytes(),
        self.diskAlarm(),
        shards.replicas(),
        self.groups(),
        health.diskReports());
  }

  private ClusterBroker createBroker(
      CatalogParts catalog, DeadLetterFormat format, LoginBackends logins) {
    return new ClusterBroker(
        self.config(),
        self.session(),
        self.clock(),
        catalog.replica(),
        format,
        catalog.readBarrier()::await,
        shards.clients().byShard(),
        shards.clients().moved(),
        new QueuePlacement(self.config(), peers.members(), peers.leaders()),
        new Authenticator(logins),
        peers.usage(),
        self.flowControl(),
        new ClusterStreams(
            shards.clients().byShard(),
            shards.streams().reads()::read,
            health.haltedReaders()::report,
            (stream, user) ->
                catalog.replica().catalog().trashLabels().ofPurge(user).apply(stream)),
        trash,
        self.records());
  }

  private ClusterView createStatus(CatalogParts catalog) {
    return new ClusterView(
        self,
        peers,
        shards,
        health,
        catalog.levelGate(),
        network.founding(),
        recovery.orders(),
        broker,
        changed -> membership.outcome(changed),
        () -> queueBalancer.remark());
  }

  private MembershipTask createMembership(CatalogParts catalog) {
    return new MembershipTask(
        self.config(),
        peers.members(),
        self.groups(),
        catalog.replica(),
        status,
        peers.diskSpace(),
        self.losses(),
        shards.localGroups(),
        node -> {
          network.follow(node);
          shards.clients().createMissing();
        },
        self::onRemoved);
  }

  private QueueBalancer createQueueBalancer(CatalogParts catalog) {
    return new QueueBalancer(
        self.config(),
        status,
        peers.leaders(),
        self.catalog(),
        catalog.replica(),
        shards.replicas(),
        membership::isAtRest);
  }

  private NodeStart createStart(CatalogParts catalog, LoginBackends logins) {
    FitnessMonitor fitness = health.fitness();
    IntPredicate isRelayed = node -> network.router().relayedNodes().containsKey(node);
    MaintenanceTasks maintenance =
        new MaintenanceTasks(
            self,
            peers,
            catalog,
            shards,
            fitness,
            membership,
            trash,
            recovery.lateNodes(),
            new LeaderBalancer(self.config(), status, fitness::report, isRelayed),
            queueBalancer);
    WatchedParts watched =
        new WatchedParts(
            self, peers, shards, health, catalog.replica(), network.linkServer(), broker, logins);
    return new NodeStart(
        self,
        peers.members(),
        catalog,
        network,
        shards,
        recovery,
        maintenance,
        membership,
        List.of(watched::start, fitness::start, diskSampler::start));
  }

  private LinkDispatcher createLinkEvents(CatalogParts catalog) {
    return new LinkDispatcher(
        self,
        peers,
        catalog,
        network,
        shards,
        recovery.orders(),
        membership,
        new NodeAdmission(self.id(), peers.members(), catalog.replica(), status, self.losses()),
        new Pings(self, peers, network, shards, health, trash, queueBalancer, start::origin));
  }

  private void routeToShards() {
    Map<Integer, ShardClient> byShard = shards.clients().byShard();
    LeaderDirectory leaders = peers.leaders();
    leaders.addListener(new ShardRouter(self.id(), peers.links(), shards.replicas(), byShard));
    byShard.keySet().forEach(leaders::repeat);
  }

  /** Connects to a node that has called this one, at the address that it has told. */
  private void callBack(int node) {
    Location told = membership.toldLocation(node);
    if (told != null) {
      network.connect(node, told.getHost(), told.getRaftPort());
    }
  }

  private CatalogEvents catalogEvents() {
    return catalogEvents;
  }

  LinkDispatcher linkEvents() {
    return linkEvents;
  }

  NodeBasics self() {
    return self;
  }

  PeerParts peers() {
    return peers;
  }

  NodeNetwork network() {
    return network;
  }

  ShardParts shards() {
    return shards;
  }

  RecoveryParts recovery() {
    return recovery;
  }

  // ---- for the node

  /**
   * Sets how transformations of messages are checked when queues and policies declare them.
   *
   * @param problem returns null for a valid one
   */
  public void checkTransformations(Function<String, @Nullable String> problem) {
    self.catalog().checkTransformations(problem);
  }

  /**
   * Sets what learns that clients should use other nodes: this one has been unfit for long, or is a
   * standby.
   *
   * @param listener receives the reason, and null when the node serves again. It must not block
   */
  public void onTurningClientsAway(Consumer<@Nullable String> listener) {
    health.fitness().setClientListener(listener);
  }

  /** For the threads of the other modules. */
  public Watchdog watchdog() {
    return health.watchdog();
  }

  /** Adds what another module finds to the problems of this node. */
  public void addProblems(Problem.Source source) {
    self.problems().add(source);
  }

  public Broker broker() {
    return broker;
  }

  public ClusterStatus status() {
    return status;
  }

  /** This node's copy of the catalog. */
  public LocalCatalog catalog() {
    return self.catalog();
  }

  /** Whether every group has a leader that this node can reach, and the catalog is current. */
  public boolean ready() {
    return readiness.isReady();
  }

  /**
   * As {@link #ready}, but does not wait for a shard with a failed replica: it may never get a
   * leader, and the clients of the other shards must not wait for that.
   */
  public boolean canServe() {
    return readiness.canServe();
  }

  /**
   * One line for each replica of this node that is behind or takes no part. While there is one, no
   * other node should be stopped. Clients can be served all the same.
   */
  public List<String> unreadyReplicas() {
    return replicaReadiness.obstacles();
  }

  /** The state that {@link #ready} depends on. */
  @Override
  public String toString() {
    return "node %d (%s), leaders %s, groups %s"
        .formatted(
            self.id(),
            self.lifecycle().announced().isDone() ? "announced" : "not announced yet",
            peers.leaders(),
            status.groups());
  }

  /** Fails when this node can no longer store data or apply entries: it must stop. */
  public CompletableFuture<Void> failed() {
    return self.lifecycle().failed();
  }

  /** Stops. Operations in flight end with outcome UNKNOWN; confirmed ones are on disk. */
  @Override
  public void close() {
    if (self.lifecycle().isClosed()) {
      return;
    }
    self.lifecycle().markClosed();
    health.fitness().close();
    diskSampler.close();
    trash.close();
    shards.clients().moved().close();
    shards.clients().byShard().values().forEach(ShardClient::close);
    network.router().close();
    peers.links().peers().forEach(PeerLink::close);
    network.linkServer().close();
    shards.eraser().close();
    shards.copies().close();
    shards.streams().close();
    network.raft().close();
    network.identity().close();
    peers.leaders().close();
    shards.replicas().stop();
    self.background().shutdownNow();
    shards.replicas().close();
    self.records().close();
  }
}
