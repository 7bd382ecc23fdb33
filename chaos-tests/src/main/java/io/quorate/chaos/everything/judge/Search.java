package io.quorate.chaos.everything.judge;

import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Outcome;
import io.quorate.chaos.everything.journal.Salvage;
import io.quorate.chaos.everything.journal.Step;
import io.quorate.chaos.everything.journal.Verb;
import io.quorate.chaos.everything.judge.Traffic.Flow;
import io.quorate.chaos.everything.judge.Traffic.Way;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Looks for an allowed end of one message: a client acked it, or an explicit rule removed it. Any
 * other rule or command explains its absence only if it has returned from the trash. A rule that
 * only passes the message on explains nothing until the message has an allowed end in the next
 * queue too.
 */
final class Search {
  /**
   * The time of the message in one queue.
   *
   * @param arrival when it can have entered
   * @param since it has not left before this time
   */
  private record Stay(String queue, Way way, Span arrival, long since) {
    Stay(String queue, Way way, long since) {
      this(queue, way, Span.since(since), since);
    }

    Span span() {
      return Span.since(since);
    }
  }

  private record Place(String queue, Way way) {}

  private record Twin(int number, String queue) {}

  private final Steps steps;
  private final Topology topology;
  private final Traffic traffic;
  private final Message message;
  private final List<Step> deliveries;

  /** The places on the way that is being tried: a circle is no end. */
  private final Set<Place> path = new HashSet<>();

  /** The twins whose ends the outer searches are looking for: a circle of them is no end either. */
  private final Set<Twin> awaitedTwins = new HashSet<>();

  private final Set<Stay> explained = new HashSet<>();
  private final Set<Stay> unexplained = new HashSet<>();
  private final Set<String> queues = new LinkedHashSet<>();
  private Breach.Rule suspect = Breach.Rule.CURRENT_CATALOG;

  /** Searches as if the message had only these deliveries. */
  Search(Steps steps, Topology topology, Traffic traffic, Message message, List<Step> deliveries) {
    this.steps = steps;
    this.topology = topology;
    this.traffic = traffic;
    this.message = message;
    this.deliveries = deliveries;
  }

  /** The queues in which the search has looked. */
  Set<String> queues() {
    return queues;
  }

  /** The rule that a failed search points to, by the features that it has met. */
  Breach.Rule suspect() {
    return suspect;
  }

  private void meet(Breach.Rule rule) {
    if (rule.compareTo(suspect) > 0) {
      suspect = rule;
    }
  }

  /** Whether the copy that the publish had for a queue has an allowed end. */
  boolean endsAfterPublish(String queue) {
    return ends(new Stay(queue, Way.PUBLISHED, message.arrival(), message.publish().start()))
        || isDuplicate(queue, message.arrival());
  }

  /** Whether the message has an allowed end if it has entered a queue in any way. */
  boolean endsIn(String queue) {
    return ends(anyStay(queue, message.publish().start()));
  }

  private Stay anyStay(String queue, long since) {
    return traffic.hasOnlyPublishers(queue)
        ? new Stay(queue, Way.PUBLISHED, message.arrival(), since)
        : new Stay(queue, Way.UNKNOWN, Span.since(message.publish().start()), since);
  }

  private Stream<Step> deliveries(String queue) {
    return deliveries.stream().filter(step -> step.target().equals(queue));
  }

  private Stream<Step> answers(Stay stay, String answer) {
    return deliveries(stay.queue())
        .filter(step -> step.end() >= stay.since() && step.action().text("answer").equals(answer));
  }

