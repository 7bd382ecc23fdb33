package io.quorate.raftqueue.api.catalog;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The header {@code x-delay}, as an exchange of the type {@code x-delayed-message} reads it. */
public final class DelayHeader {

  public static final String NAME = "x-delay";

  /** The type of the exchanges that delay messages. */
  public static final String EXCHANGE_TYPE = "x-delayed-message";

  private static final Pattern DECIMAL = Pattern.compile("[+-]?[0-9]{1,32}(\\.[0-9]{1,32})?");

  private DelayHeader() {}

  /**
   * Milliseconds that a message waits; 0 if the value is no delay. Text and fractions count, since
   * some clients can send nothing else. As with RabbitMQ's plugin, a delay that was served is
   * negative. No message waits for more than ten years.
   */
  public static long millis(@Nullable Object value) {
    return Math.min(asked(value), QueueArgument.MAX_MILLIS);
  }

  /** A number beyond ten years is mostly something else, such as a timestamp. */
  public static boolean isTooLong(@Nullable Object value) {
    return asked(value) > QueueArgument.MAX_MILLIS;
  }

  private static long asked(@Nullable Object value) {
    Object read = value instanceof byte[] text ? new String(text, StandardCharsets.UTF_8) : value;
    double millis = 0;
    if (read instanceof Number number) {
      millis = number.doubleValue();
    } else if (read instanceof String text && DECIMAL.matcher(text).matches()) {
      millis = Double.parseDouble(text);
    }
    return millis > 0 ? (long) millis : 0;
  }

  /** Whether a message passes a delaying exchange: the first, or one further on its route. */
  public static boolean passesDelayingExchange(
      Catalog catalog, String vhost, String exchange, List<String> keys, RoutedMessage message) {
    ExchangeDefinition first = catalog.exchange(vhost, exchange);
    if (first == null || isDelaying(first)) {
      return first != null;
    }
    return RouteProbe.after(catalog, first, keys, message).stream()
        .anyMatch(DelayHeader::isDelaying);
  }

  private static boolean isDelaying(ExchangeDefinition exchange) {
    return exchange.type().equals(EXCHANGE_TYPE);
  }
}
