package io.quorate.raftqueue.simulation;

import io.quorate.log.v1.Batch;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.QueueSettings.Overflow;
import io.quorate.raftqueue.queue.ApplyListener;
import io.quorate.raftqueue.queue.ShardDump;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.storage.MemoryPages;
import io.quorate.raftqueue.queue.storage.NoPages;
import io.quorate.raftqueue.queue.storage.Pages;
import io.quorate.raftqueue.queue.storage.PagingSettings;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.shard.PageBudget;
import io.quorate.raftqueue.shard.ReplicaDigest;
import io.quorate.raftqueue.shard.ShardSettings;
import io.quorate.raftqueue.shard.ShardSnapshot;
import java.io.BufferedInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One run: a cluster, its clients and faults. All chance comes from the seed. */
final class Simulation implements AutoCloseable {

  /** The queue for dead letters. */
  static final long DEAD_LETTERS = 1;

  /** The queue for the results of transactions. */
  static final long RESULTS = 1;

  /** The queues at the start. Those of {@link FanOut} have the next ids. */
  static final long FIRST_QUEUES = 3;

  /** In the catalog, it stands for the next change of {@link SimPolicies}. */
  static final long POLICY_CHANGE = 0;

  /** By how much the clocks of leaders may be wrong. */
  static final long CLOCK_ERROR_MS = 10;

  /** Snapshots are forced to disk, which takes much of a run's time unless the disk is memory. */
  private static final Path TEMPORARY =
      Path.of(
          new File("/dev/shm").canWrite() && new File("/dev/shm").getUsableSpace() > 4L << 30
              ? "/dev/shm"
              : System.getProperty("java.io.tmpdir"));

  private static final long ANY = QueueSettings.UNLIMITED;

  static final QueueSettings MESSAGE_GROUPS = declared(Map.of("x-message-groups", true));

  private static final QueueSettings GROUPS_WITH_PAUSES =
      declared(
          Map.of(
              "x-message-groups",
              true,
              "x-delayed-retry-type",
              "all",
              "x-delayed-retry-min",
              40,
              "x-delayed-retry-multiplier",
              1.5,
              "x-delayed-retry-max",
              90));

  private static final List<QueueSettings> RULES =
      List.of(
          QueueSettings.NONE,
          rule(40, ANY, Overflow.DROP_HEAD, ANY, false),
          rule(ANY, 6, Overflow.DROP_HEAD, ANY, false),
          rule(ANY, 6, Overflow.REJECT_PUBLISH, ANY, false),
          rule(ANY, ANY, Overflow.DROP_HEAD, 2, false),
          rule(ANY, ANY, Overflow.DROP_HEAD, ANY, true),
          declared(
              Map.of(
                  "x-delayed-retry-type", "all",
                  "x-delayed-retry-min", 15,
                  "x-delayed-retry-max", 40,
                  "x-max-priority", 9)),
          MESSAGE_GROUPS,
          declared(Map.of("x-last-value", true)));

  static final SettingValues SETTINGS = settings(400, 2, 4, 32, 3_000, 3_000);

  /** Small limits: a short run reaches all of them. */
  static SettingValues settings(
      long batchBytes,
      int entriesInFlight,
      int watermarkMinStep,
      int watermarkMaxStep,
      long snapshotBytes,
      int ackDelayUs) {
    return SettingValues.DEFAULTS
        .with(ShardSettings.BATCH_BYTES, batchBytes)
        .with(ShardSettings.ENTRIES_IN_FLIGHT, entriesInFlight)
        .with(ShardSettings.WATERMARK_MIN_STEP, watermarkMinStep)
        .with(ShardSettings.WATERMARK_MAX_STEP, watermarkMaxStep)
        .with(ShardSettings.HANDOVER_TIMEOUT, Duration.ofMillis(100))
        .with(ShardSettings.RECONNECT_GRACE, Duration.ofMillis(200))
        .with(ShardSettings.HOLD_TIMEOUT, Duration.ofMillis(150))
        .with(ShardSettings.SNAPSHOT_BYTES, snapshotBytes)
        .with(ShardSettings.ACK_DELAY_US, ackDelayUs);
  }

