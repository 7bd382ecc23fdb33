package io.quorate.raftqueue.queue;

import io.quorate.log.v1.Drop;
import io.quorate.log.v1.LetterRoute;
import io.quorate.message.v1.Message;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.message.DeadLetterFormat;
import org.jspecify.annotations.Nullable;

/**
 * A message that its queue did not keep, for the dead-letter exchange. Forwarding it again has no
 * effect: the target queues take each number of a queue once.
 *
 * @param queueId the queue that it was in
 * @param number rises in that queue
 * @param floor all dead letters of the queue below this number were forwarded
 * @param route that of the queue's settings, else {@link QueueState#routeOfLetter}
 * @param isByNewLimit see {@code Column.BY_NEW_LIMIT}
 */
public record DeadLetter(
    long queueId,
    long number,
    long floor,
    Drop.Reason reason,
    Message message,
    @Nullable LetterRoute route,
    boolean isByNewLimit) {

  /** What has become of a dead letter that was forwarded. */
  public enum Fate {
    /** All its queues have it. */
    TAKEN,
    /** It is dropped: it would go round in a cycle. */
    CYCLE,
    /** It is dropped: no queue is bound. */
    UNROUTABLE,
    /** It is dropped: a queue is full or deleted. */
    REFUSED,
    /** It stays and no queue has it, so it may come again under another number. */
    UNWANTED,
    /** It stays and a queue may have it, so it has to come again under the same number. */
    UNSETTLED
  }

  /** The value of the column has the number, then the bit {@link #PARKED}, then the reason. */
  private static final int REASON_BITS = 3;

  /** With each departed node the numbers skip to a new series, at the next multiple of 2^40. */
  static final int SERIES_BITS = 40;

  /** See {@code ParkLetters}. */
  static final long PARKED = 4;

  /** Before the number of the queue; the names of other producers do not begin with it. */
  private static final String PRODUCER = "#";

  /** Null if the settings name no dead-letter exchange. */
  public static @Nullable LetterRoute routeOf(QueueSettings settings) {
    String exchange = settings.deadLetterExchange();
    String key = settings.deadLetterRoutingKey();
    if (exchange == null) {
      return null;
    }
    LetterRoute.Builder route =
        LetterRoute.newBuilder()
            .setExchange(exchange)
            .setIsAtLeastOnce(settings.keepsDeadLetters());
    return (key == null ? route : route.setRoutingKey(key)).build();
  }

  public DeadLetter withRoute(LetterRoute other) {
    return other.equals(route)
        ? this
        : new DeadLetter(queueId, number, floor, reason, message, other, isByNewLimit);
  }

  /** The producer that numbers the dead letters of this queue. */
  public String producer() {
    return producerOf(queueId);
  }

  public static String producerOf(long queueId) {
    return PRODUCER + queueId;
  }

  /** In RabbitMQ's words. */
  public String reasonText() {
    return switch (reason) {
      case EXPIRED -> "expired";
      case LENGTH -> "maxlen";
      case DELIVERY_LIMIT -> "delivery_limit";
      case ACKED -> "acked";
      case REJECTED, UNRECOGNIZED -> "rejected";
    };
  }

  public DeadLetterFormat.Death death(
      QueueDefinition source, LetterRoute by, long timeMs, int level) {
    return new DeadLetterFormat.Death(
        source.declaredName(),
        reasonText(),
        timeMs,
        by.getExchange(),
        by.hasRoutingKey() ? by.getRoutingKey() : null,
        number,
        level);
  }

  /** The stream of an acked message, by the present settings of its queue; null without one. */
  public @Nullable String historyStream(QueueSettings settings) {
    String present = settings.historyStream();
    return present == null && route != null ? route.getRoutingKey() : present;
  }

  /** An acked message as it was published. */
  public Message messageForHistory() {
    return message.toBuilder().clearFailures().clearAnnotations().clearMark().build();
  }

  public static boolean isProducer(String name) {
    return name.startsWith(PRODUCER);
  }

  /** The queue whose dead letters a producer numbers. */
  public static long queueId(String producer) {
    return Long.parseLong(producer.substring(PRODUCER.length()));
  }

  /** The value of the column {@code DEAD_LETTER}. */
  static long value(long number, Drop.Reason reason) {
    return number << REASON_BITS | reason.getNumber();
  }

  /** The value that is so many numbers higher. */
  public static long advance(long value, long numbers) {
    return value + (numbers << REASON_BITS);
  }

  public static long number(long value) {
    return value >> REASON_BITS;
  }

  static Drop.Reason reason(long value) {
    return Drop.Reason.forNumber((int) (value & PARKED - 1));
  }

  public static boolean isParked(long value) {
    return (value & PARKED) != 0;
  }

  /** How many numbers a later dead letter is ahead of an earlier one, within its own series. */
  public static long distance(long earlierValue, long laterValue) {
    long later = number(laterValue);
    return later - Math.max(number(earlierValue), later >> SERIES_BITS << SERIES_BITS);
  }
}
