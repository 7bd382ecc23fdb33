package io.quorate.mqtt;

import io.quorate.mqtt.protocol.Topics;
import java.util.Collection;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the retained messages for some filters. Topics and filters multiply, so it works in turns.
 * Not thread-safe.
 */
final class RetainedSearch {
  private static final int STEPS_IN_A_TURN = 1 << 20;

  private final NavigableMap<String, RetainedIndex.Entry> entries;
  private final NavigableMap<Long, Integer> found = new TreeMap<>();

  /** The filters with wildcards that are still to be searched for. */
  private final NavigableMap<String, Filters<String>> byPrefix = new TreeMap<>();

  /** The name at which the search for the first prefix goes on; null at its start. */
  private @Nullable String nextName;

  RetainedSearch(NavigableMap<String, RetainedIndex.Entry> entries, Collection<String> filters) {
    this.entries = entries;
    for (String filter : filters) {
      if (Topics.hasWildcard(filter)) {
        byPrefix.computeIfAbsent(prefix(filter), key -> new Filters<>()).put(filter, filter);
      } else {
        add(entries.get(Topics.storedName(filter)));
      }
    }
  }

  /** What the stored names of all matching topics begin with. The filter a/# matches a. */
  private static String prefix(String filter) {
    String prefix = filter.split("\\+|/?#", 2)[0];
    return prefix.substring(0, Math.min(prefix.length(), Topics.KEPT_CHARS - 1));
  }

  private void add(RetainedIndex.@Nullable Entry entry) {
    if (entry != null) {
      found.put(entry.position(), entry.bytes());
    }
  }

  /** Searches for one turn. Returns whether the search is complete. */
  boolean advance() {
    long steps = 0;
    while (!byPrefix.isEmpty()) {
      String prefix = byPrefix.firstKey();
      Filters<String> filters = byPrefix.firstEntry().getValue();
      for (Map.Entry<String, RetainedIndex.Entry> next :
          entries.tailMap(nextName == null ? prefix : nextName, true).entrySet()) {
        String name = next.getKey();
        if (!name.startsWith(prefix)) {
          break;
        } else if (steps >= STEPS_IN_A_TURN) {
          nextName = name;
          return false;
        } else if (Topics.isShortened(name)) {
          steps += name.length();
          add(next.getValue());
        } else {
          steps += filters.forEachMatch(name, filter -> add(next.getValue()));
        }
      }
      byPrefix.remove(prefix);
      nextName = null;
    }
    return true;
  }

  /**
   * The sizes of messages by their positions: those that match a filter, and those with long topics
   * that may.
   */
  NavigableMap<Long, Integer> found() {
    return found;
  }
}
