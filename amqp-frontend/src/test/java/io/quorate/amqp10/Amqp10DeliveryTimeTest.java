package io.quorate.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.amqp10.protocol.DeliveryState.Accepted;
import io.quorate.amqp10.protocol.DeliveryState.Modified;
import io.quorate.amqp10.protocol.Section;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.amqp10.protocol.ValueWriter;
import io.quorate.frontend.message.Amqp10Message;
import io.quorate.frontend.server.TestBroker;
import io.quorate.frontend.wire.ByteArrayWriter;
import java.io.IOException;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.qpid.jms.JmsConnectionFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The annotations that say when a message is delivered, in a publish and in an outcome. */
@Tag("amqp10")
@SuppressWarnings("JavaUtilDate") // the codec writes it as a timestamp
class Amqp10DeliveryTimeTest extends Amqp10Conversation {

  private static final String TIME = "x-opt-delivery-time";
  private static final String DELAY = "x-opt-delivery-delay";
  private static final String NAME = "x-name";
  private static final long HOUR_MS = 3_600_000;
  private static final long SOON_MS = 200;

  private int received;

  Amqp10DeliveryTimeTest(TestBroker broker) {
    super(broker);
  }

  @BeforeEach
  void declareWithPauses() throws Exception {
    channel.queueDelete(queue);
    channel.queueDeclare(
        queue,
        true,
        false,
        false,
        Map.of(
            "x-message-groups",
            true,
            "x-delayed-retry-type",
            "all",
            "x-delayed-retry-min",
            HOUR_MS));
    sender(0, queue);
    receiver(1, queue);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_message_waits_for_its_time(boolean isTimestamp) throws Exception {
    long timeMs = System.currentTimeMillis() + SOON_MS;
    publish("later", TIME, timeMs + HOUR_MS);
    publish("never", TIME, Long.MAX_VALUE);
    publish("soon", TIME, isTimestamp ? new Date(timeMs) : timeMs);

    assertThat(next().message().annotation(NAME)).isEqualTo("soon");
    assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(timeMs);
  }

  @Test
  void a_message_waits_for_its_delay_only_once() throws Exception {
    long timeMs = System.currentTimeMillis() + SOON_MS;
    publish("in two months", DELAY, 24 * 60 * HOUR_MS);
    publish("soon", DELAY, SOON_MS);

    Amqp10Message message = next().message();

    assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(timeMs);
    assertThat(message.annotation(DELAY)).isEqualTo(-SOON_MS);
    assertThat(message.annotation("x-delay")).isNull();
  }

  @Test
  void a_past_time_or_a_value_of_another_type_delays_nothing() throws Exception {
    List<Object> values = List.of(1L, "tomorrow", -5, 0, new Date(1_000), 1e15);
    for (Object value : values) {
      publish("now", TIME, value);
    }
    for (Object value : values) {
      assertThat(next().message().annotation(TIME)).isEqualTo(value);
    }
  }

  @Test
  void the_time_of_an_outcome_replaces_the_pause_and_the_group_waits_for_it() throws Exception {
    publish("first", "x-group", "a");
    publish("second", "x-group", "a");
    Received first = next();
    long timeMs = System.currentTimeMillis() + SOON_MS;

    settle(first, new Modified(true, false, Map.of(new Symbol(TIME), new Date(timeMs))));
    awaitRequeue();

    assertThat(next().message().annotation(NAME)).isEqualTo("first");
    assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(timeMs);
    assertThat(next().message().annotation(NAME)).isEqualTo("second");
  }

  @Test
  void a_past_time_of_an_outcome_leaves_the_pause_of_the_queue() throws Exception {
    publish("first", "x-group", "a");
    publish("second", "x-group", "a");

    settle(next(), new Modified(true, false, Map.of(new Symbol(TIME), new Date(1_000))));
    awaitRequeue();
    publish("other", "x-group", "b");

    assertThat(next().message().annotation(NAME)).isEqualTo("other");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void jms_can_set_a_delivery_delay(boolean isTransacted) throws Exception {
    String address = "amqp://127.0.0.1:" + broker.port();
    try (var jms = new JmsConnectionFactory("guest", "guest", address).createConnection()) {
      jms.start();
      var session = jms.createSession(isTransacted, jakarta.jms.Session.AUTO_ACKNOWLEDGE);
      var producer = session.createProducer(session.createQueue(queue));
      for (long delayMs : List.of(HOUR_MS, SOON_MS)) {
        producer.setDeliveryDelay(delayMs);
        producer.send(session.createTextMessage("after " + delayMs));
      }
      if (isTransacted) {
        session.commit();
      }

      var message = session.createConsumer(session.createQueue(queue)).receive(20_000);

      assertThat(message.getBody(String.class)).isEqualTo("after " + SOON_MS);
      assertThat(System.currentTimeMillis()).isGreaterThanOrEqualTo(message.getJMSDeliveryTime());
    }
  }

  /** The confirm of a later publish of the session shows that the requeue is applied. */
  private void awaitRequeue() throws IOException {
    publish("marker", DELAY, HOUR_MS);
  }

  private void publish(String name, String annotation, Object value) throws IOException {
    Map<Object, Object> annotations = new HashMap<>();
    annotations.put(new Symbol(NAME), name);
    annotations.put(new Symbol(annotation), value);
    ByteArrayWriter out = new ByteArrayWriter();
    Section.write(out, Section.MESSAGE_ANNOTATIONS);
    ValueWriter.value(out, annotations);
    out.putBytes(HELLO, 0, HELLO.length);
    assertThat(send(0, out.toByteArray())).isEqualTo(new Accepted());
  }

  private Received next() throws IOException {
    return receive(1, received++);
  }
}
