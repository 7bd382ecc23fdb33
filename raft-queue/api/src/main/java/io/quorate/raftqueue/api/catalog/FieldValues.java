package io.quorate.raftqueue.api.catalog;

import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The values of arguments and headers. Their equality ignores the width of an integer or a float,
 * since clients choose it freely. Other types differ: {@code 1}, {@code 1.0}, {@code "1"} and
 * {@code true} are not equal. The order of the fields of a table is ignored.
 */
public final class FieldValues {
  private FieldValues() {}

  /** Clients choose the width of an integer as they like. */
  public static boolean isInteger(@Nullable Object value) {
    return value instanceof Integer
        || value instanceof Long
        || value instanceof Short
        || value instanceof Byte;
  }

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
}
