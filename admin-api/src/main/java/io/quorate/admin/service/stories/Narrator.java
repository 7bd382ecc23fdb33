package io.quorate.admin.service.stories;

import io.quorate.admin.service.Right;
import io.quorate.admin.service.stories.Plot.Chapter;
import io.quorate.admin.service.stories.Story.StoryStep;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.RecordKind;
import io.quorate.raftqueue.api.records.RecordKind.Shape;
import io.quorate.raftqueue.api.stats.Client;
import io.quorate.raftqueue.api.trash.Advice;
import io.quorate.raftqueue.api.trash.TrashEntry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Words the story of a message for all APIs. It says only what a record says, and names the records
 * that must exist and are missing.
 *
 * @param nodes the node that has each record
 */
record Narrator(
    UserDefinition user,
    Map<Long, KnownQueue> queues,
    Map<MessageRecord, Integer> nodes,
    Whereabouts whereabouts) {

  /**
   * @param visible the chapters that the user may see; at least one
   */
  Story tell(Plot plot, List<Chapter> visible) {
    List<StoryStep> steps = new ArrayList<>();
    List<String> notes = new ArrayList<>(missingFrom(plot));
    for (Chapter chapter : visible) {
      boolean isRestore = plot.isRestore(chapter);
      chapter
          .records()
          .forEach(record -> steps.add(step(record, chapter.has(Shape.TRASH), isRestore)));
      String queue = nameOf(chapter.first().queueId());
      if (lacksDelivery(chapter)) {
        notes.add(
            "a consumer has had it from %s, but that delivery is not recorded".formatted(queue));
      }
      KnownQueue known = queues.get(chapter.first().queueId());
      if (chapter.isOpen() && known != null && known.goneMs() != 0) {
        notes.add(
            "%s was deleted by %s, and no record says that the message had left it before"
                .formatted(queue, Instant.ofEpochMilli(known.goneMs())));
      } else if (chapter.isOpen()) {
        notes.add("no record says that it has left %s".formatted(queue));
      }
    }
    if (visible.size() < plot.chapters().size()) {
      notes.add("it has further steps in queues that you may not read");
    }
    MessageRecord publication =
        visible.stream()
            .map(Chapter::first)
            .filter(record -> record.kind().shape() == Shape.PUBLICATION)
            .findFirst()
            .orElse(null);
    return new Story(
        publication == null ? "" : publication.text(MessageRecord.MESSAGE_ID),
        publication == null ? "" : publication.text(MessageRecord.CORRELATION_ID),
        whereabouts.of(plot, visible, missingFrom(plot).isEmpty()),
        steps,
        notes);
  }

  private static List<String> missingFrom(Plot plot) {
    MessageRecord first = plot.chapters().get(0).first();
    if (first.kind() != RecordKind.PUBLISHED) {
      return List.of("its publication is not recorded");
    }
    List<MessageRecord> all = plot.chapters().stream().map(Chapter::first).toList();
    boolean isExplained =
        all.stream()
            .anyMatch(
                one -> one.kind() == RecordKind.NOT_CONFIRMED || one.kind() == RecordKind.OMITTED);
    long reached =
        all.stream()
            .filter(one -> one.kind().shape() == Shape.ARRIVAL)
            .filter(one -> one.kind() != RecordKind.STORED_DEAD_LETTER)
            .mapToLong(MessageRecord::queueId)
            .distinct()
            .count();
    return isExplained || reached >= first.amount()
        ? List.of()
        : List.of(
            "its arrival is not recorded for %s of the queues of its route"
                .formatted(first.amount() - reached));
  }

  private static boolean lacksDelivery(Chapter stay) {
    return !stay.has(Shape.DELIVERY)
        && stay.records().stream()
            .map(MessageRecord::kind)
            .anyMatch(
                kind ->
                    kind == RecordKind.ACKED
                        || kind == RecordKind.AUTO_ACKED
                        || kind == RecordKind.REJECTED);
  }

  /**
   * @param isKept whether the stay of this record ends in the trash
   * @param isRestore whether that stay begins with a restore from the trash
   */
  private StoryStep step(MessageRecord record, boolean isKept, boolean isRestore) {
    Client client = record.client();
    Client shown = client != null && Right.seesClient(user, client) ? client : null;
    boolean isOfQueue = record.kind().shape() != Shape.PUBLICATION;
    KnownQueue queue = isOfQueue ? queues.get(record.queueId()) : null;
    return new StoryStep(
        record.timeMs(),
        record.kind().label(),
        client == null ? null : nodes.get(record),
        queue != null ? queue.vhost() : client != null ? client.vhost() : "",
        queue == null ? null : queue.name(),
        shown == null ? null : shown.user(),
        shown == null || shown.connection().isEmpty() ? null : shown.connection(),
        textOf(record, describe(record, shown), isKept, isRestore));
  }

  private String describe(MessageRecord record, @Nullable Client shown) {
    Client client = record.client();
    String hidden =
        client == null || client.user().isEmpty()
            ? "a bridge or the operator"
            : "a client of another user";
    String who = shown == null ? hidden : shown.describe();
    return who + ", through node " + nodes.get(record);
  }

  private String nameOf(long queueId) {
    KnownQueue queue = queues.get(queueId);
    return queue == null ? "the deleted queue " + queueId : "queue '" + queue.name() + "'";
  }

  private String textOf(MessageRecord record, String client, boolean isKept, boolean isRestore) {
    String queue = nameOf(record.queueId());
    String then =
        record.amount() == 1 ? ", and became a dead letter" : isKept ? "" : ", and was dropped";
    String removed = (isKept ? "removed from " : "dropped by ") + queue;
    return switch (record.kind()) {
      case PUBLISHED -> "published by " + client + route(record);
      case FORWARDED ->
          (isDirect(record) ? "passed on by " : "published again by ") + client + route(record);
      case NOT_CONFIRMED ->
          "not confirmed: a queue or the quota of the virtual host has refused it, or its"
              + " transaction had no effect";
      case UNANSWERED -> "not confirmed: its node got no answer from the queues";
      case STORED ->
          (isRestore ? "restored from the trash to " : "stored in ") + queue + delay(record);
      case STORED_DEAD_LETTER -> "stored in " + queue + " as a dead letter" + delay(record);
      case REFUSED ->
          "refused by a limit of "
              + queue
              + (Plot.beginsStay(record) ? ", and became a dead letter" : "");
      case DUPLICATE -> "not stored in " + queue + ", which takes it for a duplicate";
      case FENCED -> "refused by " + queue + ", because of its producer's number or epoch";
      case CANCELLATION -> "taken by " + queue + " as a request to cancel delayed messages";
      case NO_QUEUE -> "not stored in " + queue + ", which was deleted";
      case DELIVERED -> "delivered from " + queue + " to " + client;
      case FETCHED -> "fetched from " + queue + " by " + client;
      case WITHHELD -> "not sent from %s to %s: %s".formatted(queue, client, record.text(0));
      case REQUEUED -> "requeued in " + queue;
      case ACKED -> "acknowledged, and removed from " + queue;
      case AUTO_ACKED -> "removed from " + queue + " for a consumer without acknowledgements";
      case REJECTED -> "rejected by its consumer in " + queue + then;
      case EXPIRED -> "expired in " + queue + " by its own time to live (expiration)" + then;
      case EXPIRED_BY_QUEUE -> "expired by the time to live of " + queue + " (message-ttl)" + then;
      case OVER_LENGTH -> "pushed out by the length limit of " + queue + " (max-length)" + then;
      case REPLACED -> "replaced in " + queue + " by a later value of its routing key" + then;
      case DELIVERY_LIMIT -> "reached the delivery limit of " + queue + " (delivery-limit)" + then;
      case CANCELLED -> "cancelled in " + queue + " during its delay";
      case DELETED -> "deleted from " + queue + " by an operator";
      case MOVED -> "moved out of " + queue + " by an operator";
      case DEAD_LETTERED -> "left " + queue + " for its dead-letter exchange";
      case DEAD_LETTER_CYCLE -> removed + ": its dead letters go round in a cycle";
      case DEAD_LETTER_UNROUTABLE ->
          removed + ": its dead-letter exchange has no queue for the message";
      case DEAD_LETTER_REFUSED ->
          removed + ": a queue of its dead-letter exchange has refused the message";
      case PURGED, QUEUE_DELETED -> removal(record, queue);
      case TRASHED -> trashed(record);
      case RETENTION ->
          record.texts().isEmpty()
              ? "removed from " + queue + " by its retention, or by a trim"
              : removal(record, queue);
      case OMITTED, QUEUE_GONE -> "further steps are left out here, because there are too many";
    };
  }

  /** Whether its sender has named the queue, so that the routing key has played no part. */
  private boolean isDirect(MessageRecord publication) {
    KnownQueue queue = queues.get(publication.queueId());
    boolean hasOtherKey =
        queue != null
            && !publication.wasErased()
            && !queue.name().equals(publication.text(MessageRecord.ROUTING_KEY));
    return publication.text(MessageRecord.EXCHANGE).isEmpty()
        && publication.amount() == 1
        && (publication.kind() == RecordKind.FORWARDED || hasOtherKey);
  }

  private String route(MessageRecord record) {
    if (isDirect(record)) {
      return ", directly to a queue"
          + (record.wasErased()
              ? ""
              : ", with routing key '" + record.text(MessageRecord.ROUTING_KEY) + "'");
    }
    String exchange = record.text(MessageRecord.EXCHANGE);
    return ", to %s%s; %s"
        .formatted(
            exchange.isEmpty() ? "the default exchange" : "exchange '" + exchange + "'",
            record.wasErased()
                ? " (its routing key and ids are erased)"
                : " with routing key '" + record.text(MessageRecord.ROUTING_KEY) + "'",
            record.amount() == 0
                ? "no queue is bound to receive it"
                : "its route has "
                    + record.amount()
                    + (record.amount() == 1 ? " queue" : " queues"));
  }

  private static String delay(MessageRecord arrival) {
    return arrival.amount() <= arrival.timeMs()
        ? ""
        : ", delayed until " + Instant.ofEpochMilli(arrival.amount());
  }

  private static String trashed(MessageRecord record) {
    List<String> texts = record.texts();
    TrashEntry.Id entry =
        new TrashEntry.Id(Integer.parseInt(texts.get(texts.size() - 1)), record.amount());
    Advice advice =
        Advice.of(TrashEntry.Cause.valueOf(texts.get(0).toUpperCase(Locale.ROOT)), DropLimits.NONE);
    return "put into entry %s of the trash%s (%s), because %s. %s \"quorate trash restore --id %s\""
        .formatted(
            entry,
            texts.size() > 2 ? byUser(record) : "",
            texts.get(0),
            advice.reason(),
            advice.remedy().isEmpty()
                ? "To restore the entry, run"
                : advice.remedy() + ", and then run",
            entry);
  }

  private static String byUser(MessageRecord record) {
    return record.text(1).isEmpty() ? " by the operator" : " by user '" + record.text(1) + "'";
  }

  private static String removal(MessageRecord record, String queue) {
    String what =
        switch (record.text(0)) {
          case "" -> record.kind() == RecordKind.PURGED ? "purged from %s" : "deleted with %s";
          case "purged" ->
              record.kind() == RecordKind.RETENTION ? "trimmed from %s" : "purged from %s";
          case "new_limit" -> "removed from %s by a retention that did not hold when it came";
          case "expired" -> "deleted with %s, which was unused for too long (expires)";
          case "auto_deleted" -> "deleted with %s, which had lost its last consumer (auto-delete)";
          case "vhost_deleted" -> "deleted with %s and its virtual host";
          default -> "deleted with %s";
        };
    return what.replace("%s", queue)
        + (record.texts().size() > 1 ? byUser(record) : "")
        + (record.texts().isEmpty()
            ? "; 'quorate audit' says why"
            : "; it went to the trash, see 'quorate trash list'");
  }
}
