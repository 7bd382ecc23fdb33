package io.quorate.raftqueue.simulation;

import io.quorate.link.v1.ConsumerState;
import io.quorate.link.v1.FromShard;
import io.quorate.link.v1.PendingRelease;
import io.quorate.link.v1.Request;
import io.quorate.link.v1.ToShard;
import io.quorate.log.v1.Enqueue;
import io.quorate.log.v1.Operation;
import io.quorate.log.v1.Producer;
import io.quorate.log.v1.Session;
import io.quorate.log.v1.StoredQueue;
import io.quorate.log.v1.TrashLabel;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.NameRange;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.memory.VhostBytes;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.client.LeaderRoute;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.cluster.peer.LeaderDirectory;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.DeadLetter.Fate;
import io.quorate.raftqueue.queue.leader.consumers.FrontendRoute;
import io.quorate.raftqueue.queue.leader.context.LeaderContext.Bounds;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.shard.EventLoop;
import io.quorate.raftqueue.shard.PageBudget;
import io.quorate.raftqueue.shard.ReplicaServices;
import io.quorate.raftqueue.shard.ReplicaStreams;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.shard.ShardSettings;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** One run of a node: its replica of the shard, its client, its links. */
final class SimProcess implements ReplicaServices, QueueDefinitions {

  private final Simulation sim;
  private final SimTime time;
  private final SimNode node;
  private final int run;
  private final SimLoop loop;
  private final BiFunction<Path, Executor, Pages> pages;
  private final VhostBytes vhostBytes;
  private final ShardReplica replica;
  private final SimMember member;
  private final Session session;
  private final ShardClient client;
  private final LeaderDirectory directory;
  private final Map<Integer, SimLink> outbound = new TreeMap<>();
  private final List<SimLink> inbound = new ArrayList<>();
  private final Set<Long> defined = new TreeSet<>();
  private final AtomicLong ids = new AtomicLong();
  private long lastQueueId;
  private int catalog;
  private int knownPolicies;
  private Object settingsVersion = new Object();

  /** Nothing renews the lease on the catalog in advance, so leaders often have to wait for it. */
  private long leaseEndUs;

  private @Nullable Long ledEpoch;
  private boolean forgetsCaps;
  private long inFlightBytes;
  private long transactions;
  private long lastSend;
  private long lastNotice;

  SimProcess(Simulation sim, SimNode node, RaftLog log) {
    this.sim = sim;
    this.time = sim.time();
    this.node = node;
    this.run = node.run();
    this.loop = new SimLoop(node, time);
    this.pages = sim.pages(node);
    this.vhostBytes = FeatureChecker.vhostBytes(sim);
    this.replica = new ShardReplica(SimRaft.SHARD, loop, this, sim.settings());
    this.member = new SimMember(sim.raft(), node, log, replica, loop, time);
    session = Session.newBuilder().setNode(node.id()).setIncarnation(run).build();
    this.client =
        new ShardClient(SimRaft.SHARD, session, ids, bytes -> inFlightBytes += bytes, null);
    if (!sim.isMutated(Mutation.CLIENT_WITHOUT_SLICES)) {
      client.limitSlices(sim.features().bounds().sliceSteps());
    }
    this.directory = new LeaderDirectory(this::notifyLater);
    directory.addListener((group, leader) -> leaderChanged(leader));
  }

  // ---- ReplicaServices

  @Override
  public QueueDefinitions definitions() {
    return this;
  }

  @Override
  public PageBudget pageBudget() {
    return sim.pageBudget();
  }

  @Override
  public Executor snapshotWriter() {
    return task -> node.later(time.between(10, 5_000), task);
  }

  @Override
  public Pages openPages(int shard, @Nullable Path snapshotFiles, Executor owner) {
    return pages.apply(snapshotFiles, owner);
  }

  @Override
  public ReplicaStreams openStreams(
      int shard, EventLoop owner, Supplier<ReplicaStreams.Applied> applied) {
    return sim.streams().open(this, applied);
  }

  @Override
  public void onFailed(Throwable failure) {
    if (failure instanceof Violation violation) { // of a client on this node
      throw violation;
    }
    if (!(failure instanceof Pages.NotForcedException)) {
      throw new AssertionError("the replica has failed", failure);
    }
    sim.diskFailed(id());
  }

