package io.quorate.frontend.core.connection;

import static io.quorate.testing.Polling.within;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.quorate.amqp10.RawAmqp10Client;
import io.quorate.amqp10.protocol.Frames;
import io.quorate.amqp10.protocol.Open;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.admin.ClientConnections.ClientConnection;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Some KiB of small values take hundreds of KiB when they are decoded. */
@Tag("frontend")
@ExtendWith(SharedBroker.class)
class ClientPropertiesTest {
  private static final List<Map<String, Object>> MANY = Collections.nCopies(500, Map.of());

  private final TestBroker broker;
  private final String name = "properties-" + System.nanoTime();

  ClientPropertiesTest(TestBroker broker) {
    this.broker = broker;
  }

  @Test
  void amqp091KeepsWhatFitsAndTheCapabilities() throws Exception {
    ConnectionFactory factory = broker.factory();
    Map<String, Object> properties = new HashMap<>(factory.getClientProperties());
    properties.put("many", MANY);
    for (int i = 0; i < 300; i++) {
      properties.put("p" + i, true);
    }
    factory.setClientProperties(properties);
    try (Connection connection = factory.newConnection(name)) {
      connection.createChannel();
      assertThat(kept()).containsKeys("capabilities", "product").doesNotContainKey("many");
      assertThat(kept()).hasSizeBetween(20, 100);
    }
  }

  @Test
  void amqp10KeepsWhatFits() throws Exception {
    Map<Symbol, Object> properties =
        Map.of(
            new Symbol("connection_name"), name,
            new Symbol("many"), Collections.nCopies(200, List.of()),
            new Symbol("long"), "x".repeat(4_000));
    try (RawAmqp10Client client = new RawAmqp10Client(broker.port())) {
      client.login("guest", "guest").header(Frames.AMQP_HEADER);
      client.write(0, new Open("raw", null, 4_096, 100, 0, null, null, properties));
      client.next(Open.class);
      within(Duration.ofSeconds(20)).until(() -> !kept().isEmpty());
      assertThat(kept()).containsOnlyKeys("connection_name", "long");
    }
  }

  private Map<String, Object> kept() {
    Map<String, Object> kept = new HashMap<>();
    broker.server.list().join().stream()
        .map(ClientConnection::clientProperties)
        .filter(properties -> name.equals(properties.get("connection_name")))
        .forEach(kept::putAll);
    return kept;
  }
}
