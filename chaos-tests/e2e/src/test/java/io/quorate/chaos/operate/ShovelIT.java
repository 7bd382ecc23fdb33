package io.quorate.chaos.operate;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.GetResponse;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension;
import io.quorate.chaos.cluster.ClusterOptions;
import io.quorate.chaos.cluster.Requirements;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The same parameter gives the same messages and status in RabbitMQ and in Quorate. Each broker
 * runs the shovel once within itself, once towards the other, and once from the other.
 */
@Tag("remote-shovels")
class ShovelIT {

  private static final int MESSAGES = 4;

  /** IN and OUT stand for a queue and for an exchange that leads to it. */
  private static final List<String> PARAMETERS =
      List.of(
          "'src-queue':'IN','dest-queue':'OUT'",
          "'src-queue':'IN','dest-queue':'OUT','dest-add-forward-headers':true,'dest-add-timestamp-header':true",
          "'src-exchange':'IN','src-exchange-key':'a.#','dest-exchange':'OUT','add-forward-headers':true",
          "'src-queue':'IN','dest-exchange':'OUT','dest-exchange-key':'k','ack-mode':'on-publish','prefetch-count':1",
          "'src-queue':'IN','dest-queue':'OUT','ack-mode':'no-ack','src-predeclared':true,"
              + "'dest-publish-properties':{'app_id':'moved','priority':1,'delivery_mode':2}",
          "'src-queue':'IN','dest-queue':'OUT','src-consumer-args':{'x-priority':2},'src-delete-after':"
              + MESSAGES);

  private static final String FROM_AMQP_10 =
      "'src-protocol':'amqp10','src-address':'/queues/IN','dest-queue':'OUT'";
  private static final String TO_AMQP_10 =
      "'src-queue':'IN','dest-protocol':'amqp10','dest-address':'/queues/OUT',"
          + "'dest-add-forward-headers':true,'dest-add-timestamp-header':true";

  private record Side(ShovelApi api, String uri, Connection connection) {
    static Side of(URI api, String host, int port) throws Exception {
      ConnectionFactory factory = new ConnectionFactory();
      factory.setHost(host);
      factory.setPort(port);
      return new Side(
          new ShovelApi(api), "amqp://guest:guest@" + host + ":" + port, factory.newConnection());
    }
  }

  @TempDir static Path home;
  private static Cluster cluster;
  private static RabbitMq rabbitMq;
  private static Side ours;
  private static Side theirs;
  private static int count;

  @BeforeAll
  static void start() throws Exception {
    Requirements.check(RabbitMq.obstacle());
    rabbitMq = RabbitMq.start(home);
    cluster =
        Cluster.start(
            ClusterOptions.named("shovel").withNodes(1).with("bridge.allow", "127.0.0.0/8"));
    ours = Side.of(URI.create(cluster.apiUri(1)), cluster.host(1), cluster.amqpPort(1));
    theirs = Side.of(rabbitMq.api(), "127.0.0.1", rabbitMq.amqpPort);
  }

  @AfterAll
  static void stop() {
    try (RabbitMq first = rabbitMq;
        Cluster second = cluster) {
      Stream.of(ours, theirs).filter(side -> side != null).forEach(side -> side.connection.abort());
      if (second != null) {
        ClusterExtension.assertClean(second, "ShovelIT");
      }
    }
  }

  static Stream<Arguments> shovels() {
    return Stream.of("within", "push", "pull")
        .flatMap(route -> PARAMETERS.stream().map(keys -> Arguments.of(route, keys)));
  }

  @ParameterizedTest
  @MethodSource("shovels")
  void bothBrokersDoTheSame(String route, String keys) throws Exception {
    // For AMQP 1.0 RabbitMQ's status shows the password, which Quorate's must not.
    List<String> expected =
        observe(theirs, ours, route, keys).stream()
            .map(text -> text.replace("guest:guest@", ""))
            .toList();
    assertThat(observe(ours, theirs, route, keys)).containsExactlyElementsOf(expected);
  }

