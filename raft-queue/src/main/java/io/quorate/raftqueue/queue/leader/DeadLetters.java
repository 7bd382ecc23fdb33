package io.quorate.raftqueue.queue.leader;

import io.quorate.log.v1.Drop;
import io.quorate.log.v1.LetterRoute;
import io.quorate.log.v1.Placement;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.Release;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.DeadLetter.Fate;
import io.quorate.raftqueue.queue.Removal;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** The dead letters of a queue, on their way to its dead-letter exchange or its history. */
final class DeadLetters extends Forwarder {

  /** Bounds the dead letters in flight of all queues of a leader together. */
  static final class Budget {
    private static final long MAX_BYTES = 8 << 20;

    private final Set<ScheduledQueue> waiting = new LinkedHashSet<>();
    private long bytes;
  }

  private static final long STANDSTILL_MS = 1_000;

  /** A history gets all messages, and has to keep up with the consumers. */
  private static final int HISTORY_WINDOWS = 6;

  private final FifoLeader source;
  private final Budget budget;

  private boolean isDeletionWaiting;

  /** How many more letters extend that wait when they leave. */
  private long leftToAwait;

  /** When a letter has left last, or when the deletion was requested. */
  private long progressNanos;

  private boolean isTouchScheduled;

  DeadLetters(FifoLeader queue) {
    super(queue);
    this.source = queue;
    this.budget = queue.leaders.letterBudget;
  }

  /** The operation that drops messages, as dead letters if the queue has an exchange for them. */
  Drop.Builder drop(Removal removal, List<Long> positions) {
    Drop.Builder drop = removal.toDrop(queue.id()).addAllPositions(positions);
    LetterRoute route = DeadLetter.routeOf(source.settings());
    drop.setDeadLetter(route != null);
    return route != null && recordsRoutes() ? drop.setRoute(route) : drop;
  }

  /** For a message that a length limit refuses. */
  Placement refusal(QueueSettings settings) {
    LetterRoute route =
        settings.overflow() == QueueSettings.Overflow.REJECT_PUBLISH_DLX
            ? DeadLetter.routeOf(settings)
            : null;
    Placement.Builder refusal =
        Placement.newBuilder().setRefused(true).setDeadLetter(route != null);
    return (route != null && recordsRoutes() ? refusal.setRoute(route) : refusal).build();
  }

  private boolean recordsRoutes() {
    return context.definitions().level() >= Release.LEVEL_3;
  }

  @Override
  int windows() {
    return source.keepsHistory() ? HISTORY_WINDOWS : 1;
  }

  @Override
  boolean maySend(boolean anyFailed) {
    if (budget.bytes >= Budget.MAX_BYTES) {
      budget.waiting.add(queue);
    }
    return budget.bytes < Budget.MAX_BYTES;
  }

  @Override
  void send(DeadLetter letter, Consumer<Fate> done) {
    context.forward(letter, done);
  }

  @Override
  void onInFlight(long change) {
    budget.bytes += change;
    if (budget.bytes < Budget.MAX_BYTES && !budget.waiting.isEmpty()) {
      budget.waiting.forEach(ScheduledQueue::touch);
      budget.waiting.clear();
    }
  }

  @Override
  void onLeaving(QueueMessages messages, long position) {
    super.onLeaving(messages, position);
    if (isDeletionWaiting && leftToAwait-- > 0) {
      progressNanos = context.burstNanos();
    }
  }

  /**
   * Whether a requested deletion has to wait: until the letters from before the request have left,
   * or none has left for a second.
   */
  boolean delayDeletion() {
    long now = context.nanoTime();
    if (!isDeletionWaiting) {
      leftToAwait = count();
      progressNanos = now;
    }
    isDeletionWaiting =
        !isIdle() && now - progressNanos < TimeUnit.MILLISECONDS.toNanos(STANDSTILL_MS);
    if (isDeletionWaiting && !isTouchScheduled) {
      isTouchScheduled = true;
      context.schedule(
          () -> {
            isTouchScheduled = false;
            queue.touch();
          },
          STANDSTILL_MS);
    }
    return isDeletionWaiting;
  }
}
