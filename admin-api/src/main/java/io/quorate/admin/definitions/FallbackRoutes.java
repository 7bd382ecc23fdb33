package io.quorate.admin.definitions;

import io.quorate.admin.definitions.Definition.Resource;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The ways that dead letters and unroutable messages take. A policy can send messages there at
 * once, so an apply builds these ways before its policies. Other bindings follow the policies, or a
 * new queue would take messages under a policy that the file replaces.
 */
final class FallbackRoutes {

  /** What a dead-letter or alternate exchange leads to, including that exchange. */
  private final Set<Resource> reached = new HashSet<>();

  /** Each definition counts, because a new time to live also feeds an old dead-letter exchange. */
  private FallbackRoutes(List<Definition> definitions) {
    Map<Resource, List<Resource>> destinations = new HashMap<>();
    Deque<Resource> open = new ArrayDeque<>();
    for (Definition one : definitions) {
      open.addAll(one.fallbacks().values());
      BindingDefinition binding = one.binding();
      if (binding != null && binding.toExchange()) {
        destinations
            .computeIfAbsent(Resource.sourceOf(binding), source -> new ArrayList<>())
            .add(Resource.destinationOf(binding));
      }
    }
    for (Resource next = open.poll(); next != null; next = open.poll()) {
      if (reached.add(next)) {
        open.addAll(destinations.getOrDefault(next, List.of()));
      }
    }
  }

  /**
   * Returns the steps in the order in which they are sent. That of an import stays.
   *
   * @param steps in the order of their stages
   */
  static List<Step> putFirst(List<Step> steps, List<Definition> present, Planner.Goal goal) {
    if (!goal.isApply()) {
      return steps;
    }
    FallbackRoutes routes =
        new FallbackRoutes(
            Stream.concat(present.stream(), steps.stream().map(Step::definition)).toList());
    return steps.stream().sorted(Comparator.comparing(routes::canWait)).toList(); // stable
  }

  /** No queue waits, since the default exchange leads to each one without a binding. */
  private boolean canWait(Step step) {
    BindingDefinition binding = step.definition().binding();
    return switch (step.stage()) {
      case VHOSTS, EXCHANGES, QUEUES -> false;
      case BINDINGS -> binding == null || !reached.contains(Resource.sourceOf(binding));
      default -> true;
    };
  }
}
