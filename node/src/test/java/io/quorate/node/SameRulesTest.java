package io.quorate.node;

import static io.quorate.node.StreamAdministrationTest.ask;
import static io.quorate.node.Way.TOPIC;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import com.rabbitmq.client.GetResponse;
import com.rabbitmq.client.MessageProperties;
import io.quorate.node.Way.Login;
import io.quorate.streams.protocol.Code;
import java.net.Socket;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Each rule has the same outcome through every protocol and every admin API. */
@Tag("admin")
@Timeout(120)
class SameRulesTest {

  private static final Set<Way> ALL = EnumSet.allOf(Way.class);
  private static final Set<Way> PROTOCOLS =
      EnumSet.of(Way.AMQP_0_9_1, Way.AMQP_1_0, Way.MQTT, Way.STOMP);
  private static final Set<Way> NAMING_EXCHANGES = EnumSet.complementOf(EnumSet.of(Way.MQTT));
  private static final String ORDER = "{\"id\":\"kept\",\"card\":\"secret\"}";
  private static final Map<String, Object> REMOVE_CARD = Map.of("x-transform", "remove body.card");

  private static final List<Rule> RULES =
      List.of(
          new Rule("rights: publish", ALL, Case::publishNeedsWrite),
          new Rule("rights: topics", ALL, Case::publishNeedsItsTopic),
          new Rule("rights: bind and receive", ALL, Case::bindAndReceiveNeedRead),
          new Rule("internal exchange", NAMING_EXCHANGES, Case::internalExchangeIsRefused),
          new Rule("exclusive queue", ALL, Case::exclusiveQueueTakesOnlyPublishes),
          new Rule("limits: message size", ALL, Case::largeMessageIsRefused),
          new Rule("limits: effective policy", ALL, Case::lowerLengthLimitCounts),
          new Rule("headers: producer", ALL, Case::numberCountsOnceAndIsHidden),
          new Rule("headers: of the application", ALL, Case::ownHeadersPass),
          new Rule("headers: delay", ALL, Case::delayedMessageIsOvertaken),
          new Rule("headers: deduplication", ALL, Case::keyCountsOnce),
          new Rule("headers: a number of 19 digits", PROTOCOLS, Case::longNumberCountsOnce),
          new Rule(
              "headers: a key with nested octets",
              Set.of(Way.AMQP_0_9_1),
              Case::nestedBinaryKeyCountsOnce),
          new Rule("headers: tenant", ALL, Case::tenantsTakeTurns),
          new Rule("headers: cancellation", ALL, Case::delayedMessageIsCancelled),
          new Rule("limits: quota", ALL, Case::quotaRefuses),
          new Rule("pause", PROTOCOLS, Case::pausedQueueDeliversAfterItsResume),
          new Rule("stream: filter value and transformation", ALL, Case::streamTakesAnyMessage),
          new Rule("transformation: of any publisher", ALL, Case::anyMessageIsTransformed),
          new Rule("transformation: for consumers only", ALL, Case::consumersGetTransformation),
          new Rule("transformation: a failed removal", PROTOCOLS, Case::failedRemovalIsWithheld));

  @TempDir static Path directory;

  private static final AtomicInteger KEYS = new AtomicInteger();
  private static TestNodes nodes;
  private static Login guest;
  private static Connection connection;

  private interface Check {
    void run(Case test) throws Exception;
  }

  private record Rule(String name, Set<Way> ways, Check check) {}

  @BeforeAll
  static void start() throws Exception {
    // A small limit, which each protocol can exceed cheaply.
    nodes = TestNodes.start(directory, 1, Map.of("amqp.max-message-bytes", "16KiB"));
    guest = new Login(nodes.node(1), "guest");
    connection = guest.amqp();
    addUser("reader", "^$", ".*");
    addUser("writer", ".*", "^$");
    addUser("sender", "^amq.default$", ".*");
    guest.http(
        "PUT",
        "topic-permissions/%2F/writer",
        Map.of("exchange", TOPIC, "write", "^key[0-9]+$", "read", ".*"));
  }

