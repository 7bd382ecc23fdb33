package io.quorate.raftqueue.catalog;

import io.quorate.raftqueue.api.catalog.Catalog.Tie;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.NameRange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRole;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.QueueType;
import io.quorate.raftqueue.api.catalog.RetryCounts;
import io.quorate.raftqueue.catalog.PolicyIndex.Match;
import io.quorate.raftqueue.catalog.routing.ExchangeNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The policies and retry rules of all virtual hosts, and the settings of queues that follow from
 * them. Immutable: patterns are matched without a lock. A change of one policy takes logarithmic
 * time.
 */
final class Policies {

  /** Many virtual hosts have the same pattern, and its program can be large. */
  private record SharedPattern(PolicyPattern pattern, int users) {}

  private record KeyCount(String key, int policies) {}

  private static final String EXCHANGES = "exchanges";

  /** What a policy can apply to. */
  static final Set<String> TARGETS =
      Set.of("all", "queues", "classic_queues", "quorum_queues", "streams", EXCHANGES);

  static final Policies NONE = of(List.of());

  private final SortedTree<PolicyKey, Policy> byName;
  private final SortedTree<Policy, Policy> inOrder;
  private final PolicyIndex index;
  private final SortedTree<String, SharedPattern> patterns;
  private final SortedTree<String, KeyCount> keyCounts;
  private final long lastNumber;

  /** By virtual host; one that counts all requeues has no entry. */
  private final SortedTree<String, RetryCounts> retryCounts;

  private Policies(
      SortedTree<PolicyKey, Policy> byName,
      SortedTree<Policy, Policy> inOrder,
      PolicyIndex index,
      SortedTree<String, SharedPattern> patterns,
      SortedTree<String, KeyCount> keyCounts,
      long lastNumber,
      SortedTree<String, RetryCounts> retryCounts) {
    this.byName = byName;
    this.inOrder = inOrder;
    this.index = index;
    this.patterns = patterns;
    this.keyCounts = keyCounts;
    this.lastNumber = lastNumber;
    this.retryCounts = retryCounts;
  }

  /** Returns a new object also for no policies, so that leaders notice a restored catalog. */
  static Policies of(List<PolicyDefinition> definitions) {
    Policies policies =
        new Policies(
            new SortedTree<>(PolicyKey.ORDER),
            new SortedTree<>(Policy.ORDER),
            PolicyIndex.EMPTY,
            new SortedTree<>(String::compareTo),
            new SortedTree<>(String::compareTo),
            0,
            new SortedTree<>(String::compareTo));
    for (PolicyDefinition definition : definitions) {
      policies = policies.with(definition);
    }
    return policies;
  }

  /** In the order in which they are tried. */
  List<PolicyDefinition> definitions() {
    List<PolicyDefinition> definitions = new ArrayList<>(inOrder.size());
    inOrder.visit(null, policy -> definitions.add(policy.definition()));
    return Collections.unmodifiableList(definitions);
  }

  @Nullable PolicyDefinition named(String vhost, String name, boolean operator) {
    return definitionOf(byName.get(new PolicyKey(vhost, operator, name)));
  }

  static @Nullable PolicyDefinition definitionOf(@Nullable Policy policy) {
    return policy == null ? null : policy.definition();
  }

  /** The keys of the settings of all policies. */
  List<String> keys() {
    List<String> keys = new ArrayList<>();
    keyCounts.visit(null, count -> keys.add(count.key()));
    return keys;
  }

  // ---- changes

  /** Returns this object if {@link #definitions} stays the same. */
  Policies with(PolicyDefinition definition) {
    SharedPattern known = patterns.get(definition.pattern());
    PolicyPattern pattern =
        known == null ? PolicyPattern.of(definition.pattern()) : known.pattern();
    Policy policy = new Policy(definition, pattern, lastNumber + 1);
    return definition.equals(definitionOf(inOrder.floor(policy)))
        ? this
        : without(definition.vhost(), definition.name(), definition.operator())
            .change(policy, true);
  }

