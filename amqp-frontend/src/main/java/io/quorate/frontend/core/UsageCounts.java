package io.quorate.frontend.core;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Counts what users and virtual hosts use on this node, for their limits. Thread-safe. */
public final class UsageCounts {

  public static final long NO_LIMIT = Long.MAX_VALUE;

  private final Map<String, Long> counts = new ConcurrentHashMap<>();

  /**
   * Counts one more.
   *
   * @return false if the limit is reached; then it does not count
   */
  public boolean add(String what, long limit) {
    long count = counts.merge(what, 1L, Long::sum);
    if (count > limit) {
      remove(what);
      return false;
    }
    return true;
  }

  public void remove(String what) {
    counts.computeIfPresent(what, (key, count) -> count == 1 ? null : count - 1);
  }
}
