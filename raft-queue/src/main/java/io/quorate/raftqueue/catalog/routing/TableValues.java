package io.quorate.raftqueue.catalog.routing;

import static io.quorate.raftqueue.api.catalog.FieldValues.isInteger;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Equality and descriptions of AMQP table values. The width of an integer or a float is ignored,
 * since clients choose it freely. Other types differ: {@code 1}, {@code 1.0}, {@code "1"} and
 * {@code true} are not equal. The order of the fields of a table is ignored.
 */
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

  /** Whether two values are equal. The recursion is as deep as the less nested value. */
  public static boolean same(@Nullable Object a, @Nullable Object b) {
    if (a == null || b == null) {
      return a == b;
    }
    if (isInteger(a)) {
      return isInteger(b) && ((Number) a).longValue() == ((Number) b).longValue();
    }
    if (isFloating(a)) {
      return isFloating(b)
          && Double.compare(((Number) a).doubleValue(), ((Number) b).doubleValue()) == 0;
    }
    if (a instanceof BigDecimal x) {
      return b instanceof BigDecimal y && x.compareTo(y) == 0;
    }
    if (a instanceof byte[] x) {
      return b instanceof byte[] y && Arrays.equals(x, y);
    }
    if (a instanceof List<?> x) {
      return b instanceof List<?> y && sameList(x, y);
    }
    if (a instanceof Map<?, ?> x) {
      return b instanceof Map<?, ?> y && sameTable(x, y);
    }
    return a.equals(b);
  }

  /** A hash that is consistent with {@link #same}. */
  public static int hash(@Nullable Object value) {
    if (value == null) {
      return 0;
    }
    if (isInteger(value)) {
      return Long.hashCode(((Number) value).longValue());
    }
    if (isFloating(value)) {
      return Double.hashCode(((Number) value).doubleValue());
    }
    if (value instanceof BigDecimal decimal) {
      return decimal.stripTrailingZeros().hashCode();
    }
    if (value instanceof byte[] bytes) {
      return Arrays.hashCode(bytes);
    }
    int hash = 1;
    if (value instanceof List<?> list) {
      for (Object element : list) {
        hash = 31 * hash + hash(element);
      }
      return hash;
    }
    if (value instanceof Map<?, ?> table) {
      // A sum, since fields have no order.
      for (Map.Entry<?, ?> field : table.entrySet()) {
        hash += field.getKey().hashCode() ^ (31 * hash(field.getValue()));
      }
      return hash;
    }
    return value.hashCode();
  }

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

  private static boolean isFloating(Object value) {
    return value instanceof Double || value instanceof Float;
  }

  private static boolean sameList(List<?> a, List<?> b) {
    if (a.size() != b.size()) {
      return false;
    }
    for (int i = 0; i < a.size(); i++) {
      if (!same(a.get(i), b.get(i))) {
        return false;
      }
    }
    return true;
  }

  private static boolean sameTable(Map<?, ?> a, Map<?, ?> b) {
    if (a.size() != b.size()) {
      return false;
    }
    for (Map.Entry<?, ?> field : a.entrySet()) {
      if (!b.containsKey(field.getKey()) || !same(field.getValue(), b.get(field.getKey()))) {
        return false;
      }
    }
    return true;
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
