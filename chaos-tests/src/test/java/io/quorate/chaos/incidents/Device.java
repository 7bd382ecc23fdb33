package io.quorate.chaos.incidents;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.function.IntConsumer;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttCallback;
import org.eclipse.paho.client.mqttv3.MqttClient;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.MqttMessage;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

/** A Paho client whose messages begin with their numbers. */
final class Device implements MqttCallback, AutoCloseable {
  private final MqttClient client;
  private final IntConsumer receiver;

  private Device(Replay replay, int node, String id, boolean isClean, IntConsumer receiver)
      throws MqttException {
    this.receiver = receiver;
    String uri = "tcp://" + replay.cluster.host(node) + ":" + replay.cluster.amqpPort(node);
    MqttConnectOptions options = new MqttConnectOptions();
    options.setMqttVersion(MqttConnectOptions.MQTT_VERSION_3_1_1);
    options.setCleanSession(isClean);
    // Paho counts a message as in flight for a while after it has reported its delivery.
    options.setMaxInflight(10_000);
    client = new MqttClient(uri, id, new MemoryPersistence());
    client.setTimeToWait(Replay.PATIENCE.toMillis());
    client.setCallback(this);
    client.connect(options);
  }

  static Device clean(Replay replay, int node, String id, IntConsumer receiver)
      throws MqttException {
    return new Device(replay, node, id, true, receiver);
  }

  static Device persistent(Replay replay, int node, String id, IntConsumer receiver)
      throws MqttException {
    return new Device(replay, node, id, false, receiver);
  }

  void subscribe(String filter, int qos) throws MqttException {
    assertThat(client.subscribeWithResponse(filter, qos).getGrantedQos()).containsExactly(qos);
  }

  void publish(String topic, int number, int bodyBytes, int qos, boolean isRetained)
      throws MqttException {
    client.publish(topic, ByteBuffer.allocate(bodyBytes).putInt(number).array(), qos, isRetained);
  }

  @Override
  public void messageArrived(String topic, MqttMessage message) {
    receiver.accept(ByteBuffer.wrap(message.getPayload()).getInt());
  }

  @Override
  public void connectionLost(Throwable cause) {
    // The next call fails, at the latest that of close.
  }

  @Override
  public void deliveryComplete(IMqttDeliveryToken token) {
    // Each publish waits for its own answer.
  }

  @Override
  public void close() throws MqttException {
    client.disconnect(0);
    client.close();
  }
}
