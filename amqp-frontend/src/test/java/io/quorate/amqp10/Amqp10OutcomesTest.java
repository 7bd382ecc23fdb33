package io.quorate.amqp10;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.rabbitmq.client.Channel;
import io.quorate.amqp10.protocol.Attach;
import io.quorate.amqp10.protocol.DeliveryState;
import io.quorate.amqp10.protocol.DeliveryState.Accepted;
import io.quorate.amqp10.protocol.DeliveryState.Modified;
import io.quorate.amqp10.protocol.DeliveryState.Rejected;
import io.quorate.amqp10.protocol.DeliveryState.Released;
import io.quorate.amqp10.protocol.DeliveryState.Transactional;
import io.quorate.amqp10.protocol.Disposition;
import io.quorate.amqp10.protocol.End;
import io.quorate.amqp10.protocol.Flow;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.amqp10.protocol.Terminus;
import io.quorate.amqp10.protocol.Transfer;
import io.quorate.frontend.message.Amqp10Message;
import io.quorate.frontend.server.FrontendServer;
import io.quorate.frontend.server.TestBroker;
import io.quorate.raftqueue.api.Broker;
import io.quorate.raftqueue.api.catalog.CatalogChange;
import io.quorate.raftqueue.api.catalog.QueueDefinition;
import io.quorate.raftqueue.api.message.Completion;
import io.quorate.raftqueue.api.message.Outcome;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Failures and annotations, as a quorum queue of RabbitMQ 4.2 has them. */
@Tag("amqp10")
class Amqp10OutcomesTest extends Amqp10Conversation {

  private static final Symbol REASON = new Symbol("x-reason");

  /** Its dead letters go to {@link #queue}. */
  private final String work = queue + "-work";

  private int received;

  Amqp10OutcomesTest(TestBroker broker) {
    super(broker);
  }

  @BeforeEach
  void declareWork() throws Exception {
    channel.queueDeclare(
        work,
        true,
        false,
        false,
        Map.of(
            "x-queue-type",
            "quorum",
            "x-delivery-limit",
            4,
            "x-dead-letter-exchange",
            "",
            "x-dead-letter-routing-key",
            queue));
    sender(0, work);
    receiver(1, work);
  }

  @AfterEach
  void deleteWork() throws Exception {
    channel.queueDelete(work);
  }

  private Amqp10Message answer(DeliveryState outcome) throws Exception {
    Received next = receive(1, received++);
    settle(next, outcome);
    return next.message();
  }

  private Amqp10Message deadLetter() throws Exception {
    receiver(2, queue);
    return receive(2, 0).message();
  }

  @Test
  void a_message_that_is_too_large_for_a_link_uses_up_no_retry() throws Exception {
    assertThat(send(0, HELLO)).isEqualTo(new Accepted());
    client.attachConsumer(2, work, Attach.SENDER_UNSETTLED, 1).next(Attach.class);
    client.write(1, new Flow(0, 1_000, 0, 100, 2, 0, 1, Flow.NONE, false, false));
    assertThat(detachError().condition()).isEqualTo("amqp:link:message-size-exceeded");

    assertThat(answer(new Accepted()).annotation("x-delivery-count")).isNull();
  }

  @Test
  void messages_that_wait_for_the_window_of_a_link_that_ends_use_up_no_retry() throws Exception {
    assertThat(send(0, HELLO)).isEqualTo(new Accepted());
    assertThat(send(0, HELLO)).isEqualTo(new Accepted());
    client.write(1, new Flow(0, 1, 0, 100, 1, 0, 2, Flow.NONE, false, false));
    client.next(Transfer.class);
    detach(1, true);

    assertThat(channel.basicGet(work, true).getProps().getHeaders())
        .containsEntry("x-delivery-count", 1L);
    assertThat(channel.basicGet(work, true).getProps().getHeaders()).isNullOrEmpty();
  }

  @Test
  void a_consumer_waits_while_the_broker_has_not_taken_its_annotations() throws Exception {
    BlockingQueue<Completion> unanswered = new LinkedBlockingQueue<>();
    InvocationHandler holding =
        (proxy, method, arguments) ->
            method.getName().equals("giveBack")
                ? unanswered.add((Completion) arguments[arguments.length - 1])
                : method.invoke(broker.queues(), arguments);
    Class<?>[] types = {Broker.class};
    Broker slow = (Broker) Proxy.newProxyInstance(Broker.class.getClassLoader(), types, holding);
    Modified large = new Modified(false, false, Map.of(REASON, "x".repeat(100_000)));
    int count = 200; // together more than amqp.unconfirmed-bytes
    for (int i = 0; i <= count; i++) {
      channel.basicPublish("", queue, null, new byte[1]);
    }
    client.close();
    try (FrontendServer server = broker.serverWith(real -> slow)) {
      client = new RawAmqp10Client(server.port()).login("guest", "guest").open("/", 0).begin(1_000);
      receiver(1, queue);
      for (int i = 0; i < count; i++) {
        receive(1, i);
      }
      Received last = receive(1, count);
      client.write(1, new Disposition(true, 0, last.id() - 1, true, large));
      client.flush();
      Completion first = unanswered.take();

      settle(last, new Modified(true, false, Map.of()));
      client.flush();
      assertThat(unanswered.poll(300, TimeUnit.MILLISECONDS)).isNull();
      first.done(Outcome.ACCEPTED);
      unanswered.take().done(Outcome.ACCEPTED);
    }
  }

