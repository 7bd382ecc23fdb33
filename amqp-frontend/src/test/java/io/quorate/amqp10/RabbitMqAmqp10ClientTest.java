package io.quorate.amqp10;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.amqp.AmqpException;
import com.rabbitmq.client.amqp.Connection;
import com.rabbitmq.client.amqp.Consumer;
import com.rabbitmq.client.amqp.Environment;
import com.rabbitmq.client.amqp.Management;
import com.rabbitmq.client.amqp.Message;
import com.rabbitmq.client.amqp.Publisher;
import com.rabbitmq.client.amqp.Requester;
import com.rabbitmq.client.amqp.Responder;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import io.quorate.frontend.server.SharedBroker;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.rights.Permissions;
import io.quorate.raftqueue.pattern.NamePattern;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** RabbitMQ's client for AMQP 1.0: what its six tutorials do, management, outcomes. */
@Tag("amqp10")
@ExtendWith(SharedBroker.class)
class RabbitMqAmqp10ClientTest {

  private final TestBroker broker;
  private final String name = "amqp10-" + System.nanoTime();
  private final Environment environment = new AmqpEnvironmentBuilder().build();
  private final BlockingQueue<String> received = new LinkedBlockingQueue<>();
  private Connection connection;
  private Management management;

  RabbitMqAmqp10ClientTest(TestBroker broker) {
    this.broker = broker;
  }

  @BeforeEach
  void connect() {
    connection = connect("guest");
    management = connection.management();
  }

  private Connection connect(String user) {
    return environment
        .connectionBuilder()
        .host("127.0.0.1")
        .port(broker.port())
        .username(user)
        .password(user)
        .recovery()
        .activated(false)
        .connectionBuilder()
        .build();
  }

  @AfterEach
  void close() {
    connection.close();
    environment.close();
  }

  private void declare(String queue) {
    management.queue().name(queue).quorum().queue().declare();
  }

  private static Publisher.Status publish(Publisher publisher, String body) throws Exception {
    return publish(publisher, publisher.message(body.getBytes(StandardCharsets.UTF_8)));
  }

  private static Publisher.Status publish(Publisher publisher, Message message) throws Exception {
    CompletableFuture<Publisher.Status> status = new CompletableFuture<>();
    publisher.publish(message, context -> status.complete(context.status()));
    return status.get(20, TimeUnit.SECONDS);
  }

  private Consumer consume(String queue) {
    return connection
        .consumerBuilder()
        .queue(queue)
        .messageHandler(
            (context, message) -> {
              context.accept();
              received.add(text(message));
            })
        .build();
  }

  private static String text(Message message) {
    return new String(message.body(), StandardCharsets.UTF_8);
  }

  private @Nullable String next() throws InterruptedException {
    return received.poll(20, TimeUnit.SECONDS);
  }

  // ---- tutorials

  @Test
  void tutorial_1_hello_world() throws Exception {
    declare(name);
    try (Publisher publisher = connection.publisherBuilder().queue(name).build()) {
      assertThat(publish(publisher, "Hello World!")).isEqualTo(Publisher.Status.ACCEPTED);
    }
    try (Consumer consumer = consume(name)) {
      assertThat(next()).isEqualTo("Hello World!");
    }
    management.queueDelete(name);
  }

  @Test
  void tutorial_2_work_queues() throws Exception {
    declare(name);
    BlockingQueue<Consumer.Context> busy = new LinkedBlockingQueue<>();
    Consumer.MessageHandler handler =
        (context, message) -> {
          received.add(text(message));
          busy.add(context);
        };
    try (Publisher publisher = connection.publisherBuilder().queue(name).build();
        Consumer one =
            connection
                .consumerBuilder()
                .queue(name)
                .initialCredits(1)
                .messageHandler(handler)
                .build();
        Consumer other =
            connection
                .consumerBuilder()
                .queue(name)
                .initialCredits(1)
                .messageHandler(handler)
                .build()) {
      for (int i = 0; i < 10; i++) {
        assertThat(publish(publisher, "task " + i)).isEqualTo(Publisher.Status.ACCEPTED);
      }
      for (int i = 0; i < 10; i++) {
        assertThat(next()).startsWith("task ");
        busy.take().accept();
      }
    }
    assertThat(management.queueInfo(name).messageCount()).isZero();
    management.queueDelete(name);
  }

  @Test
  void tutorial_3_publish_and_subscribe() throws Exception {
    management.exchange(name).type(Management.ExchangeType.FANOUT).declare();
    String queue = management.queue().exclusive(true).autoDelete(true).declare().name();
    management.binding().sourceExchange(name).destinationQueue(queue).bind();
    try (Consumer consumer = consume(queue);
        Publisher publisher = connection.publisherBuilder().exchange(name).build()) {
      assertThat(publish(publisher, "info: Hello World!")).isEqualTo(Publisher.Status.ACCEPTED);
      assertThat(next()).isEqualTo("info: Hello World!");
    }
    management.exchangeDelete(name);
  }

