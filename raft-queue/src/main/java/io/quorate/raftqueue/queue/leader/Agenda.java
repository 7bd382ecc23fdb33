package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.api.catalog.NameRange;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.Outbox;
import io.quorate.raftqueue.queue.QueueState;
import io.quorate.raftqueue.queue.ShardState;
import io.quorate.raftqueue.queue.leader.context.LeaderContext;
import io.quorate.raftqueue.queue.leader.context.QueueDefinitions;
import io.quorate.raftqueue.queue.leader.limits.Deduplication;
import io.quorate.raftqueue.queue.leader.limits.LengthLimit;
import io.quorate.raftqueue.queue.leader.streams.Retention;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import io.quorate.raftqueue.stream.StreamState;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The queues of a shard for which a leader has something to do although no client uses them. Each
 * replica keeps them while it follows, so that it need not look at the other queues when it begins
 * to lead. For the event loop.
 *
 * <p>Invariant: a queue that {@link #needsLeader} is among the {@link #candidates}, or a {@link
 * #review} is going to pass it to its caller.
 */
public final class Agenda {

  /** Rounds over the changed queues in the time after which an idle queue loses its leader. */
  private static final int ROUNDS = 15;

  private final int shard;
  private final ShardState state;
  private final QueueDefinitions definitions;
  private final Set<Long> needy = new LinkedHashSet<>();

  /** The number of the last round, counted on the clock. */
  private long round;

  /** Changed queues that have not had their turn in this round. */
  private int changedLeft;

  /** The definitions up to this id were checked. Ids rise, so new queues come after it. */
  private long walkedUpTo;

  private boolean isWalking = true;

  /** Whether the walk begins again when it has ended: frequent changes must not starve its end. */
  private boolean isWalkDue;

  /** Names that changed policies may match. One that changes again waits for another turn. */
  private final Set<NameRange> ranges = new LinkedHashSet<>();

  private @Nullable NameRange range;
  private @Nullable String lastInRange;

  private @Nullable Object settingsVersion;
  private boolean hadIdleRules;

  public Agenda(int shard, ShardState state, QueueDefinitions definitions) {
    this.shard = shard;
    this.state = state;
    this.definitions = definitions;
  }

  /** The one list of what cannot wait until a client comes. It may err towards true. */
  private boolean needsLeader(long id) {
    if (Outbox.isOutbox(id)) {
      return false; // each has its leader all the time
    }
    QueueState queue = state.queue(id);
    QueueDefinition definition = definitions.find(id);
    if (definition == null || definition.ref().shard() != shard) {
      return queue != null;
    }
    if (queue != null && (queue.closed() || queue.hadConsumer() || hasTimers(queue.messages()))) {
      return true;
    }
    QueueSettings settings = definitions.settings(id);
    if (definition.role() == QueueRole.REMNANT || settings.expires() != QueueSettings.UNLIMITED) {
      return true;
    }
    if (queue == null) {
      return false;
    }
    StreamState stream = queue.stream();
    if (stream != null) {
      return Retention.hasWork(stream, settings);
    }
    return LengthLimit.mayDrop(queue.messages(), settings)
        || Deduplication.mayForget(queue.keys(), settings)
        || (settings.lastValue() && queue.messages().count() > 1);
  }

  private static boolean hasTimers(QueueMessages messages) {
    return messages.anyChunkHas(Column.EXPIRES_AT)
        || messages.anyChunkHas(Column.TTL_FROM)
        || messages.anyChunkHas(Column.READY_AT)
        || messages.anyChunkHas(Column.DEAD_LETTER);
  }

  /** Whether a queue needs its leader now. To be called when its definition has changed. */
  public boolean check(long id) {
    boolean isNeedy;
    try {
      isNeedy = needsLeader(id);
    } catch (RuntimeException e) {
      isNeedy = true; // a leader reports the defect of a queue; a follower must survive it
    }
    if (isNeedy) {
      needy.add(id);
    } else {
      needy.remove(id);
    }
    return isNeedy;
  }

  /** A snapshot has replaced the catalog, so any definition may have changed. */
  public void onCatalogRestored() {
    state.queues().forEach(state.index()::onChanged);
    needy.removeIf(id -> state.queue(id) == null); // the walk finds those that still exist
    isWalkDue = true;
  }

  /** What a new leader has to {@link #check}. The next review adds the latest declarations. */
  LongStream candidates() {
    isWalking = true;
    return LongStream.concat(
        needy.stream().mapToLong(Long::longValue),
        state.index().changed().stream().mapToLong(QueueState::id));
  }

  /**
   * Checks some of the queues that have changed, are new, or may have another policy. For the end
   * of each burst.
   *
   * @param onNeedy receives a queue that needs its leader because of its definition or a policy
   * @return whether the next burst should follow at once
   */
  public boolean review(long nanoTime, LeaderContext.Bounds bounds, LongConsumer onNeedy) {
    noticePolicies();
    if (isWalkDue && (!isWalking || walkedUpTo == 0)) {
      isWalkDue = false;
      isWalking = true;
      walkedUpTo = 0;
    }
    long due = nanoTime / (TimeUnit.MILLISECONDS.toNanos(bounds.idleMs()) / ROUNDS);
    if (changedLeft == 0 && due != round) {
      round = due;
      changedLeft = state.index().changed().size();
      isWalking = true;
    }
    int max = bounds.burstQueues();
    for (int left = max; left > 0 && changedLeft > 0; left--, changedLeft--) {
      QueueState settled = state.index().settleNext();
      if (settled != null) {
        check(settled.id()); // a leader has seen that change, or had it among the candidates
      }
    }
    if (isWalking) {
      walk(max, onNeedy);
    }
    if (range != null || !ranges.isEmpty()) {
      walkRange(max, onNeedy);
    }
    return changedLeft > 0 || isWalking || isWalkDue || range != null || !ranges.isEmpty();
  }

  /** Only the name of a queue tells whether it has a policy, so these few policies cost a walk. */
  private void noticePolicies() {
    Object version = definitions.settingsVersion();
    if (version != settingsVersion) {
      Object earlier = settingsVersion;
      settingsVersion = version;
      boolean hasIdleRules = definitions.canPoliciesActOnIdleQueues();
      if (earlier != null && (hasIdleRules || hadIdleRules)) { // the first walk covers all queues
        List<NameRange> reach = definitions.reachOfChange(earlier, version);
        isWalkDue |= reach == null;
        ranges.addAll(reach == null ? List.of() : reach);
      }
      hadIdleRules = hasIdleRules;
    }
  }

  private void walkRange(int max, LongConsumer onNeedy) {
    NameRange current = range;
    if (current == null) {
      current = ranges.iterator().next();
      ranges.remove(current);
      lastInRange = null;
    }
    List<QueueDefinition> next = definitions.queuesNamed(shard, current, lastInRange, max);
    range = next.size() == max ? current : null;
    for (QueueDefinition queue : next) {
      lastInRange = queue.name();
      if (check(queue.ref().id())) {
        onNeedy.accept(queue.ref().id());
      }
    }
  }

  private void walk(int max, LongConsumer onNeedy) {
    List<QueueDefinition> next = definitions.queuesOf(shard, walkedUpTo, max);
    isWalking = next.size() == max;
    for (QueueDefinition queue : next) {
      walkedUpTo = queue.ref().id();
      if (check(walkedUpTo)) {
        onNeedy.accept(walkedUpTo);
      }
    }
  }
}
