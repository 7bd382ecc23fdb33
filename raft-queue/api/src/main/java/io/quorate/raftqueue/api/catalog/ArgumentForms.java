package io.quorate.raftqueue.api.catalog;

import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Compares the arguments of queues, whatever form a client has chosen for them. */
public final class ArgumentForms {

  private ArgumentForms() {}

  /**
   * The arguments as redeclarations compare them: with the default queue type if they have no type,
   * and with each fraction in one form, because each client has its own.
   */
  public static Map<String, Object> comparable(Map<String, Object> arguments) {
    Map<String, Object> comparable = new HashMap<>(arguments);
    if (!arguments.containsKey(QueueArgument.TYPE.label())) {
      comparable.put(QueueArgument.TYPE.label(), QueueType.CLASSIC.label());
    }
    for (QueueArgument row : List.of(QueueArgument.RETRY_MULTIPLIER, QueueArgument.RETRY_JITTER)) {
      Double fraction = row.validValues().fraction(arguments.get(row.label()));
      if (fraction != null) {
        comparable.put(row.label(), fraction);
      }
    }
    return comparable;
  }

  /** The sorted names of the arguments that only one table has, or that have different values. */
  public static List<String> differing(Map<String, Object> some, Map<String, Object> others) {
    Map<String, Object> left = comparable(some);
    Map<String, Object> right = comparable(others);
    return Stream.concat(left.keySet().stream(), right.keySet().stream())
        .distinct()
        .filter(
            name ->
                left.containsKey(name) != right.containsKey(name)
                    || !FieldValues.same(left.get(name), right.get(name)))
        .sorted()
        .toList();
  }

  /**
   * The arguments with the named ones as another table has them, or without those that it lacks.
   */
  public static Map<String, Object> replace(
      Map<String, Object> arguments, Collection<String> names, Map<String, Object> others) {
    Map<String, Object> replaced = new LinkedHashMap<>(arguments);
    for (String name : names) {
      if (others.containsKey(name)) {
        replaced.put(name, others.get(name));
      } else {
        replaced.remove(name);
      }
    }
    return replaced;
  }
}
