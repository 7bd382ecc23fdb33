package io.quorate.amqp;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import io.quorate.stomp.RawStompClient;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How each kind of client learns that it has kept a message for too long. */
@Tag("amqp")
@Timeout(90)
class ConsumerTimeoutsTest extends ChannelFixture {

  private final String queue = "timeout-" + System.nanoTime();
  private final BlockingQueue<Delivery> jobs = new LinkedBlockingQueue<>();
  private final BlockingQueue<String> cancels = new LinkedBlockingQueue<>();

  @BeforeEach
  void publishOne() throws Exception {
    channel.confirmSelect();
    channel.queueDeclare(queue, true, false, false, Map.of("x-consumer-timeout", 500));
    channel.basicPublish("", queue, null, new byte[1]);
    channel.waitForConfirmsOrDie();
  }

  @AfterEach
  void deleteQueue() throws IOException {
    channel.queueDelete(queue);
  }

  private String consume(Channel worker) throws IOException {
    return worker.basicConsume(queue, (tag, job) -> jobs.add(job), tag -> cancels.add(tag));
  }

  private void assertClosedAndRequeued(Channel worker) throws Exception {
    CompletableFuture<Object> reason = new CompletableFuture<>();
    worker.addShutdownListener(cause -> reason.complete(cause.getReason()));
    AMQP.Channel.Close close = (AMQP.Channel.Close) reason.get();
    assertThat(close.getReplyCode()).isEqualTo(406);
    assertThat(close.getReplyText())
        .contains("delivery acknowledgement on channel", "timed out", "500 ms", queue);
    consume(channel);
    Delivery again = jobs.take();
    assertThat(again.getProperties().getHeaders()).containsEntry("x-delivery-count", 1L);
  }

  @Test
  void a_worker_that_ignores_the_cancel_loses_its_channel_after_its_job() throws Exception {
    Channel worker = connection.createChannel();
    String tag = consume(worker);
    long deliveryTag = jobs.take().getEnvelope().getDeliveryTag();
    assertThat(cancels.take()).isEqualTo(tag);
    worker.basicAck(deliveryTag, false);
    assertClosedAndRequeued(worker);
  }

  @Test
  void a_worker_that_hangs_loses_its_channel() throws Exception {
    Channel worker = connection.createChannel();
    consume(worker);
    jobs.take();
    assertClosedAndRequeued(worker);
  }

  @Test
  void a_worker_that_consumes_again_keeps_its_channel_and_its_whole_prefetch() throws Exception {
    Channel worker = connection.createChannel();
    worker.basicQos(1, true);
    consume(worker);
    jobs.take();
    cancels.take();
    worker.basicConsume(
        queue,
        false,
        Map.of("x-consumer-timeout", 600_000),
        (tag, job) -> jobs.add(job),
        tag -> {});
    assertThat(jobs.take().getEnvelope().isRedeliver()).isTrue();
    worker.basicAck(1, false);
    worker.basicAck(2, false);
    Thread.sleep(6_000); // longer than a client has after its late ack
    assertThat(worker.consumerCount(queue)).isEqualTo(1);
    assertThat(worker.messageCount(queue)).isZero();
  }

  @Test
  void a_client_that_takes_no_cancel_loses_its_channel() throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setPort(broker.port());
    factory.setHost("127.0.0.1");
    factory.setClientProperties(Map.of("capabilities", Map.of()));
    try (Connection plain = factory.newConnection()) {
      Channel worker = plain.createChannel();
      consume(worker);
      jobs.take();
      assertClosedAndRequeued(worker);
      assertThat(cancels).isEmpty();
    }
  }

  @Test
  void a_client_that_has_used_get_loses_its_channel() throws Exception {
    Channel worker = connection.createChannel();
    assertThat(worker.basicGet(queue, false)).isNotNull();
    assertClosedAndRequeued(worker);
  }

  @Test
  void a_client_that_has_cancelled_loses_its_channel() throws Exception {
    Channel worker = connection.createChannel();
    String tag = consume(worker);
    jobs.take();
    worker.basicCancel(tag);
    assertClosedAndRequeued(worker);
  }

  @Test
  void a_stomp_client_loses_its_connection() throws Exception {
    try (RawStompClient worker =
        RawStompClient.connect(broker.port(), "|login:guest|passcode:guest")) {
      worker.send("SUBSCRIBE|id:1|ack:client|destination:/amq/queue/" + queue);
      assertThat(worker.receive()).startsWith("MESSAGE");
      assertThat(worker.receive()).startsWith("ERROR").contains(queue, "within 500 ms");
      assertThat(worker.receive()).isEqualTo("closed");
    }
  }
}
