package io.quorate.chaos.everything.judge;

import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Outcome;
import io.quorate.chaos.everything.journal.Step;
import io.quorate.chaos.everything.journal.Verb;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Which queues, bindings and rules a virtual host certainly had at a time, and which it can have
 * had.
 */
final class Topology {
  /** The queues that a message had to reach, and those that it can have reached. */
  record Route(Set<String> certain, Set<String> possible) {}

  private record Question(String exchange, String key, Span span) {}

  private final Steps steps;
  private final Map<String, List<Rules>> rules = new HashMap<>();
  private final Map<String, List<Span>> expiries = new HashMap<>();
  private final Map<Question, Route> routes = new HashMap<>();

  Topology(Steps steps) {
    this.steps = steps;
  }

  List<String> queues() {
    return steps.of(Verb.DECLARE, Verb.DECLARE_TEMPORARY).map(Step::target).distinct().toList();
  }

  boolean isStream(String queue) {
    return steps.on(queue, Verb.DECLARE).anyMatch(step -> step.action().declaresStream());
  }

  boolean isExclusive(String queue) {
    return steps.on(queue, Verb.DECLARE_TEMPORARY).anyMatch(step -> step.action().has("exclusive"));
  }

  /** The rules that can have been in force at some moment of a time. */
  Stream<Rules> rules(String name, Span span) {
    return rules.computeIfAbsent(name, key -> Rules.of(steps, name, arguments(name))).stream()
        .filter(one -> one.span().overlaps(span));
  }

  boolean hasEver(String queue, String key) {
    return rules(queue, Span.ALWAYS).anyMatch(one -> one.has(key));
  }

  /** The name of a remnant does not tell which queue it was, but it has only dead letters. */
  boolean canBeKnownAs(String queue, String name) {
    return name.equals(queue)
        || (name.startsWith(Action.REMNANT) && hasEver(queue, "dead-letter-exchange"));
  }

  /** A scenario declares a name always with the same arguments. */
  private Map<String, Object> arguments(String name) {
    return steps
        .on(name, Verb.DECLARE)
        .map(step -> step.action().details())
        .findFirst()
        .orElse(Map.of());
  }

  /**
   * When a queue or an exchange can have ended with its virtual host, its connection or its last
   * consumer.
   */
  Stream<Span> indirectDeletions(String name) {
    Stream<Step> users =
        steps
            .on(name, Verb.DECLARE_TEMPORARY)
            .flatMap(
                step ->
                    step.action().has("exclusive")
                        ? Stream.of(step)
                        : steps
                            .on(name, Verb.TAKE)
                            .filter(take -> !take.action().text("by").equals("get")));
    return Stream.concat(
        steps.changes("", Verb.DELETE_VHOST).map(Span::of),
        users.map(step -> Span.since(step.start())));
  }

  /** When a queue can have been unused for its {@code expires}. */
  List<Span> expiries(String queue) {
    return expiries.computeIfAbsent(queue, this::findExpiries);
  }

  private List<Span> findExpiries(String queue) {
    List<Step> uses = steps.on(queue, Verb.DECLARE, Verb.TAKE).filter(Step::isOk).toList();
    List<Span> found = new ArrayList<>();
    for (Step use : steps.changes(queue, Verb.DECLARE, Verb.TAKE).toList()) {
      Step next =
          uses.stream()
              .filter(one -> one.start() > use.start())
              .min(Comparator.comparingLong(Step::end))
              .orElse(null);
      Span idle = new Span(use.start(), next == null ? Span.NEVER : next.end());
      // A consumer that finds the queue proves that it has not expired, unless it was declared
      // anew.
      if (next == null
          || steps
              .changes(queue, Verb.DECLARE)
              .anyMatch(one -> !one.equals(use) && Span.of(one).overlaps(idle))) {
        rules(queue, idle)
            .map(
                one ->
                    one.span()
                        .and(idle)
                        .and(
                            Span.since(
                                use.start() + Span.nanos(one.limit("expires")) - Span.CLOCK_ERROR)))
            .filter(span -> !span.isEmpty())
            .forEach(found::add);
      }
    }
    return found;
  }

  boolean canEnd(String name, Span span) {
    return steps
            .changes(name, Verb.DELETE, Verb.DELETE_EXCHANGE)
            .map(Span::of)
            .anyMatch(span::overlaps)
        || Stream.concat(indirectDeletions(name), expiries(name).stream()).anyMatch(span::overlaps);
  }

