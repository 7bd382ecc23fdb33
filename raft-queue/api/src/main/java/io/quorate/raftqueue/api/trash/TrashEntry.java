package io.quorate.raftqueue.api.trash;

import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.catalog.SavedQueue;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What one purge or deletion has removed, or the single messages of one queue, cause and hour.
 * Times are in milliseconds since 1970.
 *
 * @param parts what the shards keep of the transit queues and of the queue: the empty ones, then
 *     the others in the order of their messages
 * @param vhostId tells its virtual host from a later one of the same name
 * @param user empty for the operator, and null for the broker
 * @param newLimits with the cause NEW_LIMIT, the limits that have removed the messages
 * @param hasExpiredLetters whether it has taken dead letters whose own time to live had ended. They
 *     expire again when they return to their queue.
 * @param lastMs when it has taken its latest message
 * @param messages how many it has taken
 * @param remaining how many it still has
 * @param bytes about what these take on the disk of each replica
 * @param heapBytes about what it takes in the memory of each replica
 * @param target the queue of the latest restore; empty without one
 * @param note why a restore waits or has stopped, or why the entry has yielded; else empty
 */
public record TrashEntry(
    Id id,
    List<Id> parts,
    SavedQueue queue,
    long vhostId,
    Cause cause,
    @Nullable String user,
    DropLimits newLimits,
    boolean hasExpiredLetters,
    long timeMs,
    long lastMs,
    long expiresMs,
    long messages,
    long restored,
    long remaining,
    long bytes,
    long heapBytes,
    State state,
    String target,
    String note) {

  /** Users write it as the shard, a dash and the number. */
  public record Id(int shard, long number) {
    private static final Pattern TEXT = Pattern.compile("([0-9]{1,9})-([0-9]{1,18})");

    /** Throws {@link RefusedException} for any other text. */
    public static Id parse(String text) {
      Matcher parts = TEXT.matcher(text);
      if (!parts.matches()) {
        throw new RefusedException(
            RefusedException.Reason.COMMAND_INVALID,
            "invalid id of an entry: expected one such as 2-17, got '" + text + "'");
      }
      return new Id(Integer.parseInt(parts.group(1)), Long.parseLong(parts.group(2)));
    }

    /** The same refusal hides an entry from a user who may not know of it. */
    public RefusedException notFound() {
      return new RefusedException(
          RefusedException.Reason.NOT_FOUND, "the trash has no entry " + this);
    }

    @Override
    public String toString() {
      return shard + "-" + number;
    }
  }

  public enum Cause {
    DELETED,
    PURGED,
    EXPIRED,
    AUTO_DELETED,
    VHOST_DELETED,
    /** An operator has deleted single messages. */
    MESSAGES_DELETED,
    DELIVERY_LIMIT,
    DEAD_LETTER_UNROUTABLE,
    DEAD_LETTER_REFUSED,
    DEAD_LETTER_CYCLE,
    /** A limit that did not hold when the messages came has removed them. */
    NEW_LIMIT,
    /** The queue had taken their numbers before, and they may be new messages. */
    NUMBER_REUSED,
    /** As {@link #NUMBER_REUSED}, from a producer with an epoch or a floor. */
    REPEATED,
    /** A bridge or a delaying exchange has found no queue for them. */
    UNROUTABLE,
    /** A protocol or a bridge could not pass them on. */
    UNDELIVERABLE;

    /** Whether the broker has removed single messages without being asked. */
    public boolean isByBroker() {
      return compareTo(MESSAGES_DELETED) > 0;
    }

    /** Its name in the admin APIs, the records and the metrics. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** Whether the queue was deleted. */
    public boolean isDeletion() {
      return this != PURGED && compareTo(MESSAGES_DELETED) < 0;
    }
  }

  public enum State {
    KEPT,
    RESTORING,
    RESTORED,
    /** Its remaining messages were removed to make room. */
    YIELDED
  }

  public String vhost() {
    return queue.definition().vhost();
  }

  public String name() {
    return queue.definition().name();
  }
}
