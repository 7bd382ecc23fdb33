package io.quorate.frontend.message;

import io.quorate.amqp10.protocol.Symbol;
import io.quorate.raftqueue.api.catalog.FieldValues;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.message.PublishOptions;
import java.util.Date;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The annotations of AMQP 1.0 that say when a message is delivered at the earliest. As with {@code
 * x-delay}, a value of another type or below 1 asks for nothing.
 */
public final class DeliveryTime {

  /** A timestamp, or milliseconds since 1970 as JMS sends them. */
  private static final Symbol TIME = new Symbol("x-opt-delivery-time");

  /** Milliseconds from the publish on. */
  private static final Symbol DELAY = new Symbol("x-opt-delivery-delay");

  /** The end of the year 9999. Queues add to a time, which must not overflow. */
  private static final long LATEST_MS = 253_402_300_799_999L;

  private DeliveryTime() {}

  /** The time that annotations name, in milliseconds since 1970; 0 without one. */
  @SuppressWarnings("JavaUtilDate") // the codec reads a timestamp as one
  public static long timeMs(Map<?, ?> annotations) {
    Object time = annotations.get(TIME);
    return Math.min(positive(time instanceof Date date ? date.getTime() : time), LATEST_MS);
  }

  private static long delayMs(Map<?, ?> annotations) {
    return Math.min(positive(annotations.get(DELAY)), QueueArgument.MAX_MILLIS);
  }

  private static long positive(@Nullable Object value) {
    Object plain = value == null ? null : HeaderValues.toBasic(value); // it can be unsigned
    return plain instanceof Number number && FieldValues.isInteger(plain)
        ? Math.max(0, number.longValue())
        : 0;
  }

  /** The options of a published message with the time or else the delay of its annotations. */
  static PublishOptions addTo(PublishOptions options, Map<?, ?> annotations) {
    long timeMs = timeMs(annotations);
    long delayMs = delayMs(annotations);
    if (timeMs > 0) {
      return options.notBefore(timeMs, System.currentTimeMillis());
    }
    return delayMs > 0 ? options.withDelay(delayMs) : options;
  }

  /**
   * Negates the delay in the annotations of a delayed message, so that it does not wait again when
   * a consumer passes it on. Returns whether these annotations have delayed the message.
   */
  static boolean markServed(Map<Object, @Nullable Object> annotations) {
    long delayMs = delayMs(annotations);
    if (delayMs > 0) {
      annotations.put(DELAY, -delayMs);
    }
    return delayMs > 0 || timeMs(annotations) > 0;
  }
}
