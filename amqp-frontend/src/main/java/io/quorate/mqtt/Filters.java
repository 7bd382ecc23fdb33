package io.quorate.mqtt;

import io.quorate.mqtt.protocol.Topics;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Values by topic filters. Filters with wildcards at the same levels have one shape, and a topic
 * matches at most one filter of a shape. So a match costs one look-up for each shape, however many
 * filters there are, and unlike in a tree a filter of many levels takes no more memory than its
 * text.
 */
final class Filters<V> {

  private final Map<String, V> exact = new HashMap<>(2);

  /** The shape of {@code site/+/door/#} is {@code /+//#}. */
  private final Map<String, Shape<V>> byShape = new LinkedHashMap<>(2);

  private int size;

  private static String shape(String filter) {
    StringBuilder shape = new StringBuilder();
    filter.chars().filter(c -> c == '/' || c == '+' || c == '#').forEach(shape::appendCodePoint);
    return shape.toString();
  }

  /** Returns the value that it replaces. */
  @Nullable V put(String filter, V value) {
    Map<String, V> values = exact;
    if (Topics.hasWildcard(filter)) {
      Shape<V> shape = byShape.computeIfAbsent(shape(filter), Shape::new);
      shape.maxLength = Math.max(shape.maxLength, filter.length());
      values = shape.values;
    }
    V replaced = values.put(filter, value);
    size += replaced == null ? 1 : 0;
    return replaced;
  }

  @Nullable V get(String filter) {
    Map<String, V> values = valuesLike(filter);
    return values == null ? null : values.get(filter);
  }

  @Nullable V remove(String filter) {
    Map<String, V> values = valuesLike(filter);
    V removed = values == null ? null : values.remove(filter);
    if (values != null && removed != null) {
      size--;
      if (values.isEmpty() && Topics.hasWildcard(filter)) {
        byShape.remove(shape(filter));
      }
    }
    return removed;
  }

  private @Nullable Map<String, V> valuesLike(String filter) {
    if (!Topics.hasWildcard(filter)) {
      return exact;
    }
    Shape<V> shape = byShape.get(shape(filter));
    return shape == null ? null : shape.values;
  }

  int size() {
    return size;
  }

  /** The look-ups that a match costs. */
  int shapeCount() {
    return byShape.size();
  }

  Stream<String> filters() {
    return Stream.concat(Stream.of(exact), byShape.values().stream().map(shape -> shape.values))
        .flatMap(values -> values.keySet().stream());
  }

  /** Returns its steps, which are linear in the topic and the filters together. */
  long forEachMatch(String topic, Consumer<V> action) {
    V own = exact.get(topic);
    if (own != null) {
      action.accept(own);
    }
    long steps = topic.length();
    if (byShape.isEmpty()) {
      return steps;
    }
    int[] ends = levelEnds(topic);
    StringBuilder filter = new StringBuilder();
    for (Shape<V> shape : byShape.values()) {
      filter.setLength(0);
      V value = shape.fill(filter, topic, ends) ? shape.values.get(filter.toString()) : null;
      steps += 1 + filter.length();
      if (value != null) {
        action.accept(value);
      }
    }
    return steps;
  }

  private static int[] levelEnds(String topic) {
    int[] ends = new int[8];
    int count = 0;
    for (int i = 0; i <= topic.length(); i++) {
      if (i == topic.length() || topic.charAt(i) == '/') {
        ends = count < ends.length ? ends : Arrays.copyOf(ends, 2 * count);
        ends[count++] = i;
      }
    }
    return Arrays.copyOf(ends, count);
  }

  /** The filters that have their wildcards at the same levels. */
  private static final class Shape<V> {
    final String signs;
    final Map<String, V> values = new LinkedHashMap<>(2);

    /** No filter is longer. */
    int maxLength;

    Shape(String signs) {
      this.signs = signs;
    }

    /** Writes the only filter of this shape that a topic matches; false if there can be none. */
    boolean fill(StringBuilder filter, String topic, int[] ends) {
      if (topic.startsWith("$") && !signs.startsWith("/")) {
        return false;
      }
      int level = 0;
      for (int i = 0; i <= signs.length(); i++, level++) {
        if (signs.startsWith("#", i)) {
          filter.append('#');
          return true;
        }
        if (level == ends.length) {
          return false;
        }
        int from = level == 0 ? 0 : ends[level - 1] + 1;
        if (signs.startsWith("+", i)) {
          filter.append(signs.charAt(i++));
        } else if (filter.length() + ends[level] - from > maxLength) {
          return false;
        } else {
          filter.append(topic, from, ends[level]);
        }
        if (i < signs.length()) {
          filter.append('/');
        }
      }
      return level == ends.length;
    }
  }
}