  /** Returns this object if there is no such policy. */
  Policies without(String vhost, String name, boolean operator) {
    Policy policy = byName.get(new PolicyKey(vhost, operator, name));
    return policy == null ? this : change(policy, false);
  }

  /** Returns this object if the virtual host has that rule already. */
  Policies withRetryCounts(String vhost, RetryCounts rule) {
    return rule == retryCounts(vhost)
        ? this
        : new Policies(
            byName,
            inOrder,
            index,
            patterns,
            keyCounts,
            lastNumber,
            retryCounts.with(vhost, rule == RetryCounts.ALL ? null : rule));
  }

  private RetryCounts retryCounts(String vhost) {
    return Objects.requireNonNullElse(retryCounts.get(vhost), RetryCounts.ALL);
  }

  /** The policies of a virtual host, in the order in which they are tried. */
  List<PolicyDefinition> ofVhost(String vhost) {
    List<Policy> own = new ArrayList<>();
    byName.visit(
        new PolicyKey(vhost, false, ""),
        policy -> policy.definition().vhost().equals(vhost) && own.add(policy));
    return own.stream().sorted(Policy.ORDER).map(Policy::definition).toList();
  }

  private Policies change(Policy policy, boolean isAdded) {
    PolicyDefinition definition = policy.definition();
    int step = isAdded ? 1 : -1;
    SortedTree<String, KeyCount> counts = keyCounts;
    for (String key : definition.settings().keySet()) {
      KeyCount before = counts.get(key);
      int count = (before == null ? 0 : before.policies()) + step;
      counts = counts.with(key, count == 0 ? null : new KeyCount(key, count));
    }
    SharedPattern shared = patterns.get(definition.pattern());
    int users = (shared == null ? 0 : shared.users()) + step;
    return new Policies(
        byName.with(PolicyKey.of(definition), isAdded ? policy : null),
        inOrder.with(policy, isAdded ? policy : null),
        isAdded ? index.with(policy) : index.without(policy),
        patterns.with(
            definition.pattern(), users == 0 ? null : new SharedPattern(policy.pattern(), users)),
        counts,
        Math.max(lastNumber, policy.number()),
        retryCounts);
  }

  /** Passes the earlier and the present form of each policy whose definition differs. */
  void forEachChange(Policies earlier, BiConsumer<@Nullable Policy, @Nullable Policy> action) {
    byName.forEachDifference(
        earlier.byName,
        (before, now) -> {
          if (!Objects.equals(definitionOf(before), definitionOf(now))) {
            action.accept(before, now);
          }
        });
  }

  /** The policies that only these or only earlier policies have. */
  private List<Policy> difference(Policies earlier) {
    List<Policy> changed = new ArrayList<>();
    forEachChange(
        earlier,
        (before, now) -> Stream.of(now, before).filter(Objects::nonNull).forEach(changed::add));
    return changed;
  }

  /** The names of the queues that may have another policy than under earlier policies. */
  List<NameRange> reachOfChange(Policies earlier) {
    return difference(earlier).stream()
        .map(policy -> new NameRange(policy.definition().vhost(), policy.pattern().prefix))
        .distinct()
        .toList();
  }

  /** The patterns of which an exchange must match one to get another {@link #alternateExchange}. */
  List<PolicyPattern> reachOfAlternates(Policies earlier) {
    return namesAlternates() || earlier.namesAlternates()
        ? difference(earlier).stream()
            .filter(
                policy -> !policy.definition().operator() && isForExchanges(policy.definition()))
            .map(Policy::pattern)
            .toList()
        : List.of();
  }

  private boolean namesAlternates() {
    return keyCounts.get(ExchangeNode.ALTERNATE) != null;
  }

  // ---- the settings of a queue