  private boolean ends(Stay entered) {
    String queue = entered.queue();
    queues.add(queue);
    // What can have happened before the last delivery has not removed the message.
    Stay stay =
        deliveries(queue)
            .filter(
                step -> step.outcome() != Outcome.BESIDE_BACKUP && step.start() >= entered.since())
            .max(Comparator.comparingLong(Step::start))
            .map(last -> anyStay(queue, last.start()))
            .orElse(entered);
    if (explained.contains(stay) || answers(stay, "ack").findAny().isPresent()) {
      return true;
    }
    Place place = new Place(queue, stay.way());
    if (unexplained.contains(stay) || !path.add(place)) {
      return false;
    }
    boolean ends =
        (isDeleted(stay) || (topology.isStream(queue) ? endsInStream(stay) : endsInQueue(stay)))
            && steps
                .on(queue, Verb.PEEK_LETTERS)
                .filter(peek -> peek.isOk() && steps.count(peek, message.number()) > 0)
                .limit(1)
                .allMatch(peek -> endsAfterWaiting(queue, peek));
    path.remove(place);
    if (!ends) {
      unexplained.add(stay);
    } else if (explained.add(stay)) {
      unexplained.clear(); // they may have failed only because they lead here
    }
    return ends;
  }

  private boolean endsInStream(Stay stay) {
    String stream = stay.queue();
    return deliveries(stream).findAny().isPresent()
        || steps
            .changes(stream, Verb.TRIM)
            .map(Span::of)
            .anyMatch(trim -> trim.overlaps(stay.span()) && endsInTrash(stay, trim))
        || topology.rules(stream, stay.span()).anyMatch(rules -> endsByRetention(stay, rules));
  }

  private boolean endsByRetention(Stay stay, Rules rules) {
    long until = rules.span().to();
    Predicate<Rules> removes =
        one ->
            isTooOld(stay, one, until)
                || traffic.canExceed(stay.queue(), one, traffic.length(stay.queue(), until));
    return removes.test(rules) && (heldOnArrival(stay, removes) || endsInTrash(stay, rules.span()));
  }

  /** A limit is explicit for a message only if it was as low when the message came. */
  private boolean heldOnArrival(Stay stay, Predicate<Rules> removes) {
    return topology.rules(stay.queue(), stay.arrival()).anyMatch(removes);
  }

  private static boolean isTooOld(Stay stay, Rules rules, long until) {
    Object declared = rules.arguments().getOrDefault("x-max-age", rules.text("max-age"));
    Object own = rules.policy().getOrDefault("max-age", declared);
    return rules.has("max-age")
        && Stream.of(own, rules.operator().getOrDefault("max-age", own))
            .anyMatch(
                age ->
                    stay.since() + Duration.parse("PT" + age).toNanos() - Span.CLOCK_ERROR
                        <= until);
  }

  private void meetFeatures(Stay stay) {
    if (steps.on(stay.queue(), Verb.REPAIR_RETRY, Verb.MOVE_MESSAGES).findAny().isPresent()) {
      meet(Breach.Rule.OWN_WORK);
    } else if (topology
            .rules(stay.queue(), stay.span())
            .map(
                rules -> stay.since() + Span.nanos(rules.limit("message-ttl")) < steps.whole().to())
            .distinct()
            .count()
        > 1) {
      meet(Breach.Rule.STATE_FOLLOWS_RULE);
    }
  }

  private boolean endsInQueue(Stay stay) {
    meetFeatures(stay);
    return isRemovedByCommand(stay)
        || topology.expiries(stay.queue()).stream()
            .anyMatch(expiry -> !isDeadBefore(stay, expiry.from()) && endsWithQueue(stay, expiry))
        || topology.rules(stay.queue(), stay.span()).anyMatch(rules -> endsByRules(stay, rules))
        || traffic.from(stay.queue()).anyMatch(flow -> endsAfterMove(stay, flow));
  }

  // ---- the trash

  /**
   * Whether the message has an allowed end if its queue has removed it at some moment of a time,
   * although no explicit rule has asked for that.
   */
  private boolean endsInTrash(Stay stay, Span removal) {
    String queue = stay.queue();
    if (!steps.hasTrash()
        || deliveries.stream().anyMatch(step -> isSalvageOf(queue, step.target()))
        || topology.isExclusive(queue)
        || topology.rules(queue, removal.and(stay.span())).anyMatch(Rules::isTrashOff)
        || steps.on(queue, Verb.YIELDED).anyMatch(seen -> seen.end() >= removal.from())
        || canExpireAfterRestore(stay)
        || canBeReplacedInTrash(queue)) {
      return true;
    }
    meet(Breach.Rule.NOTHING_UNASKED);
    return false;
  }

