package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.api.QueueSettings;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Deletes a queue that was not used for some time ({@code x-expires}). */
final class QueueLease {

  private final FifoLeader queue;
  private long lastUsedNanos;
  private boolean leaseScheduled;

  /** When it is checked next whether the queue is used; valid if that is scheduled. */
  private long leaseCheckNanos;

  /** Null until the lease has ended. */
  private QueueLeader.@Nullable Debt debt;

  QueueLease(FifoLeader queue) {
    this.queue = queue;
    this.lastUsedNanos = queue.context.nanoTime();
  }

  /** The queue is in use: it was declared again, read, or has lost a consumer. */
  void renew() {
    debt = null;
    lastUsedNanos = queue.context.nanoTime();
    schedule();
  }

  /** Checks later whether the queue is used, if its settings ask for that. */
  void schedule() {
    long expires = queue.settings().expires();
    if (expires == QueueSettings.UNLIMITED) {
      return;
    }
    long unusedMs = TimeUnit.NANOSECONDS.toMillis(queue.context.nanoTime() - lastUsedNanos);
    long delay =
        Math.max(
            debt == null ? 1 : QueueLeader.Debt.CHECK_MS,
            Math.min(QueueRules.MAX_DELAY_MS, expires - unusedMs));
    long check = queue.context.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delay);
    if (!leaseScheduled || check - leaseCheckNanos < 0) { // it may expire sooner than before
      leaseScheduled = true;
      leaseCheckNanos = check;
      queue.leaders.schedule(queue, () -> checkLease(check), delay);
    }
  }

  private void checkLease(long scheduled) {
    if (scheduled != leaseCheckNanos) {
      return; // an earlier check has replaced it
    }
    leaseScheduled = false;
    QueueLeader.Debt earlier = debt;
    debt = null;
    if (queue.isDeleted() || queue.settings().expires() == QueueSettings.UNLIMITED) {
      return;
    }
    if (queue.consumers().count() > 0 || !queue.leaders.consumersKnown(queue.id())) {
      lastUsedNanos = queue.context.nanoTime();
    }
    long unusedMs = TimeUnit.NANOSECONDS.toMillis(queue.context.nanoTime() - lastUsedNanos);
    if (unusedMs >= queue.settings().expires()) {
      debt = earlier == null ? queue.debt() : earlier;
      if (debt.isPaid()) {
        queue.deletion().closeUnused();
        return;
      }
    }
    schedule();
  }
}
