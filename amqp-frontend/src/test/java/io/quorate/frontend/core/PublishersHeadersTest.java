package io.quorate.frontend.core;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.GetResponse;
import io.quorate.amqp.ChannelFixture;
import io.quorate.amqp10.RawAmqp10Client;
import io.quorate.amqp10.protocol.ArrayValue;
import io.quorate.amqp10.protocol.Detach;
import io.quorate.amqp10.protocol.Disposition;
import io.quorate.amqp10.protocol.Flow;
import io.quorate.amqp10.protocol.Properties;
import io.quorate.amqp10.protocol.Section;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.amqp10.protocol.Transfer;
import io.quorate.amqp10.protocol.ValueWriter;
import io.quorate.frontend.core.admin.AdminMessages;
import io.quorate.frontend.wire.ByteArrayWriter;
import io.quorate.raftqueue.api.catalog.UserDefinition;
import io.quorate.raftqueue.settings.SettingValues;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a client publishes is not taken for the broker's own word, whatever the protocol. */
@Timeout(60)
class PublishersHeadersTest extends ChannelFixture {

  private final String work = "headers-" + System.nanoTime();
  private final String first = work + "-first";
  private final String second = work + "-second";

  @BeforeEach
  void prepare() throws Exception {
    channel.confirmSelect();
    channel.queueDeclare(work, true, false, false, null);
  }

