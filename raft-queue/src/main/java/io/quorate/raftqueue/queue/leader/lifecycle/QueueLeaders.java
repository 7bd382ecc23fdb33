package io.quorate.raftqueue.queue.leader.lifecycle;

import io.quorate.raftqueue.queue.Outbox;
import io.quorate.raftqueue.queue.QueueListener;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.leader.consumers.StoppedConsumersLog;
import io.quorate.raftqueue.queue.leader.consumers.UnackedLimit;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.letters.OutboxLeader;
import io.quorate.raftqueue.queue.leader.turns.Act;
import io.quorate.raftqueue.queue.leader.turns.Phase;
import io.quorate.raftqueue.queue.leader.turns.ScheduledQueue;
import io.quorate.raftqueue.queue.leader.turns.Scheduler;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The queues of a leader, and what the leader knows of their settings and consumers so far.
 *
 * <p>A queue is <em>awake</em> while it has a {@link QueueLeader}: from its first use in this
 * leadership, or when {@code QueueUpkeep} attends to it, until it is idle and <em>rests</em>.
 */
public final class QueueLeaders extends Scheduler {

  /** Makes the leader of a queue or a stream. */
  public interface Factory {
    QueueLeader create(long id, boolean isStream);
  }

  /** A longer queue stays awake: a new leader would have to look at its messages again. */
  private static final int MAX_RESTING_MESSAGES = 1_000;

  /** When it is checked next whether a queue is still used. */
  private record Look(long queueId, long atNanos) {}

  private final LeaderContext context;
  private final Factory factory;
  private final Map<Long, QueueLeader> queues =
      new LinkedHashMap<>(); // so that a loop costs what is awake now
  private final Map<Long, OutboxLeader> outboxes = new HashMap<>();
  public final UnackedLimit unackedLimit;

  /** By queue id: whether a request to consume has arrived, and is not answered yet. */
  final LongPredicate isConsumerWaiting;

  /** Queues with consumers of an earlier leadership that the log may not record. */
  private final Set<QueueLeader> unrecorded = new LinkedHashSet<>();

  /** Auto-delete queues that may have lost their last consumer. */
  private final Set<QueueLeader> abandoned = new LinkedHashSet<>();

  /** One for each awake queue, the earliest first. */
  private final ArrayDeque<Look> looks = new ArrayDeque<>();

  private final Map<Long, Memo> memos = new HashMap<>();

  /** Queues whose deletion is in the log and not applied: nothing wakes them. */
  private final Set<Long> deleted = new HashSet<>();

  private final long beganNanos;

  /** Whether all consumers of earlier leaders were handed over, or are gone. */
  private boolean consumersKnown;

  /**
   * Whether a queue that has needed its leader from the beginning may still lack it. With many
   * queues or an old catalog, that outlasts the handover.
   */
  public boolean isWakingQueues = true;

  /** Whether any attached node is about to stop. */
  public boolean anyNodeDrained;

  private boolean catalogRefreshed;
  private boolean delivering;

  public QueueLeaders(LeaderContext context, Factory factory, LongPredicate isConsumerWaiting) {
    super(context);
    this.factory = factory;
    this.context = context;
    this.isConsumerWaiting = isConsumerWaiting;
    StoppedConsumersLog log = new StoppedConsumersLog(context);
    this.unackedLimit =
        new UnackedLimit(
            () -> context.bounds().unacked(),
            this::touchIfAwake,
            queueId -> {
              context.requestFlush(); // the acks that make room may be delayed
              log.onStopped(queueId);
            });
    this.beganNanos = context.nanoTime();
    context.state().outboxes().forEach(outbox -> outbox(outbox.id()));
  }

  /** The leader of a queue, which may have no state yet. */
  public QueueLeader get(long id) {
    return get(id, false);
  }

  /**
   * @param isKnownAsStream for a queue that neither the state nor this node's catalog has yet
   */
  public QueueLeader get(long id, boolean isKnownAsStream) {
    QueueLeader queue = queues.get(id);
    if (queue == null) {
      queue = newLeader(id, isKnownAsStream);
      queues.put(id, queue);
      memos.remove(id);
      lookLater(id);
      QueueState state = queue.state();
      if (state != null && state.hadConsumer()) {
        abandoned.add(queue);
      }
    } else {
      queue.use();
    }
    return queue;
  }

