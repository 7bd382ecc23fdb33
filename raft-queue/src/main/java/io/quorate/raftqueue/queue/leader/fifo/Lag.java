package io.quorate.raftqueue.queue.leader.fifo;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Tells from two counts for how long the oldest of some messages has waited, so that no message
 * needs a time. If fewer have left since a look than were waiting at that look, one of those still
 * waits, in whatever order they leave.
 */
final class Lag {

  /** All that waited at this time can have left when so many have left in all. */
  private record Mark(long nanos, long departed) {}

  private static final int MAX_MARKS = 64;

  /** The oldest comes first. */
  private final List<Mark> marks = new ArrayList<>(0);

  /**
   * Returns a lower bound of the longest wait, in milliseconds.
   *
   * @param departed how many have left so far
   */
  long look(long departed, long waiting, long nowNanos) {
    long all = departed + waiting;
    // Messages can also vanish without being counted, for example in a purge.
    marks.replaceAll(mark -> mark.departed() > all ? new Mark(mark.nanos(), all) : mark);
    marks.removeIf(mark -> mark.departed() <= departed);
    if (waiting <= 0) {
      return 0;
    }
    if (marks.size() == MAX_MARKS) {
      marks.remove(densest());
    }
    marks.add(new Mark(nowNanos, all));
    return TimeUnit.NANOSECONDS.toMillis(nowNanos - marks.get(0).nanos());
  }

  /** The index of the mark whose neighbours are closest to each other, so that it tells least. */
  private int densest() {
    int found = 1;
    for (int i = 2; i < marks.size() - 1; i++) {
      if (gapAround(i) < gapAround(found)) {
        found = i;
      }
    }
    return found;
  }

  private long gapAround(int index) {
    return marks.get(index + 1).nanos() - marks.get(index - 1).nanos();
  }
}
