package io.quorate.mqtt;

import static io.quorate.mqtt.RawMqttClient.octets;
import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.MqttClient;
import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5BlockingClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5BlockingClient.Mqtt5Publishes;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PayloadFormatIndicator;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5PublishResult;
import com.hivemq.client.mqtt.mqtt5.message.publish.pubrec.Mqtt5PubRecReasonCode;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.catalog.Catalog;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.pattern.NamePattern;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** HiveMQ's Java client, which speaks MQTT 5 and checks what the server sends. */
@Tag("mqtt")
@ExtendWith(SharedBroker.class)
@Timeout(120)
class HiveMqClientTest {

  private final TestBroker broker;
  private final String name = "hive" + System.nanoTime();
  private final List<Mqtt5BlockingClient> clients = new ArrayList<>();

  HiveMqClientTest(TestBroker broker) {
    this.broker = broker;
  }

  @AfterEach
  void close() {
    for (Mqtt5BlockingClient client : clients) {
      if (client.getState().isConnected()) {
        client.disconnect();
      }
    }
  }

  private Mqtt5BlockingClient client(String id) {
    Mqtt5BlockingClient client =
        MqttClient.builder()
            .useMqttVersion5()
            .identifier(id)
            .serverHost("127.0.0.1")
            .serverPort(broker.port())
            .simpleAuth()
            .username("guest")
            .password(octets("guest"))
            .applySimpleAuth()
            .buildBlocking();
    clients.add(client);
    return client;
  }

  private static Mqtt5Publish next(Mqtt5Publishes publishes) throws InterruptedException {
    return publishes.receive(30, TimeUnit.SECONDS).orElseThrow();
  }

  private static String text(Mqtt5Publish message) {
    return new String(message.getPayloadAsBytes(), StandardCharsets.UTF_8);
  }

  @Test
  void aTransformationKeepsQosAndRetainFlag() throws Exception {
    Map<String, Object> steps = Map.of("transform", "remove body.card; set headers.seen = 'yes'");
    broker.changeCatalog(
        new CatalogChange.PutPolicy(
            new PolicyDefinition("/", name, false, name, "queues", 0, steps)));
    Mqtt5BlockingClient client = client(name);
    client.connect();
    try (Mqtt5Publishes publishes = client.publishes(MqttGlobalPublishFilter.ALL)) {
      client
          .publishWith()
          .topic(name)
          .qos(MqttQos.EXACTLY_ONCE)
          .retain(true)
          .payload(octets("{\"id\":1,\"card\":\"4111\"}"))
          .send();
      client.subscribeWith().topicFilter(name).qos(MqttQos.EXACTLY_ONCE).send();
      Mqtt5Publish received = next(publishes);
      assertThat(text(received)).isEqualTo("{\"id\":1}");
      assertThat(received.getQos()).isEqualTo(MqttQos.EXACTLY_ONCE);
      assertThat(received.isRetain()).isTrue();
      assertThat(received.getUserProperties().asList().toString()).contains("seen", "yes");
    }
    client.publishWith().topic(name).qos(MqttQos.AT_LEAST_ONCE).retain(true).send(); // removes it
  }

  @Test
  void aNumberedMessageWithQos2ArrivesOnce() throws Exception {
    Mqtt5BlockingClient client = client(name);
    client.connectWith().sessionExpiryInterval(100).send();
    try (Mqtt5Publishes publishes = client.publishes(MqttGlobalPublishFilter.ALL)) {
      client.subscribeWith().topicFilter(name).qos(MqttQos.EXACTLY_ONCE).send();
      for (String number : List.of("1", "1", "2")) {
        client
            .publishWith()
            .topic(name)
            .qos(MqttQos.EXACTLY_ONCE)
            .payload(octets(number))
            .userProperties()
            .add("x-producer", name)
            .add("x-sequence", number)
            .applyUserProperties()
            .send();
      }
      assertThat(text(next(publishes))).isEqualTo("1");
      assertThat(text(next(publishes))).isEqualTo("2");
    }
  }

  @Test
  void messages_keep_their_properties() throws Exception {
    Mqtt5BlockingClient client = client(name);
    client.connect();
    try (Mqtt5Publishes publishes = client.publishes(MqttGlobalPublishFilter.ALL)) {
      client.subscribeWith().topicFilter(name + "/+").qos(MqttQos.EXACTLY_ONCE).send();
      for (MqttQos qos : MqttQos.values()) {
        client
            .publishWith()
            .topic(name + "/a")
            .qos(qos)
            .payload(octets("hello"))
            .contentType("text/plain")
            .responseTopic("answers")
            .correlationData(octets("id"))
            .messageExpiryInterval(100)
            .userProperties()
            .add("k", "v")
            .add("k", "w")
            .applyUserProperties()
            .send();
        Mqtt5Publish received = next(publishes);
        assertThat(received.getQos()).isEqualTo(qos);
        assertThat(text(received)).isEqualTo("hello");
        assertThat(received.getContentType().orElseThrow()).hasToString("text/plain");
        assertThat(received.getResponseTopic().orElseThrow()).hasToString("answers");
        assertThat(received.getCorrelationData()).isPresent();
        assertThat(received.getMessageExpiryInterval().orElseThrow()).isBetween(90L, 100L);
        assertThat(received.getUserProperties().asList()).hasSize(2);
      }
    }
  }

