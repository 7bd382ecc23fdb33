package io.quorate.raftqueue.api.catalog;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The arguments of a queue that only the broker sets: its {@link ExtraRoom} and its {@link
 * RestoreHold}. Both lift an operator policy, so no declaration brings them. Neither means anything
 * to another queue, so no export or copy has them.
 */
public final class BrokerArguments {

  private static final List<String> NAMES =
      List.of(ExtraRoom.MESSAGES, ExtraRoom.BYTES, RestoreHold.ARGUMENT);

  private BrokerArguments() {}

  /** Returns the other arguments. The values do not matter, since a user may have chosen them. */
  public static Map<String, Object> without(Map<String, Object> arguments) {
    if (NAMES.stream().noneMatch(arguments::containsKey)) {
      return arguments;
    }
    Map<String, Object> others = new LinkedHashMap<>(arguments);
    NAMES.forEach(others::remove);
    return others;
  }
}
