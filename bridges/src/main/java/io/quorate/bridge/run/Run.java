package io.quorate.bridge.run;

import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.Destination;
import io.quorate.bridge.From;
import io.quorate.bridge.Hooks;
import io.quorate.bridge.Source;
import io.quorate.bridge.To;
import io.quorate.bridge.Transfer;
import io.quorate.bridge.Work;
import io.quorate.bridge.amqp091.RemoteDestination;
import io.quorate.bridge.amqp091.RemoteSource;
import io.quorate.bridge.amqp10.Amqp10Source;
import io.quorate.bridge.amqp10.Amqp10Target;
import io.quorate.bridge.amqp10.QueueAddress;
import io.quorate.bridge.local.LocalDestination;
import io.quorate.bridge.local.LocalSource;
import io.quorate.bridge.local.Mover;
import io.quorate.raftqueue.api.admin.Bridges.State;
import io.quorate.raftqueue.api.admin.Bridges.Status;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.system.PlainText;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One bridge on this node: drives its {@link Work}, and reports it. For the loop. */
final class Run {

  private static final Logger LOG = LoggerFactory.getLogger(Run.class);

  /** How long the request that sets a shovel waits for {@link #started}. */
  static final long START_MS = 5_000;

  /** The longest time that {@link #stop} takes. */
  static final long STOP_MS = Transfer.STOP_MS + 2_000;

  /** A start that takes longer may have outlasted that request, which began earlier. */
  private static final long LATE_MS = 2_000;

  private static final String PAUSE_WAITS =
      "the pause waits until the auto-delete source is empty or has another consumer, because the"
          + " other broker would delete it with its messages";

  final BridgeSpec spec;
  final Hooks hooks;
  final Outage outage = new Outage();
  private final Context context;
  private final Runnable restart;
  private final AtomicBoolean isWoken = new AtomicBoolean();
  final Carryover carryover;

  /** Completes when its source collects messages, or cannot do so. */
  final CompletableFuture<Void> started = new CompletableFuture<>();

  final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final Collector collector;
  private final SourceLease lease;

  /** Null while the bridge is paused. */
  private final @Nullable Work work;

  /** For the next opening of the source. */
  private BridgeSpec nextSpec;

  private boolean hasTurn;
  private boolean isStopping;
  private boolean isFinishing;
  private boolean isPauseDeferred;
  private boolean hasTimer;
  private boolean wasOpen;
  private State state;
  private String reason = "";
  private String logged = "";
  private String loggedNotice = "";
  private long noticeDueNanos = System.nanoTime();
  private long sinceMs = System.currentTimeMillis();

  Run(Context context, BridgeSpec spec, Carryover carryover, Runnable restart) {
    this.carryover = carryover;
    this.collector = new Collector(context, spec, carryover, this::wake);
    this.lease = new SourceLease(context, spec.source());
    this.context = context;
    this.spec = spec;
    this.nextSpec = spec;
    this.restart = restart;
    this.hooks = spec.hooks().create(context, spec);
    this.state = spec.options().isPaused() ? State.PAUSED : State.STARTING;
    this.work = spec.options().isPaused() ? null : newWork();
  }

  private Work newWork() {
    LongSupplier clockMs = () -> TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    From.Choice choice = spec.source().choice();
    return choice != null
        ? new Mover(context, spec, choice, clockMs, this::wake)
        : new Transfer(
            spec.options(),
            hooks,
            new Transfer.Ends(this::source, this::destination, addresses()),
            carryover.returns(),
            carryover.memory(),
            clockMs,
            this::wake);
  }

  private int addresses() {
    int ofDestination =
        spec.destination() instanceof To to
            ? to.uris().size()
            : spec.destination() instanceof Amqp10Target target ? target.uris().size() : 1;
    return spec.source().uris().size() + ofDestination - 1;
  }

