package io.quorate.node;

import static io.quorate.testing.Polling.within;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.DefaultConsumer;
import io.quorate.admin.Json;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The figures that Netdata, Datadog, Zabbix and Telegraf read, with clients on several nodes. */
@Tag("admin")
@Timeout(180)
class HttpFiguresTest {

  @TempDir static Path directory;

  private static TestNodes nodes;
  private static ApiCalls api;

  private final List<Connection> connections = new ArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.startSteady(directory, Map.of());
    api = new ApiCalls(nodes.api(1), "guest:guest");
  }

  @BeforeEach
  void createVhost() throws Exception {
    api.succeed("PUT", "vhosts/v", "");
  }

  @AfterEach
  void deleteVhost() throws Exception {
    connections.forEach(Connection::abort);
    api.succeed("DELETE", "vhosts/v", "");
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  private Channel channel(int node) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setPort(nodes.node(node).amqpPort());
    factory.setVirtualHost("v");
    Connection connection = factory.newConnection();
    connections.add(connection);
    return connection.createChannel();
  }

  @Test
  void exchangesAndVirtualHostsAddUpTheirTrafficOnAllNodes() throws Exception {
    Channel second = channel(2);
    Channel third = channel(3);
    second.exchangeDeclare("x", "fanout");
    for (String queue : List.of("a", "b")) {
      second.queueDeclare(queue, true, false, false, null);
      second.queueBind(queue, "x", "");
    }
    second.confirmSelect();
    second.basicPublish("x", "", null, new byte[1]);
    second.basicPublish("amq.direct", "", true, null, new byte[1]);
    second.basicPublish("amq.direct", "", false, null, new byte[1]);
    second.basicPublish("amq.direct", "", false, null, new byte[1]);
    second.waitForConfirmsOrDie(60_000);
    api.succeed("POST", "exchanges/v/x/publish", "{'routing_key': '', 'payload': 'p'}");
    third.txSelect();
    third.basicPublish("x", "", null, new byte[1]);
    third.basicAck(third.basicGet("a", false).getEnvelope().getDeliveryTag(), false);
    third.txCommit();
    second.basicAck(second.basicGet("a", false).getEnvelope().getDeliveryTag(), false);
    second.basicGet("a", true);
    second.basicGet("a", true);
    second.basicQos(1);
    second.basicConsume("b", new DefaultConsumer(second));

    expect("exchanges/v/x", "message_stats.", "publish_in=3 publish_out=6");
    expect("exchanges/v/amq.direct", "message_stats.", "publish_in=3 publish_out=0");
    expect("exchanges/v/amq.topic", "", "message_stats=null");
    expect("vhosts/v", "", "messages=3 messages_ready=2 messages_unacknowledged=1");
    String traffic =
        "publish=6 confirm=5 return_unroutable=1 drop_unroutable=2 get=2 get_no_ack=1 get_empty=1"
            + " deliver=1 deliver_no_ack=0 deliver_get=4 ack=2";
    expect("vhosts/v", "message_stats.", traffic);
    expect("vhosts/%2F", "", "messages=0 message_stats.publish=0");
    assertThat(api.succeed("GET", "exchanges", "")).contains("\"publish_out\":6");
    assertThat(api.succeed("GET", "vhosts", "")).contains("\"publish\":6");
    assertThat(api.succeed("GET", "vhosts?disable_stats=true", "")).doesNotContain("messages");

    second.queueDelete("a");
    expect("vhosts/v", "message_stats.", traffic);
    second.exchangeDelete("x");
    await(() -> api.succeed("GET", "exchanges", "").contains("\"publish_out\":6"), false);
    second.exchangeDeclare("x", "fanout");
    expect("exchanges/v/x", "", "message_stats=null");
  }

  @Test
  void anExchangeHasARateAndTheClusterKeepsTheCountsOfADeletedVirtualHost() throws Exception {
    Channel channel = channel(2);
    await(
        () -> {
          channel.basicPublish("amq.topic", "", null, new byte[1]);
          String rate = "message_stats.publish_in_details.rate";
          JsonElement value = Json.at(api.get("exchanges/v/amq.topic"), rate);
          return value != null && value.getAsDouble() > 0;
        },
        true);
    long published = number(api.get("vhosts/v"), "message_stats.publish");

    deleteVhost();
    createVhost();

    expect("vhosts/v", "message_stats.", "publish=0");
    await(() -> number(api.get("overview"), "message_stats.publish") >= published, true);
  }

  @Test
  void aQueueTellsItsBytesAndItsKindsOfDeliveries() throws Exception {
    Channel channel = channel(2);
    channel.queueDeclare("q", false, false, false, null);
    channel.basicGet("q", true);
    channel.confirmSelect();
    for (int second = 1; second <= 5; second++) {
      var properties = new AMQP.BasicProperties.Builder().timestamp(new Date(second * 1_000L));
      channel.basicPublish("", "q", properties.build(), new byte[100]);
    }
    channel.waitForConfirmsOrDie(60_000);
    channel.basicGet("q", true);
    channel.basicReject(channel.basicGet("q", false).getEnvelope().getDeliveryTag(), true);
    channel.basicAck(channel.basicGet("q", false).getEnvelope().getDeliveryTag(), false);
    channel.basicQos(1);
    channel.basicConsume("q", new DefaultConsumer(channel));

    expect(
        "queues/v/q",
        "",
        "message_bytes=300 message_bytes_ready=200 message_bytes_unacknowledged=100"
            + " message_bytes_ram=300 messages_ram=3 messages_paged_out=0 messages_persistent=0"
            + " head_message_timestamp=3");
    channel.basicConsume("q", true, new DefaultConsumer(channel));
    expect(
        "queues/v/q",
        "message_stats.",
        "publish=5 get=2 get_no_ack=1 get_empty=1 deliver=1 deliver_no_ack=2 deliver_get=6"
            + " redeliver=1 ack=1");
    await(() -> api.get("queues/v/q").has("idle_since"), true);
    assertThat(number(api.get("overview"), "churn_rates.queue_created")).isPositive();
  }

  @Test
  void onlyTheSingleActiveConsumerIsActive() throws Exception {
    Channel first = channel(2);
    Channel next = channel(3);
    first.queueDeclare(
        "q",
        true,
        false,
        false,
        Map.of("x-single-active-consumer", true, "x-consumer-timeout", 600_000));
    first.queueDeclare("shared", true, false, false, null);
    first.basicConsume("q", false, "a", new DefaultConsumer(first));
    first.basicPublish("", "q", null, new byte[1]);
    expect("queues/v/q", "", "messages_unacknowledged=1 messages_persistent=1");
    next.basicConsume("q", false, "b", new DefaultConsumer(next));
    next.basicConsume("shared", false, "c", new DefaultConsumer(next));

    await(() -> activity(details("queues/v/q")), "a true single_active, b false waiting");
    await(
        () -> activity(JsonParser.parseString(api.succeed("GET", "consumers", ""))),
        "a true single_active, b false waiting, c true up");
    expect("queues/v/q", "", "single_active_consumer_tag=\"a\"");

    first.close();
    await(() -> activity(details("queues/v/q")), "b true single_active");
    JsonObject consumer = details("queues/v/q").getAsJsonArray().get(0).getAsJsonObject();
    assertThat(number(consumer, "consumer_timeout")).isEqualTo(600_000);
    String name = Json.at(consumer, "channel_details.name").getAsString();
    String path = URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
    await(() -> activity(details("channels/" + path)), "b true single_active, c true up");
  }

  private static JsonElement details(String path) throws Exception {
    return api.get(path).get("consumer_details");
  }

  private static String activity(JsonElement consumers) {
    return consumers.getAsJsonArray().asList().stream()
        .map(
            one ->
                Stream.of("consumer_tag", "active", "activity_status")
                    .map(field -> one.getAsJsonObject().get(field).getAsString())
                    .collect(Collectors.joining(" ")))
        .sorted()
        .collect(Collectors.joining(", "));
  }

  private static long number(JsonObject object, String path) {
    return Json.at(object, path).getAsLong();
  }

  /** Waits for figures such as {@code publish=2 ack=1}, whose paths begin with a prefix. */
  private static void expect(String path, String prefix, String figures) throws Exception {
    await(
        () -> {
          JsonObject reply = api.get(path);
          return Stream.of(figures.split(" "))
              .map(figure -> figure.substring(0, figure.indexOf('=')))
              .map(name -> name + "=" + Json.at(reply, prefix + name))
              .collect(Collectors.joining(" "));
        },
        figures);
  }

  private static <T> void await(Callable<T> value, T expected) {
    within(Duration.ofSeconds(30))
        .pollInterval(Duration.ofMillis(100))
        .untilAsserted(() -> assertThat(value.call()).isEqualTo(expected));
  }
}