  SettingValues settings() {
    // The checks keep each snapshot, so there are few if messages are large.
    return SETTINGS
        .with(ShardSettings.SNAPSHOT_BYTES, Math.max(3_000L, features.largestBytes() / 20))
        .with(ShardSettings.ACK_DELAY_US, features.ackDelayUs())
        .with(ShardSettings.BATCH_BYTES, features.batchBytes())
        .with(ShardSettings.ENTRIES_IN_FLIGHT, features.entriesInFlight());
  }

  /**
   * As with Ratis, an entry has room for the largest operation, or for a full batch and one more.
   */
  long maxEntryBytes() {
    return Math.max(features.bounds().operationBytes(), 2 * features.batchBytes()) + 4_096;
  }

  /**
   * @param tag the message or queue that it is about; empty for the cluster
   */
  private record Line(long at, String tag, String text) {}

  /** How many digests of replicas were compared. */
  private int digestsChecked;

  /** The state of a replica after an entry. */
  private record Sample(int node, long index, ShardDump state) {}

  private final long seed;
  private final Features features;
  private final SimTime time;
  private final SimNetwork network = new SimNetwork();
  private final List<SimNode> nodes = new ArrayList<>();
  private final List<RaftLog> disks = new ArrayList<>();
  private final List<SimProcess> processes = new ArrayList<>();
  private final List<Long> catalog = new ArrayList<>();
  private final Set<Long> deleted = new HashSet<>();
  private final Set<Long> exclusive = new HashSet<>();
  private final Set<Long> redeclared = new HashSet<>();
  private final List<Line> trace = new ArrayList<>();
  private final List<Sample> samples = new ArrayList<>();
  private final Set<Situation> situations = EnumSet.noneOf(Situation.class);
  private final boolean tracing;
  private final Mutation mutation;
  private final LogMutator logMutator;
  private final LinkMutator linkMutator;
  private final SimStreams streams;
  private final Oracle oracle;
  private final SimOperator operator;
  private final SimPolicies policies;
  private final SimRaft raft;
  private final OtherShard otherShard = new OtherShard(this);

  private final Path folder;
  private long numbers;
  private int files;
  private int damagedPages;
  private int diskFailures;
  private boolean faulty;
  private boolean calm;
  private boolean resting;
  private boolean orphansBound;
  private boolean draining;

