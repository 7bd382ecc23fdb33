package io.quorate.chaos.everything.judge;

import io.quorate.chaos.everything.journal.Action;
import io.quorate.chaos.everything.journal.Step;
import io.quorate.chaos.everything.journal.Verb;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Upper bounds of where messages can have gone, and of how full a queue can have been. */
final class Traffic {
  /** How a message enters a queue. */
  enum Way {
    PUBLISHED,
    REJECTED,
    DROPPED,
    BRIDGED,
    MOVED,
    RETRIED,
    RESTORED,
    ACKED,
    UNKNOWN
  }

  /**
   * A way from one queue to another.
   *
   * @param span when a message has to be in the first queue to go this way
   * @param chosen the messages that can go this way; null for all
   */
  record Flow(String from, String to, Way way, Span span, @Nullable List<Integer> chosen) {
    boolean isFor(int message) {
      return chosen == null || chosen.contains(message);
    }
  }

  /** More than any limit. */
  private static final long MANY = Integer.MAX_VALUE;

  /** More than the properties of a published message. */
  private static final int PROPERTY_BYTES = 300;

  /** What the quota adds for a message and its key. */
  private static final int OVERHEAD_BYTES = 256 + 128;

  private final Steps steps;
  private final Topology topology;
  private final Set<Flow> flows = new LinkedHashSet<>();
  private final IdentityHashMap<Step, Set<String>> reached = new IdentityHashMap<>();
  private final boolean canCopy;

  Traffic(Steps steps, Topology topology) {
    this.steps = steps;
    this.topology = topology;
    for (String queue : topology.queues()) {
      topology.rules(queue, Span.ALWAYS).forEach(rules -> addFlows(queue, rules));
      steps
          .changes(queue, Verb.SHOVEL)
          .forEach(
              step ->
                  flows.add(
                      new Flow(
                          queue,
                          step.action().text("to"),
                          Way.BRIDGED,
                          Span.since(step.start()),
                          null)));
    }
    steps
        .of(Verb.MOVE_MESSAGES, Verb.REPAIR_MOVE)
        .forEach(step -> addCommand(step, step.action().text("to"), Way.MOVED));
    for (Step step : steps.of(Verb.RESTORE).toList()) {
      flows.add(
          new Flow(
              step.target(),
              step.action().text("to"),
              Way.RESTORED,
              new Span(0, step.end()),
              null));
    }
    for (String origin : topology.queues()) {
      if (topology.hasEver(origin, "dead-letter-exchange")) {
        steps.of(Verb.REPAIR_RETRY).forEach(step -> addCommand(step, origin, Way.RETRIED));
      }
    }
    canCopy =
        topology.queues().stream()
            .flatMap(queue -> topology.rules(queue, Span.ALWAYS))
            .anyMatch(
                rules ->
                    !rules.text("dead-letter-exchange").isEmpty()
                        || rules.isPassingOnRefused()
                        || rules.has("history-stream")
                        || rules.isFederated());
  }

  private void addFlows(String queue, Rules rules) {
    Span since = Span.since(rules.span().from());
    if (rules.hasDeadLetters()) {
      for (String to : topology.deadLetterRoute(rules, since.from()).possible()) {
        flows.add(new Flow(queue, to, Way.DROPPED, rules.span(), null));
      }
    }
    if (rules.has("history-stream")) {
      flows.add(new Flow(queue, rules.text("history-stream"), Way.ACKED, rules.span(), null));
    }
    if (rules.isFederated()) {
      steps
          .of(Verb.UPSTREAM)
          .forEach(step -> flows.add(new Flow(step.target(), queue, Way.BRIDGED, since, null)));
    }
  }

  private void addCommand(Step step, String to, Way way) {
    flows.add(
        new Flow(
            step.target(),
            to,
            way,
            Span.of(step),
            step.action().has("all") ? null : step.messages()));
  }

  Stream<Flow> from(String queue) {
    return flows.stream().filter(flow -> flow.from().equals(queue));
  }

  Stream<Flow> into(String queue) {
    return flows.stream().filter(flow -> flow.to().equals(queue));
  }

  boolean hasOnlyPublishers(String queue) {
    return into(queue).findAny().isEmpty();
  }

  boolean hasOnlyPublishersAndRestores(String queue) {
    return into(queue).allMatch(flow -> flow.way() == Way.RESTORED);
  }

  /** The queues that the messages of a publish can have entered. */
  Set<String> reach(Step publish) {
    return reached.computeIfAbsent(
        publish, key -> reach(topology.route(publish).possible(), publish.start()));
  }

