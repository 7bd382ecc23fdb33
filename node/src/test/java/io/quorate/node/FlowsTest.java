package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static io.quorate.node.NodeFixture.body;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Who uses what. */
@Tag("admin")
@Timeout(180)
class FlowsTest extends ThreeNodeFixture {

  private Connection connect(int node, String name) throws Exception {
    return NodeFixture.factory(nodes.node(node).amqpPort()).newConnection(name);
  }

  private static void send(Channel channel, String exchange, String key, int count)
      throws Exception {
    channel.confirmSelect();
    for (int i = 0; i < count; i++) {
      channel.basicPublish(exchange, key, null, body(""));
    }
    channel.waitForConfirmsOrDie(60_000);
  }

  /** Each element of one of RabbitMQ's fields, as the name of its end and its count. */
  private static List<String> field(JsonObject of, String name, String end, String event) {
    return of.getAsJsonArray(name).asList().stream()
        .map(JsonElement::getAsJsonObject)
        .map(
            one ->
                one.getAsJsonObject(end).get("name").getAsString()
                    + " "
                    + one.getAsJsonObject("stats").get(event))
        .toList();
  }

  private String nameOf(String given) throws Exception {
    return JsonParser.parseString(api.succeed("GET", "connections?filter=" + given, ""))
        .getAsJsonArray()
        .get(0)
        .getAsJsonObject()
        .get("name")
        .getAsString();
  }

  private static String escape(String name) {
    return URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
  }

  @Test
  void queuesExchangesAndChannelsShowEachOther() throws Exception {
    channel.exchangeDeclare("f.shop", "topic");
    declare("f.orders", null, List.of("direct"));
    channel.queueBind("f.orders", "f.shop", "order.*");
    try (Connection flooder = connect(2, "flooder");
        Connection worker = connect(3, "worker")) {
      Channel flooding = flooder.createChannel();
      send(flooding, "f.shop", "order.new", 50);
      send(flooding, "f.shop", "ordre.new", 2);
      Channel working = worker.createChannel();
      working.basicAck(working.basicGet("f.orders", false).getEnvelope().getDeliveryTag(), false);
      String flooderName = nameOf("flooder");
      String workerChannel = nameOf("worker") + " (1)";

      JsonObject queue = api.get("queues/%2F/f.orders");
      assertThat(field(queue, "incoming", "exchange", "publish"))
          .containsExactlyInAnyOrder("f.shop 50", " 1");
      assertThat(field(queue, "deliveries", "channel_details", "deliver_get"))
          .containsExactly(workerChannel + " 1");
      JsonObject exchange = api.get("exchanges/%2F/f.shop");
      assertThat(field(exchange, "incoming", "channel_details", "publish"))
          .containsExactly(flooderName + " (1) 52");
      assertThat(field(exchange, "outgoing", "queue", "publish")).containsExactly("f.orders 50");
      JsonObject publisher = api.get("channels/" + escape(flooderName + " (1)"));
      assertThat(field(publisher, "publishes", "exchange", "publish")).containsExactly("f.shop 52");
      assertThat(publisher.get("message_stats").toString())
          .contains("\"publish\":52", "\"confirm\":52", "\"drop_unroutable\":2");
      assertThat(
              field(
                  api.get("channels/" + escape(workerChannel)),
                  "deliveries",
                  "queue",
                  "deliver_get"))
          .containsExactly("f.orders 1");
      assertThat(api.get("connections/" + escape(flooderName)).get("message_stats").toString())
          .contains("\"publish\":52");

      assertThat(quorate.succeed("queue show f.orders"))
          .containsPattern(
              "FILLED BY EXCHANGE MESSAGES PER SECOND\n.*'flooder' from \\S+ f.shop 50 ")
          .containsPattern("CONSUMED BY .*\n.*'worker' from \\S+ 1 ");
      assertThat(quorate.succeed("exchange show f.shop"))
          .containsPattern(
              "UNROUTABLE KEY .*\nordre.new 2 \\S+ user 'guest', AMQP 0-9-1 connection 'flooder'");
      assertThat(quorate.succeed("connection show " + flooderName.split(" ")[0]))
          .contains("1 f.shop 52", "1 f.orders 50");

      awaitAsserted(
          () -> {
            send(flooding, "f.shop", "order.new", 1);
            return assertThat(quorate.succeed("queue show f.orders"))
                .containsPattern("'flooder' .* [1-9][0-9]*\\.[0-9]\n");
          });
    }
  }

