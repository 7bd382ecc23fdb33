package io.quorate.chaos.workload;

import io.quorate.chaos.history.Event;
import io.quorate.chaos.history.EventType;
import io.quorate.chaos.history.Kind;
import io.quorate.chaos.history.Message;
import io.quorate.chaos.history.Value;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.eclipse.paho.client.mqttv3.IMqttDeliveryToken;
import org.eclipse.paho.client.mqttv3.MqttException;

/**
 * Publishes with QoS 2 to topics, in turn. Paho publishes what was not answered again on the next
 * connection, so each message is one operation.
 */
final class MqttPublisher extends MqttSession {

  private static final int WINDOW = 50;
  private static final int BODY_BYTES = 200;
  private static final long LONGEST_END_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** A topic, and the queue or stream that gets its messages. */
  record Topic(String name, String queue) {}

  private final double ratePerSecond;
  private final List<Topic> topics;
  private final int number = history().nextPublisher();
  private final AtomicInteger inFlight = new AtomicInteger();
  private int counter;

  /** When it was to end; 0 before. */
  private long endNanos;

  MqttPublisher(Identity identity, double ratePerSecond, List<Topic> topics) {
    super(identity);
    this.ratePerSecond = ratePerSecond;
    this.topics = topics;
  }

  @Override
  void work() throws MqttException {
    LockSupport.parkNanos((long) (TimeUnit.SECONDS.toNanos(1) / ratePerSecond));
    if (!isStopping() && inFlight.get() < WINDOW) {
      publish();
    }
  }

  private void publish() throws MqttException {
    Topic topic = topics.get(counter % topics.size());
    Message message = new Message(number, counter++);
    byte[] body = Body.of(message, BODY_BYTES);
    Event publish =
        begin(Kind.PUBLISH, topic.queue()).value(new Value(message, Body.checksum(body)));
    history().record(publish);
    inFlight.incrementAndGet();
    try {
      client.publish(topic.name(), body, 2, false, publish, null);
    } catch (MqttException e) { // it does not keep the message
      inFlight.decrementAndGet();
      history().record(publish.then(EventType.FAIL));
      throw e;
    }
  }

  @Override
  boolean isDone() {
    endNanos = endNanos == 0 ? System.nanoTime() + LONGEST_END_NANOS : endNanos;
    return inFlight.get() == 0 || System.nanoTime() - endNanos > 0;
  }

  @Override
  public void deliveryComplete(IMqttDeliveryToken token) {
    Event publish = (Event) token.getUserContext();
    Event.Client connection = connection();
    history()
        .record(
            Event.of(EventType.OK, Kind.PUBLISH, publish.op())
                .by(connection.process(), connection.node(), connection.channel()));
    inFlight.decrementAndGet();
  }
}
