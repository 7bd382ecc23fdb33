package io.quorate.bridge.run;

import io.micrometer.core.instrument.MeterRegistry;
import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.quorate.bridge.BridgeSettings;
import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.BridgeSpec.Key;
import io.quorate.bridge.Context;
import io.quorate.bridge.HeldMemory;
import io.quorate.bridge.Hooks;
import io.quorate.bridge.Note;
import io.quorate.bridge.Transfer;
import io.quorate.bridge.amqp10.StandIn;
import io.quorate.bridge.net.Network;
import io.quorate.bridge.remote.Connections;
import io.quorate.bridge.shovel.Shovels;
import io.quorate.bridge.transit.Transits;
import io.quorate.frontend.core.connection.FrontendContext;
import io.quorate.raftqueue.api.admin.Bridges.Status;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.api.catalog.ParameterDefinition;
import io.quorate.raftqueue.api.memory.MemoryPool;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.raftqueue.system.PlainText;
import io.quorate.raftqueue.thread.DaemonThreads;
import io.quorate.raftqueue.thread.LoopProgress;
import io.quorate.raftqueue.thread.Progress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops the bridges of this node, so that they follow the {@link Plan} and the leaders.
 * It has one thread, which does all its work; other threads only post to it.
 */
final class Runner implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Runner.class);

  private static final int CATALOG = -1;
  private static final long TICK_MS = 200;
  private static final int MAX_NAMED_FAILURES = 5;

  /** By then the shard of a failed node has another leader. */
  private static final long SUCCESSOR_MS = 10_000;

  private static final long MAX_WINDOW_BYTES = 8 << 20;
  private static final long MIN_WINDOW_BYTES = 16 << 10;

  private final Plan plan;
  private final BridgeService bridges;
  private final ClusterStatus cluster;
  private final EventLoopGroup thread =
      new MultiThreadIoEventLoopGroup(
          1, DaemonThreads.named("quorate-bridges"), NioIoHandler.newFactory());
  private final Context context;
  private final BridgeMetrics metrics;
  private final long memory;
  private final MemoryPool largeMessages;
  private final LoopProgress progress;
  private final AtomicBoolean isStale = new AtomicBoolean(true);
  private final Map<Key, Run> runs = new HashMap<>();

  /** The deleted shovels whose notes this node is working off. */
  private final Set<Key> sweeping = new HashSet<>();

  private Map<Key, BridgeSpec> specs = Map.of();
  private volatile Set<Integer> ledGroups = Set.of();
  private volatile int running;
  private volatile List<Problem> problems = List.of();
  private boolean isClosed;

  Runner(
      Plan plan,
      FrontendContext frontend,
      ClusterStatus cluster,
      BridgeService bridges,
      MeterRegistry registry) {
    this.plan = plan;
    this.bridges = bridges;
    this.cluster = cluster;
    this.memory =
        Math.min(
            frontend.settings().get(BridgeSettings.MEMORY),
            frontend.broker().memory().output().limitBytes());
    this.largeMessages = new MemoryPool(memory);
    this.metrics = new BridgeMetrics(registry);
    EventLoop loop = thread.next();
    this.progress = new LoopProgress(loop);
    SettingValues settings = frontend.settings();
    Network network =
        new Network(() -> settings.get(BridgeSettings.ALLOW), settings.get(BridgeSettings.FILES));
    Connections connections =
        new Connections(
            loop,
            network,
            frontend.broker().clusterName(),
            settings.get(BridgeSettings.MAX_CONNECTIONS));
    this.context =
        new Context(
            frontend,
            loop,
            network,
            connections,
            bridges,
            group -> ledGroups.contains(group),
            this::windowBytes,
            this::replanSoon);
  }

  Context context() {
    return context;
  }

  void start() {
    context.loop().scheduleWithFixedDelay(this::tick, 0, TICK_MS, TimeUnit.MILLISECONDS);
  }

  /** A bridge can exceed its window by a message that is as large. */
  private long windowBytes() {
    return Math.max(
        MIN_WINDOW_BYTES, Math.min(MAX_WINDOW_BYTES, memory / 2 / Math.max(1, running)));
  }

  /** Any thread. Clients can change the catalog thousands of times a second. */
  void onCatalogChanged() {
    isStale.set(true);
    context.connections().onCatalogChanged();
  }

  private void replanSoon() {
    if (!isStale.getAndSet(true)) {
      context.post(this::reconcile);
    }
  }

  private void tick() {
    guard(this::reconcile);
    if (!isClosed) {
      plan.planners.forEach(planner -> guard(() -> planner.tick(context)));
    }
    List.copyOf(runs.values()).forEach(run -> guard(run::step));
    problems =
        runs.values().stream()
            .filter(run -> run.outage.hasFailed())
            .map(run -> run.spec.key())
            .filter(key -> !key.kind().equals(Transits.KIND))
            .limit(MAX_NAMED_FAILURES)
            .map(this::failure)
            .toList();
    progress.step();
  }

  /** Without the reason, which can name hosts and messages: problems are shown without a login. */
  private Problem failure(Key key) {
    String text =
        "%s on node %d has failed: 'quorate bridge list' says why".formatted(key, cluster.nodeId());
    return Problem.notice(
        Problem.Kind.BRIDGE_FAILED, cluster.nodeId(), null, PlainText.printable(text));
  }

  /** An exception would end the ticks of all bridges. */
  private static void guard(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      LOG.error("a bridge has a defect", e);
    }
  }

  private void reconcile() {
    Set<Integer> led =
        cluster.groups().stream()
            .filter(group -> Integer.valueOf(cluster.nodeId()).equals(group.leader()))
            .map(ClusterStatus.Group::id)
            .collect(Collectors.toCollection(HashSet::new));
    led.add(context.broker().localShard());
    boolean isChanged = isStale.getAndSet(false) || !led.equals(ledGroups);
    ledGroups = led;
    if (!isChanged || isClosed) {
      return;
    }
    Map<Key, BridgeSpec> before = specs;
    specs = plan.specs(context.broker());
    for (BridgeSpec old : before.values()) {
      if (!runs.containsKey(old.key()) && !specs.containsKey(old.key())) {
        context.loop().schedule(() -> cleanUpAfter(old), SUCCESSOR_MS, TimeUnit.MILLISECONDS);
      }
    }
    for (Run run : List.copyOf(runs.values())) {
      BridgeSpec next = specs.get(run.spec.key());
      boolean isOwn = isOwn(run.spec);
      boolean isDeferred = run.defersPause(isOwn && next != null && next.options().isPaused());
      if (!isDeferred && (!isOwn || !run.spec.equals(next))) {
        stop(run);
      }
    }
    List<Run> arriving = new ArrayList<>();
    specs.keySet().forEach(key -> guard(() -> addIfOwn(key, null).ifPresent(arriving::add)));
    startArriving(arriving);
    if (led.contains(CATALOG)) {
      findNotesOfDeleted();
    }
  }

  private void findNotesOfDeleted() {
    for (ParameterDefinition parameter : context.broker().catalog().parameters()) {
      Key key = Note.keyOf(parameter);
      if (key != null && Cleanup.isDeleted(context.broker(), key) && sweeping.add(key)) {
        context.loop().schedule(() -> sweep(key), SUCCESSOR_MS, TimeUnit.MILLISECONDS);
      }
    }
  }

  /** No node may remember the shovel: all may have restarted. */
  private void sweep(Key key) {
    Optional<BridgeSpec> spec =
        Cleanup.isDeleted(context.broker(), key)
            ? Shovels.fromNote(context.broker(), key)
            : Optional.empty();
    CompletableFuture<?> swept =
        spec.isPresent()
            ? new Cleanup(context, spec.get(), Hooks.NONE, this::planned).start()
            : Cleanup.deleteNotes(context.broker(), key);
    swept.whenCompleteAsync(
        (done, failure) -> {
          sweeping.remove(key);
          isStale.set(true);
        },
        context::post);
  }

  /** The node that ran a removed bridge may have failed before it cleaned up. */
  private void cleanUpAfter(BridgeSpec removed) {
    if (!isClosed && isOwn(removed)) {
      Hooks hooks = removed.hooks().create(context, removed);
      hooks.close();
      new Cleanup(context, removed, hooks, this::planned).start();
    }
  }

  private boolean isOwn(BridgeSpec spec) {
    return ledGroups.contains(Plan.shard(spec, context.broker().catalog()));
  }

  /** Returns the new run, which the caller starts. */
  private Optional<Run> addIfOwn(Key key, @Nullable Run before) {
    BridgeSpec spec = specs.get(key);
    Run run = null;
    if (spec != null && !isClosed && !runs.containsKey(key) && isOwn(spec)) {
      Carryover carryover =
          before != null
                  && before.spec.source().equals(spec.source())
                  && before.spec.destination().equals(spec.destination())
              ? before.carryover
              : Carryover.of(
                  context,
                  spec,
                  new HeldMemory(largeMessages, () -> context.post(() -> wake(key))),
                  standInFor(spec, before));
      run = new Run(context, spec, carryover, () -> restartHere(key));
      runs.put(key, run);
      running = runs.size();
    }
    if (before != null && (run == null || run.carryover != before.carryover)) {
      before.carryover.memory().close();
    }
    return Optional.ofNullable(run);
  }

  /** It also outlasts a change of the destination: two of them would count each other and leave. */
  private StandIn standInFor(BridgeSpec spec, @Nullable Run before) {
    return before != null && before.spec.source().isSameQueue(spec.source())
        ? before.carryover.standIn()
        : new StandIn(context, spec.key(), () -> isSourcePlanned(spec));
  }

  private boolean isSourcePlanned(BridgeSpec spec) {
    BridgeSpec planned = specs.get(spec.key());
    return !isClosed && planned != null && planned.source().isSameQueue(spec.source());
  }

  /** A predecessor first forwards or gives back its messages, so that they stay in order. */
  private void startArriving(List<Run> arriving) {
    arriving.stream().filter(run -> !run.hooks.awaitsPredecessor()).forEach(Run::start);
    List<Run> waiting = arriving.stream().filter(run -> run.hooks.awaitsPredecessor()).toList();
    if (!waiting.isEmpty()) {
      bridges
          .awaitStopElsewhere(waiting.stream().map(run -> run.spec.key()).toList())
          .whenCompleteAsync((done, failure) -> waiting.forEach(Run::start), context::post);
    }
  }

  private void wake(Key key) {
    Run run = runs.get(key);
    if (run != null) {
      run.wake();
    }
  }

  /** Its successor starts afterwards, so that messages stay in order. */
  private void stop(Run run) {
    if (run.isStopping()) {
      return;
    }
    Key key = run.spec.key();
    run.stop()
        .thenRun(
            () -> {
              // It can plan anew, which must not start the successor without the carryover.
              guard(() -> new Cleanup(context, run.spec, run.hooks, this::planned).start());
              runs.remove(key);
              running = runs.size();
              addIfOwn(key, run).ifPresent(Run::start);
            });
  }

  private Map<Key, BridgeSpec> planned() {
    if (isStale.get()) {
      reconcile();
    }
    return specs;
  }

  private boolean restartHere(Key key) {
    Run run = runs.get(key);
    if (run != null) {
      stop(run);
    }
    return specs.containsKey(key);
  }

  // ---- for any thread

  List<Problem> problems() {
    return problems;
  }

  Progress progress() {
    return progress;
  }

  private <T> CompletableFuture<T> ask(Supplier<T> question) {
    return CompletableFuture.supplyAsync(
        () -> {
          reconcile();
          return question.get();
        },
        context::post);
  }

  /** Completes when a shovel that runs here collects messages, or cannot do so. */
  CompletableFuture<Void> awaitStart(Key key) {
    return ask(() -> startOf(runs.get(key))).thenCompose(started -> started);
  }

  private CompletableFuture<Void> startOf(@Nullable Run run) {
    if (run == null || isClosed || run.spec.options().isPaused()) {
      return CompletableFuture.completedFuture(null);
    }
    return run.isStopping()
        ? run.stop().thenCompose(stopped -> awaitStart(run.spec.key()))
        : run.started;
  }

  /** Completes when the present runs of these bridges have stopped. */
  CompletableFuture<Void> awaitStop(List<Key> keys) {
    return ask(() ->
            keys.stream()
                .map(runs::get)
                .filter(Objects::nonNull)
                .map(run -> run.stopped)
                .toArray(CompletableFuture<?>[]::new))
        .thenCompose(CompletableFuture::allOf);
  }

  /** Completes with whether the plan has the bridge. */
  CompletableFuture<Boolean> restart(Key key) {
    return ask(() -> restartHere(key));
  }

  /**
   * @param withOthers adds the planned bridges that do not run here, with the node 0
   */
  CompletableFuture<List<Status>> status(boolean withOthers) {
    return ask(
        () -> {
          List<Status> all = new ArrayList<>();
          for (BridgeSpec spec : specs.values()) {
            Run run = runs.get(spec.key());
            if (run != null && !run.isStopping()) {
              all.add(run.status(cluster.nodeId()));
            } else if (withOthers) {
              all.add(Run.idle(spec, 0, System.currentTimeMillis(), new Carryover.Counts()));
            }
          }
          return all;
        });
  }

  /** Waits for the loop, and keeps the earlier figures if it is busy. */
  void refreshMetrics() {
    status(false)
        .orTimeout(1, TimeUnit.SECONDS)
        .thenAccept(metrics::show)
        .exceptionally(timeout -> null)
        .join();
  }

  /** Waits until the bridges have forwarded what they have, or have given up. */
  @Override
  public void close() {
    ask(() -> {
          isClosed = true;
          return runs.values().stream().map(Run::stop).toArray(CompletableFuture<?>[]::new);
        })
        .thenCompose(CompletableFuture::allOf)
        .orTimeout(2 * Transfer.STOP_MS, TimeUnit.MILLISECONDS)
        .exceptionally(timeout -> null)
        .join();
    plan.planners.forEach(planner -> guard(planner::close));
    context.connections().close();
    context.network().close();
    thread.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
  }
}
