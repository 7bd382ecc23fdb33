package io.quorate.raftqueue.api.trash;

import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.SavedDefinitions;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A deleted queue, exchange or virtual host in the trash. The messages of its queues are in a
 * {@link TrashEntry} each, whose fields of the same names mean the same.
 *
 * @param type of a queue or an exchange; else empty
 * @param queue null unless it is a queue
 * @param restoredAs the name under which it has returned; empty before
 * @param contents decodes them at each call, because a list needs none
 */
public record DefinitionEntry(
    long number,
    Kind kind,
    String vhost,
    long vhostId,
    String name,
    String type,
    @Nullable QueueRef queue,
    TrashEntry.Cause cause,
    @Nullable String user,
    long timeMs,
    long expiresMs,
    String restoredAs,
    Supplier<SavedDefinitions> contents) {

  private static final Pattern ID = Pattern.compile("d-([0-9]{1,18})");

  public enum Kind {
    QUEUE,
    EXCHANGE,
    VHOST;

    /** As the APIs write it. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * The entries in this node's copy of the catalog. Changes of the catalog restore and drop them.
   */
  public interface Source {
    /** The oldest comes first. Null stands for any name. */
    List<DefinitionEntry> list(@Nullable String vhost, @Nullable String name);

    @Nullable DefinitionEntry find(long number);

    /** The entry of a queue that was deleted alone. */
    @Nullable DefinitionEntry ofQueue(long queueId);
  }

  /** The number in an {@link #id}; empty for any other text. */
  public static OptionalLong parseId(String text) {
    Matcher id = ID.matcher(text);
    return id.matches() ? OptionalLong.of(Long.parseLong(id.group(1))) : OptionalLong.empty();
  }

  /** The same refusal hides an entry from a user who may not know of it. */
  public static RefusedException notFound(long number) {
    return new RefusedException(
        RefusedException.Reason.NOT_FOUND, "the trash has no entry d-" + number);
  }

  /** As users write it. */
  public String id() {
    return "d-" + number;
  }

  public boolean isRestored() {
    return !restoredAs.isEmpty();
  }
}
