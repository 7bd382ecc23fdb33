package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("metrics")
@Timeout(180)
class FirehoseTest extends ThreeNodeFixture {

  private static final int MAX_TABLE_DEPTH = 64;

  @BeforeEach
  void trace() throws Exception {
    channel.queueDelete("copies");
    declare("copies", null, List.of());
    channel.queueBind("copies", "amq.rabbitmq.trace", "#");
    api.succeed("PUT", "vhosts/%2F", "{'tracing':true}");
  }

  private GetResponse nextCopy() throws Exception {
    awaitAsserted(() -> assertThat(channel.messageCount("copies")).isPositive());
    return channel.basicGet("copies", true);
  }

  private static Map<String, String> headersOf(GetResponse copy) {
    return copy.getProps().getHeaders().entrySet().stream()
        .collect(Collectors.toMap(Map.Entry::getKey, header -> header.getValue().toString()));
  }

  @Test
  void aPublishAndADeliveryHaveRabbitMqsHeaders() throws Exception {
    declare("orders", null, List.of());
    channel.queueBind("orders", "amq.direct", "blind");
    publish(
        "amq.direct",
        "key",
        new BasicProperties.Builder()
            .messageId("17")
            .headers(Map.of("BCC", List.of("blind"), "n", 1)),
        List.of("order"));
    GetResponse published = nextCopy();
    try (Connection other = nodes.connect(3)) {
      other.createChannel(7).basicGet("orders", false);
    }
    GetResponse delivered = nextCopy();
    consume("orders", 1, Map.of());

    assertThat(published.getEnvelope().getRoutingKey()).isEqualTo("publish.amq.direct");
    assertThat(published.getBody()).asString().isEqualTo("order");
    assertThat(headersOf(published))
        .hasSize(9)
        .containsAllEntriesOf(
            Map.of(
                "exchange_name",
                "amq.direct",
                "routing_keys",
                "[key, blind]",
                "routed_queues",
                "[orders]",
                "vhost",
                "/",
                "user",
                "guest",
                "channel",
                "1"));
    assertThat(headersOf(published).get("properties")).contains("message_id=17", "headers={n=1}");
    assertThat(headersOf(published).get("connection")).endsWith(":" + nodes.node(1).amqpPort());
    assertThat(delivered.getEnvelope().getRoutingKey()).isEqualTo("deliver.orders");
    assertThat(headersOf(delivered))
        .containsEntry("channel", "7")
        .containsEntry("redelivered", "0");
    assertThat(headersOf(delivered).get("node")).startsWith("quorate-3@");
    assertThat(headersOf(nextCopy())).containsEntry("redelivered", "1");
  }

  @Test
  void anUnroutableMessageOfATransactionIsCopied() throws Exception {
    try (Channel own = connection.createChannel()) {
      own.txSelect();
      own.basicPublish("", "nowhere", null, new byte[0]);
      own.txCommit();
    }

    assertThat(headersOf(nextCopy())).containsEntry("routed_queues", "[]");
  }

  @Test
  void onlyTheSwitchEndsTheCopies() throws Exception {
    quorate.succeed("vhost set / --description other");
    assertThat(api.get("vhosts/%2F").get("tracing").getAsBoolean()).isTrue();
    assertThat(api.succeed("GET", "exchanges", "")).contains("amq.rabbitmq.trace");

    api.succeed("PUT", "vhosts/%2F", "{'tracing':false}");
    publish("", "nowhere", "unseen");
    api.succeed("PUT", "vhosts/%2F", "{'tracing':true}");
    publish("", "nowhere", "seen");

    assertThat(nextCopy().getBody()).asString().isEqualTo("seen");
  }

  @Test
  void noClientNoticesThatACopyIsTooDeepOrItsKeyTooLong() throws Exception {
    String queue = "q".repeat(255);
    declare(queue, null, List.of());
    Map<String, Object> headers = Map.of();
    for (int depth = 1; depth < MAX_TABLE_DEPTH; depth++) {
      headers = Map.of("inner", headers);
    }

    publish("", queue, new BasicProperties.Builder().headers(headers), List.of("deep"));
    assertThat(channel.queuePurge(queue).getMessageCount()).isOne(); // this client cannot read it

    publish("", queue, "plain");

    assertThat(drain(queue)).containsExactly("plain");
    assertThat(nextCopy().getBody()).asString().isEqualTo("plain");
    assertThat(nextCopy().getEnvelope().getRoutingKey()).startsWith("deliver.qq").hasSize(255);
  }
}
