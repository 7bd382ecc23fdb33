package io.quorate.chaos.everything.judge;

import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Outcome;
import io.quorate.chaos.everything.journal.Salvage;
import io.quorate.chaos.everything.journal.Step;
import io.quorate.chaos.everything.journal.Verb;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Judges one scenario in one cluster, by what its clients sent and saw. For one thread. */
public final class Judge {
  private final Steps steps;
  private final Topology topology;
  private final Traffic traffic;
  private final Restores restores;
  private final boolean isRestored;
  private final Map<Integer, Message> messages = new TreeMap<>();
  private final Map<Integer, List<Step>> deliveries = new TreeMap<>();
  private final Map<String, Breach> breaches = new LinkedHashMap<>();

  /**
   * Judges the cluster that was restored from a backup, or the original one if that name is empty.
   */
  public Judge(List<Step> scenario, String backup) {
    steps = new Steps(scenario, backup);
    topology = new Topology(steps);
    traffic = new Traffic(steps, topology);
    restores = new Restores(steps, topology, traffic);
    isRestored = !backup.isEmpty();
    for (Step publish : steps.of(Verb.PUBLISH).toList()) {
      int first = publish.action().number("first");
      IntStream.range(first, first + publish.action().number("count"))
          .forEach(number -> messages.put(number, new Message(number, publish)));
    }
    for (Step step : steps.of(Verb.TAKE, Verb.READ).toList()) {
      step.messages().stream()
          .distinct()
          .forEach(
              number -> deliveries.computeIfAbsent(number, key -> new ArrayList<>()).add(step));
    }
  }

  /**
   * Whether the clients have read all queues to their end. Otherwise no message counts as missing.
   */
  public boolean isComplete() {
    return steps
        .all()
        .filter(step -> step.verb() != Verb.BACKUP)
        .reduce((earlier, later) -> later)
        .filter(last -> last.verb() == Verb.DRAINED)
        .isPresent();
  }

  /** One for each problem, with the story of the first message that has it. */
  public List<Breach> breaches() {
    breaches.clear();
    deliveries.forEach(this::checkDeliveries);
    checkRestores();
    if (isComplete()) {
      answered(Verb.PUBLISH).forEach(this::checkConfirmed);
    }
    if (!isRestored) {
      checkRights();
      answered(Verb.RETURNED).forEach(this::checkReturned);
      answered(Verb.NACKED).forEach(this::checkNacked);
    }
    steps
        .of(Verb.STRANDED)
        .forEach(
            step ->
                report(
                    step.action().has("to") || step.action().has("entry")
                        ? Breach.Rule.EXACT_RESTORE
                        : Breach.Rule.OWED_LETTERS,
                    "'%s' has messages that no client can get".formatted(step.target()),
                    -1,
                    Set.of(step.target())));
    return List.copyOf(breaches.values());
  }

  public long returnedFromTrash() {
    return restores.peeksAroundRemovals().mapToLong(Restores.Peeks::countReturned).sum();
  }

  /** How many messages the drain has got out of the trash. */
  public long salvaged() {
    return deliveries.values().stream()
        .filter(received -> received.stream().map(Step::target).anyMatch(Salvage::isQueue))
        .count();
  }

  public long confirmed() {
    return answered(Verb.PUBLISH).count();
  }

  /**
   * About how many confirmed messages could not have vanished unnoticed. It hides the deliveries of
   * one message of each publish, and so measures how much the rules of the scenario excuse.
   */
  public long guarded() {
    long guarded = 0;
    for (Step publish :
        steps.of(Verb.PUBLISH).filter(step -> step.isOk() && !step.messages().isEmpty()).toList()) {
      Message sample = new Message(publish.messages().get(publish.messages().size() / 2), publish);
      if (owed(sample).stream()
          .anyMatch(
              queues ->
                  queues.stream()
                      .noneMatch(
                          new Search(steps, topology, traffic, sample, List.of())
                              ::endsAfterPublish))) {
        guarded += publish.messages().size();
      }
    }
    return guarded;
  }

  private Stream<Message> answered(Verb verb) {
    return steps
        .of(verb)
        .filter(step -> step.outcome() != Outcome.BESIDE_BACKUP)
        .flatMap(step -> step.messages().stream())
        .map(number -> Objects.requireNonNull(messages.get(number)));
  }

  private Search search(Message message) {
    return new Search(
        steps, topology, traffic, message, deliveries.getOrDefault(message.number(), List.of()));
  }

  /** A mandatory message that was confirmed and not returned has entered one queue of each set. */
  private List<Set<String>> owed(Message message) {
    Topology.Route route = topology.route(message.publish());
    return route.certain().isEmpty()
        ? List.of(route.possible())
        : route.certain().stream().map(Set::of).toList();
  }

  private void checkConfirmed(Message message) {
    for (Set<String> queues : owed(message)) {
      Search search = search(message);
      if (queues.stream().noneMatch(search::endsAfterPublish)) {
        reportLoss(message, search, "confirmed for " + queues);
      }
    }
  }

