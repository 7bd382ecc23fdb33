package io.quorate.chaos.everything.judge;

import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Outcome;
import io.quorate.chaos.everything.journal.Step;
import io.quorate.chaos.everything.journal.Verb;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The steps that made the state of one virtual host in one cluster, in the order of their starts.
 */
final class Steps {
  /**
   * A value of a definition, and when it can have been in force.
   *
   * @param action that has set it; null while there is no such definition
   */
  record Version(Span span, @Nullable Action action) {}

  private final List<Step> all = new ArrayList<>();
  private final Map<Verb, List<Step>> byVerb;
  private final IdentityHashMap<Step, Map<Integer, Long>> counts = new IdentityHashMap<>();
  private final Span whole;

  /** A restored cluster inherits the steps before its backup, and perhaps those beside it. */
  Steps(List<Step> scenario, String backup) {
    Span saving =
        scenario.stream()
            .filter(step -> step.verb() == Verb.BACKUP && step.target().equals(backup))
            .map(Span::of)
            .findAny()
            .orElse(Span.since(Span.NEVER));
    for (Step step : scenario) {
      if (step.backup().equals(backup)) {
        all.add(step);
      } else if (step.backup().isEmpty()
          && step.start() <= saving.to()
          && step.verb() != Verb.DRAINED) {
        all.add(
            step.end() < saving.from() || step.verb() == Verb.BACKUP ? step : besideBackup(step));
      }
    }
    all.sort(Comparator.comparingLong(Step::start));
    byVerb = all.stream().collect(Collectors.groupingBy(Step::verb));
    whole =
        new Span(
            0,
            scenario.stream()
                .filter(step -> step.backup().equals(backup))
                .mapToLong(Step::end)
                .max()
                .orElse(0));
  }

  private static Step besideBackup(Step step) {
    return new Step(
        step.scenario(),
        step.backup(),
        step.action(),
        step.start(),
        Span.of(step).to(),
        Outcome.BESIDE_BACKUP,
        step.messages(),
        step.note());
  }

  /** Until the clients looked for the last time. */
  Span whole() {
    return whole;
  }

  /** Whether the clients rely on RabbitMQ's rules, wherever their messages are by now. */
  boolean isOfRabbitMq() {
    return of(Verb.ADD_VHOST).anyMatch(step -> step.action().has("rabbitmq"));
  }

  boolean hasTrash() {
    return of(Verb.ADD_VHOST).noneMatch(step -> step.action().addsVhostWithoutTrash());
  }

  Stream<Step> all() {
    return all.stream();
  }

  Stream<Step> of(Verb... verbs) {
    return Stream.of(verbs).flatMap(verb -> byVerb.getOrDefault(verb, List.of()).stream());
  }

  Stream<Step> on(String target, Verb... verbs) {
    return of(verbs).filter(step -> step.target().equals(target));
  }

  /** As {@link #on}, without those that the broker refused. */
  Stream<Step> changes(String target, Verb... verbs) {
    return on(target, verbs).filter(step -> step.outcome() != Outcome.REFUSED);
  }

  /** How often a step has a message. */
  long count(Step step, int message) {
    return counts
        .computeIfAbsent(
            step,
            key ->
                key.messages().stream()
                    .collect(Collectors.groupingBy(number -> number, Collectors.counting())))
        .getOrDefault(message, 0L);
  }

  /** A version can be in force from its request until a later change has been answered. */
  List<Version> versions(String target, Verb setting, Verb... deleting) {
    List<Step> changes =
        Stream.of(
                changes(target, setting), changes(target, deleting), changes("", Verb.DELETE_VHOST))
            .flatMap(some -> some)
            .toList();
    List<Version> versions = new ArrayList<>();
    versions.add(new Version(new Span(0, replaced(changes, -1)), null));
    for (Step change : changes) {
      versions.add(
          new Version(
              new Span(change.start(), replaced(changes, Span.of(change).to())),
              change.verb() == setting ? change.action() : null));
    }
    return versions;
  }

  private static long replaced(List<Step> changes, long after) {
    return changes.stream()
        .filter(change -> change.isOk() && change.start() > after)
        .mapToLong(Step::end)
        .min()
        .orElse(Span.NEVER);
  }
}
