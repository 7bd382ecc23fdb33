package io.quorate.chaos.differential;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Generates tables of arguments and headers. */
final class Values {

  /** Longer than any case runs, so that no result depends on a clock. */
  static final int LONG_MILLIS = 3_600_000;

  static final long TEN_YEARS = 315_360_000_000L;

  /** Each type of AMQP, and the values at which checks change their mind. */
  private static final List<@Nullable Object> ODD =
      Arrays.asList(
          -1,
          0,
          (byte) 1,
          (short) 2,
          255,
          256,
          LONG_MILLIS,
          1L << 32,
          TEN_YEARS,
          TEN_YEARS + 1,
          Long.MAX_VALUE,
          Long.MIN_VALUE,
          1.5,
          (double) LONG_MILLIS,
          2f,
          new BigDecimal("2.5"),
          "" + LONG_MILLIS,
          "",
          "text",
          "Größe",
          "true",
          true,
          false,
          null,
          "text".getBytes(StandardCharsets.UTF_8),
          Date.from(Instant.ofEpochSecond(LONG_MILLIS)),
          List.of(),
          List.of("text", 1),
          Map.of(),
          Map.of("field", 1));

  /** A name with the values that programs usually give it. */
  record Key(String name, List<Object> usual) {}

  private Values() {}

  static Key key(String name, Object... usual) {
    return new Key(name, List.of(usual));
  }

  static @Nullable Object odd(Case source) {
    return ODD.get(source.random.nextInt(ODD.size()));
  }

  static @Nullable Object of(Case source, Key key, int oddPercent) {
    return source.isChosen(oddPercent) ? odd(source) : source.pick(key.usual());
  }

  /** A table with at most so many of the keys. */
  static Map<String, @Nullable Object> table(
      Case source, List<Key> keys, int most, int oddPercent) {
    Map<String, @Nullable Object> table = new TreeMap<>();
    for (int left = source.random.nextInt(most + 1); left > 0; left--) {
      Key key = source.pick(keys);
      table.put(key.name(), of(source, key, oddPercent));
    }
    return table;
  }

  /** A table of names and values in turn, which the caller can change. */
  static Map<String, @Nullable Object> table(Object... namesAndValues) {
    Map<String, @Nullable Object> table = new TreeMap<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      table.put((String) namesAndValues[i], namesAndValues[i + 1]);
    }
    return table;
  }

  /** A copy in which one key is added, changed, removed, or has another type; or an equal one. */
  static Map<String, @Nullable Object> varied(
      Case source, Map<String, @Nullable Object> table, List<Key> keys) {
    Map<String, @Nullable Object> varied = new TreeMap<>(table);
    List<Key> present = keys.stream().filter(key -> table.containsKey(key.name())).toList();
    Key key = source.pick(present.isEmpty() || source.isChosen(30) ? keys : present);
    switch (source.random.nextInt(5)) {
      case 0 -> varied.remove(key.name());
      case 1 -> varied.replaceAll((name, value) -> widened(value));
      case 2, 3 -> varied.put(key.name(), of(source, key, 20));
      default -> {}
    }
    return varied;
  }

  private static @Nullable Object widened(@Nullable Object value) {
    return value instanceof Integer number ? (Object) number.longValue() : value;
  }
}
