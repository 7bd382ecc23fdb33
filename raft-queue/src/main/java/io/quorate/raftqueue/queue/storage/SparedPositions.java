package io.quorate.raftqueue.queue.storage;

import java.util.Arrays;
import java.util.Collection;
import java.util.stream.LongStream;

/**
 * The positions that a purge leaves in their queue. They are a sorted array, because a tree of half
 * a million of them would hold the shard for too long.
 */
public final class SparedPositions {

  public static final SparedPositions NONE = new SparedPositions(new long[0]);

  private final long[] sorted;

  private SparedPositions(long[] sorted) {
    this.sorted = sorted;
  }

  /** The positions can be in any order, and can repeat. */
  public static SparedPositions of(Collection<Long> positions) {
    long[] all = positions.stream().mapToLong(Long::longValue).toArray();
    Arrays.sort(all);
    int count = 0;
    for (int i = 0; i < all.length; i++) {
      if (count == 0 || all[i] != all[count - 1]) {
        all[count++] = all[i];
      }
    }
    return new SparedPositions(Arrays.copyOf(all, count));
  }

  boolean contains(long position) {
    return Arrays.binarySearch(sorted, position) >= 0;
  }

  /** Whether any lies in a range that includes its start and not its end. */
  boolean anyIn(long from, long limit) {
    return indexOf(from) < indexOf(limit);
  }

  /** Those in such a range, in their order. */
  public LongStream in(long from, long limit) {
    return Arrays.stream(sorted, indexOf(from), indexOf(limit));
  }

  private int indexOf(long position) {
    int found = Arrays.binarySearch(sorted, position);
    return found >= 0 ? found : -found - 1;
  }
}
