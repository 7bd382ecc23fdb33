package io.quorate.raftqueue.queue.storage;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The messages that a replica has after some committed entry, as ranges of positions. A range may
 * include removed messages, but a message outside the ranges is gone for good. Immutable.
 *
 * @param ranges for each queue with messages, in rising order: the first position of each range,
 *     and the position after it
 */
public record KeptMessages(Map<Long, List<Long>> ranges) {
  /** The positions of a queue from one up to, and without, another. */
  record Range(long queueId, long from, long to) {}

  /**
   * A replica that is behind still has in a queue what the trash has collected since, and must not
   * give it up. So the origin of these messages counts too.
   */
  static KeptMessages of(Collection<QueueMessages> queues) {
    List<Range> all = new ArrayList<>();
    for (QueueMessages queue : queues) {
      for (Chunk chunk : queue.index().all()) {
        all.add(
            new Range(
                queue.queueId(), chunk.first + chunk.next(0), chunk.first + chunk.last() + 1));
      }
      if (queue.origin != null && queue.count() > 0) {
        all.add(queue.origin);
      }
    }
    // The ranges of a queue can overlap with those of its entries in the trash.
    all.sort(Comparator.comparingLong(Range::from));
    Map<Long, List<Long>> ranges = new HashMap<>();
    for (Range range : all) {
      List<Long> bounds = ranges.computeIfAbsent(range.queueId(), id -> new ArrayList<>());
      long from = range.from();
      long to = range.to();
      if (!bounds.isEmpty() && bounds.get(bounds.size() - 1) >= from) {
        to = Math.max(to, bounds.remove(bounds.size() - 1));
      } else {
        bounds.add(from);
      }
      bounds.add(to);
    }
    return new KeptMessages(ranges);
  }

  /** Whether a queue may have a message from one position up to, and without, another. */
  public boolean mayHaveAny(long queueId, long from, long to) {
    List<Long> bounds = ranges.getOrDefault(queueId, List.of());
    int found = Collections.binarySearch(bounds, from);
    int next = found >= 0 ? found + 1 : -found - 1;
    return next % 2 == 1 || (next < bounds.size() && bounds.get(next) < to);
  }
}
