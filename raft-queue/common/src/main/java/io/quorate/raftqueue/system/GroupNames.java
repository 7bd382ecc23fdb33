package io.quorate.raftqueue.system;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * Replaces the names that Ratis gives the Raft groups of this process by those that an operator
 * knows, such as "shard 1". Thread-safe.
 */
public final class GroupNames {
  private static final Pattern OF_RATIS = Pattern.compile("group-[0-9A-F]{12}");
  private static final Map<String, Integer> NUMBERS = new ConcurrentHashMap<>();

  private GroupNames() {}

  /**
   * Notes a group.
   *
   * @param number of the shard; negative for the catalog
   */
  public static void add(String nameOfRatis, int number) {
    NUMBERS.put(nameOfRatis, number);
  }

  /** The name of an unknown group stays. */
  public static String replaceIn(String text) {
    return OF_RATIS
        .matcher(text)
        .replaceAll(
            found -> {
              Integer number = NUMBERS.get(found.group());
              return number == null ? found.group() : number < 0 ? "catalog" : "shard " + number;
            });
  }
}
