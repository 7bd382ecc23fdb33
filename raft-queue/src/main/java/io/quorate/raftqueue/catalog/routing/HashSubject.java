package io.quorate.raftqueue.catalog.routing;

import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The part of a message that an {@code x-consistent-hash} exchange hashes: the routing key, the
 * header named by {@code hash-header}, or the property named by {@code hash-property}. Messages
 * without that header or property have the same destination.
 */
interface HashSubject {

  /** The argument that names a header. */
  String HEADER = "hash-header";

  /** The argument that names a property. */
  String PROPERTY = "hash-property";

  /** The valid values of {@link #PROPERTY}. */
  Set<String> PROPERTIES = Set.of("message_id", "correlation_id", "timestamp");

  /** The hash of a message. */
  long hash(String routingKey, MessageView message);

  /** Why the arguments of an exchange are invalid, or null. */
  static @Nullable String problem(Map<String, Object> arguments) {
    for (String name : new String[] {HEADER, PROPERTY}) {
      if (arguments.containsKey(name) && !(arguments.get(name) instanceof String)) {
        return "invalid arg '"
            + name
            + "': received "
            + TableValues.describe(arguments.get(name))
            + ", expected a string";
      }
    }
    if (arguments.containsKey(HEADER) && arguments.containsKey(PROPERTY)) {
      return "hash-header and hash-property are mutually exclusive";
    }
    Object property = arguments.get(PROPERTY);
    return property == null || PROPERTIES.contains(property)
        ? null
        : "Unsupported property: "
            + property
            + "; expected message_id, correlation_id or timestamp";
  }

  /**
   * The subject for the arguments of an exchange.
   *
   * @param arguments without a {@link #problem}
   */
  static HashSubject of(Map<String, Object> arguments) {
    if (arguments.get(HEADER) instanceof String header) {
      return (key, message) -> counted(message.headers().get(header), message);
    }
    if (arguments.get(PROPERTY) instanceof String property) {
      return (key, message) -> counted(message.property(property), message);
    }
    return (key, message) -> Hashing.of(message.publishedKey(key));
  }

  private static long counted(@Nullable Object value, MessageView message) {
    message.onSteps(TableValues.memory(value) / Long.BYTES);
    return Hashing.of(value);
  }
}
