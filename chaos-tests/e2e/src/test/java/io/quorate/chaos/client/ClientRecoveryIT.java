package io.quorate.chaos.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.lifecycle.MqttDisconnectSource;
import com.hivemq.client.mqtt.mqtt5.Mqtt5BlockingClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Address;
import com.rabbitmq.client.AddressResolver;
import com.rabbitmq.client.AlreadyClosedException;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;
import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Cluster;
import io.quorate.chaos.cluster.ClusterExtension.OnSharedCluster;
import io.quorate.chaos.differential.BareStomp;
import io.quorate.chaos.load.Amqp;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttCallback;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.MqttMessage;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The Java client's own recovery takes a connection, its channels, consumers, exchanges, queues and
 * bindings to another node when theirs dies. A client of MQTT finds its session there.
 */
@Tag("libraries")
@OnSharedCluster
class ClientRecoveryIT {

  private static final String QUEUE = "java-recovery";

  private static Connection connect(Cluster cluster) throws IOException, TimeoutException {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setAutomaticRecoveryEnabled(true);
    factory.setTopologyRecoveryEnabled(true);
    factory.setNetworkRecoveryInterval(300);
    List<Address> addresses =
        List.of(3, 1, 2).stream()
            .map(node -> new Address(cluster.host(node), cluster.amqpPort(node)))
            .toList();
    return factory.newConnection(null, new InTurn(addresses), "recovering");
  }

  @Test
  void aClientGoesOnWithAnotherNode(Cluster cluster) throws Exception {
    try (Connection connection = connect(cluster)) {
      assertThat(connection.getPort()).isEqualTo(cluster.amqpPort(3));
      Channel channel = connection.createChannel();
      channel.queueDeclare(QUEUE, true, false, false, Map.of());
      channel.confirmSelect();
      Set<String> received = ConcurrentHashMap.newKeySet();
      channel.basicConsume(
          QUEUE,
          false,
          (tag, delivery) -> {
            received.add(new String(delivery.getBody(), StandardCharsets.UTF_8));
            channel.basicAck(delivery.getEnvelope().getDeliveryTag(), false);
          },
          tag -> {});
      publishUntilConfirmed(channel, "before");
      Await.until("the first message", Duration.ofSeconds(10), () -> received.contains("before"));

      cluster.kill(3);

      publishUntilConfirmed(channel, "after");
      Await.until(
          "a message after the recovery", Duration.ofSeconds(20), () -> received.contains("after"));
      assertThat(connection.getPort()).isNotEqualTo(cluster.amqpPort(3));
      channel.queueDelete(QUEUE);
    } finally {
      cluster.heal();
    }
  }

  /**
   * Exclusive, auto-delete and server-named queues went with the node: the client declares and
   * binds them again on another, under the same names.
   */
  @Test
  void theTopologyIsThereAgainOnAnotherNode(Cluster cluster) throws Exception {
    try (Connection connection = connect(cluster);
        Connection elsewhere = Amqp.connect(cluster, 1)) {
      Channel channel = connection.createChannel();
      channel.exchangeDeclare("recovery-fanout", "fanout", false, true, Map.of());
      channel.exchangeDeclare("recovery-topic", "topic", true);
      channel.exchangeBind("recovery-fanout", "recovery-topic", "all.#");
      String named = channel.queueDeclare().getQueue();
      channel.queueDeclare("recovery-exclusive", false, true, false, Map.of());
      channel.queueDeclare("recovery-auto-delete", false, false, true, Map.of());
      channel.queueDeclare("recovery-durable", true, false, false, Map.of());
      List<String> queues =
          List.of("recovery-exclusive", "recovery-auto-delete", "recovery-durable");
      Set<String> received = ConcurrentHashMap.newKeySet();
      for (String queue : List.of(named, queues.get(0), queues.get(1), queues.get(2))) {
        channel.queueBind(queue, "recovery-fanout", "");
        String label = queue.equals(named) ? "server-named" : queue;
        channel.basicConsume(
            queue,
            true,
            (tag, delivery) ->
                received.add(label + " " + new String(delivery.getBody(), StandardCharsets.UTF_8)),
            tag -> {});
      }
      Channel publishing = elsewhere.createChannel();
      publishing.confirmSelect();
      publishUntilAllGetIt(publishing, "before", received);

      cluster.kill(3);

      publishUntilAllGetIt(publishing, "after", received);
      assertThat(connection.getPort()).isNotEqualTo(cluster.amqpPort(3));
      channel.queueDelete("recovery-durable");
      channel.exchangeDelete("recovery-topic");
    } finally {
      cluster.heal();
    }
  }

