package io.quorate.admin.definitions;

import io.quorate.admin.definitions.Step.Action;
import io.quorate.admin.v1.DefinitionsDiff;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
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

  /** The virtual host and the name of each new queue. */
  public Set<List<String>> addedQueues() {
    return of(Action.ADD)
        .filter(one -> one.kind() == Definition.Kind.QUEUES)
        .map(one -> List.of(one.key().vhost(), one.key().name()))
        .collect(Collectors.toSet());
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

  /** Adds a warning that the definitions alone do not show. */
  public void warn(String text) {
    report.addWarning(text);
  }

  /** Adds a refusal that the definitions alone do not show. */
  public void refuse(String text) {
    report.addRefused(text);
  }

  /**
   * Refuses the plan unless it removes exactly what an earlier one has shown.
   *
   * @param digest of the removals in that plan's description
   */
  public void requireRemovals(String digest) {
    if (!digest.equals(Differences.digestOfRemovals(steps))) {
      refuse(
          "the removals are no longer those that were confirmed, since the cluster has changed; check them again");
    }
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
        .setRemovalsDigest(Differences.digestOfRemovals(steps))
        .addAllDifferences(differences.listed())
        .setOmittedDifferences(differences.omitted())
        .addAllRefused(report.obstacles())
        .addAllWarnings(report.notes());
  }
}
