package io.quorate.bridge.local;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.bridge.Context;
import io.quorate.bridge.Destination;
import io.quorate.bridge.Parcel;
import io.quorate.bridge.To;
import io.quorate.bridge.net.BridgeUri;
import io.quorate.frontend.core.Intake;
import io.quorate.frontend.core.Intake.Admitted;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.CurrentCatalog;
import io.quorate.raftqueue.api.Outcome;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.RefusedException;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Publishes in this cluster. Messages of a local source are committed together with their acks. */
public final class LocalDestination implements Destination {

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
  private boolean isRefreshing;
  private @Nullable Parcel refreshedFor;
  private boolean isBlocked;

  /** A proof that came too late for any other message than the one that has waited for it. */
  private @Nullable Awaited awaited;

  private @Nullable String catalogFailure;

  public LocalDestination(Context context, To to) {
    this.context = context;
    this.broker = context.broker();
    this.to = to;
    this.end = new LocalEnd(broker, BridgeUri.anyOf(to.uris()), to.user());
    this.intake = context.intake(end.vhost, to.purpose());
  }

  @Override
  public void open(Listener events) {
    listener = events;
    commits = new Commits(context, intake, events, () -> {});
    context.then(
        completedFuture(true).thenCompose(go -> find()), found -> events.onOpen(), events::onLost);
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

    boolean wasBlocked = isBlocked;
    isBlocked = intake.isBlocked(routed.queues());
    if (isBlocked && !wasBlocked && !broker.isWritable()) {
      broker.onWritable(() -> context.post(listener()::onRoom));
    }
    return !isBlocked && send(parcel, routed);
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
    Message addressed =
        withRoute(
            message,
            Objects.requireNonNullElse(to.exchange(), message.getExchange()),
            Objects.requireNonNullElse(to.routingKey(), message.getRoutingKey()));
    return intake.route(sender, addressed, source, isRefreshed);
  }

  static Message withRoute(Message message, String exchange, String routingKey) {
    return message.toBuilder().setExchange(exchange).setRoutingKey(routingKey).build();
  }

  /** The messages before it go first. */
  private boolean refuse(Parcel parcel, RuntimeException error) {
    if (!commits().isIdle()) {
      return false;
    }
    if (error instanceof RefusedException refused
        && refused.reason() != RefusedException.Reason.PRECONDITION_FAILED) {
      listener().onLost(Context.reason(error));
    } else {
      listener().onInvalid(parcel, Context.reason(error));
    }
    return true;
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
    } else if (parcel.consumer() != null && Commits.fits(routed)) {
      return commits().add(parcel, routed);
    } else if (!commits().isIdle()) {
      return false;
    } else {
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
          listener().onTaken(parcel);
        }
      }
    }
  }

  @Override
  public void flush() {
    commits().flush();
  }

  /** A commit that is under way ends by itself. */
  @Override
  public void close() {
    isRefreshing = true;
  }
}
