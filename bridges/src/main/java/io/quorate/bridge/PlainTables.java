package io.quorate.bridge;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Tables with only the types that JSON has, so that those from different sources can be equal. */
public final class PlainTables {

  private PlainTables() {}

  @SuppressWarnings("NullAway") // a table of AMQP can hold null
  public static Map<String, Object> of(Map<?, ?> table) {
    Map<String, Object> plain = new TreeMap<>();
    table.forEach((key, value) -> plain.put(String.valueOf(key), plainValue(value)));
    return plain;
  }

  private static @Nullable Object plainValue(@Nullable Object value) {
    if (value instanceof Map<?, ?> table) {
      return of(table);
    } else if (value instanceof List<?> list) {
      List<@Nullable Object> plain = new ArrayList<>();
      list.forEach(item -> plain.add(plainValue(item)));
      return plain;
    } else if (value instanceof byte[] bytes) {
      return new String(bytes, UTF_8);
    } else if (value instanceof Date date) {
      return date.toInstant().getEpochSecond();
    } else if (value instanceof Byte || value instanceof Short || value instanceof Integer) {
      return ((Number) value).longValue();
    } else if (value instanceof Number number && !(value instanceof Long)) {
      return number.doubleValue();
    }
    return value;
  }
}
