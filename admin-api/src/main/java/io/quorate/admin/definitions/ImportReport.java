package io.quorate.admin.definitions;

import io.quorate.admin.v1.DefinitionDifference;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** What an import has done, or would do. Complete when it is returned, and not changed then. */
public final class ImportReport {

  /** Maximum texts of a list; one more says how many were left out. */
  public static final int MAX_TEXTS = 1_000;

  /**
   * Numbers of definitions of one kind.
   *
   * @param changed existed with other properties and are replaced
   * @param differing exist with other properties and stay as they are
   */
  public record Counts(int created, int changed, int unchanged, int differing) {
    private Counts plus(Counts other) {
      return new Counts(
          created + other.created,
          changed + other.changed,
          unchanged + other.unchanged,
          differing + other.differing);
    }
  }

  /** Texts, each about one definition. */
  private static final class Texts {
    private final List<String> first = new ArrayList<>();
    private int count;

    void add(String text) {
      if (++count <= MAX_TEXTS) {
        first.add(text);
      }
    }

    List<String> all() {
      List<String> all = new ArrayList<>(first);
      if (count > MAX_TEXTS) {
        all.add("and %d more".formatted(count - MAX_TEXTS));
      }
      return all;
    }
  }

  private final Map<Definition.Kind, Counts> counts = new EnumMap<>(Definition.Kind.class);
  private final Texts changed = new Texts();
  private final Texts refused = new Texts();
  private final Texts omitted = new Texts();
  private final Texts warnings = new Texts();
  private final Texts needed = new Texts();
  private List<String> ties = List.of();
  private Differences differences = Differences.NONE;
  private boolean applied;

  ImportReport() {
    for (Definition.Kind kind : Definition.Kind.values()) {
      if (kind != Definition.Kind.PARAMETERS) { // few files have any
        counts.put(kind, new Counts(0, 0, 0, 0));
      }
    }
  }

  /** An import removes nothing, so its counts have no removals. */
  void addMade(Step step) {
    Definition definition = step.definition();
    if (step.action() == Step.Action.ADD) {
      counts.merge(definition.kind(), new Counts(1, 0, 0, 0), Counts::plus);
    } else if (step.action() == Step.Action.CHANGE) {
      counts.merge(definition.kind(), new Counts(0, 1, 0, 0), Counts::plus);
      changed.add(definition.name());
    }
  }

  void addUnchanged(Definition definition) {
    counts.merge(definition.kind(), new Counts(0, 0, 1, 0), Counts::plus);
  }

  void addDiffering(Definition definition, String difference) {
    counts.merge(definition.kind(), new Counts(0, 0, 0, 1), Counts::plus);
    omitted.add("the existing one stays: " + difference);
  }

  /** The cluster will not have a definition as the file has it, but that stops no other one. */
  void addOmitted(String text) {
    omitted.add(text);
  }

  void addRefused(String text) {
    refused.add(text);
  }

  /** A refused part must not be skipped, since the rest would mean something else without it. */
  void addNeeded(String text) {
    if (!needed.first.contains(text)) {
      needed.add(text);
    }
  }

  /** Whether the rest can be imported without what is refused. */
  public boolean canSkipRefused() {
    return needed.count == 0;
  }

  void addWarning(String text) {
    warnings.add(text);
  }

  /** These warnings come first: an export can have a thousand that matter less. */
  void setTies(List<String> texts) {
    ties = texts;
  }

  void setDifferences(Differences found) {
    differences = found;
  }

  void setApplied() {
    applied = true;
  }

  /** False if something was refused, or if this is only a plan: then nothing has changed. */
  public boolean isApplied() {
    return applied;
  }

  /** By kind, such as {@code queues}, in the order in which they are created. */
  public Map<String, Counts> counts() {
    Map<String, Counts> byName = new LinkedHashMap<>();
    counts.forEach((kind, number) -> byName.put(kind.name().toLowerCase(Locale.ROOT), number));
    return byName;
  }

  /** Names of the existing definitions that are replaced. */
  public List<String> changed() {
    return changed.all();
  }

  /** The old and new values of what is created, is replaced or stays different. */
  public List<DefinitionDifference> differences() {
    return differences.listed();
  }

  /** How many further {@link #differences} there are. */
  public int omittedDifferences() {
    return differences.omitted();
  }

  /** All that keeps the cluster from becoming equal to the file. */
  List<String> obstacles() {
    List<String> all = refused.all();
    all.addAll(omitted.all());
    return all;
  }

  /** The warnings that are no {@link #obstacles}. */
  List<String> notes() {
    List<String> all = new ArrayList<>(ties);
    all.addAll(warnings.all());
    return all;
  }

  /** What Quorate cannot have, and why; then which of these parts the rest needs. */
  public List<String> refused() {
    List<String> all = refused.all();
    all.addAll(needed.all());
    return all;
  }

  /** Those of the warnings that name what the cluster does not get as the file has it. */
  public List<String> omitted() {
    return omitted.all();
  }

  /** The policies that tie; then what is omitted; then what else has no effect, and why. */
  public List<String> warnings() {
    List<String> all = new ArrayList<>(ties);
    all.addAll(omitted.all());
    all.addAll(warnings.all());
    return all;
  }
}