  /**
   * @param tracing whether to keep a trace; slower
   */
  Simulation(long seed, Mutation mutation, boolean tracing) {
    this.seed = seed;
    this.features = Features.draw(seed);
    this.time = new SimTime(seed, features.batchDelayUs());
    this.faulty = features.faults();
    this.calm = !faulty;
    this.mutation = mutation;
    this.streams =
        new SimStreams(
            this, features.streams() && (mutation == Mutation.NONE || mutation.isOfStreams()));
    this.policies =
        new SimPolicies(
            this, features.policies() && (mutation == Mutation.NONE || mutation.isOfPolicies()));
    this.oracle = new Oracle(this);
    this.operator = new SimOperator(this);
    this.logMutator = new LogMutator(mutation, this);
    this.linkMutator = new LinkMutator(mutation);
    this.tracing = tracing;
    int size = time.oneIn(4) ? 5 : 3;
    this.raft = new SimRaft(this, time, network, size);
    try {
      this.folder = Files.createTempDirectory(TEMPORARY, "quorate-simulation");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    for (long queue = 1; queue <= FIRST_QUEUES; queue++) {
      catalog.add(queue);
    }
    for (int id = 1; id <= size; id++) {
      nodes.add(new SimNode(id, time));
      disks.add(new RaftLog());
    }
    for (int i = 0; i < size; i++) {
      processes.add(new SimProcess(this, nodes.get(i), disks.get(i)));
    }
    processes.forEach(process -> process.start(catalog.size()));
  }

  /**
   * Runs workload and faults, heals the cluster, and drains the queues.
   *
   * @throws Violation if a check fails
   */
  void run() {
    Workload workload = new Workload(this);
    Faults faults = new Faults(this);
    time.pass(500_000);
    workload.start();
    faults.start();
    streams.start();
    policies.start();
    if (seed % 5 < 2 && mutation == Mutation.NONE) {
      operator.start(); // not drawn, so that the other seeds stay as they are
    }
    FanOut fanOut = new FanOut(this);
    boolean fansOutEarly = time.oneIn(2);
    if (fansOutEarly) {
      time.after(time.between(0, 800_000), fanOut::start);
    }
    time.pass(time.between(1_000_000, 3_500_000));
    faulty = false;
    faults.heal();
    workload.stop();
    operator.stop();
    streams.stop();
    policies.stop();
    time.pass(4_000_000);
    resting = true;
    workload.checkAtRest();
    calm = true;
    if (!fansOutEarly) {
      fanOut.start();
    }
    draining = true;
    workload.drain();
    fanOut.drain();
    time.pass(3_000_000);
    for (int tries = 0; tries < 10 && !workload.drained(); tries++) {
      time.pass(3_000_000); // reading pages from a slow disk takes long
    }
    workload.checkDrained();
    oracle.features().checkAtRest();
    operator.checkMoved();
    streams.checkAtRest();
    checkReplicas();
  }

  // ---- disks

  PageBudget pageBudget() {
    return features.pageOutBytes() == 0
        ? PageBudget.unlimited()
        : new PageBudget(
            SettingValues.DEFAULTS.with(PagingSettings.PAGE_OUT_BYTES, features.pageOutBytes()),
            () -> 1);
  }

  /**
   * Pages in memory, with delays. For some time writes fail. One page in ten can be damaged when it
   * is read.
   */
  BiFunction<Path, Executor, Pages> pages(SimNode node) {
    if (features.pageOutBytes() == 0) {
      return (source, owner) -> new NoPages();
    }
    long[] last = {0};
    Executor io =
        task -> {
          last[0] =
              Math.max(last[0] + 1, time.now() + time.between(20, time.oneIn(50) ? 30_000 : 600));
          node.later(last[0] - time.now(), task);
        };
    return (source, owner) ->
        new MemoryPages(
            io,
            owner,
            source,
            () -> time.now() / 100_000 % 5 == seed % 5,
            this::damaged,
            this::unforced);
  }

  private boolean damaged() {
    boolean damaged = faulty && features.damagedPages() && time.oneIn(10);
    damagedPages += damaged ? 1 : 0;
    return damaged;
  }

  /** A page file cannot be forced to disk: the node has to end. */
  private boolean unforced() {
    boolean fails = faulty && features.failingDisks() && time.oneIn(15);
    diskFailures += fails ? 1 : 0;
    return fails;
  }

  /** A replica reports a failed disk: its node ends and is started again. */
  void diskFailed(int id) {
    int run = node(id).run();
    time.after(
        0,
        () -> {
          if (node(id).isRun(run) && node(id).alive()) {
            log("", "the disk of node %d has failed", id);
            crash(id);
          }
        });
    time.after(
        time.between(10_000, 100_000),
        () -> {
          if (!node(id).alive()) {
            restart(id);
          }
        });
  }

  int diskFailures() {
    return diskFailures;
  }

  /** Damaged pages that were read. */
  int damagedPages() {
    return damagedPages;
  }

  Features features() {
    return features;
  }

  SimStreams streams() {
    return streams;
  }

  OtherShard otherShard() {
    return otherShard;
  }

  SimProcess anyProcess() {
    return process(time.between(1, size() + 1));
  }

  /**
   * Whether consumers begin no more transactions. With tiny batches most of these outlast their
   * producer's epoch and are repeated, so that the backlog could take minutes.
   */
  boolean isResting() {
    return resting;
  }

  /** Whether there are no faults, and the cluster has recovered from the last one. */
  boolean isCalm() {
    return calm;
  }

  SimTime time() {
    return time;
  }

  SimNetwork network() {
    return network;
  }

  SimRaft raft() {
    return raft;
  }

  SimPolicies policies() {
    return policies;
  }

  SimOperator operator() {
    return operator;
  }

  Oracle oracle() {
    return oracle;
  }

  int size() {
    return raft.size();
  }

  SimProcess process(int node) {
    return processes.get(node - 1);
  }

  List<SimProcess> processes() {
    return List.copyOf(processes);
  }

  SimNode node(int id) {
    return nodes.get(id - 1);
  }

  boolean draining() {
    return draining;
  }

  void crash(int id) {
    log("", "node %d crashes", id);
    SimProcess process = process(id);
    nodes.get(id - 1).crash();
    disks.get(id - 1).crash();
    streams.disk(id).cutPower();
    oracle.clients().processEnded(process);
    process.ended();
  }

  void restart(int id) {
    SimNode node = nodes.get(id - 1);
    node.restart();
    log("", "node %d starts again as %d/%d", id, id, node.run());
    // sometimes the whole catalog has to come from another node
    int known =
        time.between(0, 3) == 0 ? 0 : Math.max(3, process(id).catalogSize() - time.between(0, 3));
    known = hasQuota() ? Math.max(3, known) : known;
    SimProcess fresh = new SimProcess(this, node, disks.get(id - 1));
    processes.set(id - 1, fresh);
    fresh.start(known);
  }

  // ---- the catalog: the id of a queue to declare it, its negative to delete it

  List<Long> catalog() {
    return catalog;
  }

  long declareQueue() {
    long id = catalog.stream().mapToLong(Long::longValue).max().orElse(0) + 1;
    id += id == FIRST_QUEUES + 1 ? unlistedQueues() : 0;
    catalog.add(id);
    return id;
  }

  /** The queues of {@link FanOut} and the streams, which are declared with the last first queue. */
  int unlistedQueues() {
    return features.fanOut() + streams.ids().size();
  }

  void deleteQueue(long id) {
    log("q" + id, "the definition of queue %d is deleted", id);
    deleted.add(id);
    catalog.add(-id);
  }

  boolean hasManyTakeovers() {
    return seed >= Features.FIRST_WITH_MANY_TAKEOVERS && !hasTenants();
  }

  boolean hasTenants() {
    return seed >= Features.FIRST_WITH_TENANTS;
  }

  /** Whether most consumers share a prefetch. It is not drawn, so other seeds stay as they are. */
  boolean hasSharedPrefetches() {
    return mutation == Mutation.NONE
        ? Set.of(1L, 5L, 6L, 9L).contains(seed % 11)
        : mutation.isOfSharedPrefetches();
  }

  boolean hasQuota() {
    return features.hasQuota();
  }

  boolean anyRules() {
    return features.firstRule() >= 0;
  }

  boolean mayHaveRules(long id) {
    return !isFanOut(id)
        && !(deadLetters() && id == DEAD_LETTERS)
        && !(transactions() && id == RESULTS);
  }

  /** The present settings. If queues have rules, each has another one. */
  QueueSettings queueSettings(long id) {
    return queueSettings(id, policies.changes());
  }

  QueueSettings queueSettings(long id, int knownPolicies) {
    if (!mayHaveRules(id)) {
      return QueueSettings.NONE;
    }
    QueueSettings rules =
        anyRules()
            ? RULES.get((int) ((id + features.firstRule()) % RULES.size()))
            : QueueSettings.NONE;
    // It is not drawn, so that the other seeds keep their runs.
    rules = rules.messageGroups() && seed % 5 == 3 ? GROUPS_WITH_PAUSES : rules;
    rules = features.keys() ? FeatureChecker.settings(id + seed / 6) : rules;
    rules = hasTenants() ? TenantChecker.settings(id + features.firstRule()) : rules;
    rules = policies.isOn() ? policies.settings(id, knownPolicies) : rules;
    return deadLetters() ? withDeadLetters(rules, features.history() ? "history" : null) : rules;
  }

  /** Whether queue {@link #DEAD_LETTERS} gets what the others drop. */
  boolean deadLetters() {
    return features.deadLetters();
  }

  /** Whether a message has no destination as a dead letter. */
  boolean isOrphan(String name) {
    return features.orphans() && !orphansBound && name.hashCode() % 3 == 0;
  }

  void bindOrphans() {
    log("", "all dead letters have a destination");
    orphansBound = true;
  }

  boolean isFanOut(long id) {
    return id > FIRST_QUEUES && id <= FIRST_QUEUES + features.fanOut();
  }

  List<Long> fanOutQueues() {
    return LongStream.rangeClosed(FIRST_QUEUES + 1, FIRST_QUEUES + features.fanOut())
        .boxed()
        .toList();
  }

  /** For a message of the producer that numbers the results of transactions. */
  long nextNumber() {
    return ++numbers;
  }

  /** Whether consumers ack in transactions. */
  boolean transactions() {
    return features.transactions();
  }

  /** The results of transactions are checked in the end. */
  boolean isDeletable(long id) {
    return !transactions() || id != RESULTS;
  }

  static QueueSettings withDeadLetters(QueueSettings rules, @Nullable String historyStream) {
    return new QueueSettings(
        rules.messageTtl(),
        rules.expires(),
        rules.maxLength(),
        rules.maxBytes(),
        rules.overflow() == Overflow.REJECT_PUBLISH
            ? Overflow.REJECT_PUBLISH_DLX
            : rules.overflow(),
        "dead",
        null,
        true,
        rules.deliveryLimit(),
        rules.retryCounts(),
        rules.retryPauses(),
        rules.singleActiveConsumer(),
        rules.consumerTimeout(),
        rules.maxConsumerTimeout(),
        rules.maxPriority(),
        rules.defaultPriority(),
        rules.messageGroups(),
        null,
        rules.lastValue(),
        rules.maxAgeMs(),
        historyStream,
        rules.deliveryIntervalNanos(),
        rules.deduplicationHeader(),
        rules.cacheSize(),
        rules.cacheTtl(),
        rules.maxUnacked(),
        rules.tenants(),
        rules.heldUpTo(),
        rules.isBelowLevel5());
  }

  static QueueSettings rule(
      long ttl, long length, Overflow overflow, long deliveries, boolean single) {
    return declared(
        Map.of(
            "x-message-ttl", ttl,
            "x-max-length", length,
            "x-overflow", overflow.name(),
            "x-delivery-limit", deliveries,
            "x-single-active-consumer", single));
  }

  static QueueSettings declared(Map<String, Object> arguments) {
    return QueueSettings.of(arguments, Map.of(), Map.of());
  }

  /** As {@link #queueSettings}, for a leader whose catalog has so many changes of policies. */
  QueueSettings leaderSettings(long id, int knownPolicies) {
    QueueSettings rules = queueSettings(id, knownPolicies);
    if (mutation == Mutation.ONE_DELIVERY_TOO_MANY && rules.deliveryLimit() == 0) {
      return declared(Map.of("x-delivery-limit", 1));
    }
    if ((mutation == Mutation.TENANT_RATE_IGNORED && rules.hasDeliveryRate())
        || (mutation == Mutation.TENANT_LENGTH_IGNORED && TenantChecker.capsLength(rules))) {
      return TenantChecker.WITHOUT_CAPS;
    }
    if (mutation == Mutation.RATE_TOO_HIGH && rules.deliveryIntervalNanos() > 0) {
      return declared(Map.of("x-max-delivery-rate", FeatureChecker.RATE * 11 / 10));
    }
    return (mutation == Mutation.GROUPS_IGNORED && rules.messageGroups())
            || (mutation == Mutation.RATE_IGNORED && rules.deliveryIntervalNanos() > 0)
            || (mutation == Mutation.KEYS_IGNORED && rules.deduplicationHeader() != null)
        ? QueueSettings.NONE
        : rules;
  }

  /** Milliseconds since 1970. */
  long timeMs() {
    return 1_000_000_000 + time.now() / 1_000;
  }

  boolean isAutoDelete(long id) {
    return id % 3 == 0 && !isFanOut(id);
  }

  /** A leader has decided the deletion of a queue. */
  void deleteClosed(long id) {
    if (!isDeleted(id)) {
      deleteQueue(id);
    }
  }

  /** A client redeclares a queue: it stays until it has had a consumer again. */
  void redeclare(long id) {
    redeclared.add(id);
  }

  boolean isRedeclared(long id) {
    return redeclared.contains(id);
  }

  void exclusiveRequested(long id) {
    exclusive.add(id);
  }

  /** Whether an exclusive consumer may have replaced another one. */
  boolean wasExclusive(long id) {
    return exclusive.contains(id);
  }

  boolean isDeleted(long id) {
    return deleted.contains(id);
  }

  List<Long> queues() {
    return catalog.stream().filter(id -> id > 0 && !deleted.contains(id)).toList();
  }

  /** How many ticks a request waits for a leader. */
  int requestTicks() {
    return features.requestTimeouts() ? time.between(1, 30) : Integer.MAX_VALUE;
  }

  /** Whether requests wait without a limit: each must get a reply now. */
  boolean waitsWithoutLimit() {
    return !faulty;
  }

  /** Whether Raft rejects a proposal. */
  boolean rejectsProposal() {
    return faulty && time.oneIn(250);
  }

  // ---- mutations

  boolean isMutated(Mutation one) {
    return mutation == one;
  }

  /** By how much the clock of a node is ahead. */
  long clockAheadMs(int node) {
    return mutation == Mutation.OWN_CLOCK && node == 2 ? 3_600_000 : 0;
  }

  boolean ignoresLease() {
    return mutation == Mutation.LEASE_IGNORED;
  }

  LogMutator logMutator() {
    return logMutator;
  }

  LinkMutator linkMutator() {
    return linkMutator;
  }

  // ---- replicas

  Path newFile() {
    return folder.resolve("snapshot-" + ++files);
  }

  /** A directory for the page files of the latest snapshot file. */
  Path newAttachments() {
    return folder.resolve("files-" + files);
  }

  void replicaSnapshot(int node, long index, Path file, Path attachments) {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
      ShardState state = ShardSnapshot.read(in, MemoryPages.direct(attachments), restoring -> {});
      samples.add(new Sample(node, index, ShardDump.of(state)));
    } catch (IOException e) {
      throw new AssertionError("a snapshot cannot be read", e);
    }
  }