  private Source source() {
    BridgeSpec next = nextSpec;
    nextSpec = spec;
    if (next.source().isAmqp10()) {
      return new Amqp10Source(
          context,
          next,
          carryover.place(),
          carryover.memory(),
          hooks.polling() == Hooks.Polling.IF_AUTO_DELETE ? this::pollNext : null);
    }
    return next.source().isLocal()
        ? new LocalSource(context, next, hooks, carryover.memory())
        : new RemoteSource(
            context,
            next,
            hooks,
            carryover.prefetch(),
            carryover.place(),
            carryover.memory(),
            carryover.standIn());
  }

  /** Only AMQP 0-9-1 can fetch without a consumer. */
  private void pollNext(QueueAddress queue) {
    From from =
        From.queue(List.of(queue.amqp091()), queue.name(), Map.of(), spec.source().consumerTag());
    nextSpec =
        new BridgeSpec(
            spec.key(), from, spec.destination(), spec.options(), spec.hooks(), spec.details());
  }

  private Destination destination() {
    if (spec.destination() instanceof To to) {
      return to.isLocal()
          ? new LocalDestination(context, spec.key(), to)
          : new RemoteDestination(context, to, spec.source().isLocal() ? hooks : Hooks.NONE);
    }
    return ((Destination.Spec) spec.destination()).create(context, spec, hooks);
  }

  /** Until then it only renews its source. */
  void start() {
    hasTurn = true;
    if (work != null) {
      work.ended().thenAccept(end -> context.post(() -> onEnded(end)));
      wake();
    }
  }

  private void onEnded(Work.End end) {
    if (end == Work.End.FINISHED || (isFinishing && !isStopping)) {
      finish();
    }
  }

  private void finish() {
    context.then(
        hooks.onFinished(),
        isDone -> {
          if (!isDone) {
            later(restart);
          }
        },
        failure -> later(this::finish));
  }

  private void later(Runnable task) {
    context
        .loop()
        .schedule(
            () -> {
              if (!isStopping) {
                task.run();
              }
            },
            1,
            TimeUnit.SECONDS);
  }

  void wake() {
    if (!isWoken.get() && !isWoken.getAndSet(true)) {
      context.post(
          () -> {
            isWoken.set(false);
            step();
          });
    }
  }

  void step() {
    lease.step(!isStopping && hooks.keepsSource() && (work == null || !work.isConsuming()));
    if (work == null || !(hasTurn || isStopping)) {
      return;
    }
    if (!isStopping && !work.ended().isDone()) {
      collector.step();
    }
    if (collector.hasTried() || isStopping) {
      work.step();
    }
    // A blocked bridge can keep messages, and giving them back would count as a delivery.
    if (!isFinishing && hooks.isFinished() && work.held() == 0 && work.state() == State.RUNNING) {
      isFinishing = true;
      work.stop();
    }
    if (isPauseDeferred && !work.holdsSource()) {
      isPauseDeferred = false;
      restart.run();
    }
    carryover.place().saveIfDue();
    long pauseMs = work.pauseLeftMs();
    if (pauseMs > 0 && !hasTimer) {
      hasTimer = true;
      context.loop().schedule(this::onTimer, pauseMs, TimeUnit.MILLISECONDS);
    }
    observe(work);
    logNotice(work.notice());
    outage.observe(state, work.forwarded(), TimeUnit.NANOSECONDS.toMillis(System.nanoTime()));
  }

  private void observe(Work of) {
    State now = of.state();
    boolean isOpen = now == State.RUNNING || now == State.BLOCKED;
    if (isOpen && !wasOpen) {
      collector.onSourceOpened();
    }
    wasOpen = isOpen;
    if (isPauseDeferred) {
      note(State.BLOCKED, of.reason().isEmpty() ? PAUSE_WAITS : PAUSE_WAITS + "; " + of.reason());
    } else if (now == State.RUNNING && !collector.problem().isEmpty()) {
      note(State.TERMINATED, collector.problem());
    } else {
      note(now, collector.hasTried() && now != State.STARTING ? of.reason() : collector.problem());
    }
    if (now == State.TERMINATED
        || now == State.BLOCKED
        || isStopping
        || (now == State.STARTING && of.idleMs() > LATE_MS)) {
      carryover.place().onLate();
    }
    if (collector.hasTried() && (now != State.STARTING || !carryover.place().mayBeStream())) {
      started.complete(null);
    }
  }