  private void checkDeliveries(int number, List<Step> received) {
    Message message = messages.get(number);
    for (Step step : received) {
      String queue = step.target();
      if (step.outcome() == Outcome.BESIDE_BACKUP) {
        continue;
      }
      if (message == null || !canReach(message, Salvage.originOf(queue))) {
        boolean isByCommand =
            steps.of(Verb.REPAIR_RETRY).findAny().isPresent()
                || traffic.into(queue).anyMatch(flow -> flow.way() == Traffic.Way.MOVED);
        report(
            isByCommand ? Breach.Rule.OWN_WORK : Breach.Rule.CURRENT_CATALOG,
            "delivered from '%s', to which nothing led it".formatted(queue),
            number,
            Set.copyOf(topology.queues()));
      } else if (!step.action().text("answer").equals("ack") && !isSalvagedStream(queue)) {
        Search search = search(message);
        if (!search.endsIn(queue) && isComplete()) {
          reportLoss(message, search, "seen in '" + queue + "'");
          return;
        }
      }
    }
  }

  private boolean canReach(Message message, String queue) {
    return traffic.reach(message.publish()).stream()
        .anyMatch(reached -> topology.canBeKnownAs(reached, queue));
  }

  /** A reader of a stream answers nothing, and the topology lacks the streams of the drain. */
  private boolean isSalvagedStream(String queue) {
    return Salvage.isQueue(queue) && topology.isStream(Salvage.originOf(queue));
  }

  private void checkRestores() {
    for (Step peek : restores.peeksWithoutCopies().toList()) {
      peek.messages().stream()
          .distinct()
          .filter(number -> steps.count(peek, number) > 1)
          .forEach(number -> reportRestore("twice", peek.target(), number));
    }
    for (Restores.Peeks peeks : restores.peeksAroundRemovals().toList()) {
      peeks
          .findMisplaced()
          .ifPresent(number -> reportRestore("out of order", peeks.target(), number));
    }
  }

  private void reportRestore(String how, String queue, int number) {
    report(
        Breach.Rule.EXACT_RESTORE,
        "restored %s into '%s'".formatted(how, queue),
        number,
        Set.copyOf(topology.queues()));
  }

  private void checkRights() {
    List<Steps.Version> rights = steps.versions("", Verb.PERMIT);
    answered(Verb.PUBLISH)
        .filter(
            message ->
                rights.stream()
                    .noneMatch(
                        right ->
                            canWrite(right.action())
                                && right.span().overlaps(Span.of(message.publish()))))
        .forEach(
            message ->
                report(
                    Breach.Rule.CURRENT_CATALOG,
                    "confirmed after its publisher had lost the right to write",
                    message.number(),
                    Set.of()));
  }

  private static boolean canWrite(@Nullable Action permission) {
    return permission != null && permission.text("write").equals(".*");
  }

  private void checkReturned(Message message) {
    Set<String> bound = topology.route(message.publish()).certain();
    if (!bound.isEmpty()) {
      report(
          Breach.Rule.CURRENT_CATALOG,
          "returned, though it had a route to " + bound,
          message.number(),
          bound);
    }
  }

  private void checkNacked(Message message) {
    Span span = Span.of(message.publish());
    Set<String> queues = topology.route(message.publish()).possible();
    if (queues.stream()
            .noneMatch(
                queue ->
                    traffic.canRefuse(message, queue, span)
                        || topology.canEnd(queue, span)
                        || isStartingInRabbitMq(queue, message))
        && !traffic.canExceedQuota(1, span)) {
      report(
          steps.of(Verb.QUOTA).findAny().isPresent()
              ? Breach.Rule.OWN_WORK
              : Breach.Rule.CURRENT_CATALOG,
          "refused, though there was room in " + queues,
          message.number(),
          queues);
    }
  }

  /** RabbitMQ routes to a new quorum queue before the queue can take messages. */
  private boolean isStartingInRabbitMq(String queue, Message message) {
    Span publishing = Span.waitedFor(message.publish());
    return steps
            .of(Verb.NACKED)
            .anyMatch(
                nack -> nack.action().has("rabbitmq") && nack.messages().contains(message.number()))
        && !topology.isPresent(queue, publishing)
        && steps
            .changes(queue, Verb.DECLARE)
            .filter(step -> step.action().text("x-queue-type").equals("quorum"))
            .map(Span::waitedFor)
            .anyMatch(publishing::overlaps);
  }

  private void reportLoss(Message message, Search search, String known) {
    report(
        isRestored ? Breach.Rule.WHOLE_BACKUP : search.suspect(),
        "%s, but no ack and no rule explains its absence from %s".formatted(known, search.queues()),
        message.number(),
        search.queues());
  }

  private void report(Breach.Rule rule, String problem, int message, Set<String> queues) {
    Breach first = breaches.get(problem);
    breaches.put(
        problem,
        first == null
            ? new Breach(
                rule,
                message < 0 ? problem : "message " + message + " was " + problem,
                1,
                Story.of(steps, message, queues))
            : new Breach(first.rule(), first.problem(), first.messages() + 1, first.story()));
  }
}