  /** The policy that a queue has, or null. The broker's own queues have none. */
  @Nullable PolicyDefinition find(QueueDefinition queue, boolean operator) {
    return winner(matches(queue, operator, 1));
  }

  /** The policy that an exchange has, or null. */
  @Nullable PolicyDefinition find(ExchangeDefinition exchange) {
    return winner(matches(exchange, 1));
  }

  /** The alternate exchange that the policy of an exchange names, or null. */
  @Nullable String alternateExchange(ExchangeDefinition exchange) {
    PolicyDefinition policy = namesAlternates() ? find(exchange) : null;
    return policy != null && policy.settings().get(ExchangeNode.ALTERNATE) instanceof String name
        ? name
        : null;
  }

  /** Of its policy and of its operator policy. */
  List<Tie> ties(QueueDefinition queue) {
    return Stream.concat(tie(matches(queue, false, 2)), tie(matches(queue, true, 2))).toList();
  }

  List<Tie> ties(ExchangeDefinition exchange) {
    return tie(matches(exchange, 2)).toList();
  }

  /** How many patterns a name is searched with at most. */
  int candidates(String vhost, String name) {
    return index.candidates(new PolicyKey(vhost, false, name))
        + index.candidates(new PolicyKey(vhost, true, name));
  }

  private List<Match> matches(QueueDefinition queue, boolean operator, int max) {
    if (byName.size() == 0 || !queue.has(QueueRole.Rule.HAS_POLICIES)) {
      return List.of();
    }
    QueueType type = QueueType.of(queue.arguments());
    List<String> targets = List.of("all", "queues", type.policyTarget());
    return index.matches(
        new PolicyKey(queue.vhost(), operator, queue.declaredName()),
        policy -> targets.contains(policy.appliesTo()) && policy.fits(type),
        max);
  }

  private List<Match> matches(ExchangeDefinition exchange, int max) {
    return index.matches(
        new PolicyKey(exchange.vhost(), false, exchange.name()), Policies::isForExchanges, max);
  }

  private static boolean isForExchanges(PolicyDefinition policy) {
    return policy.appliesTo().equals("all") || policy.appliesTo().equals(EXCHANGES);
  }

  /** If the first is undecided, this policy and any lower one could drop messages by mistake. */
  private static @Nullable PolicyDefinition winner(List<Match> matches) {
    return !matches.isEmpty() && matches.get(0).isFound() ? matches.get(0).policy() : null;
  }

  private static Stream<Tie> tie(List<Match> two) {
    return two.size() == 2
            && two.stream().allMatch(Match::isFound)
            && two.get(0).policy().priority() == two.get(1).policy().priority()
        ? Stream.of(new Tie(two.get(0).policy(), two.get(1).policy()))
        : Stream.empty();
  }

  QueueSettings settings(QueueDefinition queue) {
    PolicyDefinition policy = find(queue, false);
    PolicyDefinition operator = find(queue, true);
    RetryCounts counts =
        queue.has(QueueRole.Rule.HAS_POLICIES) ? retryCounts(queue.vhost()) : RetryCounts.ALL;
    if (policy == null
        && operator == null
        && counts == RetryCounts.ALL
        && !QueueArguments.anySetting(queue.arguments())) {
      return QueueSettings.NONE;
    }
    return QueueSettings.of(
        queue.arguments(), keysFor(queue, policy), keysFor(queue, operator), counts);
  }

  /**
   * An end marker that expired would strand the messages in transit. It keeps the other limits,
   * because any client can give such a name to a queue.
   */
  private static Map<String, Object> keysFor(
      QueueDefinition queue, @Nullable PolicyDefinition policy) {
    Map<String, Object> keys = policy == null ? Map.of() : policy.settings();
    if (!queue.has(QueueRole.Rule.EXPIRES_BY_POLICY)) {
      keys = new HashMap<>(keys);
      keys.remove(QueueArgument.EXPIRES.policyKey());
    }
    return keys;
  }
}
