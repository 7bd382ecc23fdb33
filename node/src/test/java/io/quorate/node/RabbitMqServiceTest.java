package io.quorate.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.quorate.raftqueue.system.FreePort;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.WebSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What clients see of a node that has started with RabbitMQ's files. */
@Tag("lifecycle")
@Timeout(120)
class RabbitMqServiceTest {

  @TempDir Path directory;
  private final int raftPort = FreePort.reserve();

  @Test
  void theNameOfTheClusterChangesAndItsDataStays() throws Exception {
    try (QuorateBroker broker = start("")) {
      api(broker).succeed("PUT", "queues/%2F/old", "{'durable': true}");
    }
    try (QuorateBroker broker = start("cluster_name = rabbit@shop\ndefault_queue_type = quorum");
        Connection connection = connect(broker, "/")) {
      assertThat(connection.getServerProperties().get("cluster_name")).hasToString("rabbit@shop");
      assertThat(text(broker, "overview", "cluster_name")).isEqualTo("rabbit@shop");
      assertThat(text(broker, "cluster-name", "name")).isEqualTo("rabbit@shop");
      connection.createChannel().queueDeclare("old", true, false, false, null);
      assertThat(text(broker, "queues/%2F/old", "type")).isEqualTo("classic");
    }
  }

  @Test
  void theDefaultQueueTypeHoldsInVirtualHostsWithoutTheirOwn() throws Exception {
    try (QuorateBroker broker = start("default_queue_type = quorum")) {
      api(broker).succeed("PUT", "vhosts/plain", "{}");
      api(broker).succeed("PUT", "vhosts/own", "{'default_queue_type': 'classic'}");
      for (var vhost : Map.of("plain", "quorum", "own", "classic").entrySet()) {
        String name = vhost.getKey();
        api(broker)
            .succeed(
                "PUT",
                "permissions/" + name + "/guest",
                "{'configure': '.*', 'write': '.*', 'read': '.*'}");
        try (Connection connection = connect(broker, name)) {
          Channel channel = connection.createChannel();
          channel.queueDeclare("q", true, false, false, null);
          channel.queueDeclare("q", true, false, false, null);
          channel.queueDeclare("q", true, false, false, Map.of("x-queue-type", vhost.getValue()));
          channel.queueDeclare("mine", false, true, true, null);
        }
        assertThat(text(broker, "queues/" + name + "/q", "type")).isEqualTo(vhost.getValue());
        assertThat(text(broker, "vhosts/" + name, "default_queue_type"))
            .isEqualTo(vhost.getValue());
      }
      api(broker)
          .succeed(
              "POST",
              "definitions",
              "{'queues': [{'vhost': '/', 'name': 'c', 'durable': true, 'type': 'classic'}]}");
      assertThat(text(broker, "queues/%2F/c", "type")).isEqualTo("classic");
    }
  }

  @Test
  void aPageOfAnyOriginSpeaksMqttButNoAmqpAtThePortOfWebMqtt() throws Exception {
    int port = FreePort.reserve();
    Files.writeString(directory.resolve("enabled_plugins"), "[rabbitmq_web_mqtt].");
    try (QuorateBroker broker = start("mqtt.listeners.tcp = none\nweb_mqtt.tcp.port = " + port)) {
      assertThat(askAsPage(port, mqttConnect())).isEqualTo("20020000");
      assertThat(askAsPage(port, "AMQP\0\0\11\1".getBytes(ISO_8859_1))).isEqualTo("closed");
      assertThat(api(broker).succeed("GET", "overview", "")).contains("http/web-mqtt");
    }
  }

  /** CONNECT of MQTT 3.1.1 as guest. */
  static byte[] mqttConnect() {
    return "\20\33\0\4MQTT\4\302\0\0\0\1c\0\5guest\0\5guest".getBytes(ISO_8859_1);
  }

  private static String askAsPage(int port, byte[] request) throws Exception {
    CompletableFuture<String> answer = new CompletableFuture<>();
    WebSocket.Listener listener =
        new WebSocket.Listener() {
          @Override
          public CompletionStage<?> onBinary(WebSocket socket, ByteBuffer data, boolean last) {
            byte[] octets = new byte[data.remaining()];
            data.get(octets);
            answer.complete(HexFormat.of().formatHex(octets));
            return answer;
          }

          @Override
          public CompletionStage<?> onClose(WebSocket socket, int status, String reason) {
            answer.complete("closed");
            return answer;
          }

          @Override
          public void onError(WebSocket socket, Throwable error) {
            answer.complete("closed");
          }
        };
    WebSocket socket =
        HttpClient.newHttpClient()
            .newWebSocketBuilder()
            .header("Origin", "https://shop.example")
            .subprotocols("mqtt")
            .buildAsync(URI.create("ws://127.0.0.1:" + port + "/ws"), listener)
            .get();
    try {
      socket.sendBinary(ByteBuffer.wrap(request), true).get();
      return answer.get();
    } finally {
      socket.abort();
    }
  }

  private QuorateBroker start(String conf) throws Exception {
    Files.writeString(directory.resolve("rabbitmq.conf"), conf);
    return QuorateBroker.start(
        Map.of(
            "rabbitmq.dir", directory.toString(),
            "cluster.nodes", "1@127.0.0.1:" + raftPort,
            "data.dir", directory.resolve("data").toString()));
  }

  private static Connection connect(QuorateBroker broker, String vhost) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(broker.amqpPort());
    factory.setVirtualHost(vhost);
    return factory.newConnection();
  }

  private static ApiCalls api(QuorateBroker broker) {
    return new ApiCalls(broker.apiUri(), "guest:guest");
  }

  private static String text(QuorateBroker broker, String path, String field) throws Exception {
    return api(broker).get(path).get(field).getAsString();
  }
}