  @Test
  void closedConnectionsAndDeadLettersShowUpToo() throws Exception {
    declare("g.parked", null, List.of());
    declare(
        "g.orders",
        Map.of(
            "x-message-ttl",
            0,
            "x-dead-letter-exchange",
            "",
            "x-dead-letter-routing-key",
            "g.parked"),
        List.of());
    for (int i = 0; i < 3; i++) {
      try (Connection brief = connect(2, "script")) {
        send(brief.createChannel(), "", "g.orders", 1);
      }
    }

    awaitAsserted(
        () ->
            assertThat(
                    quorate.succeed("queue show g.orders") + quorate.succeed("queue show g.parked"))
                .contains("user 'guest', closed connections from 127.0.0.1 (default) 3 ")
                .contains("dead letters of queue 'g.orders' (default) 3 "));
  }

  /** The rate of each route, by its ends. */
  private Map<String, Double> rates(String centre) throws Exception {
    Map<String, Double> rates = new HashMap<>();
    for (JsonElement element :
        api.get("quorate/v1/vhosts/%2F/map" + centre).getAsJsonArray("routes")) {
      JsonObject route = element.getAsJsonObject();
      rates.put(
          route.get("from").getAsString() + " > " + route.get("to").getAsString(),
          route.get("per_second").getAsDouble());
    }
    return rates;
  }

  @Test
  void theMapHasTheCurrentRateOfEachHop() throws Exception {
    channel.exchangeDeclare("m.rest", "fanout");
    channel.exchangeDeclare(
        "m.orders", "topic", false, false, Map.of("alternate-exchange", "m.rest"));
    channel.exchangeDeclare("m.notify", "fanout");
    for (String key : numbers(6)) {
      channel.exchangeBind("m.notify", "m.orders", "key" + key);
    }
    declare("m.parked", null, List.of());
    declare("m.copy", null, List.of());
    declare(
        "m.mail",
        Map.of(
            "x-message-ttl",
            0,
            "x-dead-letter-exchange",
            "",
            "x-dead-letter-routing-key",
            "m.parked"),
        List.of());
    channel.queueBind("m.mail", "m.notify", "");
    api.succeed(
        "PUT",
        "parameters/shovel/%2F/m.shovel",
        "{'value':{'src-uri':'amqp://','src-queue':'m.parked','dest-uri':'amqp://','dest-queue':'m.copy'}}");
    String between = "exchange:m.orders > exchange:m.notify";
    String intoQueue = "exchange:m.notify > queue:m.mail";
    String[] others = {
      "exchange:m.orders > exchange:m.rest",
      "queue:m.mail > queue:m.parked",
      "queue:m.parked > bridge:m.shovel",
      "bridge:m.shovel > queue:m.copy"
    };
    try (Connection shop = connect(2, "shop")) {
      Channel sending = shop.createChannel();
      awaitAsserted(
          () -> {
            send(sending, "m.orders", "key1", 10);
            send(sending, "m.orders", "other", 1);
            Map<String, Double> rates = rates("?exchange=m.orders");
            assertThat(rates).extractingByKeys(others).allMatch(rate -> rate > 0);
            assertThat(rates.get(between)).isPositive();
            assertThat(rates).doesNotContainKey("exchange: > queue:m.parked");
            return assertThat(rates.get(intoQueue))
                .isCloseTo(rates.get(between), withinPercentage(20));
          });
      assertThat(quorate.succeed("map --exchange m.orders"))
          .containsPattern(
              "exchange m.orders exchange m.notify binding [0-9.]+ (key\\d, ){5}key\\d\n")
          .contains("queue m.mail queue m.parked dead letter");

      awaitAsserted(() -> assertThat(rates("?exchange=m.orders").values()).containsOnly(0.0));
    }
  }

  @Test
  void aUserWithoutMonitoringSeesOnlyASumOfOtherUsers() throws Exception {
    api.succeed(
        "PUT",
        "users/clerk",
        "{'password_hash':'%s','tags':'management'}".formatted(ApiCalls.quickHash("x")));
    ApiCalls clerk = new ApiCalls(nodes.api(3), "clerk:x");
    declare("h.orders", null, numbers(4));
    publish("amq.topic", "h.private", "");
    assertThat(clerk.status("GET", "quorate/v1/queues/%2F/h.orders/flows")).isIn(401, 403, 404);

    api.succeed("PUT", "permissions/%2F/clerk", "{'configure':'','write':'','read':''}");
    String others = escape(nameOf("guest"));
    assertThat(clerk.get("quorate/v1/queues/%2F/h.orders/flows").toString())
        .contains("\"messages\":4")
        .doesNotContain("guest");
    assertThat(clerk.get("quorate/v1/exchanges/%2F/amq.topic/flows").toString())
        .doesNotContain("h.private", "guest");
    assertThat(clerk.get("quorate/v1/connections/" + others + "/flows").getAsJsonArray("flows"))
        .isEmpty();
    assertThat(api.get("quorate/v1/connections/" + others + "/flows").getAsJsonArray("flows"))
        .isNotEmpty();
  }
}