  private static void addUser(String name, String write, String read) throws Exception {
    guest.http("PUT", "users/" + name, Map.of("password", name, "tags", "policymaker"));
    guest.http(
        "PUT", "permissions/%2F/" + name, Map.of("configure", "^$", "write", write, "read", read));
  }

  @AfterAll
  static void stop() {
    connection.abort();
    nodes.close();
  }

  static Stream<Arguments> table() {
    return RULES.stream()
        .flatMap(rule -> rule.ways().stream().map(way -> Arguments.of(rule.name(), way, rule)));
  }

  @ParameterizedTest(name = "{0} through {1}")
  @MethodSource("table")
  void ruleHolds(String name, Way way, Rule rule) throws Exception {
    try (Channel channel = connection.createChannel()) {
      rule.check().run(new Case(way, "key" + KEYS.incrementAndGet(), channel));
    }
  }

  static Stream<Arguments> tableOfCarriers() {
    return CarriedMessages.RULES.stream()
        .flatMap(rule -> rule.carriers().stream().map(one -> Arguments.of(rule.name(), one, rule)));
  }

  @ParameterizedTest(name = "{0} through {1}")
  @MethodSource("tableOfCarriers")
  void ruleHoldsWithoutAConnection(String name, Carrier carrier, CarriedMessages.Rule rule)
      throws Exception {
    try (Channel channel = connection.createChannel()) {
      channel.confirmSelect();
      int key = KEYS.incrementAndGet();
      rule.check().run(new CarriedMessages(carrier, guest, channel, "from" + key, "to" + key));
    }
  }

  /** It has no exchanges and no headers for the broker, so the other rules do not apply. */
  @Test
  void theStreamProtocolNeedsRightsAndQuota() throws Exception {
    guest.http(
        "PUT",
        "queues/%2F/native",
        Map.of("durable", true, "arguments", Map.of("x-queue-type", "stream")));
    assertThat(appendAs("sender")).isEqualTo("ACCESS_REFUSED");
    assertThat(appendAs("writer")).isEqualTo("confirmed");
    guest.http("PUT", "vhost-limits/%2F/max-bytes", Map.of("value", 1));
    try {
      assertThat(appendAs("writer")).isEqualTo("refused");
    } finally {
      guest.http("DELETE", "vhost-limits/%2F/max-bytes", Map.of());
    }
  }

  private static String appendAs(String user) throws Exception {
    try (Socket client = new Socket("127.0.0.1", nodes.node(1).amqpPort())) {
      client.setSoTimeout(60_000);
      byte[] login = ("\0" + user + "\0" + user).getBytes(UTF_8);
      byte[] publisher = {7};
      ask(client, 17, 1, 0); // peer properties
      ask(client, 18, 2); // mechanisms
      ask(client, 19, 3, "PLAIN", login.length, login);
      ask(client, 20, 1 << 20, 0); // reads the node's tune
      ask(client, 21, 4, "/");
      Code declared = Code.values()[ask(client, 1, 5, publisher, "", "native").getShort(8) - 1];
      if (declared != Code.OK) {
        return declared.name();
      }
      byte[] emptyData = {0, 0x53, 0x75, (byte) 0xa0, 0};
      return switch (ask(client, 2, publisher, 1, 0, 1, emptyData.length, emptyData).getShort(0)) {
        case 3 -> "confirmed";
        case 4 -> "refused";
        default -> "another frame";
      };
    }
  }

  /** One rule through one way. The channel prepares the queue of the key, and looks into it. */
  private record Case(Way way, String key, Channel channel) {

    void publishNeedsWrite() throws Exception {
      declare(Map.of());
      assertRefused(() -> publish("reader", key, "no"), "write access to exchange");
      publish("writer", key, "yes");
      assertQueueHas("yes");
    }

