package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.chaos.cluster.Await;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttAsyncClient;
import org.eclipse.paho.client.mqttv3.MqttCallback;
import org.eclipse.paho.client.mqttv3.MqttConnectOptions;
import org.eclipse.paho.client.mqttv3.MqttException;
import org.eclipse.paho.client.mqttv3.MqttMessage;
import org.eclipse.paho.client.mqttv3.persist.MemoryPersistence;

/**
 * A publisher and a subscriber with QoS 2 and persistent sessions, which go to the next node when
 * theirs stops.
 */
final class Qos2Load implements MqttCallback, AutoCloseable {

  private static final String TOPIC = "qos2";
  private static final int PAUSE_MS = 100;
  private static final int WINDOW = 5;
  private static final int ANSWER_MS = 30_000;
  private static final Duration LIMIT = Duration.ofMinutes(2);

  private final List<Integer> ports;
  private final MqttAsyncClient publisher = client("qos2-publisher");
  private final MqttAsyncClient subscriber = client("qos2-subscriber");
  private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(2);
  private final AtomicInteger attempts = new AtomicInteger();
  private final AtomicInteger sent = new AtomicInteger();
  private final AtomicInteger completed = new AtomicInteger();
  private final Queue<Integer> received = new ConcurrentLinkedQueue<>();
  private final ScheduledFuture<?> publishing;

  Qos2Load(List<Integer> ports) throws MqttException {
    this.ports = ports;
    Await.until("the subscriber of QoS 2 is connected", LIMIT, () -> connect(subscriber));
    subscriber.subscribe(TOPIC, 2).waitForCompletion(ANSWER_MS);
    for (MqttAsyncClient client : List.of(publisher, subscriber)) {
      repeat(() -> connect(client));
    }
    publishing = repeat(this::publish);
  }

  private MqttAsyncClient client(String id) throws MqttException {
    MqttAsyncClient client = new MqttAsyncClient("tcp://127.0.0.1", id, new MemoryPersistence());
    client.setCallback(this);
    return client;
  }

  private ScheduledFuture<?> repeat(Runnable task) {
    return threads.scheduleWithFixedDelay(task, 0, PAUSE_MS, TimeUnit.MILLISECONDS);
  }

  private boolean connect(MqttAsyncClient client) {
    if (!client.isConnected()) {
      MqttConnectOptions options = new MqttConnectOptions();
      options.setServerURIs(
          new String[] {"tcp://127.0.0.1:" + ports.get(attempts.getAndIncrement() % ports.size())});
      options.setUserName("guest");
      options.setPassword("guest".toCharArray());
      options.setCleanSession(false);
      options.setMqttVersion(MqttConnectOptions.MQTT_VERSION_3_1_1);
      options.setMaxInflight(1_000);
      try {
        client.connect(options).waitForCompletion(ANSWER_MS);
      } catch (MqttException e) {
        abort(client); // its node is stopped
      }
    }
    return client.isConnected();
  }

  private static void abort(MqttAsyncClient client) {
    try {
      client.disconnectForcibly(0, 1, false);
    } catch (MqttException e) {
      // it is disconnected
    }
  }

  /** Paho repeats a message that it has accepted, and keeps none that it refuses. */
  private synchronized void publish() {
    if (sent.get() - completed.get() < WINDOW) {
      try {
        publisher.publish(TOPIC, ByteBuffer.allocate(4).putInt(sent.get()).array(), 2, false);
        sent.incrementAndGet();
      } catch (MqttException e) {
        // it is disconnected
      }
    }
  }

  /** Stops publishing, and checks that each message has arrived exactly once. */
  void assertExactlyOnce() {
    int count;
    synchronized (this) {
      publishing.cancel(false);
      count = sent.get();
    }
    List<Integer> all = IntStream.range(0, count).boxed().toList();
    Await.until(
        "all messages with QoS 2 have arrived",
        LIMIT,
        () -> received.containsAll(all),
        () -> received.size() + " of " + count);
    assertThat(all).isNotEmpty();
    assertThat(received).doesNotHaveDuplicates();
  }

  @Override
  public void messageArrived(String topic, MqttMessage message) {
    received.add(ByteBuffer.wrap(message.getPayload()).getInt());
  }

  @Override
  public void deliveryComplete(IMqttDeliveryToken token) {
    completed.incrementAndGet();
  }

  @Override
  public void connectionLost(Throwable cause) {}

  @Override
  public void close() {
    threads.shutdownNow();
    abort(publisher);
    abort(subscriber);
  }
}
