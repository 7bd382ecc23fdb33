package io.quorate.admin.definitions;

import io.quorate.raftqueue.api.catalog.CatalogChange.ChangeQueue;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The settings that a file moves from policies to arguments. Policies change before queues do, so a
 * queue would lack such a setting for a moment, and could lose dead letters.
 */
final class MovedSettings {

  /** The virtual host and the name of each argument that an existing queue gets. */
  private final Set<List<String>> gained = new HashSet<>();

  private MovedSettings(List<Step> steps) {
    for (Step step : steps) {
      if (step.change() instanceof ChangeQueue change) {
        change.changedNames().stream()
            .filter(change.to()::containsKey)
            .forEach(name -> gained.add(List.of(step.definition().key().vhost(), name)));
      }
    }
  }

  /** Returns the steps with the policies that give up such a setting after the changed queues. */
  static List<Step> putAfterQueues(List<Step> steps) {
    Comparator<Step> order =
        Comparator.comparing(step -> step.stage().compareTo(Step.Stage.CHANGED_QUEUES) > 0);
    return steps.stream()
        .sorted(order.thenComparing(new MovedSettings(steps)::canWait))
        .toList(); // stable
  }

  /** A policy that changes in another way too cannot wait: a new argument may rely on that. */
  private boolean canWait(Step step) {
    if (step.stage() != Step.Stage.POLICIES || step.before() == null) {
      return false;
    }
    Fields next = new Fields(step.definition());
    List<String> names = new Fields(step.before()).differencesTo(next);
    String vhost = step.definition().key().vhost();
    return names.stream().noneMatch(next.names()::contains)
        && names.stream()
            .anyMatch(name -> gained.contains(List.of(vhost, name.replace(Fields.SETTING, "x-"))));
  }
}