  @Test
  void bothBrokersDoTheSameOverAmqp10() throws Exception {
    bothBrokersDoTheSame("pull", FROM_AMQP_10);
    // One destination for both, so that only the shovels differ and not who converts the messages.
    Side remote = new Side(theirs.api, theirs.uri, theirs.connection);
    assertThat(observe(ours, remote, "push", TO_AMQP_10))
        .containsExactlyElementsOf(observe(theirs, remote, "push", TO_AMQP_10));
  }

  /** The messages differ only in the header that routes them. */
  @ParameterizedTest
  @ValueSource(
      strings = {"'dest-exchange':'", "'dest-protocol':'amqp10','dest-address':'/exchanges/"})
  void whatRabbitMqCannotRouteIsCountedExactly(String destination) throws Exception {
    String name = "shovel" + ++count;
    try (Channel from = ours.connection.createChannel();
        Channel to = theirs.connection.createChannel()) {
      to.exchangeDeclare(name, "headers");
      to.queueDeclare(name, true, false, false, null);
      to.queueBind(name, name, "", Map.of("kind", "k0"));
      from.confirmSelect();
      from.queueDeclare(name, true, false, false, null);
      for (int i = 0; i < 300; i++) {
        var properties = new AMQP.BasicProperties.Builder().headers(Map.of("kind", "k" + i % 3));
        from.basicPublish("", name, properties.build(), new byte[1]);
      }
      from.waitForConfirmsOrDie(60_000);
      ours.api.put(
          name,
          "'src-uri':'amqp://','src-queue':'%s','dest-uri':'%s',%s%s'"
              .formatted(name, theirs.uri, destination, name));
      Await.until(
          "all messages",
          Duration.ofSeconds(60),
          () -> ours.api.status(name).toString().contains("\"forwarded\":100,\"unroutable\":200,"),
          () -> ours.api.status(name).toString());
      assertThat(to.messageCount(name)).isEqualTo(100);
    }
  }

  private static String pull(Channel from, String protocol, Map<String, Object> arguments)
      throws Exception {
    String name = "shovel" + ++count;
    from.confirmSelect();
    from.queueDeclare(name, true, false, false, arguments);
    String source = protocol.equals("amqp10") ? "'src-address':'/queues/" : "'src-queue':'";
    ours.api.put(
        name,
        "'src-protocol':'%s','src-uri':'%s',%s%s','src-prefetch-count':1,'on-invalid':'keep','dest-uri':'amqp://','dest-queue':'%s'"
            .formatted(protocol, theirs.uri, source, name, name));
    ours.api.awaitRunning(name);
    return name;
  }

  private static void assertNext(Channel to, String queue, int body) throws Exception {
    Await.until(
        "message " + body,
        Duration.ofSeconds(60),
        () -> to.messageCount(queue) > 0,
        () -> ours.api.status(queue).toString());
    assertThat(to.basicGet(queue, true).getBody()).containsExactly(body);
  }

