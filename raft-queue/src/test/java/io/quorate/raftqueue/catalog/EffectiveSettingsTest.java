package io.quorate.raftqueue.catalog;

import static io.quorate.raftqueue.api.catalog.QueueSettings.UNLIMITED;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.ExchangeDefinition;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.api.catalog.QueueType;
import io.quorate.raftqueue.api.catalog.VhostDefinition;
import io.quorate.raftqueue.api.problems.EffectiveSettings;
import io.quorate.raftqueue.api.problems.ExplainedSetting;
import io.quorate.raftqueue.api.problems.PolicyReach;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What operators are told of settings and policies is what the leaders of the queues get. */
class EffectiveSettingsTest {

  private static final Map<String, List<Object>> VALUES =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("message-ttl", List.of(0L, 5L, 9L)),
              Map.entry("expires", List.of(5L, 9L)),
              Map.entry("consumer-timeout", List.of(0L, 5L, 9L)),
              Map.entry("max-length", List.of(0L, 3L, 10L)),
              Map.entry("max-length-bytes", List.of(3L, 10L, 70L)),
              Map.entry("overflow", List.of("drop-head", "reject-publish", "reject-publish-dlx")),
              Map.entry("delivery-limit", List.of(-1L, 2L, 30L)),
              Map.entry("delayed-retry-type", List.of("all", "disabled")),
              Map.entry("delayed-retry-min", List.of(5L, 9L)),
              Map.entry("delayed-retry-max", List.of(50L, 90L)),
              Map.entry("dead-letter-exchange", List.of("amq.direct", "amq.topic")),
              Map.entry("dead-letter-strategy", List.of("at-most-once", "at-least-once")),
              Map.entry("max-age", List.of("1s", "30s", "90s"))));

  private static final List<String> NAMES = List.of("a", "ab", "abc", "ac", "b", "ba");
  private static final List<String> PATTERNS = List.of("", "^a", "^ab", "c$", "^b", "^a(?!b)");

  private final LocalCatalog catalog = VerdictTest.at(5);
  private Random random;

  static IntStream seeds() {
    return IntStream.range(0, 8);
  }

  @BeforeEach
  void addTheVirtualHost() {
    apply(new CatalogChange.PutVhost(new VhostDefinition("v", Map.of())));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void theValuesThatApplyAreThoseOfTheQueue(int seed) {
    random = new Random(seed);
    for (int round = 0; round < 300; round++) {
      QueueType type = oneOf(List.of(QueueType.values()));
      Map<String, Object> declared = draw(row -> row.isOf(type));
      Map<String, Object> policy = draw(row -> row.isOf(type));
      Map<String, Object> operator = draw(row -> row.isOf(type) && row.isPolicyKey(true));
      setOrDelete(false, policy);
      setOrDelete(true, operator);
      QueueDefinition queue = queue(type, declared);
      long nodeMs = oneOf(List.of(0L, 7L));

      List<ExplainedSetting> told = new EffectiveSettings(catalog).of(queue, nodeMs);

      String about = "%s %s %s %s".formatted(type, declared, policy, operator);
      assertThat(valuesFrom("argument", told)).as(about).isEqualTo(declared);
      assertThat(valuesFrom("policy", told)).as(about).isEqualTo(policy);
      assertThat(valuesFrom("operator_policy", told)).as(about).isEqualTo(operator);
      for (String key : VALUES.keySet()) {
        assertKey(
            told.stream().filter(one -> one.key().equals(key)).toList(),
            used(key, queue, catalog.settings(queue), nodeMs),
            used(key, queue, QueueSettings.NONE, 0),
            key + " of " + about);
      }
    }
  }

  @Test
  void theCapOfAQueueSaysThatItNeedsLevel5() {
    QueueDefinition queue = queue(QueueType.CLASSIC, Map.of("max-unacked", 3L));
    assertThat(new EffectiveSettings(VerdictTest.at(4)).of(queue, 0))
        .anyMatch(one -> String.valueOf(one.reason()).contains("quorate cluster upgrade"));
    assertThat(new EffectiveSettings(catalog).of(queue, 0))
        .anyMatch(one -> one.key().equals("max-unacked") && one.state().equals("applies"));
  }

  private static void assertKey(
      List<ExplainedSetting> told, Object used, Object unset, String about) {
    assertThat(told.stream().skip(1)).as(about).noneMatch(one -> one.state().equals("applies"));
    assertThat(told)
        .as(about)
        .allMatch(one -> one.state().equals("applies") || one.reason() != null);
    if (told.isEmpty()) {
      assertThat(used).as(about).isEqualTo(unset);
    } else if (told.get(0).state().equals("applies")) {
      ExplainedSetting winner = told.get(0);
      boolean isUnlimited = "it means no limit".equals(winner.reason());
      assertThat(isUnlimited ? (Object) UNLIMITED : winner.value()).as(about).isEqualTo(used);
    } else {
      assertThat(told)
          .as("the winner does nothing in " + about)
          .anyMatch(one -> one.state().equals("no_effect"));
    }
  }

  /** What the leader of the queue reads, in the terms of the key. */
  private static Object used(String key, QueueDefinition queue, QueueSettings of, long nodeMs) {
    return switch (key) {
      case "message-ttl" -> of.messageTtl();
      case "expires" -> of.expires();
      case "consumer-timeout" ->
          queue.isStream() ? UNLIMITED : of.timeoutOfConsumer(0, nodeMs, () -> queue);
      case "max-length" -> of.maxLength();
      case "max-length-bytes" -> of.maxBytes();
      case "overflow" -> of.overflow().name().toLowerCase(Locale.ROOT).replace('_', '-');
      case "delivery-limit" -> of.deliveryLimit();
      case "delayed-retry-type" -> of.retryPauses().type().name().toLowerCase(Locale.ROOT);
      case "delayed-retry-min" -> of.retryPauses().minMs();
      case "delayed-retry-max" ->
          of.retryPauses().type().ordinal() == 0 ? UNLIMITED : of.retryPauses().maxMs();
      case "dead-letter-exchange" -> Objects.requireNonNullElse(of.deadLetterExchange(), "none");
      case "dead-letter-strategy" -> of.keepsDeadLetters() ? "at-least-once" : "at-most-once";
      case "max-age" -> of.maxAgeMs() / 1_000 + "s";
      default -> throw new IllegalArgumentException(key);
    };
  }

  @Test
  void eachLoserNamesTheRuleThatHasDecided() {
    setOrDelete(false, Map.of("max-length", 10L, "overflow", "drop-head", "trash", false));
    setOrDelete(true, Map.of("trash", true));
    Map<String, Object> declared = Map.of("max-length", 3L, "overflow", "reject-publish");

    assertThat(lines(queue(QueueType.CLASSIC, declared), 60_000))
        .containsExactly(
            "consumer-timeout=60000 node applies",
            "max-length=3 argument applies",
            "max-length=10 policy overridden: the argument x-max-length has a lower limit",
            "overflow=reject-publish argument applies",
            "overflow=drop-head policy overridden: the argument x-overflow comes first in a classic"
                + " queue",
            "trash=false policy applies",
            "trash=true operator_policy overridden: policy 'p' turns it off");
    assertThat(lines(queue(QueueType.QUORUM, declared), 0))
        .contains(
            "delivery-limit=20 queue_type applies",
            "overflow=drop-head policy applies",
            "overflow=reject-publish argument overridden: policy 'p' comes first in a quorum queue",
            "retry-counts=all vhost applies");
    assertThat(
            QueueArgument.effectivePolicy(
                catalog.policyNamed("v", "p", false), catalog.policyNamed("v", "p", true)))
        .containsEntry("trash", false);
  }

  @Test
  void aValueIsShownAsTheQueueUsesIt() {
    setOrDelete(false, Map.of("max-length", 10L, "message-ttl", QueueArgument.MAX_MILLIS + 1));

    assertThat(lines(queue(QueueType.CLASSIC, Map.of("migration-extra-length", 5L)), 0))
        .contains(
            "max-length=15 policy applies: a migration has added room to 10",
            "message-ttl=315360000001 policy applies: it means no limit");
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void aPolicyGetsTheQueuesAndExchangesThatWereAnnounced(int seed) {
    random = new Random(seed);
    for (String name : NAMES) {
      Map<String, Object> type = Map.of("x-queue-type", oneOf(List.of(QueueType.values())).label());
      apply(new CatalogChange.DeclareQueue("v", name, true, false, false, null, 0, type));
      apply(
          new CatalogChange.DeclareExchange(
              new ExchangeDefinition("v", name, "direct", true, false, false, Map.of())));
    }
    for (int round = 0; round < 100; round++) {
      boolean operator = random.nextInt(4) == 0;
      PolicyDefinition policy =
          new PolicyDefinition(
              "v",
              "p" + random.nextInt(4),
              operator,
              oneOf(PATTERNS),
              oneOf(
                  operator ? List.of("queues") : List.of("all", "queues", "streams", "exchanges")),
              random.nextInt(3),
              oneOf(
                  List.of(
                      Map.of("max-length", 1L),
                      Map.of("max-length-bytes", 1L),
                      Map.of("max-age", "1s"))));

      PolicyReach.Summary announced = new PolicyReach(catalog, policy).summary();
      Map<String, PolicyDefinition> before = new HashMap<>();
      catalog.queues("v").forEach(one -> before.put(one.name(), catalog.policy(one, operator)));
      apply(new CatalogChange.PutPolicy(policy));

      List<String> queues =
          catalog.queues("v").stream()
              .filter(queue -> policy.equals(catalog.policy(queue, operator)))
              .map(QueueDefinition::name)
              .sorted()
              .toList();
      assertThat(announced.queues()).isEqualTo(queues);
      List<PolicyDefinition> displaced =
          queues.stream()
              .map(before::get)
              .filter(one -> one != null && !one.name().equals(policy.name()))
              .toList();
      for (PolicyDefinition former : displaced) {
        assertThat(announced.displaced())
            .anyMatch(one -> one.contains("'" + former.name() + "' in queue"));
      }
      if (displaced.stream().allMatch(one -> one.settings().equals(policy.settings()))) {
        assertThat(announced.turnsOffKeys()).isFalse();
      }
      assertThat(announced.exchanges())
          .isEqualTo(
              catalog.listedExchanges("v").stream()
                  .filter(exchange -> policy.equals(catalog.policy(exchange)))
                  .map(ExchangeDefinition::name)
                  .toList());
      int matched =
          catalog.queuesOf(policy.withSettings(Map.of())).size()
              + catalog.exchangesOf(policy).size();
      assertThat(announced.passedOver().isEmpty())
          .isEqualTo(matched == announced.queueCount() + announced.exchangeCount());
    }
  }

  private List<String> lines(QueueDefinition queue, long nodeMs) {
    return new EffectiveSettings(catalog)
        .of(queue, nodeMs).stream()
            .map(
                one ->
                    "%s=%s %s %s".formatted(one.key(), one.value(), one.origin(), one.state())
                        + (one.reason() == null ? "" : ": " + one.reason()))
            .toList();
  }

  private static Map<String, Object> valuesFrom(String origin, List<ExplainedSetting> told) {
    Map<String, Object> values = new HashMap<>();
    told.stream()
        .filter(one -> one.origin().equals(origin))
        .forEach(one -> assertThat(values.put(one.key(), one.value())).isNull());
    return values;
  }

  private Map<String, Object> draw(Predicate<QueueArgument> isValid) {
    Map<String, Object> keys = new HashMap<>();
    VALUES.forEach(
        (key, values) -> {
          if (isValid.test(QueueArgument.find("x-" + key)) && random.nextBoolean()) {
            keys.put(key, oneOf(values));
          }
        });
    return keys;
  }

  private static QueueDefinition queue(QueueType type, Map<String, Object> keys) {
    Map<String, Object> arguments = new HashMap<>(Map.of("x-queue-type", type.label()));
    keys.forEach((key, value) -> arguments.put("x-" + key, value));
    return new QueueDefinition(new QueueRef(1, 0), "v", "q", true, false, false, null, arguments);
  }

  private void setOrDelete(boolean operator, Map<String, Object> keys) {
    apply(
        keys.isEmpty()
            ? new CatalogChange.DeletePolicy("v", "p", operator)
            : new CatalogChange.PutPolicy(
                new PolicyDefinition("v", "p", operator, "^q$", "queues", 0, keys)));
  }

  private void apply(CatalogChange change) {
    assertThat(catalog.apply(catalog.appliedIndex() + 1, List.of(change)))
        .allMatch(CommandResult.Accepted.class::isInstance);
  }

  private <T> T oneOf(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
