package io.quorate.raftqueue.cluster;

import io.micrometer.core.instrument.MeterRegistry;
import io.quorate.link.v1.Location;
import io.quorate.log.v1.Session;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import io.quorate.raftqueue.api.failure.RemovedException;
import io.quorate.raftqueue.api.login.LoginBackends;
import io.quorate.raftqueue.api.message.DeadLetterFormat;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.catalog.replica.CatalogReplica;
import io.quorate.raftqueue.catalog.replica.PropagationTracker;
import io.quorate.raftqueue.catalog.replica.ReadBarrier;
import io.quorate.raftqueue.client.MovedQueues;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.cluster.backup.BackupSnapshots;
import io.quorate.raftqueue.cluster.broker.ClusterBroker;
import io.quorate.raftqueue.cluster.broker.ClusterStreams;
import io.quorate.raftqueue.cluster.broker.QueuePlacement;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.config.ClusterSettings;
import io.quorate.raftqueue.cluster.copy.ReplicaCopies;
import io.quorate.raftqueue.cluster.health.BudgetProblems;
import io.quorate.raftqueue.cluster.health.DiskReports;
import io.quorate.raftqueue.cluster.health.DiskSampler;
import io.quorate.raftqueue.cluster.health.FitnessMonitor;
import io.quorate.raftqueue.cluster.health.HaltedReaders;
import io.quorate.raftqueue.cluster.health.Problems;
import io.quorate.raftqueue.cluster.health.ReplicaReadiness;
import io.quorate.raftqueue.cluster.health.SlowCluster;
import io.quorate.raftqueue.cluster.health.StandbyLag;
import io.quorate.raftqueue.cluster.health.Watchdog;
import io.quorate.raftqueue.cluster.login.Authenticator;
import io.quorate.raftqueue.cluster.membership.Founding;
import io.quorate.raftqueue.cluster.membership.MembershipTask;
import io.quorate.raftqueue.cluster.membership.NodeAdmission;
import io.quorate.raftqueue.cluster.peer.ClusterClock;
import io.quorate.raftqueue.cluster.peer.DiskSpace;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.cluster.peer.PeerUsage;
import io.quorate.raftqueue.cluster.peer.Standings;
import io.quorate.raftqueue.cluster.recovery.LateNodes;
import io.quorate.raftqueue.cluster.recovery.Recovery;
import io.quorate.raftqueue.cluster.recovery.RecoveryOrders;
import io.quorate.raftqueue.cluster.recovery.RecoveryRecord;
import io.quorate.raftqueue.cluster.recovery.Reports;
import io.quorate.raftqueue.cluster.replica.CatalogMessenger;
import io.quorate.raftqueue.cluster.replica.CatalogMoves;
import io.quorate.raftqueue.cluster.replica.CatalogQueues;
import io.quorate.raftqueue.cluster.replica.DeadLetterForwarder;
import io.quorate.raftqueue.cluster.replica.LocalGroups;
import io.quorate.raftqueue.cluster.replica.QueueQuarantine;
import io.quorate.raftqueue.cluster.replica.ReplicaComparison;
import io.quorate.raftqueue.cluster.replica.ReplicaRequests;
import io.quorate.raftqueue.cluster.replica.ShardReplicas;
import io.quorate.raftqueue.cluster.replica.ShardRouter;
import io.quorate.raftqueue.cluster.stream.StreamReplicas;
import io.quorate.raftqueue.cluster.trash.ClusterTrash;
import io.quorate.raftqueue.cluster.trash.NodeParts;
import io.quorate.raftqueue.cluster.trash.TrashRoom;
import io.quorate.raftqueue.limits.DiskAlarm;
import io.quorate.raftqueue.limits.LimitSettings;
import io.quorate.raftqueue.limits.PublisherFlowControl;
import io.quorate.raftqueue.link.LinkIdentity;
import io.quorate.raftqueue.link.LinkListener;
import io.quorate.raftqueue.link.LinkServer;
import io.quorate.raftqueue.link.PeerLink;
import io.quorate.raftqueue.link.Router;
import io.quorate.raftqueue.link.route.Relay;
import io.quorate.raftqueue.link.route.Route;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.ratis.GroupFounder;
import io.quorate.raftqueue.raft.ratis.RatisNode;
import io.quorate.raftqueue.records.Recorder;
import io.quorate.raftqueue.shard.ShardSettings;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.tls.ClusterKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A node's part in the cluster: its replicas of Raft groups, its links, and its clients of all
 * shards. Creates, connects and closes these parts. Thread-safe once it is open.
 *
 * <p>{@link NodeStart} starts the parts, {@link LinkDispatcher} and {@link CatalogEvents} pass
 * events to them, {@link MaintenanceTasks} runs their periodic work, and {@link ClusterView} shows
 * them. These classes read the fields of this class, because the parts that call them must exist
 * before the parts that they call.
 */
