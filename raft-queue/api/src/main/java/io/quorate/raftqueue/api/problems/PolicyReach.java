package io.quorate.raftqueue.api.problems;

import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.Catalog.Tie;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyChoice;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The queues and exchanges that have a policy once it is set, and why others that it matches do
 * not. It asks the code that picks policies, with this policy in place of the one of its name. The
 * catalog does not change.
 */
public final class PolicyReach {

  /**
   * The answer for users. Each list is cut, and the counts are whole.
   *
   * @param passedOver one sentence for each reason why it does not apply to names that it matches
   * @param ties one sentence for each policy with the same priority that matches the same names
   * @param displaced one sentence for each other policy that names have now and would lose, with
   *     the keys that end there; those with such keys come first
   * @param turnsOffKeys whether a displaced policy gives a name a key that this one lacks
   */
  public record Summary(
      List<String> queues,
      int queueCount,
      List<String> exchanges,
      int exchangeCount,
      List<String> passedOver,
      List<String> ties,
      List<String> displaced,
      boolean turnsOffKeys) {}

  private static final int MAX_NAMES = 100;
  private static final int MAX_SENTENCES = 20;

  private static final String QUEUE = "queue";
  private static final String EXCHANGE = "exchange";

  /** Names for which the same holds, so that one sentence tells of them all. */
  private static final class Sentences {
    private record Pattern(String before, String kind, String after) {}

    private final Map<Pattern, List<String>> names = new LinkedHashMap<>();

    void add(String before, String kind, String name, String after) {
      names.computeIfAbsent(new Pattern(before, kind, after), none -> new ArrayList<>()).add(name);
    }

    void addWithoutEffect(String subject, String kind, String name, String reason) {
      add(subject + " has no effect in", kind, name, ", because " + reason);
    }

    List<String> toList() {
      return names.entrySet().stream()
          .limit(MAX_SENTENCES)
          .map(one -> sentence(one.getKey(), one.getValue()))
          .toList();
    }

    private static String sentence(Pattern pattern, List<String> names) {
      String more = names.size() == 1 ? "" : " and " + Numbers.count(names.size() - 1) + " more";
      return "%s %s '%s'%s%s"
          .formatted(pattern.before(), pattern.kind(), names.get(0), more, pattern.after());
    }
  }

  private final Catalog catalog;
  private final PolicyDefinition policy;
  private final List<QueueDefinition> queues = new ArrayList<>();
  private final List<String> exchanges = new ArrayList<>();
  private final Sentences passedOver = new Sentences();
  private final Sentences ties = new Sentences();
  private final Sentences displacedWithLoss = new Sentences();
  private final Sentences displacedWithoutLoss = new Sentences();
  private final boolean matchesQueues;

  /**
   * @param policy with a valid pattern. Of its settings, only the keys decide where it applies
   */
  public PolicyReach(Catalog catalog, PolicyDefinition policy) {
    this(
        catalog,
        policy,
        catalog.policiesAfter(List.of()),
        catalog.policiesAfter(List.of(new CatalogChange.PutPolicy(policy))));
  }

  /** Where a policy would apply if there were no other, which tells nothing of the stored ones. */
  public static Summary alone(Catalog catalog, PolicyDefinition policy) {
    return new PolicyReach(
            catalog, policy, catalog.choiceAmong(List.of()), catalog.choiceAmong(List.of(policy)))
        .summary();
  }

  private PolicyReach(
      Catalog catalog, PolicyDefinition policy, PolicyChoice before, PolicyChoice choice) {
    this.catalog = catalog;
    this.policy = policy;
    PolicyDefinition forAllTypes = policy.withSettings(Map.of());
    List<QueueDefinition> matched = catalog.queuesOf(forAllTypes);
    this.matchesQueues = !matched.isEmpty();
    matched.stream()
        .sorted(Comparator.comparing(QueueDefinition::name))
        .forEach(queue -> add(queue, before, choice));
    for (ExchangeDefinition exchange : catalog.exchangesOf(policy)) {
      if (wins(EXCHANGE, exchange.name(), choice.policy(exchange), choice.ties(exchange))) {
        exchanges.add(exchange.name());
        PolicyDefinition former = before.policy(exchange);
        if (former != null && !former.name().equals(policy.name())) {
          addDisplaced(
              EXCHANGE,
              exchange.name(),
              former,
              former.settings().keySet().stream().filter(PolicyDefinition::isOfExchanges));
        }
      }
    }
  }

  private void add(QueueDefinition queue, PolicyChoice before, PolicyChoice choice) {
    if (!policy.fits(queue.queueType())) {
      for (UnusedSetting key : unusedIn(queue, null)) {
        passedOver.addWithoutEffect(key.key(), QUEUE, queue.name(), key.reason());
      }
    } else if (wins(
        QUEUE, queue.name(), choice.policy(queue, policy.operator()), choice.ties(queue))) {
      queues.add(queue);
      PolicyDefinition former = before.policy(queue, policy.operator());
      if (former != null && !former.name().equals(policy.name())) {
        addDisplaced(QUEUE, queue.name(), former, keysFrom(former, queue));
      }
    }
  }

