package io.quorate.raftqueue.raft.ratis.group;

import java.util.Collection;
import java.util.Map;
import java.util.NavigableMap;

/**
 * Decides how much of the log before its snapshot a replica keeps for members that are behind. A
 * member gets either the entries that it lacks or the whole snapshot, so the entries are kept while
 * they are the smaller of the two.
 *
 * @param segments bytes of each log segment, by its first index
 * @param lastIndex of the log
 */
record KeptLog(NavigableMap<Long, Long> segments, long lastIndex) {

  /** The commit index of a member that nobody has heard since the others started. */
  static final long UNKNOWN = -1;

  /**
   * Returns the first entry to keep; {@link Long#MAX_VALUE} for none.
   *
   * @param commitIndexes of the members
   * @param maxBytes of the log from that entry on
   * @param maxEntries of the log from that entry on
   */
  long firstIndex(Collection<Long> commitIndexes, long maxBytes, long maxEntries) {
    long first = Long.MAX_VALUE;
    long earliest = earliestWithin(maxBytes, maxEntries);
    for (long commitIndex : commitIndexes) {
      // The member has this entry, but the next append names its term.
      long needed = commitIndex == UNKNOWN ? earliest : commitIndex;
      if (needed >= earliest) {
        first = Math.min(first, needed);
      }
    }
    return first;
  }

  /** Returns the first entry of the last segments that are within the limits together. */
  private long earliestWithin(long maxBytes, long maxEntries) {
    long earliest = Long.MAX_VALUE;
    long bytes = 0;
    for (Map.Entry<Long, Long> segment : segments.descendingMap().entrySet()) {
      bytes += segment.getValue();
      if (bytes >= maxBytes || lastIndex - segment.getKey() >= maxEntries) {
        break;
      }
      earliest = segment.getKey();
    }
    return earliest;
  }
}