public final class ClusterMember implements AutoCloseable {

  final ClusterConfig config;
  final StoredLevel level;
  private final @Nullable ClusterKey key;
  final long incarnation;
  final PublisherFlowControl flowControl;
  final DiskAlarm diskAlarm;
  final DiskSpace diskSpace = new DiskSpace();
  final Problems problems = new Problems(System::nanoTime);
  final ScheduledExecutorService background;

  // Nodes
  final LeaderDirectory leaders = new LeaderDirectory();
  final ClusterClock clock = new ClusterClock(System::currentTimeMillis, System::nanoTime);
  final NodeLinks links;
  private final LinkIdentity identity;
  final NodeIdentity nodeIdentity;
  private final LinkListener linkEvents = new LinkDispatcher(this);
  final LinkServer linkServer;
  final Router router;
  final NodeRpc rpc;
  final Standings standings;
  final PeerUsage usage;
  final ReplicaRequests replicaRequests;
  final BackupSnapshots snapshots;
  final RatisNode raft;
  final Founding founding;
  final RecoveryRecord losses;
  final Reports reports;
  final Recovery recovery;
  final RecoveryOrders recoveryOrders;
  final LateNodes lateNodes;

  /** The Raft groups with a replica on this node, by number. */
  final Map<Integer, RaftGroup> groups = new ConcurrentHashMap<>();

  final LocalGroups localGroups;
  final ReplicaComparison comparison;

  // The catalog
  final CatalogEvents catalogEvents = new CatalogEvents(this);
  final LocalCatalog catalog;
  final Members members;
  final LevelGate levelGate;
  final PropagationTracker propagation;
  final CatalogReplica catalogReplica;
  final CatalogMessenger catalogMessenger;

  // Shards
  final ShardReplicas replicas;
  final StreamReplicas streams;
  final ReplicaCopies copies;
  private final ReplicaReadiness readiness;
  final QueueQuarantine quarantine;
  final Map<Integer, ShardClient> clients = new ConcurrentHashMap<>();
  final MovedQueues moved;
  private final Session session;
  private final AtomicLong consumerIds = new AtomicLong();

  private final ClusterView status = new ClusterView(this);
  private final ClusterBroker broker;
  final ClusterTrash trash;
  final Recorder records;
  final MembershipTask membership;
  final NodeAdmission admission;
  final MaintenanceTasks maintenance;
  final FitnessMonitor fitness;
  final Watchdog watchdog;
  final WatchedParts watched;
  final HaltedReaders haltedReaders;
  final DiskReports diskReports;
  final DiskSampler diskSampler;
  final StandbyLag standbyLag;
  final NodeStart start = new NodeStart(this);
  private final CompletableFuture<Void> failed = new CompletableFuture<>();

  private volatile boolean closed;

