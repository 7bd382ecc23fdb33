package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.raftqueue.api.catalog.InternalQueues;
import io.quorate.raftqueue.api.catalog.TransitQueue;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a shovel and its user may reach, read and write. */
@Tag("shovels")
class ShovelRightsTest extends ShovelFixture {

  @Test
  void aListenerThatIsNotAllowedSeesNoConnection() throws Exception {
    try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      put(
          "'src-uri':'amqp://','dest-uri':'amqp://u:%s@127.0.0.1:%d',%s"
              .formatted(PASSWORD, listener.getLocalPort(), queues()));
      awaitState("terminated", "bridge.allow");
      listener.setSoTimeout(1);
      assertThatThrownBy(listener::accept).isInstanceOf(SocketTimeoutException.class);
    }
    assertThat(api.succeed("GET", "parameters", "")).contains(name).doesNotContain(PASSWORD);
    URI metrics = URI.create("http://127.0.0.1:%d/metrics".formatted(here.node(1).httpPort()));
    assertThat(
            HttpClient.newHttpClient()
                .send(HttpRequest.newBuilder(metrics).build(), HttpResponse.BodyHandlers.ofString())
                .body())
        .containsPattern("rabbitmq_shovel_dynamic\\{.*status=\"terminated\".*} 1")
        .containsPattern("quorate_bridge_idle_seconds\\{.*name=\"" + name);
  }

  private ApiCalls policymaker(String pattern) throws Exception {
    addUser(api, name, "policymaker", pattern);
    return new ApiCalls(api.address(), name + ":" + PASSWORD);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      value = {
        "'amqp://mover@%s:%d?password_file=login','dest-queue':'b'",
        "'amqps://%s:%d?certfile=client.pem','dest-queue':'b'",
        "'http://%s:%d/hook','dest-secrets-file':'login'"
      })
  void onlyAnAdministratorChoosesWhereAFileIsSent(String destination) throws Exception {
    ApiCalls user = policymaker(".*");
    String path = "parameters/shovel/%2F/" + name;
    String value =
        "{'value':{'src-uri':'amqp://','dest-uri':" + destination + ",'src-queue':'%s'}}";
    int port = there.node(1).amqpPort();
    String first = value.formatted("127.0.0.1", port, from);

    assertThat(user.send("PUT", path, first).body()).contains("only an administrator");
    api.succeed("PUT", path, first);
    user.succeed("PUT", path, first);
    assertThat(user.send("PUT", path, value.formatted("localhost", port, from)).body())
        .contains("only an administrator");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      value = {
        "'x-dead-letter-exchange':'amq.topic'; write access to exchange",
        "'x-transit-of':'private','x-max-length':"
            + 2 * TransitQueue.WINDOW
            + ",'x-overflow':'reject-publish'; read access to"
            + " queue"
      })
  void theQueueOfAnExchangeGetsNoArgumentsBeyondTheRightsOfItsUser(String arguments, String reason)
      throws Exception {
    String value =
        "{'value':{'src-uri':'amqp://','src-exchange':'amq.fanout','src-queue-args':{%s},"
            + "'dest-uri':'amqp://','dest-exchange':'amq.direct'}}";
    policymaker("^amq.(fanout|direct)$")
        .succeed("PUT", "parameters/shovel/%2F/" + name, value.formatted(arguments));
    awaitState("terminated", reason);
  }

  @Test
  void aTransitQueueLetsNoReaderWriteToItsSource() throws Exception {
    declare(Route.LOCAL, null, null);
    source.queueDeclare(name + "-own", true, false, false, TransitQueue.arguments(from));
    ApiCalls user = policymaker(".*");
    api.succeed(
        "PUT", "permissions/%2F/" + name, "{'configure':'-own$','write':'-own$','read':'.*'}");

    assertThat(user.send("POST", "bindings/%2F/e/amq.fanout/q/" + name + "-own", "{}").body())
        .contains("write access to queue")
        .contains(from);
  }

  @Test
  void aLocalEndHasTheRightsOfItsUser() throws Exception {
    declare(Route.LOCAL, null, null);
    addUser(api, name, "policymaker", "^amq.default$");
    ApiCalls user = new ApiCalls(api.address(), name + ":" + PASSWORD);
    String path = "parameters/shovel/%2F/" + name;
    String value =
        "{'value':{'reconnect-delay':0.2,'src-uri':'%s','dest-uri':'amqp://'," + queues() + "}}";
    assertThat(user.send("PUT", path, value.formatted("amqp://guest@")).body())
        .contains("only an administrator");
    user.succeed("PUT", path, value.formatted("amqp://"));
    awaitState("terminated", "read access to queue");
    for (int i = 0; i < 4; i++) { // the periodic check can come before the message
      addUser(api, name, "policymaker", ".*");
      publish(0, 1);
      assertThat(receive(target, to, 1)).containsExactly(0);
      api.succeed("PUT", "permissions/%2F/" + name, "{'configure':'.*','write':'.*','read':''}");
      publish(1, 1);
      awaitState("terminated", "read access to queue");
      assertThat(receive(source, from, 1)).containsExactly(1);
    }
    api.succeed("DELETE", "users/" + name, "");
    awaitState("terminated", "may not connect");
  }

  @Test
  void aShovelWritesToNoInternalQueueOfMqtt() throws Exception {
    declare(Route.LOCAL, null, null);
    try (MqttClient device =
        new MqttClient(
            "tcp://127.0.0.1:" + here.node(1).amqpPort(), name, new MemoryPersistence())) {
      MqttConnectOptions options = new MqttConnectOptions();
      options.setUserName("guest");
      options.setPassword("guest".toCharArray());
      device.connect(options);
      device.publish("topic", new byte[1], 1, true);
      device.disconnect();
    }
    to = InternalQueues.MQTT_RETAINED;
    publish(0, 1);

    put(Route.LOCAL, queues() + ",'on-invalid':'reject'");

    awaitState("terminated", "only the broker fills queue");
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    assertThat(receive(source, from, 1)).containsExactly(0);
    assertThat(target.messageCount(to)).isOne();
  }
}
