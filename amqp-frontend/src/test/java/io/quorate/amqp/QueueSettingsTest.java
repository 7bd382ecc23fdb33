package io.quorate.amqp;

import static io.quorate.testing.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.PolicyDefinition;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Times to live, limits, and other settings of queues, by argument and by policy. */
@Tag("amqp")
@Timeout(60)
class QueueSettingsTest extends ChannelFixture {

  private final String name = "settings-" + System.nanoTime();

  @BeforeEach
  void prepare() throws Exception {
    channel.confirmSelect();
  }

  private void declare(Map<String, Object> arguments) throws IOException {
    channel.queueDeclare(name, true, false, false, arguments);
  }

  private boolean publish(String body) throws Exception {
    return publish(body, null);
  }

  /** Whether the message was confirmed. */
  private boolean publish(String body, String expiration) throws Exception {
    BasicProperties properties = new BasicProperties.Builder().expiration(expiration).build();
    channel.basicPublish("", name, properties, body.getBytes(StandardCharsets.UTF_8));
    return channel.waitForConfirms(10_000);
  }

  private long count() throws IOException {
    return channel.messageCount(name);
  }

  private List<String> drain() throws IOException {
    List<String> bodies = new ArrayList<>();
    for (GetResponse got; (got = channel.basicGet(name, true)) != null; ) {
      bodies.add(text(got.getBody()));
    }
    return bodies;
  }

  private static String text(byte[] body) {
    return new String(body, StandardCharsets.UTF_8);
  }

  private BlockingQueue<String> consume(Channel on, int prefetch) throws IOException {
    BlockingQueue<String> bodies = new LinkedBlockingQueue<>();
    on.basicQos(prefetch);
    on.basicConsume(
        name, (t, delivery) -> bodies.add(text(delivery.getBody())), t -> bodies.add(t));
    return bodies;
  }

  // ---- times

  @Test
  void messages_expire_anywhere_in_the_queue() throws Exception {
    declare(Map.of());
    publish("stays");
    publish("expires", "50");
    publish("stays too", "3600000");
    await(() -> count() == 2);
    assertThat(drain()).containsExactly("stays", "stays too");
  }

  @Test
  void the_shorter_time_of_queue_and_message_counts() throws Exception {
    declare(Map.of("x-message-ttl", 3_600_000));
    publish("message", "50");
    publish("queue", "100000000000");
    await(() -> count() == 1);
    assertThat(drain()).containsExactly("queue");
  }

  @Test
  void with_a_time_of_0_a_message_is_delivered_at_once_or_expires() throws Exception {
    declare(Map.of("x-message-ttl", 0));
    publish("without a consumer");
    await(() -> count() == 0);
    BlockingQueue<String> received = consume(channel, 0);
    for (int i = 0; i < 20; i++) {
      publish("message " + i);
      assertThat(received.poll(10, TimeUnit.SECONDS)).isEqualTo("message " + i);
    }
  }

  @Test
  void a_requeued_message_keeps_its_time() throws Exception {
    declare(Map.of());
    // A get could come too late, but a consumer that already waits has the message in time.
    BlockingQueue<Long> tags = new LinkedBlockingQueue<>();
    String consumer =
        channel.basicConsume(name, (t, d) -> tags.add(d.getEnvelope().getDeliveryTag()), t -> {});
    publish("expires", "2000");
    long held = tags.take();
    channel.basicCancel(consumer);
    Thread.sleep(2_100);
    channel.basicNack(held, false, true);
    await(() -> count() == 0);
    assertThat(drain()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "soon", "-1", "10 s", "315360000001"})
  void an_expiration_that_is_no_time_is_refused(String expiration) throws Exception {
    declare(Map.of());
    assertThatThrownBy(() -> publish("message", expiration))
        .hasStackTraceContaining("invalid expiration '" + expiration + "'");
  }

