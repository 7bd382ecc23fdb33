package io.quorate.raftqueue.queue.leader.messages;

import io.quorate.log.v1.Enqueue;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.message.PublishOptions;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * The order of the ready messages of one queue: by priority, the highest first, then by position.
 *
 * <p>For each priority, requeued messages below the cursor are listed. From the cursor on, every
 * message that is not held back is ready; so a long backlog takes no memory here.
 */
public final class ReadyMessages {

  private static final class Level {
    final TreeSet<Long> requeued = new TreeSet<>();
    long cursor;
  }

  /** So many requeued messages may be listed in a queue of any length. */
  private static final int MIN_LISTED = 2_048;

  /** A longer queue lists one of so many messages at most, which takes a byte for each message. */
  private static final int MESSAGES_PER_LISTED = 64;

  /** A look ahead ends at so many messages in a row that are not next. */
  private static final int MAX_PASSED = 4_096;

  /** It also ends when it has passed so many in all, as between the messages of a rare priority. */
  private static final int MAX_PASSED_IN_ALL = 16 * MAX_PASSED;

  /** The value of {@link Column#PRIORITY} for messages of the default priority. */
  private static final long DEFAULT = 0;

  private final Level defaultLevel = new Level();

  /** By the value of the column; most queues have one level. */
  private final TreeMap<Long, Level> levels = new TreeMap<>(Comparator.reverseOrder());

  ReadyMessages() {
    levels.put(DEFAULT, defaultLevel);
  }

  /** The value of the column {@link Column#PRIORITY}. */
  public static int priority(QueueSettings rules, Enqueue enqueue) {
    int given = enqueue.hasPriority() ? enqueue.getPriority() : -1;
    return given < PublishOptions.AHEAD
        ? priority(rules, given)
        : priority(rules, given - PublishOptions.AHEAD - 1) + 1;
  }

  private static int priority(QueueSettings rules, int given) {
    return rules.maxPriority() == 0 || given < 0
        ? 0
        : Math.min(given, rules.maxPriority()) - rules.defaultPriority();
  }

  void addPriorities(QueueMessages messages) {
    for (long chunk : messages.chunksWith(Column.PRIORITY)) {
      messages.forEachValue(chunk, Column.PRIORITY, (at, value) -> addPriority(value, at));
    }
  }

  boolean hasPriorities() {
    return levels.size() > 1;
  }

  /** Whether a message of this priority can come before older ones. */
  boolean isAboveLowest(long value) {
    return value > levels.lastKey();
  }

  /** A queue may have messages of this priority from a position on. */
  void addPriority(long value, long position) {
    if (value != DEFAULT && !levels.containsKey(value)) {
      Level level = new Level();
      level.cursor = position;
      levels.put(value, level);
    }
  }

  /**
   * The position of the first ready message; -1 if there is none.
   *
   * @param heldBack whether a message is not ready, for example since a consumer has it
   */
  long first(QueueMessages messages, LongPredicate heldBack) {
    if (levels.size() == 1) {
      return first(messages, heldBack, DEFAULT, defaultLevel);
    }
    return first(messages, heldBack, levels);
  }

  /** As {@link #first}, of the lowest priority. */
  long firstOfLowestPriority(QueueMessages messages, LongPredicate heldBack) {
    return first(messages, heldBack, levels.descendingMap());
  }

  /** As {@link #first}, of the lowest priority above this one. */
  long firstAbove(QueueMessages messages, LongPredicate heldBack, long priority) {
    return first(messages, heldBack, levels.descendingMap().tailMap(priority, false));
  }

  private long first(QueueMessages messages, LongPredicate heldBack, Map<Long, Level> ordered) {
    for (Map.Entry<Long, Level> level : ordered.entrySet()) {
      long position = first(messages, heldBack, level.getKey(), level.getValue());
      if (position >= 0) {
        return position;
      }
    }
    return -1;
  }

  private long first(QueueMessages messages, LongPredicate heldBack, long value, Level level) {
    while (!level.requeued.isEmpty()) {
      long position = level.requeued.first();
      if (messages.has(position)) {
        return position;
      }
      level.requeued.pollFirst(); // purged meanwhile
    }
    boolean single = levels.size() == 1;
    long position = messages.firstFrom(level.cursor);
    while (position >= 0
        && (heldBack.test(position)
            || (!single && messages.value(Column.PRIORITY, position) != value))) {
      position = messages.firstFrom(position + 1);
    }
    level.cursor = position < 0 ? Math.max(level.cursor, messages.nextPosition()) : position;
    return position;
  }

  /** Supplies the ready messages in their order and then -1, and moves no cursor. */
  LongSupplier upcoming(QueueMessages messages, LongPredicate heldBack) {
    return new Upcoming(messages, heldBack);
  }

  private final class Upcoming implements LongSupplier {
    private final QueueMessages messages;
    private final LongPredicate heldBack;
    private final Iterator<Map.Entry<Long, Level>> lowerLevels = levels.entrySet().iterator();
    private Iterator<Long> requeued = Collections.emptyIterator();
    private long priority;
    private int passedInAll;

    /** Where the search of this level goes on; -1 at its end. */
    private long cursor = -1;

    Upcoming(QueueMessages messages, LongPredicate heldBack) {
      this.messages = messages;
      this.heldBack = heldBack;
    }

    @Override
    public long getAsLong() {
      int passed = 0;
      while (!requeued.hasNext()) {
        long position = cursor < 0 ? -1 : messages.firstFrom(cursor);
        if (position >= 0) {
          cursor = position + 1;
          if ((levels.size() == 1 || messages.value(Column.PRIORITY, position) == priority)
              && !heldBack.test(position)) {
            return position;
          } else if (++passed == MAX_PASSED || ++passedInAll >= MAX_PASSED_IN_ALL) {
            return -1;
          }
        } else if (lowerLevels.hasNext()) {
          Map.Entry<Long, Level> level = lowerLevels.next();
          priority = level.getKey();
          requeued = level.getValue().requeued.iterator();
          cursor = level.getValue().cursor;
        } else {
          return -1;
        }
      }
      return requeued.next();
    }
  }

  /** A message was delivered or acked. */
  void remove(long position) {
    for (Level level : levels.values()) {
      boolean wasRequeued = !level.requeued.isEmpty() && level.requeued.remove(position);
      if (!wasRequeued && position == level.cursor) {
        level.cursor = position + 1;
      }
    }
  }

  /** A message is ready again, at its position. */
  void add(QueueMessages messages, long position) {
    Level level = levels.getOrDefault(messages.value(Column.PRIORITY, position), defaultLevel);
    if (position < level.cursor) {
      level.requeued.add(position);
      long maxListed = Math.max(MIN_LISTED, messages.count() / MESSAGES_PER_LISTED) / levels.size();
      if (level.requeued.size() > maxListed) { // looking for them again takes no memory
        level.cursor = level.requeued.first();
        level.requeued.clear();
      }
    }
  }
}
