package io.quorate.raftqueue.queue.leader.fifo;

import io.quorate.log.v1.KeyRule;
import io.quorate.log.v1.Placement;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.message.MessageSize;
import io.quorate.raftqueue.queue.DeduplicationKeys;
import io.quorate.raftqueue.queue.leader.messages.UnackedMessages;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An upper bound on the messages that proposed operations replace or push out. It assumes that each
 * message is stored, that each requeue takes effect, and that no consumer takes anything. So it
 * needs to know no outcome, and errs in one direction only.
 */
final class Displacement {

  record Key(long high, long low) {
    /** Null for a key in a window, which outlasts its message. */
    static @Nullable Key of(KeyRule rule) {
      return rule.getUntilMs() == DeduplicationKeys.WHILE_QUEUED
          ? new Key(rule.getHigh(), rule.getLow())
          : null;
    }
  }

  /** A message that is in the log and not applied. */
  record Arrival(
      Message message, Placement placement, @Nullable Key key, Kind kind, boolean expiresAtOnce) {
    enum Kind {
      ORDINARY,
      TAKES_KEY_OVER,
      DUPLICATE
    }
  }

  /** The arrivals with one key, and what has arrived before the first of them. */
  private record Twins(long messagesBefore, long bytesBefore, long maxBytes, long minPriority) {}

  /** How many stored messages it looks at. The other queues of the shard wait meanwhile. */
  private static final int MAX_STEPS = 100_000;

  private final FifoLeader queue;
  private final QueueSettings settings;
  private final long readyCount;
  private final boolean countsProposed;

  /** Whether messages were proposed before the queue had a reason to list them. */
  private final boolean isIncomplete;

  private final Map<Key, Twins> twins = new HashMap<>();
  private final Set<Key> removed = new HashSet<>();
  private final Map<Long, Arrival> lastOfRoute = new HashMap<>();
  private final Set<Long> routesOfSeveralKeys = new HashSet<>();
  private boolean hasPriorities;
  private long addedMessages;
  private long addedBytes;

  // The ready messages that make room for these, in the order of their drops.
  private long passedMessages;
  private long passedBytes;
  private long lastPassed = -1;
  private int steps;

  /**
   * @param arrivals null for what the queue drops even if nothing further is applied
   */
  Displacement(FifoLeader queue, QueueSettings settings, @Nullable List<Arrival> arrivals) {
    this.queue = queue;
    this.settings = settings;
    this.readyCount = queue.states.readyCount();
    this.countsProposed = arrivals != null;
    this.isIncomplete = arrivals != null && arrivals.size() < queue.rules.length.proposed();
    this.hasPriorities = queue.states.hasPriorities();
    if (arrivals != null) {
      arrivals.forEach(this::add);
    }
  }

  /** False if a message that it has passed may have left. */
  boolean isValid(QueueSettings present) {
    return readyCount == queue.states.readyCount() && settings.equals(present);
  }

  void add(Arrival arrival) {
    if (arrival.kind() == Arrival.Kind.DUPLICATE) {
      return;
    }
    Key key = arrival.key();
    if (key != null && arrival.expiresAtOnce()) {
      removed.add(key);
    }
    if (settings.lastValue()) {
      replace(arrival);
    }
    long bytes = MessageSize.body(arrival.message());
    long priority = arrival.placement().getPriority();
    hasPriorities |= priority != 0;
    Twins earlier = key == null ? null : twins.get(key);
    if (key != null) {
      twins.put(
          key,
          earlier == null
              ? new Twins(addedMessages, addedBytes, bytes, priority)
              : new Twins(
                  earlier.messagesBefore(),
                  earlier.bytesBefore(),
                  Math.max(bytes, earlier.maxBytes()),
                  Math.min(priority, earlier.minPriority())));
    }
    if (earlier == null || arrival.kind() == Arrival.Kind.TAKES_KEY_OVER) {
      addedMessages++;
      addedBytes += bytes;
    } else { // only one of them is stored
      addedBytes += Math.max(0, bytes - earlier.maxBytes());
    }
  }

  private void replace(Arrival arrival) {
    long route = arrival.placement().getGroup();
    Arrival earlier = lastOfRoute.put(route, arrival);
    if (earlier != null && !Objects.equals(earlier.key(), arrival.key())) {
      routesOfSeveralKeys.add(route);
      if (earlier.key() != null) {
        removed.add(earlier.key());
      }
    }
  }

  boolean mayRemoveProposed(Key key) {
    Twins own = twins.get(key);
    if (own == null) {
      return false;
    }
    boolean mayLackRoom = // without priorities, all earlier messages leave before it
        hasPriorities
            || settings.dropsAt(
                addedMessages - own.messagesBefore(), addedBytes - own.bytesBefore());
    return removed.contains(key) || (mayLackRoom && mayPushOut(own.minPriority(), Long.MAX_VALUE));
  }

  boolean mayRemoveStored(Key key, QueueMessages messages, long position) {
    long route = messages.value(Column.KEY, position);
    Arrival last = lastOfRoute.get(route);
    if (last != null && (!key.equals(last.key()) || routesOfSeveralKeys.contains(route))) {
      return true;
    }
    return (queue.states.isReady(position) || queue.states.mayReturn(position))
        && mayPushOut(messages.value(Column.PRIORITY, position), position);
  }

  private boolean mayPushOut(long priority, long position) {
    QueueMessages messages = queue.stored();
    if (isIncomplete && queue.rules.length.wouldDrop(settings, 0)) {
      return true;
    }
    while (isExceeded()) {
      long next = messages == null ? -1 : nextToDrop(messages);
      if (messages == null || next < 0) {
        return true;
      }
      lastPassed = next;
      passedMessages++;
      passedBytes += messages.bodySize(next);
    }
    if (messages == null || lastPassed < 0) {
      return false;
    }
    long lastPriority = messages.value(Column.PRIORITY, lastPassed);
    return priority < lastPriority || (priority == lastPriority && position <= lastPassed);
  }

  private boolean isExceeded() {
    UnackedMessages unacked = queue.states.unacked();
    long returning = countsProposed ? unacked.givenBackCount() : 0;
    return queue.rules.length.isExceededWith(
        settings,
        addedMessages + returning - passedMessages,
        addedBytes + (returning == 0 ? 0 : unacked.bytes()) - passedBytes);
  }

  /** Returns -1 if there is none, or the search takes too long. */
  private long nextToDrop(QueueMessages messages) {
    if (lastPassed < 0) {
      return queue.states.oldestReady(messages);
    }
    long priority = messages.value(Column.PRIORITY, lastPassed);
    for (long at = messages.firstFrom(lastPassed + 1); at >= 0; at = messages.firstFrom(at + 1)) {
      if (steps++ >= MAX_STEPS) {
        return -1;
      }
      if (messages.value(Column.PRIORITY, at) == priority && queue.states.isReady(at)) {
        return at;
      }
    }
    return queue.states.oldestReadyAbove(messages, priority);
  }
}