  private QueueLeader newLeader(long id, boolean isKnownAsStream) {
    QueueState state = context.state().queue(id);
    boolean isStream =
        state == null
            ? isKnownAsStream || context.definitions().isStream(id)
            : state.stream() != null;
    QueueLeader queue = factory.create(id, isStream);
    Memo memo = memos.get(id);
    if (memo != null) {
      queue.recall(memo);
    }
    return queue;
  }

  /** As {@link #get}. */
  public OutboxLeader outbox(long id) {
    return outboxes.computeIfAbsent(id, key -> new OutboxLeader(id, context, this));
  }

  /**
   * A queue has no leader from the deletion of its definition on, while its entries still come. A
   * stream can rest with records in the log, since its leader does not count them beforehand.
   */
  public QueueListener listener(QueueState queue) {
    long id = queue.id();
    QueueListener leader =
        Outbox.isOutbox(id) ? outboxes.get(id) : queue.stream() == null ? awake(id) : find(id);
    return leader == null ? QueueListener.NONE : leader;
  }

  @Override
  public boolean isCurrent(ScheduledQueue queue) {
    long id = queue.id();
    QueueListener leader = Outbox.isOutbox(id) ? outboxes.get(id) : queues.get(id);
    return leader == queue;
  }

  /** Runs a task when another shard has all that an outbox has for it now. */
  public void whenForwarded(long outboxId, Runnable task) {
    OutboxLeader outbox = outboxes.get(outboxId);
    QueueState state = context.state().queue(outboxId);
    if (outbox == null || state == null) {
      task.run();
    } else {
      outbox.operations.whenForwarded(state.lastLetter(), task);
    }
  }

  /** The leader of a queue that is awake or has a state, unless it is deleted. Wakes the queue. */
  public @Nullable QueueLeader find(long id) {
    QueueLeader queue = queues.get(id);
    if (queue != null) {
      queue.use();
      return queue;
    }
    return context.state().queue(id) == null || Outbox.isOutbox(id) || deleted.contains(id)
        ? null
        : get(id);
  }

  public @Nullable QueueLeader awake(long id) {
    return queues.get(id);
  }

  /** The phase of a queue that may have no leader. Only a move affects such a queue. */
  public Phase phase(long id, @Nullable QueueLeader leader, Act act) {
    if (leader != null) {
      return leader.phase(act);
    }
    return act.isDelayedBy(Phase.HALTED) && moving.isHalted(id) ? Phase.HALTED : Phase.OPEN;
  }

  /** Those that are awake. */
  public Collection<QueueLeader> all() {
    return queues.values();
  }

  /** A leader only to read figures from, so that monitoring keeps no queue awake. */
  public @Nullable QueueLeader inspect(long id) {
    QueueLeader queue = queues.get(id);
    if (queue != null || Outbox.isOutbox(id) || deleted.contains(id)) {
      return queue;
    }
    QueueState state = context.state().queue(id);
    if (state == null && !context.definitions().exists(id)) {
      return null;
    }
    return isLong(state) ? get(id) : newLeader(id, false);
  }

  /** Whether the queue has had no message, and no client in this leadership. */
  public boolean isUnused(long id) {
    return context.state().queue(id) == null && isUnknown(id);
  }

  /** Whether it is none of the {@link #knownIds}. */
  public boolean isUnknown(long id) {
    return !queues.containsKey(id) && !memos.containsKey(id);
  }

  /** Since when a queue has had no traffic, as far as a leader without a memo knows. */
  public long quietSinceNanos(ScheduledQueue queue) {
    return queue.state() == null ? context.nanoTime() : beganNanos;
  }

  /** The queues of which this leader has anything in its memory. */
  public LongStream knownIds() {
    return Stream.concat(queues.keySet().stream(), memos.keySet().stream())
        .mapToLong(Long::longValue);
  }

  /** Messages in the outboxes. */
  public long outboxMessages() {
    long messages = 0;
    for (OutboxLeader outbox : outboxes.values()) {
      messages += outbox.operations.count();
    }
    return messages;
  }

  /** Since when the oldest message in an outbox has waited at this leader; now if all are empty. */
  public long oldestOutboxNanos() {
    long now = context.nanoTime();
    long longest = 0;
    for (OutboxLeader outbox : outboxes.values()) {
      longest = Math.max(longest, now - outbox.operations.oldestNanos());
    }
    return now - longest;
  }

  // ---- rest and deletion

  private static boolean isLong(@Nullable QueueState state) {
    return state != null && state.messages().count() > MAX_RESTING_MESSAGES;
  }