  @Test
  void limits_of_memory_have_no_effect() throws Exception {
    declare(Map.of("x-max-in-memory-length", 0, "x-max-in-memory-bytes", 0));
    assertThat(publish("message")).isTrue();
    assertThat(count()).isEqualTo(1);
  }

  @Test
  void an_unused_queue_is_deleted() throws Exception {
    declare(Map.of("x-expires", 2_000));
    String tag = channel.basicConsume(name, (t, d) -> {}, t -> {});
    Thread.sleep(3_000);
    assertThat(broker.queues().catalog().queue("/", name)).as("with a consumer").isNotNull();
    channel.basicCancel(tag);
    await(() -> broker.queues().catalog().queue("/", name) == null);
  }

  @Test
  void a_queue_that_was_never_used_is_deleted_with_its_messages() throws Exception {
    declare(Map.of("x-expires", 300));
    publish("message");
    await(() -> broker.queues().catalog().queue("/", name) == null);
  }

  @Test
  void a_consumer_that_keeps_a_message_too_long_is_cancelled() throws Exception {
    declare(Map.of("x-consumer-timeout", 200));
    BlockingQueue<String> slow = consume(channel, 1);
    publish("message");
    assertThat(slow.poll(10, TimeUnit.SECONDS)).isEqualTo("message");
    assertThat(slow.poll(10, TimeUnit.SECONDS))
        .as("the tag of basic.cancel")
        .startsWith("amq.ctag");
    await(() -> count() == 1);
    assertThat(drain()).containsExactly("message");
  }