  @Test
  void only_failures_raise_the_delivery_count_but_all_requeues_reach_the_limit() throws Exception {
    send(0, HELLO);
    List<String> seen = new ArrayList<>();
    for (DeliveryState outcome :
        List.of(
            new Released(),
            new Modified(false, false, Map.of()),
            new Modified(true, false, Map.of()),
            new Released(),
            new Released())) {
      Amqp10Message message = answer(outcome);
      seen.add(
          "%d %s %s"
              .formatted(
                  message.header().deliveryCount(),
                  message.header().firstAcquirer(),
                  message.annotation("x-delivery-count")));
    }
    assertThat(seen)
        .containsExactly("0 true null", "0 false 1", "0 false 2", "1 false 3", "1 false 4");
    Amqp10Message letter = deadLetter();
    assertThat(letter.annotation("x-last-death-reason")).isEqualTo("delivery_limit");
    assertThat(letter.header().deliveryCount()).isOne();
    assertThat(letter.header().firstAcquirer()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"detach, 0", "end, 1", "rollback, 1", "nack, 0", "channel.close, 1"})
  void a_delivery_fails_with_its_session_or_transaction(String how, int failures) throws Exception {
    send(0, HELLO);
    switch (how) {
      case "detach" -> receive(1, 0);
      case "end" -> {
        receive(1, 0);
        client.write(1, new End(null)).next(End.class);
        client.begin(1_000);
        receiver(1, work);
      }
      case "rollback" -> {
        ByteString id = declare(null);
        answer(new Transactional(id, new Accepted()));
        send(COORDINATOR, discharge(id, true));
      }
      default -> {
        try (Channel old = other.createChannel()) {
          long tag = old.basicGet(work, false).getEnvelope().getDeliveryTag();
          if (how.equals("nack")) {
            old.basicNack(tag, false, true);
          }
        }
      }
    }
    detach(1, true);
    receiver(1, work);
    assertThat(receive(1, 0).message().header().deliveryCount()).isEqualTo(failures);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void annotations_survive_requeues_and_dead_lettering(boolean isOfOldProtocol) throws Exception {
    if (isOfOldProtocol) {
      channel.basicPublish("", work, null, new byte[1]);
    } else {
      send(0, HELLO);
    }
    answer(new Modified(true, false, Map.of(REASON, new Symbol("a"), new Symbol("x-try"), 1)));
    assertThat(answer(new Released()).annotation("x-reason")).isEqualTo(new Symbol("a"));
    assertThat(answer(new Modified(false, true, Map.of(REASON, "b"))).annotation("x-try"))
        .isEqualTo(1);
    Amqp10Message letter = deadLetter();
    assertThat(letter.annotation("x-reason")).isEqualTo("b");
    assertThat(letter.annotation("x-try")).isEqualTo(1);
    assertThat(letter.header().deliveryCount()).isOne();
  }

  @Test
  void a_refused_link_leaves_the_durable_subscription_of_its_name() throws Exception {
    leaveSubscriptionWithOneMessage();

    subscribeDurably("/exchanges/missing/" + queue);

    assertThat(detachError().condition()).isEqualTo("amqp:not-found");
    assertThat(channel.queueDelete("subscription/raw/link7").getMessageCount()).isOne();
  }

  @Test
  void a_durable_subscription_keeps_its_backlog_when_only_an_added_binding_is_left()
      throws Exception {
    String subscription = "subscription/raw/link7";
    leaveSubscriptionWithOneMessage();
    channel.queueBind(subscription, "amq.direct", work);
    channel.queueUnbind(subscription, "amq.direct", queue);

    subscribeDurably("/exchanges/amq.direct/" + queue);
    detach(7, false);
    assertThat(send(2, HELLO)).isEqualTo(new Accepted());

    assertThat(channel.queueDelete(subscription).getMessageCount()).isEqualTo(2);
  }

  @Test
  void a_durable_subscription_of_an_earlier_release_is_known_by_its_binding() throws Exception {
    String subscription = "subscription/raw/link7";
    channel.queueDeclare(subscription, true, false, false, null);
    channel.queueBind(subscription, "amq.direct", queue);
    sender(2, "/exchanges/amq.direct/" + queue);
    assertThat(send(2, HELLO)).isEqualTo(new Accepted());

    subscribeDurably("/exchanges/amq.direct/" + queue);
    assertThat(channel.consumerCount(subscription)).isOne();
    detach(7, false);

    assertThat(channel.queueDelete(subscription).getMessageCount()).isOne();
  }

  @Test
  void another_source_replaces_a_durable_subscription_that_has_lost_its_binding() throws Exception {
    String subscription = "subscription/raw/link7";
    leaveSubscriptionWithOneMessage();
    channel.queueUnbind(subscription, "amq.direct", queue);

    subscribeDurably("/exchanges/amq.direct/" + work);
    detach(7, false);

    assertThat(channel.queueDelete(subscription).getMessageCount()).isZero();
  }

  @Test
  void a_durable_subscription_of_an_earlier_release_keeps_its_messages_in_doubt() throws Exception {
    String subscription = "subscription/raw/link7";
    channel.queueDeclare(subscription, true, false, false, null);
    channel.queueBind(subscription, "amq.direct", work);
    sender(2, "/exchanges/amq.direct/" + work);
    assertThat(send(2, HELLO)).isEqualTo(new Accepted());

    subscribeDurably("/exchanges/amq.direct/" + queue);

    assertThat(channel.queueDelete(subscription).getMessageCount()).isOne();
    assertThat(detachError().condition()).isEqualTo("amqp:precondition-failed");
  }

  @Test
  void a_durable_subscription_of_an_earlier_release_learns_its_source() throws Exception {
    channel.queueDeclare("subscription/raw/link7", true, false, false, null);
    a_durable_subscription_keeps_its_backlog_when_only_an_added_binding_is_left();
  }

  @Test
  void a_durable_subscription_resumes_after_a_strict_change_of_its_queue() throws Exception {
    String subscription = "subscription/raw/link7";
    leaveSubscriptionWithOneMessage();
    QueueDefinition known = broker.queues().catalog().queue("/", subscription);
    Map<String, Object> limited = new HashMap<>(known.arguments());
    limited.put("x-max-length", 5);
    broker.changeCatalog(CatalogChange.ChangeQueue.of(known, limited, true));

    subscribeDurably("/exchanges/amq.direct/" + queue);

    assertThat(channel.consumerCount(subscription)).isOne();
    detach(7, false);
    assertThat(channel.queueDelete(subscription).getMessageCount()).isOne();
  }

  private void leaveSubscriptionWithOneMessage() throws Exception {
    subscribeDurably("/exchanges/amq.direct/" + queue);
    detach(7, false);
    sender(2, "/exchanges/amq.direct/" + queue);
    assertThat(send(2, HELLO)).isEqualTo(new Accepted());
  }

  private void subscribeDurably(String address) throws Exception {
    Terminus source =
        new Terminus(
            Terminus.SOURCE, address, 2, "never", 0, false, Map.of(), null, Map.of(), null, null);
    attach(7, true, source, Terminus.of(Terminus.TARGET, null));
    client.next(Attach.class);
  }

  @Test
  void a_rejection_is_a_failure() throws Exception {
    send(0, HELLO);
    answer(new Rejected(null));
    assertThat(deadLetter().header().deliveryCount()).isOne();
  }

  @Test
  void annotations_of_a_transaction_are_headers_for_a_consumer_without_acks() throws Exception {
    send(0, HELLO);
    ByteString id = declare(null);
    answer(new Transactional(id, new Modified(true, false, Map.of(REASON, "a"))));
    assertThat(send(COORDINATOR, discharge(id, false))).isEqualTo(new Accepted());
    assertThat(channel.basicGet(work, true).getProps().getHeaders().get("x-reason"))
        .hasToString("a");
  }

  @Test
  void annotations_are_bounded_and_cannot_change_routes_or_history() throws Exception {
    send(0, HELLO);
    answer(
        new Modified(
            false,
            false,
            Map.of(
                REASON,
                "a",
                new Symbol("x-large"),
                "x".repeat(40_000),
                new Symbol("x-cc"),
                List.of("other"),
                new Symbol("x-first-death-queue"),
                "other")));
    Amqp10Message again = answer(new Accepted());
    assertThat(again.annotation("x-reason")).isEqualTo("a");
    assertThat(List.of("x-large", "x-cc", "x-first-death-queue"))
        .allMatch(name -> again.annotation(name) == null);
  }
}
