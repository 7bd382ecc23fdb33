package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.ExchangeDefinition;
import io.quorate.raftqueue.api.NameRange;
import io.quorate.raftqueue.api.PolicyDefinition;
import io.quorate.raftqueue.api.QueueArgument;
import io.quorate.raftqueue.api.QueueDefinition;
import io.quorate.raftqueue.api.QueueSettings;
import io.quorate.raftqueue.api.QueueType;
import io.quorate.raftqueue.api.TransitQueue;
import io.quorate.raftqueue.api.pattern.BoundedPattern;
import io.quorate.raftqueue.catalog.routing.ExchangeNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The policies of all virtual hosts, and the settings of queues that follow from them. Immutable:
 * patterns are matched without a lock.
 */
final class Policies {

  private record Policy(PolicyDefinition definition, PolicyPattern pattern) {}

  private static final String EXCHANGES = "exchanges";

  /** What a policy can apply to. */
  static final Set<String> TARGETS =
      Set.of("all", "queues", "classic_queues", "quorum_queues", "streams", EXCHANGES);

  static final Policies NONE = new Policies(List.of());

  /** In the order in which they are tried. */
  private final List<Policy> policies;

  private Policies(List<Policy> policies) {
    this.policies = policies;
  }

  static Policies of(List<PolicyDefinition> definitions) {
    return NONE.replacedBy(definitions);
  }

  /** Compiles only the patterns that are new. */
  Policies replacedBy(List<PolicyDefinition> definitions) {
    Map<String, PolicyPattern> compiled = new HashMap<>();
    policies.forEach(policy -> compiled.put(policy.definition().pattern(), policy.pattern()));
    List<Policy> next = new ArrayList<>();
    for (PolicyDefinition definition : definitions) {
      next.add(
          new Policy(
              definition, compiled.computeIfAbsent(definition.pattern(), PolicyPattern::of)));
    }
    next.sort(Comparator.comparing(Policy::definition, PolicyDefinition.ORDER));
    return new Policies(next);
  }

  /** In the order in which they are tried. */
  List<PolicyDefinition> definitions() {
    return policies.stream().map(Policy::definition).toList();
  }

  Policies with(PolicyDefinition policy) {
    List<PolicyDefinition> changed = without(policy.vhost(), policy.name(), policy.operator());
    changed.add(policy);
    return replacedBy(changed);
  }

  /** The other policies, as a new list. */
  List<PolicyDefinition> without(String vhost, String name, boolean operator) {
    List<PolicyDefinition> others = new ArrayList<>(definitions());
    others.removeIf(
        policy ->
            policy.vhost().equals(vhost)
                && policy.name().equals(name)
                && policy.operator() == operator);
    return others;
  }

  /** The names of the queues that may have another policy than under earlier policies. */
  List<NameRange> reachOfChange(Policies earlier) {
    Set<PolicyDefinition> now = new HashSet<>(definitions());
    Set<PolicyDefinition> before = new HashSet<>(earlier.definitions());
    return Stream.concat(policies.stream(), earlier.policies.stream())
        .filter(policy -> now.contains(policy.definition()) != before.contains(policy.definition()))
        .map(policy -> new NameRange(policy.definition().vhost(), policy.pattern().prefix))
        .distinct()
        .toList();
  }

  // ---- the settings of a queue

  /** The policy that a queue has, or null. The broker's own queues have none. */
  @Nullable PolicyDefinition find(QueueDefinition queue, boolean operator) {
    if (policies.isEmpty()
        || queue.isInternal()
        || TransitQueue.source(queue.arguments()) != null) {
      return null;
    }
    QueueType type = QueueType.of(queue.arguments());
    List<String> targets = List.of("all", "queues", type.policyTarget());
    return find(
        queue.vhost(),
        queue.declaredName(),
        operator,
        policy -> targets.contains(policy.appliesTo()) && policy.fits(type));
  }

  /** The policy that an exchange has, or null. */
  @Nullable PolicyDefinition find(ExchangeDefinition exchange) {
    return find(
        exchange.vhost(),
        exchange.name(),
        false,
        one -> List.of("all", EXCHANGES).contains(one.appliesTo()));
  }

  /** The alternate exchange that the policy of an exchange names, or null. */
  @Nullable String alternateExchange(ExchangeDefinition exchange) {
    PolicyDefinition policy = find(exchange);
    return policy != null && policy.settings().get(ExchangeNode.ALTERNATE) instanceof String name
        ? name
        : null;
  }

  private @Nullable PolicyDefinition find(
      String vhost, String name, boolean operator, Predicate<PolicyDefinition> canApply) {
    for (Policy policy : policies) {
      PolicyDefinition definition = policy.definition();
      if (definition.operator() == operator
          && definition.vhost().equals(vhost)
          && canApply.test(definition)) {
        BoundedPattern.Result result = policy.pattern().search(name);
        if (result != BoundedPattern.Result.NOT_FOUND) {
          // If it is undecided, this policy and any lower one could drop messages by mistake.
          return result == BoundedPattern.Result.FOUND ? definition : null;
        }
      }
    }
    return null;
  }

  QueueSettings settings(QueueDefinition queue) {
    PolicyDefinition policy = find(queue, false);
    PolicyDefinition operator = find(queue, true);
    if (policy == null && operator == null && !QueueArguments.anySetting(queue.arguments())) {
      return QueueSettings.NONE;
    }
    return QueueSettings.of(queue.arguments(), keysFor(queue, policy), keysFor(queue, operator));
  }

  /**
   * An end marker that expired would strand the messages in transit. It keeps the other limits,
   * because any client can give such a name to a queue.
   */
  private static Map<String, Object> keysFor(
      QueueDefinition queue, @Nullable PolicyDefinition policy) {
    Map<String, Object> keys = policy == null ? Map.of() : policy.settings();
    if (TransitQueue.isEndMarker(queue.name())) {
      keys = new HashMap<>(keys);
      keys.remove(QueueArgument.EXPIRES.policyKey());
    }
    return keys;
  }
}