  private static void publishUntilAllGetIt(Channel channel, String body, Set<String> received) {
    Await.until(
        body + " in all four queues",
        Duration.ofSeconds(30),
        () -> {
          channel.basicPublish(
              "recovery-topic",
              "all.of.them",
              MessageProperties.PERSISTENT_BASIC,
              body.getBytes(StandardCharsets.UTF_8));
          channel.waitForConfirms(10_000);
          return received.stream().filter(each -> each.endsWith(" " + body)).count() == 4;
        },
        received::toString);
  }

  /** What is routed to a queue that went with its node does not spoil the rest. */
  @Test
  void aLostNodesQueuesDoNotKeepMessagesFromBeingConfirmed(Cluster cluster) throws Exception {
    Connection lost = Amqp.connect(cluster, 3);
    try (Connection connection = Amqp.connect(cluster, 1)) {
      lost.createChannel().queueDeclare("recovery-lost", false, false, false, Map.of());
      Channel channel = connection.createChannel();
      channel.queueDeclare("recovery-kept", true, false, false, Map.of());
      channel.queueBind("recovery-lost", "amq.fanout", "");
      channel.queueBind("recovery-kept", "amq.fanout", "");
      Set<Integer> returned = ConcurrentHashMap.newKeySet();
      channel.addReturnListener(message -> returned.add(message.getReplyCode()));
      channel.confirmSelect();
      channel.queueBind("recovery-lost", "amq.topic", "recovery-lost");

      assertSendersToATopicOutliveTheKill(
          cluster,
          "recovery-lost",
          () -> {
            channel.basicPublish("amq.fanout", "", null, new byte[1]);
            channel.basicPublish("", "recovery-lost", null, new byte[1]);
            channel.basicPublish("", "recovery-lost", true, null, new byte[1]);
            return null;
          });

      assertThat(channel.waitForConfirms(20_000)).as("all are acked").isTrue();
      assertThat(returned).containsExactly(312);
      assertThat(channel.basicGet("recovery-kept", true)).isNotNull();
      assertThat(channel.basicGet("recovery-kept", true)).isNull();
      returned.clear();
      channel.basicPublish(
          "", "recovery-lost", true, MessageProperties.PERSISTENT_BASIC, new byte[1]);
      assertThat(channel.waitForConfirms(10_000)).isTrue();
      assertThat(returned).containsExactly(312);
      channel.queueDelete("recovery-kept");
      AMQP.Queue.DeclareOk again =
          channel.queueDeclare("recovery-lost", false, false, false, Map.of());
      assertThat(again.getMessageCount()).isZero();
      channel.queueDelete("recovery-lost");
    } finally {
      cluster.heal();
    }
  }

  /** Its subscriptions and messages are on the other nodes, and so is its will. */
  @Test
  void aSessionOfMqttOutlivesItsNode(Cluster cluster) throws Exception {
    Set<String> received = ConcurrentHashMap.newKeySet();
    try (MqttClient observer = mqtt(cluster, 1, "recovery-observer");
        MqttClient lost = mqtt(cluster, 3, "recovery-session");
        MqttClient again = mqtt(cluster, 2, "recovery-session")) {
      observer.connect(mqttOptions(true));
      observer.subscribe(
          "recovery/will", 1, (topic, message) -> received.add("will " + message.toString()));
      MqttConnectOptions options = mqttOptions(false);
      options.setWill("recovery/will", "gone".getBytes(StandardCharsets.UTF_8), 1, false);
      lost.connect(options);
      lost.subscribe("recovery/session", 2);

      cluster.kill(3);

      observer.publish("recovery/session", "hello".getBytes(StandardCharsets.UTF_8), 2, false);
      Await.until("the will", Duration.ofSeconds(30), () -> received.contains("will gone"));
      again.setCallback(new MqttMessages(received));
      assertThat(again.connectWithResult(mqttOptions(false)).getSessionPresent()).isTrue();
      Await.until("the message", Duration.ofSeconds(20), () -> received.contains("hello"));
      again.disconnect();
      again.connect(mqttOptions(true)); // ends the session
      again.disconnect();
      observer.disconnect();
    } finally {
      cluster.heal();
    }
  }

