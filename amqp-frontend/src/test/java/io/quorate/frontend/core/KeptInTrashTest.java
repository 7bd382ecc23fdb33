package io.quorate.frontend.core;

import static io.quorate.testing.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.GetResponse;
import io.quorate.frontend.server.TestBroker;
import io.quorate.mqtt.RawMqttClient;
import io.quorate.raftqueue.api.RetainedExchange;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.api.trash.TrashEntry;
import io.quorate.raftqueue.api.trash.TrashEntry.Cause;
import io.quorate.raftqueue.pattern.NamePattern;
import io.quorate.stomp.RawStompClient;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.qpid.protonj2.client.Client;
import org.apache.qpid.protonj2.client.ConnectionOptions;
import org.apache.qpid.protonj2.client.Receiver;
import org.apache.qpid.protonj2.client.ReceiverOptions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A confirmed message that a protocol cannot deliver, or an exchange cannot route later, is kept.
 */
@Tag("frontend")
@Timeout(60)
class KeptInTrashTest {

  private static final String BROKEN = "{\"card\":\"4111\",}";

  /** More than any consumer of these tests has credit for. */
  private static final int MANY = 300;

  private static TestBroker broker;

  private final String name = "kept" + System.nanoTime();
  private final String session = "mqtt-subscription-" + name + "qos1";
  private Connection connection;
  private Channel channel;

  @BeforeAll
  static void start() throws Exception {
    broker = new TestBroker(settings -> settings);
  }

  @AfterAll
  static void stop() throws Exception {
    broker.close();
  }

  @BeforeEach
  void connect() throws Exception {
    connection = broker.connect();
    channel = connection.createChannel();
    channel.confirmSelect();
  }

  @AfterEach
  void close() {
    connection.abort();
  }

  private void publish(String exchange, String key, String body, int times) throws Exception {
    for (int i = 0; i < times; i++) {
      var persistent = new BasicProperties.Builder().deliveryMode(2).build();
      channel.basicPublish(exchange, key, persistent, body.getBytes(UTF_8));
    }
    channel.waitForConfirmsOrDie(20_000);
  }

  /** The entries whose queues are named after this test. */
  private List<TrashEntry> entries() throws Exception {
    return broker.queues().trash().list("/", null, 20_000).get().entries().stream()
        .filter(one -> one.name().contains(name))
        .toList();
  }

  private long trashed() throws Exception {
    return entries().stream().mapToLong(TrashEntry::remaining).sum();
  }

  private void awaitTrash(Cause cause, long messages) throws Exception {
    await(() -> trashed() == messages);
    assertThat(entries()).extracting(TrashEntry::cause).containsOnly(cause);
  }

  private QueueDefinition restoreInto(String queue) throws Exception {
    channel.queueDeclare(queue, true, false, false, null);
    QueueDefinition target = broker.queues().catalog().queue("/", queue);
    for (TrashEntry entry : entries()) {
      broker.queues().trash().restore(entry, target, null).get();
    }
    await(() -> trashed() == 0);
    return target;
  }

  private void putPolicy(String queue, Map<String, Object> keys) throws Exception {
    broker.changeCatalog(
        new CatalogChange.PutPolicy(
            new PolicyDefinition("/", name, false, "^" + queue + "$", "queues", 0, keys)));
  }

  // ---- delays

  private void publishDelayed(Channel on, boolean isMandatory, long delayMs) throws Exception {
    on.exchangeDeclare(name, "x-delayed-message", true, false, Map.of("x-delayed-type", "direct"));
    var delayed = new BasicProperties.Builder().headers(Map.of("x-delay", delayMs)).build();
    on.basicPublish(name, "key", isMandatory, delayed, "later".getBytes(UTF_8));
  }

  @Test
  void a_delayed_message_without_a_binding_is_in_the_trash_before_its_confirm() throws Exception {
    publishDelayed(channel, false, 1);
    publishDelayed(channel, false, 3_600_000);
    channel.waitForConfirmsOrDie(20_000);
    assertThat(trashed()).isEqualTo(2);
    assertThat(entries().get(0).name()).isEqualTo("exchange: " + name);
    assertThat(entries().get(0).cause()).isEqualTo(Cause.UNROUTABLE);

    QueueDefinition target = restoreInto(name);
    await(() -> channel.messageCount(name) == 1);
    GetResponse due = channel.basicGet(name, true);
    assertThat(due.getEnvelope().getRoutingKey()).isEqualTo("key");
    assertThat(due.getProps().getHeaders()).containsEntry("x-delay", -1L);
    assertThat(broker.queues().stats(target.ref()).get().delayed()).isEqualTo(1);
  }