  /** A retry leads only to a queue where the message was before, so it adds none. */
  Set<String> reach(Set<String> first, long since) {
    Set<String> queues = new TreeSet<>(first);
    Deque<String> open = new ArrayDeque<>(first);
    while (!open.isEmpty()) {
      for (Flow flow : from(open.remove()).toList()) {
        if (flow.way() != Way.RETRIED && flow.span().to() >= since && queues.add(flow.to())) {
          open.add(flow.to());
        }
      }
    }
    return queues;
  }

  /** The publishes whose messages can have entered a queue until a time. */
  Stream<Step> publishes(String queue, long until) {
    return steps
        .of(Verb.PUBLISH)
        .filter(publish -> publish.start() <= until && reach(publish).contains(queue));
  }

  /** How many messages a queue can have got until a time. */
  long length(String queue, long until) {
    boolean isOnce = hasOnlyPublishers(queue);
    return publishes(queue, until)
        .mapToLong(
            publish ->
                publish.action().number("count")
                    * (isOnce ? 1 : canCopy ? MANY : topology.route(publish).possible().size()))
        .sum();
  }

  /** As {@link #length}, without the messages that certainly leave before this one. */
  long lengthFrom(Message message, String queue, long until) {
    if (!hasOnlyPublishers(queue) || canReorder(queue)) {
      return length(queue, until);
    }
    return publishes(queue, until)
            .filter(other -> Message.arrival(other).to() >= message.publish().start())
            .mapToLong(other -> other.action().number("count"))
            .sum()
        - message.index();
  }

  /** Whether messages can become ready in another order than that of their arrival. */
  boolean canReorder(String queue) {
    return publishes(queue, Span.NEVER)
            .anyMatch(publish -> publish.action().has("delay") || publish.action().has("priority"))
        || steps
            .changes(queue, Verb.TAKE)
            .anyMatch(take -> !take.isOk() || take.action().text("answer").matches("requeue|none"));
  }

  /** Whether so many messages can be more than the limits allow. A queue counts only bodies. */
  boolean canExceed(String queue, Rules rules, long length) {
    long bytes = topology.isStream(queue) ? messageBytes(queue) : bodyBytes();
    return length > rules.limit("max-length") || length > rules.limit("max-length-bytes") / bytes;
  }

  private long bodyBytes() {
    return steps
        .of(Verb.PUBLISH)
        .mapToInt(publish -> publish.action().number("bytes"))
        .max()
        .orElse(1);
  }

  /** Headers grow on the way through other queues. */
  private long messageBytes(String queue) {
    return bodyBytes() + PROPERTY_BYTES * (hasOnlyPublishers(queue) ? 1L : 10L);
  }

  /** Whether a queue can have been too full for a message, as a whole or for its tenant. */
  boolean canRefuse(Message message, String queue, Span span) {
    return topology
        .rules(queue, span)
        .anyMatch(rules -> canRefuse(message, queue, rules, span.and(rules.span()).to()));
  }

  private boolean canRefuse(Message message, String queue, Rules rules, long until) {
    return (rules.isRefusing() && canExceed(queue, rules, length(queue, until)))
        || lengthOfTenant(message, queue, rules, until) > rules.tenantLimit();
  }

  /**
   * As {@link #length}, without the messages that certainly belong to other tenants. Any message
   * can share the tenant of those without a key, because it can have come before the rule.
   */
  private long lengthOfTenant(Message message, String queue, Rules rules, long until) {
    Action own = message.sent();
    boolean isByRoutingKey = rules.text("tenant-key").equals("routing-key");
    if (!hasOnlyPublishers(queue) || !(isByRoutingKey || own.has("tenants"))) {
      return length(queue, until);
    }
    Stream<Action> all = publishes(queue, until).map(Step::action);
    return isByRoutingKey
        ? all.filter(other -> other.text("key").equals(own.text("key")))
            .mapToLong(other -> other.number("count"))
            .sum()
        : all.filter(other -> other.has("tenants"))
            .mapToLong(other -> countOfTenant(other, message.index() % own.number("tenants")))
            .sum();
  }

  /** The messages of a publish belong to its tenants in turn. */
  private static long countOfTenant(Action publish, int tenant) {
    int tenants = publish.number("tenants");
    return tenant < tenants ? (publish.number("count") - tenant + tenants - 1) / tenants : 0;
  }

  /** Whether the virtual host can have stored a multiple of its quota. */
  boolean canExceedQuota(int times, Span span) {
    for (Steps.Version version : steps.versions("", Verb.QUOTA)) {
      Action quota = version.action();
      if (quota != null
          && version.span().overlaps(span)
          && topology.queues().stream()
                  .mapToDouble(
                      queue ->
                          (double) length(queue, span.to())
                              * (messageBytes(queue) + OVERHEAD_BYTES))
                  .sum()
              > (double) times * quota.number("value")) {
        return true;
      }
    }
    return false;
  }
}
