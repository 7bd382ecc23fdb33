package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.raftqueue.system.FreePort;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The records of one node: which protocols they have, what they lack, and how long they last. */
@Tag("admin")
@Timeout(180)
class MessageRecordsTest extends NodeFixture {

  private String find(String options) {
    return new CommandCalls(node).succeed("message find " + options);
  }

  private List<Path> files() throws Exception {
    try (Stream<Path> all = Files.list(directory.resolve("data/cluster/records"))) {
      return all.toList();
    }
  }

  @Test
  void theyHaveTheClientsOfMqttAndStomp() throws Exception {
    int mqtt = FreePort.reserve();
    int stomp = FreePort.reserve();
    settings.putAll(Map.of("mqtt.port", "" + mqtt, "stomp.port", "" + stomp));
    start();
    try (MqttDevice device = new MqttDevice(mqtt, true).hello(new MqttDevice.Hello("sensor-7"));
        Socket socket = new Socket("127.0.0.1", stomp)) {
      assertThat(device.connack()).isZero();
      device.subscribe(0, "home/#").publish(MqttDevice.QOS_1, "home/door", "open");
      device.message();
      socket
          .getOutputStream()
          .write(
              body(
                  "CONNECT\naccept-version:1.2\nlogin:guest\npasscode:guest\n\n\0"
                      + "SEND\ndestination:/topic/home.light\namqp-message-id:from-stomp\nreceipt:1\n\non\0"));
      BufferedReader frames =
          new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
      assertThat(frames.lines().filter(line -> line.contains("RECEIPT")).findFirst()).isPresent();
      device.message();
    }

    assertThat(find("--routing-key home.door"))
        .containsPattern("published by user 'guest', MQTT \\S+ connection 'sensor-7' from")
        .containsPattern(
            "delivered from queue 'mqtt-subscription-sensor-7\\S*' to user 'guest', MQTT")
        .doesNotContain("Note:");
    assertThat(find("--id from-stomp"))
        .contains("published by user 'guest', STOMP", "routing key 'home.light'", "'sensor-7'");
  }

  @Test
  void theyHaveNoSecretsOutlastARestartAndEndWithTheSetting() throws Exception {
    start();
    new CommandCalls(node).succeed("queue declare orders");
    callApi("PUT", "users/shop", "{\"password\":\"planted-password\",\"tags\":\"\"}");
    callApi("PUT", "permissions/%2F/shop", "{\"configure\":\"\",\"write\":\".*\",\"read\":\".*\"}");
    var factory = factory(node.amqpPort());
    factory.setUsername("shop");
    factory.setPassword("planted-password");
    try (Connection connection = factory.newConnection();
        Channel channel = connection.createChannel()) {
      channel.confirmSelect();
      BasicProperties properties =
          new BasicProperties.Builder()
              .messageId("order-1")
              .headers(Map.of("authorization", "planted-token"))
              .build();
      channel.basicPublish("", "orders", properties, body("planted-body"));
      channel.waitForConfirmsOrDie(60_000);
    }
    node.close();
    StringBuilder stored = new StringBuilder();
    for (Path file : files()) {
      stored.append(Files.readString(file, StandardCharsets.ISO_8859_1));
    }
    assertThat(stored).contains("order-1").doesNotContain("planted");

    start();
    new CommandCalls(node).succeed("message get orders --ack");
    assertThat(find("--id order-1"))
        .containsOnlyOnce("stored in queue 'orders'")
        .contains(
            "published by user 'shop'", "fetched from queue 'orders' by admin API", "acknowledged")
        .doesNotContain("Gap:", "Note:");

    node.close();
    settings.put("records.max-bytes", "0");
    start();
    assertThat(find("--id order-1"))
        .contains(
            "No record matches.", "node 1 has no records, because records.max-bytes is 0 there");
    awaitAsserted(() -> assertThat(files()).hasSize(0));
  }

  private static long coveredSinceMs(ApiCalls api) throws Exception {
    return api.get("quorate/v1/messages?id=any").get("covered_since_ms").getAsLong();
  }

  @Test
  void theyReachBackOnlyToTheRemovalOfANode() throws Exception {
    try (TestNodes nodes = TestNodes.startSteady(directory, Map.of())) {
      ApiCalls api = new ApiCalls(nodes.api(1), "guest:guest");
      CommandCalls operator = new CommandCalls(nodes.node(1));
      long formerMs = coveredSinceMs(api);
      nodes.node(3).close();
      awaitAsserted(() -> assertThat(operator.succeed("cluster status")).contains("no node may"));

      operator.succeed("node remove 3 --wait 60s");

      awaitAsserted(() -> assertThat(coveredSinceMs(api)).isGreaterThan(formerMs));
    }
  }

  @Test
  void theOtherNodesTellWhatTheQueueDidWhenANodeIsDown() throws Exception {
    try (TestNodes nodes = TestNodes.startSteady(directory, Map.of())) {
      try (Connection connection = nodes.connect(1);
          Channel channel = connection.createChannel()) {
        channel.confirmSelect();
        channel.queueDeclare("orders", true, false, false, null);
        channel.basicPublish("", "orders", null, body(""));
        channel.waitForConfirmsOrDie(60_000);
        channel.queuePurge("orders");
      }
      nodes.node(1).close();

      awaitAsserted(
          () ->
              assertThat(new CommandCalls(nodes.node(2)).fail("message find --queue orders"))
                  .contains(
                      "stored in queue 'orders'",
                      "purged from queue 'orders'",
                      "Note: its publication is not recorded",
                      "Gap: node 1 has not answered",
                      "the answer is incomplete"));
    }
  }
}