  private boolean isSalvageOf(String queue, String salvage) {
    return Salvage.isQueue(salvage) && topology.canBeKnownAs(queue, Salvage.originOf(salvage));
  }

  /** A restored message has what was left of its own time to live. */
  private boolean canExpireAfterRestore(Stay stay) {
    return expiry(stay, Rules.UNLIMITED) <= steps.whole().to();
  }

  /** A restore leaves out a value that was replaced while a consumer had it. */
  private boolean canBeReplacedInTrash(String queue) {
    return topology.hasEver(queue, "last-value")
        && traffic.lengthFrom(message, queue, Span.NEVER) > 1;
  }

  // ---- commands

  private boolean isDeleted(Stay stay) {
    return steps
            .changes(stay.queue(), Verb.DELETE)
            .anyMatch(
                deletion ->
                    canMissQueue(stay, Span.of(deletion)) || endsAfterRemoval(stay, deletion))
        || topology.indirectDeletions(stay.queue()).anyMatch(end -> endsWithQueue(stay, end));
  }

  private boolean endsWithQueue(Stay stay, Span deletion) {
    return canMissQueue(stay, deletion)
        || (deletion.overlaps(stay.span()) && endsInTrash(stay, deletion));
  }

  /** A message that arrives during a deletion is confirmed, but need not enter the queue. */
  private boolean canMissQueue(Stay stay, Span deletion) {
    Span arrival =
        traffic.hasOnlyPublishersAndRestores(stay.queue()) ? message.arrival() : stay.arrival();
    return deletion.overlaps(stay.span()) && arrival.to() >= deletion.from();
  }

  /** A purge or a deletion that was undone only passes the message on. */
  private boolean endsAfterRemoval(Stay stay, Step removal) {
    if (!Span.of(removal).overlaps(stay.span())) {
      return false;
    }
    Restores restores = new Restores(steps, topology, traffic);
    Predicate<String> endsThere =
        to -> ends(new Stay(to, Way.RESTORED, Math.max(stay.since(), removal.start())));
    Optional<String> target = restores.targetOf(removal);
    if (target.isEmpty()) {
      return restores.canBeErased(removal, Span.NEVER)
          || endsInTrash(stay, Span.of(removal))
          || restores.possibleTargetsOf(removal).anyMatch(endsThere);
    }
    meet(Breach.Rule.EXACT_RESTORE);
    return endsThere.test(target.get());
  }

  private boolean isRemovedByCommand(Stay stay) {
    return steps
        .on(stay.queue(), Verb.PURGE, Verb.REPAIR_DELETE, Verb.CANCEL_DELAYED, Verb.TAKE)
        .filter(step -> Span.of(step).overlaps(stay.span()) && canRemove(step))
        .anyMatch(
            step ->
                switch (step.verb()) {
                  case PURGE -> endsAfterRemoval(stay, step);
                  case REPAIR_DELETE -> endsInTrash(stay, Span.of(step));
                  default -> true;
                });
  }

  private boolean canRemove(Step step) {
    return switch (step.verb()) {
      case REPAIR_DELETE -> step.action().has("all") || step.messages().contains(message.number());
      case CANCEL_DELAYED -> message.sent().text("delayKey").equals(step.action().text("key"));
      // Automatic acks promise nothing, and a get over HTTP acks before it answers.
      case TAKE ->
          step.action().text("answer").equals("auto")
              || (!step.isOk()
                  && step.action().text("by").equals("http")
                  && step.action().text("answer").equals("ack"));
      default -> step.outcome() != Outcome.REFUSED;
    };
  }

  private boolean endsAfterMove(Stay stay, Flow flow) {
    if (flow.way() == Way.DROPPED
        || flow.way() == Way.ACKED
        || flow.way() == Way.RESTORED
        || !flow.isFor(message.number())
        || flow.span().to() < stay.arrival().from()
        || !traffic.reach(message.publish()).contains(flow.to())) {
      return false;
    }
    if (flow.to().startsWith(Action.EXCHANGE)) {
      return endsInTrash(stay, flow.span());
    }
    meet(Breach.Rule.OWN_WORK);
    Stay next = new Stay(flow.to(), flow.way(), Math.max(stay.since(), flow.span().from()));
    return ends(next) || (flow.way() == Way.BRIDGED && isDuplicate(flow.to(), next.arrival()));
  }

