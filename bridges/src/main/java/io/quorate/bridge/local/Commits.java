package io.quorate.bridge.local;

import io.quorate.bridge.Context;
import io.quorate.bridge.Destination;
import io.quorate.bridge.Parcel;
import io.quorate.frontend.core.routing.Intake;
import io.quorate.frontend.core.routing.Intake.Admitted;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.message.Commit;
import io.quorate.raftqueue.api.message.ConsumerHandle;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.api.message.Messages;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.message.PeekOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Stores batches of messages as a whole or not at all. If they come from a queue of this cluster,
 * the same commit acks them. One commit at a time keeps them in order, and the next batch gathers
 * meanwhile. For the loop.
 */
public final class Commits {

  private static final int MAX_MESSAGES = 2_000;
  private static final long MAX_BATCH_BYTES = 4 << 20;

  private final Context context;
  private final Intake intake;
  private final Destination.Listener listener;
  private final Runnable onCommitted;
  private final SentMemory memory;
  private final List<Parcel> parcels = new ArrayList<>();
  private final List<Admitted> messages = new ArrayList<>();
  private long bytes;
  private boolean isCommitting;

  /** A full queue refuses a batch as a whole, so batches shrink until they fit. */
  private int limit = MAX_MESSAGES;

  public Commits(
      Context context, Intake intake, Destination.Listener listener, Runnable onCommitted) {
    this.context = context;
    this.intake = intake;
    this.listener = listener;
    this.onCommitted = onCommitted;
    this.memory = new SentMemory(context, listener);
  }

  /** Whether one log entry can hold the message, with a copy for each shard. */
  static boolean fits(Admitted message) {
    return cost(message) < MessageSize.MAX_OPERATION_BYTES - (64 << 10);
  }

  private static long cost(Admitted message) {
    List<QueueRef> queues = message.queues();
    long shards =
        queues.size() == 1 ? 1 : queues.stream().mapToInt(QueueRef::shard).distinct().count();
    return shards * MessageSize.cost(message.message(), 1) + queues.size() * MessageSize.QUEUE_COST;
  }

  public boolean hasRoom() {
    return !isCommitting && parcels.size() < limit;
  }

  public boolean isIdle() {
    return parcels.isEmpty();
  }

  /** Returns false if the message has to wait for the next batch. */
  public boolean add(Parcel parcel, Admitted message) {
    long cost = cost(message);
    if (!parcels.isEmpty()
        && (bytes + cost > MAX_BATCH_BYTES || parcel.consumer() != parcels.get(0).consumer())) {
      return false;
    }
    if (!memory.reserve(cost)) {
      return false;
    }
    bytes += cost;
    parcels.add(parcel);
    messages.add(message);
    return true;
  }

  public void flush() {
    if (isCommitting || parcels.isEmpty()) {
      return;
    }
    isCommitting = true;
    List<Commit.Release> acks =
        hasAcks()
            ? List.of(
                new Commit.Release(
                    consumer().queue(),
                    consumer().id(),
                    parcels.stream().map(Parcel::tag).toList(),
                    Messages.Release.ACK))
            : List.of();
    intake
        .commit(messages, acks, List.of())
        .whenComplete((done, error) -> context.post(() -> onAnswer(error)));
  }

  /** A commit that is under way ends by itself. */
  public void close() {
    if (!isCommitting) {
      memory.release(bytes);
      take();
    }
  }

  private boolean hasAcks() {
    return parcels.get(0).consumer() != null;
  }

  private ConsumerHandle consumer() {
    return Objects.requireNonNull(parcels.get(0).consumer());
  }

  private void onAnswer(@Nullable Throwable error) {
    memory.release(bytes);
    if (error == null) {
      limit = Math.min(MAX_MESSAGES, Math.max(limit, 2 * parcels.size()));
      for (Parcel parcel : take()) {
        parcel.setAcked();
        listener.onTaken(parcel);
      }
      onCommitted.run();
    } else if (!RefusedException.is(error, RefusedException.Reason.PRECONDITION_FAILED)) {
      // If it has taken effect, the deliveries are gone, and a second commit is refused.
      listener.onLost(Context.reason(error));
    } else if (parcels.size() > 1) {
      limit = parcels.size() / 2;
      take().forEach(listener::onUnsent);
    } else if (!hasAcks()) {
      listener.onLater(take().get(0), Outcome.WHY_REJECTED);
    } else {
      explainRefusal(parcels.get(0).tag());
    }
  }

  /** A refusal does not say whether a queue is full or the delivery has ended. */
  private void explainRefusal(long position) {
    long consumer = consumer().id();
    context.then(
        context.broker().peek(consumer().queue(), new PeekOptions(position, false, 1, 0)),
        page -> {
          PeekedMessage found = page.messages().isEmpty() ? null : page.messages().get(0);
          if (found != null
              && found.getDelivery().getPosition() == position
              && found.getConsumer() == consumer) {
            listener.onLater(
                take().get(0), "the destination refuses messages; a queue may be full");
          } else {
            listener.onStale();
          }
        },
        reason -> listener.onStale());
  }

  private List<Parcel> take() {
    List<Parcel> taken = List.copyOf(parcels);
    parcels.clear();
    messages.clear();
    bytes = 0;
    isCommitting = false;
    return taken;
  }
}
