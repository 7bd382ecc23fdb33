package io.quorate.bridge.local;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.bridge.BridgeSpec;
import io.quorate.bridge.Context;
import io.quorate.bridge.Destination;
import io.quorate.bridge.Parcel;
import io.quorate.bridge.To;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.frontend.core.routing.Intake;
import io.quorate.frontend.core.routing.Intake.Admitted;
import io.quorate.frontend.core.routing.Purpose;
import io.quorate.frontend.message.BasicFormat;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.TenantSettings;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.api.stats.QueueDetails;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Publishes in this cluster. Messages of a local source are committed together with their acks.
 * Others are committed if a queue may refuse them: a refused publish would stay in the other
 * queues, could become a dead letter, and could be overtaken.
 */
public final class LocalDestination implements Destination {

  private static final long ASK_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

  private record Answer(Parcel parcel, Outcome outcome) {}

  private record Awaited(Parcel parcel, CurrentCatalog catalog) {}

  private final Context context;
  private final Broker broker;
  private final To to;

  private final LocalEnd end;
  private final Intake intake;

  /** From the threads of the broker; one task of the loop takes many. */
  private final Queue<Answer> answers = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean hasAnswers = new AtomicBoolean();

  private @Nullable Listener listener;
  private @Nullable Commits commits;
  private @Nullable SentMemory memory;
  private boolean needsCommits;
  private int unanswered;

  /** The queues that were last found to refuse nothing, under these settings. */
  private List<QueueRef> unlimited = List.of();

  private @Nullable Object settingsVersion;
  private boolean isFull = true;
  private boolean isAsking;
  private long askedNanos;
  private boolean isRefreshing;
  private @Nullable Parcel refreshedFor;
  private boolean isBlocked;

  /** A proof that came too late for any other message than the one that has waited for it. */
  private @Nullable Awaited awaited;

  private @Nullable String catalogFailure;

  public LocalDestination(Context context, BridgeSpec.Key bridge, To to) {
    this.context = context;
    this.broker = context.broker();
    this.to = to;
    this.end = new LocalEnd(broker, BridgeUri.anyOf(to.uris()), to.user());
    this.intake = context.intake(bridge, end.vhost, to.purpose());
  }

  @Override
  public void open(Listener events) {
    listener = events;
    commits = new Commits(context, intake, events, () -> {});
    memory = new SentMemory(context, events);
    context.then(
        completedFuture(true).thenCompose(go -> find()).thenCompose(found -> askIfFull()),
        answer -> {
          onAsked(answer);
          events.onOpen();
        },
        events::onLost);
  }

  @Override
  public boolean isFull() {
    if (isFull && !isAsking && System.nanoTime() - askedNanos > ASK_NANOS) {
      isAsking = true;
      context.then(askIfFull(), this::onAsked, listener()::onLost);
    }
    return isFull;
  }

  private void onAsked(boolean answer) {
    isFull = answer;
    isAsking = false;
    askedNanos = System.nanoTime();
  }

  private CompletableFuture<Boolean> askIfFull() {
    QueueDefinition queue = to.localQueue(broker.catalog());
    boolean hasAlarm = intake.isBlocked(queue == null ? List.of() : List.of(queue.ref()));
    QueueSettings limits = settings(queue);
    if (hasAlarm || queue == null || !limits.refusesWhenFull()) {
      return completedFuture(hasAlarm);
    }
    return broker
        .stats(queue.ref())
        .handle((stats, withoutLeader) -> stats != null && isAtLimit(stats, limits));
  }

  /** A waiting consumer takes a message that the queue has no room for. */
  private static boolean isAtLimit(QueueStats stats, QueueSettings limits) {
    QueueDetails details = stats.details();
    return (stats.ready() > 0 || stats.consumers() == 0)
        && (stats.ready() + stats.delayed() >= limits.maxLength()
            || (details != null && details.readyBytes() >= limits.maxBytes()));
  }

  private QueueSettings settings(@Nullable QueueDefinition queue) {
    return queue == null ? QueueSettings.NONE : broker.catalog().settings(queue);
  }

