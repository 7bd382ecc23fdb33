package io.quorate.amqp.channel;

import io.quorate.amqp.Errors;
import io.quorate.amqp.protocol.ProtocolException;
import io.quorate.frontend.core.consuming.StreamOptions;
import io.quorate.raftqueue.api.catalog.FieldValues;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Checks the arguments of {@code basic.consume}. */
final class ConsumerArguments {

  static final String PRIORITY = "x-priority";

  private ConsumerArguments() {}

  /**
   * {@code x-priority}, 0 if absent.
   *
   * @throws ProtocolException if an argument is wrong or would be silently ignored
   */
  static long priority(Map<String, @Nullable Object> arguments, QueueDefinition queue) {
    for (String name : arguments.keySet()) {
      if (queue.isStream() ? name.equals(PRIORITY) : StreamOptions.ARGUMENTS.contains(name)) {
        throw Errors.argumentOfOtherType(name, queue);
      }
    }
    if (!arguments.containsKey(PRIORITY)) {
      return 0;
    }
    Object priority = arguments.get(PRIORITY);
    if (FieldValues.isInteger(priority)) {
      return ((Number) priority).longValue();
    }
    throw Errors.invalidQueueArgument(
        PRIORITY, queue.name(), queue.vhost(), "expected integer, got '" + priority + "'");
  }
}
