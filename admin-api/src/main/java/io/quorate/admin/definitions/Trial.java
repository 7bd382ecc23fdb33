package io.quorate.admin.definitions;

import io.quorate.admin.definitions.Step.Action;
import io.quorate.raftqueue.api.access.ExclusiveAccess;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.api.failure.RefusedException.Reason;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Tries the steps of the {@link Planner} on a copy of the catalog, and reports what it finds. */
record Trial(Catalog catalog, ImportReport report, Omissions omissions, Planner.Goal goal) {

  /** Returns the steps that the cluster gets, and those that show a difference which stays. */
  List<Step> run(List<Step> steps, CatalogChanges changes) {
    Iterator<Catalog.Effect> effects =
        changes
            .findEffects(steps.stream().map(Step::change).filter(Objects::nonNull).toList())
            .iterator();
    TieWarnings ties = new TieWarnings();
    List<Step> passed = new ArrayList<>();
    for (Step step : steps) {
      Catalog.Effect effect = step.change() == null ? null : effects.next();
      if (effect != null) {
        ties.add(step.definition(), effect.ties());
      }
      if (judge(step, effect)) {
        passed.add(step);
      }
    }
    omissions.checkAgainst(
        passed.stream()
            .filter(step -> step.action() == Action.ADD || step.action() == Action.CHANGE)
            .map(Step::definition)
            .toList());
    report.setTies(ties.texts());
    return passed;
  }

  /** Returns whether the step stays in the plan. */
  private boolean judge(Step step, Catalog.@Nullable Effect effect) {
    Definition definition = step.definition();
    RefusedException refusal = effect == null ? null : effect.refusal();
    Action action = step.action();
    if (action != Action.REMOVE && bindsExclusiveQueue(definition.binding())) {
      // no refusal: RabbitMQ exports such bindings
      report.addWarning(
          definition.name() + ": the queue is exclusive to a connection; it is left out");
    } else if (action == Action.KEEP) {
      report.addUnchanged(definition);
    } else if (action == Action.DIFFER && !goal.isApply()) {
      report.addDiffering(
          definition, about(definition, refusal == null ? step.obstacle() : textOf(refusal)));
      return true;
    } else if (!step.obstacle().isEmpty()) {
      report.addRefused(
          Definition.withLine(definition.name() + ": " + step.obstacle(), definition.line()));
      return action == Action.DIFFER;
    } else if (refusal != null) {
      addRefusal(step, refusal);
    } else if (action == Action.ADD && effect != null && !effect.isChange()) {
      report.addUnchanged(definition); // the file has declared it before
    } else {
      report.addMade(step);
      return true;
    }
    return false;
  }

  private boolean bindsExclusiveQueue(@Nullable BindingDefinition binding) {
    QueueDefinition queue =
        binding != null && binding.toQueue()
            ? catalog.queue(binding.vhost(), binding.destination())
            : null;
    return queue != null && ExclusiveAccess.isLocked(queue, null);
  }

  private void addRefusal(Step step, RefusedException refusal) {
    Definition definition = step.definition();
    String text = about(definition, textOf(refusal));
    if (refusal.reason() != Reason.NOT_FOUND || !omissions.explains(definition)) {
      report.addRefused(Definition.withLine(text, definition.line()));
      omissions.add(definition, step.before() != null);
    } else if (omissions.lacksExchange(definition)) {
      report.addOmitted(text + "; it is left out");
    } else {
      report.addWarning(text + "; it is left out");
    }
  }

  private static String textOf(RefusedException refusal) {
    return String.valueOf(refusal.getMessage());
  }

  private static String about(Definition definition, String text) {
    return text.contains(definition.name()) ? text : definition.name() + ": " + text;
  }
}
