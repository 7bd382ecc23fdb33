package io.quorate.frontend.core.consuming;

import io.quorate.frontend.core.Refusals;
import io.quorate.frontend.message.StreamEntries;
import io.quorate.message.v1.Delivery;
import io.quorate.raftqueue.api.catalog.FieldValues;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import io.quorate.raftqueue.api.message.Streams;
import io.quorate.raftqueue.api.stream.StreamAge;
import io.quorate.raftqueue.api.stream.StreamFilter;
import io.quorate.raftqueue.api.stream.StreamStart;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What a consumer wants of a stream.
 *
 * @param start for a consumer with a name only while no offset is stored
 * @param name under which its acks are stored; null without one
 * @param selector of single messages, in the blocks that the filter has passed
 */
public record StreamOptions(
    StreamStart start, StreamFilter filter, @Nullable String name, Predicate<Delivery> selector) {

  public static final String OFFSET = StreamEntries.OFFSET;
  public static final String FILTER = "x-stream-filter";
  public static final String MATCH_UNFILTERED = "x-stream-match-unfiltered";
  public static final String CONSUMER = "x-stream-consumer";

  /** The arguments of a consumer that only streams take. */
  public static final Set<String> ARGUMENTS = Set.of(OFFSET, FILTER, MATCH_UNFILTERED, CONSUMER);

  static final StreamOptions DEFAULT =
      new StreamOptions(StreamStart.NEXT, StreamFilter.ALL, null, delivery -> true);

  /**
   * Reads the arguments of a consumer. As in RabbitMQ, filter values of another type are ignored.
   *
   * @param arguments values of a field table
   * @throws RefusedException if the offset or the name is invalid
   */
  public static StreamOptions of(
      Map<String, ? extends @Nullable Object> arguments, QueueDefinition stream) {
    Object filter = arguments.get(FILTER);
    List<?> values = filter instanceof List<?> list ? list : Collections.singletonList(filter);
    return new StreamOptions(
        arguments.containsKey(OFFSET) ? start(arguments.get(OFFSET), stream) : StreamStart.NEXT,
        StreamFilter.of(
            values.stream().filter(String.class::isInstance).map(String.class::cast).toList(),
            Boolean.TRUE.equals(arguments.get(MATCH_UNFILTERED))),
        arguments.containsKey(CONSUMER) ? name(arguments.get(CONSUMER), stream) : null,
        DEFAULT.selector);
  }

  public StreamOptions selecting(Predicate<Delivery> other) {
    return new StreamOptions(start, filter, name, other);
  }

  private static StreamStart start(@Nullable Object offset, QueueDefinition stream) {
    if (offset instanceof Number number && FieldValues.isInteger(number)) {
      return StreamStart.atOffset(Math.max(0, number.longValue()));
    }
    if (offset instanceof Date time) { // RabbitMQ has whole seconds
      return StreamStart.atTime(Math.max(0, time.getTime()) / 1_000 * 1_000);
    }
    String text =
        offset instanceof byte[] octets
            ? new String(octets, StandardCharsets.UTF_8)
            : String.valueOf(offset);
    return switch (text) {
      case "first" -> StreamStart.FIRST;
      case "last" -> StreamStart.LAST;
      case "next" -> StreamStart.NEXT;
      default -> {
        long ageMs = StreamAge.parseMs(text);
        if (ageMs <= 0) {
          throw invalid(
              OFFSET, stream, "first, last, next, an offset, a time or an age such as 10m", text);
        }
        yield StreamStart.atTime(Math.max(0, System.currentTimeMillis() - ageMs));
      }
    };
  }

  private static String name(@Nullable Object name, QueueDefinition stream) {
    if (name instanceof String text
        && !text.isEmpty()
        && text.getBytes(StandardCharsets.UTF_8).length <= Streams.MAX_NAME_BYTES) {
      return text;
    }
    throw invalid(CONSUMER, stream, "a text of 1 to 255 bytes", String.valueOf(name));
  }

  private static RefusedException invalid(
      String argument, QueueDefinition stream, String expected, String got) {
    return Refusals.refusal(
        Reason.PRECONDITION_FAILED,
        "invalid arg '%s' for queue '%s' in vhost '%s': expected %s, got '%.64s'",
        argument,
        stream.name(),
        stream.vhost(),
        expected,
        got);
  }
}
