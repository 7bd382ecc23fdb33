package io.quorate.raftqueue.cluster.replica;

import io.quorate.log.v1.Operation;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.records.RecordSink;
import io.quorate.raftqueue.client.ShardClient;
import io.quorate.raftqueue.cluster.config.ClusterConfig;
import io.quorate.raftqueue.cluster.copy.ReplicaCopies;
import io.quorate.raftqueue.cluster.peer.ClusterClock;
import io.quorate.raftqueue.cluster.peer.Members;
import io.quorate.raftqueue.cluster.peer.NodeLinks;
import io.quorate.raftqueue.cluster.peer.NodeRpc;
import io.quorate.raftqueue.cluster.stream.ShardStreams;
import io.quorate.raftqueue.cluster.stream.StreamReplicas;
import io.quorate.raftqueue.limits.LimitSettings;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.QuarantineOrders.Order;
import io.quorate.raftqueue.queue.QuarantineVoidException;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.queue.storage.PagingSettings;
import io.quorate.raftqueue.queue.storage.disk.DiskPages;
import io.quorate.raftqueue.queue.storage.disk.SnapshotPages;
import io.quorate.raftqueue.raft.SnapshotPrelude;
import io.quorate.raftqueue.raft.StoredSnapshot;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.shard.EventLoop;
import io.quorate.raftqueue.shard.EventLoopThread;
import io.quorate.raftqueue.shard.KeyBudget;
import io.quorate.raftqueue.shard.PageBudget;
import io.quorate.raftqueue.shard.ReplicaServices;
import io.quorate.raftqueue.shard.ReplicaStats;
import io.quorate.raftqueue.shard.ReplicaStreams;
import io.quorate.raftqueue.shard.ShardReplica;
import io.quorate.raftqueue.stream.Surplus;
import io.quorate.raftqueue.system.DurableFiles;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.thread.Progress;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replicas of shards on this node, with their event loops, page files and I/O threads. One
 * thread creates and closes them; all else is thread-safe.
 */
public final class ShardReplicas implements ReplicaServices {

  private static final Logger LOG = LoggerFactory.getLogger(ShardReplicas.class);

  private static final String PAGES = "pages";
  private static final long PAGES_CLOSE_TIMEOUT_MS = 5_000;

  private final ClusterConfig config;
  private final Members members;
  private final QueueDefinitions definitions;
  private final StreamReplicas streams;
  private final ReplicaCopies copies;
  private final Supplier<CompletableFuture<Void>> readBarrier;
  private final ClusterClock clock;
  private final RecordSink records;
  private final CompletableFuture<Void> catalogReplayed;
  private final IntSupplier departedNodes;
  private final LongAdder undelivered = new LongAdder();
  private final DeadLetterForwarder deadLetters;
  private final Map<Integer, ShardClient> clients;
  private final NodeLinks links;
  private final NodeRpc rpc;
  private final Consumer<Throwable> onFailed;
  private final ShardDefects defects;
  private final QuarantineFiles orders;
  private final PageBudget pageBudget;
  private final KeyBudget keyBudget;
  private final Map<Integer, ShardReplica> replicas = new ConcurrentHashMap<>();
  private final List<EventLoopThread> loops = new CopyOnWriteArrayList<>();

  /** Number of page directories created so far. */
  private final AtomicInteger pageDirectories = new AtomicInteger();

  private final ExecutorService snapshotWriter =
      Executors.newSingleThreadExecutor(DaemonThreads.named("quorate-snapshots"));

  /** Reads and writes page files. */
  private final ExecutorService pageIo =
      Executors.newFixedThreadPool(1, DaemonThreads.named("quorate-pages"));

  /**
   * @param onFailed receives the failure of a replica: the node must stop
   */
  public ShardReplicas(
      ClusterConfig config,
      Members members,
      QueueDefinitions definitions,
      StreamReplicas streams,
      ReplicaCopies copies,
      Supplier<CompletableFuture<Void>> readBarrier,
      CompletableFuture<Void> catalogReplayed,
      IntSupplier departedNodes,
      ClusterClock clock,
      RecordSink records,
      DeadLetterForwarder deadLetters,
      Map<Integer, ShardClient> clients,
      NodeLinks links,
      NodeRpc rpc,
      Consumer<Throwable> onFailed) {
    this.config = config;
    this.members = members;
    this.definitions = definitions;
    this.streams = streams;
    this.copies = copies;
    this.readBarrier = readBarrier;
    this.clock = clock;
    this.records = records;
    this.catalogReplayed = catalogReplayed;
    this.departedNodes = departedNodes;
    this.deadLetters = deadLetters;
    this.clients = clients;
    this.links = links;
    this.rpc = rpc;
    this.onFailed = onFailed;
    this.defects = new ShardDefects(config.nodeId(), definitions::find, System::nanoTime);
    this.orders = new QuarantineFiles(config.dataDir());
    this.keyBudget =
        new KeyBudget(() -> LimitSettings.memoryAlarmBytes(config.settings()), definitions);
    this.pageBudget = new PageBudget(config.settings(), () -> Math.max(1, replicas.size()));
  }

