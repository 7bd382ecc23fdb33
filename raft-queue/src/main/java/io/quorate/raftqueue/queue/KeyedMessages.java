package io.quorate.raftqueue.queue;

import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Counts the memory for the groups, last values and delay keys of a shard's messages. It includes
 * what only a leader needs, because each replica can become one. It is no part of the replicated
 * state.
 */
public final class KeyedMessages {
  /** A group or a delay key has a column, and a place in a list or a filter. */
  public static final int KEY_BYTES = 16;

  /** A last value has a column, and an entry in a map of the leader. */
  public static final int LAST_VALUE_BYTES = 128;

  private static final class Count {
    long keys;
    long delayKeys;
    boolean hasLastValues;

    long bytes() {
      return keys * (hasLastValues ? LAST_VALUE_BYTES : KEY_BYTES) + delayKeys * KEY_BYTES;
    }
  }

  /** Only queues that have such messages are listed, by their ids. */
  private final Map<Long, Count> counts = new HashMap<>();

  /** The queues of which it is unknown whether their keys are groups or last values. */
  private final Set<Long> unclassified = new HashSet<>();

  private long bytes;

  long bytes() {
    return bytes;
  }

  long bytesOf(long queueId) {
    Count count = counts.get(queueId);
    return count == null ? 0 : count.bytes();
  }

  /**
   * Learns what the keys of new queues mean, which the log does not say.
   *
   * @param settings returns null while the catalog lacks a queue
   */
  public void classify(LongFunction<@Nullable QueueSettings> settings) {
    if (!unclassified.isEmpty()) {
      unclassified.removeIf(id -> classify(id, settings.apply(id)));
    }
  }

  private boolean classify(long queueId, @Nullable QueueSettings settings) {
    Count count = counts.get(queueId);
    if (count != null && settings != null) {
      bytes -= count.bytes();
      count.hasLastValues = settings.lastValue();
      bytes += count.bytes();
    }
    return settings != null;
  }

  void onAdded(QueueState queue, long position) {
    count(queue, position, 1);
  }

  void onRemoving(QueueState queue, long position) {
    if (!counts.isEmpty()) {
      count(queue, position, -1);
    }
  }

  private void count(QueueState queue, long position, int sign) {
    QueueMessages messages = queue.messages();
    add(
        queue.id(),
        messages.value(Column.KEY, position) == 0 ? 0 : sign,
        messages.value(Column.DELAY_KEY, position) == 0 ? 0 : sign);
  }

  /** Many messages have come or gone at once. */
  void recount(QueueState queue) {
    forget(queue.id());
    add(
        queue.id(),
        countValues(queue.messages(), Column.KEY),
        countValues(queue.messages(), Column.DELAY_KEY));
  }

  private static long countValues(QueueMessages messages, Column column) {
    long[] values = {0};
    for (long chunk : messages.chunksWith(column)) {
      messages.forEachValue(chunk, column, (position, value) -> values[0]++);
    }
    return values[0];
  }

  private void add(long queueId, long keys, long delayKeys) {
    if (keys == 0 && delayKeys == 0) {
      return;
    }
    Count count = counts.get(queueId);
    if (count == null) {
      count = new Count();
      counts.put(queueId, count);
      unclassified.add(queueId);
    }
    bytes -= count.bytes();
    count.keys += keys;
    count.delayKeys += delayKeys;
    bytes += count.bytes();
    if (count.bytes() == 0) {
      forget(queueId);
    }
  }

  void forget(long queueId) {
    bytes -= bytesOf(queueId);
    counts.remove(queueId);
    unclassified.remove(queueId);
  }
}