  @Test
  void tutorials_4_and_5_routing_and_topics() throws Exception {
    management.exchange(name).type(Management.ExchangeType.TOPIC).declare();
    String queue = management.queue().exclusive(true).autoDelete(true).declare().name();
    management.binding().sourceExchange(name).destinationQueue(queue).key("*.critical").bind();
    try (Consumer consumer = consume(queue);
        Publisher critical =
            connection.publisherBuilder().exchange(name).key("kern.critical").build();
        Publisher info = connection.publisherBuilder().exchange(name).key("kern.info").build()) {
      assertThat(publish(info, "a")).isEqualTo(Publisher.Status.RELEASED);
      assertThat(publish(critical, "b")).isEqualTo(Publisher.Status.ACCEPTED);
      assertThat(next()).isEqualTo("b");
    }
    management.unbind().sourceExchange(name).destinationQueue(queue).key("*.critical").unbind();
    management.exchangeDelete(name);
  }

  @Test
  void tutorial_6_request_and_response() throws Exception {
    declare(name);
    try (Responder responder =
            connection
                .responderBuilder()
                .requestQueue(name)
                .handler(
                    (context, request) ->
                        context.message(("re: " + text(request)).getBytes(StandardCharsets.UTF_8)))
                .build();
        Requester requester =
            connection.requesterBuilder().requestAddress().queue(name).requester().build()) {
      Message response =
          requester
              .publish(requester.message("hello".getBytes(StandardCharsets.UTF_8)))
              .get(20, TimeUnit.SECONDS);
      assertThat(text(response)).isEqualTo("re: hello");
    }
    management.queueDelete(name);
  }

  @Test
  void direct_reply_to_needs_no_right_for_its_queue() throws Exception {
    declare(name);
    NamePattern own = NamePattern.of("^(" + name + "|amq\\.default)$");
    broker.putUser(name, Set.of(), Map.of("/", new Permissions(own, own, own, Map.of())));
    try (Connection limited = connect(name);
        Responder responder =
            limited
                .responderBuilder()
                .requestQueue(name)
                .handler(
                    (context, request) -> {
                      String alive = "alive: " + context.isRequesterAlive(request);
                      return context.message(alive.getBytes(StandardCharsets.UTF_8));
                    })
                .build();
        Requester requester =
            limited.requesterBuilder().requestAddress().queue(name).requester().build()) {
      Message response = requester.publish(requester.message()).get(20, TimeUnit.SECONDS);
      assertThat(text(response)).isEqualTo("alive: true");
    }
    management.queueDelete(name);
  }

  // ---- management

  @Test
  void definitions_have_the_properties_of_their_declaration() {
    Management.QueueInfo declared =
        management.queue(name).quorum().queue().maxLength(10).deadLetterExchange("x").declare();
    assertThat(declared.type()).isEqualTo(Management.QueueType.QUORUM);
    assertThat(declared.arguments())
        .containsEntry("x-max-length", 10L)
        .containsEntry("x-dead-letter-exchange", "x");
    assertThat(management.queueInfo(name).durable()).isTrue();
    assertThatThrownBy(() -> management.queue(name).classic().queue().declare())
        .hasMessageContaining("409");
    management.exchange("other" + name).declare();
    management
        .binding()
        .sourceExchange("other" + name)
        .destinationQueue(name)
        .key("a;b/c")
        .argument("x", 1)
        .bind();
    assertThat(bindings()).isEqualTo(1);
    management
        .unbind()
        .sourceExchange("other" + name)
        .destinationQueue(name)
        .key("a;b/c")
        .argument("x", 1)
        .unbind();
    assertThat(bindings()).isZero();
    management.exchangeDelete("other" + name);
    management.queueDelete(name);
    assertThatThrownBy(() -> management.queueInfo(name))
        .isInstanceOf(AmqpException.AmqpEntityDoesNotExistException.class);
  }

  private long bindings() {
    return broker.queues().catalog().bindings("/").stream()
        .filter(binding -> binding.source().equals("other" + name))
        .count();
  }

  @Test
  void queues_are_purged() throws Exception {
    declare(name);
    try (Publisher publisher = connection.publisherBuilder().queue(name).build()) {
      publish(publisher, "a");
      publish(publisher, "b");
    }
    assertThat(management.queuePurge(name).messageCount()).isEqualTo(2);
    management.queueDelete(name);
  }

  // ---- links

