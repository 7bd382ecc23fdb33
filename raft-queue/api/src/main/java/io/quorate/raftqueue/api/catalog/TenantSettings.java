package io.quorate.raftqueue.api.catalog;

import com.google.protobuf.ByteString;
import io.quorate.message.v1.Message;
import java.nio.charset.StandardCharsets;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * How a queue tells its tenants apart, and the caps of each tenant. {@link QueueSettings#UNLIMITED}
 * stands for no cap.
 *
 * @param header the header that names the tenant of a message; null if its routing key does
 * @param deliveryIntervalNanos the time between two deliveries; 0 without a cap on their rate
 * @param maxLength how many messages may wait, also for a delay or a retry
 */
public record TenantSettings(
    @Nullable String header, long maxUnacked, long deliveryIntervalNanos, long maxLength) {
  private static final String ROUTING_KEY = "routing-key";
  private static final String HEADER_PREFIX = "header:";

  /** Whether a value is one of {@link QueueArgument.Values#TENANT_KEY}. */
  public static boolean isKey(@Nullable Object value) {
    return ROUTING_KEY.equals(value) || headerOf(value) != null;
  }

  private static @Nullable String headerOf(@Nullable Object key) {
    String name =
        key instanceof String text && text.startsWith(HEADER_PREFIX)
            ? text.substring(HEADER_PREFIX.length())
            : "";
    // A space after the colon would silently make one tenant of all messages.
    return name.isEmpty() || !name.equals(name.strip()) ? null : name;
  }

  /** Returns null if these values name no key. */
  static @Nullable TenantSettings of(Function<QueueArgument, @Nullable Object> values) {
    Object key = values.apply(QueueArgument.TENANT_KEY);
    if (!isKey(key)) {
      return null;
    }
    return new TenantSettings(
        headerOf(key),
        limit(QueueArgument.TENANT_MAX_UNACKED, values),
        QueueSettings.intervalNanos(limit(QueueArgument.TENANT_MAX_DELIVERY_RATE, values)),
        limit(QueueArgument.TENANT_MAX_LENGTH, values));
  }

  private static long limit(QueueArgument row, Function<QueueArgument, @Nullable Object> values) {
    return row.limitOf(values.apply(row));
  }

  /**
   * The value that names the tenant of a message; null if it names none.
   *
   * @param headers reads a header of a message in the format of any protocol
   */
  public @Nullable Object nameOf(
      Message message, BiFunction<Message, String, @Nullable Object> headers) {
    return header == null ? message.getRoutingKey() : headers.apply(message, header);
  }

  /** What identifies the tenant with this value of the key: a number is the same as its text. */
  public static @Nullable Object identity(@Nullable Object name) {
    return name == null || name instanceof byte[] ? name : KeyHeaders.text(name);
  }

  /** The name of a tenant for people. Octets that are no text appear in hexadecimal. */
  public static String show(Object name) {
    if (name instanceof byte[] octets && ByteString.copyFrom(octets).isValidUtf8()) {
      return new String(octets, StandardCharsets.UTF_8);
    }
    return KeyHeaders.text(name);
  }

  /** Whether a ready message may have to wait although a consumer is free. */
  public boolean capsDeliveries() {
    return maxUnacked != QueueSettings.UNLIMITED || deliveryIntervalNanos > 0;
  }
}