  // ---- the rules of a queue

  private boolean endsByRules(Stay stay, Rules rules) {
    Span span = rules.span().and(stay.span());
    long until = span.to();
    Predicate<Rules> expires = one -> expiry(stay, one.limit("message-ttl")) <= until;
    Predicate<Rules> pushesOut = one -> isPushedOut(stay, one, until);
    return answers(stay, "reject")
            .map(step -> span.and(Span.of(step)))
            .anyMatch(death -> endsAfterDeath(stay, rules, death, Way.REJECTED, () -> true))
        || endsAfterDeath(
            stay,
            rules,
            span.and(Span.since(earliestExpiry(stay, rules))),
            Way.DROPPED,
            () -> heldOnArrival(stay, expires))
        || (pushesOut.test(rules)
            && endsAfterDeath(stay, rules, span, Way.DROPPED, () -> heldOnArrival(stay, pushesOut)))
        || (requeues(stay.queue(), until) > rules.deliveryLimit()
            && endsAfterDeath(stay, rules, span, Way.DROPPED, () -> false));
  }

  /** A dead letter has lost its own time to live. */
  private long timeToLive(Stay stay, long ofQueue) {
    boolean hasOwn =
        message.sent().has("expiration") && stay.way() != Way.DROPPED && stay.way() != Way.REJECTED;
    return Span.nanos(hasOwn ? Math.min(ofQueue, message.sent().number("expiration")) : ofQueue);
  }

  /** A message follows the present time to live of its queue, if that had one when it arrived. */
  private long earliestExpiry(Stay stay, Rules rules) {
    boolean isTimed =
        topology.rules(stay.queue(), stay.arrival()).anyMatch(one -> one.has("message-ttl"))
            && !hasLostTimer(stay, rules.span().from());
    return expiry(stay, isTimed ? rules.limit("message-ttl") : Rules.UNLIMITED);
  }

  private long expiry(Stay stay, long ttlOfQueue) {
    return stay.arrival().from() + timeToLive(stay, ttlOfQueue) - Span.CLOCK_ERROR;
  }

  /** A timer ends with its policy if the queue has a leader then, which a confirm shows. */
  private boolean hasLostTimer(Stay stay, long until) {
    return steps
        .of(Verb.PUBLISH)
        .filter(
            publish ->
                publish.start() > stay.arrival().to() && Message.arrival(publish).to() < until)
        .filter(publish -> publish.isOk() && !publish.messages().isEmpty())
        .filter(publish -> topology.route(publish).certain().contains(stay.queue()))
        .anyMatch(
            publish ->
                topology
                    .rules(stay.queue(), Span.of(publish))
                    .noneMatch(one -> one.has("message-ttl")));
  }

  /** Whether the message had certainly expired by then, so that its queue owed a dead letter. */
  private boolean isDeadBefore(Stay stay, long time) {
    long ready = stay.arrival().to() + Span.nanos(message.sent().number("delay"));
    return requeues(stay.queue(), Span.NEVER) == 0
        && topology
            .rules(stay.queue(), new Span(stay.arrival().from(), Math.max(ready, time)))
            .allMatch(
                rules ->
                    ready + timeToLive(stay, rules.limit("message-ttl")) + Span.CLOCK_ERROR < time);
  }

  /** Those that clients can have caused. A consumer that failed can have missed one delivery. */
  private long requeues(String queue, long until) {
    return steps
        .changes(queue, Verb.TAKE)
        .filter(take -> take.start() <= until && Span.of(take).to() >= message.publish().start())
        .mapToLong(this::requeues)
        .sum();
  }

