package io.quorate.raftqueue.fetch;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Ranges that follow each other in a target. A position counts the bytes of that target. */
final class Ranges {
  private final List<Range> ranges;

  /** The position at which each range begins, and then the end of the last one. */
  private final long[] starts;

  Ranges(List<Range> all) {
    ranges = all.stream().filter(range -> range.length() > 0).toList();
    starts = new long[ranges.size() + 1];
    for (int i = 0; i < ranges.size(); i++) {
      starts[i + 1] = Math.addExact(starts[i], ranges.get(i).length());
    }
  }

  long bytes() {
    return starts[ranges.size()];
  }

  /** Returns the parts between two positions. */
  List<Range> between(long from, long to) {
    int found = Arrays.binarySearch(starts, from);
    List<Range> parts = new ArrayList<>();
    for (int i = found >= 0 ? found : -found - 2; starts[i] < to; i++) {
      Range range = ranges.get(i);
      long first = Math.max(from, starts[i]);
      long end = Math.min(to, starts[i + 1]);
      parts.add(new Range(range.file(), range.offset() + first - starts[i], end - first));
    }
    return parts;
  }
}