  private CompletableFuture<?> find() {
    String queue = to.queue();
    if (queue != null) {
      intake.requireRight(end.access(), queue);
      return end.queue(queue, to.queueArguments());
    }
    String exchange = to.exchange();
    if (exchange != null) {
      end.access().publish(exchange);
    }
    return exchange == null || exchange.isEmpty()
        ? completedFuture(end.access())
        : end.operations().inspectExchange(exchange);
  }

  private Listener listener() {
    return Objects.requireNonNull(listener);
  }

  private Commits commits() {
    return Objects.requireNonNull(commits);
  }

  @Override
  public String uri() {
    return end.uri.toString();
  }

  @Override
  public Protection protection() {
    return Protection.COMMITS;
  }

  @Override
  public @Nullable String blockedReason() {
    return isBlocked ? "publishers are blocked: " + broker.blockedReason() : catalogFailure;
  }

  @Override
  public boolean offer(Parcel parcel) {
    if (isRefreshing || !commits().hasRoom()) {
      return false;
    }
    CurrentCatalog current =
        awaited != null && awaited.parcel() == parcel
            ? awaited.catalog()
            : CurrentCatalog.ifKnown(broker);
    awaited = null;
    if (current == null) {
      awaitCatalog(parcel);
      return false;
    }
    catalogFailure = null;
    if (to.hasManyRoutes()
        && listener().holdBack(parcel, new Way(to.routeOf(parcel.message()), false))) {
      return true;
    }
    Admitted routed;
    try {
      routed = route(end.sender(current), parcel);
    } catch (RefusedException | ProtocolException | IllegalArgumentException e) {
      return refuse(parcel, e);
    }
    if (routed == null) {
      refreshFor(parcel);
      return false;
    }

    noteLimits(routed.queues());
    if (to.purpose() == Purpose.FORWARD && listener().holdBack(parcel, way(routed))) {
      return true;
    }
    boolean wasBlocked = isBlocked;
    isBlocked = intake.isBlocked(routed.queues());
    if (isBlocked && !wasBlocked && !broker.isWritable()) {
      broker.onWritable(() -> context.post(listener()::onRoom));
    }
    return !isBlocked && send(parcel, routed);
  }

  private void noteLimits(List<QueueRef> queues) {
    Catalog catalog = broker.catalog();
    if (!needsCommits
        && (catalog.settingsVersion() != settingsVersion || !queues.equals(unlimited))) {
      settingsVersion = catalog.settingsVersion();
      unlimited = queues;
      needsCommits =
          queues.stream().anyMatch(one -> settings(catalog.queue(one.id())).canRefuseForLength());
    }
  }

  /**
   * A message that is larger than a queue's limit of bytes, or whose tenant is full, must not hold
   * back those that fit.
   */
  private Way way(Admitted routed) {
    List<QueueRef> queues = routed.queues();
    long bytes = MessageSize.body(routed.message());
    boolean isOversized = false;
    List<Long> tenants = new ArrayList<>(0);
    for (int i = 0; needsCommits && i < queues.size(); i++) {
      QueueSettings limits = settings(broker.catalog().queue(queues.get(i).id()));
      isOversized |= bytes > limits.maxBytes();
      TenantSettings caps = limits.tenants();
      if (caps != null && limits.limitsTenantLength()) {
        tenants.add(PublishOptions.tenant(caps.nameOf(routed.message(), BasicFormat::header)));
      }
    }
    return to.queue() != null
        ? new Way(List.of(isOversized, tenants), false)
        : new Way(
            List.of(queues, isOversized, tenants), queues.size() > 1 && !Commits.fits(routed));
  }

  /** The bridge keeps its messages meanwhile. After a failure, the next offer waits again. */
  private void awaitCatalog(Parcel parcel) {
    isRefreshing = true;
    context.then(
        CurrentCatalog.await(broker),
        current -> {
          isRefreshing = false;
          awaited = new Awaited(parcel, current);
          listener().onRoom();
        },
        reason -> {
          isRefreshing = false;
          catalogFailure = reason;
        });
  }

