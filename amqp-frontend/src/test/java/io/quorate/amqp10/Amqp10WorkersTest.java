package io.quorate.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.amqp10.protocol.DeliveryState;
import io.quorate.amqp10.protocol.Disposition;
import io.quorate.amqp10.protocol.Flow;
import io.quorate.amqp10.protocol.Transfer;
import io.quorate.frontend.server.TestBroker;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Workers of AMQP 1.0 that are busy, or too slow for their timeout. */
@Tag("amqp10")
@Timeout(60)
class Amqp10WorkersTest extends Amqp10Conversation {

  Amqp10WorkersTest(TestBroker broker) {
    super(broker);
  }

  private void publish(int count) throws Exception {
    channel.confirmSelect();
    for (int i = 0; i < count; i++) {
      channel.basicPublish("", queue, null, new byte[] {(byte) i});
    }
    channel.waitForConfirmsOrDie();
  }

  @Test
  void no_message_waits_behind_the_window_of_a_session() throws Exception {
    receiver(0, queue);
    receiver(1, queue);
    // Each link has much credit, and the session takes one frame.
    client.write(1, new Flow(0, 1, 0, 100, 0, 0, 50, Flow.NONE, false, false));
    client.write(1, new Flow(0, 1, 0, 100, 1, 0, 50, Flow.NONE, false, true));
    client.next(Flow.class);
    publish(10);
    client.next(Transfer.class);

    BlockingQueue<Boolean> isCounted = new LinkedBlockingQueue<>();
    channel.basicConsume(
        queue,
        true,
        (tag, job) -> isCounted.add(job.getProperties().getHeaders() != null),
        tag -> {});
    for (int i = 0; i < 9; i++) {
      assertThat(isCounted.take()).isFalse();
    }
  }

  @Test
  void a_link_goes_on_when_its_client_has_settled_what_a_timeout_has_released() throws Exception {
    channel.queueDelete(queue);
    channel.queueDeclare(queue, true, false, false, Map.of("x-consumer-timeout", 500));
    publish(1);
    receiver(0, queue);
    Received late = receive(0, 0);
    Disposition released = client.next(Disposition.class);
    assertThat(released.first()).isEqualTo(late.id());
    assertThat(released.state()).isInstanceOf(DeliveryState.Released.class);
    assertThat(released.settled()).isFalse();

    client.write(1, new Flow(1, 1_000, 0, 100, 0, 1, 1, Flow.NONE, true, false));
    assertThat(client.next(Flow.class).linkCredit()).as("after a drain").isZero();
    settle(late, new DeliveryState.Accepted());
    assertThat(receive(0, 2).id()).as("the same message again").isEqualTo(late.id() + 1);
  }
}
