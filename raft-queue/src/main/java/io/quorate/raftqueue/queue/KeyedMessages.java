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
 * Counts the memory for the tenants, groups, last values and delay keys of a shard's messages. It
 * includes what only a leader needs, because each replica can become one. It is no part of the
 * replicated state.
 */
public final class KeyedMessages {
  /** A tenant, a group or a delay key has a column, and a place in a list or a filter. */
  public static final int KEY_BYTES = 16;

  /** A last value has a column, and an entry in a map of the leader. */
  public static final int LAST_VALUE_BYTES = 128;

  /** Each different tenant has a count, and a lane at the leader. */
  public static final int TENANT_BYTES = 272;

  private static final class Count {
    long keys;
    long delayKeys;
    boolean hasLastValues;

    /** Without letters, which wait for no consumer. Null until a message has a tenant. */
    @Nullable KeyCounts tenants;

    KeyCounts tenants() {
      if (tenants == null) {
        tenants = new KeyCounts();
      }
      return tenants;
    }

    long bytes() {
      long ofTenants = tenants == null ? 0 : bytesOf(tenants);
      return keys * (hasLastValues ? LAST_VALUE_BYTES : KEY_BYTES)
          + delayKeys * KEY_BYTES
          + ofTenants;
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

  public static long bytesOf(KeyCounts tenants) {
    return tenants.total() * KEY_BYTES + (long) tenants.size() * TENANT_BYTES;
  }

  long bytesOf(long queueId) {
    Count count = counts.get(queueId);
    return count == null ? 0 : count.bytes();
  }

  /** The messages of each tenant of a queue, without letters; null if none has a tenant. */
  public @Nullable KeyCounts tenantsOf(long queueId) {
    Count count = counts.get(queueId);
    return count == null ? null : count.tenants;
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

  void onBecomingLetter(QueueState queue, long position) {
    if (!counts.isEmpty()) {
      countTenant(queue, position, -1);
    }
  }

  private void countTenant(QueueState queue, long position, int sign) {
    long tenant = queue.messages().value(Column.TENANT, position);
    if (tenant != 0 && !queue.isDeadLetter(position)) {
      Count count = beginChange(queue.id());
      if (sign > 0) {
        count.tenants().add(tenant);
      } else {
        count.tenants().remove(tenant);
      }
      endChange(queue.id(), count);
    }
  }

  private void count(QueueState queue, long position, int sign) {
    QueueMessages messages = queue.messages();
    add(
        queue.id(),
        messages.value(Column.KEY, position) == 0 ? 0 : sign,
        messages.value(Column.DELAY_KEY, position) == 0 ? 0 : sign);
    countTenant(queue, position, sign);
  }

  /** Many messages have come or gone at once. */
  void recount(QueueState queue) {
    forget(queue.id());
    add(
        queue.id(),
        countValues(queue.messages(), Column.KEY),
        countValues(queue.messages(), Column.DELAY_KEY));
    for (long chunk : queue.messages().chunksWith(Column.TENANT)) {
      Count count = beginChange(queue.id());
      queue
          .messages()
          .forEachValue(
              chunk,
              Column.TENANT,
              (position, tenant) -> count.tenants().add(queue.isDeadLetter(position) ? 0 : tenant));
      endChange(queue.id(), count);
    }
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
    Count count = beginChange(queueId);
    count.keys += keys;
    count.delayKeys += delayKeys;
    endChange(queueId, count);
  }

  private Count beginChange(long queueId) {
    Count count = counts.get(queueId);
    if (count == null) {
      count = new Count();
      counts.put(queueId, count);
      unclassified.add(queueId);
    }
    bytes -= count.bytes();
    return count;
  }

  private void endChange(long queueId, Count count) {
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
