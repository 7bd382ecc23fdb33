package io.quorate.frontend.core.socket;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.amqp10.RawAmqp10Client;
import io.quorate.amqp10.protocol.Attach;
import io.quorate.amqp10.protocol.Described;
import io.quorate.amqp10.protocol.Detach;
import io.quorate.amqp10.protocol.End;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.amqp10.protocol.Terminus;
import io.quorate.frontend.server.TestBroker;
import io.quorate.mqtt.RawMqttClient;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What open connections keep of their input, on a node whose budget few clients use up. */
@Tag("frontend")
@Timeout(120)
class KeptMemoryTest {
  private static final int ROOM_BYTES = 256 << 10;

  private TestBroker broker;

  @BeforeEach
  void start() throws Exception {
    broker = TestBroker.withMemoryBudget(ROOM_BYTES);
  }

  @AfterEach
  void stop() throws Exception {
    broker.close();
  }

  @Test
  void tooManyLinksEndTheirSessionAndGiveTheirRoomBack() throws Exception {
    try (RawAmqp10Client client = session()) {
      for (int handle = 0; handle < 1_000; handle++) {
        client.attach(handle, false, null);
      }
      assertThat(endOfSession(client)).contains("amqp:resource-limit-exceeded");
      try (RawAmqp10Client next = session()) {
        attach(next, 100);
      }
    }
  }

  @Test
  void aLinkCountsWithItsDecodedValues() throws Exception {
    Object values = new Described(new Symbol("d"), Collections.nCopies(10_000, List.of()));
    try (RawAmqp10Client client = session()) {
      client.write(1, sender(0, "link", Map.of(new Symbol("p"), values)));
      assertThat(endOfSession(client)).contains("amqp:resource-limit-exceeded");
    }
  }

  @Test
  void detachedLinksTakeNoRoom() throws Exception {
    try (RawAmqp10Client client = session()) {
      for (int i = 0; i < 10; i++) {
        client.write(1, sender(0, "n".repeat(ROOM_BYTES / 4), Map.of()));
        client.write(1, new Detach(0, true, null)).next(Detach.class);
      }
      assertThat(endOfSession(client)).isEqualTo("null");
    }
  }

  @Test
  void longTopicsOfAliasesAreRefusedAndGiveTheirRoomBack() throws Exception {
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.connect("aliases", true, 0);
      for (int alias : List.of(1, 1, 1, 1, 1, 1, 2, 3, 4)) {
        assertThat(setAlias(client, alias)).startsWith("PUBACK");
      }
      assertThat(setAlias(client, 5)).startsWith("DISCONNECT 97");
      try (RawAmqp10Client next = session()) {
        attach(next, 100);
      }
    }
  }

  /** Each will has 63 kB of properties, which take over 1 MB when they are decoded. */
  @Test
  void aConnectionDoesNotKeepItsWillDecoded() throws Exception {
    List<RawMqttClient> clients = new ArrayList<>();
    try {
      clients.add(connectWithLargeWill(0));
      long before = usedHeapBytes();
      for (int id = 1; id <= 40; id++) {
        clients.add(connectWithLargeWill(id));
      }
      assertThat(usedHeapBytes() - before).isLessThan(20 << 20);
    } finally {
      for (RawMqttClient client : clients) {
        client.send("e0 00");
        client.close();
      }
    }
  }

  private RawMqttClient connectWithLargeWill(int id) throws IOException {
    String guest = "0005 6775657374";
    RawMqttClient client = new RawMqttClient(broker.port(), true);
    client.send(
        "10 bdec03 0004 4d515454 05 c6 0000 00 0001 %02x".formatted('A' + id)
            + ("98ec03" + "26 0001 61 0001 62".repeat(9_000) + "0001 74 0001 78")
            + (guest + guest));
    assertThat(client.next()).startsWith("CONNACK 00");
    return client;
  }

  private static long usedHeapBytes() {
    System.gc();
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }

  /** Publishes with QoS 1 to a topic of 60,000 characters. */
  private static String setAlias(RawMqttClient client, int alias) throws IOException {
    client.send("32 e8d403 ea60" + "74".repeat(60_000) + "0001 03 23 %04x".formatted(alias));
    return String.valueOf(client.next());
  }

  private RawAmqp10Client session() throws IOException {
    return new RawAmqp10Client(broker.port()).login("guest", "guest").open("/", 0).begin(1_000);
  }

  private static void attach(RawAmqp10Client client, int links) throws IOException {
    for (int handle = 0; handle < links; handle++) {
      client.attach(handle, false, null);
    }
    assertThat(endOfSession(client)).isEqualTo("null");
  }

  /** Ends the session, and returns the error with which the node has ended it before. */
  private static String endOfSession(RawAmqp10Client client) throws IOException {
    return String.valueOf(client.write(1, new End(null)).next(End.class).error());
  }

  private static Attach sender(int handle, String name, Map<Symbol, Object> properties) {
    return new Attach(
        name,
        handle,
        false,
        Attach.SENDER_MIXED,
        Attach.RECEIVER_FIRST,
        Terminus.of(Terminus.SOURCE, null),
        Terminus.of(Terminus.TARGET, null),
        false,
        0,
        Attach.NONE,
        null,
        properties);
  }
}