  private void logNotice(String notice) {
    if (!notice.isEmpty()
        && !notice.equals(loggedNotice)
        && System.nanoTime() - noticeDueNanos >= 0) {
      loggedNotice = notice;
      noticeDueNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(1);
      LOG.warn("{}", PlainText.printable(spec.key() + ": " + notice));
    }
  }

  private void onTimer() {
    hasTimer = false;
    step();
  }

  private void note(State now, String why) {
    if (now != state) {
      state = now;
      sinceMs = System.currentTimeMillis();
    }
    reason = why;
    if (now == State.TERMINATED && !why.equals(logged)) {
      logged = why; // once, however often it fails alike
      LOG.warn("{}", PlainText.printable(spec.key() + ": " + why));
    } else if (now == State.RUNNING && !logged.isEmpty() && hasJustForwarded()) {
      logged = "";
    }
  }

  private boolean hasJustForwarded() {
    return work != null && work.forwarded() > 0 && work.idleMs() < 1_000;
  }

  /**
   * Returns whether the bridge is to pause and cannot yet. It then restarts when it has left its
   * source, and so follows the plan.
   */
  boolean defersPause(boolean isPausePlanned) {
    if (work != null && !isStopping) {
      isPauseDeferred = isPausePlanned && work.holdsSource();
      work.setLeaving(isPauseDeferred);
    }
    return isPauseDeferred;
  }

  boolean isStopping() {
    return isStopping;
  }

  /** Completes on the loop. Does not wait for ever for a source that does not answer. */
  CompletableFuture<Void> stop() {
    if (!isStopping) {
      isStopping = true;
      isPauseDeferred = false;
      lease.step(false);
      CompletableFuture<Boolean> ended = CompletableFuture.completedFuture(true);
      if (work != null) {
        work.stop();
        ended =
            work.ended()
                .thenComposeAsync(end -> collector.idle(), context::post)
                .thenComposeAsync(idle -> carryover.place().save(), context::post)
                .thenApply(saved -> true);
      }
      context.then(
          ended.completeOnTimeout(false, STOP_MS, TimeUnit.MILLISECONDS),
          hasEnded -> onStopped(),
          failure -> onStopped());
    }
    return stopped;
  }

  private void onStopped() {
    if (work != null) {
      carryover.counts().forwarded += work.forwarded();
      carryover.counts().unroutable += work.unroutable();
    }
    try {
      hooks.close();
    } finally {
      stopped.complete(null);
    }
  }

  Status status(int node) {
    Map<String, String> details = new TreeMap<>(spec.details());
    details.putAll(hooks.details());
    BridgeSpec.Key key = spec.key();
    return work == null
        ? idle(spec, node, sinceMs, carryover.counts())
        : new Status(
            key.kind(),
            key.vhost(),
            key.name(),
            node,
            state,
            sinceMs,
            reason,
            carryover.counts().forwarded + work.forwarded(),
            carryover.counts().unroutable + work.unroutable(),
            work.noRoute(),
            sourceId(),
            work.held(),
            work.remaining(),
            work.idleMs(),
            work.isExactlyOnce(),
            details);
  }

  private long sourceId() {
    From from = spec.source();
    QueueDefinition queue =
        from.isLocal()
            ? context.broker().catalog().queue(from.uris().get(0).vhost(), from.queue())
            : null;
    return queue == null ? 0 : queue.ref().id();
  }

  /** Of a bridge that is paused, or that no node has started. */
  static Status idle(BridgeSpec spec, int node, long sinceMs, Carryover.Counts counts) {
    BridgeSpec.Key key = spec.key();
    State state = spec.options().isPaused() ? State.PAUSED : State.STARTING;
    return new Status(
        key.kind(),
        key.vhost(),
        key.name(),
        node,
        state,
        sinceMs,
        "",
        counts.forwarded,
        counts.unroutable,
        null,
        0,
        0,
        -1,
        0,
        false,
        spec.details());
  }
}
