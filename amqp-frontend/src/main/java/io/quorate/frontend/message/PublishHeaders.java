package io.quorate.frontend.message;

import io.quorate.raftqueue.api.PublishOptions;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.RefusedException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Headers that tell queues how to take a message, for every protocol. Applications use the same
 * names for purposes of their own, so a header that demands nothing passes unchanged.
 */
public final class PublishHeaders {

  /** Header with the name of a producer that numbers its messages. */
  public static final String PRODUCER = "x-producer";

  /** Header with the number of a message. */
  public static final String SEQUENCE = "x-sequence";

  /** Header with the epoch of the producer. */
  public static final String EPOCH = "x-producer-epoch";

  /** Header with the lowest number that may be published again. */
  public static final String SEQUENCE_FLOOR = "x-sequence-floor";

  /** Header with the milliseconds that the message waits before it is ready. */
  public static final String DELAY = "x-delay";

  /** Header with the history of a dead letter. */
  public static final String DEATHS = "x-death";

  /**
   * Headers of a numbered message that consumers do not see: a consumer that publishes the message
   * again would repeat its number, and the queue would not take it.
   */
  public static final Set<String> HIDDEN = Set.of(PRODUCER, SEQUENCE, EPOCH, SEQUENCE_FLOOR);

  private static final long MAX_DELAY_MS = (1L << 32) - 1;
  private static final int MAX_PRODUCER_LENGTH = 255;
  private static final Pattern DIGITS = Pattern.compile("[+-]?[0-9]{1,18}");

  private PublishHeaders() {}

  /**
   * What a message demands of the queues.
   *
   * @param ttlMs and {@code priority} as {@link PublishOptions} has them
   * @param isDelaying whether the message is published to an exchange that delays messages
   * @throws RefusedException if a header is invalid
   */
  public static PublishOptions options(
      Map<String, Object> headers, long ttlMs, int priority, boolean isDelaying) {
    PublishOptions.Number number = number(headers);
    long delayMs = delay(headers.get(DELAY), isDelaying);
    long group = PublishOptions.group(headers.get(PublishOptions.GROUP));
    return ttlMs == QueueSettings.UNLIMITED
            && number == null
            && priority < 0
            && delayMs == 0
            && group == 0
        ? PublishOptions.NONE
        : new PublishOptions(ttlMs, delayMs, priority, number, group);
  }

  /**
   * Milliseconds that a message waits before it is ready. A delay that was served is negative. An
   * integer counts at every exchange. A delaying exchange also reads strings and floating-point
   * numbers, as RabbitMQ's plugin does, since some clients can send nothing else.
   */
  private static long delay(@Nullable Object value, boolean isDelaying) {
    long delayMs = 0;
    if (value instanceof Number number && (isDelaying || isInteger(number))) {
      delayMs = number.longValue();
    } else if (isDelaying && value instanceof String text && DIGITS.matcher(text).matches()) {
      delayMs = Long.parseLong(text);
    }
    if (delayMs > MAX_DELAY_MS) {
      throw invalid(DELAY, "an integer up to " + MAX_DELAY_MS);
    }
    return Math.max(0, delayMs);
  }

  /** The number that the producer gave the message; null unless it has both headers. */
  private static PublishOptions.@Nullable Number number(Map<String, Object> headers) {
    if (!headers.containsKey(PRODUCER) || !headers.containsKey(SEQUENCE)) {
      return null;
    }
    if (!(headers.get(PRODUCER) instanceof String producer)
        || producer.isEmpty()
        || producer.length() > MAX_PRODUCER_LENGTH
        || producer.startsWith("#")) {
      throw invalid(PRODUCER, "a string of 1 to 255 characters that begins without #");
    }
    long sequence = positive(headers, SEQUENCE);
    if (sequence == 0) {
      throw invalid(SEQUENCE, "an integer above 0");
    }
    return new PublishOptions.Number(
        producer, positive(headers, EPOCH), sequence, positive(headers, SEQUENCE_FLOOR));
  }

  /** 0 without the header. */
  private static long positive(Map<String, Object> headers, String name) {
    Object value = headers.get(name);
    if (value == null) {
      return 0;
    }
    if (!isInteger(value) || ((Number) value).longValue() < 0) {
      throw invalid(name, "an integer above 0");
    }
    return ((Number) value).longValue();
  }

  private static RefusedException invalid(String header, String expected) {
    return new RefusedException(
        RefusedException.Reason.PRECONDITION_FAILED,
        "invalid header '%s': expected %s".formatted(header, expected));
  }

  /** For a protocol whose headers are all strings: reads the numbers that queues look for. */
  static Map<String, Object> withNumbers(Map<String, Object> strings) {
    if (!strings.containsKey(DELAY) && !strings.containsKey(SEQUENCE)) {
      return strings;
    }
    Map<String, Object> headers = new HashMap<>(strings);
    for (String name : List.of(DELAY, SEQUENCE, EPOCH, SEQUENCE_FLOOR)) {
      if (strings.get(name) instanceof String text && DIGITS.matcher(text).matches()) {
        headers.put(name, Long.parseLong(text));
      }
    }
    return headers;
  }

  public static boolean isInteger(@Nullable Object value) {
    return value instanceof Byte
        || value instanceof Short
        || value instanceof Integer
        || value instanceof Long;
  }
}