  boolean isPresent(String name, Span span) {
    return steps
        .on(name, Verb.DECLARE, Verb.DECLARE_TEMPORARY, Verb.DECLARE_EXCHANGE)
        .anyMatch(
            step ->
                step.isOk()
                    && step.end() <= span.from()
                    && !canEnd(name, new Span(step.start(), span.to())));
  }

  /** Where the dead letters of a queue go that leave it from a time on. */
  Route deadLetterRoute(Rules of, long from) {
    return route(
        of.text("dead-letter-exchange"), of.text("dead-letter-routing-key"), Span.since(from));
  }

  Route route(Step publish) {
    return route(publish.target(), publish.action().text("key"), Span.of(publish));
  }

  private Route route(String exchange, String key, Span span) {
    return routes.computeIfAbsent(
        new Question(exchange, key, span),
        question ->
            exchange.isEmpty()
                ? new Route(isPresent(key, span) ? Set.of(key) : Set.of(), Set.of(key))
                : follow(exchange, key, span));
  }

  private Route follow(String name, String key, Span span) {
    if (!name.startsWith(Action.EXCHANGE)) {
      return new Route(Set.of(name), Set.of(name));
    }
    Route route = new Route(new TreeSet<>(), new TreeSet<>());
    List<Step> bindings =
        steps
            .of(Verb.BIND)
            .filter(
                bind ->
                    bind.action().text("source").equals(name)
                        && isMatch(bind.action(), key)
                        && canBeBound(bind, span))
            .toList();
    for (Step bind : bindings) {
      add(route, follow(bind.target(), key, span), isBound(bind, span));
    }
    if (bindings.stream()
        .noneMatch(bind -> isBound(bind, span) && !bind.target().startsWith(Action.EXCHANGE))) {
      List<String> alternates =
          rules(name, span).map(one -> one.text("alternate-exchange")).distinct().toList();
      for (String alternate : alternates) {
        if (!alternate.isEmpty()) {
          add(
              route,
              follow(alternate, key, span),
              bindings.isEmpty() && alternates.size() == 1 && isPresent(name, span));
        }
      }
    }
    return route;
  }

  private static void add(Route route, Route part, boolean isCertain) {
    route.possible().addAll(part.possible());
    if (isCertain) {
      route.certain().addAll(part.certain());
    }
  }

  String typeOf(String exchange) {
    return steps
        .on(exchange, Verb.DECLARE_EXCHANGE)
        .map(step -> step.action().text("type"))
        .findFirst()
        .orElse("");
  }

  /** Keys have one word. */
  private boolean isMatch(Action binding, String key) {
    return switch (typeOf(binding.text("source"))) {
      case "direct" -> binding.text("key").equals(key);
      case "topic" -> binding.text("key").equals(key) || binding.text("key").equals("*");
      default -> true;
    };
  }

  private Stream<Step> unbinds(Step bind) {
    return steps
        .changes(bind.target(), Verb.UNBIND)
        .filter(step -> step.action().details().equals(bind.action().details()));
  }

  private boolean canBeBound(Step bind, Span span) {
    return bind.outcome() != Outcome.REFUSED
        && bind.start() <= span.to()
        && unbinds(bind)
            .filter(unbind -> !canBeUndone(unbind, span))
            .noneMatch(
                step ->
                    step.isOk() && step.start() > Span.of(bind).to() && step.end() < span.from());
  }

  /** A restore brings back the bindings that its queue had before a deletion. */
  private boolean canBeUndone(Step unbind, Span span) {
    return steps
            .on(unbind.target(), Verb.PURGE, Verb.DELETE)
            .anyMatch(removal -> removal.start() <= unbind.end())
        && steps
            .on(unbind.target(), Verb.RESTORE)
            .map(Span::of)
            .anyMatch(new Span(unbind.start(), span.to())::overlaps);
  }

  private boolean isBound(Step bind, Span span) {
    Span since = new Span(bind.start(), span.to());
    return bind.isOk()
        && bind.end() <= span.from()
        && unbinds(bind).map(Span::of).noneMatch(since::overlaps)
        && !canEnd(bind.target(), since)
        && !canEnd(bind.action().text("source"), since);
  }
}
