package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.NameRange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.catalog.routing.ExchangeNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The indexes of the catalog give the results of a plain list that is sorted after each change.
 * Release 0.3.0 has such a list, and replicas of both releases must write the same snapshot.
 */
class PolicyModelTest {

  private static final List<String> VHOSTS = List.of("u", "v", "va");
  private static final List<String> NAMES = List.of("a", "ab", "abc", "abd", "ac", "b", "ba", "c");
  private static final List<String> PATTERNS =
      List.of(
          "", "^a", "^ab", "^abc$", "^ab?", "^ac", "^b", "^a|c", "c$", "^a(?!b)", "^aa", "^abb");

  private final LocalCatalog catalog = VerdictTest.at(3);
  private final List<PolicyDefinition> model = new ArrayList<>();
  private Random random;

  static IntStream seeds() {
    return IntStream.range(0, 12);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void itFollowsAPlainList(int seed) {
    random = new Random(seed);
    for (int step = 0; step < 300; step++) {
      List<PolicyDefinition> before = List.copyOf(model);
      Object version = catalog.settingsVersion();
      change(oneOf(VHOSTS));

      assertThat(catalog.capture().policies()).isEqualTo(model);
      assertThat(catalog.settingsVersion() == version).isEqualTo(model.equals(before));
      assertThat(new HashSet<>(LocalCatalog.reachOfChange(version, catalog.settingsVersion())))
          .isEqualTo(reachSince(before));
      assertThat(catalog.policyKeys())
          .isEqualTo(
              model.stream()
                  .flatMap(policy -> policy.settings().keySet().stream())
                  .distinct()
                  .sorted()
                  .toList());
      catalog.vhosts().forEach(vhost -> assertPoliciesOf(vhost.name()));
      assertThat(Set.copyOf(catalog.vhostsWithQuota()))
          .isEqualTo(
              Set.copyOf(catalog.vhosts().stream().filter(v -> !v.limits().isEmpty()).toList()));
      if (random.nextInt(40) == 0) {
        Long memory = catalog.read(CatalogState::memory);
        catalog.restore(catalog.capture());
        assertThat(catalog.<Long>read(CatalogState::memory)).isEqualTo(memory);
      }
    }
  }

  private void change(String vhost) {
    VhostDefinition known = catalog.vhost(vhost);
    String name = "p" + random.nextInt(5);
    boolean operator = random.nextInt(4) == 0;
    int kind = random.nextInt(40);
    if (known == null) {
      apply(new CatalogChange.PutVhost(new VhostDefinition(vhost, limits())));
    } else if (kind == 0) {
      apply(new CatalogChange.DeleteVhost(vhost));
      model.removeIf(policy -> policy.vhost().equals(vhost));
    } else if (kind < 3) {
      apply(new CatalogChange.PutVhost(known.withLimits(limits())));
    } else if (kind < 10) {
      apply(
          new CatalogChange.DeclareExchange(
              new ExchangeDefinition(vhost, oneOf(NAMES), "direct", true, false, false, Map.of())));
    } else if (kind < 17) {
      apply(new CatalogChange.DeletePolicy(vhost, name, operator));
      model.remove(named(vhost, name, operator));
    } else if (kind < 22 && !model.isEmpty()) {
      put(oneOf(model));
    } else {
      Map<String, Object> settings =
          !operator && random.nextInt(4) == 0
              ? Map.of(PolicyDefinition.ALTERNATE, oneOf(NAMES))
              : Map.of("max-length", 1L);
      String target = operator ? "queues" : oneOf(List.of("all", "queues", "exchanges"));
      put(
          new PolicyDefinition(
              vhost, name, operator, oneOf(PATTERNS), target, random.nextInt(2), settings));
    }
  }

  private Map<String, Long> limits() {
    return random.nextBoolean()
        ? Map.of()
        : Map.of(VhostDefinition.MAX_BYTES, 1_000_000L + random.nextInt(3));
  }

  private void put(PolicyDefinition policy) {
    apply(new CatalogChange.PutPolicy(policy));
    model.remove(named(policy.vhost(), policy.name(), policy.operator()));
    model.add(policy);
    model.sort(PolicyDefinition.ORDER);
  }

  private void apply(CatalogChange change) {
    assertThat(catalog.apply(catalog.appliedIndex() + 1, List.of(change)))
        .allMatch(CommandResult.Accepted.class::isInstance);
  }

  private void assertPoliciesOf(String vhost) {
    for (String name : NAMES) {
      QueueDefinition queue =
          new QueueDefinition(new QueueRef(1, 0), vhost, name, true, false, false, null, Map.of());
      for (boolean operator : List.of(false, true)) {
        assertThat(catalog.policy(queue, operator))
            .isEqualTo(find(vhost, name, operator, "queues"));
        assertThat(catalog.policyNamed(vhost, "p1", operator))
            .isEqualTo(named(vhost, "p1", operator));
      }
      ExchangeNode exchange = catalog.read(s -> s.requireVhost(vhost).routes().exchange(name));
      if (exchange != null) {
        PolicyDefinition policy = find(vhost, name, false, "exchanges");
        assertThat(catalog.policy(exchange.definition())).isEqualTo(policy);
        assertThat(exchange.alternate())
            .isEqualTo(policy == null ? null : policy.settings().get(PolicyDefinition.ALTERNATE));
      }
    }
  }

  private PolicyDefinition find(String vhost, String name, boolean operator, String target) {
    return of(vhost, operator)
        .filter(policy -> List.of("all", target).contains(policy.appliesTo()))
        .filter(policy -> Pattern.compile(policy.pattern()).matcher(name).find())
        .findFirst()
        .orElse(null);
  }

  private PolicyDefinition named(String vhost, String name, boolean operator) {
    return of(vhost, operator).filter(one -> one.name().equals(name)).findFirst().orElse(null);
  }

  private Stream<PolicyDefinition> of(String vhost, boolean operator) {
    return model.stream().filter(one -> one.vhost().equals(vhost) && one.operator() == operator);
  }

  private Set<NameRange> reachSince(List<PolicyDefinition> before) {
    Set<NameRange> reach = new HashSet<>();
    Stream.concat(before.stream(), model.stream())
        .filter(policy -> before.contains(policy) != model.contains(policy))
        .forEach(
            one -> reach.add(new NameRange(one.vhost(), PolicyPattern.of(one.pattern()).prefix)));
    return reach;
  }

  private <T> T oneOf(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
