package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The events of three nodes. EventsIT compares their headers with RabbitMQ's. */
@Tag("admin")
@Timeout(180)
class EventExchangeTest {
  private static final String EXCHANGE = "amq.rabbitmq.event";
  private static final String USER = "user_who_performed_action";
  private static final String ODD = "a\"\\\t\u202eb";

  private record Event(String key, Map<String, Object> headers) {
    String get(String header) {
      return String.valueOf(headers.get(header));
    }
  }

  @TempDir static Path directory;
  private static TestNodes nodes;

  private final BlockingQueue<Event> events = new LinkedBlockingQueue<>();
  private final ApiCalls api = new ApiCalls(nodes.api(2), "guest:guest");
  private Connection listener;

  @BeforeAll
  static void start() throws Exception {
    // Events and arrival times are off by default.
    nodes =
        TestNodes.startSteady(directory, Map.of("events.vhost", "/", "amqp.timestamps", "keep"));
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @BeforeEach
  void connect() throws Exception {
    listener = nodes.connect(1);
  }

  @AfterEach
  void disconnect() throws IOException {
    listener.close();
  }

  private void listen(String... keys) throws IOException {
    Channel channel = listener.createChannel();
    String queue = channel.queueDeclare().getQueue();
    channel.basicConsume(
        queue,
        true,
        (tag, one) ->
            events.add(
                new Event(one.getEnvelope().getRoutingKey(), one.getProperties().getHeaders())),
        tag -> {});
    for (String key : keys) {
      channel.queueBind(queue, EXCHANGE, key);
    }
  }

  /** The next events that fit, whatever nodes they come from. */
  private List<Event> take(int count, Predicate<Event> fits) throws InterruptedException {
    List<Event> taken = new ArrayList<>();
    while (taken.size() < count) {
      Event event = events.poll(60, TimeUnit.SECONDS);
      assertThat(event).as("after %s", taken).isNotNull();
      if (fits.test(event)) {
        taken.add(event);
      }
    }
    return taken;
  }

  @Test
  void theClusterReportsEachChangeOnceWithItsUser() throws Exception {
    listen("queue.*");
    for (int node = 1; node <= 3; node++) {
      try (Connection here = nodes.connect(node);
          Connection there = nodes.connect(1 + node % 3)) {
        for (Connection again : List.of(here, there)) {
          again.createChannel().queueDeclare(ODD + node, true, false, false, Map.of());
        }
        there.createChannel().queueDelete(ODD + node);
      }
      String name = ODD + node;
      assertThat(take(2, event -> event.get("name").startsWith(ODD)))
          .allMatch(event -> event.get("name").equals(name) && event.get(USER).equals("guest"))
          .extracting(Event::key)
          .containsExactlyInAnyOrder("queue.created", "queue.deleted");
    }
  }

  @Test
  void connectionsAndConsumersOfOtherProtocolsAreReported() throws Exception {
    listener.createChannel().queueDeclare("of-1.0", true, false, false, Map.of());
    listen("connection.*", "consumer.*");
    int port = nodes.node(3).amqpPort();

    MqttClient device =
        new MqttClient("tcp://127.0.0.1:" + port, "device", new MemoryPersistence());
    device.connect();
    device.subscribe("a/b", 1);
    assertThat(take(2, event -> isAbout(event, "device")).get(0).get("protocol"))
        .isEqualTo("{'MQTT',{3,1,1}}");
    device.disconnect();
    device.close();
    assertThat(take(2, event -> isAbout(event, "device")))
        .extracting(Event::key)
        .containsExactly("consumer.deleted", "connection.closed");

    try (var environment = new AmqpEnvironmentBuilder().build();
        var client = environment.connectionBuilder().port(port).name("of-1.0").build()) {
      client.consumerBuilder().queue("of-1.0").messageHandler((context, message) -> {}).build();
    }
    assertThat(take(4, event -> isAbout(event, "of-1.0")))
        .extracting(Event::key)
        .containsExactly(
            "connection.created", "consumer.created", "consumer.deleted", "connection.closed");
  }

  @Test
  void aClientOfStompIsReportedAndSeesTheArrivalOfItsMessage() throws Exception {
    listen("connection.created", "consumer.created");
    try (Socket socket = new Socket("127.0.0.1", nodes.node(2).amqpPort())) {
      socket.setSoTimeout(60_000);
      String frames =
          "CONNECT\naccept-version:1.2\nlogin:guest\npasscode:guest\n\n\0"
              + "SUBSCRIBE\nid:1\ndestination:/queue/stomp\n\n\0"
              + "SEND\ndestination:/queue/stomp\n\n\0";
      socket.getOutputStream().write(frames.getBytes(StandardCharsets.UTF_8));

      assertThat(take(2, event -> event.toString().matches("(?i).*stomp.*")))
          .extracting(event -> event.get("protocol") + " " + event.get("queue"))
          .containsExactly("{'STOMP',{1,2}} null", "null stomp");
      Scanner received = new Scanner(socket.getInputStream(), StandardCharsets.UTF_8);
      assertThat(received.useDelimiter("\0").next()).startsWith("CONNECTED");
      assertThat(received.next()).contains("\ntimestamp:", "\ntimestamp_in_ms:");
    }
  }

  private static boolean isAbout(Event event, String name) {
    return (event.get("client_properties") + event.get("queue")).contains(name);
  }

  @Test
  void aClientNeitherForgesNorHidesItsEvents() throws Exception {
    listen("connection.created", "user.authentication.failure");
    ConnectionFactory factory = new ConnectionFactory();
    factory.setPort(nodes.node(2).amqpPort());
    factory.setClientProperties(Map.of("quoted", "\">>},\\", "odd", "\n\u202e"));
    factory.newConnection(ODD).close();
    Event opened = take(1, event -> event.get("user_provided_name").contains(ODD)).get(0);
    assertThat(opened.get("client_properties"))
        .contains("{<<\"quoted\">>,longstr,<<\"\\\">>},\\\\\">>}", "longstr,<<10,226,128,174>>}");

    factory.setClientProperties(Map.of("large", "ü".repeat(1_500)));
    factory.newConnection("large").close();
    Event large = take(1, event -> event.get("user_provided_name").contains("large")).get(0);
    assertThat(large.get("omitted")).isEqualTo("[client_properties]");

    factory.setUsername(ODD);
    factory.setPassword("secret");
    factory.setHandshakeTimeout(60_000); // by default the client gives the refusal five seconds
    assertThatThrownBy(factory::newConnection).isInstanceOf(IOException.class);
    Event refused = take(1, event -> event.key().endsWith("failure")).get(0);
    assertThat(refused.get("name")).isEqualTo(ODD);
    assertThat(refused.toString()).doesNotContain("secret");

    Channel channel = listener.createChannel();
    channel.confirmSelect();
    channel.basicPublish(EXCHANGE, "user.created", null, new byte[0]);
    assertThatThrownBy(channel::waitForConfirms).hasMessageContaining("internal exchange");
  }

  @Test
  void anotherVirtualHostHasNoSuchExchange() throws Exception {
    api.succeed("PUT", "vhosts/other", "");
    api.succeed("PUT", "queues/other/q", "{'durable': true}");

    assertThat(api.succeed("GET", "exchanges/%2F", "")).contains(EXCHANGE);
    assertThat(api.succeed("GET", "exchanges/other", "")).doesNotContain(EXCHANGE);
    assertThat(api.status("GET", "exchanges/other/" + EXCHANGE)).isEqualTo(404);
    assertThat(api.send("POST", "bindings/other/e/" + EXCHANGE + "/q/q", "{}").statusCode())
        .isEqualTo(404);
  }

  @Test
  void anImportCanBindToItAndAFullQueueCostsOnlyEvents() throws Exception {
    api.succeed(
        "POST",
        "definitions",
        """
        {'queues': [{'vhost': '/', 'name': 'full', 'durable': true,
                     'arguments': {'x-max-length': 0, 'x-overflow': 'reject-publish'}}],
         'bindings': [{'vhost': '/', 'source': 'amq.rabbitmq.event', 'destination': 'full',
                       'destination_type': 'queue', 'routing_key': 'policy.set'}]}""");

    for (int i = 0; i < 2; i++) {
      api.succeed("PUT", "policies/%2F/p" + i, "{'pattern': '^$', 'definition': {'expires': 9}}");
    }

    ApiCalls node = new ApiCalls("http://127.0.0.1:" + nodes.node(2).httpPort() + "/", "");
    Pattern dropped = Pattern.compile("quorate_events_total\\{outcome=\"dropped\"} [12]");
    while (!dropped.matcher(node.succeed("GET", "metrics", "")).find()) {
      Thread.sleep(50);
    }
  }
}