  private long requeues(Step take) {
    long deliveries = steps.count(take, message.number());
    if (take.action().text("answer").matches("requeue|none")) {
      return deliveries + (take.isOk() ? 0 : 1);
    }
    // The last ack or reject of a consumer may come too late.
    return take.isOk() ? Math.min(deliveries, 1) : 1;
  }

  private boolean isPushedOut(Stay stay, Rules rules, long until) {
    String queue = stay.queue();
    long length = traffic.lengthFrom(message, queue, until);
    if (rules.has("last-value") && length > 1) {
      return true;
    }
    boolean hadRoom = stay.way() == Way.MOVED || stay.way() == Way.RETRIED;
    return !rules.isRefusing()
        && traffic.canExceed(queue, rules, length)
        && (!hadRoom || canOverflowLater(stay));
  }

  /** A command moves only what fits, so something else has to fill the queue or lower its limit. */
  private boolean canOverflowLater(Stay stay) {
    String queue = stay.queue();
    return traffic.canReorder(queue)
        || topology
                .rules(queue, stay.span())
                .map(
                    rules ->
                        List.of(
                            rules.limit("max-length"),
                            rules.limit("max-length-bytes"),
                            rules.isRefusing()))
                .distinct()
                .count()
            > 1
        || traffic
            .into(queue)
            .anyMatch(flow -> flow.way() == Way.DROPPED || flow.way() == Way.BRIDGED)
        || steps
            .of(Verb.PUBLISH)
            .anyMatch(
                publish ->
                    Message.arrival(publish).overlaps(stay.span())
                        && topology.route(publish).possible().contains(queue));
  }

  // ---- dead letters

  /** A dead letter that a client saw waiting outlives a purge, and the end of its queue. */
  private boolean endsAfterWaiting(String queue, Step peek) {
    meet(Breach.Rule.OWED_LETTERS);
    Stay stay = anyStay(queue, message.publish().start());
    Span death = new Span(stay.since(), peek.end());
    return canDiscardLetter(stay)
        || traffic.from(queue).anyMatch(flow -> endsAfterMove(stay, flow))
        || topology
            .rules(queue, death)
            .filter(Rules::hasDeadLetters)
            .anyMatch(rules -> endsAsDeadLetter(stay, rules, death.and(rules.span()), Way.DROPPED));
  }

  private boolean canDiscardLetter(Stay stay) {
    return Stream.concat(
            steps.changes("", Verb.DELETE_VHOST),
            steps.on(stay.queue(), Verb.REPAIR_DELETE).filter(this::canRemove))
        .map(Span::of)
        .anyMatch(removal -> removal.overlaps(stay.span()) && endsInTrash(stay, removal));
  }

  private boolean endsAfterDeath(
      Stay stay, Rules rules, Span death, Way way, BooleanSupplier isExplicit) {
    if (death.isEmpty()) {
      return false;
    }
    return rules.hasDeadLetters()
        ? endsAsDeadLetter(stay, rules, death, way)
        : isExplicit.getAsBoolean() || endsInTrash(stay, death);
  }

  /** A dead letter follows the rules of its death, or later ones that name an exchange. */
  private boolean endsAsDeadLetter(Stay stay, Rules rules, Span death, Way way) {
    meet(Breach.Rule.OWED_LETTERS);
    return topology
        .rules(stay.queue(), Span.since(death.from()))
        .filter(Rules::hasDeadLetters)
        .anyMatch(
            later ->
                endsOnRoute(
                    stay,
                    later,
                    Math.max(death.from(), later.span().from()),
                    way,
                    rules.isAtLeastOnce() || later.isAtLeastOnce()));
  }

  private boolean endsOnRoute(Stay stay, Rules rules, long since, Way way, boolean isKept) {
    Topology.Route route = topology.deadLetterRoute(rules, since);
    Span span = Span.since(since);

    if (!isKept
        && (route.certain().isEmpty()
            || (route.possible().size() > 1 && traffic.canExceedQuota(2, span)))
        && endsInTrash(stay, span)) {
      return true;
    }
    Predicate<String> arrives = to -> ends(new Stay(to, way, since));
    // A queue that would close a cycle is left out, and the letter goes on to the others.
    Predicate<String> endsThere =
        to ->
            arrives.test(to)
                || (!isKept && traffic.canRefuse(message, to, span) && endsInTrash(stay, span))
                || (canBeCycle(stay, to, way)
                    && (endsInTrash(stay, span) || route.possible().stream().anyMatch(arrives)));
    return route.certain().isEmpty()
        ? route.possible().stream().anyMatch(endsThere)
        : route.certain().stream().allMatch(endsThere);
  }

