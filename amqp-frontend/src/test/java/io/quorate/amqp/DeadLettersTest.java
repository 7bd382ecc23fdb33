package io.quorate.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import io.quorate.raftqueue.api.catalog.QueueRef;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Dead letters and their headers, and messages with numbers. */
@Tag("amqp")
@Timeout(60)
class DeadLettersTest extends ChannelFixture {

  private final String name = "letters-" + System.nanoTime();
  private final String dead = name + "-dead";

  @BeforeEach
  void prepare() throws Exception {
    channel.confirmSelect();
    channel.queueDeclare(dead, true, false, false, null);
  }

  /** Declares the queue with the other one as the target of its dead letters. */
  private void declare(Map<String, Object> more) throws IOException {
    Map<String, Object> arguments = new HashMap<>();
    arguments.put("x-dead-letter-exchange", "");
    arguments.put("x-dead-letter-routing-key", dead);
    arguments.putAll(more);
    channel.queueDeclare(name, true, false, false, arguments);
  }

  private boolean publish(String queue, String body, BasicProperties properties) throws Exception {
    channel.basicPublish("", queue, properties, body.getBytes(StandardCharsets.UTF_8));
    return channel.waitForConfirms(10_000);
  }

  private GetResponse await(String queue) throws Exception {
    GetResponse got;
    while ((got = channel.basicGet(queue, true)) == null) {
      Thread.sleep(5);
    }
    return got;
  }

  private static String text(GetResponse got) {
    return new String(got.getBody(), StandardCharsets.UTF_8);
  }

  private static Map<?, ?> death(GetResponse got, int index) {
    return (Map<?, ?>) ((List<?>) got.getProps().getHeaders().get("x-death")).get(index);
  }

  @Test
  void a_rejected_message_tells_where_it_was() throws Exception {
    declare(Map.of());
    publish(name, "a", new BasicProperties.Builder().headers(Map.of("own", 1)).build());
    channel.basicReject(channel.basicGet(name, false).getEnvelope().getDeliveryTag(), false);
    GetResponse got = await(dead);
    Map<String, Object> headers = got.getProps().getHeaders();
    assertThat(headers.get("own")).isEqualTo(1);
    assertThat(headers.get("x-first-death-queue")).hasToString(name);
    assertThat(headers.get("x-first-death-reason")).hasToString("rejected");
    assertThat(headers.get("x-first-death-exchange")).hasToString("");
    assertThat(headers.get("x-last-death-queue")).hasToString(name);
    Map<?, ?> death = death(got, 0);
    assertThat(death.get("count")).isEqualTo(1L);
    assertThat(death.get("queue")).hasToString(name);
    assertThat(death.get("reason")).hasToString("rejected");
    assertThat(death.get("routing-keys")).hasToString("[" + name + "]");
    assertThat(got.getEnvelope().getRoutingKey()).isEqualTo(dead);
    assertThat(channel.messageCount(name)).isZero();
  }

  @Test
  void dead_letters_come_in_the_order_of_their_rejection() throws Exception {
    declare(Map.of());
    for (int i = 0; i < 600; i++) {
      channel.basicPublish("", name, null, new byte[] {(byte) (i % 2)});
    }
    channel.waitForConfirms(10_000);
    List<Long> odd = new ArrayList<>();
    for (int i = 0; i < 600; i++) {
      GetResponse got = channel.basicGet(name, false);
      if (got.getBody()[0] == 1) {
        odd.add(got.getEnvelope().getDeliveryTag());
      }
    }
    for (long tag : odd) {
      channel.basicNack(tag, false, false);
    }
    channel.basicNack(0, true, false);
    for (int i = 0; i < 600; i++) {
      assertThat(await(dead).getBody()[0]).as("letter %d", i).isEqualTo((byte) (i < 300 ? 1 : 0));
    }
  }

  @Test
  void an_expired_message_loses_its_expiration() throws Exception {
    declare(Map.of());
    publish(name, "a", new BasicProperties.Builder().expiration("50").build());
    GetResponse got = await(dead);
    assertThat(got.getProps().getExpiration()).isNull();
    assertThat(death(got, 0).get("original-expiration")).hasToString("50");
    assertThat(death(got, 0).get("reason")).hasToString("expired");
  }

  /** The usual retry: back and forth between a work queue and one with a time to live. */
  @Test
  void each_death_is_counted() throws Exception {
    channel.queueDelete(dead);
    channel.queueDeclare(
        dead,
        true,
        false,
        false,
        Map.of(
            "x-dead-letter-exchange", "", "x-dead-letter-routing-key", name, "x-message-ttl", 20));
    declare(Map.of());
    publish(name, "a", null);
    for (long round = 0; round < 4; round++) {
      GetResponse got;
      while ((got = channel.basicGet(name, false)) == null) {
        Thread.sleep(5);
      }
      if (round > 0) {
        assertThat(death(got, 0).get("reason")).hasToString("expired");
        assertThat(death(got, 0).get("count")).isEqualTo(round);
        assertThat(death(got, 1).get("reason")).hasToString("rejected");
        assertThat(death(got, 1).get("count")).isEqualTo(round);
      }
      channel.basicNack(got.getEnvelope().getDeliveryTag(), false, false);
    }
  }