  @Test
  void a_delayed_message_of_a_transaction_is_kept_with_its_commit() throws Exception {
    Channel transactional = connection.createChannel();
    transactional.txSelect();
    publishDelayed(transactional, false, 1_000);
    transactional.txRollback();
    publishDelayed(transactional, false, 1_000);
    transactional.txCommit();
    assertThat(trashed()).isEqualTo(1);
  }

  @Test
  void other_messages_without_a_binding_are_not_kept() throws Exception {
    publishDelayed(channel, true, 1_000);
    publishDelayed(channel, false, 0);
    channel.exchangeDeclare(name + "-plain", "direct");
    var delayed = new BasicProperties.Builder().headers(Map.of("x-delay", 1_000)).build();
    channel.basicPublish(name + "-plain", "key", delayed, new byte[1]);
    channel.waitForConfirmsOrDie(20_000);
    assertThat(entries()).isEmpty();
  }

  // ---- MQTT

  @Test
  void messages_that_an_mqtt_session_cannot_receive() throws Exception {
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      // a session of 100 s with a maximum packet size of 100 bytes
      client.send(
          "10%02x 0004 4d515454 05 c0 0000 0a 1100000064 2700000064 00%02x %s 0005 6775657374 0005 6775657374"
              .formatted(
                  37 + name.length(),
                  name.length(),
                  HexFormat.of().formatHex(name.getBytes(UTF_8))));
      assertThat(client.next()).startsWith("CONNACK 0000");
      client.subscribe(name + "/#", 0x05); // QoS 1, no local
      assertThat(client.next()).startsWith("SUBACK");
      client.publish(0, name + "/own", 0, "own");
      publish("amq.topic", name + ".large", "x".repeat(200), 1);
      publish("amq.topic", name + ".\0", "invalid", 1);
      publish("amq.topic", name + ".fits", "fits", 1);
      assertThat(client.next()).endsWith("fits");
      awaitTrash(Cause.UNDELIVERABLE, 2);
    }
  }

  @Test
  void a_message_that_an_mqtt_client_may_not_read() throws Exception {
    NamePattern none = NamePattern.NONE;
    broker.putUser(name, Set.of(), Map.of("/", new Permissions(none, none, none, Map.of())));
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.connect(name, false, 0, name);
      channel.queueBind(session, "amq.topic", name);
      publish("amq.topic", name, "secret", 1);
      awaitTrash(Cause.UNDELIVERABLE, 1);
    }
  }

  private void leaveSessionWithMessages(String filter) throws Exception {
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.connect(name, false, 0);
      client.subscribe(filter, 1);
      assertThat(client.next()).startsWith("SUBACK");
      publish("amq.topic", name, "waits", 3);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_messages_of_a_session_or_a_group_that_a_clean_start_ends(boolean isShared)
      throws Exception {
    leaveSessionWithMessages(isShared ? "$share/" + name + "/" + name : name);
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.connect(name, true, 0);
      awaitTrash(Cause.DELETED, 3);
    }
  }

  @Test
  void the_messages_of_a_session_that_expires() throws Exception {
    leaveSessionWithMessages(name);
    putPolicy(session, Map.of("expires", 100L));
    awaitTrash(Cause.EXPIRED, 3);
  }

  @Test
  void a_new_topic_pushes_no_retained_message_out() throws Exception {
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.connect(name, true, 0);
      assertThat(retain(client, "a", "1")).doesNotEndWith("97");
      QueueDefinition retained = broker.queues().catalog().queue("/", RetainedExchange.NAME);
      Map<String, Object> lowered = new HashMap<>(retained.arguments());
      lowered.put("x-max-length", 2);
      broker.changeCatalog(new CatalogChange.PutQueueArguments(retained.ref().id(), lowered));
      broker.queues().redeclare(retained.ref()).get();
      assertThat(retain(client, "b", "1")).doesNotEndWith("97");
      assertThat(retain(client, "c", "1")).as("quota exceeded").endsWith("97");
      assertThat(retain(client, "b", "2")).doesNotEndWith("97");
      client.subscribe(name + "/#", 0);
      assertThat(client.next()).startsWith("SUBACK");
      assertThat(client.next()).contains(name + "/a").endsWith("1");
      assertThat(client.next()).contains(name + "/b").endsWith("2");
    }
  }

  private String retain(RawMqttClient client, String topic, String value) throws Exception {
    client.publish(0x03, name + "/" + topic, 1, value);
    String answer = client.next();
    assertThat(answer).startsWith("PUBACK");
    return answer;
  }

  // ---- transformations

  private void fill(String exchange, String key, String queue) throws Exception {
    putPolicy(queue, Map.of("transform", "remove body.card"));
    publish(exchange, key, BROKEN, MANY);
    publish(exchange, key, "{\"card\":\"4111\"}", 1);
  }

  private void fillQueue() throws Exception {
    channel.queueDeclare(name, true, false, false, null);
    fill("", name, name);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_get_passes_over_what_it_must_not_show(boolean autoAck) throws Exception {
    fillQueue();
    assertThat(channel.basicGet(name, autoAck).getBody()).asString(UTF_8).isEqualTo("{}");
    awaitTrash(Cause.UNDELIVERABLE, MANY);
    restoreInto(name + "-saved");
    assertThat(channel.basicGet(name + "-saved", true).getBody()).asString(UTF_8).isEqualTo(BROKEN);
  }

  @ParameterizedTest
  @ValueSource(strings = {"auto", "manual", "global"})
  void a_consumer_goes_on_after_what_it_must_not_see(String acks) throws Exception {
    fillQueue();
    channel.basicQos(1, acks.equals("global"));
    BlockingQueue<Delivery> received = new LinkedBlockingQueue<>();
    channel.basicConsume(name, acks.equals("auto"), (tag, one) -> received.add(one), tag -> {});
    Delivery first = received.poll(20, TimeUnit.SECONDS);
    assertThat(first.getBody()).asString(UTF_8).isEqualTo("{}");
    assertThat(first.getEnvelope().getDeliveryTag()).isEqualTo(1);
    awaitTrash(Cause.UNDELIVERABLE, MANY);
  }

  @Test
  void a_dead_letter_exchange_gets_what_consumers_must_not_see() throws Exception {
    String dead = name + "-dead";
    channel.queueDeclare(dead, true, false, false, null);
    channel.queueDeclare(
        name,
        true,
        false,
        false,
        Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", dead));
    fill("", name, name);
    assertThat(channel.basicGet(name, false).getBody()).asString(UTF_8).isEqualTo("{}");
    await(() -> channel.messageCount(dead) == MANY);
    assertThat(entries()).isEmpty();
  }

  @Test
  void a_link_of_amqp_1_0_keeps_its_credit() throws Exception {
    fillQueue();
    try (Client client = Client.create()) {
      Receiver receiver =
          client
              .connect(
                  "127.0.0.1",
                  broker.port(),
                  new ConnectionOptions().user("guest").password("guest"))
              .openReceiver("/queues/" + name, new ReceiverOptions().creditWindow(0));
      receiver.addCredit(1);
      assertThat((byte[]) receiver.receive(20, TimeUnit.SECONDS).message().body())
          .asString(UTF_8)
          .isEqualTo("{}");
      awaitTrash(Cause.UNDELIVERABLE, MANY);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"auto", "client"})
  void a_subscription_of_stomp_goes_on(String acks) throws Exception {
    fillQueue();
    try (RawStompClient client = RawStompClient.connect(broker.port(), "")) {
      client.send(
          "SUBSCRIBE|id:a|prefetch-count:1|ack:%s|destination:/amq/queue/%s".formatted(acks, name));
      assertThat(client.receive()).startsWith("MESSAGE").endsWith("{}");
      awaitTrash(Cause.UNDELIVERABLE, MANY);
    }
  }

  @Test
  void a_session_of_mqtt_goes_on() throws Exception {
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.connect(name, false, 0);
      client.subscribe(name, 1);
      assertThat(client.next()).startsWith("SUBACK");
      fill("amq.topic", name, session);
      assertThat(client.next()).endsWith("{}");
      awaitTrash(Cause.UNDELIVERABLE, MANY);
    }
  }
}
