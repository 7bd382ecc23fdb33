package io.quorate.mqtt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.MessageProperties;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.message.v1.PeekedMessage;
import io.quorate.raftqueue.api.catalog.BindingDefinition;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.TransitQueue;
import io.quorate.raftqueue.api.message.DeleteCondition;
import io.quorate.raftqueue.api.message.PeekOptions;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.rights.Permissions.TopicPermissions;
import io.quorate.raftqueue.pattern.NamePattern;
import io.quorate.raftqueue.settings.SettingValues;
import io.quorate.testing.Polling;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What clients of MQTT see on the wire, packet by packet. */
@Tag("mqtt")
@ExtendWith(SharedBroker.class)
@Timeout(120)
class MqttProtocolTest {

  private final TestBroker broker;
  private final String name = "mqtt" + System.nanoTime();

  MqttProtocolTest(TestBroker broker) {
    this.broker = broker;
  }

  private RawMqttClient client(boolean isVersion5) throws IOException {
    return new RawMqttClient(broker.port(), isVersion5);
  }

  /** The payload and the flags of a message behind its packet id. */
  private static String[] parts(String packet) {
    assertThat(packet).startsWith("PUBLISH ");
    return packet.split(" ");
  }

  @Test
  void a_wrong_password_is_refused() throws Exception {
    try (RawMqttClient client = client(false)) {
      client.send("1018 0004 4d515454 04 c2 0000 0001 78 0005 6775657374 0002 6e6f");
      assertThat(client.next()).isEqualTo("CONNACK 0004");
      assertThat(client.next()).isNull();
    }
    try (RawMqttClient client = client(true)) {
      client.send("1019 0004 4d515454 05 c2 0000 00 0001 78 0005 6775657374 0002 6e6f");
      assertThat(client.next()).startsWith("CONNACK 0086");
    }
  }

  @Test
  void an_unknown_version_is_refused() throws Exception {
    try (RawMqttClient client = client(false)) {
      client.send("100d 0004 4d515454 06 02 0000 0001 78");
      assertThat(client.next()).isEqualTo("CONNACK 0001");
      assertThat(client.next()).isNull();
    }
  }

  @Test
  void enhanced_authentication_is_refused() throws Exception {
    try (RawMqttClient client = client(true)) {
      client.send("1012 0004 4d515454 05 02 0000 04 15 0001 78 0001 78");
      assertThat(client.next()).startsWith("CONNACK 008c");
    }
  }