  @Override
  public void onLeaderFailed(int shard, List<Long> queueIds, RuntimeException cause) {
    throw new AssertionError("the leader has failed", cause);
  }

  @Override
  public void onReplicaStopped(int shard, long index, List<Long> queueIds, RuntimeException cause) {
    onFailed(cause);
  }

  @Override
  public void onDefect(int shard, String finding) {
    throw new Violation("q" + finding.split(" ")[1], finding);
  }

  @Override
  public void onUndelivered(int messages) {}

  @Override
  public Bounds bounds() {
    Bounds drawn = sim.features().bounds();
    boolean isOversized = sim.isMutated(Mutation.OVERSIZED_PROPOSED);
    boolean isUnsliced = sim.isMutated(Mutation.LEADER_WITHOUT_SLICES);
    return isOversized || isUnsliced
        ? new Bounds(
            isOversized ? Integer.MAX_VALUE : drawn.operationBytes(),
            drawn.letterSpan(),
            drawn.burstSteps(),
            isUnsliced ? Bounds.DEFAULT.sliceSteps() : drawn.sliceSteps(),
            drawn.idleMs(),
            drawn.unacked())
        : drawn;
  }

  @Override
  public CompletableFuture<Void> catalogReplayed() {
    return departedNodes() == 0 ? CompletableFuture.completedFuture(null) : refreshCatalog();
  }

  @Override
  public int departedNodes() {
    return sim.isMutated(Mutation.RECOVERY_KEEPS_NUMBERS) ? 0 : sim.otherShard().departedNodes();
  }

  void start(int knownCatalogSize) {
    while (catalog < knownCatalogSize) {
      learn(sim.catalog().get(catalog++));
    }
    replica.join(member);
    checkPages();
    expireRequests(sim.requestTicks());
    member.start();
    sim.raft().put(member);
    for (int other = 1; other <= sim.size(); other++) {
      if (other != id()) {
        connectLater(other);
      }
    }
    learnMore();
  }

  /** Verifies some pages, as the maintenance task does. */
  private void checkPages() {
    later(
        time.between(50_000, 400_000),
        () -> {
          replica.scrub(time.between(1, 2_000));
          checkPages();
        });
  }

  /** Fails requests that have waited for a leader for too long. */
  private void expireRequests(int ticks) {
    later(
        20_000,
        () -> {
          client.tick(sim.waitsWithoutLimit() ? Integer.MAX_VALUE : ticks);
          expireRequests(ticks);
        });
  }

  int id() {
    return node.id();
  }

  int run() {
    return run;
  }

  boolean running() {
    return node.isRun(run);
  }

  boolean responsive() {
    return running() && !node.paused();
  }

  void later(long delayUs, Runnable task) {
    if (running()) {
      node.later(delayUs, task);
    }
  }

  ShardReplica replica() {
    return replica;
  }

  SimMember member() {
    return member;
  }

  long nextTransaction() {
    return ++transactions;
  }

  Session session() {
    return session;
  }

  ShardClient client() {
    return client;
  }

  long inFlightBytes() {
    return inFlightBytes;
  }

  /** The epoch of this replica's leadership, or null. */
  @Nullable Long ledEpoch() {
    return ledEpoch;
  }

  // ---- leadership

  @Override
  public void onLeading(int shard, long epoch) {
    ledEpoch = epoch;
    if (sim.isMutated(Mutation.CAPS_FORGOTTEN_AT_FAILOVER)
        && sim.oracle().leaders().deliveries() > 0) {
      setForgetsCaps(true);
      later(
          Simulation.SETTINGS.millis(ShardSettings.RECONNECT_GRACE) * 1_000L,
          () -> setForgetsCaps(false));
    }
    sim.oracle().leaders().leading(this, epoch, member.done());
    directory.setLeader(shard, id(), epoch);
    List.copyOf(inbound).forEach(link -> link.notice(epoch, true));
  }

  private void setForgetsCaps(boolean forgets) {
    forgetsCaps = forgets;
    settingsVersion = new Object();
  }

