package io.quorate.raftqueue.cluster;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Metrics;
import io.quorate.link.v1.CatalogRequest;
import io.quorate.link.v1.FromNode;
import io.quorate.link.v1.JoinReply;
import io.quorate.link.v1.JoinRequest;
import io.quorate.link.v1.LeaderNotice;
import io.quorate.link.v1.Ping;
import io.quorate.link.v1.Removed;
import io.quorate.link.v1.ToNode;
import io.quorate.log.v1.Session;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CatalogChange;
import io.quorate.raftqueue.api.ClusterKey;
import io.quorate.raftqueue.api.ClusterStatus;
import io.quorate.raftqueue.api.DeadLetterFormat;
import io.quorate.raftqueue.api.Membership;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueRef;
import io.quorate.raftqueue.api.RefusedException;
import io.quorate.raftqueue.api.Release;
import io.quorate.raftqueue.api.ReleaseException;
import io.quorate.raftqueue.api.RemovedException;
import io.quorate.raftqueue.catalog.LocalCatalog;
import io.quorate.raftqueue.catalog.replica.CatalogReplica;
import io.quorate.raftqueue.catalog.replica.PropagationTracker;
import io.quorate.raftqueue.catalog.replica.ReadBarrier;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.limits.DiskAlarm;
import io.quorate.raftqueue.limits.LimitSettings;
import io.quorate.raftqueue.limits.NodeAlarms;
import io.quorate.raftqueue.limits.PublisherFlowControl;
import io.quorate.raftqueue.link.InboundLink;
import io.quorate.raftqueue.link.LinkIdentity;
import io.quorate.raftqueue.link.LinkListener;
import io.quorate.raftqueue.link.LinkServer;
import io.quorate.raftqueue.link.PeerLink;
import io.quorate.raftqueue.link.Router;
import io.quorate.raftqueue.link.route.Relay;
import io.quorate.raftqueue.link.route.Route;
import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.ratis.RatisConfig;
import io.quorate.raftqueue.raft.ratis.RatisNode;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.shard.ShardSettings;
import io.quorate.raftqueue.shard.UnreplicatedGroup;
import io.quorate.raftqueue.thread.DaemonThreads;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's part in the cluster: its replicas of Raft groups, its links, and its clients of all
 * shards. Creates these parts and passes events between them. Thread-safe once it is open.
 */