  /**
   * Starts to take part in the cluster. {@link #ready} tells when clients can be served.
   *
   * @throws IOException if the data directory cannot be used or the port is taken
   * @throws ReleaseException if this release does not support the level of the cluster
   */
  public static ClusterMember open(
      ClusterConfig config, MeterRegistry registry, DeadLetterFormat deadLetters)
      throws IOException {
    return open(config, registry, deadLetters, LoginBackends.NONE);
  }

  /** With backends that check logins outside the cluster. */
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
      member.start.run(registry);
      member.nodeIdentity.start();
    } catch (IOException | RuntimeException e) {
      member.close();
      throw e;
    }
    return member;
  }

  private static @Nullable ClusterKey key(ClusterConfig config) throws IOException {
    String file = config.settings().get(ClusterSettings.KEY);
    if (!file.isEmpty()) {
      return ClusterKey.read(Path.of(file));
    }
    // a node without others keeps all other processes of its machine out
    return config.nodes().size() == 1 && !config.joins() ? ClusterKey.random() : null;
  }

  private ClusterMember(
      ClusterConfig given,
      MeterRegistry meters,
      DeadLetterFormat deadLetters,
      LongSupplier usableBytes,
      LoginBackends logins)
      throws IOException {
    this.level = StoredLevel.read(given.dataDir(), Release.THIS); // before anything is written
    this.losses = new RecoveryRecord(given);
    // After a loss, another node has what this one misses.
    this.config =
        losses.hasLoss() || Members.hasJoined(given)
            ? given.with(ClusterSettings.JOIN, "true")
            : given;
    this.key = key(config);
    this.incarnation = Incarnation.next(config.dataDir());
    this.flowControl = new PublisherFlowControl(config.settings());
    problems.add(new BudgetProblems(config.nodeId(), flowControl));
    this.diskAlarm =
        new DiskAlarm(usableBytes, () -> config.settings().get(LimitSettings.DISK_FREE_LIMIT));
    ShardReplicas.deletePages(config);
    this.background = Executors.newScheduledThreadPool(2, DaemonThreads.named("quorate-cluster"));
    this.links = new NodeLinks(config.nodeId(), leaders);
    this.standings = new Standings(config.nodeId(), groups);
    this.rpc = new NodeRpc(links, standings);

    this.catalog =
        new LocalCatalog(
            catalogEvents::onQueueDeleted, ClusterSettings.catalogBytes(config.settings()));
    catalog.onQueueRedefined(catalogEvents::onQueueRedefined);
    catalog.setDefaultQueueType(ClusterSettings.defaultQueueType(config.settings()));
    this.records = NodeRecords.create(config, diskAlarm, clock, catalog);
    this.members = new Members(config, catalog);
    this.levelGate = new LevelGate(config.nodeId(), members::current, status::nodes);
    problems.add(levelGate);
    this.nodeIdentity = new NodeIdentity(this, key);
    this.usage = new PeerUsage(links, members, rpc);
    this.standbyLag = new StandbyLag(config.nodeId(), members, groups, leaders, rpc);
    this.propagation =
        new PropagationTracker(
            this::catalogFollowers,
            background,
            config.settings().millis(ClusterSettings.CATALOG_TIMEOUT));
    this.catalogReplica =
        new CatalogReplica(
            catalog,
            config.nodeId(),
            incarnation,
            catalogEvents,
            propagation,
            background,
            config.settings().get(ShardSettings.SNAPSHOT_BYTES));
    this.catalogMessenger =
        new CatalogMessenger(config.nodeId(), leaders, links, catalogReplica, background);

    ReadBarrier readBarrier = new ReadBarrier(groups, background, () -> closed);
    CatalogQueues definitions =
        new CatalogQueues(
            catalog,
            catalogReplica,
            usage.vhostBytes(),
            new CatalogMoves(config, catalogReplica, this::broker));
    this.moved = new MovedQueues(catalog, clients);
    catalog.onPlacesChange(moved::beforeChange, catalogEvents::onPlacesChanged);
    this.streams =
        new StreamReplicas(
            config, members, leaders, groups, definitions, rpc, background, this::fail);
    this.copies =
        new ReplicaCopies(
            new ReplicaCopies.Parts(groups, members, leaders, rpc, streams, diskAlarm, this::fail));
    this.replicas =
        new ShardReplicas(
            config,
            members,
            definitions,
            streams,
            copies,
            readBarrier::await,
            CompletableFuture.allOf(start.announced(), levelGate.opened()),
            () -> losses.countDeparted(catalog.membership()),
            clock,
            records,
            new DeadLetterForwarder(catalog, deadLetters, clock, this::broker),
            clients,
            links,
            rpc,
            this::fail);
    problems.add(replicas.defects());
    catalog.onAccessChanged(catalogEvents::onAccessChanged);
    this.session =
        Session.newBuilder().setNode(config.nodeId()).setIncarnation(incarnation).build();
    createClients();
    leaders.addListener(catalogMessenger);
    leaders.addListener(
        (group, leader) -> {
          if (leader != null) {
            readBarrier.onNewLeader(group);
          }
        });
    levelGate.opened().thenRun(this::routeToShards);

    this.identity = new LinkIdentity(config.cluster(), config.nodeId(), incarnation);
    this.linkServer = new LinkServer(identity, linkEvents, config.settings());
    this.router = new Router(config.nodeId(), links::peers, this::setRoute, config.settings());
    problems.add(router);
    this.raft =
        RatisNode.create(
            LocalGroups.ratisConfig(config, members, key).withGuard(nodeIdentity.guard),
            List.of(linkServer.service()),
            Map.of(LinkServer.MAGIC, linkServer::accept, Relay.MAGIC, router.relay()::accept));
    this.founding =
        new Founding(
            config.nodeId(),
            config.nodes().stream().map(ClusterConfig.Node::id).toList(),
            !config.joins()
                && members.current().version() == 0
                && !raft.isStored(RaftGroup.CATALOG));
    problems.add(founding);
    this.localGroups = new LocalGroups(config, raft, groups, replicas, meters, this::fail);
    this.comparison =
        new ReplicaComparison(config.nodeId(), groups, localGroups, meters, this::fail);
    problems.add(comparison);
    this.snapshots =
        new BackupSnapshots(
            config, groups, replicas::get, readBarrier, streams, replicas.snapshotWriter());
    this.replicaRequests = new ReplicaRequests(groups, replicas, snapshots);
    this.quarantine =
        new QueueQuarantine(config.nodeId(), members, replicas, replicaRequests, rpc, background);
    problems.add(quarantine);
    raft.refuse(losses.refused());
    this.reports = new Reports(config.nodeId(), losses, raft, members, links, rpc, this::callBack);
    this.recovery = new Recovery(config.nodeId(), losses, reports, raft, links);
    problems.add(recovery);
    this.recoveryOrders =
        new RecoveryOrders(config.nodeId(), losses, reports, rpc, background, this::fail);
    this.lateNodes =
        new LateNodes(losses, members, links, raft, () -> broker().refreshCatalog(), background);
    problems.add(lateNodes);
    raft.reserveDiskSpace(() -> config.settings().get(LimitSettings.DISK_FREE_LIMIT));
    this.readiness = new ReplicaReadiness(config.nodeId(), groups, leaders, problems, status);
    problems.add(readiness);
    problems.add(
        new SlowCluster(
            config.nodeId(),
            config.settings().millis(ClusterSettings.ELECTION_TIMEOUT_MIN),
            raft::repeatedPauseMs,
            raft::promiseMs));
    this.watchdog =
        new Watchdog(
            config.nodeId(),
            config.settings().millis(ClusterSettings.ELECTION_TIMEOUT_MIN),
            WatchedParts::log);
    this.haltedReaders =
        new HaltedReaders(config.nodeId(), stream -> broker().streams().stats(stream));
    this.fitness =
        new FitnessMonitor(
            config,
            incarnation,
            new FitnessMonitor.Parts(
                groups, replicas, copies, members, leaders, links, diskAlarm, diskSpace, problems,
                watchdog),
            this::ready,
            levelGate::leavesShardsToOthers,
            background,
            this::fail);
    problems.add(fitness);
    problems.add(watchdog);
    problems.add(haltedReaders);
    this.diskReports = new DiskReports(config.nodeId(), catalog);
    problems.add(diskReports);
    this.trash =
        new ClusterTrash(
            new NodeParts(
                config,
                catalog,
                this::broker,
                replicas,
                streams,
                links.ledGroups(),
                clock,
                deadLetters,
                background),
            clients,
            new TrashRoom(
                config.nodeId(),
                config.dataDir().toFile()::getTotalSpace,
                () -> diskAlarm.bytesUntilAlarm() - copies.remainingBytes(),
                this::residentBytes,
                () -> LimitSettings.memoryAlarmBytes(config.settings())));
    this.diskSampler =
        new DiskSampler(
            config.dataDir(),
            usableBytes,
            () -> trash.yieldingBytes() + records.bytes(),
            diskAlarm,
            replicas,
            groups,
            diskReports);
    this.broker =
        new ClusterBroker(
            config,
            session,
            clock,
            catalogReplica,
            readBarrier::await,
            clients,
            moved,
            new QueuePlacement(config, members, leaders),
            new Authenticator(logins),
            usage,
            flowControl,
            new ClusterStreams(clients, streams.reads()::read, haltedReaders::report),
            trash,
            records);
    this.watched = new WatchedParts(this, broker, logins);
    this.membership =
        new MembershipTask(
            config,
            members,
            groups,
            catalogReplica,
            status,
            diskSpace,
            losses,
            localGroups,
            this::follow,
            this::onRemoved);
    this.admission = new NodeAdmission(config.nodeId(), members, catalogReplica, status, losses);
    this.maintenance = new MaintenanceTasks(this);
  }

  /** The memory that the messages of this node take. */
  long residentBytes() {
    return replicas.residentBytes() + streams.listBytes();
  }

  private void routeToShards() {
    leaders.addListener(new ShardRouter(config.nodeId(), links, replicas, clients));
    clients.keySet().forEach(leaders::repeat);
  }

  /** The nodes for which the reply to a change of the catalog waits. */
  private Set<Integer> catalogFollowers() {
    Set<Integer> nodes = links.connectedFrontends();
    nodes.removeIf(node -> members.isStandby(node) || status.isSittingOut(node, RaftGroup.CATALOG));
    return nodes;
  }

  /** Creates the clients of all shards and nodes that have none yet. */
  void createClients() {
    Membership current = members.current();
    current.shards().keySet().forEach(this::createClient);
    current.nodes().keySet().forEach(node -> createClient(QueueRef.localShard(node)));
  }

  private synchronized void createClient(int shard) {
    if (!clients.containsKey(shard)) {
      ShardClient client =
          new ShardClient(
              shard,
              session,
              consumerIds,
              flowControl.budget(shard)::addInFlight,
              shard < 0 ? null : moved);
      client.limitDeliveries(flowControl.memory().output());
      client.limitSending(flowControl.memory().input()::shareBytes);
      clients.put(shard, client);
      leaders.repeat(shard);
    }
  }

  private void follow(Membership.Node node) {
    if (node.state() == Membership.State.REMOVED) {
      links.removePeer(node.id());
      clock.remove(node.id());
    } else {
      connect(node.id(), node.host(), node.raftPort());
    }
    createClients();
  }

  /** Connects to a node that has called this one, at the address that it has told. */
  private void callBack(int node) {
    Location told = membership.toldLocation(node);
    if (told != null) {
      connect(node, told.getHost(), told.getRaftPort());
    }
  }

  /** Connects to a node, unless this node is connected to that address. */
  void connect(int node, String host, int port) {
    PeerLink existing = links.peer(node);
    if (node == config.nodeId()
        || losses.isRefused(node)
        || (existing != null && existing.address().equals(host + ":" + port))) {
      return;
    }
    links.removePeer(node);
    raft.addPeer(node, host, port);
    PeerLink link = new PeerLink(node, host, port, key, identity, linkEvents, config.settings());
    links.addPeer(link);
    link.start();
    router.start();
  }

  private void setRoute(int node, Route route) {
    raft.setRoute(node, route);
  }

  void onRemoved() {
    fail(new RemovedException(config.nodeId()));
  }

  void fail(Throwable cause) {
    if (!closed) {
      failed.completeExceptionally(cause);
    }
  }

  // ---- for the node

  /**
   * Sets how transformations of messages are checked when queues and policies declare them.
   *
   * @param problem returns null for a valid one
   */
  public void checkTransformations(Function<String, @Nullable String> problem) {
    catalog.checkTransformations(problem);
  }

  /**
   * Sets what learns that clients should use other nodes: this one has been unfit for long, or is a
   * standby.
   *
   * @param listener receives the reason, and null when the node serves again. It must not block
   */
  public void onTurningClientsAway(Consumer<@Nullable String> listener) {
    fitness.setClientListener(listener);
  }

  /** For the threads of the other modules. */
  public Watchdog watchdog() {
    return watchdog;
  }

  /** Adds what another module finds to the problems of this node. */
  public void addProblems(Problem.Source source) {
    problems.add(source);
  }

  public Broker broker() {
    return broker;
  }

  public ClusterStatus status() {
    return status;
  }

  /** This node's copy of the catalog. */
  public LocalCatalog catalog() {
    return catalog;
  }

  /** Whether every group has a leader that this node can reach, and the catalog is current. */
  public boolean ready() {
    return isReady(group -> leaders.leader(group) != null);
  }

  /**
   * As {@link #ready}, but does not wait for a shard with a failed replica: it may never get a
   * leader, and the clients of the other shards must not wait for that.
   */
  public boolean canServe() {
    return isReady(
        group ->
            leaders.leader(group) != null
                || members.replicas(group).stream()
                    .anyMatch(node -> problems.hasFailed(node, group)));
  }

  private boolean isReady(IntPredicate isSettled) {
    return start.isAnnounced()
        && catalog.membership().version() > 0
        && levelGate.isOpen()
        && members.groupsInUse().keySet().stream()
            .allMatch(
                group ->
                    isSettled.test(group)
                        && (group == RaftGroup.CATALOG || clients.containsKey(group)));
  }

  /**
   * One line for each replica of this node that is behind or takes no part. While there is one, no
   * other node should be stopped. Clients can be served all the same.
   */
  public List<String> unreadyReplicas() {
    return readiness.obstacles();
  }

  /** The state that {@link #ready} depends on. */
  @Override
  public String toString() {
    return "node %d (%s), leaders %s, groups %s"
        .formatted(
            config.nodeId(),
            start.isAnnounced() ? "announced" : "not announced yet",
            leaders,
            status.groups());
  }

  /** Fails when this node can no longer store data or apply entries: it must stop. */
  public CompletableFuture<Void> failed() {
    return failed;
  }

  /** Stops. Operations in flight end with outcome UNKNOWN; confirmed ones are on disk. */
  @Override
  public void close() {
    if (closed) {
      return;
    }
    closed = true;
    fitness.close();
    diskSampler.close();
    trash.close();
    moved.close();
    clients.values().forEach(ShardClient::close);
    router.close();
    links.peers().forEach(PeerLink::close);
    linkServer.close();
    copies.close();
    streams.close();
    raft.close();
    nodeIdentity.close();
    leaders.close();
    replicas.stop();
    background.shutdownNow();
    replicas.close();
    records.close();
  }
}