  @Test
  void a_publisher_learns_that_no_client_has_subscribed() {
    Mqtt5BlockingClient client = client(name);
    client.connect();
    Mqtt5PublishResult result =
        client.publishWith().topic(name).qos(MqttQos.EXACTLY_ONCE).payload(octets("x")).send();
    assertThat(((Mqtt5PublishResult.Mqtt5Qos2Result) result).getPubRec().getReasonCode())
        .isEqualTo(Mqtt5PubRecReasonCode.NO_MATCHING_SUBSCRIBERS);
  }

  @Test
  void options_of_subscriptions_are_kept() throws Exception {
    Mqtt5BlockingClient client = client(name);
    client.connect();
    Mqtt5BlockingClient other = client(name + "-other");
    other.connect();
    try (Mqtt5Publishes publishes = client.publishes(MqttGlobalPublishFilter.ALL)) {
      client
          .subscribeWith()
          .topicFilter(name)
          .qos(MqttQos.AT_LEAST_ONCE)
          .noLocal(true)
          .retainAsPublished(true)
          .send();
      client.publishWith().topic(name).payload(octets("own")).send();
      other
          .publishWith()
          .topic(name)
          .qos(MqttQos.EXACTLY_ONCE)
          .retain(true)
          .payload(octets("of another"))
          .send();
      Mqtt5Publish received = next(publishes);
      assertThat(text(received)).isEqualTo("of another");
      assertThat(received.isRetain()).isTrue();
      assertThat(received.getQos()).isEqualTo(MqttQos.AT_LEAST_ONCE);
    }
  }

  @Test
  void members_of_a_group_share_messages() throws Exception {
    Mqtt5BlockingClient one = client(name + "-one");
    Mqtt5BlockingClient two = client(name + "-two");
    one.connectWith().cleanStart(false).sessionExpiryInterval(100).send();
    two.connect();
    for (Mqtt5BlockingClient member : List.of(one, two)) {
      member
          .subscribeWith()
          .topicFilter("$share/group/" + name + "/+")
          .qos(MqttQos.AT_LEAST_ONCE)
          .send();
    }
    one.disconnect();
    try (Mqtt5Publishes ofOne = one.publishes(MqttGlobalPublishFilter.ALL);
        Mqtt5Publishes ofTwo = two.publishes(MqttGlobalPublishFilter.ALL)) {
      one.connectWith().cleanStart(false).sessionExpiryInterval(100).send(); // still a member
      Set<String> byOne = new HashSet<>();
      Set<String> byTwo = new HashSet<>();
      int published = 0;
      while (byOne.size() + byTwo.size() < published || byOne.size() < 5 || byTwo.size() < 5) {
        if (byOne.size() < 5 || byTwo.size() < 5) {
          two.publishWith()
              .topic(name + "/" + published)
              .qos(MqttQos.AT_LEAST_ONCE)
              .payload(octets("m" + published++))
              .send();
        }
        ofOne.receiveNow().ifPresent(message -> assertThat(byOne.add(text(message))).isTrue());
        ofTwo.receiveNow().ifPresent(message -> assertThat(byTwo.add(text(message))).isTrue());
      }
      assertThat(byOne).doesNotContainAnyElementsOf(byTwo);
      assertThat(byOne.size() + byTwo.size()).isEqualTo(published);
    }
  }

  @Test
  void a_session_is_resumed_until_it_expires() throws Exception {
    Mqtt5BlockingClient client = client(name);
    client.connectWith().cleanStart(true).sessionExpiryInterval(100).send();
    client.subscribeWith().topicFilter(name).qos(MqttQos.EXACTLY_ONCE).send();
    client.disconnect();
    Mqtt5BlockingClient other = client(name + "-other");
    other.connect();
    for (int i = 0; i < 10; i++) {
      other.publishWith().topic(name).qos(MqttQos.EXACTLY_ONCE).payload(octets("m" + i)).send();
    }
    try (Mqtt5Publishes publishes = client.publishes(MqttGlobalPublishFilter.ALL)) {
      assertThat(
              client
                  .connectWith()
                  .cleanStart(false)
                  .sessionExpiryInterval(100)
                  .send()
                  .isSessionPresent())
          .isTrue();
      for (int i = 0; i < 10; i++) {
        assertThat(text(next(publishes))).isEqualTo("m" + i);
      }
    }
    client.disconnectWith().sessionExpiryInterval(1).send();
    String queue = "mqtt-subscription-" + name + "qos1";
    while (broker.queues().catalog().queue("/", queue) != null) { // until the timeout of the test
      Thread.sleep(20);
    }
  }