  /** Deletes the page files of an earlier process; before any replica is created. */
  public static void deletePages(ClusterConfig config) throws IOException {
    DurableFiles.delete(config.dataDir().resolve(PAGES));
  }

  ShardReplica create(int shard, SettingValues settings) {
    EventLoopThread loop = new EventLoopThread("quorate-shard-" + shard, settings);
    loops.add(loop);
    ShardReplica replica = new ShardReplica(shard, loop, this, settings);
    orders.read(shard).forEach(replica::order);
    replicas.put(shard, replica);
    copies.add(replica);
    return replica;
  }

  /** Ends the event loop of a replica, and waits for the writes to its segments. */
  void halt(int shard) throws IOException {
    ShardReplica replica = replicas.get(shard);
    ShardStreams own = streams.shard(shard);
    if (replica != null && own != null) {
      copies.remove(shard);
      ((EventLoopThread) replica.loop()).close();
      own.files().flush();
    }
  }

  /** Stops a replica and deletes its pages and segments. */
  void remove(int shard) {
    ShardReplica replica = replicas.remove(shard);
    if (replica != null) {
      copies.remove(shard);
      loops.remove(replica.loop());
      ((EventLoopThread) replica.loop()).close();
      replica.close();
      streams.remove(shard);
      keyBudget.forget(shard);
      defects.onReplicaRemoved(shard);
      orders.removeAll(shard);
    }
  }

  /** Gives a replica the order to set a queue aside, also for its next start. Writes to disk. */
  public CompletableFuture<Void> order(ShardReplica replica, Order order) {
    orders.add(replica.shard(), order);
    return replica.order(order).thenRun(() -> defects.onOrdered(replica.shard()));
  }

  /** Whether a replica has stopped, and has an order for its next start. */
  public boolean awaitsRestart(int shard) {
    return defects.awaitsRestart(shard);
  }

  public @Nullable ShardReplica get(int shard) {
    return replicas.get(shard);
  }

  public void forEach(Consumer<ShardReplica> action) {
    replicas.values().forEach(action);
  }

  public Progress pageProgress() {
    return Progress.ofPool(pageIo);
  }

  public Problem.Source defects() {
    return defects;
  }

  // ---- ReplicaServices

  @Override
  public CompletableFuture<Void> refreshCatalog() {
    return readBarrier.get();
  }

  @Override
  public CompletableFuture<Void> catalogReplayed() {
    return catalogReplayed;
  }

  @Override
  public int departedNodes() {
    return departedNodes.getAsInt();
  }

  @Override
  public void onUndelivered(int messages) {
    undelivered.add(messages);
  }

  @Override
  public void onDefect(int shard, String finding) {
    LOG.error("shard {}: {}; this is a defect, and the leadership begins again", shard, finding);
  }

  @Override
  public void onLeaderFailed(int shard, List<Long> queueIds, RuntimeException cause) {
    defects.onLeaderFailed(shard, queueIds, cause);
  }

  @Override
  public void onReplicaStopped(int shard, long index, List<Long> queueIds, RuntimeException cause) {
    if (cause instanceof QuarantineVoidException isVoid) {
      try { // at once: a new order for the queue may follow the report
        orders.remove(shard, isVoid.quarantine().getQueueId());
      } catch (UncheckedIOException e) {
        onFailed.accept(e);
      }
    }
    if (QueueRef.isReplicated(shard)) {
      defects.onReplicaStopped(shard, index, queueIds, cause);
    } else {
      onFailed.accept(cause); // nobody else serves its queues, and a new process has none of them
    }
  }

  @Override
  public QueueDefinitions definitions() {
    return definitions;
  }

  @Override
  public void forward(DeadLetter letter, Consumer<DeadLetter.Fate> done) {
    deadLetters.forward(letter, done);
  }

  @Override
  public boolean isInRing(Message letter, long sourceId, long targetId) {
    return deadLetters.isInRing(letter, sourceId, targetId);
  }

  @Override
  public @Nullable Object header(Message message, String name) {
    return deadLetters.format().header(message, name);
  }

  @Override
  public void send(int shard, Operation operation, Consumer<Boolean> done) {
    boolean replicated = QueueRef.isReplicated(shard);
    ShardClient client = clients.get(shard);
    if (client == null || (!replicated && members.isRemoved(QueueRef.nodeOfLocalShard(shard)))) {
      done.accept(!replicated); // a local shard has ended with its node
      return;
    }
    client.send(
        operation,
        outcome -> {
          if (outcome != Outcome.UNKNOWN) { // the node stops
            done.accept(outcome != Outcome.REJECTED);
          }
        });
  }

  @Override
  public RecordSink records() {
    return records;
  }

  @Override
  public long clusterTimeMs() {
    return clock.millis();
  }

  @Override
  public Set<Integer> connectedFrontends() {
    Set<Integer> nodes = links.connectedFrontends();
    nodes.removeIf(members::isStandby); // they have no consumers to hand over
    return nodes;
  }

