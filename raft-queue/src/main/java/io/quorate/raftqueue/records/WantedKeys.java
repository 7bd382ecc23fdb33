package io.quorate.raftqueue.records;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.stream.IntStream;

/** The {@link Keys} that a pass over the index looks for. Immutable. */
final class WantedKeys {
  private static final int SIEVE_MASK = (1 << 16) - 1;

  private final int[] wanted;

  /** Nearly all other keys fail here, before the search in {@link #wanted}. */
  private final boolean[] sieve = new boolean[SIEVE_MASK + 1];

  WantedKeys(IntStream keys) {
    wanted = keys.sorted().toArray();
    Arrays.stream(wanted).forEach(key -> sieve[key & SIEVE_MASK] = true);
  }

  boolean has(int key) {
    return sieve[key & SIEVE_MASK] && Arrays.binarySearch(wanted, key) >= 0;
  }

  /** A search spends most of its time here. */
  boolean hasAnyOf(ByteBuffer keys) {
    int end = keys.limit();
    for (int at = keys.position(); at < end; at += Integer.BYTES) {
      if (has(keys.getInt(at))) {
        return true;
      }
    }
    return false;
  }
}