  @Override
  public void onNotLeading(int shard, long epoch) {
    ledEpoch = null;
    directory.removeLeader(shard, id(), epoch);
    List.copyOf(inbound).forEach(link -> link.notice(epoch, false));
  }

  void leaderNoticed(int other, long epoch, boolean leads) {
    if (leads) {
      directory.setLeader(SimRaft.SHARD, other, epoch);
    } else {
      directory.removeLeader(SimRaft.SHARD, other, epoch);
    }
  }

  private void leaderChanged(LeaderDirectory.@Nullable Leader leader) {
    if (leader == null) {
      client.leaderLost();
    } else {
      client.leaderFound(leader.node() == id() ? new LocalRoute() : new RemoteRoute(leader.node()));
    }
  }

  private void notifyLater(Runnable task) {
    lastNotice = Math.max(lastNotice + 1, time.now() + time.between(5, 200));
    later(lastNotice - time.now(), task);
  }

  @Override
  public Set<Integer> connectedFrontends() {
    Set<Integer> nodes = new TreeSet<>();
    nodes.add(id());
    inbound.forEach(link -> nodes.add(link.from().id()));
    return nodes;
  }

  private final class LocalRoute implements LeaderRoute, FrontendRoute {
    @Override
    public void schedule(Runnable sender) {
      loop.execute(sender);
    }

    @Override
    public void send(ToShard message) {
      replica.receiveOnLoop(prepare(message), this);
    }

    @Override
    public void send(FromShard message) {
      FromShard sent = sim.linkMutator().fromLeader(SimProcess.this, message);
      sim.oracle().leaders().sent(SimProcess.this, SimProcess.this, this, sent);
      client.receive(sent);
    }
  }

  private final class RemoteRoute implements LeaderRoute {
    private final int leader;

    RemoteRoute(int leader) {
      this.leader = leader;
    }

    @Override
    public void schedule(Runnable sender) {
      lastSend = Math.max(lastSend + 1, time.now() + time.between(5, 200));
      later(lastSend - time.now(), sender);
    }

    @Override
    public boolean hasRoom(Runnable resume) {
      SimLink link = outbound.get(leader);
      return link == null || link.hasRoom(() -> schedule(resume));
    }

    @Override
    public void send(ToShard message) {
      SimLink link = outbound.get(leader);
      if (link != null) {
        link.toShard(prepare(message));
      }
    }
  }

  /** Notes the requests for the checks, and applies the mutation. */
  private ToShard prepare(ToShard message) {
    sim.logMutator().sent(session, message);
    for (ConsumerState consumer : message.getAttach().getConsumersList()) {
      for (long position : consumer.getUnackedList()) {
        sim.log(
            "q" + consumer.getQueueId() + "#" + position,
            "%s hands it over with consumer %d",
            this,
            consumer.getId());
      }
      for (PendingRelease release : consumer.getReleasesList()) {
        sim.oracle().clients().handsOver(this, consumer.getQueueId(), release.getPositionsList());
      }
    }
    for (Request request : message.getWork().getRequestsList()) {
      if (request.hasConsume()) {
        sim.oracle()
            .leaders()
            .consumeSent(
                this,
                request.getConsume().getId(),
                request.getConsume().getQueueId(),
                request.getConsume().getAutoAck());
      } else if (request.hasGet()) {
        sim.oracle()
            .leaders()
            .getSent(this, request.getId(), request.getQueueId(), request.getGet().getAutoAck());
      }
    }
    return sim.linkMutator().toLeader(this, message);
  }

  // ---- messages of damaged pages

  @Override
  public CompletableFuture<Map<Long, Message>> fetchMessages(
      int shard, long queueId, List<Long> positions, int attempt) {
    CompletableFuture<Map<Long, Message>> answer = new CompletableFuture<>();
    int other = 1 + (id() + attempt % (sim.size() - 1)) % sim.size();
    sim.log("q" + queueId, "%s asks node %d for %s", this, other, positions);
    later(
        time.between(100, 3_000),
        () -> {
          SimProcess peer = sim.process(other);
          if (peer.responsive() && sim.network().connected(id(), other)) {
            peer.replica()
                .messages(queueId, positions)
                .thenAccept(found -> later(time.between(100, 3_000), () -> answer.complete(found)));
          }
        });
    later(
        100_000, () -> answer.completeExceptionally(new IllegalStateException("no reply in time")));
    return answer;
  }