  @Test
  void a_delayed_will_is_dropped_if_the_client_is_back_in_time() throws Exception {
    Mqtt5BlockingClient observer = client(name + "-observer");
    observer.connect();
    try (Mqtt5Publishes publishes = observer.publishes(MqttGlobalPublishFilter.ALL)) {
      observer.subscribeWith().topicFilter(name + "/#").qos(MqttQos.AT_LEAST_ONCE).send();
      try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
        // session expiry 100 s, will "gone" to NAME/will with a delay of 60 s
        client.send(connectWithWill(name));
        assertThat(client.next()).startsWith("CONNACK 0000");
      }
      try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
        assertThat(client.connect(name, false, 0)).startsWith("CONNACK 0100");
        client.publish(2, name + "/back", 1, "back");
        client.next();
      }
      assertThat(next(publishes).getTopic()).hasToString(name + "/back");
      assertThat(broker.queues().catalog().queue("/", "mqtt-will-" + name)).isNull();
    }
  }

  @Test
  void a_will_is_published_as_any_message() throws Exception {
    Mqtt5BlockingClient observer = client(name + "-observer");
    observer.connect();
    Mqtt5BlockingClient client = client(name);
    client
        .connectWith()
        .willPublish()
        .topic(name)
        .qos(MqttQos.EXACTLY_ONCE)
        .payload(octets("gone"))
        .messageExpiryInterval(100)
        .payloadFormatIndicator(Mqtt5PayloadFormatIndicator.UTF_8)
        .userProperties()
        .add("k", "v")
        .add("k", "w")
        .applyUserProperties()
        .applyWillPublish()
        .send();
    try (Mqtt5Publishes publishes = observer.publishes(MqttGlobalPublishFilter.ALL)) {
      observer.subscribeWith().topicFilter(name).qos(MqttQos.EXACTLY_ONCE).send();
      client
          .disconnectWith()
          .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
          .send();
      Mqtt5Publish received = next(publishes);
      assertThat(text(received)).isEqualTo("gone");
      assertThat(received.getQos()).isEqualTo(MqttQos.EXACTLY_ONCE);
      assertThat(received.getMessageExpiryInterval().orElseThrow()).isBetween(90L, 100L);
      assertThat(received.getPayloadFormatIndicator()).isPresent();
      assertThat(received.getUserProperties().asList()).hasSize(2);
    }
  }

  @Test
  void a_will_needs_the_right_to_publish_when_the_connection_ends() throws Exception {
    String user = "u" + System.nanoTime();
    broker.putUser(user, Set.of(), Map.of("/", Permissions.ALL));
    String queue = "mqtt-will-" + name;
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.send(connectWithWill(name, user));
      assertThat(client.next()).startsWith("CONNACK 0000");
      assertThat(broker.queues().catalog().queue("/", queue)).isNotNull();
      NamePattern none = NamePattern.of("^$");
      broker.putUser(user, Set.of(), Map.of("/", new Permissions(none, none, none, Map.of())));
    }
    while (broker.queues().catalog().queue("/", queue) != null) { // until the timeout of the test
      Thread.sleep(5);
    }
  }

  @Test
  void no_policy_reaches_wills_retained_messages_and_packet_ids() throws Exception {
    Catalog catalog = broker.queues().catalog();
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.send(connectWithWill(name));
      assertThat(client.next()).startsWith("CONNACK 0000");
      client.publish(5, name, 1, ""); // QoS 2, retained; empty, so no other test receives it
      assertThat(client.next()).startsWith("PUBREC");

      assertThat(catalog.queues())
          .extracting(QueueDefinition::name)
          .contains("mqtt.retained", "mqtt-will-" + name, "mqtt-packets-" + name);
      assertThat(
              catalog.queuesOf(new PolicyDefinition("/", "all", false, ".*", "all", 0, Map.of())))
          .extracting(QueueDefinition::name)
          .contains("mqtt-subscription-" + name + "qos1")
          .doesNotContain("mqtt.retained", "mqtt-will-" + name, "mqtt-packets-" + name);
    }
  }

  private static String connectWithWill(String id) {
    return connectWithWill(id, "guest");
  }

  private static String connectWithWill(String id, String user) {
    String topic = id + "/will";
    return "10 %02x 0004 4d515454 05 c4 0000 05 11 00000064 %04x %s 05 18 0000003c %04x %s 0004 %s"
            .formatted(
                10 + 6 + 2 + id.length() + 6 + 2 + topic.length() + 6 + 4 + 2 * user.length(),
                id.length(),
                hex(id),
                topic.length(),
                hex(topic),
                hex("gone"))
        + "%04x %s".formatted(user.length(), hex(user)).repeat(2);
  }

  private static String hex(String text) {
    return HexFormat.of().formatHex(octets(text));
  }
}
