package io.quorate.bridge.migration;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExtraRoom;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.stats.QueueStats;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Gives queues {@link ExtraRoom} for the time of a migration, and takes it back afterwards. */
record Limits(QuorateSide quorate) {

  /** For the properties of the messages that clients publish here. */
  private static final long BASE_BYTES = 16 << 20;

  /** The size of a message's properties, until larger ones are seen. */
  private static final long PROPERTY_BYTES = 4 << 10;

  private static final int REPLY_SECONDS = 10;

  /** The settings without the extra room. */
  static QueueSettings own(Catalog catalog, QueueDefinition queue) {
    return catalog.settings(queue.withArguments(ExtraRoom.NONE.into(queue.arguments())));
  }

  /**
   * The room in which RabbitMQ's backlog pushes nothing out of a full queue.
   *
   * @param held the messages here if all of the backlog has to fit; otherwise 0, so that publishers
   *     that are faster than the consumers still meet a limit
   */
  static ExtraRoom needed(
      QueueSettings own, long backlog, long held, long heldBytes, long propertyBytes) {
    long messages = backlog == 0 ? 0 : Math.max(own.maxLength(), held + backlog - own.maxLength());
    long ofBacklog =
        backlog == 0
            ? 0
            : ExtraRoom.add(
                Math.max(own.maxBytes(), heldBytes),
                backlog * Math.max(PROPERTY_BYTES, propertyBytes));
    return new ExtraRoom(
        own.maxLength() == QueueSettings.UNLIMITED ? 0 : messages,
        own.maxBytes() == QueueSettings.UNLIMITED ? 0 : ExtraRoom.add(ofBacklog, BASE_BYTES));
  }

  /** Gives a queue the room that it needs without a backlog in RabbitMQ. */
  void widen(QueueDefinition queue, QueueSettings own) throws IOException {
    if (own.limitsLength() && !queue.isStream()) {
      widen(queue, needed(own, 0, 0, 0, 0));
    }
  }

  void widen(QueueDefinition queue, ExtraRoom needed) throws IOException {
    change(
        queue,
        has ->
            new ExtraRoom(
                Math.max(has.messages(), needed.messages()),
                Math.max(has.bytes(), needed.bytes())));
  }

  /**
   * Shrinks the extra room of all queues with their backlogs.
   *
   * @return whether any queue had some
   */
  boolean narrow() throws IOException {
    Catalog catalog = quorate.broker().catalog();
    List<QueueDefinition> widened =
        catalog.queues().stream()
            .filter(
                queue ->
                    queue.has(QueueRole.Rule.IS_MIGRATED)
                        && !ExtraRoom.of(queue.arguments()).equals(ExtraRoom.NONE))
            .toList();
    Map<Long, QueueStats> all = quorate.stats(widened, REPLY_SECONDS);
    for (QueueDefinition queue : widened) {
      QueueStats stats = all.get(queue.ref().id());
      QueueSettings own = own(catalog, queue);
      if (stats != null) {
        change(
            queue,
            has ->
                new ExtraRoom(
                    stats.messages() <= own.maxLength()
                        ? 0
                        : Math.min(has.messages(), stats.messages()),
                    stats.payload() <= own.maxBytes()
                        ? 0
                        : Math.min(has.bytes(), stats.payload())));
      }
    }
    return !widened.isEmpty();
  }

  private void change(QueueDefinition known, UnaryOperator<ExtraRoom> rule) throws IOException {
    QueueDefinition queue = quorate.broker().catalog().queue(known.ref().id());
    if (queue == null) {
      return;
    }
    ExtraRoom has = ExtraRoom.of(queue.arguments());
    ExtraRoom next = rule.apply(has);
    if (!next.equals(has)) {
      quorate.change(
          new CatalogChange.PutQueueArguments(queue.ref().id(), next.into(queue.arguments())));
      Blocking.await(quorate.broker().redeclare(queue.ref()), REPLY_SECONDS);
    }
  }
}