  // ---- links

  private void connectLater(int other) {
    later(time.between(1_000, 60_000), () -> connect(other));
  }

  private void connect(int other) {
    SimProcess peer = sim.process(other);
    if (outbound.containsKey(other)) {
      return;
    }
    if (!peer.responsive() || !sim.network().connected(id(), other)) {
      connectLater(other);
      return;
    }
    outbound.put(other, new SimLink(sim, this, peer));
  }

  void outboundClosed(SimLink link) {
    int other = link.to().id();
    if (outbound.remove(other, link)) {
      directory.removeNode(other);
      connectLater(other);
    }
  }

  void inboundOpened(SimLink link) {
    inbound.add(link);
    Long epoch = ledEpoch;
    if (epoch != null) {
      link.notice(epoch, true);
    }
  }

  void inboundClosed(SimLink link) {
    if (inbound.remove(link)) {
      sim.oracle().presence().routeClosed(link);
      replica.routeClosed(link);
    }
  }

  List<SimLink> links() {
    return List.copyOf(outbound.values());
  }

  /** The process has ended: its links break. */
  void ended() {
    List.copyOf(outbound.values()).forEach(SimLink::breakDown);
    List.copyOf(inbound).forEach(SimLink::breakDown);
  }

  // ---- the catalog

  private void learnMore() {
    boolean slow = time.oneIn(30);
    later(
        slow ? time.between(50_000, 300_000) : time.between(1_000, 10_000),
        () -> {
          if (catalog < sim.catalog().size()) {
            long change = sim.catalog().get(catalog++);
            learn(change);
            if (change < 0) {
              replica.definitionDeleted(-change, null);
            }
            replica.catalogChanged();
          }
          learnMore();
        });
  }

  private void learn(long change) {
    if (change == Simulation.POLICY_CHANGE) {
      knownPolicies++;
      settingsVersion = new Object();
    } else if (change > 0) {
      defined.add(change);
      lastQueueId = change == Simulation.FIRST_QUEUES ? change + sim.unlistedQueues() : change;
    } else {
      defined.remove(-change);
    }
  }

  /** How many changes of policies its catalog has. */
  int knownPolicies() {
    return knownPolicies;
  }

  int catalogSize() {
    return catalog;
  }

  Set<Long> defined() {
    return defined;
  }

  @Override
  public @Nullable QueueDefinition find(long queueId) {
    if (sim.streams().ids().contains(queueId) && queueId <= lastQueueId) {
      QueueRef ref = new QueueRef(queueId, SimRaft.SHARD);
      return new QueueDefinition(
          ref, "/", "s" + queueId, true, false, false, null, sim.streams().arguments(queueId));
    }
    return defined.contains(queueId) || (sim.isFanOut(queueId) && queueId <= lastQueueId)
        ? new QueueDefinition(
            new QueueRef(queueId, SimRaft.SHARD),
            "/",
            "q" + queueId,
            true,
            false,
            sim.isAutoDelete(queueId),
            null,
            Map.of())
        : null;
  }

  @Override
  public QueueSettings settings(long queueId) {
    if (sim.streams().ids().contains(queueId)) {
      return sim.streams().settings(queueId);
    }
    if (forgetsCaps && TenantChecker.capsUnacked(sim.queueSettings(queueId))) {
      return TenantChecker.WITHOUT_CAPS;
    }
    return defined.contains(queueId)
        ? sim.leaderSettings(queueId, knownPolicies).atLevel(level())
        : QueueSettings.NONE;
  }

  @Override
  public @Nullable TrashLabel labelOfMessages(long queueId) {
    return exists(queueId)
        ? TrashLabel.newBuilder().setQueue(StoredQueue.newBuilder().setId(queueId)).build()
        : null;
  }

  @Override
  public int level() {
    return sim.features().level();
  }

  @Override
  public VhostBytes vhostBytes() {
    return vhostBytes;
  }

  @Override
  public Object settingsVersion() {
    return settingsVersion;
  }

  @Override
  public boolean isCurrent() {
    if (sim.isMutated(Mutation.OLD_CATALOG_TRUSTED)) {
      return true;
    }
    return catalog == sim.catalog().size() && time.now() < leaseEndUs;
  }