  /** Without the keys for which the queue uses the value of another source. */
  private Stream<String> keysFrom(PolicyDefinition former, QueueDefinition queue) {
    return explain(queue, former, catalog.policy(queue, !former.operator())).stream()
        .map(SettingExplanation.Entry::setting)
        .filter(one -> !one.state().equals(ExplainedSetting.OVERRIDDEN))
        .map(ExplainedSetting::key);
  }

  private void addDisplaced(
      String kind, String name, PolicyDefinition former, Stream<String> keys) {
    List<String> lost = keys.filter(key -> !policy.settings().containsKey(key)).sorted().toList();
    String before = "it displaces " + name(former) + " in";
    if (lost.isEmpty()) {
      displacedWithoutLoss.add(before, kind, name, "");
    } else {
      displacedWithLoss.add(
          before, kind, name, ", which turns off " + String.join(", ", lost) + " there");
    }
  }

  /** Notes why the policy loses, and its tie. */
  private boolean wins(
      String kind, String name, @Nullable PolicyDefinition winner, List<Tie> tiesOfName) {
    if (policy.equals(winner)) {
      tiesOfName.stream()
          .filter(tie -> tie.applied().equals(policy))
          .forEach(tie -> addTie(kind, name, tie.passedOver(), policy));
      return true;
    }
    String reason =
        winner == null
            ? "a pattern of the same or a higher priority takes too many steps for the name"
            : name(winner) + " comes first";
    passedOver.addWithoutEffect("the policy", kind, name, reason);
    if (winner != null && winner.priority() == policy.priority()) {
      addTie(kind, name, winner, winner);
    }
    return false;
  }

  private void addTie(String kind, String name, PolicyDefinition other, PolicyDefinition winner) {
    ties.add(
        name(other) + " has the same priority and also matches",
        kind,
        name,
        ", so %s applies only because its name sorts first; give them different priorities"
            .formatted(winner.name().isEmpty() ? "this one" : "'" + winner.name() + "'"));
  }

  static String name(PolicyDefinition policy) {
    return (policy.operator() ? "operator policy '" : "policy '") + policy.name() + "'";
  }

  public Summary summary() {
    List<String> losses = displacedWithLoss.toList();
    return new Summary(
        queues.stream().map(QueueDefinition::name).limit(MAX_NAMES).toList(),
        queues.size(),
        exchanges.stream().limit(MAX_NAMES).toList(),
        exchanges.size(),
        passedOver.toList(),
        ties.toList(),
        Stream.concat(losses.stream(), displacedWithoutLoss.toList().stream())
            .limit(MAX_SENTENCES)
            .toList(),
        !losses.isEmpty());
  }

  /**
   * One sentence for each tie, and for each reason why the policy or one of its keys has no effect
   * in something that it matches.
   */
  public List<String> warnings() {
    return Stream.of(ties.toList(), passedOver.toList(), keysWithoutEffect())
        .flatMap(List::stream)
        .limit(MAX_SENTENCES)
        .toList();
  }

  /** One sentence for each reason why a key does nothing where the policy applies. */
  public List<String> keysWithoutEffect() {
    if (policy.appliesTo().equals("exchanges")) {
      return policy.settings().keySet().stream()
          .filter(key -> !PolicyDefinition.isOfExchanges(key))
          .sorted()
          .map(key -> key + " has no effect, because the policy applies only to exchanges")
          .toList();
    } else if (!matchesQueues) {
      return unusedIn(plainQueue(), null).stream()
          .map(
              one ->
                  "%s has no effect in a queue without arguments, because %s"
                      .formatted(one.key(), one.reason()))
          .toList();
    }
    Sentences found = new Sentences();
    for (QueueDefinition queue : queues) {
      for (UnusedSetting key : unusedIn(queue, catalog.policy(queue, !policy.operator()))) {
        found.addWithoutEffect(key.key(), QUEUE, queue.name(), key.reason());
      }
    }
    return found.toList();
  }

  /**
   * @param other the queue's policy if this is an operator policy, and the other way round
   */
  private List<UnusedSetting> unusedIn(QueueDefinition queue, @Nullable PolicyDefinition other) {
    return EffectiveSettings.unused(
        policy.fits(queue.queueType())
            ? explain(queue, policy, other)
            : EffectiveSettings.ofMisfit(policy, queue.queueType()));
  }

  private List<SettingExplanation.Entry> explain(
      QueueDefinition queue, PolicyDefinition one, @Nullable PolicyDefinition other) {
    boolean isOperator = one.operator();
    return new SettingExplanation(
            catalog, queue, isOperator ? other : one, isOperator ? one : other, 0)
        .ofPolicy(isOperator);
  }

  /** A queue such as the policy is meant for. */
  private QueueDefinition plainQueue() {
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
}