  @Test
  void dropped_and_refused_messages_are_dead_lettered() throws Exception {
    declare(Map.of("x-max-length", 1));
    publish(name, "a", null);
    publish(name, "b", null);
    assertThat(text(await(dead))).isEqualTo("a");
    channel.queueDelete(name);
    declare(Map.of("x-max-length", 1, "x-overflow", "reject-publish-dlx"));
    assertThat(publish(name, "c", null)).isTrue();
    assertThat(publish(name, "d", null)).isFalse();
    GetResponse got = await(dead);
    assertThat(text(got)).isEqualTo("d");
    assertThat(death(got, 0).get("reason")).hasToString("maxlen");
  }

  @Test
  void dead_letters_wait_until_a_queue_takes_them() throws Exception {
    String later = dead + "-later";
    declare(Map.of("x-dead-letter-strategy", "at-least-once", "x-dead-letter-routing-key", later));
    for (int i = 0; i < 400; i++) {
      channel.basicPublish("", name, null, Integer.toString(i).getBytes(StandardCharsets.UTF_8));
    }
    channel.waitForConfirms(10_000);
    for (int i = 0; i < 400; i++) {
      channel.basicReject(channel.basicGet(name, false).getEnvelope().getDeliveryTag(), false);
    }
    assertThat(channel.messageCount(name)).isZero();
    Thread.sleep(1_500); // some were forwarded in vain, also again
    channel.queueDeclare(later, true, false, false, null);
    Set<String> received = new HashSet<>();
    for (int i = 0; i < 400; i++) {
      assertThat(received.add(text(await(later)))).as("each once").isTrue();
    }
    assertThat(channel.basicGet(later, true)).isNull();
  }

  /** A queue for one message, which its waiting dead letters fill too. */
  private void declareLimited(String queue, String target) throws IOException {
    channel.queueDeclare(
        queue,
        true,
        false,
        false,
        Map.of(
            "x-max-length", 1,
            "x-overflow", "reject-publish",
            "x-dead-letter-exchange", "amq.direct",
            "x-dead-letter-routing-key", target,
            "x-dead-letter-strategy", "at-least-once"));
  }

