package io.quorate.raftqueue.api.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.catalog.QueueSettings.Overflow;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which value applies when arguments, a policy and an operator policy set the same key. */
class QueueArgumentTest {

  @ParameterizedTest
  @CsvSource({
    "delivery-limit, -1, 5, 5",
    "delivery-limit, 5, -1, 5",
    "delivery-limit, -1, -1, -1",
    "delivery-limit, 0, 5, 0",
    "consumer-timeout, 0, 5, 5",
    "consumer-timeout, 5, 0, 5",
    "max-length, 3, 5, 3",
    "target-group-size, 3, 5, 3"
  })
  void theEffectivePolicyHasTheStricterLimit(String key, long own, long operator, long expected) {
    assertThat(
            QueueArgument.effectivePolicy(policy(Map.of(key, own)), policy(Map.of(key, operator))))
        .isEqualTo(Map.of(key, expected));
  }

  @ParameterizedTest
  @CsvSource({"classic, REJECT_PUBLISH", "quorum, REJECT_PUBLISH_DLX"})
  void theTypeDecidesWhoseOverflowApplies(String type, Overflow expected) {
    Map<String, Object> arguments = Map.of("x-queue-type", type, "x-overflow", "reject-publish");
    Map<String, Object> policy = Map.of("overflow", "reject-publish-dlx");

    assertThat(QueueSettings.of(arguments, policy, Map.of()).overflow()).isEqualTo(expected);
    assertThat(QueueSettings.of(arguments, policy, Map.of("overflow", "drop-head")).overflow())
        .isEqualTo(Overflow.DROP_HEAD);
  }

  @Test
  void aValueThatRabbitMqAcceptsAndIgnoresSetsNoLimit() {
    for (Object odd : List.of("5", true, -5, new BigDecimal(5), List.of(5))) {
      QueueSettings settings =
          settings(
              Map.of("x-queue-type", "quorum", "x-consumer-timeout", odd, "x-delivery-limit", odd));
      assertThat(settings.consumerTimeout()).as("%s", odd).isEqualTo(QueueSettings.UNLIMITED);
      assertThat(settings.deliveryLimit()).as("%s", odd).isEqualTo(QueueSettings.UNLIMITED);
    }
    QueueSettings fractions = settings(Map.of("x-consumer-timeout", 5.0, "x-delivery-limit", 5.5));
    assertThat(fractions.consumerTimeout()).isEqualTo(QueueSettings.UNLIMITED);
    assertThat(fractions.deliveryLimit()).isEqualTo(5);
  }

  @Test
  void noOddArgumentEvadesAPolicy() {
    Map<String, Object> limits = Map.of("consumer-timeout", 9L, "delivery-limit", 9L);
    for (Object odd : List.of("5", -5, -0.5, Double.NaN, new BigDecimal(5), 1e30)) {
      Map<String, Object> arguments =
          Map.of("x-queue-type", "quorum", "x-consumer-timeout", odd, "x-delivery-limit", odd);
      assertThat(
              List.of(
                  QueueSettings.of(arguments, limits, Map.of()),
                  QueueSettings.of(arguments, Map.of(), limits)))
          .as("%s", odd)
          .allMatch(settings -> settings.consumerTimeout() == 9 && settings.deliveryLimit() == 9);
    }
    assertThat(
            QueueSettings.of(Map.of("x-consumer-timeout", 5.0), Map.of(), limits).consumerTimeout())
        .isEqualTo(9);
  }

  /** Added to the present time it would overflow, and all messages would expire at once. */
  @Test
  void aTimeOfMoreThanTenYearsIsNoLimit() {
    Map<String, Object> policy =
        Map.of("message-ttl", Long.MAX_VALUE - 1, "expires", Long.MAX_VALUE - 1);
    assertThat(QueueSettings.of(Map.of(), policy, Map.of())).isEqualTo(QueueSettings.NONE);
  }

  private static QueueSettings settings(Map<String, Object> arguments) {
    return QueueSettings.of(arguments, Map.of(), Map.of());
  }

  @Test
  void theEffectivePolicyAloneGivesTheSettingsOfBothPolicies() {
    for (long seed = 0; seed < 1_000; seed++) {
      Random random = new Random(seed);
      Map<String, Object> type =
          Map.of("x-queue-type", random.nextBoolean() ? "quorum" : "classic");
      Map<String, Object> own = someKeys(random, false);
      Map<String, Object> operator = someKeys(random, true);
      Map<String, Object> effective = QueueArgument.effectivePolicy(policy(own), policy(operator));

      assertThat(QueueSettings.of(type, effective, Map.of()))
          .as("seed %d", seed)
          .isEqualTo(QueueSettings.of(type, own, operator));
    }
  }

  private static Map<String, Object> someKeys(Random random, boolean ofOperator) {
    Map<String, Object> keys = new HashMap<>();
    for (QueueArgument row : QueueArgument.values()) {
      if (row.isPolicyKey(ofOperator) && random.nextBoolean()) {
        QueueArgument.Values valid = row.validValues();
        long least = Math.max(-1, valid.min());
        List<Object> choices =
            !valid.choices().isEmpty()
                ? valid.choices()
                : valid.type() == String.class
                    ? List.<Object>of("a", "b")
                    : List.<Object>of(least, least + 1, least + 2);
        keys.put(row.policyKey(), choices.get(random.nextInt(choices.size())));
      }
    }
    return keys;
  }

  private static PolicyDefinition policy(Map<String, Object> settings) {
    return new PolicyDefinition("/", "p", false, ".*", "all", 0, settings);
  }
}
