package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.queue.Outbox;
import io.quorate.raftqueue.queue.QueueListener;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.FailedDecisions.Attempt;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The queues of a leader, and when they deliver: only after the handover of consumers, while the
 * leadership is not being transferred, and while the lease is valid.
 */
final class QueueLeaders {

  /** Pause after which an invalid lease is checked again. */
  private static final int LEASE_RETRY_MS = 10;

  /** The steps of a burst that a queue counts: one that is not in the caches takes that long. */
  private static final int QUEUE_STEPS = 4;

  private final LeaderContext context;
  private final Map<Long, QueueLeader> queues = new HashMap<>();
  private final Map<Long, OutboxLeader> outboxes = new HashMap<>();
  final Peeks peeks;
  final DeadLetters.Budget letterBudget = new DeadLetters.Budget();

  /** Queues that may have something to deliver. */
  private final ArrayDeque<ScheduledQueue> touched = new ArrayDeque<>();

  /** Those of {@link #touched} that do not wait for a later burst; see {@link #onLoaded}. */
  private final Set<ScheduledQueue> loaded = new LinkedHashSet<>();

  /** Queues with consumers of an earlier leadership that the log may not record. */
  private final Set<QueueLeader> unrecorded = new HashSet<>();

  /** Queues whose settings may have changed, so that they expire when they are unused. */
  private Iterator<QueueDefinition> mayExpire = Collections.emptyIterator();

  /** Whether all consumers of earlier leaders were handed over, or are gone. */
  private boolean consumersKnown;

  private boolean catalogRefreshed;
  private boolean delivering;
  private boolean suspended;
  private boolean retryScheduled;

  /** Of this burst: each message is a step, and each queue {@link #QUEUE_STEPS}. */
  private long stepsLeft;

  private boolean isNextBurstScheduled;

  QueueLeaders(LeaderContext context) {
    this.context = context;
    this.peeks = new Peeks(context);
    for (QueueState queue : context.state().queues()) {
      if (Outbox.isOutbox(queue.id())) {
        outbox(queue.id());
      } else {
        get(queue.id());
      }
    }
  }

  /** The leader of a queue, which may have no state yet. */
  QueueLeader get(long id) {
    return get(id, false);
  }

  /**
   * Only here is the class of a leader chosen.
   *
   * @param isKnownAsStream for a queue that neither the state nor this node's catalog has yet
   */
  QueueLeader get(long id, boolean isKnownAsStream) {
    QueueLeader queue = queues.get(id);
    if (queue == null) {
      QueueState state = context.state().queue(id);
      boolean isStream =
          state == null
              ? isKnownAsStream || context.definitions().isStream(id)
              : state.stream() != null;
      queue = isStream ? new StreamLeader(id, context, this) : new FifoLeader(id, context, this);
      queues.put(id, queue);
    }
    return queue;
  }

  /** As {@link #get}. */
  OutboxLeader outbox(long id) {
    return outboxes.computeIfAbsent(id, key -> new OutboxLeader(id, context, this));
  }

  /** A queue has no leader from the deletion of its definition on, while its entries still come. */
  QueueListener listener(long id) {
    QueueListener leader = Outbox.isOutbox(id) ? outboxes.get(id) : queues.get(id);
    return leader == null ? QueueListener.NONE : leader;
  }

  /** Runs a task when another shard has all that an outbox has for it now. */
  void whenForwarded(long outboxId, Runnable task) {
    OutboxLeader outbox = outboxes.get(outboxId);
    QueueState state = context.state().queue(outboxId);
    if (outbox == null || state == null) {
      task.run();
    } else {
      outbox.operations.whenForwarded(state.lastLetter(), task);
    }
  }

  @Nullable QueueLeader find(long id) {
    return queues.get(id);
  }

  Collection<QueueLeader> all() {
    return queues.values();
  }

  /** Messages in the outboxes. */
  long outboxMessages() {
    long messages = 0;
    for (OutboxLeader outbox : outboxes.values()) {
      messages += outbox.operations.count();
    }
    return messages;
  }

  /** Since when the oldest message in an outbox has waited at this leader; now if all are empty. */
  long oldestOutboxNanos() {
    long now = context.nanoTime();
    long longest = 0;
    for (OutboxLeader outbox : outboxes.values()) {
      longest = Math.max(longest, now - outbox.operations.oldestNanos());
    }
    return now - longest;
  }

  void remove(QueueLeader queue) {
    queues.remove(queue.id());
    unrecorded.remove(queue);
  }

  /** The catalog has all changes from before this leadership. */
  void catalogRefreshed() {
    catalogRefreshed = true;
    touchAll();
  }

  /** Matching all queues with the policies takes long, so the next bursts share that. */
  void settingsChanged() {
    mayExpire = context.definitions().queuesOf(context.shard()).iterator();
    touchAll();
  }

  boolean isCatalogRefreshed() {
    return catalogRefreshed;
  }

  /**
   * Whether the settings of a queue are known, or that it is deleted. The catalog of a node that
   * has just started can be old: without its settings, a queue would lose its dead letters.
   */
  boolean knows(long queueId) {
    return catalogRefreshed || context.definitions().exists(queueId);
  }

  void consumerAttached(QueueLeader queue) {
    unrecorded.add(queue);
  }