  /** HiveMQ's client connects again by itself, here to another node. */
  @Test
  void aClientOfMqttGoesOnWithAnotherNode(Cluster cluster) throws Exception {
    Set<String> received = ConcurrentHashMap.newKeySet();
    Mqtt5BlockingClient client =
        Mqtt5Client.builder()
            .identifier("recovery-hivemq")
            .serverHost(cluster.host(3))
            .serverPort(cluster.amqpPort(3))
            .simpleAuth()
            .username("guest")
            .password("guest".getBytes(StandardCharsets.UTF_8))
            .applySimpleAuth()
            .addDisconnectedListener(
                lost ->
                    lost.getReconnector()
                        .reconnect(lost.getSource() != MqttDisconnectSource.USER)
                        .transportConfig()
                        .serverHost(cluster.host(1))
                        .serverPort(cluster.amqpPort(1))
                        .applyTransportConfig())
            .buildBlocking();
    client
        .toAsync()
        .publishes(
            MqttGlobalPublishFilter.ALL,
            message ->
                received.add(new String(message.getPayloadAsBytes(), StandardCharsets.UTF_8)));
    client.connectWith().cleanStart(false).sessionExpiryInterval(60).send();
    client.subscribeWith().topicFilter("recovery/hivemq").qos(MqttQos.EXACTLY_ONCE).send();
    try {
      cluster.kill(3);

      // waits for the new connection
      client
          .publishWith()
          .topic("recovery/hivemq")
          .qos(MqttQos.EXACTLY_ONCE)
          .payload("after".getBytes(StandardCharsets.UTF_8))
          .send();
      Await.until("the message", Duration.ofSeconds(20), () -> received.contains("after"));
    } finally {
      client.disconnectWith().sessionExpiryInterval(0).send();
      cluster.heal();
    }
  }

  private static MqttClient mqtt(Cluster cluster, int node, String id) throws MqttException {
    String uri = "tcp://" + cluster.host(node) + ":" + cluster.amqpPort(node);
    return new MqttClient(uri, id, new MemoryPersistence());
  }

  private static MqttConnectOptions mqttOptions(boolean isClean) {
    MqttConnectOptions options = new MqttConnectOptions();
    options.setCleanSession(isClean);
    options.setUserName("guest");
    options.setPassword("guest".toCharArray());
    return options;
  }

  private record MqttMessages(Set<String> received) implements MqttCallback {
    @Override
    public void connectionLost(Throwable cause) {}

    @Override
    public void messageArrived(String topic, MqttMessage message) {
      received.add(message.toString());
    }

    @Override
    public void deliveryComplete(IMqttDeliveryToken token) {}
  }

  /** Addresses that are tried in the order given: the client shuffles them otherwise. */
  private record InTurn(List<Address> addresses) implements AddressResolver {
    @Override
    public List<Address> getAddresses() {
      return addresses;
    }

    @Override
    public List<Address> maybeShuffle(List<Address> input) {
      return input;
    }
  }

  private static void publishUntilConfirmed(Channel channel, String body) {
    Await.until(
        "a confirm for " + body,
        Duration.ofSeconds(30),
        () -> {
          try {
            channel.basicPublish(
                "",
                QUEUE,
                MessageProperties.PERSISTENT_BASIC,
                body.getBytes(StandardCharsets.UTF_8));
            return channel.waitForConfirms(5000);
          } catch (IOException | AlreadyClosedException | TimeoutException e) {
            return false;
          }
        });
  }

  /** Their messages are on the way to node 3 until it is given up. */
  private static void assertSendersToATopicOutliveTheKill(
      Cluster cluster, String topic, Callable<Void> afterKill) throws Exception {
    String address = "tcp://" + cluster.host(1) + ":" + cluster.amqpPort(1);
    try (BareStomp stomp = new BareStomp(cluster.host(1), cluster.amqpPort(1), "/");
        MqttClient mqtt = new MqttClient(address, topic, new MemoryPersistence())) {
      mqtt.setTimeToWait(60_000);
      mqtt.connect();
      cluster.kill(3);
      afterKill.call();
      stomp.send("SEND|destination:/topic/" + topic, "1");
      mqtt.publish(topic, new byte[1], 1, false); // fails if the node closes the connection
      mqtt.disconnect();
      assertThat(stomp.nextAnswer()).containsValue("RECEIPT");
    }
  }
}
