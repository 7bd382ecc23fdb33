package io.quorate.admin.definitions;

import io.quorate.admin.definitions.Step.Action;
import io.quorate.raftqueue.api.catalog.ArgumentForms;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueChangeRules;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds the steps from the definitions of a cluster to those of a file. It is a pure function: it
 * reads no catalog and changes nothing. Whether the catalog accepts a step, the {@link Trial} says.
 */
final class Planner {

  /**
   * How close the cluster has to come to the file.
   *
   * @param isApply whether existing queues get the arguments of the file
   * @param pruned chooses what is removed if the file lacks it; null if nothing is
   */
  record Goal(boolean isApply, Pruning.@Nullable Scope pruned) {
    static final Goal IMPORT = new Goal(false, null);

    static Goal apply(Pruning.@Nullable Scope pruned) {
      return new Goal(true, pruned);
    }
  }

  private Planner() {}

  /**
   * Returns a step for each wanted definition and for each removal, in the order of their stages.
   *
   * @param wanted in {@link Definition#ORDER}
   */
  static List<Step> plan(List<Definition> present, List<Definition> wanted, Goal goal) {
    Map<Definition.Key, Definition> stored = new HashMap<>();
    present.forEach(one -> stored.put(one.key(), one));
    Map<Definition.Key, Definition> seen = new HashMap<>();
    List<Step> steps = new ArrayList<>(wanted.size());
    for (Definition definition : wanted) {
      Definition twin = seen.put(definition.key(), definition);
      Definition before = stored.get(definition.key());
      if (twin == null) {
        steps.add(compare(before, definition, goal));
      } else if (new Fields(twin).hasSameValuesAs(new Fields(definition))) {
        steps.add(Step.of(Action.KEEP, definition, twin));
      } else if (goal.isApply()) {
        steps.add(Step.refusal(definition, "the file has it twice, with different values"));
      } else {
        steps.add(compare(definition.declared() == null ? twin : before, definition, goal));
      }
    }
    if (goal.pruned() != null) {
      steps.addAll(new Pruning(present, wanted, goal.pruned()).steps());
    }
    steps.sort(Comparator.comparing(Step::stage)); // stable
    return steps;
  }

  private static Step compare(@Nullable Definition before, Definition wanted, Goal goal) {
    if (before == null) {
      return Step.of(Action.ADD, wanted, null);
    }
    Fields old = new Fields(before);
    Fields next = new Fields(wanted);
    List<String> names = old.differencesTo(next);
    if (names.isEmpty()) {
      return Step.of(Action.KEEP, wanted, before);
    } else if (wanted.declared() == null) {
      return Step.of(Action.CHANGE, wanted, before);
    }
    QueueDefinition queue = before.queue();
    String flag =
        names.stream().filter(name -> !name.startsWith(Fields.ARGUMENT)).findFirst().orElse(null);
    String difference = old.explain(flag == null ? names.get(0) : flag, next);
    if (!goal.isApply()) {
      return differing(before, wanted, difference);
    } else if (queue == null || flag != null) {
      String subject = queue == null ? "an exchange" : "the flags of a queue";
      return differing(before, wanted, difference + ", and " + subject + " cannot change");
    }
    List<String> arguments =
        names.stream().map(name -> name.substring(Fields.ARGUMENT.length())).toList();
    String obstacle = QueueChangeRules.obstacle(queue, arguments);
    return obstacle == null
        ? new Step(Action.CHANGE, wanted, before, changeOf(queue, wanted, arguments), "")
        : differing(before, wanted, Slips.findMisspelled(arguments).orElse(obstacle));
  }

  private static Step differing(Definition before, Definition wanted, String obstacle) {
    return new Step(Action.DIFFER, wanted, before, wanted.change(), obstacle);
  }

  /** The arguments that are not compared stay as the queue has them. A null removes one. */
  private static CatalogChange changeOf(
      QueueDefinition queue, Definition wanted, List<String> differing) {
    Map<String, Object> file =
        new HashMap<>(((CatalogChange.DeclareQueue) wanted.change()).arguments());
    file.values().removeIf(Objects::isNull);
    return CatalogChange.ChangeQueue.of(
        queue, ArgumentForms.replace(queue.arguments(), differing, file), false);
  }
}