  void recordAttachedConsumers() {
    if (!unrecorded.isEmpty()) {
      unrecorded.removeIf(queue -> queue.deletion().recordAttachedConsumers());
    }
  }

  // ---- timers

  /** Sets a timer of a queue. One that keeps throwing exceptions is put off. */
  void schedule(ScheduledQueue queue, Runnable task, long delayMs) {
    context.schedule(
        () -> {
          if (!runUnlessRefused(queue.id(), task)) {
            schedule(queue, task, TimeUnit.NANOSECONDS.toMillis(FailedDecisions.REFUSAL_NANOS));
          }
        },
        delayMs);
  }

  /** Closes an auto-delete queue that lost its last consumer, unless that keeps throwing. */
  void closeIfAbandoned(QueueLeader queue) {
    runUnlessRefused(queue.id(), queue.deletion()::closeIfAbandoned);
  }

  private boolean runUnlessRefused(long queueId, Runnable task) {
    return context.failedDecisions().runUnlessRefused(Attempt.ofTimer(queueId), task, context);
  }

  // ---- deliveries

  /** A queue may have something to deliver at the end of the burst. */
  void touch(ScheduledQueue queue) {
    if (!queue.touched) {
      queue.touched = true;
      touched.add(queue);
    }
  }

  /**
   * The next message of a queue was read from its page. The queue delivers in this burst, however
   * long that is: at its end the message may be paged out again, and the queue would never get on.
   */
  void onLoaded(ScheduledQueue queue) {
    touch(queue);
    loaded.add(queue);
  }

  /** A link has room again. */
  void touchWaiting() {
    for (QueueLeader queue : queues.values()) {
      if (queue.anyCanReceive()) {
        queue.touch();
      }
    }
  }

  boolean isDelivering() {
    return delivering;
  }

  void beginDelivery() {
    delivering = true;
    touchAll();
  }

  boolean consumersKnown() {
    return consumersKnown;
  }

  void endHandover() {
    consumersKnown = true;
    touchAll();
  }

  void touchAll() {
    outboxes.values().forEach(this::touch);
    queues.values().forEach(QueueLeader::touch);
  }

  /** Pauses deliveries during a transfer of the leadership. */
  void suspendDelivery(boolean suspend) {
    suspended = suspend;
  }

  void beginBurst() {
    stepsLeft = context.bounds().burstSteps();
    if (mayExpire.hasNext()) {
      scheduleSomeLeases();
    }
  }

  private void scheduleSomeLeases() {
    for (long left = stepsLeft; left > 0 && mayExpire.hasNext(); left -= QUEUE_STEPS) {
      long id = mayExpire.next().ref().id();
      if (context.definitions().settings(id).expires() != QueueSettings.UNLIMITED) {
        get(id).scheduleLease();
      }
    }
    if (mayExpire.hasNext()) {
      scheduleNextBurst();
    } else {
      mayExpire = Collections.emptyIterator(); // frees the list
    }
  }

  /** Lets the touched queues deliver, in turns. What exceeds this burst follows in the next. */
  void deliver() {
    if (touched.isEmpty() || !mayDeliver()) {
      return;
    }
    ScheduledQueue queue;
    while (stepsLeft > 0 && (queue = touched.poll()) != null) {
      queue.touched = false;
      if (!loaded.isEmpty()) {
        loaded.remove(queue);
      }
      stepsLeft -= (long) QUEUE_STEPS + deliver(queue, context.bounds().burstSteps());
    }
    if (!loaded.isEmpty()) {
      List<ScheduledQueue> late = List.copyOf(loaded);
      loaded.clear();
      late.forEach(one -> deliver(one, context.bounds().burstSteps()));
    }
    if (!touched.isEmpty()) {
      scheduleNextBurst();
    }
  }

  /**
   * As {@link #deliver()}, and one queue delivers all that it can, since a request is about to see
   * it. The request cannot wait for a later burst instead: a busy queue may never be done.
   */
  void deliverAllOf(ScheduledQueue queue) {
    deliver();
    if (queue.touched && mayDeliver()) {
      stepsLeft -= deliver(queue, Integer.MAX_VALUE);
    }
  }

  private int deliver(ScheduledQueue queue, int maxSteps) {
    if (queue.isDeleted() || !knows(queue.id())) {
      return 0;
    }
    FailedDecisions failures = context.failedDecisions();
    if (!failures.isEmpty()
        && failures.isRefused(Attempt.ofDelivery(queue.id()), context.nanoTime())) {
      return 0; // it keeps throwing exceptions, and the other queues must go on
    }
    try {
      return queue.deliver(maxSteps);
    } catch (RuntimeException e) {
      failures.add(Attempt.ofDelivery(queue.id()), e, context);
      return 0;
    }
  }

  private boolean mayDeliver() {
    if (!delivering || suspended) {
      return false;
    }
    if (!context.mayDeliver()) {
      retryLater();
      return false;
    }
    return true;
  }

  private void scheduleNextBurst() {
    if (!isNextBurstScheduled) {
      isNextBurstScheduled = true;
      context.schedule(() -> isNextBurstScheduled = false, 0);
    }
  }

  private void retryLater() {
    if (!retryScheduled) {
      retryScheduled = true;
      context.schedule(() -> retryScheduled = false, context.isWaking() ? 1 : LEASE_RETRY_MS);
    }
  }
}
