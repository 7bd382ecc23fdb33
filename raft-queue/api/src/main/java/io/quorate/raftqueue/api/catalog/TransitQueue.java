package io.quorate.raftqueue.api.catalog;

import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A queue between a queue and a bridge to another cluster. While it has a consumer, the cluster
 * moves messages into it and numbers them, so that the other cluster takes each once. Policies do
 * not apply to it; in exchange it has a fixed limit.
 */
public final class TransitQueue {

  /** The argument that names the queue from which its messages come. */
  public static final String OF = "x-transit-of";

  /**
   * From level 3 on it begins the producer of a message's number: the message is as its source
   * stored it, and is transformed when it is delivered.
   */
  public static final String UNTRANSFORMED = "stored-";

  /** A queue with its name and this suffix ends it: its messages return, and both are deleted. */
  public static final String END = ".end";

  /** Stands between the name of the source and twelve hexadecimal digits. */
  public static final String INFIX = ".transit-";

  private static final Pattern END_MARKER =
      Pattern.compile("(?s).*" + Pattern.quote(INFIX) + "[0-9a-f]{12}" + Pattern.quote(END));

  /** How many messages it gets in advance: enough for each step of their way to be busy. */
  public static final int WINDOW = 8_000;

  /** Leaves room for the messages of an earlier leader. */
  private static final long MAX_LENGTH = 2L * WINDOW;

  private static final String OVERFLOW = "reject-publish";

  private TransitQueue() {}

  public static Map<String, Object> arguments(String source) {
    return Map.of(
        OF, source, "x-queue-type", "classic", "x-max-length", MAX_LENGTH, "x-overflow", OVERFLOW);
  }

  /** The queue from which its messages come; null if these are not a transit queue's arguments. */
  public static @Nullable String source(Map<String, ?> arguments) {
    return arguments.get(OF) instanceof String source
            && arguments.get("x-max-length") instanceof Number length
            && length.longValue() == MAX_LENGTH
            && OVERFLOW.equals(arguments.get("x-overflow"))
        ? source
        : null;
  }

  /** Whether a queue is named like one that {@linkplain #END ends} a bridge's transit queue. */
  static boolean isEndMarker(String name) {
    return name.endsWith(END) && END_MARKER.matcher(name).matches();
  }

  /** One of these that gets its messages from a queue; null if none does. */
  public static @Nullable QueueDefinition of(QueueDefinition source, List<QueueDefinition> all) {
    for (QueueDefinition transit : all) {
      if (transit.vhost().equals(source.vhost())
          && source.name().equals(source(transit.arguments()))) {
        return transit;
      }
    }
    return null;
  }

  /** Whether a queue can have one. The readers of a stream do not take its messages. */
  public static boolean fits(QueueDefinition source) {
    return source.ref().replicated()
        && !source.autoDelete()
        && !source.type().equals("stream")
        && source.role() != QueueRole.TRANSIT;
  }
}