  private @Nullable Admitted route(Intake.Sender sender, Parcel parcel) {
    parcel.setMessage(intake.watch().mark(parcel.message())); // all attempts share one story
    Message message = parcel.message();
    String queue = to.queue();
    boolean isRefreshed = parcel == refreshedFor;
    refreshedFor = null;
    QueueDefinition from =
        parcel.consumer() == null ? null : broker.catalog().queue(parcel.queueId());
    Intake.Source source = from == null ? null : new Intake.Source(from, parcel.bytes());
    if (queue != null) {
      return intake.toQueue(
          sender, to.keepsRoute() ? message : withRoute(message, "", queue), source, queue);
    }
    List<String> route = to.routeOf(message);
    return intake.route(
        sender, withRoute(message, route.get(0), route.get(1)), source, isRefreshed);
  }

  static Message withRoute(Message message, String exchange, String routingKey) {
    return message.toBuilder().setExchange(exchange).setRoutingKey(routingKey).build();
  }

  /** The messages before it go first. */
  private boolean refuse(Parcel parcel, RuntimeException error) {
    if (!commits().isIdle()) {
      return false;
    }
    if (isOfRoute(error)) {
      listener().onLater(parcel, Context.reason(error));
    } else if (error instanceof RefusedException refused
        && refused.reason() != RefusedException.Reason.PRECONDITION_FAILED) {
      listener().onLost(Context.reason(error));
    } else {
      listener().onInvalid(parcel, Context.reason(error));
    }
    return true;
  }

  private boolean isOfRoute(RuntimeException error) {
    return (to.hasManyExchanges() && RefusedException.is(error, RefusedException.Reason.NOT_FOUND))
        || (to.hasManyRoutes()
            && RefusedException.is(error, RefusedException.Reason.ACCESS_REFUSED));
  }

  /** This node may not know the exchange or a binding yet. */
  private void refreshFor(Parcel parcel) {
    isRefreshing = true;
    context.then(
        broker.refreshCatalog(),
        done -> {
          isRefreshing = false;
          refreshedFor = parcel;
          listener().onRoom();
        },
        listener()::onLost);
  }

  private boolean send(Parcel parcel, Admitted routed) {
    if (routed.queues().isEmpty()) {
      intake.send(routed, outcome -> answer(parcel, outcome));
    } else if ((parcel.consumer() != null || needsCommits) && Commits.fits(routed)) {
      return unanswered == 0 && commits().add(parcel, routed);
    } else if (!commits().isIdle() || !Objects.requireNonNull(memory).reserve(parcel.bytes())) {
      return false;
    } else {
      unanswered++;
      intake.send(routed, outcome -> post(parcel, outcome));
    }

    return true;
  }

  private void post(Parcel parcel, Outcome outcome) {
    answers.add(new Answer(parcel, outcome));
    if (!hasAnswers.getAndSet(true)) {
      context.post(
          () -> {
            hasAnswers.set(false);
            for (Answer next = answers.poll(); next != null; next = answers.poll()) {
              unanswered--;
              Objects.requireNonNull(memory).release(next.parcel.bytes());
              needsCommits |= next.outcome == Outcome.REJECTED;
              answer(next.parcel, next.outcome);
            }
          });
    }
  }

  private void answer(Parcel parcel, Outcome outcome) {
    switch (outcome) {
      case ACCEPTED -> listener().onTaken(parcel);
      case REJECTED -> listener().onLater(parcel, Outcome.WHY_REJECTED);
      case UNKNOWN -> listener().onLost("the node is stopping");
      case UNROUTED -> {
        if (to.isMandatory()) {
          listener().onLost("no queue takes the messages");
        } else {
          listener().onUnroutable(parcel, to.describeRoute(parcel.message()));
        }
      }
    }
  }

  @Override
  public boolean hasQueueFor(Message message) {
    List<String> route = to.routeOf(message);
    return intake.hasQueueFor(withRoute(message, route.get(0), route.get(1)));
  }

  @Override
  public void flush() {
    commits().flush();
  }

  @Override
  public void close() {
    isRefreshing = true;
    if (commits != null) {
      commits.close();
    }
  }
}
