package io.quorate.frontend.message;

import io.quorate.amqp.protocol.BasicProperties;
import io.quorate.raftqueue.api.message.Messages;
import java.util.Date;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Properties of a message by the names that RabbitMQ's administration has for them. */
public final class PropertyNames {

  private PropertyNames() {}

  /** Those that the message has. */
  public static Map<String, Object> decode(BasicProperties properties) {
    Map<String, Object> named = new LinkedHashMap<>();
    put(named, "content_type", properties.contentType());
    put(named, "content_encoding", properties.contentEncoding());
    put(named, "headers", properties.headers());
    put(named, "delivery_mode", properties.deliveryMode());
    put(named, "priority", properties.priority());
    put(named, "correlation_id", properties.correlationId());
    put(named, "reply_to", properties.replyTo());
    put(named, "expiration", properties.expiration());
    put(named, "message_id", properties.messageId());
    put(named, "timestamp", properties.timestamp());
    put(named, "type", properties.type());
    put(named, "user_id", properties.userId());
    put(named, "app_id", properties.appId());
    put(named, "cluster_id", properties.clusterId());
    return named;
  }

  private static void put(Map<String, Object> named, String name, @Nullable Object value) {
    if (value != null) {
      named.put(name, value);
    }
  }

  /**
   * @throws IllegalArgumentException if a name or a value is invalid; the text tells why
   */
  public static BasicProperties encode(Map<String, Object> named) {
    for (String name : named.keySet()) {
      if (!Messages.PROPERTIES.contains(name)) {
        throw new IllegalArgumentException(
            "unknown property '"
                + name
                + "': expected one of "
                + String.join(", ", Messages.PROPERTIES));
      }
    }
    return new BasicProperties(
        text(named, "content_type"),
        text(named, "content_encoding"),
        headers(named),
        octet(named, "delivery_mode"),
        octet(named, "priority"),
        text(named, "correlation_id"),
        text(named, "reply_to"),
        text(named, "expiration"),
        text(named, "message_id"),
        number(named, "timestamp"),
        text(named, "type"),
        text(named, "user_id"),
        text(named, "app_id"),
        text(named, "cluster_id"));
  }

  /** Numbers are welcome: {@code expiration} is a text with a number. */
  private static @Nullable String text(Map<String, Object> named, String name) {
    Object value = named.get(name);
    return value == null ? null : value.toString();
  }

  private static @Nullable Long number(Map<String, Object> named, String name) {
    Object value = named.get(name);
    if (value == null) {
      return null;
    }
    if (value instanceof Date date) { // of a header, or of an expression
      return date.getTime() / 1_000;
    }
    try {
      return Long.valueOf(value.toString());
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          "invalid " + name + ": expected an integer, got '" + value + "'", e);
    }
  }

  private static @Nullable Integer octet(Map<String, Object> named, String name) {
    Long value = number(named, name);
    if (value != null && (value < 0 || value > 255)) {
      throw new IllegalArgumentException("invalid " + name + ": expected 0 to 255, got " + value);
    }
    return value == null ? null : value.intValue();
  }

  private static @Nullable Map<String, @Nullable Object> headers(Map<String, Object> named) {
    Object value = named.get("headers");
    if (value == null) {
      return null;
    }
    if (!(value instanceof Map<?, ?> table)) {
      throw new IllegalArgumentException("invalid headers: expected names with values");
    }
    Map<String, @Nullable Object> headers = new LinkedHashMap<>();
    table.forEach((name, header) -> headers.put(String.valueOf(name), header));
    return headers;
  }
}