  /** Compares the digests that replicas report for the state before an entry. */
  private void checkDigests(long next, ShardState expected) {
    for (SimProcess process : processes) {
      ReplicaDigest reported = process.replica().stats().digest();
      if (reported.index() == next) {
        digestsChecked++;
        check(
            reported.value() == expected.digest(),
            "",
            "node %d has another digest than the log before entry %d",
            process.id(),
            next);
      }
    }
  }

  int digestsChecked() {
    return digestsChecked;
  }

  private void checkReplicas() {
    time.pass(500_000); // the last ack may be followed by a delivery watermark

    for (SimProcess process : processes) {
      Path file = newFile();
      Path attachments = newAttachments();
      process
          .replica()
          .writeSnapshot(file, attachments)
          .thenAccept(index -> replicaSnapshot(process.id(), index, file, attachments));
    }
    int before = samples.size();
    time.pass(1_000_000);
    check(samples.size() >= before + size(), "", "a replica wrote no snapshot");
    List<Long> indexes =
        samples.subList(before, samples.size()).stream().map(Sample::index).toList();
    check(
        indexes.stream().distinct().count() == 1,
        "",
        "replicas at rest have applied different entries: %s",
        indexes);
    List<Sample> different = new ArrayList<>();
    ShardState expected = new ShardState();
    List<byte @Nullable []> entries = raft.committedEntries();
    for (int i = 0; i <= entries.size(); i++) {
      checkDigests(i, expected);
      byte[] bytes = i == 0 ? null : entries.get(i - 1);
      if (bytes != null) {
        apply(expected, bytes);
      }
      for (Sample sample : samples) {
        if (sample.index() == i && !sample.state().equals(ShardDump.of(expected))) {
          different.add(sample);
        }
      }
    }
    oracle.balance().check(); // first, since it tells more about a difference
    for (Sample sample : different) {
      check(
          false, "", "node %d differs from the log after entry %d", sample.node(), sample.index());
    }
  }