  private void lookLater(long id) {
    long idleNanos = TimeUnit.MILLISECONDS.toNanos(context.bounds().idleMs());
    looks.add(new Look(id, context.nanoTime() + idleNanos));
  }

  public boolean isLookDue() {
    Look next = looks.peek();
    return next != null && context.burstNanos() - next.atNanos() >= 0;
  }

  /** Looks at the queue that is due; returns it if nobody has used it since the last look. */
  public @Nullable QueueLeader takeUnused() {
    QueueLeader queue = queues.get(looks.remove().queueId());
    if (queue == null) {
      return null;
    }
    lookLater(queue.id());
    return queue.takeUse() || isLong(queue.state()) ? null : queue;
  }

  /** Drops the leader that {@link #takeUnused} has just returned. */
  public void rest(QueueLeader queue) {
    looks.removeLast();
    remove(queue.id());
    Memo memo = queue.memo();
    if (memo != null) {
      memos.put(queue.id(), memo);
    }
  }

  public void remove(long id) {
    QueueLeader queue = queues.remove(id);
    if (queue != null) {
      queue.cancelTimers();
      queue.onForgotten();
    }
    memos.remove(id);
    unackedLimit.forget(id);
    unrecorded.remove(queue);
    abandoned.remove(queue);
  }

  /** False if the deletion of the queue is in the log already. */
  public boolean beginDeletion(long id) {
    return deleted.add(id);
  }

  public void endDeletion(long id) {
    deleted.remove(id);
  }

  public long messagesOfDeletedQueues() {
    long messages = 0;
    for (long id : deleted) {
      QueueState state = context.state().queue(id);
      messages += state == null || queues.containsKey(id) ? 0 : state.length();
    }
    return messages;
  }

  // ---- the catalog

  /** The catalog has all changes from before this leadership. */
  public void catalogRefreshed() {
    catalogRefreshed = true;
    touchAll();
  }

  public boolean isCatalogRefreshed() {
    return catalogRefreshed;
  }

  @Override
  public boolean knows(long queueId) {
    return catalogRefreshed || context.definitions().exists(queueId);
  }

  public void consumerAttached(QueueLeader queue) {
    unrecorded.add(queue);
  }

  public void recordAttachedConsumers() {
    if (!unrecorded.isEmpty()) {
      unrecorded.removeIf(queue -> queue.deletion().recordAttachedConsumers());
    }
  }

  // ---- auto-delete

  /** Closes an auto-delete queue that lost its last consumer, unless that keeps throwing. */
  void closeIfAbandoned(QueueLeader queue) {
    runUnlessRefused(queue.id(), queue.deletion()::closeIfAbandoned);
  }

  void mayBeAbandoned(QueueLeader queue) {
    abandoned.add(queue);
  }

  /** Closes the auto-delete queues that lost their last consumer with its node. */
  public void closeAbandoned() {
    if (consumersKnown && delivering) {
      abandoned.removeIf(queue -> queue.consumers().anyActive());
      List.copyOf(abandoned).forEach(this::closeIfAbandoned);
    }
  }

  // ---- the handover of consumers

  /** The link for which these queues have waited has room again. */
  public void touchWaiting(List<Long> queueIds) {
    for (long id : queueIds) {
      QueueLeader queue = queues.get(id);
      if (queue != null && queue.anyCanReceive()) {
        queue.touch();
      }
    }
  }

  @Override
  public boolean isDelivering() {
    return delivering;
  }

  public void beginDelivery() {
    delivering = true;
    touchAll();
  }

  public boolean consumersKnown() {
    return consumersKnown;
  }

  /** Also of a queue that has just moved into this shard. */
  public boolean consumersKnown(long queueId) {
    return consumersKnown && !moving.awaitsConsumers(queueId);
  }

  /** Whether the figures of a queue would be wrong: it has left, or lacks its consumers. */
  public boolean isChangingShard(long queueId) {
    return context.state().moves().isAway(queueId) || moving.isHalted(queueId);
  }

  public void endHandover() {
    consumersKnown = true;
    touchAll();
  }

  public void touchAll() {
    outboxes.values().forEach(turns::touch);
    queues.values().forEach(QueueLeader::touch);
  }

  private void touchIfAwake(long id) {
    QueueLeader queue = queues.get(id);
    if (queue != null) {
      queue.touch();
    }
  }
}
