package io.quorate.raftqueue.queue;

import io.quorate.log.v1.UnfinishedCancellation;
import io.quorate.raftqueue.queue.storage.Column;
import io.quorate.raftqueue.queue.storage.QueueMessages;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/**
 * Finds the delayed messages of a queue that a cancellation removes. A Bloom filter of the {@link
 * Column#DELAY_KEY} for each chunk says where to look: ten million messages take 25 MiB here.
 *
 * <p>It is no part of the state: a replica builds it from the column at its first cancellation.
 */
final class DelayKeys {

  private static final int FILTER_BITS = 4_096;
  private static final int BITS_OF_KEY = 4;
  private static final int MIN_SIZE = 100;

  private final QueueMessages messages;

  /** By the first position of the chunk. */
  private final TreeMap<Long, BitSet> filters = new TreeMap<>();

  /** At this size the filters of chunks that are gone are removed. */
  private int maxSize = MIN_SIZE;

  DelayKeys(QueueMessages messages) {
    this.messages = messages;
    for (long chunk : messages.chunksWith(Column.DELAY_KEY)) {
      messages.forEachValue(chunk, Column.DELAY_KEY, this::add);
    }
  }

  void add(long position, long key) {
    BitSet filter =
        filters.computeIfAbsent(messages.chunkOf(position), chunk -> new BitSet(FILTER_BITS));
    for (int i = 0; i < BITS_OF_KEY; i++) {
      filter.set(bit(key, i));
    }
    if (filters.size() > maxSize) {
      filters.keySet().removeIf(chunk -> !messages.hasChunk(chunk));
      maxSize = Math.max(MIN_SIZE, 2 * filters.size());
    }
  }

  private static int bit(long key, int number) {
    return (int) (key >>> (1 + 12 * number)) & (FILTER_BITS - 1);
  }

  private static boolean mayHave(BitSet filter, long key) {
    for (int i = 0; i < BITS_OF_KEY; i++) {
      if (!filter.get(bit(key, i))) {
        return false;
      }
    }
    return true;
  }

  /**
   * The first positions of the messages that a cancellation removes, in order. One that was
   * requeued may wait for a retry, but it has been due before.
   */
  List<Long> find(UnfinishedCancellation wanted, int max) {
    List<Long> found = new ArrayList<>();
    long from = wanted.getFromPosition();
    long firstChunk = Objects.requireNonNullElse(filters.floorKey(from), from);
    for (Map.Entry<Long, BitSet> filter : filters.tailMap(firstChunk).entrySet()) {
      if (found.size() == max || filter.getKey() >= wanted.getBelowPosition()) {
        break;
      }
      if (mayHave(filter.getValue(), wanted.getKey())) {
        messages.forEachValue(
            filter.getKey(),
            Column.DELAY_KEY,
            (position, key) -> {
              if (key == wanted.getKey()
                  && found.size() < max
                  && removes(wanted, messages, position)) {
                found.add(position);
              }
            });
      }
    }
    return found;
  }

  static boolean removes(UnfinishedCancellation wanted, QueueMessages messages, long position) {
    return messages.value(Column.DELAY_KEY, position) == wanted.getKey()
        && position >= wanted.getFromPosition()
        && position < wanted.getBelowPosition()
        && messages.value(Column.READY_AT, position) > wanted.getAfterMs()
        && messages.deliveryCount(position) == 0
        && !messages.isDeadLetter(position);
  }
}
