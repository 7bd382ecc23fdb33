package io.quorate.streams;

import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * The ids of a named publisher that are not confirmed. A stream remembers only the highest id, and
 * takes each lower one for a duplicate. So no id may be stored before an open one below it: its
 * repetition would be confirmed and lost.
 *
 * <p>Ids are unsigned. Appends are answered in their order.
 */
final class OpenIds {

  /** Beyond it the last range grows, so ids that the client has skipped count as refused. */
  static final int MAX_RANGES = 1_000;

  /** The last id of each range by its first. */
  private final TreeMap<Long, Long> refused = new TreeMap<>(Long::compareUnsigned);

  private int inFlight;
  private long highestSent;
  private long highestAnswered;

  /** The id that the stream must have reached before it may take this one. */
  OptionalLong before(long id) {
    if (inFlight > 0 && isBelow(highestAnswered, id)) {
      return OptionalLong.of(lower(highestSent, id - 1));
    }
    Map.Entry<Long, Long> range = refused.lowerEntry(id);
    return range == null ? OptionalLong.empty() : OptionalLong.of(lower(range.getValue(), id - 1));
  }

  /** Whether an id can follow another in one append: it is higher, and passes no open one. */
  boolean canFollow(long previous, long id) {
    return isBelow(previous, id)
        && (id - 1 == previous || !isBelow(previous, before(id).orElse(previous)));
  }

  void onSent(long[] ids) {
    inFlight++;
    highestSent = higher(highestSent, ids[ids.length - 1]);
  }

  void onAnswered(long[] ids, boolean isConfirmed) {
    long last = ids[ids.length - 1];
    inFlight--;
    highestAnswered = higher(highestAnswered, last);
    if (!isConfirmed) {
      for (long id : ids) {
        addRefused(id);
      }
      return;
    }
    while (!refused.isEmpty() && !isBelow(last, refused.firstKey())) {
      long end = refused.pollFirstEntry().getValue();
      if (isBelow(last, end)) {
        refused.put(last + 1, end);
      }
    }
  }

  private void addRefused(long id) {
    Map.Entry<Long, Long> range = refused.floorEntry(id);
    if (range != null && (!isBelow(range.getValue(), id) || range.getValue() == id - 1)) {
      refused.put(range.getKey(), higher(range.getValue(), id));
      return;
    }
    refused.put(id, id);
    if (refused.size() > MAX_RANGES) {
      long end = refused.pollLastEntry().getValue();
      refused.put(refused.lastKey(), end);
    }
  }

  private static boolean isBelow(long id, long other) {
    return Long.compareUnsigned(id, other) < 0;
  }

  private static long lower(long id, long other) {
    return isBelow(id, other) ? id : other;
  }

  private static long higher(long id, long other) {
    return isBelow(id, other) ? other : id;
  }
}
