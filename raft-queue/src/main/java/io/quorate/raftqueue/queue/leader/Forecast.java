package io.quorate.raftqueue.queue.leader;

import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Which messages a queue is going to replace or push out if further ones arrive. It removes none,
 * and holds only until the queue changes.
 */
final class Forecast {

  /** A message with its values of the columns. */
  record Item(long position, long key, long priority, long bytes) {
    static Item of(QueueMessages messages, long position) {
      return new Item(
          position,
          messages.value(Column.KEY, position),
          messages.value(Column.PRIORITY, position),
          messages.payload(position));
    }
  }

  private static final Comparator<Item> DROP_ORDER =
      Comparator.comparingLong(Item::priority).thenComparingLong(Item::position);

  /** How many stored messages it looks at. The other queues of the shard wait meanwhile. */
  private static final int MAX_STEPS = 100_000;

  private final QueueSettings settings;
  private final MessageStates states;
  private final LengthLimit length;
  private final LastValues lastValues;
  private final @Nullable QueueMessages stored;

  /** The added messages that stay ready, and {@link #oldestStored}. */
  private final TreeSet<Item> ready = new TreeSet<>(DROP_ORDER);

  private final Map<Long, Item> lastAdded = new HashMap<>();
  private final Set<Long> notReady = new HashSet<>();
  private final Set<Long> pushedOut = new HashSet<>();
  private @Nullable Item oldestStored;
  private long credit;
  private long moreMessages;
  private long moreBytes;
  private int steps;

  Forecast(FifoLeader queue, LastValues lastValues, QueueSettings settings) {
    this.settings = settings;
    this.states = queue.states;
    this.length = queue.rules.length;
    this.lastValues = lastValues;
    this.credit = queue.dispatch().credit(queue);
    QueueMessages messages = queue.stored();
    this.stored = messages;
    if (messages != null) {
      lastValues.follow(messages, settings);
      lastValues.forEachReplaced(this::takeStored);
      setOldestStored(messages, states.oldestReady(messages));
      shorten();
    }
  }

  /**
   * A message without a delay arrives.
   *
   * @param takesRoom false if it expires at once
   */
  void add(Item item, boolean takesRoom) {
    if (settings.lastValue()) {
      Item earlier = lastAdded.put(item.key(), item);
      if (earlier == null) {
        takeStored(lastValues.lastOf(item.key()));
      } else if (ready.remove(earlier)) {
        take(earlier);
      }
    }
    if (takesRoom) {
      ready.add(item);
      moreMessages++;
      moreBytes += item.bytes();
      shorten();
    }
  }

  boolean removes(Item item) {
    return pushedOut.contains(item.position())
        || lastAdded.getOrDefault(item.key(), item).position() > item.position();
  }

  private void shorten() {
    while (steps < MAX_STEPS
        && !ready.isEmpty()
        && length.isExceededWith(settings, moreMessages, moreBytes)) {
      Item oldest = ready.first();
      ready.remove(oldest);
      if (take(oldest) && credit-- <= 0) { // the queue delivers before it drops
        pushedOut.add(oldest.position());
      }
      if (stored != null && oldest.equals(oldestStored)) {
        setOldestStored(stored, storedAfter(stored, oldest));
      }
    }
  }

  private void takeStored(long position) {
    if (stored != null && position >= 0 && states.isReady(position)) {
      take(Item.of(stored, position));
    }
  }

  /** False if it was taken before. */
  private boolean take(Item item) {
    boolean wasReady = notReady.add(item.position());
    if (wasReady) {
      moreMessages--;
      moreBytes -= item.bytes();
    }
    return wasReady;
  }

  private void setOldestStored(QueueMessages messages, long position) {
    if (position >= 0) {
      oldestStored = Item.of(messages, position);
      ready.add(oldestStored);
    }
  }

  private long storedAfter(QueueMessages messages, Item item) {
    long at = messages.firstFrom(item.position() + 1);
    for (; at >= 0 && steps++ < MAX_STEPS; at = messages.firstFrom(at + 1)) {
      if (messages.value(Column.PRIORITY, at) == item.priority() && states.isReady(at)) {
        return at;
      }
    }
    return states.oldestReadyAbove(messages, item.priority());
  }
}
