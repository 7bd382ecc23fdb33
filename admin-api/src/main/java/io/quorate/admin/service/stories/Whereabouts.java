package io.quorate.admin.service.stories;

import io.quorate.admin.service.stories.Plot.Chapter;
import io.quorate.raftqueue.api.records.MessageRecord;
import io.quorate.raftqueue.api.records.RecordKind;
import io.quorate.raftqueue.api.records.RecordKind.Shape;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Says in one sentence where a message is now, by the chapters of its story that a user may see.
 *
 * @param streams the ids of those queues that keep a message after its delivery
 */
record Whereabouts(Map<Long, KnownQueue> queues, Set<Long> streams, long nowMs) {

  /** A sentence names so many queues, and counts the others. */
  private static final int MAX_NAMED = 3;

  /**
   * @param isWhole whether no record is known to be missing
   */
  String of(Plot plot, List<Chapter> visible, boolean isWhole) {
    List<Chapter> open = visible.stream().filter(this::holdsMessage).toList();
    if (!open.isEmpty()) {
      return "The message is " + join(open.stream().map(this::placeOf).distinct().toList()) + ".";
    }
    Map<Long, Chapter> lastInQueue = new LinkedHashMap<>();
    for (Chapter chapter : visible) {
      Shape shape = chapter.first().kind().shape();
      if (shape == Shape.ARRIVAL || shape == Shape.TRASH) {
        if (plot.isRestore(chapter) || chapter.first().kind() == RecordKind.STORED_DEAD_LETTER) {
          lastInQueue.values().removeIf(earlier -> leadsOn(earlier, chapter));
        }
        lastInQueue.put(chapter.first().queueId(), chapter);
      } else if (chapter.first().kind() == RecordKind.FORWARDED) {
        lastInQueue.values().removeIf(earlier -> lastOf(earlier).kind() == RecordKind.MOVED);
      }
    }
    List<String> ends = lastInQueue.values().stream().map(this::endOf).toList();
    boolean isLastHopMissing =
        lastInQueue.values().stream()
            .map(one -> lastOf(one).kind())
            .anyMatch(kind -> kind == RecordKind.MOVED || kind == RecordKind.DEAD_LETTERED);
    String nowhere =
        visible.size() < plot.chapters().size()
            ? "The message is in no queue that you may read"
            : isWhole && !isLastHopMissing
                ? "The message is in no queue"
                : "The records do not say where the message is";
    String reason = ends.isEmpty() ? reasonWithoutArrival(visible) : "it " + join(ends);
    return nowhere + (reason == null ? "" : ": " + reason) + ".";
  }

  /** Whether an earlier stay has only passed the message on to a later one. */
  private static boolean leadsOn(Chapter earlier, Chapter later) {
    return later.first().kind() == RecordKind.STORED_DEAD_LETTER
        ? lastOf(earlier).kind() == RecordKind.DEAD_LETTERED
        : earlier.endsInTrash();
  }

  private static MessageRecord lastOf(Chapter chapter) {
    return chapter.records().get(chapter.records().size() - 1);
  }

  private boolean holdsMessage(Chapter chapter) {
    KnownQueue queue = queues.get(chapter.first().queueId());
    return chapter.isOpen() && queue != null && queue.goneMs() == 0;
  }

  private String nameOf(Chapter stay) {
    long id = stay.first().queueId();
    KnownQueue queue = queues.get(id);
    return queue == null
        ? "a deleted queue"
        : (streams.contains(id) ? "stream '" : "queue '") + queue.name() + "'";
  }

  private String placeOf(Chapter stay) {
    MessageRecord last = lastOf(stay);
    String queue = nameOf(stay);
    if (streams.contains(last.queueId())) {
      return "in " + queue;
    } else if (last.kind().shape() == Shape.REMOVAL || last.kind() == RecordKind.REFUSED) {
      return "waiting to leave " + queue + " as a dead letter";
    } else if (last.kind() == RecordKind.DELIVERED || last.kind() == RecordKind.FETCHED) {
      return "unacknowledged at a consumer of " + queue;
    } else if (last.kind().shape() == Shape.ARRIVAL && last.amount() > nowMs) {
      return "delayed in " + queue + " until " + Instant.ofEpochMilli(last.amount());
    }
    return "waiting in " + queue;
  }

  private String endOf(Chapter stay) {
    String queue = nameOf(stay);
    if (stay.endsInTrash()) {
      return "went from " + queue + " to the trash";
    } else if (stay.isOpen()) {
      return "was in " + queue + " when that was deleted";
    }
    return switch (lastOf(stay).kind()) {
      case ACKED -> "was acknowledged by a consumer of " + queue;
      case AUTO_ACKED -> "was delivered to a consumer of " + queue;
      case REJECTED -> "was rejected by a consumer of " + queue;
      case EXPIRED, EXPIRED_BY_QUEUE -> "expired in " + queue;
      case MOVED -> "was moved out of " + queue;
      case DEAD_LETTERED -> "left " + queue + " as a dead letter";
      case PURGED -> "was purged from " + queue;
      case QUEUE_DELETED -> "was deleted with " + queue;
      default ->
          (Plot.beginsStay(stay.first()) ? "was removed from " : "was not stored in ") + queue;
    };
  }

  private static @Nullable String reasonWithoutArrival(List<Chapter> visible) {
    for (Chapter chapter : visible) {
      MessageRecord record = chapter.first();
      if (record.kind().shape() == Shape.PUBLICATION && record.amount() == 0) {
        return "no queue was bound to receive it";
      } else if (record.kind() == RecordKind.NOT_CONFIRMED) {
        return "its publisher was refused";
      }
    }
    return null;
  }

  private static String join(List<String> parts) {
    int more = parts.size() - MAX_NAMED;
    return parts.stream().limit(MAX_NAMED).collect(Collectors.joining(", and "))
        + (more > 0
            ? ", and the steps name " + more + (more == 1 ? " more queue" : " more queues")
            : "");
  }
}
