package io.quorate.raftqueue.api.catalog;

import static io.quorate.raftqueue.api.catalog.QueueSettings.UNLIMITED;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Keeps times to live and retention from what a backup has returned, until an operator releases it.
 * The limits keep their values, and only remove nothing. From level 5 on.
 *
 * <p>The hold of a queue is one of its {@link BrokerArguments}, and only a {@link
 * CatalogChange.HoldQueue} changes it. So every later leader knows it, and it ends with its queue.
 * The trash has no arguments, and its hold is a parameter of the cluster.
 */
public final class RestoreHold {

  /** The queue has no hold. Any other value also keeps it from {@code x-expires}. */
  public static final long NONE = -1;

  /**
   * No message of the queue expires. A queue has this hold until its restore has ended. A stream
   * keeps it, because it can remove no later record before the restored ones.
   */
  public static final long ALL = Long.MAX_VALUE;

  /** The command that ends holds. */
  public static final String RELEASE = "quorate backup release";

  static final String ARGUMENT = "x-restore-hold";

  private static final String COMPONENT = "backup";
  private static final String TRASH = "held-trash";
  private static final String UP_TO_MS = "up-to-ms";

  private RestoreHold() {}

  /** The position of the last message that is held, or {@link #NONE} or {@link #ALL}. */
  public static long of(Map<String, Object> arguments) {
    Object value = arguments.get(ARGUMENT);
    return value instanceof Long position ? position : Boolean.TRUE.equals(value) ? ALL : NONE;
  }

  public static boolean isOn(QueueDefinition queue) {
    return of(queue.arguments()) != NONE;
  }

  /** Returns the arguments with this hold in place of the one that they have. */
  public static Map<String, Object> into(Map<String, Object> arguments, long upTo) {
    if (of(arguments) == upTo) {
      return arguments;
    }
    Map<String, Object> changed = new LinkedHashMap<>(arguments);
    if (upTo == NONE) {
      changed.remove(ARGUMENT);
    } else {
      changed.put(ARGUMENT, upTo == ALL ? Boolean.TRUE : Long.valueOf(upTo));
    }
    return changed;
  }

  /** Returns the queue with this hold in place of the one that it has. */
  public static QueueDefinition into(QueueDefinition queue, long upTo) {
    return queue.withArguments(into(queue.arguments(), upTo));
  }

  public static Map<String, Object> without(Map<String, Object> arguments) {
    return into(arguments, NONE);
  }

  /**
   * Whether a queue could lose something of a restore by itself.
   *
   * @param anyOwnTtl whether a restored message has a time to live of its own
   */
  public static boolean isNeeded(
      QueueDefinition queue, QueueSettings settings, boolean hasMessages, boolean anyOwnTtl) {
    long limit =
        queue.isStream()
            ? Math.min(settings.maxAgeMs(), settings.maxBytes())
            : settings.messageTtl();
    return settings.expires() != UNLIMITED || anyOwnTtl || (hasMessages && limit != UNLIMITED);
  }

  // ---- the trash

  /** The entries that were made up to this time are held; {@link #NONE} if none is. */
  public static long ofTrash(Catalog catalog) {
    ParameterDefinition stored = catalog.parameter("", COMPONENT, TRASH);
    return stored != null
            && stored.value() instanceof Map<?, ?> fields
            && fields.get(UP_TO_MS) instanceof Number timeMs
        ? timeMs.longValue()
        : NONE;
  }

  /** The change that gives the trash this hold. */
  public static CatalogChange setOfTrash(long upToMs) {
    long any = ParameterDefinition.ANY;
    return upToMs == NONE
        ? new CatalogChange.DeleteParameter("", COMPONENT, TRASH, any)
        : new CatalogChange.PutParameter(
            new ParameterDefinition(
                "", COMPONENT, TRASH, Map.of(UP_TO_MS, upToMs), "", false, any));
  }
}