  @Test
  void missing_queues_and_rights_refuse_a_link() throws Exception {
    assertThatThrownBy(() -> consume(name))
        .isInstanceOf(AmqpException.AmqpEntityDoesNotExistException.class)
        .hasMessageContaining("no queue '" + name + "' in vhost '/'");
    assertThatThrownBy(() -> connection.publisherBuilder().exchange(name).build())
        .isInstanceOf(AmqpException.AmqpEntityDoesNotExistException.class);
    declare(name);
    NamePattern none = NamePattern.of("^$");
    broker.putUser(
        "reader", Set.of(), Map.of("/", new Permissions(none, none, NamePattern.ALL, Map.of())));
    try (Connection reader = connect("reader")) {
      assertThatThrownBy(() -> reader.publisherBuilder().queue(name).build())
          .isInstanceOf(AmqpException.AmqpSecurityException.class);
      assertThatThrownBy(() -> reader.management().queueDelete(name))
          .isInstanceOf(AmqpException.AmqpSecurityException.class);
    }
    management.queueDelete(name);
  }

  @Test
  void outcomes_decide_what_becomes_of_a_message() throws Exception {
    management.queue("dead" + name).declare();
    management
        .queue(name)
        .quorum()
        .queue()
        .deadLetterExchange("")
        .deadLetterRoutingKey("dead" + name)
        .declare();
    BlockingQueue<Long> counts = new LinkedBlockingQueue<>();
    try (Publisher publisher = connection.publisherBuilder().queue(name).build();
        Consumer consumer =
            connection
                .consumerBuilder()
                .queue(name)
                .messageHandler(
                    (context, message) -> {
                      counts.add(message.deliveryCount());
                      if (message.annotation("x-delivery-count") == null) {
                        context.requeue();
                      } else if (message.deliveryCount() == 0) {
                        context.requeue(Map.of("x-reason", "busy"), true);
                      } else {
                        context.discard();
                      }
                    })
                .build();
        Consumer dead = consume("dead" + name)) {
      publish(publisher, "a");
      assertThat(next()).isEqualTo("a");
      assertThat(List.of(counts.take(), counts.take(), counts.take())).containsExactly(0L, 0L, 1L);
    }
    management.queueDelete(name);
    management.queueDelete("dead" + name);
  }

  @Test
  void a_full_queue_rejects_messages() throws Exception {
    management
        .queue(name)
        .quorum()
        .queue()
        .maxLength(1)
        .overflowStrategy(Management.OverflowStrategy.REJECT_PUBLISH)
        .declare();
    try (Publisher publisher = connection.publisherBuilder().queue(name).build()) {
      assertThat(publish(publisher, "a")).isEqualTo(Publisher.Status.ACCEPTED);
      assertThat(publish(publisher, "b")).isEqualTo(Publisher.Status.REJECTED);
    }
    management.queueDelete(name);
  }

  @Test
  void a_paused_consumer_receives_nothing() throws Exception {
    declare(name);
    try (Publisher publisher = connection.publisherBuilder().queue(name).build();
        Consumer consumer = consume(name)) {
      publish(publisher, "a");
      assertThat(next()).isEqualTo("a");
      consumer.pause();
      publish(publisher, "b");
      assertThat(management.queueInfo(name).messageCount()).isEqualTo(1);
      assertThat(received).isEmpty();
      consumer.unpause();
      assertThat(next()).isEqualTo("b");
    }
    management.queueDelete(name);
  }

  @Test
  void large_messages_take_many_frames() throws Exception {
    declare(name);
    byte[] body =
        new byte[broker.maxMessageBytes() - 64]; // the limit of a link includes the sections
    new java.util.Random(1).nextBytes(body);
    CompletableFuture<byte[]> copy = new CompletableFuture<>();
    try (Publisher publisher = connection.publisherBuilder().queue(name).build();
        Consumer consumer =
            connection
                .consumerBuilder()
                .queue(name)
                .messageHandler(
                    (context, message) -> {
                      context.accept();
                      copy.complete(message.body());
                    })
                .build()) {
      assertThat(publish(publisher, publisher.message(body))).isEqualTo(Publisher.Status.ACCEPTED);
      assertThat(copy.get(20, TimeUnit.SECONDS)).isEqualTo(body);
    }
    management.queueDelete(name);
  }

  @Test
  void messages_reach_clients_of_the_other_protocol() throws Exception {
    declare(name);
    try (com.rabbitmq.client.Connection old = broker.connect();
        com.rabbitmq.client.Channel channel = old.createChannel();
        Publisher publisher = connection.publisherBuilder().queue(name).build()) {
      publish(
          publisher, publisher.message("to 0-9-1".getBytes(StandardCharsets.UTF_8)).subject("s"));
      com.rabbitmq.client.GetResponse got = channel.basicGet(name, true);
      assertThat(new String(got.getBody(), StandardCharsets.UTF_8)).isEqualTo("to 0-9-1");
      assertThat(got.getProps().getDeliveryMode()).isEqualTo(2);
      try (Consumer consumer = consume(name)) {
        channel.basicPublish("", name, null, "to 1.0".getBytes(StandardCharsets.UTF_8));
        assertThat(next()).isEqualTo("to 1.0");
      }
    }
    management.queueDelete(name);
  }
}
