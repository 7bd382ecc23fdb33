package io.quorate.mqtt;

import io.quorate.frontend.core.socket.KeptMemory;
import io.quorate.frontend.message.DecodedSize;
import io.quorate.mqtt.protocol.MqttException;
import io.quorate.mqtt.protocol.Property;
import io.quorate.mqtt.protocol.Publish;
import io.quorate.mqtt.protocol.ReasonCode;
import java.util.HashMap;
import java.util.Map;

/**
 * The numbers that a client of MQTT 5 uses for its topics (specification 3.3.2.3.4). They end with
 * the connection. The node sends none itself: Paho for Python would not resolve them.
 */
final class TopicAliases {

  private final int max;
  private final KeptMemory memory;
  private final Map<Long, String> topics = new HashMap<>(0);

  TopicAliases(int max, KeptMemory memory) {
    this.memory = memory;
    this.max = max;
  }

  /** The message with its topic. */
  Publish resolve(Publish message) {
    long alias = message.properties().number(Property.TOPIC_ALIAS, 0);
    if (alias == 0) {
      return message;
    }
    if (alias > max) {
      throw new MqttException(
          ReasonCode.TOPIC_ALIAS_INVALID, "topic alias: expected %d at most, got %d", max, alias);
    }
    if (!message.topic().isEmpty()) {
      String earlier = topics.get(alias);
      memory.add(DecodedSize.of(message.topic()) - (earlier == null ? 0 : DecodedSize.of(earlier)));
      topics.put(alias, message.topic());
      return message;
    }
    String topic = topics.get(alias);
    if (topic == null) {
      throw new MqttException(
          ReasonCode.PROTOCOL_ERROR, "topic alias %d has no topic on this connection", alias);
    }
    return new Publish(
        message.flags(), topic, message.packetId(), message.properties(), message.payload());
  }
}
