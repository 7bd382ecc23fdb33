package io.quorate.raftqueue.api.catalog;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Gives the policies of a RabbitMQ the effect that they had there. RabbitMQ applies no part of a
 * policy to a queue whose type lacks one of its keys, but here classic and quorum queues have the
 * same keys.
 */
public final class RabbitMqPolicies {
  private static final String ALL = "all";
  private static final String EXCHANGES = "exchanges";

  private static final Set<String> NOT_CLASSIC =
      Set.of(
          "delivery-limit",
          "dead-letter-strategy",
          "max-in-memory-length",
          "max-in-memory-bytes",
          "target-group-size");
  private static final Set<String> NOT_QUORUM =
      Set.of(
          "queue-mode",
          "ha-mode",
          "ha-params",
          "ha-sync-mode",
          "ha-promote-on-shutdown",
          "ha-promote-on-failure",
          "queue-master-locator");

  private RabbitMqPolicies() {}

  /**
   * Returns the replacements of those policies that would reach more queues than in RabbitMQ. The
   * first has the same name and a narrower target. A second one keeps the exchanges.
   *
   * @param policies all of a file, with the operator policies
   */
  public static Map<PolicyDefinition, List<PolicyDefinition>> narrow(
      List<PolicyDefinition> policies) {
    Set<String> withExchangeKeys =
        policies.stream()
            .filter(
                one -> one.settings().keySet().stream().anyMatch(PolicyDefinition::isOfExchanges))
            .map(PolicyDefinition::vhost)
            .collect(Collectors.toSet());
    Map<PolicyDefinition, List<PolicyDefinition>> replacements = new LinkedHashMap<>();
    for (PolicyDefinition policy : policies) {
      String target = targetOf(policy);
      if (target.equals(policy.appliesTo())) {
        continue;
      }
      PolicyDefinition narrowed = copy(policy, policy.name(), target);
      boolean keepsExchanges =
          policy.appliesTo().equals(ALL)
              && !target.equals(EXCHANGES)
              && !policy.operator()
              && withExchangeKeys.contains(policy.vhost());
      replacements.put(
          policy,
          keepsExchanges
              ? List.of(narrowed, copy(policy, policy.name() + " (exchanges)", EXCHANGES))
              : List.of(narrowed));
    }
    return replacements;
  }

  private static String targetOf(PolicyDefinition policy) {
    String target = policy.appliesTo();
    boolean fitsClassic = Collections.disjoint(NOT_CLASSIC, policy.settings().keySet());
    boolean fitsQuorum = Collections.disjoint(NOT_QUORUM, policy.settings().keySet());
    if ((fitsClassic && fitsQuorum)
        || !Set.of(ALL, "queues", "classic_queues", "quorum_queues").contains(target)) {
      return target;
    } else if (fitsClassic && !target.equals("quorum_queues")) {
      return "classic_queues";
    } else if (fitsQuorum && !target.equals("classic_queues")) {
      return "quorum_queues";
    }
    // No stream takes a policy with such keys, so that target stands for no queue at all.
    return target.equals(ALL) ? EXCHANGES : "streams";
  }

  private static PolicyDefinition copy(PolicyDefinition policy, String name, String target) {
    return new PolicyDefinition(
        policy.vhost(),
        name,
        policy.operator(),
        policy.pattern(),
        target,
        policy.priority(),
        policy.settings());
  }
}