    void pausedQueueDeliversAfterItsResume() throws Exception {
      declare(Map.of());
      String queue = Way.queue(key);
      CommandCalls quorate = new CommandCalls(nodes.node(1));
      quorate.succeed("queue pause " + queue);
      put("waited");
      FutureTask<String> received = new FutureTask<>(() -> way.receive(guest, key));
      new Thread(received).start();
      while (channel.consumerCount(queue) == 0 && !received.isDone()) {
        Thread.sleep(10); // the test has a timeout
      }
      assertThat(channel.messageCount(queue)).isEqualTo(1);
      quorate.succeed("queue resume " + queue);
      assertThat(received.get()).contains("waited");
    }

    void publishNeedsItsTopic() throws Exception {
      declare(Map.of());
      channel.queueBind(Way.queue(key), TOPIC, "other" + key);
      assertRefused(() -> publish("writer", "other" + key, "no"), "write access to topic");
      publish("guest", "other" + key, "yes");
      assertQueueHas("yes");
    }

    void bindAndReceiveNeedRead() throws Exception {
      channel.queueDeclare(Way.queue(key), true, false, false, null);
      // as in RabbitMQ, STOMP declares the queue before it binds
      String missing = way == Way.STOMP ? "configure access to queue" : "read access to exchange";
      assertRefused(() -> way.bind(as("writer"), key), missing);
      put("unrouted");
      way.bind(guest, key);
      put("routed-now");
      assertRefused(() -> way.receive(as("writer"), key), "read access to queue");
      assertThat(way.receive(as("reader"), key)).contains("routed-now");
    }

    void internalExchangeIsRefused() throws Exception {
      declare(Map.of());
      channel.exchangeDeclare(key, "fanout", true, false, true, null);
      channel.queueBind(Way.queue(key), key, "");
      assertRefused(() -> way.publish(guest, key, key, "no", Map.of()), "internal exchange");
      assertQueueHas();
    }

    void exclusiveQueueTakesOnlyPublishes() throws Exception {
      channel.queueDeclare(Way.queue(key), false, true, false, null);
      assertRefused(() -> way.bind(guest, key), "exclusive access to locked queue");
      put("unrouted");
      channel.queueBind(Way.queue(key), TOPIC, key);
      publish("guest", key, "yes");
      assertRefused(() -> way.receive(guest, key), "exclusive access to locked queue");
      assertQueueHas("yes");
    }

    void largeMessageIsRefused() throws Exception {
      declare(Map.of());
      // as in RabbitMQ, clients of AMQP 1.0 count the sections of a message too
      String largest = "x".repeat(16 * 1024 - (way == Way.AMQP_1_0 ? 64 : 0));
      publish("guest", key, largest);
      assertRefused(() -> publish("guest", key, "x".repeat(16 * 1024 + 1)), "size");
      assertQueueHas(largest);
    }

    void lowerLengthLimitCounts() throws Exception {
      declare(Map.of());
      putPolicy("policies", Map.of("max-length", 5, "overflow", "reject-publish"));
      putPolicy("operator-policies", Map.of("max-length", 1));
      publish("guest", key, "first");
      assertRefused(() -> publish("guest", key, "second"), "");
      assertQueueHas("first");
    }

    void numberCountsOnceAndIsHidden() throws Exception {
      declare(Map.of());
      Map<String, Object> numbered = Map.of("x-producer", "p", "x-sequence", 1L, "x-other", "o");
      way.publish(guest, TOPIC, key, "once", numbered);
      way.publish(guest, TOPIC, key, "once", numbered);
      Map<String, Object> invalid =
          Map.of("x-producer", "p", "x-sequence", "next", "x-producer-epoch", 1L);
      assertRefused(() -> way.publish(guest, TOPIC, key, "no", invalid), "invalid header");
      // as in RabbitMQ, a message keeps STOMP's header receipt
      assertThat(get().getProps().getHeaders().keySet())
          .filteredOn(name -> way != Way.STOMP || !name.equals("receipt"))
          .containsOnly("x-other");
      assertQueueHas();
    }