  private void declareDelay(String queue, String target) throws Exception {
    channel.queueDeclare(
        queue,
        true,
        false,
        false,
        Map.of(
            "x-message-ttl", 1, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", target));
  }

  private void publish(String exchange, String key, Map<String, Object> headers) throws Exception {
    channel.basicPublish(
        exchange, key, new BasicProperties.Builder().headers(headers).build(), new byte[1]);
    channel.waitForConfirmsOrDie(20_000);
  }

  private Map<String, Object> awaitHeaders() throws Exception {
    GetResponse got;
    while ((got = channel.basicGet(work, true)) == null) {
      Thread.sleep(5);
    }
    return got.getProps().getHeaders();
  }

  /** The queue and the count of each death, the latest first. */
  private static List<String> deaths(Map<String, Object> headers) {
    return ((List<?>) headers.get("x-death"))
        .stream()
            .map(death -> ((Map<?, ?>) death).get("queue") + " " + ((Map<?, ?>) death).get("count"))
            .toList();
  }

  private RawAmqp10Client sendAmqp10(
      String to, Map<Symbol, Object> annotations, Map<String, Object> applicationProperties)
      throws Exception {
    ByteArrayWriter out = new ByteArrayWriter();
    Section.write(out, Section.MESSAGE_ANNOTATIONS);
    ValueWriter.value(out, annotations);
    new Properties(null, null, to, null, null, null, null, null, null, null, null).write(out);
    Section.write(out, Section.APPLICATION_PROPERTIES);
    ValueWriter.value(out, applicationProperties);
    Section.write(out, Section.VALUE);
    ValueWriter.value(out, "body");
    RawAmqp10Client client = new RawAmqp10Client(broker.port());
    client.login("guest", "guest").open("/", 0).begin(10).attach(0, false, null).next(Flow.class);
    return client.write(
        1,
        new Transfer(0, 0, ByteString.copyFromUtf8("t"), false, false, 0, false),
        out.toByteArray());
  }

  private AdminMessages admin() {
    return new AdminMessages(broker.queues(), SettingValues.DEFAULTS);
  }

  private UserDefinition guest() {
    return Objects.requireNonNull(broker.queues().catalog().user("guest"));
  }

  // ---- deaths

  /** Celery retries a task this way. */
  @Test
  void a_message_that_is_published_again_begins_a_new_history() throws Exception {
    declareDelay(first, second);
    declareDelay(second, work);
    Map<String, Object> headers = Map.of("x-first-death-queue", "forged");
    for (int retry = 0; retry < 3; retry++) {
      publish("", first, headers);
      headers = awaitHeaders();
      assertThat(deaths(headers)).containsExactly(second + " 1", first + " 1");
      assertThat(headers.get("x-first-death-queue")).hasToString(first);
    }
  }

  @Test
  void the_old_history_is_delivered_until_the_message_dies() throws Exception {
    declareDelay(first, work);
    publish("", first, Map.of());
    Map<String, Object> headers = awaitHeaders();
    publish("", work, headers);
    assertThat(awaitHeaders()).isEqualTo(headers);
  }

  @Test
  void deaths_that_come_by_amqp_1_0_are_replaced() throws Exception {
    declareDelay(first, second);
    declareDelay(second, work);
    Map<Symbol, Object> death =
        Map.of(new Symbol("queue"), second, new Symbol("reason"), new Symbol("expired"));
    Map<Symbol, Object> annotations =
        Map.of(
            new Symbol("x-opt-deaths"),
            new ArrayValue(List.of(death)),
            new Symbol("x-death"),
            List.of(death));
    Map<String, Object> properties =
        Map.of("x-death", "own", "x-opt-deaths", "own", "x-first-death-queue", "own");
    for (Map<String, Object> own : List.of(Map.<String, Object>of(), properties)) {
      try (RawAmqp10Client client = sendAmqp10("/queues/" + first, annotations, own)) {
        client.next(Disposition.class);
      }
      Map<String, Object> headers = awaitHeaders();
      assertThat(deaths(headers)).containsExactly(second + " 1", first + " 1");
      assertThat(headers.get("x-first-death-queue")).hasToString(first);
    }
  }

  @Test
  void deaths_that_come_by_the_admin_apis_are_replaced() throws Exception {
    declareDelay(first, work);
    Map<String, Object> headers =
        Map.of("x-death", List.of(Map.of("queue", work, "reason", "expired", "count", 7L)));
    admin()
        .publish(guest(), "/", "", first, Map.of("headers", headers), ByteString.EMPTY, false)
        .get();
    assertThat(deaths(awaitHeaders())).containsExactly(first + " 1");
  }

  @Test
  void a_published_delivery_count_does_not_count_towards_the_limit() throws Exception {
    channel.queueDeclare(
        first, true, false, false, Map.of("x-queue-type", "quorum", "x-delivery-limit", 2));
    publish("", first, Map.of("x-delivery-count", 50L));
    channel.basicReject(channel.basicGet(first, false).getEnvelope().getDeliveryTag(), true);
    assertThat(channel.basicGet(first, true).getProps().getHeaders())
        .containsEntry("x-delivery-count", 1L);
  }

  // ---- headers of applications

  @Test
  void headers_that_demand_nothing_pass() throws Exception {
    for (Map<String, Object> own :
        List.<Map<String, Object>>of(
            Map.of("x-producer", "#billing"),
            Map.of("x-sequence", "7/9", "x-producer-epoch", 3),
            Map.of("x-sequence", 7),
            Map.of("x-producer", "billing", "x-sequence", "7/9"),
            Map.of("x-producer", "billing", "x-sequence", 0),
            Map.of("x-producer", 17, "x-sequence", 1),
            Map.of("x-producer", "#1", "x-sequence", 1),
            Map.of("x-group", 17),
            Map.of("x-delay", Long.MAX_VALUE),
            Map.of("x-delay", "9".repeat(30)),
            Map.of("x-delay", 600_000.5),
            Map.of("x-delay", "soon"),
            Map.of("x-delay", "600000"))) {
      publish("", work, own);
      Map<String, Object> received = channel.basicGet(work, true).getProps().getHeaders();
      assertThat(received).hasSameSizeAs(own);
      own.forEach((name, value) -> assertThat(received.get(name)).hasToString(value.toString()));
    }
  }

  @Test
  void a_delay_of_months_or_years_waits() throws Exception {
    for (long days : List.of(60L, 3_650L)) {
      publish("", work, Map.of("x-delay", TimeUnit.DAYS.toMillis(days)));
    }
    publish("", work, Map.of("now", true));
    assertThat(channel.basicGet(work, true).getProps().getHeaders()).containsKey("now");
    assertThat(channel.basicGet(work, true)).isNull();
    assertThat(channel.queuePurge(work).getMessageCount()).isEqualTo(2);
  }

  @Test
  void a_delay_beyond_ten_years_is_refused_at_a_delaying_exchange() throws Exception {
    String text = "9".repeat(30);
    declareDelayingExchange();
    for (Object delay : List.of(315_360_000_001L, text, Double.POSITIVE_INFINITY)) {
      assertDelayIsRefused(work, delay);
    }
    try (RawAmqp10Client client =
        sendAmqp10("/exchanges/" + work, Map.of(new Symbol("x-delay"), Long.MAX_VALUE), Map.of())) {
      assertThat(String.valueOf(client.next(Detach.class).error()))
          .contains("invalid header 'x-delay'");
    }
    assertThat(channel.queuePurge(work).getMessageCount()).isZero();
  }

  @Test
  void a_dead_letter_with_a_delay_beyond_ten_years_waits_at_a_delaying_exchange() throws Exception {
    declareDelayingExchange();
    String source = work + "-source";
    channel.queueDeclare(
        source, true, false, false, Map.of("x-max-length", 0, "x-dead-letter-exchange", work));
    publish("", source, Map.of("x-delay", "9".repeat(30)));
    publish("", source, Map.of("now", true));
    assertThat(awaitHeaders()).containsKey("now");
    assertThat(channel.queuePurge(work).getMessageCount()).isEqualTo(1);
  }

  private void declareDelayingExchange() throws Exception {
    channel.exchangeDeclare(
        work, "x-delayed-message", false, false, Map.of("x-delayed-type", "fanout"));
    channel.queueBind(work, work, "");
  }

  private void assertDelayIsRefused(String exchange, Object delay) throws Exception {
    assertThatThrownBy(() -> publish(exchange, work, Map.of("x-delay", delay)))
        .hasStackTraceContaining("reply-code=406")
        .hasStackTraceContaining("invalid header 'x-delay': expected at most 315360000000");
    channel = channel.getConnection().createChannel();
    channel.confirmSelect();
  }

  @Test
  void an_annotation_that_demands_nothing_passes() throws Exception {
    try (RawAmqp10Client client =
        sendAmqp10("/queues/" + work, Map.of(new Symbol("x-producer"), "billing"), Map.of())) {
      client.next(Disposition.class);
    }
    assertThat(awaitHeaders().get("x-producer")).hasToString("billing");
  }

  @Test
  void the_names_of_the_brokers_own_producers_are_refused() {
    assertThatThrownBy(
            () ->
                publish(
                    "", work, Map.of("x-producer", "#1", "x-sequence", 1, "x-producer-epoch", 1)))
        .hasStackTraceContaining("invalid header 'x-producer'");
  }

  @Test
  void a_delaying_exchange_reads_a_delay_from_a_string() throws Exception {
    declareDelayingExchange();
    publish(work, "", Map.of("x-delay", "600000"));
    assertThat(channel.basicGet(work, true)).isNull();
    publish(work, "", Map.of("x-delay", "soon"));
    assertThat(awaitHeaders().get("x-delay")).hasToString("soon");
    publish(work, "", Map.of("x-delay", "20"));
    assertThat(awaitHeaders()).containsEntry("x-delay", -20L);
    for (Object delay :
        List.of("20.7", 20.7, 20.7f, new BigDecimal("20.7"), new byte[] {'2', '0'})) {
      publish(work, "", Map.of("x-delay", delay));
      assertThat(awaitHeaders()).containsEntry("x-delay", -20L);
    }
    for (Object none : List.of(Double.NaN, true)) {
      publish(work, "", Map.of("x-delay", none));
      assertThat(awaitHeaders().get("x-delay")).hasToString(none.toString());
    }
  }

  // ---- internal exchanges

  @Test
  void no_client_can_name_an_internal_exchange() throws Exception {
    channel.exchangeDeclare(work, "fanout", false, false, true, null);
    channel.queueBind(work, work, "");
    try (RawAmqp10Client client = sendAmqp10("/exchanges/" + work + "/key", Map.of(), Map.of())) {
      assertThat(String.valueOf(client.next(Detach.class).error()))
          .startsWith("amqp:unauthorized-access")
          .contains("internal exchange");
    }
    assertThatThrownBy(
            () -> admin().publish(guest(), "/", work, "", Map.of(), ByteString.EMPTY, false).get())
        .hasMessageContaining("internal exchange");
    assertThat(channel.messageCount(work)).isZero();
  }
}