  @ParameterizedTest
  @ValueSource(strings = {"amqp091", "amqp10"})
  void aStreamOfRabbitMqIsReadOnAfterEachPause(String protocol) throws Exception {
    try (Channel from = theirs.connection.createChannel();
        Channel to = ours.connection.createChannel()) {
      String name = pull(from, protocol, Map.of("x-queue-type", "stream"));
      for (byte i = 0; i < 2; i++) {
        ours.api.pause(name);
        from.basicPublish("", name, null, new byte[] {i});
        from.waitForConfirmsOrDie(60_000);
        ours.api.resume(name);
        assertNext(to, name, i);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"amqp091", "amqp10"})
  void anInvalidMessageOutlastsTheDeliveryLimitOfRabbitMq(String protocol) throws Exception {
    try (Channel from = theirs.connection.createChannel();
        Channel to = ours.connection.createChannel()) {
      String name = pull(from, protocol, Map.of("x-queue-type", "quorum", "x-delivery-limit", 1));
      Map<String, Object> invalid =
          Map.of("x-producer", "p", "x-sequence", 0, "x-producer-epoch", 1);
      from.basicPublish(
          "", name, new BasicProperties.Builder().headers(invalid).build(), new byte[0]);
      for (byte i = 0; i < 3; i++) {
        ours.api.resume(name);
        ours.api.awaitStatus(name, "stays in its queue");
        from.basicPublish("", name, null, new byte[] {i});
        assertNext(to, name, i);
        ours.api.pause(name);
        Await.until("it is back", Duration.ofSeconds(60), () -> from.messageCount(name) == 1);
      }
    }
  }

  private static String sourceInRabbitMq(String protocol, String queue) {
    String key = protocol.equals("amqp10") ? "'src-address':'/queues/" : "'src-queue':'";
    return "'src-uri':'%s','src-protocol':'%s',%s%s',".formatted(theirs.uri, protocol, key, queue);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anAutoDeleteSourceHasNoConsumerAndOutlastsAPause(boolean isDurable) throws Exception {
    String name = "auto" + ++count;
    try (Channel from = theirs.connection.createChannel();
        Channel to = ours.connection.createChannel()) {
      from.queueDeclare(name, isDurable, false, true, Map.of("x-single-active-consumer", true));
      to.queueDeclare(name, true, false, false, null);
      ours.api.put(
          name,
          sourceInRabbitMq("amqp091", name)
              + "'src-predeclared':true,'dest-uri':'amqp://','dest-queue':'%s'".formatted(name));
      from.basicPublish("", name, null, new byte[] {1});
      assertNext(to, name, 1);
      assertThat(from.consumerCount(name)).isZero();

      ours.api.pause(name);
      from.basicPublish("", name, null, new byte[] {2});
      ours.api.resume(name);

      assertNext(to, name, 2);
      ours.api.delete(name);
    }
  }

  /** The shovel gets the backlog only when what has kept the queue is no longer active there. */
  @Test
  void anAutoDeleteSourceOutlastsAChangeOfItsLastConsumer() throws Exception {
    String name = "auto" + ++count;
    try (Channel from = theirs.connection.createChannel();
        Channel to = ours.connection.createChannel()) {
      from.queueDeclare(name, true, false, true, Map.of("x-single-active-consumer", true));
      to.queueDeclare(name, true, false, false, null);
      to.queueDeclare(
          name + "-full",
          true,
          false,
          false,
          Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
      String client = from.basicConsume(name, (tag, one) -> {}, tag -> {});
      String keys =
          sourceInRabbitMq("amqp091", name)
              + "'src-predeclared':true,'dest-uri':'amqp://','dest-exchange':'','dest-exchange-key':";
      ours.api.put(name, keys + "'%s-full'".formatted(name));
      Await.until("its consumer", Duration.ofSeconds(60), () -> from.consumerCount(name) == 2);
      from.basicCancel(client);
      from.basicPublish("", name, null, new byte[] {1});
      ours.api.awaitStatus(name, "refused");

      ours.api.put(name, keys + "'%s'".formatted(name));

      assertNext(to, name, 1);
      ours.api.delete(name);
    }
  }

  /** During an alarm RabbitMQ takes no question at its address /management. */
  @ParameterizedTest
  @CsvSource({"amqp10,guest", "amqp091,reader"})
  void aShovelEmptiesItsSourceDuringAnAlarm(String protocol, String user) throws Exception {
    String name = "alarm" + ++count;
    rabbitMq.evaluate(
        """
        catch rabbit_auth_backend_internal:add_user(<<"reader">>, <<"guest">>, <<"test">>),
        rabbit_auth_backend_internal:set_permissions(
            <<"reader">>, <<"/">>, <<"^$">>, <<"^$">>, <<".*">>, <<"test">>).
        """);
    try (Channel from = theirs.connection.createChannel();
        Channel to = ours.connection.createChannel()) {
      from.confirmSelect();
      from.queueDeclare(name, true, false, false, null);
      to.queueDeclare(name, true, false, false, null);
      from.basicPublish("", name, null, new byte[] {1});
      from.waitForConfirmsOrDie(60_000);

      setAlarm(true);
      try {
        ours.api.put(
            name,
            sourceInRabbitMq(protocol, name).replace("//guest:", "//" + user + ":")
                + "'dest-uri':'amqp://','dest-queue':'%s'".formatted(name));
        assertNext(to, name, 1);
      } finally {
        setAlarm(false);
      }
      ours.api.delete(name);
    }
  }

  private static void setAlarm(boolean isOn) throws Exception {
    rabbitMq.evaluate(
        isOn
            ? "rabbit_alarm:set_alarm({{resource_limit, memory, node()}, []}), rabbit_alarm:get_alarms()."
            : "rabbit_alarm:clear_alarm({resource_limit, memory, node()}), rabbit_alarm:get_alarms().");
  }

  @ParameterizedTest
  @CsvSource({"amqp091,local", "amqp091,amqp091", "amqp091,amqp10", "amqp10,amqp10"})
  void aMessageArrivesAfterItsProducersFloorAndEpochHavePassedIt(String in, String out)
      throws Exception {
    String name = "numbered" + ++count;
    try (Channel from = theirs.connection.createChannel();
        Channel to = ours.connection.createChannel()) {
      from.queueDeclare(name, true, false, false, null);
      to.queueDeclare(name, true, false, false, null);
      to.basicPublish("", name, numbered(3, 2), new byte[] {3});
      assertNext(to, name, 3);
      from.basicPublish("", name, numbered(1, 1), new byte[] {1});
      from.basicPublish("", name, numbered(2, 2), new byte[] {2});

      String key = out.equals("amqp10") ? "'dest-address':'/queues/" : "'dest-queue':'";
      ours.api.put(
          name,
          sourceInRabbitMq(in, name)
              + "'dest-uri':'%s','dest-protocol':'%s',%s%s'".formatted(ours.uri, out, key, name));

      assertNext(to, name, 1);
      assertNext(to, name, 2);
      ours.api.delete(name);
    }
  }

  private static BasicProperties numbered(int number, int epoch) {
    Map<String, Object> headers =
        new HashMap<>(Map.of("x-producer", "p", "x-producer-epoch", epoch));
    headers.putAll(Map.of("x-sequence", number, "x-sequence-floor", number));
    return new BasicProperties.Builder().headers(headers).build();
  }

  /** A requeue would drop the message, and a consumer would delete the auto-delete queue. */
  @Test
  void theSourcesInRabbitMqDoNotExpireWhileTheDestinationIsMissing() throws Exception {
    try (Channel from = theirs.connection.createChannel();
        Channel to = ours.connection.createChannel()) {
      from.confirmSelect();
      List<String> names = new ArrayList<>();
      for (String source :
          List.of("'src-queue':'", "'src-protocol':'amqp10','src-address':'/queues/")) {
        for (int kind = 0; kind < 4; kind++) {
          boolean isQuorum = kind % 2 == 0;
          // RabbitMQ cuts the type off an error with a long name.
          String name = "expiring" + ++count + "x".repeat(kind < 2 ? 0 : 180);
          names.add(name);
          Map<String, Object> quorum = Map.of("x-queue-type", "quorum", "x-delivery-limit", 0);
          from.queueDeclare(name, true, false, !isQuorum, isQuorum ? quorum : null);
          from.basicPublish("", name, null, new byte[] {1});
          ours.api.put(
              name,
              "'dest-uri':'amqp://','dest-predeclared':true,'reconnect-delay':0.2,"
                  + "'src-uri':'%s',%s%s','dest-queue':'%s'"
                      .formatted(theirs.uri, source, name, name));
        }
      }
      from.waitForConfirmsOrDie(60_000);

      theirs.api.outlastExpiry("expiring");

      for (String name : names) {
        to.queueDeclare(name, true, false, false, null);
        assertNext(to, name, 1);
        ours.api.delete(name);
      }
    }
  }

  private static List<String> observe(Side runner, Side other, String route, String keys)
      throws Exception {
    String name = "shovel" + ++count;
    String in = name + "-in";
    String out = name + "-out";
    Side source = route.equals("pull") ? other : runner;
    Side target = route.equals("push") ? other : runner;
    List<String> seen = new ArrayList<>();
    try (Channel from = source.connection.createChannel();
        Channel to = target.connection.createChannel()) {
      declare(from, in);
      declare(to, out);
      runner.api.put(
          name,
          "'src-uri':'%s','dest-uri':'%s',%s"
              .formatted(
                  source == runner ? "amqp://" : source.uri,
                  target == runner ? "amqp://" : target.uri,
                  keys.replace("IN", in).replace("OUT", out)));
      // With such a destination RabbitMQ keeps the state "flow" of its start while it is idle.
      if (!keys.contains("dest-address")) {
        runner.api.awaitRunning(name);
        seen.add(describe(runner.api.status(name)));
      }
      for (int i = 0; i < MESSAGES; i++) {
        from.basicPublish(in, "a." + i, properties(i), ("body " + i).getBytes(UTF_8));
      }
      Await.until(
          "all have arrived", Duration.ofSeconds(60), () -> to.messageCount(out) == MESSAGES);
      for (int i = 0; i < MESSAGES; i++) {
        seen.add(describe(to.basicGet(out, true)));
      }
      if (keys.contains("delete-after")) {
        Await.until("it deletes itself", Duration.ofSeconds(60), () -> !runner.api.has(name));
      }
    }
    return seen.stream()
        .map(text -> text.replace(name, "NAME").replaceAll("[0-9.]{7,}:[0-9]+", "OTHER"))
        .toList();
  }

  private static void declare(Channel channel, String name) throws Exception {
    channel.exchangeDeclare(name, "topic");
    channel.queueDeclare(name, true, false, false, null);
    channel.queueBind(name, name, "#");
  }

  private static BasicProperties properties(int number) {
    BasicProperties.Builder properties = new BasicProperties.Builder();
    return switch (number) {
      case 0 -> properties.build();
      case 1 ->
          properties
              .contentType("text/plain")
              .contentEncoding("utf-8")
              .deliveryMode(2)
              .priority(5)
              .correlationId("c")
              .replyTo("r")
              .expiration("600000")
              .messageId("m")
              .timestamp(new Date(1_000_000))
              .type("t")
              .userId("guest")
              .appId("a")
              .build();
      case 2 ->
          properties
              .headers(Map.of("i", 1, "l", 2L, "s", "é", "t", Map.of("b", true), "a", List.of(1.5)))
              .build();
      default ->
          properties
              .headers(
                  Map.of(
                      "x-shovelled",
                      List.of(Map.of("shovel-name", "earlier")),
                      "x-shovelled-timestamp",
                      7L))
              .build();
    };
  }

  private static String describe(JsonObject status) {
    Map<String, String> fields = new TreeMap<>();
    status.entrySet().forEach(field -> fields.put(field.getKey(), field.getValue().toString()));
    fields.values().removeIf("null"::equals);
    // Only Quorate has these fields.
    List.of("exactly_once", "unroutable", "src_vhost", "dest_vhost").forEach(fields::remove);
    List.of("node", "timestamp").forEach(key -> fields.replace(key, "any"));
    return fields.toString();
  }

  private static String describe(GetResponse got) {
    return String.join(
        " ",
        got.getEnvelope().getExchange(),
        got.getEnvelope().getRoutingKey(),
        got.getProps().builder().headers(null).build().toString(),
        describe("", got.getProps().getHeaders()),
        new String(got.getBody(), UTF_8));
  }

  private static String describe(String key, Object value) {
    if (value instanceof Map<?, ?> table) {
      Map<Object, String> sorted = new TreeMap<>();
      table.forEach((name, inner) -> sorted.put(name, describe(name.toString(), inner)));
      return sorted.toString();
    } else if (value instanceof List<?> list) {
      return list.stream().map(inner -> describe("", inner)).toList().toString();
    } else if (value == null) {
      return "none";
    }
    boolean varies =
        key.endsWith("shovelled-by") || (value instanceof Long time && time > 1_000_000);
    return value.getClass().getSimpleName() + (varies ? "" : " " + value);
  }
}
