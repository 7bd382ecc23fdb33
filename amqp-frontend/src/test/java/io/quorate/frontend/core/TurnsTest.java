package io.quorate.frontend.core;

import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.quorate.frontend.server.FrontendServer;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.message.v1.Message;
import io.quorate.mqtt.RawMqttClient;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.QueueRef;
import io.quorate.raftqueue.api.memory.PublisherBudget;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.qpid.protonj2.client.Client;
import org.apache.qpid.protonj2.client.ConnectionOptions;
import org.apache.qpid.protonj2.client.Sender;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Publishers of each protocol wait for their turns; here every message needs one. */
@ExtendWith(SharedBroker.class)
class TurnsTest {

  private static final int MESSAGES = 50;

  private final TestBroker broker;
  private final String key = "turns-" + UUID.randomUUID();
  private final BlockingQueue<String> received = new LinkedBlockingQueue<>();
  private final Semaphore inTurn = new Semaphore(0);
  private FrontendServer server;
  private Connection consumer;

  TurnsTest(TestBroker broker) {
    this.broker = broker;
  }

  private final class OneMessageEachTurn implements PublisherBudget {
    private CompletableFuture<Void> turn = CompletableFuture.completedFuture(null);

    @Override
    public Pause charge(Message message, List<QueueRef> queues) {
      if (turn.isDone()) {
        inTurn.release();
      }
      turn = new CompletableFuture<Void>().completeOnTimeout(null, 2, TimeUnit.MILLISECONDS);
      return new Pause(turn, false);
    }

    @Override
    public void endTurn() {}
  }

  private Broker withTurns(Broker real) {
    return (Broker)
        Proxy.newProxyInstance(
            Broker.class.getClassLoader(),
            new Class<?>[] {Broker.class},
            (proxy, method, arguments) ->
                method.getName().equals("newPublisherBudget")
                    ? new OneMessageEachTurn()
                    : method.invoke(real, arguments));
  }

  @BeforeEach
  void start() throws Exception {
    server = broker.serverWith(this::withTurns);
    consumer = broker.connect();
    Channel channel = consumer.createChannel();
    String queue = channel.queueDeclare().getQueue();
    channel.queueBind(queue, "amq.topic", key);
    channel.basicConsume(
        queue,
        true,
        (tag, delivery) -> received.add(new String(delivery.getBody(), StandardCharsets.UTF_8)),
        tag -> {});
  }

  @AfterEach
  void stop() throws Exception {
    consumer.close();
    server.close();
  }

  private static byte[] body(int number) {
    return Integer.toString(number).getBytes(StandardCharsets.UTF_8);
  }

  private void assertAllArriveInTurns() throws InterruptedException {
    for (int i = 0; i < MESSAGES; i++) {
      assertThat(received.poll(30, TimeUnit.SECONDS)).isEqualTo(Integer.toString(i));
    }
    assertThat(inTurn.tryAcquire(MESSAGES, 30, TimeUnit.SECONDS)).as("all in turns").isTrue();
  }

  @Test
  void amqp_0_9_1() throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setHost("127.0.0.1");
    factory.setPort(server.port());
    try (Connection connection = factory.newConnection()) {
      Channel channel = connection.createChannel();
      for (int i = 0; i < MESSAGES; i++) {
        channel.basicPublish("amq.topic", key, null, body(i));
      }
    }
    assertAllArriveInTurns();
  }

  @Test
  void amqp_1_0() throws Exception {
    try (Client client = Client.create()) {
      ConnectionOptions options = new ConnectionOptions().user("guest").password("guest");
      Sender sender =
          client
              .connect("127.0.0.1", server.port(), options)
              .openSender("/exchanges/amq.topic/" + key);
      for (int i = 0; i < MESSAGES; i++) {
        sender.send(org.apache.qpid.protonj2.client.Message.create(body(i)));
      }
      assertAllArriveInTurns();
    }
  }

  @Test
  void mqtt_even_if_the_client_is_gone_at_once() throws Exception {
    try (RawMqttClient client = new RawMqttClient(server.port(), false)) {
      client.connect(key, true, 0);
      for (int i = 0; i < MESSAGES; i++) {
        client.publish(0, key, 0, Integer.toString(i));
      }
    }
    assertAllArriveInTurns();
  }
}
