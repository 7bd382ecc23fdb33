package io.quorate.frontend.core.connection;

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
    if (add(what) > limit) {
      remove(what);
      return false;
    }
    return true;
  }

  /** Counts one more, and returns the new count. */
  public long add(String what) {
    return counts.merge(what, 1L, Long::sum);
  }

  public long count(String what) {
    return counts.getOrDefault(what, 0L);
  }

  public void remove(String what) {
    counts.computeIfPresent(what, (key, count) -> count == 1 ? null : count - 1);
  }
}
