package io.quorate.raftqueue.api.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class QueueRoleTest {

  private static final Map<String, Object> WILL =
      Map.of(
          "x-message-ttl",
          0,
          "x-dead-letter-routing-key",
          "t",
          "x-delayed-retry-type",
          "all",
          "x-expires",
          1);

  /** The signs follow the order of the rules. Programs rely on each of them. */
  @ParameterizedTest
  @CsvSource({
    "ORDINARY,       +++++ +++ +++++ ++++, OWN",
    "MQTT_SESSION,   +++++ ++- ++++- ++++, OWN",
    "MQTT_SHARED,    +++++ ++- ++++- ++++, OWN",
    "RETAINED,       -+--- --- -+--- ----, MQTT_TOPICS",
    "WILL,           -+--- --- -+--- ----, MQTT_TOPICS",
    "PACKET_IDS,     -+--- --- -+--- ----, OWN",
    "CLAIM,          ----- --- -+--- ----, OWN",
    "DIRECT_REPLIES, -+--- --- ++--- ----, OWN",
    "TRANSIT,        ++++- --+ +--+- --++, SOURCE",
    "END_MARKER,     +++++ +-+ ++++- ++++, OWN",
    "REMNANT,        +++-- +++ +--+- ++-+, SOURCE"
  })
  void eachRoleHasItsRules(QueueRole role, String signs, QueueRole.Rights rights) {
    assertThat(
            Arrays.stream(QueueRole.Rule.values())
                .map(rule -> role.has(rule) ? "+" : "-")
                .collect(Collectors.joining()))
        .isEqualTo(signs.replace(" ", ""));
    assertThat(role.rights()).isEqualTo(rights);
  }

  @Test
  void theNameOfAnInternalQueueIsNotEnough() {
    for (String name :
        new String[] {"mqtt.retained", "mqtt-will-a", "mqtt-packets-a", "amq.deleted-1"}) {
      assertThat(QueueRole.of(name, Map.of())).as(name).isEqualTo(QueueRole.ORDINARY);
    }
    assertThat(QueueRole.of("orders", WILL)).isEqualTo(QueueRole.ORDINARY);
  }

  @Test
  void theTransitQueueOfASessionIsNoSession() {
    String session = "mqtt-subscription-aqos1";
    String transit = session + TransitQueue.INFIX + "0123456789ab";

    assertThat(QueueRole.of(session, Map.of())).isEqualTo(QueueRole.MQTT_SESSION);
    assertThat(QueueRole.of(transit, TransitQueue.arguments(session))).isEqualTo(QueueRole.TRANSIT);
    assertThat(QueueRole.of(transit + TransitQueue.END, Map.of())).isEqualTo(QueueRole.END_MARKER);
  }

  @Test
  void furtherArgumentsLeaveAWillProtected() {
    Map<String, Object> both = new HashMap<>(WILL);
    both.putAll(TransitQueue.arguments("orders"));

    assertThat(QueueRole.of("mqtt-will-a", both)).isEqualTo(QueueRole.WILL);
  }
}