  /** Publishes a message and gets it, and returns its delivery tag. */
  private long hold(String queue) throws Exception {
    assertThat(publish(queue, queue, null)).isTrue();
    return channel.basicGet(queue, false).getEnvelope().getDeliveryTag();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 20})
  void dead_letters_do_not_block_each_other_in_a_ring_of_full_queues(int size) throws Exception {
    for (int i = 0; i < size; i++) {
      declareLimited(name + i, name + (i + 1) % size);
      channel.basicReject(hold(name + i), false); // it waits, since its target is not bound yet
    }

    for (int i = 0; i < size; i++) {
      channel.queueBind(name + i, "amq.direct", name + i);
    }

    for (int i = 0; i < size; i++) {
      assertThat(text(await(name + (i + 1) % size))).isEqualTo(name + i);
    }
  }

  @Test
  void dead_letters_with_different_routes_do_not_block_each_other() throws Exception {
    Map<String, Object> arguments =
        Map.of(
            "x-max-length", 1,
            "x-overflow", "reject-publish",
            "x-dead-letter-exchange", "amq.direct",
            "x-dead-letter-strategy", "at-least-once");
    for (int i = 0; i < 2; i++) {
      channel.queueDeclare(name + i, true, false, false, arguments);
      channel.basicReject(hold(name + i), false);
    }

    channel.queueBind(name + 0, "amq.direct", name + 1);
    channel.queueBind(name + 1, "amq.direct", name + 0);

    assertThat(text(await(name + 0))).isEqualTo(name + 1);
    assertThat(text(await(name + 1))).isEqualTo(name + 0);
  }

  @Test
  void waiting_dead_letters_keep_out_those_from_outside_a_ring() throws Exception {
    String full = name + "-full";
    declareLimited(full, name + "-missing");
    declareLimited(name, full);
    channel.basicReject(hold(full), false);
    channel.queueBind(full, "amq.direct", full);

    channel.basicReject(hold(name), false);

    QueueRef target = broker.queues().catalog().queue("/", full).ref();
    while (broker.queues().stats(target).get().dropped().refused() == 0) {
      assertThat(channel.messageCount(full)).isZero();
      Thread.sleep(5);
    }
    assertThat(publish(name, "late", null)).isFalse();
  }

  @Test
  void a_long_routing_key_is_cut_to_what_a_delivery_can_carry() throws Exception {
    String key = "é".repeat(200);
    channel.exchangeDeclare(name, "fanout");
    channel.queueBind(dead, name, "");
    declare(
        Map.of(
            "x-message-ttl", 0, "x-dead-letter-exchange", name, "x-dead-letter-routing-key", key));

    publish(name, "a", null);

    assertThat(await(dead).getEnvelope().getRoutingKey()).isEqualTo("é".repeat(127));
  }

  @Test
  void a_message_does_not_go_round_by_itself() throws Exception {
    channel.queueDeclare(
        name,
        true,
        false,
        false,
        Map.of(
            "x-dead-letter-exchange", "", "x-dead-letter-routing-key", name, "x-message-ttl", 20));
    publish(name, "a", null);
    while (channel.messageCount(name) > 0) {
      Thread.sleep(5);
    }
    Thread.sleep(100);
    assertThat(channel.basicGet(name, true)).isNull();
  }

  @Test
  void a_key_needs_an_exchange() {
    assertThatThrownBy(
            () ->
                channel.queueDeclare(
                    name, true, false, false, Map.of("x-dead-letter-routing-key", "k")))
        .hasStackTraceContaining("routing_key_but_no_dlx_defined");
  }

  // ---- messages with numbers

  private boolean publishNumber(long number, long epoch) throws Exception {
    Map<String, Object> headers =
        Map.of("x-producer", "shop", "x-sequence", number, "x-producer-epoch", epoch);
    return publish(dead, "m" + number, new BasicProperties.Builder().headers(headers).build());
  }

  @Test
  void a_queue_takes_each_number_of_a_producer_once() throws Exception {
    for (long number : new long[] {1, 2, 2, 5, 1, 4, 5, 3}) {
      assertThat(publishNumber(number, 0)).as("confirmed").isTrue();
    }
    List<String> bodies = new ArrayList<>();
    for (GetResponse got; (got = channel.basicGet(dead, true)) != null; ) {
      bodies.add(text(got));
    }
    assertThat(bodies).containsExactly("m1", "m2", "m5", "m4", "m3");
    assertThat(publishNumber(6, 2)).isTrue();
    assertThat(publishNumber(7, 1)).as("of an earlier run of the producer").isFalse();
    assertThat(publishNumber(7, 2)).isTrue();
  }

  @Test
  void a_floor_closes_the_gaps_below_it() throws Exception {
    assertThat(publishNumber(1, 0)).isTrue();
    Map<String, Object> headers =
        Map.of("x-producer", "shop", "x-sequence", 6, "x-sequence-floor", 4);
    assertThat(publish(dead, "m6", new BasicProperties.Builder().headers(headers).build()))
        .isTrue();
    for (long number = 2; number <= 5; number++) {
      assertThat(publishNumber(number, 0)).as("confirmed").isTrue();
    }

    List<String> bodies = new ArrayList<>();
    for (GetResponse got; (got = channel.basicGet(dead, true)) != null; ) {
      bodies.add(text(got));
      assertThat(got.getProps().getHeaders()).isNullOrEmpty();
    }
    assertThat(bodies).containsExactly("m1", "m6", "m4", "m5");
  }

  @Test
  void a_consumer_can_publish_a_numbered_message_again() throws Exception {
    publishNumber(1, 0);
    BasicProperties received = await(dead).getProps();
    assertThat(publish(dead, "again", received)).isTrue();
    assertThat(text(await(dead))).isEqualTo("again");
  }

  @Test
  void a_number_has_to_be_valid() {
    assertThatThrownBy(() -> publishNumber(0, 0))
        .hasStackTraceContaining("invalid header 'x-sequence'");
  }

  /** Ends a connection whose exclusive queue has a dead letter for a queue that does not exist. */
  private String leaveRemnant(String target) throws Exception {
    try (Connection owner = broker.connect()) {
      Channel own = owner.createChannel();
      own.queueDeclare(
          name,
          false,
          true,
          false,
          Map.of(
              "x-dead-letter-exchange",
              "",
              "x-dead-letter-routing-key",
              target,
              "x-dead-letter-strategy",
              "at-least-once"));
      publish(name, "owed", null);
      publish(name, "ready", null);
      long id = broker.queues().catalog().queue("/", name).ref().id();
      own.basicReject(own.basicGet(name, false).getEnvelope().getDeliveryTag(), false);
      return "amq.deleted-" + id;
    }
  }

  @Test
  void dead_letters_outlive_an_exclusive_queue() throws Exception {
    String later = dead + "-later";
    leaveRemnant(later);

    declare(Map.of());
    channel.queueDeclare(later, true, false, false, null);

    GetResponse got = await(later);
    assertThat(text(got)).isEqualTo("owed");
    assertThat(death(got, 0).get("queue")).hasToString(name);
  }

  @Test
  void a_remnant_takes_no_message_and_can_be_deleted() throws Exception {
    String remnant = leaveRemnant(dead + "-never");
    assertThat(channel.messageCount(remnant)).isZero();
    assertThat(publish(remnant, "new", null)).isFalse();

    channel.queueDelete(remnant);

    assertThatThrownBy(() -> channel.messageCount(remnant)).hasStackTraceContaining("NOT_FOUND");
  }
}
