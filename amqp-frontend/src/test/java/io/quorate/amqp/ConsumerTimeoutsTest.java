package io.quorate.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.Delivery;
import io.quorate.frontend.core.consuming.Timeouts;
import io.quorate.mqtt.RawMqttClient;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import io.quorate.stomp.RawStompClient;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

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
  void the_log_names_the_queue_the_client_and_the_time() throws Exception {
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.list = new CopyOnWriteArrayList<>();
    log.start();
    Logger logger = (Logger) LoggerFactory.getLogger(Timeouts.class);
    logger.addAppender(log);
    logger.setLevel(Level.WARN);
    try {
      String tag = consume(connection.createChannel());
      cancels.take();
      assertThat(log.list)
          .map(ILoggingEvent::getFormattedMessage)
          .filteredOn(line -> line.contains(queue))
          .singleElement(STRING)
          .contains("consumer timeout", "127.0.0.1", tag, "within 500 ms");
    } finally {
      logger.detachAppender(log);
      logger.setLevel(null);
    }
  }

  @Test
  void an_mqtt_client_loses_its_connection() throws Exception {
    Map<String, Object> timeout = Map.of("consumer-timeout", 500L);
    broker.changeCatalog(
        new CatalogChange.PutPolicy(
            new PolicyDefinition("/", queue, false, "mqtt.*" + queue, "queues", 0, timeout)));
    try (RawMqttClient worker = new RawMqttClient(broker.port(), true)) {
      worker.connect(queue, false, 0);
      worker.subscribe(queue, 1);
      worker.next();
      worker.publish(0b0010, queue, 1, "job");
      assertThat(List.of(worker.next(), worker.next())).anyMatch(got -> got.startsWith("PUBLISH"));
      assertThat(worker.next()).startsWith("DISCONNECT 98"); // administrative action
    } finally {
      broker.changeCatalog(new CatalogChange.DeletePolicy("/", queue, false));
    }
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
