package io.quorate.raftqueue.queue.storage;

import io.quorate.message.v1.Message;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The single messages of one queue that were read from their pages, or are being read. Their chunks
 * stay paged, so any message can leave again without a write, and no snapshot knows of them.
 *
 * <p>Invariant: it has only messages that are in the queue. For one thread.
 */
final class ReadBuffer {

  private static final class Entry {
    final int size;

    /** Null while it is being read. */
    @Nullable Message message;

    /** The last plan that has expected it. */
    int plan;

    boolean wasTaken;

    Entry(int size, int plan) {
      this.size = size;
      this.plan = plan;
    }
  }

  private final QueueMessages queue;

  /** The oldest first. */
  private final Map<Long, Entry> entries = new LinkedHashMap<>();

  private long bytes;
  private int plan;

  /** The last sweep of {@link IdleChunks} that leaves its messages in memory. */
  int keptUntil = -1;

  ReadBuffer(QueueMessages queue) {
    this.queue = queue;
  }

  boolean isEmpty() {
    return entries.isEmpty();
  }

  /** Returns what the messages that have arrived take in memory. */
  long bytes() {
    return bytes;
  }

  @Nullable Message get(long position) {
    Entry entry = entries.get(position);
    return entry == null ? null : entry.message;
  }

  /** Whether it has a message, or is about to. */
  boolean expects(long position) {
    return entries.containsKey(position);
  }

  void beginPlan() {
    plan++;
  }

  /** Adds a message to the current plan. Returns true if the caller has to read it. */
  boolean plan(long position, int size) {
    Long key = position;
    Entry entry = entries.get(key);
    if (entry == null) {
      entries.put(key, new Entry(size, plan));
      return true;
    }
    entry.plan = plan;
    entry.wasTaken = false;
    return false;
  }

  /**
   * @param message null if the read has failed
   */
  void onRead(long position, @Nullable Message message) {
    Entry entry = entries.get(position);
    if (entry == null || entry.message != null) {
      return;
    }
    if (message == null) {
      entries.remove(position);
    } else {
      entry.message = message;
      count(entry.size);
    }
  }

  /** The message stays while there is room, because a requeue or the statistics may want it. */
  void onTaken(long position) {
    Entry entry = entries.get(position);
    if (entry != null) {
      entry.wasTaken = true;
    }
  }

  void remove(long position) {
    Entry entry = entries.remove(position);
    if (entry != null && entry.message != null) {
      count(-entry.size);
    }
  }

  /** Removes the messages that have left the queue with their whole chunks. */
  void removeGone() {
    entries.keySet().stream().filter(at -> !queue.has(at)).toList().forEach(this::remove);
  }

  /**
   * Drops the oldest messages that the current plan does not expect any more.
   *
   * @return the bytes that were read in vain
   */
  long trimTo(long maxBytes) {
    return drop(maxBytes, (position, entry) -> entry.wasTaken || entry.plan != plan);
  }

  /** As {@link #trimTo}, for all messages that have arrived except one. */
  long dropAllBut(long spared) {
    return drop(0, (position, entry) -> position != spared);
  }

  private interface Choice {
    boolean includes(long position, Entry entry);
  }

  private long drop(long maxBytes, Choice choice) {
    long wasted = 0;
    Iterator<Map.Entry<Long, Entry>> all = entries.entrySet().iterator();
    while (bytes > maxBytes && all.hasNext()) {
      Map.Entry<Long, Entry> next = all.next();
      Entry entry = next.getValue();
      if (entry.message != null && choice.includes(next.getKey(), entry)) {
        all.remove();
        count(-entry.size);
        wasted += entry.wasTaken ? 0 : entry.size;
      }
    }
    return wasted;
  }

  private void count(long difference) {
    bytes += difference;
    Totals totals = queue.store().totals();
    totals.pageableBytes += difference;
    totals.savedBytes += difference;
    queue.addEvictable(difference);
  }
}
