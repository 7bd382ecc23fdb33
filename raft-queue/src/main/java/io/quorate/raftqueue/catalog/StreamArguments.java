package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.CatalogChange.DeclareQueue;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueType;
import io.quorate.raftqueue.catalog.CommandResult.Refused;
import io.quorate.raftqueue.catalog.routing.TableValues;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What declarations of streams and of queues must not have, in RabbitMQ's words. */
final class StreamArguments {

  /** RabbitMQ checks it for streams, and ignores it for queues. */
  private static final String FILTER_SIZE = "x-stream-filter-size-bytes";

  private static final long MAX_SEGMENT_BYTES = 3_000_000_000L;

  private StreamArguments() {}

  /** Refuses an argument of streams for a queue, and one of queues for a stream. */
  static @Nullable Refused checkNames(DeclareQueue command) {
    QueueType type = QueueType.of(command.arguments());
    for (QueueArgument row : QueueArgument.values()) {
      if (!row.isOf(type) && command.arguments().containsKey(row.label())) {
        return Refusals.precondition(
            "invalid arg '%s' for %s of queue type rabbit_%s_queue: it is for %s"
                .formatted(
                    row.label(),
                    Refusals.queue(command.vhost(), command.name()),
                    type.name().toLowerCase(Locale.ROOT),
                    type == QueueType.STREAM ? "queues" : "streams"));
      }
    }
    return null;
  }

  /** For a stream. These arguments have no effect here, but applications should stay portable. */
  static @Nullable Refused checkTuning(Map<String, Object> arguments) {
    if (arguments.get(QueueArgument.MAX_SEGMENT_SIZE.label()) instanceof Number bytes
        && bytes.longValue() > MAX_SEGMENT_BYTES) {
      return Refusals.precondition(
          "Exceeded max value for x-stream-max-segment-size-bytes: expected at most %d, got %s"
              .formatted(MAX_SEGMENT_BYTES, bytes));
    }
    Object size = arguments.getOrDefault(FILTER_SIZE, 16);
    return size instanceof Number bytes && bytes.longValue() >= 16 && bytes.longValue() <= 255
        ? null
        : Refusals.precondition(
            "Invalid value for  %s: expected 16 to 255, got %s"
                .formatted(FILTER_SIZE, TableValues.describe(size)));
  }

  /** Streams and queues keep their messages in different forms, so neither becomes the other. */
  static @Nullable Refused checkChange(QueueDefinition before, QueueDefinition after) {
    return before.isStream() == after.isStream()
        ? null
        : Refusals.precondition(
            "the type of %s cannot change from %s to %s"
                .formatted(
                    Refusals.queue(before.vhost(), before.name()), before.type(), after.type()));
  }
}