public final class ClusterMember implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterMember.class);

  private final ClusterConfig config;
  private final StoredLevel level;
  private final @Nullable ClusterKey key;
  private final long incarnation;
  private final PublisherFlowControl flowControl;
  private final DiskAlarm diskAlarm;
  private final DiskSpace diskSpace = new DiskSpace();
  private final Problems problems = new Problems(System::nanoTime);
  private final ScheduledExecutorService background;

  // Nodes
  private final LeaderDirectory leaders = new LeaderDirectory();
  private final ClusterClock clock = new ClusterClock(System::currentTimeMillis, System::nanoTime);
  private final NodeLinks links;
  private final LinkIdentity identity;
  private final LinkListener linkEvents = new LinkEvents();
  private final LinkServer linkServer;
  private final Router router;
  private final NodeRpc rpc;
  private final ReplicaRequests replicaRequests;
  private final RatisNode raft;
  private final LostNodes lost;

  /** The Raft groups with a replica on this node, by number. */
  private final Map<Integer, RaftGroup> groups = new ConcurrentHashMap<>();

  // The catalog
  private final LocalCatalog catalog;
  private final Members members;
  private final PropagationTracker propagation;
  private final CatalogReplica catalogReplica;
  private final CatalogMessenger catalogMessenger;

  // Shards
  private final ShardReplicas replicas;
  private final ReplicaReadiness readiness;
  private final QueueQuarantine quarantine;
  private final LedgerMetrics ledgers = new LedgerMetrics();
  private final Map<Integer, ShardClient> clients = new ConcurrentHashMap<>();
  private final Session session;
  private final AtomicLong consumerIds = new AtomicLong();
  private final AtomicLong deletedQueues = new AtomicLong();

  private final ClusterView status;
  private final ClusterBroker broker;
  private final MembershipTask membership;
  private final MaintenanceTasks maintenance;
  private final FitnessMonitor fitness;
  private final CompletableFuture<Void> announced = new CompletableFuture<>();
  private final CompletableFuture<Void> failed = new CompletableFuture<>();
  private volatile MeterRegistry meters = Metrics.globalRegistry;

  /** Version of the membership for which there are clients. */
  private volatile long membershipVersion;

  /**
   * Whether the replicas on disk have started. Until then the membership must start none: a single
   * node leads the catalog before it has started its shards.
   */
  private volatile boolean groupsStarted;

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
    return open(config, registry, deadLetters, DiskAlarm.usableSpaceOf(config.dataDir()));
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
   * @param usableBytes supplies the free space for the data directory
   */
  static ClusterMember open(
      ClusterConfig config,
      MeterRegistry registry,
      DeadLetterFormat deadLetters,
      LongSupplier usableBytes)
      throws IOException {
    ClusterMember member = new ClusterMember(config, deadLetters, usableBytes);
    try {
      member.start(registry);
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

  private ClusterMember(ClusterConfig given, DeadLetterFormat deadLetters, LongSupplier usableBytes)
      throws IOException {
    this.level = StoredLevel.read(given.dataDir(), Release.THIS); // before anything is written
    this.lost = new LostNodes(given, groups.keySet());
    // After a loss, another node has what this one misses.
    this.config = lost.exist() ? given.with(ClusterSettings.JOIN, "true") : given;
    this.key = key(config);
    this.incarnation = Incarnation.next(config.dataDir());
    this.flowControl =
        new PublisherFlowControl(config.settings().get(LimitSettings.IN_FLIGHT_BYTES));
    problems.add(new BudgetProblems(config.nodeId(), flowControl));
    this.diskAlarm =
        new DiskAlarm(usableBytes, config.settings().get(LimitSettings.DISK_FREE_LIMIT));
    ShardReplicas.deletePages(config);
    this.background = Executors.newScheduledThreadPool(2, DaemonThreads.named("quorate-cluster"));
    this.links = new NodeLinks(config.nodeId(), leaders);
    this.rpc = new NodeRpc(links);

    this.catalog =
        new LocalCatalog(this::queueDeleted, ClusterSettings.catalogBytes(config.settings()));
    this.members = new Members(config, catalog);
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
            new CatalogCallbacks(),
            propagation,
            background,
            config.settings().get(ShardSettings.SNAPSHOT_BYTES));
    this.catalogMessenger =
        new CatalogMessenger(config.nodeId(), leaders, links, catalogReplica, background);

    ReadBarrier readBarrier = new ReadBarrier(groups, background, () -> closed);
    this.replicas =
        new ShardReplicas(
            config,
            members,
            new CatalogQueues(catalog, catalogReplica),
            readBarrier::await,
            () -> lost.countDeparted(catalog::membership, readBarrier::await),
            clock,
            new DeadLetterForwarder(catalog, deadLetters, clock, this::broker),
            clients,
            links,
            rpc,
            this::fail);
    problems.add(replicas.defects());
    this.session =
        Session.newBuilder().setNode(config.nodeId()).setIncarnation(incarnation).build();
    createClients();
    leaders.addListener(catalogMessenger);
    leaders.addListener(new ShardRouter(config.nodeId(), links, replicas, clients));

    this.identity = new LinkIdentity(config.cluster(), config.nodeId(), incarnation);
    this.linkServer = new LinkServer(identity, linkEvents, config.settings());
    this.router = new Router(config.nodeId(), links::peers, this::setRoute, config.settings());
    problems.add(router);
    this.raft =
        RatisNode.create(
            ratisConfig(),
            List.of(linkServer.service()),
            Map.of(LinkServer.MAGIC, linkServer::accept, Relay.MAGIC, router.relay()::accept));
    BackupSnapshots snapshots =
        new BackupSnapshots(config, groups, readBarrier, raft, replicas.snapshotWriter());
    this.replicaRequests = new ReplicaRequests(groups, replicas, snapshots);
    this.quarantine =
        new QueueQuarantine(config.nodeId(), members, replicas, replicaRequests, rpc, background);
    problems.add(quarantine);
    raft.refuse(lost.nodes());
    raft.reserveDiskSpace(config.settings().get(LimitSettings.DISK_FREE_LIMIT));
    this.readiness = new ReplicaReadiness(config.nodeId(), groups, leaders, problems);
    problems.add(readiness);
    problems.add(
        new SlowCluster(
            config.nodeId(),
            config.settings().millis(ClusterSettings.ELECTION_TIMEOUT_MIN),
            raft::patienceMs));
    this.fitness =
        new FitnessMonitor(
            config,
            incarnation,
            new FitnessMonitor.Parts(
                groups, replicas, members, leaders, links, diskAlarm, diskSpace, problems),
            raft::patienceMs,
            this::ready,
            background,
            this::fail);
    problems.add(fitness);
    this.status =
        new ClusterView(
            config,
            members,
            leaders,
            links,
            rpc,
            replicaRequests,
            replicas,
            flowControl,
            diskSpace,
            fitness,
            problems,
            quarantine,
            () -> new ClusterBackup(config, catalog.membership(), leaders, links, snapshots, rpc));
    this.broker =
        new ClusterBroker(
            config,
            session,
            clock,
            catalogReplica,
            readBarrier::await,
            clients,
            new QueuePlacement(config, members, leaders),
            new Authenticator(Tokens.of(config.settings())),
            flowControl);
    this.membership =
        new MembershipTask(
            config,
            members,
            groups,
            catalogReplica,
            status,
            diskSpace,
            lost,
            new MembershipParts());
    this.maintenance =
        new MaintenanceTasks(
            config,
            members,
            membership,
            catalogReplica,
            status,
            clients,
            replicas,
            flowControl,
            diskAlarm,
            fitness);
  }

  /** The nodes for which the reply to a change of the catalog waits. */
  private Set<Integer> catalogFollowers() {
    Set<Integer> nodes = links.connectedFrontends();
    nodes.removeIf(node -> status.isSittingOut(node, RaftGroup.CATALOG));
    return nodes;
  }

  /** Creates the clients of all shards and nodes that have none yet. */
  private void createClients() {
    Membership current = members.current();
    current.shards().keySet().forEach(this::createClient);
    current.nodes().keySet().forEach(node -> createClient(QueueRef.localShard(node)));
  }

  private synchronized void createClient(int shard) {
    if (!clients.containsKey(shard)) {
      ShardClient client =
          new ShardClient(shard, session, consumerIds, flowControl.budget(shard)::addInFlight);
      clients.put(shard, client);
      leaders.repeat(shard);
    }
  }

  /**
   * The nodes that this node knows at its start. The configuration may name founders that were
   * removed; for the others the later address counts.
   */
  private List<RatisConfig.Peer> peers() {
    List<RatisConfig.Peer> peers = new ArrayList<>();
    config.nodes().forEach(n -> peers.add(new RatisConfig.Peer(n.id(), n.host(), n.raftPort())));
    members.current().present().stream()
        .filter(node -> node.id() != config.nodeId())
        .forEach(node -> peers.add(new RatisConfig.Peer(node.id(), node.host(), node.raftPort())));
    return peers;
  }

  /** The directory with the groups of a node. */
  static Path raftDirectory(ClusterConfig config) {
    return config.dataDir().resolve("raft");
  }

  private RatisConfig ratisConfig() {
    return new RatisConfig(
        config.cluster(),
        linkEvents::clusterId,
        config.nodeId(),
        config.bindHost(),
        peers(),
        raftDirectory(config),
        key,
        new RatisConfig.Limits(
            config.settings().millis(ClusterSettings.ELECTION_TIMEOUT_MIN),
            config.settings().millis(ClusterSettings.ELECTION_TIMEOUT_MAX),
            config.settings().size(ClusterSettings.APPEND_BYTES),
            config.settings().size(ClusterSettings.SNAPSHOT_RATE)));
  }

  private void start(MeterRegistry registry) throws IOException {
    meters = registry;
    RaftGroup catalogGroup = raft.addGroup(RaftGroup.CATALOG, catalogReplica);
    groups.put(RaftGroup.CATALOG, catalogGroup);
    catalogReplica.join(catalogGroup);
    if (lost.areNamed()) {
      listen();
      background.execute(() -> recover(catalogGroup));
    } else {
      startGroups(catalogGroup);
      listen();
      startServing();
    }
  }

  /** Starts when the groups that have lost their majority are recovered. */
  private void recover(RaftGroup catalogGroup) {
    try {
      lost.recover(raft, links, rpc);
      startGroups(catalogGroup);
      startServing();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // this node closes
    } catch (IOException | RuntimeException e) {
      fail(e);
    }
  }

  private void startGroups(RaftGroup catalogGroup) throws IOException {
    Membership founders = config.founders();
    boolean founds = !config.joins() && !raft.isStored(RaftGroup.CATALOG);
    raft.startGroup(
        catalogGroup, config.joins() ? List.of() : List.copyOf(founders.nodes().keySet()));
    Map<RaftGroup, List<Integer>> shards = new LinkedHashMap<>();
    for (int shard = 0; shard < ClusterSettings.MAX_SHARDS; shard++) {
      if (founds ? founders.shardsOf(config.nodeId()).contains(shard) : raft.isStored(shard)) {
        // Without effect if the log has the members, which it may not after a crash in the first
        // second.
        shards.put(addShard(shard), founders.groups().getOrDefault(shard, List.of()));
      }
    } // MembershipTask starts the others, when the catalog is known.
    raft.startGroups(shards);
  }

  /** Opens the port, and connects to the other nodes. */
  private void listen() throws IOException {
    ClusterMetrics.register(
        meters, config.nodeId(), flowControl, diskAlarm, replicas, links, deletedQueues);
    maintenance.checkDisk(); // before the first publish
    raft.start();
    members.current().present().forEach(node -> connect(node.id(), node.host(), node.raftPort()));
  }

  private void startServing() {
    startLocalShard();
    announceStart();
    maintenance.start(background);
    fitness.start();
    quarantine.start();
    groupsStarted = true;
    background.execute(membership::run); // this node may have to found the cluster
  }

  /** Connects to a node, unless this node is connected to that address. */
  private void connect(int node, String host, int port) {
    PeerLink existing = links.peer(node);
    if (node == config.nodeId()
        || lost.contains(node)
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

  /** Creates the replica of a shard. Returns its group, which is not started yet. */
  private RaftGroup addShard(int shard) {
    ShardReplica replica = replicas.create(shard, config.settings());
    ledgers.add(shard, replica, meters);
    RaftGroup group = raft.addGroup(shard, replica);
    groups.put(shard, group);
    replica.join(new MeteredGroup(group, meters));
    return group;
  }

  /** The parts that follow the membership of the cluster. */
  private final class MembershipParts implements MembershipTask.Parts {

    @Override
    public void connect(Membership.Node node) {
      if (node.state() == Membership.State.REMOVED) {
        links.removePeer(node.id());
      } else {
        ClusterMember.this.connect(node.id(), node.host(), node.raftPort());
      }
      createClients();
    }

    @Override
    public void addReplica(int shard, List<Integer> founders) {
      LOG.info("shard {}: this node gets a replica", shard);
      try {
        raft.startGroup(addShard(shard), founders);
      } catch (IOException e) {
        fail(e);
      }
    }

    @Override
    public void removeReplica(int shard) {
      RaftGroup removed = groups.remove(shard);
      if (removed != null) {
        LOG.info("shard {}: the replica of this node is deleted", shard);
        try {
          raft.removeGroup(removed);
        } catch (IOException e) {
          fail(e);
        }
        replicas.remove(shard);
        ledgers.remove(shard, meters);
      }
    }

    @Override
    public CompletableFuture<@Nullable Membership> withoutLostNodes(Membership current) {
      return lost.removeFrom(current, rpc);
    }

    @Override
    public void onRemoved() {
      ClusterMember.this.onRemoved();
    }
  }

  /**
   * Whether a node was removed, and the catalog does not count it any more. It may have been away
   * and not know that.
   */
  private boolean isRemoved(int node) {
    Membership.Node known = catalog.membership().nodes().get(node);
    RaftGroup group = groups.get(RaftGroup.CATALOG);
    List<Integer> voters = group == null ? List.of() : group.status().members();
    return known != null
        && known.state() == Membership.State.REMOVED
        && !voters.isEmpty() // else they are changing, and may need that node
        && !voters.contains(node);
  }

  private void startLocalShard() {
    int shard = QueueRef.localShard(config.nodeId());
    ShardReplica replica =
        replicas.create(shard, config.settings().with(ShardSettings.ACK_DELAY_US, 0));
    ledgers.add(shard, replica, meters);
    replica.join(new UnreplicatedGroup(shard, config.nodeId(), incarnation, replica));
    replica.onLeaderReady(incarnation);
  }

  /** Announces this start in the catalog: queues of the node's earlier process are deleted. */
  private void announceStart() {
    catalogReplica
        .changeCatalog(new CatalogChange.NodeStarted(config.nodeId(), incarnation))
        .whenComplete(
            (done, failure) -> {
              if (failure == null) {
                announced.complete(null);
              } else if (RefusedException.is(failure, RefusedException.Reason.UNAVAILABLE)) {
                announceStart(); // a snapshot contains the request, and not its result
              } else {
                fail(failure);
              }
            });
  }

  private void onRemoved() {
    fail(new RemovedException(config.nodeId()));
  }

  private void fail(Throwable cause) {
    if (!closed) {
      failed.completeExceptionally(cause);
    }
  }

  // ---- events of the catalog

  private void queueDeleted(QueueDefinition queue) {
    if (links.ledGroups().contains(queue.ref().shard())) {
      deletedQueues.incrementAndGet();
    }
    ShardReplica replica = replicas.get(queue.ref().shard());
    if (replica != null) {
      replica.definitionDeleted(queue.ref().id());
    }
  }

  private void storeLevel(int changed) {
    try {
      level.raise(changed);
    } catch (IOException e) {
      fail(e);
    }
  }

  private final class CatalogCallbacks implements CatalogReplica.Callbacks {
    @Override
    public void sendToLeader(CatalogRequest request) {
      catalogMessenger.sendRequest(request);
    }

    @Override
    public void onApplied(long index) {
      Membership current = catalog.membership();
      if (membershipVersion != current.version()) {
        membershipVersion = current.version();
        storeLevel(current.level());
        createClients();
      }
      catalogMessenger.onApplied(index);
      replicas.forEach(ShardReplica::catalogChanged);
    }

    @Override
    public void onRestored() {
      replicas.forEach(ShardReplica::deleteUndefinedQueues);
    }

    @Override
    public void onLeading(long epoch) {
      LOG.info("catalog: this node leads");
      links.announceLeading(RaftGroup.CATALOG, epoch);
      if (groupsStarted) {
        background.execute(membership::run); // it may have to found the cluster
      }
    }

    @Override
    public void onNotLeading(long epoch) {
      LOG.info("catalog: this node no longer leads");
      links.announceNotLeading(RaftGroup.CATALOG, epoch);
    }

    @Override
    public void onLogFailed(Throwable cause) {
      fail(cause);
    }
  }

  // ---- events of the links

  private final class LinkEvents implements LinkListener {

    @Override
    public void inboundOpened(InboundLink link) {
      if (lost.contains(link.node()) || isRemoved(link.node())) {
        link.send(FromNode.newBuilder().setRemoved(Removed.getDefaultInstance()).build());
        return;
      }
      links.addInbound(link);
    }

    @Override
    public void inboundHasRoom(InboundLink link) {
      replicas.forEach(ShardReplica::wake);
    }

    @Override
    public void inboundClosed(InboundLink link) {
      links.removeInbound(link);
      replicaRequests.onClosed(link);
      replicas.forEach(replica -> replica.routeClosed(link));
      if (!links.isConnected(link.node())) {
        flowControl.setAlarms(link.node(), NodeAlarms.NONE);
      }
      propagation.onReachabilityChanged();
    }

    @Override
    public void received(InboundLink link, ToNode message) {
      if (lost.contains(link.node())) {
        return; // it may have deliveries from before the recovery
      }
      switch (message.getKindCase()) {
        case TO_SHARD -> {
          ShardReplica replica = replicas.get(message.getToShard().getShard());
          if (replica != null) {
            replica.receive(message.getToShard(), link);
          }
        }
        case CATALOG_CHANGE -> catalogMessenger.onRequest(link, message.getCatalogChange());
        case CATALOG_APPLIED ->
            propagation.setApplied(link.node(), message.getCatalogApplied().getIndex());
        case LOCATION -> membership.setLocation(link.node(), message.getLocation());
        case QUARANTINE -> quarantine.onRequest(link, message.getQuarantine());
        case RECOVERY_QUERY ->
            link.send(
                FromNode.newBuilder()
                    .setRecovery(lost.reply(message.getRecoveryQuery().getId()))
                    .build());
        case REPLICA_QUERY,
            TRANSFER,
            MESSAGES_QUERY,
            SNAPSHOT,
            SNAPSHOT_READ,
            SNAPSHOT_RELEASE,
            ADMIN ->
            replicaRequests.onRequest(link, message);
        case HELLO, PING, KIND_NOT_SET -> {}
      }
    }

    @Override
    public CompletableFuture<JoinReply> join(JoinRequest request) {
      return membership.join(request);
    }

    @Override
    public void outboundOpened(PeerLink link) {
      raft.reachable(link.node(), true);
      link.send(ToNode.newBuilder().setLocation(MembershipTask.location(config)).build());
      catalogMessenger.reportApplied();
    }

    @Override
    public void outboundClosed(PeerLink link) {
      raft.reachable(link.node(), false);
      rpc.onClosed(link.node());
      leaders.removeNode(link.node());
      flowControl.setAlarms(link.node(), NodeAlarms.NONE);
    }

    @Override
    public void received(PeerLink link, FromNode message) {
      switch (message.getKindCase()) {
        case FROM_SHARD -> {
          ShardClient client = clients.get(message.getFromShard().getShard());
          if (client != null) {
            client.receive(message.getFromShard());
          }
        }
        case LEADER -> {
          LeaderNotice notice = message.getLeader();
          if (notice.getLeads()) {
            leaders.setLeader(notice.getGroup(), link.node(), notice.getEpoch());
          } else {
            leaders.removeLeader(notice.getGroup(), link.node(), notice.getEpoch());
          }
        }
        case REMOVED -> onRemoved();
        case CATALOG_CHANGE -> catalogReplica.handleReply(message.getCatalogChange());
        case REPLICA, TRANSFER, MESSAGES, RECOVERY, SNAPSHOT, SNAPSHOT_DATA, ADMIN, QUARANTINE ->
            rpc.onReply(message);
        case HELLO, PONG, KIND_NOT_SET -> {}
      }
    }

    @Override
    public int level() {
      return level.current();
    }

    @Override
    public String clusterId() {
      return members.current().clusterId();
    }

    @Override
    public void releaseRefused(ReleaseException reason) {
      fail(reason);
    }

    @Override
    public Ping ping() {
      Ping.Builder ping =
          flowControl.alarms(config.nodeId()).toPing().toBuilder()
              .addAllProblems(problems.report())
              .putAllSilentMs(router.heardNodes())
              .setClockMs(System.currentTimeMillis())
              .setFitness(fitness.report(config.nodeId()).toMessage())
              .setFreeDiskBytes(diskAlarm.bytesUntilAlarm());
      for (int group : links.ledGroups()) {
        ShardReplica replica = replicas.get(group);
        if (replica != null) {
          ping.putShardBytes(group, replica.stats().messageBytes());
        }
      }
      Ping sent = ping.build();
      diskSpace.read(config.nodeId(), sent);
      return sent;
    }

    @Override
    public void pinged(int node, Ping ping) {
      flowControl.setAlarms(node, NodeAlarms.fromPing(ping));
      diskSpace.read(node, ping);
      fitness.onPing(node, ping);
      problems.read(node, ping);
    }

    @Override
    public void clockRead(int node, long clockMs, long ageNanos) {
      clock.observe(node, clockMs, ageNanos);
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
   * Sets what learns that this node has been unfit for so long that its clients should move.
   *
   * @param listener receives the reason, and null when the node serves again. It must not block
   */
  public void onTurningClientsAway(Consumer<@Nullable String> listener) {
    fitness.setClientListener(listener);
  }

  public Broker broker() {
    return broker;
  }

  public ClusterStatus status() {
    return status;
  }

  List<RaftGroup> groups() {
    return List.copyOf(groups.values());
  }

  ShardReplicas replicas() {
    return replicas;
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
    return announced.isDone()
        && !announced.isCompletedExceptionally()
        && catalog.membership().version() > 0
        && members.current().groups().keySet().stream()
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
            announced.isDone() ? "announced" : "not announced yet",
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
    clients.values().forEach(ShardClient::close);
    router.close();
    links.peers().forEach(PeerLink::close);
    linkServer.close();
    raft.close();
    leaders.close();
    replicas.stop();
    background.shutdownNow();
    replicas.close();
  }
}
