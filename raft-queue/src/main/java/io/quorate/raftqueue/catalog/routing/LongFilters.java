package io.quorate.raftqueue.catalog.routing;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntConsumer;

/**
 * The MQTT filters that are too long for a binding key, and have the same key. They are compared
 * only with messages that match this key, because rights were checked for the key. As nodes of the
 * trie, their thousands of levels would also take a hundred times their size.
 */
final class LongFilters {

  /** By the filter in the form of a binding key. */
  private final Map<String, DestinationSet> byFilter = new LinkedHashMap<>(2);

  void add(String filter, Destination destination) {
    byFilter.computeIfAbsent(filter, key -> new DestinationSet()).add(destination);
  }

  void remove(String filter, Destination destination) {
    DestinationSet destinations = Objects.requireNonNull(byFilter.get(filter));
    destinations.remove(destination);
    if (destinations.isEmpty()) {
      byFilter.remove(filter);
    }
  }

  boolean isEmpty() {
    return byFilter.isEmpty();
  }

  void match(String[] words, List<Routes> found, IntConsumer onSteps) {
    byFilter.forEach(
        (filter, destinations) -> {
          if (matches(filter, words, onSteps)) {
            found.add(destinations.routes());
          }
        });
  }

  private static boolean matches(String filter, String[] words, IntConsumer onSteps) {
    int at = 0;
    int word = 0;
    while (at <= filter.length() && word < words.length) {
      String level = isLevel(filter, at, "*") ? "*" : words[word];
      if (isLastHash(filter, at) || !isLevel(filter, at, level)) {
        break;
      }
      at += level.length() + 1;
      word++;
    }
    onSteps.accept(1 + word + at / Long.BYTES);
    return isLastHash(filter, at) || (at > filter.length() && word == words.length);
  }

  private static boolean isLastHash(String filter, int at) {
    return at == filter.length() - 1 && filter.charAt(at) == '#';
  }

  private static boolean isLevel(String filter, int at, String level) {
    int end = at + level.length();
    return (end == filter.length() || (end < filter.length() && filter.charAt(end) == '.'))
        && filter.startsWith(level, at);
  }
}
