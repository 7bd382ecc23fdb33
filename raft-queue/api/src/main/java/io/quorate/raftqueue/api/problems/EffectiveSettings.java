package io.quorate.raftqueue.api.problems;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyChoice;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueType;
import io.quorate.raftqueue.api.catalog.SettingChoice.Source;
import io.quorate.raftqueue.api.problems.SettingExplanation.Entry;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Says which settings a queue has, where each comes from, and why other values do not apply. Those
 * are accepted since RabbitMQ accepts them, or since another source may complete them later, and
 * they are no {@link QueueProblem}. An instance keeps the patterns that it has compiled, and serves
 * one request.
 */
public final class EffectiveSettings {

  private static final Comparator<ExplainedSetting> ORDER =
      Comparator.comparing(ExplainedSetting::key)
          .thenComparing(one -> !one.state().equals(ExplainedSetting.APPLIES));

  /** Any number of policies can match one queue. */
  private static final int MAX_DISPLACED = 5;

  private record Place(String vhost, QueueType type) {}

  private final Catalog catalog;
  private final boolean tellsAll;
  private final Map<String, List<PolicyDefinition>> policiesByVhost;

  /** Chooses among the policies that pass over a type of queue; empty if there are none. */
  private final Map<Place, Optional<PolicyChoice>> misfits = new HashMap<>();

  /** Chooses among the policies that these deletions leave. */
  private final Map<List<CatalogChange>, PolicyChoice> remaining = new HashMap<>();

  public EffectiveSettings(Catalog catalog) {
    this(catalog, true);
  }

  /**
   * @param tellsAll false leaves out what only the list of policies has: the policies that pass
   *     over a queue, and the values that are not in its effective policy
   */
  public EffectiveSettings(Catalog catalog, boolean tellsAll) {
    this.catalog = catalog;
    this.tellsAll = tellsAll;
    this.policiesByVhost =
        catalog.policies().stream().collect(Collectors.groupingBy(PolicyDefinition::vhost));
  }

  /**
   * Sorted by key. Of the values of one key, the one that applies comes first.
   *
   * @param nodeTimeoutMs the node's default for consumers; 0 without one
   */
  public List<ExplainedSetting> of(QueueDefinition queue, long nodeTimeoutMs) {
    SettingExplanation explanation = explain(queue, nodeTimeoutMs);
    return Stream.of(
            entries(queue, explanation).stream().map(Entry::setting).toList(),
            explanation.defaults(),
            displacedIn(queue, false),
            displacedIn(queue, true))
        .flatMap(List::stream)
        .sorted(ORDER)
        .toList();
  }

  /** The values of the policies that match the queue too, and come after the one that it has. */
  private List<ExplainedSetting> displacedIn(QueueDefinition queue, boolean isOperator) {
    PolicyDefinition own = tellsAll ? catalog.policy(queue, isOperator) : null;
    if (own == null) {
      return List.of();
    }
    String reason = PolicyReach.name(own) + " comes first, and a queue has only one";
    List<ExplainedSetting> found = new ArrayList<>();
    List<CatalogChange> deletions = new ArrayList<>();
    PolicyDefinition last = own;
    while (deletions.size() < MAX_DISPLACED) {
      deletions.add(new CatalogChange.DeletePolicy(last.vhost(), last.name(), isOperator));
      PolicyDefinition next =
          remaining
              .computeIfAbsent(List.copyOf(deletions), catalog::policiesAfter)
              .policy(queue, isOperator);
      if (next == null) {
        break;
      }
      next.settings()
          .forEach(
              (key, value) ->
                  found.add(
                      new ExplainedSetting(
                          key,
                          value,
                          originOf(next),
                          next.name(),
                          ExplainedSetting.OVERRIDDEN,
                          reason)));
      last = next;
    }
    return found;
  }

  private static String originOf(PolicyDefinition policy) {
    return SettingExplanation.originOf(policy.operator() ? Source.OPERATOR_POLICY : Source.POLICY);
  }

  /**
   * The values that do less than their authors can have meant. The arguments come first. The
   * broker's own queues have none.
   */
  public List<UnusedSetting> unusedIn(QueueDefinition queue) {
    return queue.has(QueueRole.Rule.HAS_POLICIES)
        ? unused(entries(queue, explain(queue, 0)))
        : List.of();
  }

  static List<UnusedSetting> unused(List<Entry> entries) {
    return entries.stream().map(Entry::unused).filter(Objects::nonNull).toList();
  }

  private SettingExplanation explain(QueueDefinition queue, long nodeTimeoutMs) {
    return new SettingExplanation(
        catalog, queue, catalog.policy(queue, false), catalog.policy(queue, true), nodeTimeoutMs);
  }

  private List<Entry> entries(QueueDefinition queue, SettingExplanation explanation) {
    List<Entry> found = new ArrayList<>(explanation.ofArguments());
    for (boolean isOperator : new boolean[] {false, true}) {
      explanation.ofPolicy(isOperator).stream()
          .filter(one -> tellsAll || isInEffectivePolicy(queue, one.setting()))
          .forEach(found::add);
      PolicyDefinition misfit = tellsAll ? misfitOf(queue, isOperator) : null;
      if (misfit != null) {
        found.addAll(ofMisfit(misfit, queue.queueType()));
      }
    }
    return found;
  }

  private boolean isInEffectivePolicy(QueueDefinition queue, ExplainedSetting setting) {
    Map<String, Object> effective =
        QueueArgument.effectivePolicy(catalog.policy(queue, false), catalog.policy(queue, true));
    return setting.state().equals(ExplainedSetting.APPLIES)
        || Objects.equals(effective.get(setting.key()), setting.value());
  }

  /** The policy that the queue would have, but for a key that its type lacks. */
  private @Nullable PolicyDefinition misfitOf(QueueDefinition queue, boolean isOperator) {
    PolicyDefinition first =
        misfits
            .computeIfAbsent(new Place(queue.vhost(), queue.queueType()), this::chooseAmongMisfits)
            .map(choice -> choice.policy(queue, isOperator))
            .orElse(null);
    PolicyDefinition own = first == null ? null : catalog.policy(queue, isOperator);
    return first == null || (own != null && PolicyDefinition.ORDER.compare(own, first) < 0)
        ? null
        : catalog.policyNamed(queue.vhost(), first.name(), isOperator);
  }

  private Optional<PolicyChoice> chooseAmongMisfits(Place place) {
    List<PolicyDefinition> found =
        policiesByVhost.getOrDefault(place.vhost(), List.of()).stream()
            .filter(policy -> !policy.fits(place.type()))
            .map(policy -> policy.withSettings(Map.of()))
            .toList();
    return found.isEmpty() ? Optional.empty() : Optional.of(catalog.choiceAmong(found));
  }

  /** The keys for which a whole policy passes over the queues of a type. */
  static List<Entry> ofMisfit(PolicyDefinition policy, QueueType type) {
    String reason =
        type == QueueType.STREAM
            ? "streams lack it, so the whole policy passes over them"
            : "only streams have it, so the whole policy passes over other queues";
    String origin = originOf(policy);
    List<Entry> found = new ArrayList<>();
    new TreeMap<>(policy.settings())
        .forEach(
            (key, value) -> {
              if (!policy.withSettings(Map.of(key, value)).fits(type)) {
                found.add(
                    new Entry(
                        new ExplainedSetting(
                            key, value, origin, policy.name(), ExplainedSetting.NO_EFFECT, reason),
                        new UnusedSetting(key, policy.name(), reason)));
              }
            });
    return found;
  }
}
