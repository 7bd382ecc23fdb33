package io.quorate.raftqueue.catalog.routing;

import java.math.BigDecimal;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Descriptions and sizes of AMQP table values. */
public final class TableValues {

  private static final int MAX_DESCRIBED_CHARS = 64;

  private static final Map<Class<?>, String> TYPE_NAMES =
      Map.ofEntries(
          Map.entry(Boolean.class, "bool"),
          Map.entry(Byte.class, "byte"),
          Map.entry(Short.class, "short"),
          Map.entry(Integer.class, "signedint"),
          Map.entry(Long.class, "long"),
          Map.entry(Float.class, "float"),
          Map.entry(Double.class, "double"),
          Map.entry(BigDecimal.class, "decimal"),
          Map.entry(String.class, "longstr"),
          Map.entry(byte[].class, "binary"),
          Map.entry(Date.class, "timestamp"),
          Map.entry(List.class, "array"),
          Map.entry(Map.class, "table"));

  private TableValues() {}

  /** The AMQP name of the type of a value, for error texts. */
  public static String typeName(@Nullable Object value) {
    for (Map.Entry<Class<?>, String> type : TYPE_NAMES.entrySet()) {
      if (type.getKey().isInstance(value)) {
        return type.getValue();
      }
    }
    return value == null ? "void" : value.getClass().getSimpleName();
  }

  /** A value and its type, for error texts. Short, and the same on every machine. */
  public static String describe(@Nullable Object value) {
    String type = "of type '" + typeName(value) + "'";
    return value == null || hasParts(value)
        ? "a value " + type
        : "the value " + describeValue(value) + " " + type;
  }

  /** A value in quotes; for tables, lists and byte arrays the type only. */
  public static String describeValue(@Nullable Object value) {
    if (value == null || hasParts(value)) {
      return "a value of type '" + typeName(value) + "'";
    }
    // Not Date.toString, which depends on the time zone.
    String text = value instanceof Date date ? date.toInstant().toString() : value.toString();
    boolean cut = text.length() > MAX_DESCRIBED_CHARS;
    return "'" + (cut ? text.substring(0, MAX_DESCRIBED_CHARS) + "…" : text) + "'";
  }

  private static boolean hasParts(Object value) {
    return value instanceof byte[] || value instanceof List || value instanceof Map;
  }

  /** About how much memory a value takes, in bytes. */
  public static long memory(@Nullable Object value) {
    if (value instanceof String text) {
      return 56 + text.length();
    } else if (value instanceof byte[] bytes) {
      return 16 + bytes.length;
    } else if (value instanceof List<?> list) {
      return 56 + list.stream().mapToLong(one -> 8 + memory(one)).sum();
    } else if (value instanceof Map<?, ?> map) {
      return 56
          + map.entrySet().stream()
              .mapToLong(entry -> 48 + memory(entry.getKey()) + memory(entry.getValue()))
              .sum();
    }
    return 24;
  }
}
