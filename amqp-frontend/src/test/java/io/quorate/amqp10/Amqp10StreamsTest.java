package io.quorate.amqp10;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.amqp.AmqpException;
import com.rabbitmq.client.amqp.Connection;
import com.rabbitmq.client.amqp.Consumer;
import com.rabbitmq.client.amqp.ConsumerBuilder;
import com.rabbitmq.client.amqp.ConsumerBuilder.StreamFilterOptions;
import com.rabbitmq.client.amqp.ConsumerBuilder.StreamOffsetSpecification;
import com.rabbitmq.client.amqp.ConsumerBuilder.StreamOptions;
import com.rabbitmq.client.amqp.Environment;
import com.rabbitmq.client.amqp.Management;
import com.rabbitmq.client.amqp.Message;
import com.rabbitmq.client.amqp.Publisher;
import com.rabbitmq.client.amqp.impl.AmqpEnvironmentBuilder;
import io.quorate.amqp.StreamFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.UnaryOperator;
import org.apache.qpid.protonj2.client.Client;
import org.apache.qpid.protonj2.client.ConnectionOptions;
import org.apache.qpid.protonj2.client.Delivery;
import org.apache.qpid.protonj2.client.Receiver;
import org.apache.qpid.protonj2.client.ReceiverOptions;
import org.apache.qpid.protonj2.client.Sender;
import org.apache.qpid.protonj2.client.Session;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Streams for clients of AMQP 1.0: RabbitMQ's, and protonj2 for what that one cannot ask. */
class Amqp10StreamsTest extends StreamFixture {

  private static final UUID ID = new UUID(1, 2);

  private final Environment environment = new AmqpEnvironmentBuilder().build();
  private final Client protonj2 = Client.create();
  private Connection amqp10;
  private Publisher publisher;

  @BeforeEach
  void connect() {
    amqp10 = environment.connectionBuilder().host("127.0.0.1").port(broker.port()).build();
    publisher = amqp10.publisherBuilder().queue(stream).build();
  }

  @AfterEach
  void close() {
    environment.close();
    protonj2.close();
  }

  private void send(String body, UnaryOperator<Message> fill) throws Exception {
    CompletableFuture<Publisher.Status> status = new CompletableFuture<>();
    publisher.publish(
        fill.apply(publisher.message(body.getBytes(UTF_8))),
        sent -> status.complete(sent.status()));
    assertThat(status.get(60, SECONDS)).isEqualTo(Publisher.Status.ACCEPTED);
  }

  private Consumer consume(UnaryOperator<StreamOptions> options, BlockingQueue<String> received) {
    ConsumerBuilder builder = amqp10.consumerBuilder().queue(stream).initialCredits(4);
    options.apply(builder.stream().offset(StreamOffsetSpecification.FIRST));
    return builder
        .messageHandler(
            (context, message) -> {
              Object offset = message.annotation("x-stream-offset");
              received.add(offset + " " + new String(message.body(), UTF_8));
              context.accept();
            })
        .build();
  }

  private void expect(UnaryOperator<StreamOptions> options, String... expected) throws Exception {
    BlockingQueue<String> received = new LinkedBlockingQueue<>();
    try (Consumer consumer = consume(options, received)) {
      List<String> got = new ArrayList<>();
      while (got.size() < expected.length) {
        got.add(Objects.requireNonNull(received.poll(60, SECONDS), "no delivery"));
      }
      assertThat(got).containsExactly(expected);
    }
  }

  private void expectOnly(UnaryOperator<StreamFilterOptions> filter, String... expected)
      throws Exception {
    expect(options -> filter.apply(options.filter()).stream(), expected);
  }

  @Test
  void a_stream_is_declared_through_management() {
    Management.QueueInfo info =
        amqp10.management().queue(stream + "-2").stream()
            .maxAge(Duration.ofHours(1))
            .queue()
            .declare();
    assertThat(info.type()).isEqualTo(Management.QueueType.STREAM);
    assertThat(info.arguments()).containsEntry("x-max-age", "3600s");
    assertThatThrownBy(() -> amqp10.management().queuePurge(stream))
        .isInstanceOf(AmqpException.class);
    amqp10.management().queueDelete(stream + "-2");
  }

  @Test
  void offsets_and_filter_values_choose_the_records() throws Exception {
    send("red", message -> message.annotation("x-stream-filter-value", "red"));
    publish("blue", Map.of("x-stream-filter-value", "blue", "x-stream-offset", 9));
    send("plain", message -> message.annotation("x-stream-offset", 9L));
    expect(options -> options, "0 red", "1 blue", "2 plain");
    expect(options -> options.offset(1), "1 blue");
    expect(options -> options.offset(StreamOffsetSpecification.LAST), "2 plain");
    expect(options -> options.offset(Instant.now().minusSeconds(3_600)), "0 red");
    expect(options -> options.offset("1D"), "0 red");
    expect(options -> options.filterValues("blue", "green"), "1 blue");
    expect(options -> options.filterValues("red").filterMatchUnfiltered(true), "0 red", "2 plain");
    read(10, Map.of("x-stream-offset", 2)).expect("2 plain");
  }

