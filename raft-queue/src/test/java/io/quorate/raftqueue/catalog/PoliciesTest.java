package io.quorate.raftqueue.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.api.access.Access;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.pattern.BoundedPattern;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which queues have a policy, and which limits of a virtual host they meet. */
class PoliciesTest {

  private static final Map<String, Map<String, Object>> INTERNAL =
      Map.of(
          "mqtt.retained", Map.of("x-last-value", true),
          "mqtt-packets-a", Map.of("x-queue-type", "classic", "x-expires", 60_000),
          "mqtt-will-a",
              Map.of(
                  "x-message-ttl",
                  5_000,
                  "x-dead-letter-exchange",
                  "amq.topic",
                  "x-dead-letter-routing-key",
                  "a",
                  "x-delayed-retry-type",
                  "all",
                  "x-expires",
                  60_000),
          "amq.rabbitmq.reply-to.a", Map.of());

  private final LocalCatalog catalog = VerdictTest.at(4);

  @Test
  void theCapsComeIntoForceWithLevel5AndLeadersNoticeThat() {
    Map<String, Object> arguments = Map.of("x-tenant-key", "routing-key", "x-max-unacked", 3L);
    QueueDefinition queue =
        new QueueDefinition(new QueueRef(1, 0), "/", "q", true, false, false, null, arguments);
    Object version = catalog.settingsVersion();
    assertThat(catalog.settings(queue).tenants()).isNull();
    assertThat(catalog.settings(queue).maxUnacked()).isEqualTo(QueueSettings.UNLIMITED);

    accept(new CatalogChange.PutMembership(catalog.membership().withLevel(5)));

    assertThat(catalog.settingsVersion()).isNotSameAs(version);
    assertThat(catalog.settings(queue).tenants()).isNotNull();
    assertThat(catalog.settings(queue).maxUnacked()).isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          ^(?!amq\\.)           ; orders     ; FOUND
          ^(?!amq\\.)           ; amq.gen-1  ; NOT_FOUND
          (?<!\\.dead)$         ; a.dead     ; NOT_FOUND
          (?<=^eu\\.|^us\\.)\\w ; us.orders  ; FOUND
          (?i)^(?=[^|)$]+$)A{2} ; aab        ; FOUND
          ^(?!(a|b)$)(c|)\\d+$  ; 12         ; FOUND
          ^[[:alpha:]]+$        ; abc        ; FOUND
          ^(?!a)[[:alpha:]]+$   ; xyz        ; FOUND
          ^(?!a)[a&&b[]+$       ; b&[        ; FOUND
          (?!a)\\Qb.\\E         ; bc         ; NOT_FOUND
          ^(\\w+)-\\1$          ; eu-eu      ; FOUND
          ^(\\w+)-\\1$          ; eu-us      ; NOT_FOUND
          (?x) ^a++ (?>b) \\Z   ; aab        ; FOUND
          """)
  void patternsLookAround(String pattern, String name, BoundedPattern.Result result) {
    assertThat(PolicyPattern.problem(pattern)).isNull();
    assertThat(PolicyPattern.of(pattern).search(name)).isEqualTo(result);
  }

  @ParameterizedTest
  @ValueSource(strings = {"(?!a", "(?!a)[[:foo:]]", "(?!a)[b", "*", "(a(?1)?)"})
  void anInvalidPatternIsRefused(String pattern) {
    assertThat(PolicyPattern.problem(pattern)).isNotNull();
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void aSearchIsBoundedAlsoIfItReadsNoCharacter() {
    for (String pattern :
        List.of(
            "(?!b)(.*a){30}b",
            "(.*a){30}\\1b",
            "(|)".repeat(100) + "(?!)",
            "^?".repeat(100) + "(?!)",
            "$" + "(?:||)".repeat(100) + "(?!)")) {
      assertThat(PolicyPattern.of(pattern).search("a".repeat(60)))
          .as(pattern)
          .isEqualTo(BoundedPattern.Result.UNDECIDED);
    }
    assertThat(PolicyPattern.of("(?!b).*x").search("a".repeat(255)))
        .isEqualTo(BoundedPattern.Result.NOT_FOUND);
  }

  @Test
  void anUndecidedSearchLetsNoLowerPolicyIn() {
    accept(VerdictTest.queue("q", Map.of()), policy("low", false, ".*", "queues", 0));
    assertThat(catalog.settings(catalog.queue("/", "q")).maxLength()).isEqualTo(1);

    accept(policy("high", false, "(|)".repeat(100) + "(?!)", "queues", 1));

    assertThat(catalog.settings(catalog.queue("/", "q"))).isEqualTo(QueueSettings.NONE.atLevel(4));
  }

  @Test
  void aPolicyForStreamsAppliesToNoQueue() {
    accept(VerdictTest.queue("q", Map.of()), policy("p", false, ".*", "streams", 0));

    assertThat(catalog.policy(catalog.queue("/", "q"), false)).isNull();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void noPolicyReachesAnInternalQueue(boolean isOperator) {
    INTERNAL.forEach((name, arguments) -> accept(VerdictTest.queue(name, arguments)));
    List<String> ordinary =
        List.of("mqtt-will-of-a-user", "mqtt-packets-of-a-user", "mqtt-subscription-aqos1");
    ordinary.forEach(name -> accept(VerdictTest.queue(name, Map.of())));

    accept(policy("all", isOperator, ".*", "all", 0));

    assertThat(catalog.queues())
        .filteredOn(queue -> catalog.settings(queue).maxLength() == 1)
        .extracting(QueueDefinition::name)
        .isEqualTo(ordinary);
  }

  @Test
  void internalQueuesAreOutsideTheLimitOfQueues() {
    accept(new CatalogChange.PutVhost(catalog.vhost("/").withLimits(Map.of("max-queues", 0L))));
    INTERNAL.forEach((name, arguments) -> accept(VerdictTest.queue(name, arguments)));
    accept(new CatalogChange.DeleteQueue(catalog.queue("/", "mqtt-will-a").ref().id()));
    accept(new CatalogChange.PutVhost(catalog.vhost("/").withLimits(Map.of("max-queues", 1L))));

    accept(VerdictTest.queue("first", Map.of()));

    assertThat(catalog.check(List.of(VerdictTest.queue("second", Map.of()))).get(0).refusal())
        .hasMessageContaining("queue limit");
  }

  @Test
  void aClientCannotDeclareAnInternalQueue() {
    Access access =
        Access.of(
            catalog,
            new UserDefinition("u", null, Set.of(), Map.of("/", Permissions.ALL), Map.of(), 1),
            "/");

    for (String name : List.of("mqtt.retained", "mqtt-packets-a", "mqtt-will-a")) {
      assertThatThrownBy(() -> access.declareQueue(name, INTERNAL.get(name)))
          .hasMessageContaining("the broker's own queue");
      access.declareQueue(name, Map.of());
    }
  }

  @Test
  void aPatternThatWouldFillTheHeapIsRefusedBeforeItIsCompiled() {
    assertThatThrownBy(() -> accept(policy("p", false, "((a{1000}){1000}){1000}", "all", 0)))
        .hasMessageContaining("its pattern: too large");
  }

  @ParameterizedTest
  @ValueSource(
      ints = {0, 1, Policies.KNOWN_CHANGES - 1, Policies.KNOWN_CHANGES, Policies.KNOWN_CHANGES + 1})
  void allChangesSinceAnEarlierVersionAreFound(int count) {
    Policies earlier = Policies.of(List.of(definition("kept")));
    List<PolicyDefinition> added =
        IntStream.range(0, count).mapToObj(i -> definition("p%04d".formatted(i))).toList();
    Policies now = earlier;
    for (PolicyDefinition one : added) {
      now = now.with(one);
    }

    assertThat(changed(earlier, now)).isEqualTo(added);
    assertThat(changed(now, earlier)).isEqualTo(added);
  }

  @Test
  void versionsWithDifferentPastsAreComparedAsAWhole() {
    Policies earlier = Policies.of(List.of(definition("a"), definition("same")));
    Policies restored = Policies.of(List.of(definition("b"), definition("same")));

    assertThat(changed(earlier, restored)).containsExactly(definition("a"), definition("b"));
  }

  private static List<PolicyDefinition> changed(Policies earlier, Policies now) {
    List<PolicyDefinition> changed = new ArrayList<>();
    now.forEachChange(
        earlier, (old, fresh) -> changed.add((old == null ? fresh : old).definition()));
    return changed;
  }

  private static PolicyDefinition definition(String name) {
    return new PolicyDefinition("/", name, false, ".*", "all", 0, Map.of("max-length", 1L));
  }

  private void accept(CatalogChange... changes) {
    assertThat(
            catalog.applyProposals(
                catalog.appliedIndex() + 1, Stream.of(changes).map(catalog::propose).toList()))
        .allMatch(CommandResult.Accepted.class::isInstance);
  }

  private static CatalogChange policy(
      String name, boolean isOperator, String pattern, String target, int priority) {
    return new CatalogChange.PutPolicy(
        new PolicyDefinition(
            "/", name, isOperator, pattern, target, priority, Map.of("max-length", 1L)));
  }
}
