package io.quorate.node;

import static io.quorate.node.MqttDevice.QOS_1;
import static io.quorate.node.MqttDevice.QOS_2;
import static io.quorate.node.MqttDevice.RETAIN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import io.quorate.mqtt.protocol.PacketType;
import io.quorate.mqtt.protocol.Properties;
import io.quorate.mqtt.protocol.Publish;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/**
 * Takes random steps with a persistent session, as its client and as an operator. After each step,
 * the client must get exactly those messages that a binding leads to its queue.
 */
final class MqttSessionWalk {
  private enum Step {
    SUBSCRIBE,
    UNSUBSCRIBE,
    BIND,
    UNBIND,
    UNBIND_AND_SUBSCRIBE_AGAIN,
    BIND_THROUGH_EXCHANGE,
    RECONNECT,
    GIVE_UP_QOS_2_IN_FLIGHT,
    RETAIN_WITH_MIXED_QOS
  }

  private final MqttScene s;
  private final Channel operator;
  private final Random random;
  private final String queue;
  private final MqttDevice publisher;
  private final List<String> steps = new ArrayList<>();

  /** The QoS by topic. */
  private final Map<String, Integer> subscribed = new HashMap<>();

  private final Set<String> bound = new HashSet<>();
  private final Set<String> forwarded = new HashSet<>();
  private MqttDevice device;

  MqttSessionWalk(MqttScene s, Channel operator, long seed) throws Exception {
    this.s = s;
    this.operator = operator;
    this.random = new Random(seed);
    this.queue = "mqtt-subscription-" + s.id + "qos1";
    this.publisher = s.connect(2, new MqttDevice.Hello(s.id + "publisher").kept());
    this.device = s.connect(1, s.hello().kept()).completing().subscribe(1, s.topic);
    operator.confirmSelect();
    operator.exchangeDeclare(s.id, "fanout");
    operator.queueBind(queue, s.id, "");
  }

  void step() throws Exception {
    Step step = Step.values()[random.nextInt(Step.values().length)];
    String topic = (random.nextBoolean() ? "$" : "") + s.id;
    steps.add(step + " " + topic);
    switch (step) {
      case SUBSCRIBE -> subscribe(topic, 1 + random.nextInt(2));
      case UNSUBSCRIBE -> unsubscribe(topic);
      case BIND -> {
        operator.queueBind(queue, "amq.topic", topic);
        bound.add(topic);
      }
      case UNBIND -> {
        operator.queueUnbind(queue, "amq.topic", topic);
        operator.exchangeUnbind(s.id, "amq.topic", topic);
        bound.remove(topic);
        forwarded.remove(topic);
      }
      case UNBIND_AND_SUBSCRIBE_AGAIN -> {
        int qos = subscribed.getOrDefault(topic, 2);
        operator.queueUnbind(queue, "amq.topic", topic, Map.of("x-mqtt-options", qos));
        subscribe(topic, qos);
      }
      case BIND_THROUGH_EXCHANGE -> {
        operator.exchangeBind(s.id, "amq.topic", topic);
        forwarded.add(topic);
      }
      case GIVE_UP_QOS_2_IN_FLIGHT -> giveUpQos2InFlight(topic);
      case RECONNECT -> reconnect();
      case RETAIN_WITH_MIXED_QOS -> retainWithMixedQos();
    }
    check(topic);
  }

  private void subscribe(String topic, int qos) throws Exception {
    device.subscribe(qos, topic);
    subscribed.put(topic, qos);
  }

  private void reconnect() throws Exception {
    device = s.connect(1 + random.nextInt(3), s.hello().kept()).completing();
    assertThat(device.isResumed).isTrue();
  }

  /** A message that has begun with QoS 2 is repeated with QoS 2 and the same id. */
  private void giveUpQos2InFlight(String topic) throws Exception {
    String payload = steps.size() + " begun";
    subscribe(topic, 2);
    publisher.publish(QOS_2, topic, payload);
    int id = skipTo(payload).packetId();
    if (random.nextBoolean()) {
      subscribe(topic, 1);
    } else {
      unsubscribe(topic);
    }
    reconnect();
    Publish repeated = skipTo(payload);
    assertThat(List.of(repeated.qos(), repeated.packetId()))
        .as("after %s", steps)
        .containsExactly(2, id);
    device.answer(PacketType.PUBREC, id);
  }

  private Publish skipTo(String payload) throws Exception {
    Publish message = device.message();
    while (!message.payload().toStringUtf8().equals(payload)) {
      message = device.message();
    }
    return message;
  }

  private void unsubscribe(String topic) throws Exception {
    device.unsubscribe(topic);
    subscribed.remove(topic);
    bound.remove(topic);
  }

  private void retainWithMixedQos() throws Exception {
    String topic = s.id + "/retained";
    List<Integer> flags = random.ints(4, 0, 2).mapToObj(i -> i == 0 ? QOS_1 : QOS_2).toList();
    for (int i = 0; i < flags.size(); i++) {
      publisher.sendPublish(flags.get(i) | RETAIN, topic, i + 1, "" + i, Properties.NONE);
    }
    for (int qos : flags) {
      publisher.require(qos == QOS_1 ? PacketType.PUBACK : PacketType.PUBREC);
    }
    for (int i = 0; i < flags.size(); i++) {
      publisher.answer(PacketType.PUBREL, i + 1);
      publisher.require(PacketType.PUBCOMP);
    }
    try (MqttDevice reader = s.other(3).subscribe(0, topic)) {
      assertThat(reader.message().payload().toStringUtf8()).as("flags %s", flags).isEqualTo("3");
    }
  }

  private void check(String topic) throws Exception {
    String payload = "step " + steps.size();
    String way = List.of("MQTT", "MQTT", "CC", "BCC").get(random.nextInt(4));
    int qos = 1;
    if (way.equals("MQTT")) {
      publisher.publish(QOS_2, topic, payload);
      qos = subscribed.getOrDefault(topic, 1);
    } else {
      BasicProperties properties =
          new BasicProperties.Builder()
              .deliveryMode(2)
              .headers(Map.of(way, List.of(topic)))
              .build();
      operator.basicPublish("amq.topic", s.id + ".other", properties, payload.getBytes(UTF_8));
      operator.waitForConfirmsOrDie();
    }
    boolean isRouted =
        subscribed.containsKey(topic) || bound.contains(topic) || forwarded.contains(topic);
    assertThat(received())
        .as("by %s after %s", way, steps)
        .isEqualTo(isRouted ? List.of(payload + " with QoS " + qos) : List.of());
  }

  /** Acknowledges all messages. Leaves out those that are repeated from earlier steps. */
  private List<String> received() throws Exception {
    String last = "end " + steps.size();
    publisher.publish(QOS_1, s.topic, last);
    List<String> messages = new ArrayList<>();
    while (true) {
      Publish message = device.message();
      String payload = message.payload().toStringUtf8();
      int id = message.packetId();
      if (message.qos() == 2) {
        device.answer(PacketType.PUBREC, id);
      } else {
        device.send(0x40, id >> 8, id);
      }
      if (payload.equals(last)) {
        return messages;
      }
      if ((message.flags() & Publish.DUPLICATE) == 0 || payload.endsWith(" " + steps.size())) {
        messages.add(payload + " with QoS " + message.qos());
      }
    }
  }
}
