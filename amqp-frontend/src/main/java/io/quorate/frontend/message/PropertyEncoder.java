package io.quorate.frontend.message;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.quorate.amqp.protocol.BasicProperties;
import io.quorate.amqp.protocol.ContentHeader;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Encodes properties that the broker changes; all others pass through as octets. */
public final class PropertyEncoder {

  private PropertyEncoder() {}

  /** Adds a header, or replaces one of the same name. */
  public static ByteString withHeader(ByteString encoded, String name, Object value) {
    BasicProperties properties = ContentHeader.of(0, encoded.toByteArray()).properties();
    Map<String, @Nullable Object> before = properties.headers();
    Map<String, @Nullable Object> headers =
        before == null ? new LinkedHashMap<>() : new LinkedHashMap<>(before);
    headers.put(name, value);
    return encode(properties, headers, properties.replyTo());
  }

  /** Encodes properties with other headers and another {@code reply-to}. */
  static ByteString encode(
      BasicProperties properties,
      @Nullable Map<String, @Nullable Object> headers,
      @Nullable String replyTo) {
    return encode(properties, headers, replyTo, properties.expiration());
  }

  /** Encodes properties with other headers and without {@code expiration}. */
  static ByteString encodeWithoutExpiration(
      BasicProperties properties, Map<String, @Nullable Object> headers) {
    return encode(properties, headers, properties.replyTo(), null);
  }

  private static ByteString encode(
      BasicProperties properties,
      @Nullable Map<String, @Nullable Object> headers,
      @Nullable String replyTo,
      @Nullable String expiration) {
    return UnsafeByteOperations.unsafeWrap(
        ContentHeader.encode(
            new BasicProperties(
                properties.contentType(),
                properties.contentEncoding(),
                headers,
                properties.deliveryMode(),
                properties.priority(),
                properties.correlationId(),
                replyTo,
                expiration,
                properties.messageId(),
                properties.timestamp(),
                properties.type(),
                properties.userId(),
                properties.appId(),
                properties.clusterId())));
  }
}