  @Test
  void a_silent_client_is_disconnected() throws Exception {
    try (RawMqttClient client = client(false)) {
      long start = System.nanoTime(); // the keep-alive counts from the client's last packet
      assertThat(client.connect(name, true, 1)).isEqualTo("CONNACK 0000");
      assertThat(client.next()).isNull();
      assertThat(System.nanoTime() - start).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(1_490));
    }
  }

  @Test
  void a_malformed_packet_ends_the_connection() throws Exception {
    try (RawMqttClient client = client(true)) {
      client.connect(name, true, 0);
      client.send("3600");
      assertThat(client.next()).startsWith("DISCONNECT 81");
      assertThat(client.next()).isNull();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void an_unacknowledged_message_comes_again_with_its_id(boolean isVersion5) throws Exception {
    String first;
    try (RawMqttClient client = client(isVersion5)) {
      assertThat(client.connect(name, false, 0)).startsWith("CONNACK 0000");
      client.subscribe(name + "/#", 1);
      assertThat(client.next()).startsWith("SUBACK 0001").endsWith("01");
      client.publish(2, name + "/a", 7, "one");
      first = client.next();
      if (first != null && first.startsWith("PUBACK")) {
        first = client.next();
      }
    }
    assertThat(parts(first)).contains("2", "one");
    try (RawMqttClient client = client(isVersion5)) {
      assertThat(client.connect(name, false, 0)).startsWith("CONNACK 0100");
      String[] again = parts(client.next());
      assertThat(again[1]).as("flags: duplicate, QoS 1").isEqualTo("10");
      assertThat(again[3]).as("packet id").isEqualTo(parts(first)[3]);
      client.send("4002%04x".formatted(Integer.parseInt(again[3])));
      assertThat(client.isQuiet()).isTrue();
    }
    try (RawMqttClient client = client(isVersion5)) {
      client.connect(name, false, 0);
      assertThat(client.isQuiet()).isTrue();
      assertThat(client.isQuiet()).isTrue();
    }
  }

  @Test
  void a_second_connection_takes_the_session() throws Exception {
    try (RawMqttClient first = client(true);
        RawMqttClient second = client(true)) {
      first.connect(name, false, 0);
      first.subscribe(name, 0);
      first.next();
      assertThat(second.connect(name, false, 0)).startsWith("CONNACK 0100");
      assertThat(first.next()).startsWith("DISCONNECT 8e");
      second.publish(0, name, 0, "hello");
      assertThat(second.next()).isEqualTo("PUBLISH 0 " + name + " 0 hello");
    }
  }

  /** The client has not got PUBREC, and sends the message again on its next connection. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_message_with_qos_2_is_published_once(boolean isVersion5) throws Exception {
    try (RawMqttClient subscriber = client(false)) {
      subscriber.connect(name + "-subscriber", true, 0);
      subscriber.subscribe(name, 0);
      subscriber.next();
      try (RawMqttClient client = client(isVersion5)) {
        client.connect(name, false, 0);
        client.publish(4, name, 7, "one");
        assertThat(client.next()).isEqualTo("PUBREC 0007");
        client.publish(12, name, 7, "one");
        assertThat(client.next()).isEqualTo("PUBREC 0007");
      }
      try (RawMqttClient client = client(isVersion5)) {
        assertThat(client.connect(name, false, 0)).startsWith("CONNACK 0100");
        client.publish(12, name, 7, "one");
        assertThat(client.next()).isEqualTo("PUBREC 0007");
        for (int i = 0; i < 2; i++) { // the client may not have got the first answer
          client.send("6202 0007");
          assertThat(client.next()).isEqualTo("PUBCOMP 0007");
        }
        client.publish(4, name, 7, "two"); // the id is free
        assertThat(client.next()).isEqualTo("PUBREC 0007");
      }
      assertThat(subscriber.next()).isEqualTo("PUBLISH 0 " + name + " 0 one");
      assertThat(subscriber.next()).isEqualTo("PUBLISH 0 " + name + " 0 two");
      assertThat(subscriber.isQuiet()).isTrue();
    }
  }

  /** The client was started again, and counts its packet ids from the beginning. */
  @Test
  void a_packet_id_with_another_message_is_not_a_repetition() throws Exception {
    try (RawMqttClient subscriber = client(false)) {
      subscriber.connect(name + "-subscriber", true, 0);
      subscriber.subscribe(name, 0);
      subscriber.next();
      for (String message : List.of("one", "two")) {
        try (RawMqttClient client = client(false)) {
          client.connect(name, false, 0);
          client.publish(4, name, 1, message);
          assertThat(client.next()).isEqualTo("PUBREC 0001");
        }
        assertThat(subscriber.next()).isEqualTo("PUBLISH 0 " + name + " 0 " + message);
      }
    }
  }

  @Test
  void a_client_with_too_many_incomplete_messages_is_disconnected() throws Exception {
    try (RawMqttClient client = client(true)) {
      client.connect(name, true, 0);
      for (int id = 1; id <= 1_000; id++) {
        client.publish(4, name, id, "");
        assertThat(client.next()).startsWith("PUBREC");
      }
      client.send("6202 0001");
      assertThat(client.next()).isEqualTo("PUBCOMP 0001");
      client.publish(4, name, 1, "");
      assertThat(client.next()).startsWith("PUBREC");
      client.publish(2, name, 1_001, "");
      assertThat(client.next()).startsWith("DISCONNECT 93");
    }
  }

  /** The client has sent PUBREC, and not got PUBREL. */
  @Test
  void a_message_with_qos_2_is_delivered_once() throws Exception {
    String packetId;
    try (RawMqttClient client = client(false)) {
      client.connect(name, false, 0);
      client.subscribe(name, 2);
      assertThat(client.next()).isEqualTo("SUBACK 000102");
      try (RawMqttClient publisher = client(false)) {
        publisher.connect(name + "-publisher", true, 0);
        publisher.publish(4, name, 1, "one");
        assertThat(publisher.next()).isEqualTo("PUBREC 0001");
      }
      String[] delivered = parts(client.next());
      assertThat(delivered[1]).isEqualTo("4");
      packetId = "%04x".formatted(Integer.parseInt(delivered[3]));
      client.send("5002" + packetId);
      assertThat(client.next()).isEqualTo("PUBREL " + packetId);
    }
    try (RawMqttClient client = client(false)) {
      client.connect(name, false, 0);
      assertThat(client.next()).isEqualTo("PUBREL " + packetId);
      client.send("7002" + packetId);
      assertThat(client.isQuiet()).isTrue();
    }
  }

  @Test
  void rights_are_those_of_the_topic_exchange() throws Exception {
    String user = "reader" + System.nanoTime();
    broker.putUser(
        user,
        Set.of(),
        Map.of(
            "/",
            new Permissions(
                NamePattern.of(""),
                NamePattern.of("^none$"),
                NamePattern.of("^amq\\.topic$"),
                Map.of())));
    try (RawMqttClient client = client(true)) {
      assertThat(client.connect(name, true, 0, user)).startsWith("CONNACK 0000");
      client.subscribe(name, 0);
      assertThat(client.next()).isEqualTo("SUBACK 00010000");
      client.publish(2, name, 1, "x");
      assertThat(client.next()).isEqualTo("PUBACK 000187");
      client.publish(0, name, 0, "x");
      assertThat(client.next()).startsWith("DISCONNECT 87");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a/#/b", "$share/group", "$share//a", "$share/gr+up/a", "$share/g/a+"})
  void invalid_filters_are_refused(String filter) throws Exception {
    try (RawMqttClient client = client(true)) {
      client.connect(name, true, 0);
      client.subscribe(filter, 0);
      assertThat(client.next()).isEqualTo("SUBACK 0001008f");
    }
  }

  @Test
  void subscriptions_beyond_the_limit_are_refused() throws Exception {
    try (TestBroker small =
            new TestBroker(config -> config.with(MqttSettings.MAX_SUBSCRIPTIONS, 2));
        RawMqttClient client = new RawMqttClient(small.port(), true)) {
      client.connect(name, true, 0);
      for (String filter : List.of("a", "$share/group/b", "a")) {
        client.subscribe(filter, 0);
        assertThat(client.next()).isEqualTo("SUBACK 00010000");
      }
      client.subscribe("c", 0);
      assertThat(client.next()).isEqualTo("SUBACK 00010097");
    }
  }

  @Test
  void the_queue_of_retained_messages_keeps_a_million_topics() throws Exception {
    try (RawMqttClient client = client(false)) {
      client.connect(name, true, 0);
      client.publish(3, name, 1, ""); // QoS 1, retained; empty, so no other test receives it
      assertThat(client.next()).isEqualTo("PUBACK 0001");
    }

    QueueDefinition retained = broker.queues().catalog().queue("/", "mqtt.retained");
    assertThat(retained.arguments())
        .containsEntry("x-last-value", true)
        .containsEntry("x-max-length", 1_000_000)
        .doesNotContainKey("x-overflow");
  }

  @Test
  void a_retained_message_restores_the_exchange_and_the_bindings_that_it_needs() throws Exception {
    String own = "mqtt.retained";
    try (TestBroker alone = new TestBroker(config -> config);
        RawMqttClient publisher = new RawMqttClient(alone.port(), false);
        RawMqttClient subscriber = new RawMqttClient(alone.port(), false)) {
      publisher.connect(name, true, 0);
      publisher.publish(3, "t", 1, "first"); // QoS 1, retained
      assertThat(publisher.next()).isEqualTo("PUBACK 0001");
      subscriber.connect(name + "-subscriber", true, 0);
      subscriber.subscribe("live", 0);
      assertThat(subscriber.next()).startsWith("SUBACK");

      for (CatalogChange damage :
          List.of(
              new BindingDefinition("/", own, false, "amq.topic", "", Map.of()).toUnbind(),
              new BindingDefinition("/", own, true, own, "", Map.of()).toUnbind(),
              new CatalogChange.DeleteExchange("/", own, false))) {
        alone.queues().changeCatalog(damage).join();
        publisher.publish(3, "live", 1, "again");

        assertThat(publisher.next()).isEqualTo("PUBACK 0001");
        assertThat(alone.queues().catalog().route("/", own, "live", Map::of))
            .as("the queues of retained messages and of the subscriber after %s", damage)
            .hasSize(2);
        assertThat(subscriber.next()).startsWith("PUBLISH").contains("again");
      }
    }
  }

  @Test
  void a_retained_will_restores_the_exchange_and_the_bindings_that_it_needs() throws Exception {
    String own = "mqtt.retained";
    try (TestBroker alone = new TestBroker(config -> config);
        RawMqttClient subscriber = new RawMqttClient(alone.port(), false)) {
      subscriber.connect("subscriber", true, 0);
      subscriber.subscribe("wills/+", 0);
      assertThat(subscriber.next()).startsWith("SUBACK");
      int clients = 0;
      // The queue's leader publishes a will without a delay. A will with a delay is published by
      // the node to which its client returns with a new session.
      for (int delaySeconds : new int[] {0, 100}) {
        for (CatalogChange damage :
            List.of(
                new BindingDefinition("/", own, false, "amq.topic", "", Map.of()).toUnbind(),
                new BindingDefinition("/", own, true, own, "", Map.of()).toUnbind(),
                new CatalogChange.DeleteExchange("/", own, false))) {
          String id = "client" + ++clients;
          try (RawMqttClient client = new RawMqttClient(alone.port(), true)) {
            assertThat(client.connectWithWill(id, "guest", "wills/" + id, true, delaySeconds))
                .startsWith("CONNACK 0000");
            alone.queues().changeCatalog(damage).join();
          }
          if (delaySeconds > 0) {
            try (RawMqttClient returned = new RawMqttClient(alone.port(), true)) {
              assertThat(returned.connect(id, true, 0)).startsWith("CONNACK 0000");
            }
          }

          assertThat(subscriber.next())
              .as("after %s", damage)
              .isEqualTo("PUBLISH 0 wills/%s 0 gone", id);
          QueueDefinition retained = alone.queues().catalog().queue("/", own);
          assertThat(alone.queues().catalog().route("/", own, "wills." + id, Map::of))
              .contains(retained.ref());
        }
      }
    }
  }

  @Test
  void a_shared_subscription_gets_messages_of_its_own_client() throws Exception {
    try (RawMqttClient client = client(true)) {
      client.connect(name, true, 0);
      client.subscribe("$share/group/" + name, 4); // no local
      assertThat(client.next()).startsWith("DISCONNECT 82");
    }
  }

  @Test
  void a_shared_subscription_does_not_match_topics_of_servers() throws Exception {
    try (RawMqttClient client = client(true)) {
      client.connect(name, true, 0);
      client.subscribe("$share/group/+/" + name, 0);
      client.next();
      client.publish(0, "$SYS/" + name, 0, "hidden");
      client.publish(0, "a/" + name, 0, "seen");
      assertThat(client.next()).isEqualTo("PUBLISH 0 a/" + name + " 0 seen");
    }
  }

  /** As clients do after each connect. */
  @Test
  void a_repeated_shared_subscription_keeps_what_the_client_has() throws Exception {
    try (RawMqttClient client = client(false)) {
      client.connect(name, true, 0);
      client.subscribe("$share/group/" + name, 1);
      client.next();
      client.publish(2, name, 1, "one");
      String first = client.next();
      String second = client.next();
      String[] delivered = parts(first != null && first.startsWith("PUBACK") ? second : first);
      client.subscribe("$share/group/" + name, 1);
      assertThat(client.next()).isEqualTo("SUBACK 000101");
      client.send("4002%04x".formatted(Integer.parseInt(delivered[3])));
      client.publish(0, name, 0, "two");
      assertThat(parts(client.next())).contains("two");
    }
  }

  @Test
  void a_deleted_shared_subscription_disconnects_its_members() throws Exception {
    try (RawMqttClient client = client(true)) {
      client.connect(name, true, 0);
      client.subscribe("$share/group/" + name, 1);
      client.next();
      QueueDefinition queue = broker.queues().catalog().queue("/", "mqtt-share-group/" + name);
      assertThat(queue).isNotNull();
      broker.queues().delete(queue.ref(), DeleteCondition.NONE).get(30, TimeUnit.SECONDS);
      assertThat(client.next()).startsWith("DISCONNECT 98");
    }
  }

  @Test
  void a_client_can_have_all_packet_ids_of_shared_subscriptions() throws Exception {
    int ids = 0x7fff;
    try (TestBroker large = new TestBroker(config -> config.with(MqttSettings.PREFETCH, ids));
        RawMqttClient client = new RawMqttClient(large.port(), false);
        Connection connection = large.connect()) {
      client.connect(name, true, 0);
      for (String group : List.of("one", "two")) {
        client.subscribe("$share/" + group + "/" + name, 1);
        client.next();
      }
      Channel channel = connection.createChannel();
      for (int i = 0; i <= ids / 2 + 100; i++) {
        channel.basicPublish(
            "amq.topic", name, MessageProperties.MINIMAL_PERSISTENT_BASIC, new byte[0]);
      }
      for (int i = 0; i < ids; i++) {
        assertThat(client.next()).startsWith("PUBLISH 2 ");
      }
      assertThat(client.isQuiet()).isTrue();
    }
  }

  @Test
  void a_large_message_is_refused() throws Exception {
    try (RawMqttClient client = client(true)) {
      client.connect(name, true, 0);
      client.publish(2, name, 1, "x".repeat(broker.maxMessageBytes()));
      assertThat(client.next()).isEqualTo("PUBACK 000110");
      client.publish(2, name, 2, "x".repeat(broker.maxMessageBytes() + 1));
      assertThat(client.next()).startsWith("DISCONNECT 95");
    }
  }

  @Test
  void a_full_queue_refuses_messages() throws Exception {
    try (Connection connection = broker.connect();
        RawMqttClient client = client(true);
        RawMqttClient earlier = client(false)) {
      Channel channel = connection.createChannel();
      Map<String, Object> full = Map.of("x-max-length", 1, "x-overflow", "reject-publish");
      String queue = channel.queueDeclare("", false, true, true, full).getQueue();
      channel.queueBind(queue, "amq.topic", name);
      client.connect(name, true, 0);
      client.publish(2, name, 1, "one");
      assertThat(client.next()).isEqualTo("PUBACK 0001");
      client.publish(2, name, 2, "two");
      assertThat(client.next()).isEqualTo("PUBACK 000297");
      client.publish(0, name, 0, "three");
      assertThat(client.isQuiet()).as("QoS 0 needs no answer").isTrue();
      earlier.connect(name + "-earlier", true, 0);
      earlier.publish(2, name, 1, "four");
      assertThat(earlier.next()).as("MQTT 3.1.1 has no answer").isNull();
    }
  }

  @Test
  void a_client_gets_no_more_messages_than_it_can_acknowledge() throws Exception {
    try (RawMqttClient client = client(false)) {
      client.connect(name, true, 0);
      client.subscribe(name, 1);
      client.next();
      int prefetch = SettingValues.DEFAULTS.get(MqttSettings.PREFETCH);
      try (Connection connection = broker.connect()) {
        Channel channel = connection.createChannel();
        for (int i = 0; i <= prefetch; i++) {
          channel.basicPublish(
              "amq.topic", name, MessageProperties.MINIMAL_PERSISTENT_BASIC, new byte[0]);
        }
      }
      String[] first = parts(client.next());
      for (int i = 1; i < prefetch; i++) {
        client.next();
      }
      assertThat(client.isQuiet()).isTrue();
      client.send("4002%04x".formatted(Integer.parseInt(first[3])));
      assertThat(client.next()).startsWith("PUBLISH 2 ");
    }
  }

  @Test
  void a_session_that_ends_with_its_connection_leaves_nothing() throws Exception {
    try (RawMqttClient client = client(false)) {
      client.connect(name, true, 0);
      client.subscribe(name, 1);
      client.next();
      assertThat(queueExists()).isTrue();
      client.send("e000");
      assertThat(client.next()).isNull();
    }
    while (queueExists()) { // until the timeout of the test
      Thread.sleep(5);
    }
  }

  private boolean queueExists() {
    return broker.queues().catalog().queue("/", "mqtt-subscription-" + name + "qos1") != null;
  }

  private RawMqttClient joinGroup(boolean isClean) throws Exception {
    RawMqttClient client = client(true);
    client.connect(name, isClean, 0);
    client.subscribe("$share/group/" + name, 1);
    assertThat(client.next()).startsWith("SUBACK");
    return client;
  }

  private @Nullable QueueDefinition groupQueue() {
    return broker.queues().catalog().queue("/", "mqtt-share-group/" + name);
  }

  private void awaitNoMemberConnected() throws Exception {
    while (broker.queues().stats(groupQueue().ref()).get().consumers() > 0) {
      Thread.sleep(5);
    }
  }

  @Test
  @Timeout(50) // less than the queue takes to expire
  void a_shared_subscription_ends_with_the_session_of_its_last_member() throws Exception {
    joinGroup(true).close();
    while (groupQueue() != null) {
      Thread.sleep(5);
    }
    joinGroup(false).close();
    awaitNoMemberConnected();
    try (RawMqttClient client = client(true)) {
      client.connect(name, true, 0);
      assertThat(groupQueue()).as("after a clean start").isNull();
    }
  }

  @Test
  @Timeout(50)
  void a_late_deletion_spares_a_shared_subscription_that_a_persistent_session_has_joined()
      throws Exception {
    joinGroup(false).close();
    awaitNoMemberConnected();
    DeleteCondition late = new DeleteCondition(true, false, false, Map.of("x-mqtt-joined", "none"));
    assertThatThrownBy(() -> broker.queues().delete(groupQueue().ref(), late).get())
        .hasMessageContaining("has other arguments");
  }

  @Test
  @Timeout(50)
  void a_shared_subscription_waits_for_a_member_that_its_node_has_sent_away() throws Exception {
    try (RawMqttClient member = joinGroup(true)) {
      broker.server.turnAway("unfit");
      broker.server.turnAway(null);
      assertThat(member.next()).startsWith("DISCONNECT 98");
    }
    awaitNoMemberConnected();
    try (RawMqttClient publisher = client(true)) {
      publisher.connect(name + "-publisher", true, 0);
      publisher.publish(2, name, 1, "waits");
      assertThat(publisher.next()).startsWith("PUBACK");
    }
    assertThat(broker.queues().stats(groupQueue().ref()).get().ready()).isEqualTo(1);
  }

  @Test
  void a_shared_subscription_is_not_resumed_without_its_right() throws Exception {
    String user = "member" + System.nanoTime();
    broker.putUser(user, Set.of(), Map.of("/", Permissions.ALL));
    try (RawMqttClient client = client(true)) {
      client.connect(name, false, 0, user);
      client.subscribe("$share/group/" + name, 0);
      assertThat(client.next()).isEqualTo("SUBACK 00010000");
    }
    broker.putUser(
        user,
        Set.of(),
        Map.of("/", new Permissions(NamePattern.ALL, NamePattern.ALL, NamePattern.NONE, Map.of())));
    try (RawMqttClient client = client(true)) {
      assertThat(client.connect(name, false, 0, user)).startsWith("CONNACK 0087");
    }
  }

  @Test
  void the_default_exchange_leads_neither_to_retained_messages_nor_to_wills() throws Exception {
    try (TestBroker alone = new TestBroker(config -> config);
        RawMqttClient device = new RawMqttClient(alone.port(), true);
        Connection amqp = alone.connect()) {
      assertThat(device.connectWithWill("device", "guest", "state", true, 100))
          .startsWith("CONNACK 0000");
      Channel channel = amqp.createChannel();
      channel.confirmSelect();
      List<String> returned = new CopyOnWriteArrayList<>();
      channel.addReturnListener(message -> returned.add(message.getRoutingKey()));
      BasicProperties toRetained =
          new BasicProperties.Builder().headers(Map.of("BCC", List.of("mqtt.retained"))).build();

      channel.basicPublish("", "house.door", true, toRetained, new byte[1]);
      channel.basicPublish("", "mqtt-will-device", true, null, new byte[1]);
      channel.waitForConfirmsOrDie();

      assertThat(returned).containsExactly("house.door", "mqtt-will-device");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"#0", "#0#"})
  void a_client_leaves_the_will_of_a_similar_client_id_alone(String suffix) throws Exception {
    String shorter = name + suffix.substring(0, suffix.lastIndexOf('#'));
    try (RawMqttClient device = client(true);
        RawMqttClient other = client(true)) {
      int delaySeconds = shorter.equals(name) ? 0 : 100;
      assertThat(device.connectWithWill(shorter, "guest", name, false, delaySeconds))
          .startsWith("CONNACK 0000");
      List<String> wills = willQueues();
      assertThat(wills).hasSize(1);

      assertThat(other.connect(name + suffix, true, 0)).startsWith("CONNACK 0000");

      assertThat(willQueues()).isEqualTo(wills);
    }
  }

  private List<String> willQueues() {
    return broker.queues().catalog().queues("/").stream()
        .map(QueueDefinition::name)
        .filter(queue -> queue.startsWith("mqtt-will-" + name))
        .toList();
  }

  /** The other nodes publish the will of a failed node, and do not know its user. */
  @Test
  void a_will_is_discarded_as_soon_as_its_user_loses_the_right() throws Exception {
    broker.putUser(name, Set.of(), Map.of("/", Permissions.ALL));
    try (RawMqttClient device = client(true)) {
      assertThat(device.connectWithWill(name, name, name, false, 0)).startsWith("CONNACK 0000");
      assertThat(willQueues()).hasSize(1);

      grantOnlyReading(NamePattern.ALL);

      Polling.await(() -> willQueues().isEmpty());
      device.subscribe(name, 0);
      assertThat(device.next()).as("the connection stays").isEqualTo("SUBACK 00010000");
    }
  }

  @Test
  void a_delayed_will_is_discarded_if_its_user_loses_the_right_after_the_disconnect()
      throws Exception {
    String longLevel = "x".repeat(300);
    Map<String, String> topics =
        Map.of(
            "a", "own/" + name + "a",
            "b", "own/" + name + "a",
            "c", longLevel + "/allowed",
            "d", longLevel + "/refused");
    broker.putUser(name, Set.of(), Map.of("/", Permissions.ALL));
    for (Map.Entry<String, String> topic : topics.entrySet()) {
      try (RawMqttClient device = client(true)) {
        assertThat(
                device.connectWithWill(name + topic.getKey(), name, topic.getValue(), false, 100))
            .startsWith("CONNACK 0000");
      }
    }
    Polling.await(() -> willQueues().stream().allMatch(this::hasDelayedMessage));

    NamePattern all = NamePattern.ALL;
    TopicPermissions fewer = new TopicPermissions("^own\\.{client_id}$|allowed$", "");
    broker.putUser(
        name, Set.of(), Map.of("/", new Permissions(all, all, all, Map.of("amq.topic", fewer))));

    Polling.await(() -> willQueues().size() <= 2);
    assertThat(willQueues())
        .containsExactlyInAnyOrder("mqtt-will-" + name + "a", "mqtt-will-" + name + "c");

    broker.putUser(name, Set.of(), Map.of());

    Polling.await(() -> willQueues().isEmpty());
  }

  private boolean hasDelayedMessage(String queue) {
    QueueRef ref = broker.queues().catalog().queue("/", queue).ref();
    PeekOptions first = new PeekOptions(PeekOptions.FRONT, false, 1, 0);
    return broker.queues().peek(ref, first).join().messages().stream()
        .anyMatch(message -> message.getState() == PeekedMessage.State.DELAYED);
  }

  private void grantOnlyReading(NamePattern read) throws Exception {
    broker.putUser(
        name,
        Set.of(),
        Map.of("/", new Permissions(NamePattern.NONE, NamePattern.NONE, read, Map.of())));
  }

  @Test
  void the_session_of_another_user_is_read_only_as_long_as_the_right_lasts() throws Exception {
    try (RawMqttClient owner = client(false)) {
      assertThat(owner.connect(name, false, 0)).isEqualTo("CONNACK 0000");
    }
    grantOnlyReading(NamePattern.ALL);
    try (RawMqttClient other = client(true)) { // asks for another expiry, which is stored
      assertThat(other.connect(name, false, 0, name)).startsWith("CONNACK 0100");

      grantOnlyReading(NamePattern.NONE);

      assertThat(other.next()).startsWith("DISCONNECT 87");
    }
    try (RawMqttClient other = client(true)) {
      assertThat(other.connect(name, false, 0, name)).startsWith("CONNACK 0087");
    }
  }

  @Test
  void neither_a_session_nor_a_group_reads_a_transit_queue() throws Exception {
    Map<String, Object> arguments = new HashMap<>(TransitQueue.arguments(name));
    arguments.put("x-mqtt-user", name);
    try (TestBroker alone = new TestBroker(config -> config);
        Connection amqp = alone.connect();
        RawMqttClient resuming = new RawMqttClient(alone.port(), true);
        RawMqttClient member = new RawMqttClient(alone.port(), true)) {
      Channel channel = amqp.createChannel();
      channel.queueDeclare(name, true, false, false, null);
      channel.queueDeclare("mqtt-subscription-aqos1", true, false, false, arguments);
      channel.queueDeclare("mqtt-share-group/t", true, false, false, arguments);
      NamePattern topics = NamePattern.of("^amq\\.topic$");
      alone.putUser(name, Set.of(), Map.of("/", new Permissions(topics, topics, topics, Map.of())));

      String resumed = resuming.connect("a", false, 0, name);
      assertThat(member.connect("b", true, 0, name)).startsWith("CONNACK 0000");
      member.subscribe("$share/group/t", 0);

      assertThat(resumed).startsWith("CONNACK 0087");
      assertThat(member.next()).startsWith("DISCONNECT 87");
    }
  }
}