  @Override
  public void whenCurrent(Runnable task) {
    later(
        time.between(100, 2_000),
        () ->
            refreshCatalog()
                .thenRun(() -> leaseEndUs = time.now() + time.between(10_000, 1_000_000))
                .thenRun(task));
  }

  @Override
  public boolean canPoliciesActOnIdleQueues() {
    return sim.policies().isOn();
  }

  @Override
  public List<QueueDefinition> queuesNamed(
      int shard, NameRange range, @Nullable String afterName, int max) {
    return LongStream.rangeClosed(1, lastQueueId)
        .mapToObj(this::find)
        .filter(Objects::nonNull)
        .filter(range::contains)
        .filter(queue -> afterName == null || queue.name().compareTo(afterName) > 0)
        .sorted(Comparator.comparing(QueueDefinition::name))
        .limit(max)
        .toList();
  }

  @Override
  public List<QueueDefinition> queuesOf(int shard, long afterId, int max) {
    return sim.policies().isOn()
        ? defined.stream().filter(id -> id > afterId).limit(max).map(this::find).toList()
        : List.of();
  }

  @Override
  public CompletableFuture<Void> refreshCatalog() {
    CompletableFuture<Void> refreshed = new CompletableFuture<>();
    awaitCatalog(sim.catalog().size(), refreshed);
    return refreshed;
  }

  private void awaitCatalog(int size, CompletableFuture<Void> refreshed) {
    if (catalog >= size) {
      refreshed.complete(null);
    } else {
      later(1_000, () -> awaitCatalog(size, refreshed));
    }
  }

  /** Publishes it to queue {@link Simulation#DEAD_LETTERS}, under a name of its own. */
  @Override
  public void forward(DeadLetter letter, Consumer<Fate> done) {

    if (sim.isOrphan(SimMessages.name(letter.message()))) {
      Fate fate = sim.isMutated(Mutation.ORPHANS_NOT_PARKED) ? Fate.UNSETTLED : Fate.UNWANTED;
      later(time.between(10, 2_000), () -> done.accept(fate));
      return;
    }
    String name = Oracle.deadLetter(letter.queueId(), SimMessages.name(letter.message()));
    Producer producer =
        Producer.newBuilder()
            .setName(letter.producer())
            .setSequence(letter.number())
            .setFloor(letter.floor())
            .build();
    sim.otherShard().receive(name, producer);
    client.publish(
        Enqueue.newBuilder()
            .addQueueIds(Simulation.DEAD_LETTERS)
            .setMessage(SimMessages.named(name))
            .setProducer(producer),
        0,
        outcome -> {
          if (outcome != Outcome.UNKNOWN) {
            done.accept(outcome == Outcome.ACCEPTED ? Fate.TAKEN : Fate.REFUSED);
          }
        });
  }

  /** Each shard is this one: what it forwards returns over the links. */
  @Override
  public void send(int shard, Operation operation, Consumer<Boolean> done) {
    if (operation.hasEnqueue()) {
      String name = SimMessages.name(operation.getEnqueue().getMessage());
      sim.otherShard().receive(name, operation.getEnqueue().getForwarder());
      sim.otherShard().checkReceived(name, "");
    }
    client.send(
        operation,
        outcome -> {
          if (outcome != Outcome.UNKNOWN) {
            done.accept(outcome != Outcome.REJECTED);
          }
        });
  }

  /** Within {@link Simulation#CLOCK_ERROR_MS} of the real time. */
  @Override
  public long clusterTimeMs() {
    return sim.timeMs()
        + sim.clockAheadMs(id())
        + (id() * 7L) % (2 * Simulation.CLOCK_ERROR_MS)
        - Simulation.CLOCK_ERROR_MS;
  }

  @Override
  public void delete(long queueId, @Nullable String user) {
    sim.log("q" + queueId, "node %s deletes the definition of the closed queue %d", this, queueId);
    later(time.between(1_000, 20_000), () -> sim.deleteClosed(queueId));
  }

  @Override
  public long lastQueueId() {
    return lastQueueId;
  }

  @Override
  public String toString() {
    return node.id() + "/" + run;
  }
}
