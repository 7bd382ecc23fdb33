package io.quorate.raftqueue.catalog.replica;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Knows whether this node's copy of the catalog is current: whether it has every change that was
 * answered to any client.
 *
 * <p>The node asks the leader of the catalog for a lease. The leader names its last change, and
 * answers no later change until this node has applied it or the lease has ended (see {@link
 * PropagationTracker}). The node counts the lease from its question and the leader from its answer,
 * so the lease ends here first. The node renews its lease in the background until nobody has needed
 * it for some seconds; then the catalog's group can sleep. Thread-safe.
 */
public final class CatalogLease {
  /** How long the leader honours a lease. All nodes must agree on it, so it is no setting. */
  static final long TERM_MS = 1_000;

  /** Shorter than the term, for clocks that run at different rates. */
  private static final long HELD_NANOS = TimeUnit.MILLISECONDS.toNanos(TERM_MS * 95 / 100);

  /** The rest of the lease outlasts a usual election, so that publishers do not notice one. */
  private static final long RENEW_MS = 200;

  private static final long RETRY_MS = 50;
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The time of one node. */
  public interface Timer {
    /** As {@link System#nanoTime}. */
    long nanos();

    /** Drops the task if the node has stopped. */
    void schedule(Runnable task, long delayMs);

    /** The real time, with tasks on the threads of {@code executor}. */
    static Timer of(ScheduledExecutorService executor) {
      return new Timer() {
        @Override
        public long nanos() {
          return System.nanoTime();
        }

        @Override
        public void schedule(Runnable task, long delayMs) {
          try {
            executor.schedule(task, delayMs, TimeUnit.MILLISECONDS);
          } catch (RejectedExecutionException e) {
            // The node has stopped.
          }
        }
      };
    }
  }

  private record Grant(long askedNanos, long index) {}

  private final Timer timer;
  private final LongConsumer ask;

  private volatile long endNanos;
  private volatile boolean wasUsed;
  private volatile boolean isRenewing;

  // Guarded by this.
  private long askedNanos;
  private long usedNanos;
  private long appliedIndex = -1;

  /** While it is set the node asks no more: each lease of a lagging node would delay changes. */
  private @Nullable Grant unreached;

  /** With the time at which each began to wait. */
  private final Map<CompletableFuture<Void>, Long> waiting = new LinkedHashMap<>();

  /**
   * Starts without a lease.
   *
   * @param ask sends a question with its time. {@link #onGranted} may follow, even within the call
   */
  CatalogLease(Timer timer, LongConsumer ask) {
    this.timer = timer;
    this.ask = ask;

    this.endNanos = timer.nanos();
    this.askedNanos = endNanos - HELD_NANOS;
  }

  /**
   * Whether the catalog has every change that was answered before this call. Read it afterwards.
   */
  public boolean isHeld() {
    long now = timer.nanos();
    if (!wasUsed) {
      wasUsed = true; // Many threads call this, and mostly only read.
    }
    if (!isRenewing || endNanos - now < HELD_NANOS / 2) {
      askAfter(RETRY_MS); // The timer's threads may be busy.
    }
    return endNanos - now > 0;
  }

  /** As {@link #isHeld}, for a caller that may not need the lease: it causes no renewal. */
  public boolean isStillHeld() {
    return endNanos - timer.nanos() > 0;
  }

  /**
   * Completes when the catalog has every change that was answered before this call; never while the
   * catalog has no majority. A caller that gives up completes the future itself.
   */
  public CompletableFuture<Void> await() {
    CompletableFuture<Void> current = new CompletableFuture<>();
    synchronized (this) {
      waiting.put(current, timer.nanos());
    }
    current.whenComplete((done, failure) -> forget(current));
    if (isHeld()) {
      current.complete(null);
    }
    return current;
  }

  /** Runs a task after {@link #await}, on any thread. It must not block. */
  public void whenHeld(Runnable task) {
    await().thenRun(task);
  }

  private synchronized void forget(CompletableFuture<Void> ended) {
    waiting.remove(ended);
  }

  /**
   * Asks unless the last question is younger than {@code pauseMs}, and keeps the renewals going.
   */
  private void askAfter(long pauseMs) {
    long now;
    synchronized (this) {
      if (!isRenewing) {
        isRenewing = true;
        timer.schedule(this::renew, RETRY_MS);
      }
      now = timer.nanos();
      if (unreached != null || now - askedNanos < TimeUnit.MILLISECONDS.toNanos(pauseMs)) {
        return;
      }
      askedNanos = now;
    }
    ask.accept(now);
  }

  private void renew() {
    synchronized (this) {
      if (wasUsed || !waiting.isEmpty()) {
        wasUsed = false;
        usedNanos = timer.nanos();
      } else if (timer.nanos() - usedNanos > IDLE_NANOS) {
        isRenewing = false;
        return;
      }
    }
    timer.schedule(this::renew, endNanos - timer.nanos() < HELD_NANOS / 2 ? RETRY_MS : RENEW_MS);
    askAfter(RETRY_MS / 2);
  }

  /** The earlier leader will not answer the last question. */
  public void onNewLeader() {
    if (isRenewing) {
      timer.schedule(() -> askAfter(0), 0);
    }
  }

  /** The leader has answered the question of that time, when its last change had this index. */
  void onGranted(long questionNanos, long index) {
    synchronized (this) {
      if (index > appliedIndex) {
        if (unreached == null) {
          unreached = new Grant(questionNanos, index);
        }
        return;
      }
    }
    extend(questionNanos + HELD_NANOS);
  }

  /** The catalog has all entries up to {@code index}, and no later one. */
  void onApplied(long index) {
    Grant reached;
    synchronized (this) {
      appliedIndex = index;
      reached = unreached;
      if (reached == null || reached.index() > index) {
        return;
      }
      unreached = null;
    }
    extend(reached.askedNanos() + HELD_NANOS);
  }

  /** A lease that has already ended still serves those who began to wait before its end. */
  private void extend(long untilNanos) {
    List<CompletableFuture<Void>> served;
    synchronized (this) {
      if (untilNanos - endNanos > 0) {
        endNanos = untilNanos;
      }
      served =
          waiting.entrySet().stream()
              .takeWhile(one -> untilNanos - one.getValue() > 0)
              .map(Map.Entry::getKey)
              .toList();
    }
    served.forEach(one -> one.complete(null));
  }
}
