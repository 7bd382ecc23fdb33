package io.quorate.raftqueue.records;

import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;

/** A set of marks or positions, as spans of consecutive numbers. For one thread at a time. */
public final class Spans {
  private long[] firsts = new long[4];
  private long[] lasts = new long[4];
  private int size;
  private boolean isSorted = true;

  /** Both ends belong to the span. */
  public void add(long first, long last) {
    if (size > 0 && first > lasts[size - 1] && first - 1 == lasts[size - 1]) {
      lasts[size - 1] = last;
      return;
    }
    if (size == firsts.length) {
      firsts = Arrays.copyOf(firsts, 2 * size);
      lasts = Arrays.copyOf(lasts, 2 * size);
    }
    isSorted &= size == 0 || first > lasts[size - 1];
    firsts[size] = first;
    lasts[size++] = last;
  }

  /** Adds a result of {@link #ends}. */
  public void addAll(List<Long> ends) {
    for (int i = 0; i + 1 < ends.size(); i += 2) {
      add(ends.get(i), ends.get(i + 1));
    }
  }

  /** The first and the last number of each span, in rising order. */
  public List<Long> ends() {
    sort();
    return LongStream.range(0, 2L * size)
        .mapToObj(at -> (at % 2 == 0 ? firsts : lasts)[(int) (at / 2)])
        .toList();
  }

  /** The number of spans, of which some may overlap. */
  public int size() {
    return size;
  }

  /** It must not be empty. */
  public long first() {
    sort();
    return firsts[0];
  }

  boolean has(long number) {
    sort();
    int at = Arrays.binarySearch(firsts, 0, size, number);
    return at >= 0 || (at < -1 && number <= lasts[-at - 2]);
  }

  /** One number of each group of {@link Keys#NEIGHBOUR_BITS} that a span touches. */
  LongStream neighbourhoods() {
    sort();
    return LongStream.range(0, size)
        .flatMap(
            at ->
                LongStream.rangeClosed(
                    firsts[(int) at] >> Keys.NEIGHBOUR_BITS,
                    lasts[(int) at] >> Keys.NEIGHBOUR_BITS))
        .map(group -> group << Keys.NEIGHBOUR_BITS);
  }

  /** How many numbers {@link #neighbourhoods} has. */
  long countNeighbourhoods() {
    sort();
    long count = 0;
    for (int at = 0; at < size; at++) {
      count += (lasts[at] >> Keys.NEIGHBOUR_BITS) - (firsts[at] >> Keys.NEIGHBOUR_BITS) + 1;
    }
    return count;
  }

  /** The union of spans stays the same if their firsts and their lasts are sorted apart. */
  private void sort() {
    if (isSorted) {
      return;
    }
    Arrays.sort(firsts, 0, size);
    Arrays.sort(lasts, 0, size);
    int merged = 0;
    for (int at = 1; at < size; at++) {
      if (firsts[at] > lasts[merged] && firsts[at] - 1 != lasts[merged]) {
        firsts[++merged] = firsts[at];
      }
      lasts[merged] = lasts[at];
    }
    size = merged + 1;
    isSorted = true;
  }
}
