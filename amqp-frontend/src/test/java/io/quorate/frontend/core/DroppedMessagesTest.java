package io.quorate.frontend.core;

import static io.quorate.testing.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.amqp10.RawAmqp10Client;
import io.quorate.amqp10.protocol.Attach;
import io.quorate.amqp10.protocol.Detach;
import io.quorate.amqp10.protocol.Flow;
import io.quorate.amqp10.protocol.Terminus;
import io.quorate.amqp10.protocol.Transfer;
import io.quorate.frontend.core.admin.AdminMessages;
import io.quorate.frontend.core.metrics.DropReason;
import io.quorate.frontend.server.FrontendServer;
import io.quorate.frontend.server.TestBroker;
import io.quorate.mqtt.RawMqttClient;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.GetResult;
import io.quorate.raftqueue.api.message.Messages;
import io.quorate.raftqueue.api.message.Outcome;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.pattern.NamePattern;
import io.quorate.raftqueue.settings.SettingValues;
import jakarta.jms.MessageConsumer;
import jakarta.jms.Session;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import org.apache.qpid.jms.JmsConnectionFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each message that the frontend drops is counted with its reason, and no other one is dropped. */
@Tag("frontend")
@Timeout(60)
class DroppedMessagesTest {

  /** An AMQP 1.0 data section. */
  private static final byte[] HELLO = HexFormat.of().parseHex("005375a00568656c6c6f");

  // not shared: the counters are those of the whole broker
  private static TestBroker broker;