  private static void apply(ShardState state, byte[] bytes) {
    try {
      state.apply(Batch.parseFrom(bytes), ApplyListener.NONE);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  // ---- the trace

  void note(Situation situation) {
    situations.add(situation);
  }

  /** The rare situations that this run has reached. */
  Set<Situation> situations() {
    return situations;
  }

  void log(String tag, String text, @Nullable Object... values) {
    if (tracing) {
      trace.add(new Line(time.now(), tag, text.formatted(values)));
    }
  }

  /** Runs a callback of a future, which would swallow a violation. */
  void runCallback(Runnable callback) {
    try {
      callback.run();
    } catch (Violation e) {
      time.after(
          0,
          () -> {
            throw e;
          });
    }
  }

  void check(boolean valid, String tag, String text, @Nullable Object... values) {
    if (!valid) {
      throw new Violation(tag, text.formatted(values));
    }
  }

  /** The trace of one message or queue, with the events of the cluster. */
  String trace(String tag) {
    String queue = tag.contains("#") ? tag.substring(0, tag.indexOf('#')) : tag;
    boolean isWhole = Boolean.getBoolean("quorate.simulation.all");
    return trace(other -> isWhole || other.isEmpty() || other.equals(tag) || other.equals(queue));
  }

  String trace(Predicate<String> isShown) {
    StringBuilder text = new StringBuilder("seed " + seed + ": " + features + "\n");
    for (Line line : trace) {
      if (isShown.test(line.tag())) {
        text.append("%9.3f ms  %s%n".formatted(line.at() / 1000.0, line.text()));
      }
    }
    return text.toString();
  }

  @Override
  public void close() {
    try (Stream<Path> paths = Files.walk(folder)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