    void ownHeadersPass() throws Exception {
      declare(Map.of());
      for (Map<String, Object> own :
          List.<Map<String, Object>>of(
              Map.of("x-producer", "billing"),
              Map.of("x-sequence", 7L),
              Map.of("x-producer", "billing", "x-sequence", "7/9"),
              Map.of("x-delay", "soon"),
              Map.of("x-delay", 1L << 40))) {
        way.publish(guest, TOPIC, key, "own", own);
        Map<String, Object> received = get().getProps().getHeaders();
        own.forEach((name, value) -> assertThat(received.get(name)).hasToString(value.toString()));
      }
    }

    void delayedMessageIsOvertaken() throws Exception {
      declare(Map.of());
      way.publish(guest, TOPIC, key, "in an hour", Map.of("x-delay", 3_600_000L));
      way.publish(guest, TOPIC, key, "soon", Map.of("x-delay", 1L));
      GetResponse first = get();
      assertThat(first.getBody()).asString(UTF_8).isEqualTo("soon");
      assertThat(first.getProps().getHeaders().get("x-delay")).hasToString("-1");
      assertQueueHas();
    }

    void keyCountsOnce() throws Exception {
      declare(Map.of("x-message-deduplication", true));
      way.publish(guest, TOPIC, key, "once", Map.of("x-deduplication-header", 7L));
      way.publish(guest, TOPIC, key, "twice", Map.of("x-deduplication-header", "7"));
      Way.AMQP_0_9_1.publish(guest, TOPIC, key, "thrice", Map.of("x-deduplication-header", 7));
      assertQueueHas("once");
    }

    void tenantsTakeTurns() throws Exception {
      declare(Map.of("x-tenant-key", "header:x-customer"));
      way.publish(guest, TOPIC, key, "first of 7", Map.of("x-customer", 7L));
      Way.AMQP_0_9_1.publish(guest, TOPIC, key, "second of 7", Map.of("x-customer", "7"));
      way.publish(guest, TOPIC, key, "of nobody", Map.of());
      way.publish(guest, TOPIC, key, "of 8", Map.of("x-customer", "8"));
      assertQueueHas("first of 7", "of nobody", "of 8", "second of 7");
    }

    void longNumberCountsOnce() throws Exception {
      declare(Map.of());
      Map<String, Object> numbered = Map.of("x-producer", "p", "x-sequence", Long.MAX_VALUE);
      way.publish(guest, TOPIC, key, "once", numbered);
      way.publish(guest, TOPIC, key, "twice", numbered);
      way.publish(
          guest, TOPIC, key, "own", Map.of("x-producer", "p", "x-sequence", "9223372036854775808"));
      assertQueueHas("once", "own");
    }

    void nestedBinaryKeyCountsOnce() throws Exception {
      declare(Map.of("x-message-deduplication", true));
      for (String body : List.of("a", "b", "a")) {
        Object nested = List.of("order", Map.of("id", body.getBytes(UTF_8)));
        way.publish(guest, TOPIC, key, body, Map.of("x-deduplication-header", nested));
      }
      assertQueueHas("a", "b");
    }

    void delayedMessageIsCancelled() throws Exception {
      declare(Map.of());
      way.publish(guest, TOPIC, key, "never", Map.of("x-delay", 3_600_000L, "x-delay-key", "k"));
      way.publish(guest, TOPIC, key, "cancellation", Map.of("x-cancel-delayed", "k"));
      channel.queueDelete(Way.queue(key), false, true); // only if it is empty
    }

