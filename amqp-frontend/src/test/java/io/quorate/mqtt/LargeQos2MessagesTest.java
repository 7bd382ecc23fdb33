package io.quorate.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.frontend.server.FrontendServer;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.failure.RefusedException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntPredicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Messages with QoS 2 whose copies for all shards do not fit into one transaction. The broker of
 * the tests takes only 1 MiB in a message, so it needs more shards than a node has by default.
 */
@Tag("mqtt")
@Timeout(180)
class LargeQos2MessagesTest {

  private static final int SHARDS = 18;
  private static final int QOS_2 = 4;
  private static final int DUPLICATE = 8;
  private static final String PAYLOAD = "x".repeat(TestBroker.MAX_MESSAGE_BYTES);

  /** A client of version 3 is disconnected by a refusal too, and repeats its message. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void each_queue_gets_the_message_once_although_the_connection_ends_between_its_parts(
      boolean isRefused) throws Exception {
    try (TestBroker broker = TestBroker.withShards(SHARDS);
        Connection amqp = broker.connect();
        FrontendServer failing =
            broker.serverWith(
                real -> isRefused ? refusingSecondCommit(real) : withOneCommit(real))) {
      Channel channel = amqp.createChannel();
      declareQueues(channel);
      try (RawMqttClient first = new RawMqttClient(failing.port(), false)) {
        first.connect("device", false, 0);
        first.publish(QOS_2, "large", 1, PAYLOAD);
        assertThat(first.next()).isNull();
      }
      assertThat(counts(channel)).containsOnly(0L, 1L);

      try (RawMqttClient second = new RawMqttClient(broker.port(), false)) {
        second.connect("device", false, 0);
        second.publish(QOS_2 | DUPLICATE, "large", 1, PAYLOAD);
        assertThat(second.next()).isEqualTo("PUBREC 0001");
        assertThat(counts(channel)).containsOnly(1L);

        second.send("6202 0001");
        assertThat(second.next()).isEqualTo("PUBCOMP 0001");
        second.publish(QOS_2, "large", 1, PAYLOAD);
        assertThat(second.next()).isEqualTo("PUBREC 0001");
        assertThat(counts(channel)).as("the same again is a new message").containsOnly(2L);
      }
    }
  }

  private static void declareQueues(Channel channel) throws Exception {
    for (int i = 0; i < SHARDS; i++) {
      channel.queueDeclare("q" + i, true, false, false, null);
      channel.queueBind("q" + i, "amq.topic", "large");
    }
  }

  private static Broker refusingSecondCommit(Broker real) {
    return refusing(real, commit -> commit == 2, RefusedException.Reason.PRECONDITION_FAILED);
  }

  private static Broker withOneCommit(Broker real) {
    return refusing(real, commit -> commit > 1, RefusedException.Reason.UNAVAILABLE);
  }

  private static Broker refusing(Broker real, IntPredicate which, RefusedException.Reason reason) {
    AtomicInteger commits = new AtomicInteger();
    InvocationHandler handler =
        (proxy, method, arguments) ->
            method.getName().equals("commit") && which.test(commits.incrementAndGet())
                ? RefusedException.future(reason, "refused")
                : method.invoke(real, arguments);
    return (Broker)
        Proxy.newProxyInstance(
            Broker.class.getClassLoader(), new Class<?>[] {Broker.class}, handler);
  }

  private static List<Long> counts(Channel channel) throws Exception {
    List<Long> counts = new ArrayList<>();
    for (int i = 0; i < SHARDS; i++) {
      counts.add(channel.messageCount("q" + i));
    }
    return counts;
  }
}