  private final String name = "drops" + System.nanoTime();
  private final Map<DropReason, Long> before = new EnumMap<>(DropReason.class);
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
    for (DropReason reason : DropReason.values()) {
      before.put(reason, count(reason));
    }
  }

  @AfterEach
  void close() {
    connection.abort();
  }

  private static long count(DropReason reason) {
    return (long)
        broker
            .registry
            .get("quorate.messages.dropped")
            .tag("reason", reason.label())
            .counter()
            .count();
  }

  private Map<DropReason, Long> dropped() {
    Map<DropReason, Long> dropped = new EnumMap<>(DropReason.class);
    before.forEach((reason, earlier) -> dropped.put(reason, count(reason) - earlier));
    dropped.values().removeIf(count -> count == 0);
    return dropped;
  }

  private void awaitDropped(Map<DropReason, Long> expected) throws Exception {
    long deadline = System.nanoTime() + 20_000_000_000L;
    while (!dropped().equals(expected) && System.nanoTime() < deadline) {
      Thread.sleep(5);
    }
    assertThat(dropped()).isEqualTo(expected);
  }

  private void fill(String exchange, String key, int... sizes) throws Exception {
    channel.confirmSelect();
    for (int size : sizes) {
      channel.basicPublish(exchange, key, null, new byte[size]);
    }
    channel.waitForConfirmsOrDie(20_000);
  }

  private static RawAmqp10Client amqp10(long window) throws Exception {
    return new RawAmqp10Client(broker.port()).login("guest", "guest").open("/", 0).begin(window);
  }

  private static Flow credit(long window) {
    return new Flow(0, window, 0, 100, 0, 0, 10, Flow.NONE, false, false);
  }

  // ---- on the way to a queue

  @Test
  void publishers_of_amqp_0_9_1() throws Exception {
    channel.queueDeclare(
        name, true, false, false, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    channel.basicPublish("", name + "-none", true, null, new byte[1]); // returned
    channel.basicPublish("", name + "-none", null, new byte[1]);
    channel.basicPublish("", name, null, new byte[1]);
    channel.confirmSelect();
    channel.basicPublish("", name, null, new byte[1]);
    assertThat(channel.waitForConfirms(20_000)).as("nacked").isFalse();
    connection.createChannel().basicPublish(name + "-none", "", null, new byte[1]);
    awaitDropped(
        Map.of(
            DropReason.UNROUTABLE,
            1L,
            DropReason.QUEUE_REFUSED,
            1L,
            DropReason.PUBLISH_FAILED,
            1L));
  }

  @Test
  void a_channel_that_closes_drops_nothing_if_its_publisher_waits_for_an_answer() throws Exception {
    Channel transactional = connection.createChannel();
    transactional.txSelect();
    channel.confirmSelect();
    for (Channel failing : List.of(channel, transactional)) {
      failing.basicPublish(name + "-none", "", null, new byte[1]);
      await(() -> !failing.isOpen());
    }
    connection.createChannel().basicPublish("", name + "-none", null, new byte[1]);
    awaitDropped(Map.of(DropReason.UNROUTABLE, 1L));
  }

  @Test
  void a_link_that_fails_drops_no_unsettled_message() throws Exception {
    channel.exchangeDeclare(name, "fanout");
    Attach toExchange =
        new Attach(
            "link0",
            0,
            false,
            Attach.SENDER_MIXED,
            Attach.RECEIVER_FIRST,
            Terminus.of(Terminus.SOURCE, null),
            Terminus.of(Terminus.TARGET, "/exchanges/" + name),
            false,
            0,
            Attach.NONE,
            null,
            Map.of());
    try (RawAmqp10Client client = amqp10(10)) {
      client.write(1, toExchange).next(Flow.class);
      channel.exchangeDelete(name);
      client.write(1, new Transfer(0, 0, ByteString.EMPTY, false, false, 0, false), HELLO);
      client.next(Detach.class);
      client.write(1, new Transfer(0, 1, ByteString.EMPTY, false, false, 0, false), HELLO);
      client.attach(1, false, null).next(Flow.class);
    }
    assertThat(dropped()).isEmpty();
  }

  @Test
  void settled_messages_of_amqp_1_0_publishers() throws Exception {
    channel.queueDeclare(
        name, true, false, false, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    try (RawAmqp10Client client = amqp10(10)) {
      client.attach(0, false, name).next(Flow.class);
      client.attach(1, false, null).next(Flow.class);
      client.write(1, new Transfer(0, 0, ByteString.EMPTY, true, false, 0, false), HELLO);
      client.write(1, new Transfer(1, 1, ByteString.EMPTY, true, false, 0, false), HELLO).flush();
      awaitDropped(Map.of(DropReason.QUEUE_REFUSED, 1L, DropReason.PUBLISH_FAILED, 1L));
    }
  }

  // ---- AMQP 1.0 consumers

  @ParameterizedTest
  @ValueSource(ints = {Attach.SENDER_SETTLED, Attach.SENDER_UNSETTLED})
  void a_message_that_is_too_large_for_a_link_stays_in_its_queue(int mode) throws Exception {
    channel.queueDeclare(name, true, false, false, null);
    fill("", name, 1, 2, 2_000, 3);
    try (RawAmqp10Client client = amqp10(100)) {
      client.attachConsumer(0, name, mode, 1_000).next(Attach.class);
      client.write(1, credit(100));
      assertThat(client.next()).isInstanceOf(Transfer.class);
      assertThat(client.next()).isInstanceOf(Transfer.class);
      assertThat(String.valueOf(((Detach) Objects.requireNonNull(client.next())).error()))
          .startsWith("amqp:link:message-size-exceeded");
    }
    List<Integer> expected =
        mode == Attach.SENDER_SETTLED ? List.of(2_000, 3) : List.of(1, 2, 2_000, 3);
    await(() -> channel.messageCount(name) == expected.size());
    for (int size : expected) {
      assertThat(channel.basicGet(name, true).getBody()).hasSize(size);
    }
    assertThat(dropped()).isEmpty();
  }

  @Test
  void settled_messages_that_wait_for_the_window_of_a_link_that_ends() throws Exception {
    channel.queueDeclare(name, true, false, false, null);
    fill("", name, 1, 1, 1);
    try (RawAmqp10Client client = amqp10(1)) {
      client.attachConsumer(0, name, Attach.SENDER_SETTLED, Attach.NONE).next(Attach.class);
      client.write(1, credit(1)).next(Transfer.class);
      client.write(1, new Detach(0, true, null)).next(Detach.class);
    }
    assertThat(channel.messageCount(name)).isZero();
    awaitDropped(Map.of(DropReason.CONSUMER_GONE, 2L));
  }

  @Test
  void messages_that_a_selector_does_not_match() throws Exception {
    try (jakarta.jms.Connection jms =
        new JmsConnectionFactory("guest", "guest", "amqp://127.0.0.1:" + broker.port())
            .createConnection()) {
      Session session = jms.createSession();
      MessageConsumer consumer = session.createConsumer(session.createTopic(name), "color = 'red'");
      jms.start();
      Object deep = "leaf";
      for (int i = 0; i < 40; i++) {
        deep = List.of(deep);
      }
      for (String color : List.of("blue", "red")) {
        channel.basicPublish(
            "amq.topic",
            name,
            new BasicProperties.Builder().headers(Map.of("color", color, "x-deep", deep)).build(),
            new byte[1]);
      }
      assertThat(consumer.receive(20_000).getStringProperty("color")).isEqualTo("red");
    }
    awaitDropped(Map.of(DropReason.SELECTOR, 1L));
  }

  @Test
  void a_transformation_cannot_make_a_message_undeliverable() throws Exception {
    channel.queueDeclare(
        name, true, false, false, Map.of("x-transform", "set properties.expiration = 'soon'"));
    fill("", name, 1);
    try (RawAmqp10Client client = amqp10(100)) {
      client.attachConsumer(0, name, Attach.SENDER_SETTLED, Attach.NONE).next(Attach.class);
      assertThat(client.write(1, credit(100)).next()).isInstanceOf(Transfer.class);
    }
  }

  // ---- MQTT subscribers

  @Test
  void messages_that_an_mqtt_client_does_not_get() throws Exception {
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      // the client "small" with a maximum packet size of 100 bytes
      client.send(
          "1025 0004 4d515454 05 c2 0000 05 2700000064 0005 736d616c6c 0005 6775657374 0005 6775657374");
      assertThat(client.next()).startsWith("CONNACK 0000");
      client.subscribe(name + "/#", 0x04); // no local
      assertThat(client.next()).startsWith("SUBACK");
      client.publish(0, name + "/own", 0, "own");
      client.publish(0, name + "-none", 0, "unroutable");
      fill("amq.topic", name + ".large", 200);
      fill("amq.topic", name + ".\0", 1);

      fill("amq.topic", name + ".fits", 1);
      assertThat(client.next()).startsWith("PUBLISH 0 " + name + "/fits");
      awaitDropped(
          Map.of(
              DropReason.NO_LOCAL,
              1L,
              DropReason.UNROUTABLE,
              1L,
              DropReason.TOO_LARGE,
              1L,
              DropReason.INVALID_TOPIC,
              1L));
    }
  }

  @Test
  void delayed_wills_that_no_queue_takes() throws Exception {
    publishDelayedWill();
    awaitDropped(Map.of(DropReason.UNROUTABLE, 1L));

    channel.queueDeclare(
        name, true, false, false, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    channel.queueBind(name, "amq.topic", name);
    publishDelayedWill();
    awaitDropped(Map.of(DropReason.UNROUTABLE, 1L, DropReason.QUEUE_REFUSED, 1L));
  }

  /** A client that returns with a new session ends the delay of its will. */
  private void publishDelayedWill() throws Exception {
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      assertThat(client.connectWithWill(name, "guest", name, false, 100))
          .startsWith("CONNACK 0000");
    }
    try (RawMqttClient returned = new RawMqttClient(broker.port(), true)) {
      assertThat(returned.connect(name, true, 0)).startsWith("CONNACK 0000");
    }
  }

  @Test
  void the_will_of_a_user_that_is_deleted() throws Exception {
    broker.putUser(name, Set.of(), Map.of("/", Permissions.ALL));
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      assertThat(client.connectWithWill(name, name, name, false, 0)).startsWith("CONNACK 0000");
      broker.changeCatalog(new CatalogChange.DeleteUser(name));
    }
    awaitDropped(Map.of(DropReason.PUBLISH_FAILED, 1L));
  }

  @Test
  void a_client_whose_will_is_not_stored_is_refused() throws Exception {
    try (FrontendServer server = broker.serverWith(DroppedMessagesTest::rejectingPublishes);
        RawMqttClient client = new RawMqttClient(server.port(), true)) {
      assertThat(client.connectWithWill(name, "guest", name, false, 0))
          .isNull(); // no CONNACK, so the client tries again
    }
    awaitDropped(Map.of());
  }

  private static Broker rejectingPublishes(Broker real) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (!method.getName().equals("publish")) {
            return method.invoke(real, arguments);
          }
          ((Completion) arguments[arguments.length - 1]).done(Outcome.REJECTED);
          return null;
        };
    return (Broker)
        Proxy.newProxyInstance(
            Broker.class.getClassLoader(), new Class<?>[] {Broker.class}, handler);
  }

  @Test
  void retained_messages_that_a_new_subscriber_does_not_get() throws Exception {
    try (RawMqttClient client = new RawMqttClient(broker.port(), false)) {
      client.connect(name, true, 0);
      client.publish(3, name + "/refused", 1, "kept"); // QoS 1, retained
      assertThat(client.next()).isEqualTo("PUBACK 0001");
      channel.queueBind("mqtt.retained", "amq.direct", name + ".\0");
      fill("amq.direct", name + ".\0", 1);
      client.subscribe(name + "-delayed", 0);
      assertThat(client.next()).startsWith("SUBACK");
      // The queue has room for as many messages as its consumer has credit. Delayed ones use it up.
      BasicProperties delayed =
          new BasicProperties.Builder().headers(Map.of("x-delay", 3_600_000)).build();
      for (int i = 0; i < 2_000; i++) {
        channel.basicPublish("amq.topic", name + "-delayed", delayed, new byte[1]);
      }
      channel.waitForConfirmsOrDie(20_000);
      Map<String, Object> refusing = Map.of("max-length", 0L, "overflow", "reject-publish");
      broker.changeCatalog(
          new CatalogChange.PutPolicy(
              new PolicyDefinition("/", name, false, name, "queues", 0, refusing)));

      client.subscribe(name + "/#", 0);

      awaitDropped(Map.of(DropReason.QUEUE_REFUSED, 1L, DropReason.INVALID_TOPIC, 1L));
    }
  }

  @Test
  void messages_that_match_no_mqtt_subscription_and_may_not_be_read() throws Exception {
    NamePattern none = NamePattern.NONE;
    broker.putUser(name, Set.of(), Map.of("/", new Permissions(none, none, none, Map.of())));
    try (RawMqttClient client = new RawMqttClient(broker.port(), true)) {
      client.connect(name, false, 0, name);
      channel.queueBind("mqtt-subscription-" + name + "qos1", "amq.topic", name);
      fill("amq.topic", name, 1);

      awaitDropped(Map.of(DropReason.NO_SUBSCRIPTION, 1L));
    }
  }

  @Test
  void messages_with_qos_0_stay_in_the_session_when_its_client_leaves() throws Exception {
    int count = 3_000;
    try (RawMqttClient client = new RawMqttClient(broker.port(), false)) {
      client.connect(name, false, 0);
      client.subscribe(name, 0);
      assertThat(client.next()).startsWith("SUBACK");
      client.send("e000");
      assertThat(client.next()).isNull();
    }
    channel.confirmSelect();
    for (int i = 0; i < count; i++) {
      channel.basicPublish(
          "amq.topic", name, null, Integer.toString(i).getBytes(StandardCharsets.UTF_8));
    }
    channel.waitForConfirmsOrDie(20_000);
    Set<String> received = new HashSet<>();
    while (received.size() < count) { // a lost message ends this loop by the timeout of the socket
      try (RawMqttClient client = new RawMqttClient(broker.port(), false)) {
        client.connect(name, false, 0);
        String packet = client.next();
        client.send("e000");
        for (; packet != null; packet = client.next()) {
          received.add(packet);
        }
      }
    }
    assertThat(dropped()).isEmpty();
  }

  // ---- AMQP 0-9-1 consumers, and gets of the admin APIs

  @Test
  void messages_for_a_no_ack_consumer_are_sent_or_counted_or_stay() throws Exception {
    int count = 3_000;
    channel.queueDeclare(name, true, false, false, null);
    fill("", name, new int[count]);
    double deliveredBefore = broker.count("quorate.amqp.messages.delivered.auto.ack");
    Channel consuming = connection.createChannel();
    consuming.basicConsume(name, true, (tag, delivery) -> {}, tag -> {});
    consuming.close();
    long delivered =
        (long) (broker.count("quorate.amqp.messages.delivered.auto.ack") - deliveredBefore);
    long gone = dropped().getOrDefault(DropReason.CONSUMER_GONE, 0L);
    assertThat(delivered + gone + channel.messageCount(name)).isEqualTo(count);
  }

  @Test
  void a_get_that_fails_counts_no_delivery() throws Exception {
    channel.queueDeclare(
        name, true, false, false, Map.of("x-queue-type", "quorum", "x-delivery-limit", 1));
    fill("", name, 1);
    Broker real = broker.queues();
    AdminMessages messages = new AdminMessages(real, SettingValues.DEFAULTS);

    for (int attempt = 0; attempt < 3; attempt++) {
      var got =
          messages.get(
              real.catalog().user("guest"),
              "/",
              name,
              1,
              1 << 20,
              Messages.Release.ACK,
              () -> false);
      assertThatThrownBy(got::get).hasMessageContaining("were not read in time");
    }

    assertThat(channel.basicGet(name, true)).isNotNull();
  }

  @Test
  void a_get_that_loses_its_messages_does_not_use_up_their_delivery_limit() throws Exception {
    channel.queueDeclare(
        name, true, false, false, Map.of("x-queue-type", "quorum", "x-delivery-limit", 2));
    fill("", name, 1);
    Broker real = broker.queues();
    QueueRef queue = real.catalog().queue("/", name).ref();
    UnaryOperator<GetResult> lose =
        got -> {
          if (got.delivery() != null) {
            real.requeue(
                queue, got.consumer(), new long[] {got.delivery().getPosition()}, outcome -> {});
          }
          return got;
        };
    Broker losing =
        (Broker)
            Proxy.newProxyInstance(
                Broker.class.getClassLoader(),
                new Class<?>[] {Broker.class},
                (proxy, method, arguments) ->
                    method.getName().equals("get")
                        ? real.get(queue, false).thenApply(lose)
                        : method.invoke(real, arguments));

    var got =
        new AdminMessages(losing, SettingValues.DEFAULTS)
            .get(
                real.catalog().user("guest"),
                "/",
                name,
                10,
                1 << 20,
                Messages.Release.REQUEUE,
                () -> true);

    assertThatThrownBy(got::get).hasMessageContaining("has taken its messages back");
    assertThat(channel.messageCount(name)).isOne();
  }

  @Test
  void a_look_uses_up_no_attempt_and_begins_no_pause() throws Exception {
    Map<String, Object> arguments =
        Map.of(
            "x-delivery-limit", 1, "x-delayed-retry-type", "all", "x-delayed-retry-min", 600_000);
    channel.queueDeclare(name, true, false, false, arguments);
    fill("", name, 1, 1);
    AdminMessages admin = new AdminMessages(broker.queues(), SettingValues.DEFAULTS);
    UserDefinition guest = Objects.requireNonNull(broker.queues().catalog().user("guest"));

    for (int look = 0; look < 25; look++) {
      assertThat(
              admin.get(guest, "/", name, 9, 1 << 20, Messages.Release.REQUEUE, () -> true).get())
          .hasSize(2)
          .allMatch(one -> one.getDeliveryCount() == 0);
    }
    assertThat(channel.basicGet(name, true).getEnvelope().isRedeliver()).isTrue();
  }

  @Test
  void a_get_whose_caller_has_given_up_removes_nothing() throws Exception {
    channel.queueDeclare(name, true, false, false, null);
    fill("", name, 1, 1, 1);
    AdminMessages admin = new AdminMessages(broker.queues(), SettingValues.DEFAULTS);
    UserDefinition guest = Objects.requireNonNull(broker.queues().catalog().user("guest"));
    AtomicInteger asked = new AtomicInteger();
    assertThatThrownBy(
            () ->
                admin
                    .get(
                        guest,
                        "/",
                        name,
                        3,
                        1 << 20,
                        Messages.Release.ACK,
                        () -> asked.incrementAndGet() < 3)
                    .get())
        .hasMessageContaining("stay in the queue");
    assertThat(channel.messageCount(name)).isEqualTo(3);
  }
}
