package io.quorate.raftqueue.queue.leader.limits;

import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.leader.context.Timer;
import io.quorate.raftqueue.queue.leader.turns.QueueContext;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Finds out that a queue was not used for some time ({@code x-expires}). */
public final class QueueLease {

  private final QueueContext queue;
  private final BooleanSupplier areConsumersKnown;
  private final Runnable onEnded;
  private long lastUsedNanos;
  private boolean hasRule;
  private boolean leaseScheduled;

  /** When it is checked next whether the queue is used; valid if that is scheduled. */
  private long leaseCheckNanos;

  private Timer timer = Timer.NONE;

  public QueueLease(QueueContext queue, BooleanSupplier areConsumersKnown, Runnable onEnded) {
    this.areConsumersKnown = areConsumersKnown;
    this.onEnded = onEnded;
    this.queue = queue;
    this.lastUsedNanos = queue.nanoTime();
  }

  /** The queue is in use: it was declared again, read, or has lost a consumer. */
  public void renew() {
    lastUsedNanos = queue.nanoTime();
    schedule();
  }

  /** The time before a policy has set {@code expires}, or before a hold ends, does not count. */
  public void follow(QueueSettings settings) {
    boolean hadRule = hasRule;
    hasRule = settings.expires() != QueueSettings.UNLIMITED && !settings.isHeld();
    if (hasRule && !hadRule) {
      lastUsedNanos = queue.nanoTime();
    }
  }

  /** Checks later whether the queue is used, if its settings ask for that. */
  public void schedule() {
    QueueSettings settings = queue.settings();
    follow(settings);
    if (!hasRule) {
      return;
    }
    long expires = settings.expires();
    long unusedMs = TimeUnit.NANOSECONDS.toMillis(queue.nanoTime() - lastUsedNanos);
    long delay = Math.max(1, Math.min(Timer.MAX_DELAY_MS, expires - unusedMs));
    long check = queue.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delay);
    if (!leaseScheduled || check - leaseCheckNanos < 0) { // it may expire sooner than before
      leaseScheduled = true;
      leaseCheckNanos = check;
      timer.cancel();
      timer = queue.schedule(this::checkLease, delay);
    }
  }

  /** For how long an unused queue would stay if it got these settings, which let it expire. */
  public long remainingMs(QueueSettings settings) {
    long unusedMs = hasRule ? TimeUnit.NANOSECONDS.toMillis(queue.nanoTime() - lastUsedNanos) : 0;
    return Math.max(0, settings.expires() - unusedMs);
  }

  private void checkLease() {
    leaseScheduled = false;
    if (hasEnded(queue.settings())) {
      onEnded.run();
    }
  }

  /** If the lease has not ended, it is checked again later. */
  public boolean hasEnded(QueueSettings settings) {
    follow(settings);
    if (!hasRule) {
      return false;
    }
    if (queue.consumers().anyActive() || !areConsumersKnown.getAsBoolean()) {
      lastUsedNanos = queue.nanoTime();
    }
    boolean hasEnded =
        TimeUnit.NANOSECONDS.toMillis(queue.nanoTime() - lastUsedNanos) >= settings.expires();
    if (!hasEnded) {
      schedule();
    }
    return hasEnded;
  }
}
