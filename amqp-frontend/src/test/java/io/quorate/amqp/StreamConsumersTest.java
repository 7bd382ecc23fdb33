package io.quorate.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Delivery;
import java.util.ArrayList;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Streams for clients of AMQP 0-9-1. */
@Tag("amqp")
class StreamConsumersTest extends StreamFixture {

  private static final Map<String, Object> FIRST = from("first");

  private static Map<String, Object> from(Object offset) {
    return Map.of("x-stream-offset", offset);
  }

  @Test
  void each_offset_specification_has_its_start() throws Exception {
    publish("a", "b", "c");
    for (Object all : List.of("first", 0, -5L, "1h", new Date(1_000))) {
      read(10, from(all)).expect("0 a", "1 b", "2 c");
    }
    read(10, from((byte) 1)).expect("1 b", "2 c");
    read(10, from("last")).expect("2 c");
    Date tomorrow = new Date(System.currentTimeMillis() + 86_400_000);
    List<Reader> atEnd =
        List.of(read(10, Map.of()), read(10, from("next")), read(10, from(tomorrow)));
    Reader beyond = read(10, from(4));
    publish("d", "e");
    for (Reader reader : atEnd) {
      reader.expect("3 d", "4 e");
    }
    beyond.expect("4 e");
  }

  @Test
  void a_reader_begins_within_a_block_and_behind_what_was_trimmed() throws Exception {
    Channel batch = connection.createChannel();
    batch.txSelect();
    for (String body : List.of("a", "b", "c", "d")) {
      batch.basicPublish("", stream, null, body.getBytes(UTF_8));
    }
    batch.txCommit();
    read(10, from(3)).expect("3 d");
    broker.queues().streams().trim(ref(), 2, "guest", true).get(60, TimeUnit.SECONDS);
    read(10, from(0)).expect("2 c", "3 d");
  }

  @Test
  void a_slow_reader_goes_on_after_it_has_let_go_of_its_blocks() throws Exception {
    publish("a", "b", "c");
    Reader reader = read(1, from("1h"));
    reader.expect("0 a");
    assertThat(reader.received.poll(3, TimeUnit.SECONDS)).isNull();
    reader.channel.basicAck(1, false);
    reader.expect("1 b");
  }

  @Test
  void acks_nacks_and_rejects_only_return_credit() throws Exception {
    publish("a", "b", "c", "d");
    Reader reader = read(1, FIRST);
    reader.expect("0 a");
    reader.expectNothing();
    reader.channel.basicAck(1, false);
    reader.expect("1 b");
    reader.channel.basicNack(2, false, true);
    reader.expect("2 c");
    reader.channel.basicReject(3, false);
    reader.expect("3 d");
    reader.channel.close();
    read(10, FIRST).expect("0 a", "1 b", "2 c", "3 d");
  }

  @Test
  void a_delivery_has_the_route_and_all_headers_of_its_message() throws Exception {
    channel.queueBind(stream, "amq.direct", stream + "-key");
    Map<String, Object> headers = Map.of("table", Map.of("n", 1), "x-stream-offset", 77L);
    channel.basicPublish(
        "amq.direct",
        stream + "-key",
        new BasicProperties.Builder().headers(headers).expiration("0").build(),
        new byte[0]);
    Delivery delivery = read(1, FIRST).next();
    assertThat(delivery.getEnvelope().getExchange()).isEqualTo("amq.direct");
    assertThat(delivery.getEnvelope().getRoutingKey()).isEqualTo(stream + "-key");
    assertThat(delivery.getProperties().getHeaders())
        .isEqualTo(Map.of("table", Map.of("n", 1), "x-stream-offset", 0L));
  }

  @Test
  void filter_values_pass_their_blocks() throws Exception {
    publish("red", Map.of("x-stream-filter-value", "red"));
    publish("blue", Map.of("x-stream-filter-value", "blue"));
    publish("plain");
    publish("green", Map.of("x-stream-filter-value", "green"));
    read(10, Map.of("x-stream-offset", 0, "x-stream-filter", List.of("red", "green")))
        .expect("0 red", "3 green");
    Map<String, Object> orNone =
        Map.of("x-stream-offset", 0, "x-stream-filter", "blue", "x-stream-match-unfiltered", true);
    read(10, orNone).expect("1 blue", "2 plain");
  }

