package io.quorate.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import java.io.IOException;
import java.util.HexFormat;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Members of several shared subscriptions, which have one Receive Maximum for all of them. */
@Tag("mqtt")
@Timeout(60)
@ExtendWith(SharedBroker.class)
class BusyMembersTest {

  private static final int TOPICS = 5;
  private static final int QOS_1 = 2;

  private final String prefix = "busy" + System.nanoTime();

  private RawMqttClient join(TestBroker broker, char name) throws IOException {
    RawMqttClient member = new RawMqttClient(broker.port(), true);
    String guest = "0005" + HexFormat.of().formatHex(RawMqttClient.octets("guest"));
    // This CONNECT has a Receive Maximum of 1.
    member.send(
        "10 1f 00044d515454 05 c2 0000 03210001 0001%02x".formatted((int) name) + guest + guest);
    assertThat(member.next()).startsWith("CONNACK");
    for (int topic = 0; topic < TOPICS; topic++) {
      member.subscribe("$share/workers/" + prefix + topic, 1);
      assertThat(member.next()).startsWith("SUBACK");
    }
    return member;
  }

  private void publish(RawMqttClient publisher, int topic) throws IOException {
    publisher.publish(QOS_1, prefix + topic, 1, "job");
    assertThat(publisher.next()).startsWith("PUBACK");
  }

  @Test
  void no_message_waits_for_a_busy_member(TestBroker broker) throws IOException {
    try (RawMqttClient publisher = new RawMqttClient(broker.port(), true);
        RawMqttClient busy = join(broker, 'b')) {
      publisher.connect(prefix, true, 0);
      publish(publisher, 0);
      assertThat(busy.next()).startsWith("PUBLISH");
      try (RawMqttClient idle = join(broker, 'i')) {
        for (int job = 0; job < 4 * TOPICS; job++) {
          publish(publisher, job % TOPICS);
        }
        for (int job = 0; job < 4 * TOPICS; job++) {
          String[] packet = idle.next().split(" ");
          assertThat(packet).as("no duplicate").startsWith("PUBLISH", String.valueOf(QOS_1));
          idle.send("4002%04x".formatted(Integer.parseInt(packet[3])));
        }
      }
      assertThat(busy.isQuiet()).isTrue();
    }
  }
}
