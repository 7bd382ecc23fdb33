package io.quorate.raftqueue.api.catalog;

import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Which queues can get other arguments, and which arguments. */
public final class QueueChangeRules {

  private QueueChangeRules() {}

  /** Queues follow their policies, so they can follow each argument that has a key in a policy. */
  public static boolean canChange(String argument) {
    QueueArgument row = QueueArgument.find(argument);
    return row != null && row.isPolicyKey(false);
  }

  /**
   * Why a queue cannot be changed, as a clause; null if it can. The catalog also checks the values.
   *
   * @param differing the names of the arguments that it would get, lose, or have with other values
   */
  public static @Nullable String obstacle(QueueDefinition queue, Collection<String> differing) {
    if (!queue.has(QueueRole.Rule.MAY_BE_CHANGED)) {
      return queue.has(QueueRole.Rule.HAS_POLICIES)
          ? "the broker sets its arguments; use a policy"
          : "it is a queue of the broker itself";
    } else if (queue.exclusive()) {
      return "it is exclusive to a connection";
    } else if (!ExtraRoom.of(queue.arguments()).equals(ExtraRoom.NONE)) {
      return "it has room for the backlog of a migration until that is consumed";
    }
    List<String> fixed = differing.stream().filter(name -> !canChange(name)).sorted().toList();
    return fixed.isEmpty()
        ? null
        : String.join(", ", fixed) + " cannot change; only arguments that a policy has too can";
  }
}