  private void sendOrders() throws Exception {
    send("other", message -> message.subject("invoice").property("n", "7"));
    send(
        "order",
        message ->
            message
                .messageId(ID)
                .correlationId(-1L)
                .subject("order.new")
                .groupSequence(3)
                .creationTime(1_000)
                .priority((byte) 7)
                .property("n", 7)
                .property("between", "😀")
                .property("none", (String) null)
                .property("a b", "&x")
                .property("code", new byte[] {1, (byte) 0xff})
                .propertySymbol("region", "eu"));
  }

  @Test
  void property_filters_select_single_messages() throws Exception {
    sendOrders();
    publish("basic", Map.of("n", 8));
    expectOnly(filter -> filter.messageId(ID).correlationId(-1L), "1 order");
    expectOnly(filter -> filter.subject("&p:order.").groupSequence(3), "1 order");
    expectOnly(filter -> filter.subject("&s:.new").creationTime(1_000), "1 order");
    expectOnly(filter -> filter.property("n", 7.0).property("region", "eu"), "1 order");
    expectOnly(filter -> filter.property("a b", "&&x"), "1 order");
    expectOnly(filter -> filter.property("none", (String) null), "1 order");
    expectOnly(filter -> filter.property("n", 8L), "2 basic");
    assertThatThrownBy(() -> expectOnly(filter -> filter.subject("&x")))
        .hasStackTraceContaining("invalid filter amqp:properties-filter");
  }

  @Test
  void sql_filters_select_single_messages() throws Exception {
    sendOrders();
    for (String sql :
        List.of(
            "p.subject LIKE \"order.%\" AND h.priority > 4",
            "properties.subject > 'j' AND p.creation_time < UTC() - 1000",
            "n / 2 = 3.5 AND a.n % 4 = 3 AND n IN (1, 3 + 4) AND n = 07",
            "n != '7'",
            "n * 2000000000000000000 > 0 AND n / 0 IS NULL",
            "between LIKE '_'",
            "[a b] = '&x' AND code = 0x01FF AND region IN ('eu')",
            "p.correlation_id = 18446744073709551615 AND p.group_sequence IS NOT NULL",
            "p.message_id = 0x00000000000000010000000000000002")) {
      expectOnly(filter -> filter.sql(sql), "1 order");
    }
    for (String sql : List.of("n =", "p.colour = 1", "footer.x = 1", "n = 1 OR ".repeat(500))) {
      assertThatThrownBy(() -> expectOnly(filter -> filter.sql(sql)))
          .hasStackTraceContaining("invalid ");
    }
  }

  @Test
  void a_filter_finds_the_last_of_many_and_a_pause_loses_nothing() throws Exception {
    for (int i = 0; i < 5_000; i++) {
      channel.basicPublish("", stream, null, new byte[0]);
    }
    publish("last", Map.of("n", 1));
    expectOnly(filter -> filter.sql("n = 1"), "5000 last");
    BlockingQueue<String> received = new LinkedBlockingQueue<>();
    try (Consumer consumer = consume(options -> options.offset(4_500), received)) {
      for (int i = 4_500; i < 5_000; i++) {
        if (i % 50 == 0) {
          consumer.pause();
          consumer.unpause();
        }
        assertThat(received.poll(60, SECONDS)).isEqualTo(i + " ");
      }
    }
  }

  private Session session() throws Exception {
    ConnectionOptions options = new ConnectionOptions().user("guest").password("guest");
    return protonj2.connect("127.0.0.1", broker.port(), options).openSession();
  }

  private static ReceiverOptions fromFirst() {
    ReceiverOptions options = new ReceiverOptions().autoAccept(false);
    options.sourceOptions().filters(Map.of("rabbitmq:stream-offset-spec", "first"));
    return options;
  }

  private static Delivery next(Receiver receiver, long offset) throws Exception {
    Delivery delivery = receiver.receive(60, SECONDS);
    assertThat(delivery.message().annotation("x-stream-offset")).isEqualTo(offset);
    return delivery;
  }

  @Test
  void a_drain_ends_at_the_end_of_the_stream() throws Exception {
    publish("a", "b");
    Receiver receiver = session().openReceiver("/queues/" + stream, fromFirst().creditWindow(0));
    receiver.addCredit(10).drain().get(60, SECONDS);
    assertThat(receiver.queuedDeliveries()).isEqualTo(2);
  }

  @Test
  void a_named_consumer_gets_again_what_a_transaction_has_not_committed() throws Exception {
    publish("a", "b");
    Session session = session();
    ReceiverOptions named = fromFirst().properties(Map.of("x-stream-consumer", "billing"));
    Receiver receiver = session.openReceiver("/queues/" + stream, named);
    Sender results = session.openSender("/queues/" + stream);
    Delivery first = next(receiver, 0);
    Delivery second = next(receiver, 1);
    session.beginTransaction();
    first.accept();
    session.rollbackTransaction();
    session.beginTransaction();
    next(receiver, 0).accept();
    second.accept();
    results.send(org.apache.qpid.protonj2.client.Message.create("result"));
    session.commitTransaction();
    receiver.close();
    next(session.openReceiver("/queues/" + stream, named), 2);
  }
}