    void quotaRefuses() throws Exception {
      declare(Map.of());
      put("stored");
      guest.http("PUT", "vhost-limits/%2F/max-bytes", Map.of("value", 1));
      try {
        assertRefused(() -> publish("guest", key, "no"), "");
        assertThat(way.receive(guest, key)).contains("stored");
      } finally {
        guest.http("DELETE", "vhost-limits/%2F/max-bytes", Map.of());
      }
    }

    void streamTakesAnyMessage() throws Exception {
      declare(Map.of("x-queue-type", "stream", "x-transform", "remove body.card"));
      way.publish(guest, TOPIC, key, "other", Map.of("x-stream-filter-value", "blue"));
      way.publish(guest, TOPIC, key, ORDER, Map.of("x-stream-filter-value", "red"));
      CompletableFuture<Delivery> first = new CompletableFuture<>();
      channel.basicQos(1);
      channel.basicConsume(
          Way.queue(key),
          false,
          Map.of("x-stream-offset", "first", "x-stream-filter", "red"),
          (tag, delivery) -> first.complete(delivery),
          tag -> {});
      assertThat(first.get().getBody()).asString(UTF_8).isEqualTo("{\"id\":\"kept\"}");
      assertThat(first.get().getProperties().getHeaders()).containsEntry("x-stream-offset", 1L);
    }

    void anyMessageIsTransformed() throws Exception {
      declare(REMOVE_CARD);
      publish("guest", key, ORDER);
      assertQueueHas("{\"id\":\"kept\"}");
    }

    /** The admin APIs show what is stored. */
    void consumersGetTransformation() throws Exception {
      declare(REMOVE_CARD);
      put(ORDER);
      String received = way.receive(guest, key);
      assertThat(received).contains("kept");
      assertThat(received.contains("secret")).isEqualTo(!PROTOCOLS.contains(way));
    }

    void failedRemovalIsWithheld() throws Exception {
      declare(REMOVE_CARD);
      put("{\"card\":\"secret\",}");
      put(ORDER);
      assertThat(way.receive(guest, key)).contains("kept").doesNotContain("secret");
    }

    // ---- steps

    private static Login as(String user) {
      return new Login(guest.node(), user);
    }

    private void declare(Map<String, Object> arguments) throws Exception {
      channel.queueDeclare(Way.queue(key), true, false, false, arguments);
      channel.queueBind(Way.queue(key), TOPIC, key);
    }

    private void putPolicy(String kind, Map<String, Object> definition) throws Exception {
      guest.http(
          "PUT",
          kind + "/%2F/" + key,
          Map.of("pattern", "/" + key + "$", "apply-to", "queues", "definition", definition));
    }

    private void publish(String user, String routingKey, String body) throws Exception {
      way.publish(as(user), TOPIC, routingKey, body, Map.of());
    }

    private void put(String body) throws Exception {
      channel.confirmSelect();
      // QoS 1 for MQTT: a subscriber that has just left must not take the message with it
      channel.basicPublish(TOPIC, key, MessageProperties.PERSISTENT_BASIC, body.getBytes(UTF_8));
      channel.waitForConfirmsOrDie(60_000);
    }

    private GetResponse get() throws Exception {
      GetResponse response;
      while ((response = channel.basicGet(Way.queue(key), true)) == null) {
        Thread.sleep(5);
      }
      return response;
    }

    private void assertQueueHas(String... bodies) throws Exception {
      for (String body : bodies) {
        assertThat(get().getBody()).asString(UTF_8).isEqualTo(body);
      }
      assertThat(channel.basicGet(Way.queue(key), true)).as("a further message").isNull();
    }

    /** MQTT 3.1.1 cannot tell why. */
    private void assertRefused(ThrowingCallable operation, String why) {
      assertThatThrownBy(operation)
          .isInstanceOf(Exception.class)
          .isNotInstanceOf(TimeoutException.class)
          .hasStackTraceContaining(way == Way.MQTT ? "" : why);
    }
  }
}
