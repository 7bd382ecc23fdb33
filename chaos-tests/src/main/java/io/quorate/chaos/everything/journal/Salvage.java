package io.quorate.chaos.everything.journal;

/**
 * Names the queues into which a drain restores the trash. They have no limits, and no policy of a
 * scenario matches them.
 */
public final class Salvage {
  private static final String PREFIX = "salvaged-";

  private Salvage() {}

  /** A late deletion of the virtual host can take a salvage queue itself into the trash. */
  public static String queueFor(String origin) {
    return PREFIX + originOf(origin);
  }

  public static boolean isQueue(String name) {
    return name.startsWith(PREFIX);
  }

  /** The queue whose trash a salvage queue gets. Any other name is returned as it is. */
  public static String originOf(String queue) {
    return isQueue(queue) ? queue.substring(PREFIX.length()) : queue;
  }
}
