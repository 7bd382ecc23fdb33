package io.quorate.raftqueue.queue.leader.messages;

import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * Finds the messages of a queue whose time in a {@link Column} has come, wherever they are in the
 * queue. It lists chunks, not messages: ten million messages take 5 MiB here.
 *
 * <p>Invariant: messages that are due together are taken in the order of their positions. So no
 * message overtakes an earlier one whose time is not later.
 */
public final class DueMessages {

  private record Due(long atMs, long chunk) {}

  private static final int MIN_SIZE = 16;

  private final Column column;
  private final PriorityQueue<Due> heap = new PriorityQueue<>(Comparator.comparingLong(Due::atMs));

  /** The chunks that have left the heap because they are due, and that are not searched yet. */
  private final TreeSet<Long> overdue = new TreeSet<>();

  /** No time in these chunks is earlier. */
  private long overdueSinceMs = Long.MAX_VALUE;

  /** The valid entry for each chunk, by the chunk's first position. */
  private final Map<Long, Due> current = new HashMap<>();

  /** At this size the entries of chunks that are gone are removed. */
  private int maxSize = MIN_SIZE;

  public DueMessages(Column column) {
    this.column = column;
  }

  /** Adds all messages of a queue that have a time. */
  public void addAll(QueueMessages messages) {
    for (long chunk : messages.chunksWith(column)) {
      long earliest = messages.leastValue(chunk, column);
      if (earliest != Long.MAX_VALUE) {
        add(messages, chunk, earliest);
      }
    }
  }

  /** Returns false if the message has no time. */
  public boolean addMessage(QueueMessages messages, long position) {
    long atMs = messages.value(column, position);
    if (atMs != 0) {
      add(messages, messages.chunkOf(position), atMs);
    }
    return atMs != 0;
  }

  /** A message of a chunk has a time. */
  void add(QueueMessages messages, long chunk, long atMs) {
    Due known = current.get(chunk);
    if (known == null || atMs < known.atMs()) {
      Due due = new Due(atMs, chunk);
      current.put(chunk, due);
      heap.add(due);
      if (heap.size() > maxSize) {
        current.keySet().removeIf(first -> !messages.hasChunk(first));
        heap.removeIf(entry -> current.get(entry.chunk()) != entry);
        maxSize = Math.max(MIN_SIZE, 2 * size());
      }
    }
  }

  /** How many entries it has in memory. */
  int size() {
    return heap.size() + overdue.size();
  }

  /** When the next message is due; it may be gone by now. {@code Long.MAX_VALUE} if none is. */
  public long next() {
    Due next = heap.peek();
    return Math.min(overdueSinceMs, next == null ? Long.MAX_VALUE : next.atMs());
  }

  /**
   * The position at which {@link #take} has stopped; {@code Long.MAX_VALUE} if it has taken all.
   */
  public long stoppedAt() {
    return overdue.isEmpty() ? Long.MAX_VALUE : overdue.first();
  }

  /** Whether {@link #take} has yet to search a chunk for this time. */
  boolean isDue(long chunk, long nowMs) {
    Due due = current.get(chunk);
    return due != null && due.atMs() <= nowMs;
  }

  /**
   * The positions of the messages whose time is after one time and not after another, roughly the
   * earliest first. It changes nothing, and searches a chunk only when its positions are asked for.
   */
  LongSupplier between(QueueMessages messages, long afterMs, long upToMs) {
    PriorityQueue<Due> chunks = new PriorityQueue<>(heap.comparator());
    current.values().stream().filter(due -> due.atMs() <= upToMs).forEach(chunks::add);
    ArrayDeque<Long> found = new ArrayDeque<>();
    return () -> {
      while (found.isEmpty() && !chunks.isEmpty()) {
        messages.forEachValue(
            chunks.remove().chunk(),
            column,
            (position, atMs) -> {
              if (atMs > afterMs && atMs <= upToMs) {
                found.add(position);
              }
            });
      }
      return found.isEmpty() ? -1 : found.remove();
    };
  }

  /**
   * Takes messages that are due.
   *
   * @param ready others are left out; they have to be added again when they are ready
   * @param max after which no further chunk is searched
   */
  public List<Long> take(QueueMessages messages, long nowMs, LongPredicate ready, int max) {
    while (!heap.isEmpty() && heap.element().atMs() <= nowMs) {
      Due due = heap.remove();
      if (current.get(due.chunk()) == due) { // else an earlier one has replaced it
        overdue.add(due.chunk());
        overdueSinceMs = Math.min(overdueSinceMs, due.atMs());
      }
    }
    List<Long> taken = new ArrayList<>();
    while (!overdue.isEmpty() && taken.size() < max) {
      long chunk = overdue.first();
      overdue.remove(chunk);
      current.remove(chunk);
      long[] nextMs = {Long.MAX_VALUE}; // scattered times visit a chunk once for each message
      messages.forEachValue(
          chunk,
          column,
          (position, atMs) -> {
            if (atMs > nowMs) {
              nextMs[0] = Math.min(nextMs[0], atMs);
            } else if (ready.test(position)) {
              taken.add(position);
            }
          });
      if (nextMs[0] != Long.MAX_VALUE) {
        add(messages, chunk, nextMs[0]);
      }
    }
    if (overdue.isEmpty()) {
      overdueSinceMs = Long.MAX_VALUE;
    }
    return taken;
  }
}