  /** Whether the message can have died in the target, and not have been rejected since. */
  private boolean canBeCycle(Stay stay, String to, Way way) {
    if (way != Way.REJECTED && to.equals(stay.queue())) {
      return true;
    }
    return way != Way.REJECTED
        && stay.way() != Way.REJECTED
        && stay.way() != Way.PUBLISHED
        && topology.hasEver(to, "dead-letter-exchange")
        && (traffic.reach(Set.of(to), message.publish().start()).contains(stay.queue())
            || steps.of(Verb.REPAIR_RETRY).findAny().isPresent());
  }

  // ---- deduplication

  private boolean isDuplicate(String queue, Span arrival) {
    boolean isByExchange =
        topology.typeOf(message.publish().target()).equals("x-message-deduplication");
    if (!message.sent().has("keyed")
        || !(isByExchange || topology.hasEver(queue, "message-deduplication"))) {
      return false;
    }
    for (Step publish : traffic.publishes(queue, arrival.to()).toList()) {
      Message twin = new Message(publish.action().number("first") + message.index(), publish);
      if (twin.sent().has("keyed")
          && message.index() < twin.sent().number("count")
          && (twin.number() != message.number() || !traffic.hasOnlyPublishers(queue))) {
        meet(Breach.Rule.STATE_FOLLOWS_RULE);
        Search other =
            new Search(
                steps,
                topology,
                traffic,
                twin,
                steps
                    .of(Verb.TAKE, Verb.READ)
                    .filter(step -> steps.count(step, twin.number()) > 0)
                    .toList());
        other.awaitedTwins.addAll(awaitedTwins);
        // A twin without an end of its own was dropped too, and has left no key.
        if (((isByExchange && !hasKeyEndedWithExchange(twin, queue))
                || topology
                    .rules(queue, arrival)
                    .anyMatch(rules -> other.canHoldKey(queue, rules, arrival.from())))
            && other.awaitedTwins.add(new Twin(twin.number(), queue))
            && other.endsIn(queue)) {
          return true;
        }
      }
    }
    return false;
  }

  /** A queue that deduplicates by itself may keep the keys of a deleted exchange. */
  private boolean hasKeyEndedWithExchange(Message twin, String queue) {
    return traffic.hasOnlyPublishers(queue)
        && !topology.hasEver(queue, "message-deduplication")
        && steps
            .on(message.publish().target(), Verb.DELETE_EXCHANGE)
            .anyMatch(
                step ->
                    step.isOk()
                        && step.start() > twin.arrival().to()
                        && step.end() < message.publish().start());
  }

  /** Whether the key of this message can count at a time, by the rules of that time. */
  private boolean canHoldKey(String queue, Rules rules, long time) {
    if (!rules.has("message-deduplication")) {
      return false;
    }
    if (!traffic.hasOnlyPublishers(queue)
        || topology.typeOf(message.publish().target()).equals("x-message-deduplication")) {
      return true;
    }
    boolean isGone =
        deliveries(queue).findAny().isPresent()
            && deliveries(queue).allMatch(step -> step.isOk() && step.end() < time)
            && deliveries(queue).anyMatch(step -> step.action().text("answer").equals("ack"));
    if (!isWindow(rules)) {
      return !isGone;
    }
    // A key from before the window may still count while its message is in the queue.
    return (!isGone && !topology.rules(queue, message.arrival()).allMatch(Search::isWindow))
        || message.arrival().to() + Span.nanos(rules.limit("cache-ttl")) + Span.CLOCK_ERROR >= time;
  }

  private static boolean isWindow(Rules rules) {
    return rules.has("cache-size") || rules.has("cache-ttl");
  }
}
