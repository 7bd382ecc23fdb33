package io.quorate.frontend.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import io.quorate.amqp.ChannelFixture;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;
import org.apache.qpid.protonj2.client.Client;
import org.apache.qpid.protonj2.client.ConnectionOptions;
import org.apache.qpid.protonj2.client.Receiver;
import org.apache.qpid.protonj2.client.ReceiverOptions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Each of these messages uses up a turn, so that the next one waits, and nothing may overtake it.
 */
@Timeout(120)
class CostlyMessagesTest extends ChannelFixture {
  private static final List<String> BODIES = List.of("1", "2", "3", "4");

  private final String queue = "costly-" + UUID.randomUUID();

  private static void publishAll(
      Channel on, String exchange, String key, Map<String, Object> headers) throws IOException {
    AMQP.BasicProperties properties = new AMQP.BasicProperties.Builder().headers(headers).build();
    for (String body : BODIES) {
      on.basicPublish(exchange, key, properties, body.getBytes(UTF_8));
    }
  }

  private void fillTransformingQueue() throws Exception {
    channel.queueDeclare(
        queue,
        true,
        false,
        false,
        Map.of("x-transform", "set headers.text = headers.text.matches('.{900}b')"));
    channel.confirmSelect();
    publishAll(channel, "", queue, Map.of("text", "a".repeat(1_200)));
    channel.waitForConfirmsOrDie();
  }

  @AfterEach
  void deleteQueue() throws IOException {
    channel.queueDelete(queue);
  }

  private void assertArrival(BlockingQueue<String> received) throws InterruptedException {
    for (String body : BODIES) {
      assertThat(received.take()).isEqualTo(body);
    }
  }

  private String consume(BlockingQueue<String> received) throws IOException {
    return channel.basicConsume(
        queue,
        true,
        (tag, delivery) -> received.add(new String(delivery.getBody(), UTF_8)),
        tag -> {});
  }

  @Test
  void a_cancel_loses_no_message_of_a_consumer_without_acks() throws Exception {
    fillTransformingQueue();
    BlockingQueue<String> received = new LinkedBlockingQueue<>();

    channel.basicCancel(consume(received));

    assertArrival(received);
  }

  @Test
  void a_drain_ends_after_the_last_message() throws Exception {
    fillTransformingQueue();
    try (Client client = Client.create()) {
      Receiver receiver =
          client
              .connect(
                  "127.0.0.1",
                  broker.port(),
                  new ConnectionOptions().user("guest").password("guest"))
              .openReceiver("/queues/" + queue, new ReceiverOptions().creditWindow(0));
      receiver.openFuture().get();

      receiver.addCredit(10).drain().get();

      for (String body : BODIES) {
        assertThat(receiver.receive().message().body()).isEqualTo(body.getBytes(UTF_8));
      }
    }
  }

  @Test
  void the_close_of_a_connection_waits_for_the_routing_of_its_messages() throws Exception {
    channel.queueDeclare(queue, true, false, false, Map.of());
    channel.exchangeDeclare(queue, "topic", false, true, Map.of());
    channel.queueBind(queue, queue, "#.".repeat(120) + "z");
    List<String> keys = IntStream.range(0, 100).mapToObj(i -> "a.".repeat(120) + i).toList();
    BlockingQueue<String> received = new LinkedBlockingQueue<>();
    consume(received);

    try (Connection publisher = broker.connect()) {
      publishAll(publisher.createChannel(), queue, "z", Map.of("BCC", keys));
    }

    assertArrival(received);
  }
}