  @Override
  public PageBudget pageBudget() {
    return pageBudget;
  }

  @Override
  public KeyBudget keyBudget() {
    return keyBudget;
  }

  @Override
  public Executor snapshotWriter() {
    return snapshotWriter;
  }

  @Override
  public Pages openPages(int shard, @Nullable Path snapshotFiles, Executor owner) {
    Path directory =
        config
            .dataDir()
            .resolve(PAGES)
            .resolve(Integer.toString(shard))
            .resolve(Integer.toString(pageDirectories.incrementAndGet()));
    return new DiskPages(directory, snapshotFiles, pageIo, owner);
  }

  @Override
  public @Nullable SnapshotPrelude beginCopy(int shard, int follower, StoredSnapshot snapshot)
      throws IOException {
    return copies.begin(shard, follower, snapshot);
  }

  @Override
  public void findDamagedPages(
      int shard, Path snapshot, Path snapshotFiles, BiConsumer<String, Set<Long>> onDamage)
      throws IOException {
    Map<String, SnapshotPages> files = SnapshotPages.of(snapshot, () -> {});
    files.keySet().removeAll(copies.onInstalled(shard));
    for (Map.Entry<String, SnapshotPages> file : files.entrySet()) {
      Set<Long> damaged = file.getValue().findDamaged(snapshotFiles.resolve(file.getKey()));
      if (!damaged.isEmpty()) {
        onDamage.accept(file.getKey(), damaged);
      }
    }
  }

  @Override
  public ReplicaStreams openStreams(
      int shard, EventLoop loop, Supplier<ReplicaStreams.@Nullable Applied> applied) {
    return QueueRef.isReplicated(shard) ? streams.open(shard, loop, applied) : ReplicaStreams.NONE;
  }

  @Override
  public void split(
      int shard, long streamId, Surplus surplus, Consumer<Optional<Surplus.Split>> done) {
    ShardStreams own = streams.shard(shard);
    if (own != null) { // else the replica is removed, and its leadership has ended
      own.split(streamId, surplus, done);
    }
  }

  @Override
  public CompletableFuture<Map<Long, Message>> fetchMessages(
      int shard, long queueId, List<Long> positions, int attempt) {
    List<Integer> others =
        members.replicas(shard).stream().filter(node -> node != config.nodeId()).toList();
    return others.isEmpty()
        ? CompletableFuture.completedFuture(Map.of())
        : rpc.messages(others.get(attempt % others.size()), shard, queueId, positions);
  }

  @Override
  public void onLeading(int shard, long epoch) {
    links.announceLeading(shard, epoch);
  }

  @Override
  public void onNotLeading(int shard, long epoch) {
    links.announceNotLeading(shard, epoch);
  }

  @Override
  public void onFailed(Throwable cause) {
    onFailed.accept(cause);
  }

  // ---- figures and maintenance

  /** Sum of a figure of all replicas. */
  public long sum(ToLongFunction<ReplicaStats> figure) {
    return replicas.values().stream().map(ShardReplica::stats).mapToLong(figure).sum();
  }

  /** How long the oldest operation of a transaction has waited for another shard. */
  public double outboxAgeSeconds() {
    long now = System.nanoTime();
    return replicas.values().stream()
            .map(ShardReplica::stats)
            .filter(stats -> stats.outboxMessages() > 0)
            .mapToLong(stats -> now - stats.oldestOutboxNanos())
            .max()
            .orElse(0)
        / 1e9;
  }

  /** Bytes of memory that messages take. */
  public long residentBytes() {
    return sum(ReplicaStats::residentBytes);
  }

  /** Messages for consumers without acks that a leader or a client of this node has discarded. */
  public long undelivered() {
    return undelivered.sum() + clients.values().stream().mapToLong(ShardClient::undelivered).sum();
  }

  public long damagedPages() {
    return replicas.values().stream().mapToLong(ShardReplica::damagedPages).sum();
  }

  public long scrubbedBytes() {
    return replicas.values().stream().mapToLong(ShardReplica::scrubbedBytes).sum();
  }

  /** Verifies as many bytes of pages as {@code paging.scrub-rate} allows for a time. */
  public void scrub(long elapsedMs) {
    long bytes =
        config.settings().get(PagingSettings.SCRUB_RATE) * elapsedMs / 1_000 / replicas.size();
    if (bytes > 0) {
      forEach(replica -> replica.scrub(bytes));
    }
  }

  // ---- closing

  /** Stops the event loops and begins to delete the pages. */
  public void stop() {
    loops.forEach(EventLoopThread::close);
    forEach(ShardReplica::close);
  }

  /** Stops the I/O threads when the pages are deleted; after {@link #stop}. */
  public void close() {
    snapshotWriter.shutdownNow();
    pageIo.shutdown();
    if (DaemonThreads.isRunningAfter(pageIo, PAGES_CLOSE_TIMEOUT_MS)) {
      LOG.warn("page files are not deleted after {} ms", PAGES_CLOSE_TIMEOUT_MS);
    }
  }
}