  private BlockingQueue<String> consumeOne(Object timeout) throws Exception {
    BlockingQueue<String> events = new LinkedBlockingQueue<>();
    channel.basicQos(1);
    channel.basicConsume(
        name,
        false,
        Map.of("x-consumer-timeout", timeout),
        (tag, delivery) -> events.add("message"),
        tag -> events.add("cancelled"));
    publish("message");
    assertThat(events.take()).isEqualTo("message");
    return events;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_consumer_has_a_timeout_of_its_own(boolean hasQueueOne) throws Exception {
    declare(hasQueueOne ? Map.of("x-consumer-timeout", 3_600_000) : Map.of());
    BlockingQueue<String> other = consumeOne("no number");
    assertThat(consumeOne(100).take()).isEqualTo("cancelled");
    await(() -> count() == 1);
    assertThat(other).isEmpty();
    assertThat(channel.consumerCount(name)).isEqualTo(1);
  }

  @Test
  void a_consumer_can_have_more_time_than_its_queue_gives() throws Exception {
    declare(Map.of("x-consumer-timeout", 100));
    BlockingQueue<String> patient = consumeOne(Long.MAX_VALUE);
    assertThat(consumeOne(0).take()).isEqualTo("cancelled");
    assertThat(patient).isEmpty();
    assertThat(channel.consumerCount(name)).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_consumer_has_no_more_time_than_a_policy_gives(boolean ofOperator) throws Exception {
    declare(Map.of());
    Map<String, Object> limit = Map.of("consumer-timeout", 100L);
    broker.changeCatalog(
        new CatalogChange.PutPolicy(
            new PolicyDefinition("/", name, ofOperator, "^" + name + "$", "queues", 0, limit)));
    assertThat(consumeOne(Long.MAX_VALUE).poll(30, TimeUnit.SECONDS)).isEqualTo("cancelled");
    broker.changeCatalog(new CatalogChange.DeletePolicy("/", name, ofOperator));
  }

  @ParameterizedTest
  @ValueSource(strings = {"x-delayed-message", "direct"})
  void a_delayed_message_waits(String type) throws Exception {
    declare(Map.of());
    channel.exchangeDeclare(name, type, false, true, Map.of("x-delayed-type", "direct"));
    channel.queueBind(name, name, "k");
    // All others overtake this one, which cannot become due while the test is held up.
    publishDelayed(3_600_000);
    publish("at once");
    assertThat(drain()).containsExactly("at once");
    long begin = System.nanoTime();
    publishDelayed(2_000);
    publishDelayed(4_000);
    await(() -> count() > 0);
    assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin))
        .isGreaterThanOrEqualTo(2_000);
    GetResponse got = channel.basicGet(name, true);
    assertThat(text(got.getBody())).isEqualTo("after 2000");
    assertThat(got.getProps().getHeaders().get("x-delay")).isEqualTo(-2_000L);
    BlockingQueue<String> received = consume(channel, 0);
    assertThat(received.poll(10, TimeUnit.SECONDS)).isEqualTo("after 4000");
    assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin))
        .isGreaterThanOrEqualTo(4_000);
  }

  private void publishDelayed(int delay) throws IOException {
    BasicProperties delayed =
        new BasicProperties.Builder().headers(Map.of("x-delay", delay)).build();
    channel.basicPublish(
        name, "k", true, delayed, ("after " + delay).getBytes(StandardCharsets.UTF_8));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void higher_priorities_come_first(boolean quorum) throws Exception {
    declare(quorum ? Map.of("x-queue-type", "quorum") : Map.of("x-max-priority", 10));
    for (int priority : new int[] {1, 9, 0, 9, 5, 200}) {
      BasicProperties properties = new BasicProperties.Builder().priority(priority).build();
      channel.basicPublish("", name, properties, ("p" + priority).getBytes(StandardCharsets.UTF_8));
    }
    publish("none"); // 4 in a quorum queue, else 0
    assertThat(drain())
        .containsExactlyElementsOf(
            quorum
                ? List.of("p200", "p9", "p9", "p5", "none", "p1", "p0")
                : List.of("p200", "p9", "p9", "p5", "p1", "p0", "none"));
  }

  // ---- limits

  @Test
  void the_oldest_messages_make_room() throws Exception {
    declare(Map.of("x-max-length", 3));
    for (int i = 0; i < 10; i++) {
      assertThat(publish("m" + i)).isTrue();
      assertThat(count()).isLessThanOrEqualTo(3);
    }
    assertThat(drain()).containsExactly("m7", "m8", "m9");
  }

  @Test
  void bytes_are_limited_too() throws Exception {
    declare(Map.of("x-max-length-bytes", 1_000));
    for (int i = 0; i < 5; i++) {
      publish(Integer.toString(i).repeat(300));
    }
    assertThat(drain()).extracting(body -> body.charAt(0)).containsExactly('2', '3', '4');
  }

  @ParameterizedTest
  @ValueSource(strings = {"drop-head", "reject-publish"})
  void a_limit_of_bytes_does_not_count_properties(String overflow) throws Exception {
    declare(Map.of("x-max-length-bytes", 1_000, "x-overflow", overflow));
    for (int i = 0; i < 12; i++) {
      Map<String, Object> headers = Map.of("trace", "t".repeat(200 * i));
      channel.basicPublish(
          "", name, new BasicProperties.Builder().headers(headers).build(), new byte[100]);
      assertThat(channel.waitForConfirms(10_000)).isEqualTo(i < 10 || overflow.equals("drop-head"));
    }
    assertThat(drain()).hasSize(10);
  }

  @Test
  void a_full_queue_refuses_messages_and_others_keep_their_copy() throws Exception {
    declare(Map.of("x-max-length", 2, "x-overflow", "reject-publish"));
    channel.queueBind(name, "amq.fanout", "");
    String other = channel.queueDeclare().getQueue();
    channel.queueBind(other, "amq.fanout", "");
    for (int i = 0; i < 4; i++) {
      channel.basicPublish("amq.fanout", "", null, new byte[] {(byte) ('a' + i)});
      assertThat(channel.waitForConfirms(10_000)).isEqualTo(i < 2);
    }
    assertThat(drain()).containsExactly("a", "b");
    assertThat(channel.messageCount(other)).isEqualTo(4);
    assertThat(publish("there is room again")).isTrue();
  }

  @Test
  void a_message_that_comes_back_too_often_is_dropped() throws Exception {
    declare(Map.of("x-delivery-limit", 2));
    publish("poison");
    for (int i = 0; i < 3; i++) {
      GetResponse got = channel.basicGet(name, false);
      assertThat(got).as("delivery %d", i).isNotNull();
      channel.basicReject(got.getEnvelope().getDeliveryTag(), true);
    }
    await(() -> count() == 0);
    assertThat(drain()).isEmpty();
  }

  @Test
  void a_requeued_message_waits_longer_each_time() throws Exception {
    declare(
        Map.of(
            "x-delayed-retry-type",
            "all",
            "x-delayed-retry-min",
            100,
            "x-delayed-retry-max",
            150,
            "x-delivery-limit",
            2));
    publish("poison");
    GetResponse got = channel.basicGet(name, false);
    for (int minimum : new int[] {100, 150}) {
      publish("next");
      long rejected = System.nanoTime();
      channel.basicReject(got.getEnvelope().getDeliveryTag(), true);
      got = channel.basicGet(name, false);
      assertThat(got).as("the next message, or this one if its time is over").isNotNull();
      while (got == null || !text(got.getBody()).equals("poison")) {
        Thread.sleep(5);
        got = channel.basicGet(name, false);
      }
      assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - rejected))
          .isGreaterThanOrEqualTo(minimum - 1L); // the node counts in milliseconds
    }
    channel.basicReject(got.getEnvelope().getDeliveryTag(), true);
    assertThat(drain()).doesNotContain("poison");
  }

  // ---- one consumer

  @Test
  void a_single_active_consumer_is_followed_by_the_next() throws Exception {
    declare(Map.of("x-single-active-consumer", true));
    Channel second = connection.createChannel();
    BlockingQueue<String> first = consume(channel, 1);
    BlockingQueue<String> next = consume(second, 1);
    publish("a");
    publish("b");
    assertThat(first.poll(10, TimeUnit.SECONDS)).isEqualTo("a");
    assertThat(next.poll(200, TimeUnit.MILLISECONDS)).isNull();
    channel.close();
    assertThat(next.poll(10, TimeUnit.SECONDS)).isEqualTo("a");
    assertThatThrownBy(
            () -> second.basicConsume(name, false, "", false, true, null, (t, d) -> {}, t -> {}))
        .hasStackTraceContaining("in exclusive use");
  }

  // ---- message groups

  private void publishTo(Object group, String body) throws Exception {
    BasicProperties properties =
        new BasicProperties.Builder().headers(Map.of("x-group", group)).build();
    channel.basicPublish("", name, properties, body.getBytes(StandardCharsets.UTF_8));
    assertThat(channel.waitForConfirms(10_000)).isTrue();
  }

  @Test
  void messages_of_a_group_have_one_consumer_at_a_time() throws Exception {
    declare(Map.of("x-message-groups", true));
    Channel second = connection.createChannel();
    BlockingQueue<String> first = consume(channel, 1);
    publishTo("a", "a1");
    assertThat(first.poll(10, TimeUnit.SECONDS)).isEqualTo("a1");
    BlockingQueue<String> next = consume(second, 10);
    publishTo("a", "a2");
    publishTo("a", "a3");
    publishTo(7, "b1");
    publish("without a group");
    assertThat(next.poll(10, TimeUnit.SECONDS)).isEqualTo("b1");
    assertThat(next.poll(10, TimeUnit.SECONDS)).isEqualTo("without a group");
    assertThat(count()).isEqualTo(2);
    channel.close();
    assertThat(next.poll(10, TimeUnit.SECONDS)).isEqualTo("a1");
    assertThat(next.poll(10, TimeUnit.SECONDS)).isEqualTo("a2");
    assertThat(next.poll(10, TimeUnit.SECONDS)).isEqualTo("a3");
  }

  @Test
  void a_get_takes_messages_of_free_groups_only() throws Exception {
    declare(Map.of("x-message-groups", true));
    publishTo("a", "a1");
    publishTo("a", "a2");
    publishTo("b", "b1");
    GetResponse held = channel.basicGet(name, false);
    assertThat(text(held.getBody())).isEqualTo("a1");
    assertThat(text(channel.basicGet(name, false).getBody())).isEqualTo("b1");
    assertThat(channel.basicGet(name, false)).isNull();
    channel.basicAck(held.getEnvelope().getDeliveryTag(), false);
    assertThat(text(channel.basicGet(name, false).getBody())).isEqualTo("a2");
  }

  @Test
  void a_queue_keeps_the_last_value_of_each_key() throws Exception {
    declare(Map.of("x-last-value", true));
    channel.queueBind(name, "amq.topic", name + ".*");
    for (String message : List.of("a 1", "b 1", "a 2", "c 1", "a 3", "c 2")) {
      String[] parts = message.split(" ");
      channel.basicPublish(
          "amq.topic", name + "." + parts[0], null, parts[1].getBytes(StandardCharsets.UTF_8));
    }
    assertThat(channel.waitForConfirms(10_000)).isTrue();
    await(() -> count() == 3);
    assertThat(drain()).containsExactly("1", "3", "2"); // of b, a and c
  }

  @Test
  void a_requeued_message_does_not_replace_a_later_one() throws Exception {
    declare(Map.of("x-last-value", true));
    publish("old");
    GetResponse old = channel.basicGet(name, false);
    publish("new");
    channel.basicNack(old.getEnvelope().getDeliveryTag(), false, true);
    assertThat(drain()).containsExactly("new");
  }

  @Test
  void a_queue_with_message_groups_has_no_priorities() {
    assertThatThrownBy(() -> declare(Map.of("x-message-groups", true, "x-max-priority", 5)))
        .hasStackTraceContaining("a queue with message groups has no priorities");
  }

  @Test
  void limits_count_messages_that_wait_for_their_group() throws Exception {
    declare(Map.of("x-message-groups", true, "x-max-length", 2));
    BlockingQueue<String> bodies = consume(channel, 1);
    publishTo("a", "a1");
    assertThat(bodies.poll(10, TimeUnit.SECONDS)).isEqualTo("a1");
    for (int i = 2; i <= 5; i++) {
      publishTo("a", "a" + i);
    }
    await(() -> count() == 2);
    channel.close();
    channel = connection.createChannel();
    assertThat(drain()).containsSequence("a4", "a5");
  }

  // ---- transformations

  @Test
  void a_transformation_changes_what_consumers_receive() throws Exception {
    declare(Map.of("x-transform", "remove body.card; set headers.region = body.country"));
    publish("{\"card\":\"4111\",\"country\":\"de\"}");
    GetResponse got = channel.basicGet(name, false);
    assertThat(text(got.getBody())).isEqualTo("{\"country\":\"de\"}");
    assertThat(got.getProps().getHeaders().get("region")).hasToString("de");
    channel.basicNack(got.getEnvelope().getDeliveryTag(), false, true);
    assertThat(consume(channel, 1).poll(10, TimeUnit.SECONDS)).isEqualTo("{\"country\":\"de\"}");
  }

  @Test
  void a_message_is_delivered_unchanged_if_steps_that_hide_nothing_fail() throws Exception {
    declare(Map.of());
    PolicyDefinition policy =
        new PolicyDefinition(
            "/", name, false, "^" + name + "$", "queues", 0, Map.of("transform", "set body.a = 1"));
    broker.queues().changeCatalog(new CatalogChange.PutPolicy(policy)).get(10, TimeUnit.SECONDS);
    publish("no JSON");
    GetResponse got = channel.basicGet(name, true);
    assertThat(text(got.getBody())).isEqualTo("no JSON");
    assertThat(got.getProps().getHeaders().get("x-transform-error"))
        .hasToString("the body is not JSON");
    assertThat(broker.count("quorate.amqp.messages.untransformed")).isPositive();
    broker
        .queues()
        .changeCatalog(new CatalogChange.DeletePolicy("/", name, false))
        .get(10, TimeUnit.SECONDS);
  }

  @Test
  void an_invalid_transformation_is_refused() {
    assertThatThrownBy(() -> declare(Map.of("x-transform", "remove it")))
        .hasStackTraceContaining("invalid target 'it'");
    PolicyDefinition policy =
        new PolicyDefinition(
            "/", name, false, "x", "queues", 0, Map.of("transform", "set body = ("));
    assertThatThrownBy(
            () ->
                broker
                    .queues()
                    .changeCatalog(new CatalogChange.PutPolicy(policy))
                    .get(10, TimeUnit.SECONDS))
        .hasStackTraceContaining("transform: invalid expression '('");
  }

  @Test
  void a_binding_between_exchanges_changes_the_routing_key() throws Exception {
    declare(Map.of());
    channel.exchangeDeclare(name, "topic", false, true, null);
    channel.exchangeDeclare(name + "-all", "direct", false, true, null);
    channel.exchangeBind(name + "-all", name, "order.*", Map.of("x-forward-key", "eu.{2}"));
    channel.queueBind(name, name + "-all", "eu.created");
    channel.basicPublish(name, "order.created", null, "kept".getBytes(StandardCharsets.UTF_8));
    channel.basicPublish(name, "order.paid", null, "lost".getBytes(StandardCharsets.UTF_8));
    publish("last");
    GetResponse got = channel.basicGet(name, true);
    assertThat(got.getEnvelope().getRoutingKey()).isEqualTo("order.created");
    assertThat(drain()).containsExactly("last");
    assertThatThrownBy(
            () -> channel.exchangeBind(name + "-all", name, "#", Map.of("x-forward-key", "{0}")))
        .hasStackTraceContaining("invalid arg 'x-forward-key'");
  }

  // ---- policies

  @Test
  void a_policy_takes_effect_at_once() throws Exception {
    declare(Map.of());
    for (int i = 0; i < 5; i++) {
      publish("m" + i);
    }
    PolicyDefinition policy =
        new PolicyDefinition(
            "/", name, false, "^" + name + "$", "queues", 0, Map.of("max-length", 2));
    broker.queues().changeCatalog(new CatalogChange.PutPolicy(policy)).get(10, TimeUnit.SECONDS);
    await(() -> count() == 2);
    broker
        .queues()
        .changeCatalog(new CatalogChange.DeletePolicy("/", name, false))
        .get(10, TimeUnit.SECONDS);
    publish("one more");
    assertThat(drain()).containsExactly("m3", "m4", "one more");
  }

  @Test
  void a_policy_names_an_alternate_exchange() throws Exception {
    declare(Map.of());
    channel.exchangeDeclare(name, "direct", false, true, null);
    PolicyDefinition policy =
        new PolicyDefinition(
            "/",
            name,
            false,
            "^" + name + "$",
            "exchanges",
            0,
            Map.of("alternate-exchange", "amq.fanout"));
    channel.queueBind(name, "amq.fanout", "");
    broker.queues().changeCatalog(new CatalogChange.PutPolicy(policy)).get(10, TimeUnit.SECONDS);
    channel.basicPublish(name, "nowhere", null, "kept".getBytes(StandardCharsets.UTF_8));
    await(() -> count() == 1);
    broker
        .queues()
        .changeCatalog(new CatalogChange.DeletePolicy("/", name, false))
        .get(10, TimeUnit.SECONDS);
    channel.basicPublish(name, "nowhere", null, "lost".getBytes(StandardCharsets.UTF_8));
    publish("last");
    assertThat(drain()).containsExactly("kept", "last");
  }
}
