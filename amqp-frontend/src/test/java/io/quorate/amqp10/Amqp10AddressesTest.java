package io.quorate.amqp10;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.quorate.amqp10.protocol.DeliveryState;
import io.quorate.amqp10.protocol.DeliveryState.Accepted;
import io.quorate.amqp10.protocol.DeliveryState.Released;
import io.quorate.amqp10.protocol.Disposition;
import io.quorate.amqp10.protocol.EndpointError;
import io.quorate.amqp10.protocol.Flow;
import io.quorate.amqp10.protocol.Section;
import io.quorate.amqp10.protocol.Symbol;
import io.quorate.amqp10.protocol.Terminus;
import io.quorate.amqp10.protocol.ValueWriter;
import io.quorate.frontend.server.TestBroker;
import io.quorate.frontend.wire.ByteArrayWriter;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The addresses that RabbitMQ 4.2 takes, and what a sender learns of one that leads nowhere. */
@Tag("amqp10")
class Amqp10AddressesTest extends Amqp10Conversation {

  Amqp10AddressesTest(TestBroker broker) {
    super(broker);
  }

  @ParameterizedTest
  @CsvSource({
    "NAME, /amq/queue/NAME",
    "/queue/NAME, NAME",
    "/amq/queue/NAME, /queue/NAME",
    "/queue, NAME",
    "/exchange/amq.direct, /exchange/amq.direct/NAME",
    "/exchange/amq.direct/a%2Fb%20NAME, /exchanges/amq.direct/a%2Fb%2520NAME",
    "/topic/NAME.a, /topic/NAME.*",
    // without a binding for the subject
    "/exchanges/amq.direct, /exchange/amq.direct"
  })
  void a_message_gets_from_a_target_to_a_source(String target, String source) throws Exception {
    receiver(0, source.replace("NAME", queue));
    sender(1, target.replace("NAME", queue));
    assertThat(send(1, hello(null, queue))).isEqualTo(new Accepted());
    assertThat(receive(0, 0).message().properties().subject()).isEqualTo(queue);
    detach(0, true);
  }

  @ParameterizedTest
  @ValueSource(strings = {"/exchanges/amq.fanout", "/exchanges/amq.fanout/KEY"})
  void amqp_0_9_1_consumers_get_a_long_routing_key_shortened(String target) throws Exception {
    String key = "k".repeat(256);
    channel.queueBind(queue, "amq.fanout", "");
    sender(0, target.replace("KEY", key));
    assertThat(send(0, hello(null, key))).isEqualTo(new Accepted());
    assertThat(send(0, hello(null, key))).isEqualTo(new Accepted());

    String fetched = channel.basicGet(queue, true).getEnvelope().getRoutingKey();
    CompletableFuture<String> delivered = new CompletableFuture<>();
    channel.basicConsume(
        queue,
        true,
        (tag, one) -> delivered.complete(one.getEnvelope().getRoutingKey()),
        tag -> {});

    assertThat(fetched).startsWith("k".repeat(70) + "#");
    assertThat(delivered.get(60, TimeUnit.SECONDS)).isEqualTo(fetched);
  }

  @Test
  void a_plain_name_declares_a_durable_queue_whatever_the_terminus_says() throws Exception {
    receiver(0, queue + "%2Fa");
    attach(
        1,
        false,
        source(null, null),
        new Terminus(
            Terminus.TARGET,
            "/queue/" + queue + "b",
            2,
            null,
            0,
            false,
            Map.of(),
            null,
            Map.of(),
            null,
            null));
    client.next(Flow.class);
    assertThat(send(1, HELLO)).isEqualTo(new Accepted());
    detach(0, true);
    assertThat(channel.queueDeclarePassive(queue + "/a").getConsumerCount()).isZero();
    channel.queueDeclare(queue + "/a", true, false, false, null); // fails unless it is durable
    assertThat(channel.queueDeclare(queue + "b", true, false, false, null).getMessageCount())
        .isOne();
    channel.queueDelete(queue + "/a");
    channel.queueDelete(queue + "b");
  }

  @ParameterizedTest
  @CsvSource({
    "/amq/queue/missing, not-found",
    "/exchange/missing/key, not-found",
    "a/b, invalid-field",
    "/queue/a/b, invalid-field",
    "/exchange//key, invalid-field",
    "/topic/, invalid-field",
    "'', invalid-field"
  })
  void other_addresses_are_refused(String address, String condition) throws Exception {
    sender(0, address);
    assertThat(detachError().condition()).isEqualTo("amqp:" + condition);
    receiver(1, address);
    assertThat(detachError().condition()).isEqualTo("amqp:" + condition);
  }

  @Test
  void an_idle_sender_learns_that_its_queue_is_deleted() throws Exception {
    sender(0, "/queues/" + queue);
    channel.queueDelete(queue);
    assertThat(detachError())
        .hasToString("amqp:resource-deleted: queue '" + queue + "' was deleted");
  }

  @Test
  void a_message_for_a_deleted_exchange_is_released_and_ends_its_link() throws Exception {
    channel.exchangeDeclare(queue, "fanout");
    sender(0, "/exchanges/" + queue);
    channel.exchangeDelete(queue);
    assertThat(send(0, HELLO)).isEqualTo(new Released());
    assertThat(detachError().condition()).isEqualTo("amqp:not-found");
  }

  @ParameterizedTest
  @CsvSource({"/exchanges/missing/key, amqp:not-found", "nowhere, amqp:precondition-failed"})
  void only_a_settled_message_without_a_destination_ends_an_anonymous_link(
      String to, String condition) throws Exception {
    sender(0, null);
    assertThat(send(0, hello(to, null))).isInstanceOf(DeliveryState.Rejected.class);
    transfer(0, true, hello(to, null));
    EndpointError error = detachError();
    assertThat(error.condition()).isEqualTo(condition);
    assertThat(Map.<Object, Object>copyOf(error.info()))
        .containsExactly(entry(new Symbol("delivery-tag"), TAG));
  }

  @Test
  void a_sender_that_does_not_know_rejected_is_detached_instead() throws Exception {
    attach(0, false, source(null, ONLY_ACCEPTED), Terminus.of(Terminus.TARGET, null));
    transfer(0, false, hello("/exchanges/missing/key", null));
    assertThat(detachError().condition()).isEqualTo("amqp:not-found");
  }

  @Test
  void invalid_further_keys_do_not_end_an_anonymous_link() throws Exception {
    sender(0, null);
    ByteArrayWriter message = new ByteArrayWriter();
    Section.write(message, Section.MESSAGE_ANNOTATIONS);
    ValueWriter.value(message, Map.of(new Symbol("x-cc"), 1));
    byte[] valid = hello("/queues/" + queue, null);
    message.putBytes(valid, 0, valid.length);
    assertThat(send(0, message.toByteArray())).asString().contains("Rejected", "x-cc");
    assertThat(send(0, valid)).isEqualTo(new Accepted());
  }

  /** A server that answers requests must outlive the clients that have gone. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_missing_queue_does_not_end_an_anonymous_link(boolean isSettled) throws Exception {
    sender(0, null);
    transfer(0, isSettled, hello("/queues/missing", null));
    if (!isSettled) {
      assertThat(client.next(Disposition.class).state()).isEqualTo(new Released());
    }
    assertThat(send(0, hello("/queues/" + queue, null))).isEqualTo(new Accepted());
  }
}
