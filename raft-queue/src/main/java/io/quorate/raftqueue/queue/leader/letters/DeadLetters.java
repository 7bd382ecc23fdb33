package io.quorate.raftqueue.queue.leader.letters;

import io.quorate.log.v1.Drop;
import io.quorate.log.v1.LetterRoute;
import io.quorate.log.v1.Placement;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.turns.ScheduledQueue;
import io.quorate.raftqueue.queue.leader.turns.Turn;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** The dead letters of a queue, on their way to its dead-letter exchange or its history. */
public final class DeadLetters extends Forwarder {

  /** Bounds the dead letters in flight of all queues of a leader together. */
  public static final class Budget {
    private static final long MAX_BYTES = 8 << 20;

    private final Set<ScheduledQueue> waiting = new LinkedHashSet<>();
    private long bytes;
  }

  /** A history gets all messages, and has to keep up with the consumers. */
  private static final int HISTORY_WINDOWS = 6;

  /** After this time in flight, the target of a letter seems to have no leader. */
  private static final long STALLED_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private final Budget budget;
  private final LongPredicate withdrawn;

  // The route of the latest settings, so that not each dead letter builds one.
  private QueueSettings routeSource = QueueSettings.NONE;
  private @Nullable LetterRoute presentRoute;

  private long departed;

  public DeadLetters(ScheduledQueue queue, Budget budget, LongPredicate withdrawn) {
    super(queue);
    this.withdrawn = withdrawn;

    this.budget = budget;
  }

  /** For a message that the length limit of these settings refuses. */
  public Placement refusal(QueueSettings settings) {
    LetterRoute route = settings.deadLettersRefused() ? routeOf(settings) : null;
    Placement.Builder refusal =
        Placement.newBuilder().setRefused(true).setDeadLetter(route != null);
    return (route != null ? refusal.setRoute(route) : refusal).build();
  }

  /** Null if dropped messages become no dead letters. */
  @SuppressWarnings("ReferenceEquality") // the queue keeps its settings until they may have changed
  public @Nullable LetterRoute routeOf(QueueSettings settings) {
    if (settings != routeSource) {
      routeSource = settings;
      presentRoute = DeadLetter.routeOf(settings);
    }
    // The queue stores one route, and no policy may discard letters that were promised to stay.
    QueueState state = count() == 0 ? null : queue.state();
    LetterRoute stored = state == null ? null : state.letterRoute();
    return presentRoute != null
            && !presentRoute.getIsAtLeastOnce()
            && stored != null
            && stored.getIsAtLeastOnce()
        ? presentRoute.toBuilder().setIsAtLeastOnce(true).build()
        : presentRoute;
  }

  @Override
  int windows() {
    return queue.settings().historyStream() != null ? HISTORY_WINDOWS : 1;
  }

  @Override
  boolean maySend(boolean anyFailed) {
    if (budget.bytes >= Budget.MAX_BYTES) {
      budget.waiting.add(queue);
    }
    return budget.bytes < Budget.MAX_BYTES;
  }

  /** An old catalog would route a letter past a queue that is bound, or drop it. */
  public void forward(QueueMessages messages, Turn turn) {
    if (count() > 0 && turn.requireLease()) {
      // The present settings come first, so that an operator can correct a wrong exchange.
      LetterRoute present = routeOf(turn.settings());
      forward(
          messages,
          (letter, done) ->
              context.forward(
                  present == null || letter.reason() == Drop.Reason.ACKED
                      ? letter
                      : letter.withRoute(present),
                  done));
    }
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
  public void onLeaving(QueueMessages messages, long position) {
    super.onLeaving(messages, position);
    departed++;
  }

  /** How many letters have left the queue under this leader. */
  public long departed() {
    return departed;
  }

  @Override
  boolean isWithdrawn(long position) {
    return withdrawn.test(position);
  }

  /**
   * Whether an operator can take a letter, now or when its target has answered. An acked message
   * was processed.
   */
  public boolean isMovable(QueueState state, long position) {
    return state.letterReason(position) != Drop.Reason.ACKED
        && nanosInFlight(position) < STALLED_NANOS;
  }
}