  @Test
  void a_dead_letter_enters_a_stream_with_its_filter_value() throws Exception {
    publish("plain");
    Map<String, Object> arguments =
        Map.of(
            "x-message-ttl", 0, "x-dead-letter-exchange", "", "x-dead-letter-routing-key", stream);
    String queue = channel.queueDeclare("", false, true, false, arguments).getQueue();
    Map<String, Object> headers = Map.of("x-stream-filter-value", "red");
    channel.basicPublish(
        "", queue, new BasicProperties.Builder().headers(headers).build(), "dead".getBytes(UTF_8));
    read(10, Map.of("x-stream-offset", 0, "x-stream-filter", "red")).expect("1 dead");
  }

  @Test
  void many_readers_get_all_of_more_than_their_windows() throws Exception {
    List<Reader> readers = new ArrayList<>();
    for (int i = 0; i < 5; i++) {
      readers.add(read(65_535, FIRST));
    }
    for (int i = 0; i < 3_000; i++) {
      channel.basicPublish("", stream, null, new byte[i % 300 == 0 ? 900_000 : 100]);
    }
    channel.waitForConfirmsOrDie(60_000);
    readers.add(read(65_535, FIRST));
    for (Reader reader : readers) {
      for (int i = 0; i < 3_000; i++) {
        assertThat(offset(reader.next())).isEqualTo(i);
      }
    }
  }

  @Test
  void readers_count_as_consumers_and_end_with_their_stream() throws Exception {
    Reader gone = read(1, FIRST);
    Reader plain = read(1, FIRST);
    Reader named = read(1, Map.of("x-stream-consumer", "billing"));
    gone.channel.basicCancel(gone.tag);
    assertThat(channel.consumerCount(stream)).isEqualTo(2);
    channel.queueDelete(stream);
    assertThat(plain.cancelled.get(60, TimeUnit.SECONDS)).isEqualTo(plain.tag);
    assertThat(named.cancelled.get(60, TimeUnit.SECONDS)).isEqualTo(named.tag);
  }

  private interface Step {
    void run(Channel own) throws Exception;
  }

  private void assertRefused(int code, String text, Step step) throws Exception {
    Connection other = broker.connect();
    try {
      assertThatThrownBy(() -> step.run(other.createChannel()))
          .cause()
          .hasMessageContainingAll("reply-code=" + code, text);
    } finally {
      other.abort();
    }
  }

  @Test
  void what_a_stream_cannot_do_is_refused() throws Exception {
    assertRefused(540, "basic.get not supported", own -> own.basicGet(stream, false));
    assertRefused(540, "queue.purge not supported", own -> own.queuePurge(stream));
    assertRefused(406, "prefetch count is not set", own -> new Reader(own, 0, FIRST));
    assertRefused(406, "'x-priority'", own -> new Reader(own, 1, Map.of("x-priority", 1)));
    for (Object wrong : List.of("5", "soon", "0m", 1.5, true, List.of())) {
      assertRefused(406, "'x-stream-offset'", own -> new Reader(own, 1, from(wrong)));
    }
    for (Object wrong : List.of("", "é".repeat(128), 1)) {
      Map<String, Object> arguments = Map.of("x-stream-consumer", wrong);
      assertRefused(406, "'x-stream-consumer'", own -> new Reader(own, 1, arguments));
    }
    assertRefused(
        540,
        "automatic acknowledgement",
        own -> {
          own.basicQos(1);
          own.basicConsume(stream, true, (tag, one) -> {}, tag -> {});
        });
    assertRefused(
        540,
        "global qos",
        own -> {
          own.basicQos(1);
          own.basicQos(1, true);
          own.basicConsume(stream, false, (tag, one) -> {}, tag -> {});
        });
    assertRefused(
        406,
        "of queue type rabbit_classic_queue",
        own ->
            own.basicConsume(
                own.queueDeclare().getQueue(), true, FIRST, (tag, one) -> {}, tag -> {}));
  }
}
