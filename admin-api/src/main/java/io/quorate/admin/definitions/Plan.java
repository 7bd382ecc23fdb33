package io.quorate.admin.definitions;

import io.quorate.admin.definitions.Step.Action;
import io.quorate.admin.v1.DefinitionsDiff;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** A checked file: the steps that the catalog accepts, and what is wrong with the others. */
public final class Plan {

  private final ImportReport report;
  private final List<Step> steps;

  Plan(ImportReport report, List<Step> steps) {
    this.report = report;
    this.steps = steps;
  }

  ImportReport report() {
    return report;
  }

  List<Step> steps() {
    return steps;
  }

  /** What the cluster gets, in this order. */
  public List<CatalogChange> changes() {
    return steps.stream().filter(Step::isSent).map(Step::requireChange).toList();
  }

  public List<QueueDefinition> removedQueues() {
    return of(Action.REMOVE).map(Definition::queue).filter(Objects::nonNull).toList();
  }

  public List<ExchangeDefinition> removedExchanges() {
    return of(Action.REMOVE).map(Definition::exchange).filter(Objects::nonNull).toList();
  }

  private Stream<Definition> of(Action action) {
    return steps.stream().filter(step -> step.action() == action).map(Step::definition);
  }

  /** Adds a refusal that the definitions alone do not show. */
  public void refuse(String text) {
    report.addRefused(text);
  }

  /** Whether the cluster would differ from the file after the steps. */
  public boolean isRefused() {
    return !report.obstacles().isEmpty();
  }

  /**
   * All that the definitions alone tell of an apply.
   *
   * @param maxBytes of the differences
   */
  public DefinitionsDiff.Builder describe(long maxBytes) {
    Differences differences = Differences.of(steps, maxBytes);
    return DefinitionsDiff.newBuilder()
        .setAdded((int) of(Action.ADD).count())
        .setChanged((int) of(Action.CHANGE).count())
        .setRemoved((int) of(Action.REMOVE).count())
        .addAllDifferences(differences.listed())
        .setOmittedDifferences(differences.omitted())
        .addAllRefused(report.obstacles())
        .addAllWarnings(report.notes());
  }
}
