package io.quorate.chaos.differential;

import com.google.gson.Gson;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.LongString;
import com.rabbitmq.client.Method;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Date;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Turns methods, properties and table values of AMQP 0-9-1 into texts that can be compared. */
final class Fields {

  private static final Gson GSON = new Gson();

  private Fields() {}

  /** The fields of a method that a broker has sent. */
  static Map<String, String> of(Method method) {
    Map<String, String> fields = new LinkedHashMap<>();
    GSON.toJsonTree(method)
        .getAsJsonObject()
        .asMap()
        .forEach((name, value) -> fields.put(name, withoutRandomNames(value.getAsString())));
    return fields;
  }

  /** A method that a client sends, without the fields that are false, 0 or an empty table. */
  static String describe(Method method) {
    StringBuilder description = new StringBuilder(method.protocolMethodName());
    for (Field field : method.getClass().getDeclaredFields()) {
      Object value = Modifier.isStatic(field.getModifiers()) ? null : read(field, method);
      if (Boolean.TRUE.equals(value)) {
        description.append(' ').append(field.getName());
      } else if (value != null && !Set.of("false", "0", "{}").contains(text(value))) {
        description.append(' ').append(field.getName()).append('=').append(text(value));
      }
    }
    return description.toString();
  }

  private static @Nullable Object read(Field field, Method method) {
    try {
      field.setAccessible(true);
      return field.get(method);
    } catch (IllegalAccessException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }

  static Map<String, String> of(AMQP.BasicProperties properties) {
    Map<String, @Nullable Object> all = new LinkedHashMap<>();
    all.put("content-type", properties.getContentType());
    all.put("content-encoding", properties.getContentEncoding());
    all.put("delivery-mode", properties.getDeliveryMode());
    all.put("priority", properties.getPriority());
    all.put("correlation-id", properties.getCorrelationId());
    all.put("reply-to", properties.getReplyTo());
    all.put("expiration", properties.getExpiration());
    all.put("message-id", properties.getMessageId());
    all.put("timestamp", properties.getTimestamp());
    all.put("type", properties.getType());
    all.put("user-id", properties.getUserId());
    all.put("app-id", properties.getAppId());
    all.put("cluster-id", properties.getClusterId());
    all.values().removeIf(value -> value == null);
    if (properties.getHeaders() != null) {
      new TreeMap<>(properties.getHeaders())
          .forEach((name, value) -> all.put("header " + name, value));
    }
    Map<String, String> fields = new LinkedHashMap<>();
    all.forEach((name, value) -> fields.put(name, withoutRandomNames(text(value))));
    return fields;
  }

  private static String withoutRandomNames(String text) {
    return text.contains("amq.")
        ? text.replaceAll("(amq\\.(gen-|ctag-|rabbitmq\\.reply-to\\.))[\\w.=+/-]+", "$1…")
        : text;
  }

  /** A table value with its type, in the manner of Java's literals. */
  static String text(@Nullable Object value) {
    if (value instanceof String || value instanceof LongString) {
      return "'" + value.toString().replace("\n", "\\n").replace("\r", "\\r") + "'";
    } else if (value instanceof Map<?, ?> table) {
      return table.entrySet().stream()
          .map(field -> field.getKey() + "=" + text(field.getValue()))
          .sorted()
          .collect(Collectors.joining(", ", "{", "}"));
    } else if (value instanceof List<?> array) {
      return array.stream().map(Fields::text).collect(Collectors.joining(", ", "[", "]"));
    } else if (value instanceof byte[] bytes) {
      return "0x" + HexFormat.of().formatHex(bytes);
    } else if (value instanceof Date time) {
      // Cases send times of the last century, so a later one is from the broker's clock.
      long seconds = time.toInstant().getEpochSecond();
      return seconds > 1_000_000_000 ? "now" : "time(" + seconds + ")";
    } else if (value instanceof Byte || value instanceof Short) {
      return value + (value instanceof Byte ? "b" : "s");
    } else if (value instanceof Long || value instanceof Float) {
      return value + (value instanceof Long ? "L" : "f");
    }
    return value instanceof BigDecimal ? value + "m" : String.valueOf(value);
  }

  static String body(byte[] body) {
    return body.length > 100 ? body.length + " bytes" : new String(body, StandardCharsets.UTF_8);
  }
}
