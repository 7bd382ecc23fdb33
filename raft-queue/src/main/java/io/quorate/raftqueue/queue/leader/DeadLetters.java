package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.queue.DeadLetter;
import io.quorate.raftqueue.queue.DeadLetter.Fate;
import java.util.LinkedHashSet;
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

  private static final long MAX_DELETION_DELAY_MS = 1_000;

  /** A history gets all messages, and has to keep up with the consumers. */
  private static final int HISTORY_WINDOWS = 6;

  private final FifoLeader source;
  private final Budget budget;

  /** When the deletion of the queue was asked for; 0: not yet. */
  private long deletionDelayedNanos;

  DeadLetters(FifoLeader queue) {
    super(queue);
    this.source = queue;
    this.budget = queue.leaders.letterBudget;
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

  /**
   * Whether the deletion of the queue has to wait for dead letters that are about to leave it: for
   * a second at most.
   */
  boolean delayDeletion() {
    if (isIdle()) {
      deletionDelayedNanos = 0;
      return false;
    }
    if (deletionDelayedNanos == 0) {
      deletionDelayedNanos = context.nanoTime();
      context.schedule(queue::touch, MAX_DELETION_DELAY_MS);
    }
    return context.nanoTime() - deletionDelayedNanos
        < TimeUnit.MILLISECONDS.toNanos(MAX_DELETION_DELAY_MS);
  }
}
