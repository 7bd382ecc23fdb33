package io.quorate.raftqueue.api.problems;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.PolicyChoice;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says which arguments and policy keys have no effect in a queue, and why. They are accepted since
 * RabbitMQ accepts them, or since another source may complete them later, and they are no {@link
 * QueueProblem}. An instance keeps the patterns that it has compiled, and serves one request.
 */
public final class UnusedSettings {

  private static final int MAX_WARNINGS = 20;

  private record Place(String vhost, QueueType type) {}

  private final Catalog catalog;
  private final Map<String, List<PolicyDefinition>> policiesByVhost;

  /** Chooses among the policies that pass over a type of queue; empty if there are none. */
  private final Map<Place, Optional<PolicyChoice>> misfits = new HashMap<>();

  public UnusedSettings(Catalog catalog) {
    this.catalog = catalog;
    this.policiesByVhost =
        catalog.policies().stream().collect(Collectors.groupingBy(PolicyDefinition::vhost));
  }

  /** The arguments come first. The broker's own queues have none. */
  public List<UnusedSetting> of(QueueDefinition queue) {
    if (!queue.has(QueueRole.Rule.HAS_POLICIES)) {
      return List.of();
    }
    SettingRules rules =
        new SettingRules(catalog, queue, catalog.policy(queue, false), catalog.policy(queue, true));
    List<UnusedSetting> found = new ArrayList<>(rules.ofArguments());
    for (boolean isOperator : new boolean[] {false, true}) {
      found.addAll(rules.ofPolicy(isOperator));
      PolicyDefinition misfit = misfitOf(queue, isOperator);
      if (misfit != null) {
        found.addAll(ofMisfit(misfit, queue.queueType()));
      }
    }
    return found;
  }

  /** The policy that the queue would have, but for a key that its type lacks. */
  private @Nullable PolicyDefinition misfitOf(QueueDefinition queue, boolean isOperator) {
    PolicyDefinition first =
        misfits
            .computeIfAbsent(new Place(queue.vhost(), queue.queueType()), this::chooseAmongMisfits)
            .map(choice -> choice.policy(queue, isOperator))
            .orElse(null);
    return first == null || comesFirst(catalog.policy(queue, isOperator), first)
        ? null
        : catalog.policyNamed(queue.vhost(), first.name(), isOperator);
  }

  private Optional<PolicyChoice> chooseAmongMisfits(Place place) {
    List<PolicyDefinition> found =
        policiesOf(place.vhost())
            .filter(policy -> !policy.fits(place.type()))
            .map(policy -> withKeys(policy, Map.of()))
            .toList();
    return found.isEmpty() ? Optional.empty() : Optional.of(catalog.choiceAmong(found));
  }

  private static List<UnusedSetting> ofMisfit(PolicyDefinition policy, QueueType type) {
    String reason =
        type == QueueType.STREAM
            ? "streams lack it, so the whole policy passes over them"
            : "only streams have it, so the whole policy passes over other queues";
    return policy.settings().entrySet().stream()
        .filter(key -> !withKeys(policy, Map.of(key.getKey(), key.getValue())).fits(type))
        .map(key -> new UnusedSetting(key.getKey(), policy.name(), reason))
        .sorted(Comparator.comparing(UnusedSetting::key))
        .toList();
  }

  /**
   * One sentence for each reason why a policy, or one of its keys, has no effect in some of the
   * queues whose names it matches. The catalog need not have the policy yet.
   */
  public List<String> warningsOf(PolicyDefinition policy) {
    if (policy.appliesTo().equals("exchanges")) {
      return policy.settings().keySet().stream()
          .filter(key -> !PolicyDefinition.isOfExchanges(key))
          .sorted()
          .map(key -> key + " has no effect, because the policy applies only to exchanges")
          .toList();
    }
    List<QueueDefinition> queues = catalog.queuesOf(withKeys(policy, Map.of()));
    if (queues.isEmpty()) {
      return reasonsIn(plainQueueFor(policy), policy, null).stream()
          .map(one -> one.sentence("a queue without arguments"))
          .limit(MAX_WARNINGS)
          .toList();
    }
    List<PolicyDefinition> rivals =
        policiesOf(policy.vhost())
            .filter(one -> one.operator() == policy.operator() && comesFirst(one, policy))
            .toList();
    PolicyChoice choice = rivals.isEmpty() ? null : catalog.choiceAmong(rivals);
    Map<Warning, List<String>> names = new LinkedHashMap<>();
    for (QueueDefinition queue : queues) {
      PolicyDefinition rival = choice == null ? null : choice.policy(queue, policy.operator());
      List<Warning> warnings =
          rival == null
              ? reasonsIn(queue, policy, catalog.policy(queue, !policy.operator()))
              : List.of(new Warning("the policy", "policy '" + rival.name() + "' comes first"));
      warnings.forEach(
          one -> names.computeIfAbsent(one, none -> new ArrayList<>()).add(queue.name()));
    }
    return names.entrySet().stream()
        .limit(MAX_WARNINGS)
        .map(entry -> entry.getKey().sentence(describe(entry.getValue())))
        .toList();
  }

  private record Warning(String subject, String reason) {
    String sentence(String queues) {
      return "%s has no effect in %s, because %s".formatted(subject, queues, reason);
    }
  }

  /**
   * @param other the queue's policy if this is an operator policy, and the other way round
   */
  private List<Warning> reasonsIn(
      QueueDefinition queue, PolicyDefinition policy, @Nullable PolicyDefinition other) {
    boolean isOperator = policy.operator();
    List<UnusedSetting> unused =
        policy.fits(queue.queueType())
            ? new SettingRules(
                    catalog, queue, isOperator ? other : policy, isOperator ? policy : other)
                .ofPolicy(isOperator)
            : ofMisfit(policy, queue.queueType());
    return unused.stream().map(one -> new Warning(one.key(), one.reason())).toList();
  }

  /** A queue such as the policy is meant for. */
  private static QueueDefinition plainQueueFor(PolicyDefinition policy) {
    boolean isForStreams = PolicyDefinition.isForStreams(policy.settings().keySet());
    QueueType type =
        Arrays.stream(QueueType.values())
            .filter(one -> one.policyTarget().equals(policy.appliesTo()))
            .findFirst()
            .orElse(isForStreams ? QueueType.STREAM : QueueType.CLASSIC);
    Map<String, Object> arguments = Map.of(QueueArgument.TYPE.label(), type.label());
    return new QueueDefinition(
        new QueueRef(0, 0), policy.vhost(), "", true, false, false, null, arguments);
  }

  private static String describe(List<String> queues) {
    String first = "queue '" + queues.get(0) + "'";
    return queues.size() == 1
        ? first
        : first + " and " + Numbers.count(queues.size() - 1) + " more";
  }

  private Stream<PolicyDefinition> policiesOf(String vhost) {
    return policiesByVhost.getOrDefault(vhost, List.of()).stream();
  }

  /** An earlier version of a policy is no rival of it. */
  private static boolean comesFirst(@Nullable PolicyDefinition one, PolicyDefinition other) {
    return one != null
        && !one.name().equals(other.name())
        && PolicyDefinition.ORDER.compare(one, other) < 0;
  }

  /** Without keys, a policy fits all types of queues. */
  private static PolicyDefinition withKeys(PolicyDefinition policy, Map<String, Object> keys) {
    return new PolicyDefinition(
        policy.vhost(),
        policy.name(),
        policy.operator(),
        policy.pattern(),
        policy.appliesTo(),
        policy.priority(),
        keys);
  }
}
