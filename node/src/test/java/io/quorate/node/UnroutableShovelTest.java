package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** What a shovel takes from its source and no queue gets is in the trash. */
@Tag("shovels")
class UnroutableShovelTest extends ShovelFixture {

  private String toExchange() {
    return "'src-queue':'%s','dest-exchange':'%s','dest-exchange-key':'new'".formatted(from, to);
  }

  private String entryName(Route route) {
    return route.isSourceRemote ? "shovel: " + name : from;
  }

  private static List<JsonObject> entries(String queue) throws Exception {
    return api.get("quorate/v1/trash").getAsJsonArray("entries").asList().stream()
        .map(JsonElement::getAsJsonObject)
        .filter(one -> one.get("queue").getAsString().equals(queue))
        .toList();
  }

  /** There are two entries if an hour has begun meanwhile. Returns their ids, the oldest first. */
  private List<String> awaitTrash(String queue, String cause, int messages) throws Exception {
    await(
        messages + " in the trash",
        () ->
            entries(queue).stream().mapToLong(one -> one.get("remaining").getAsLong()).sum()
                == messages);
    List<String> ids = new ArrayList<>();
    for (JsonObject entry : entries(queue)) {
      assertThat(entry.get("cause").getAsString()).isEqualTo(cause);
      ids.add(0, entry.get("id").getAsString());
    }
    return ids;
  }

  private void awaitCounts(int forwarded, int unroutable) throws Exception {
    awaitState("running", "\"forwarded\":%d,\"unroutable\":%d,".formatted(forwarded, unroutable));
  }

  private static HttpResponse<String> restore(String id, String into) throws Exception {
    return api.send("POST", "quorate/v1/trash/" + id + "/restore", "{'to':'" + into + "'}");
  }

  private void restoreAll(List<String> ids, String into) throws Exception {
    for (String id : ids) {
      HttpResponse<String> reply = restore(id, into);
      assertThat(reply.statusCode()).as(reply.body()).isLessThan(300);
      await(
          "the restore", () -> api.get("quorate/v1/trash/" + id).get("remaining").getAsInt() == 0);
    }
  }

  /** With on-confirm, a shovel between two clusters has a transit queue. */
  @ParameterizedTest
  @CsvSource({
    "LOCAL, on-confirm",
    "LOCAL, no-ack",
    "PUSH, on-confirm",
    "PUSH, on-publish",
    "PULL, on-confirm",
    "PULL, no-ack",
    "THROUGH, on-confirm",
    "THROUGH, on-publish"
  })
  void aBacklogForAnUnboundExchangeCanBeRestored(Route route, String ackMode) throws Exception {
    declare(route, null, null);
    target.exchangeDeclare(to, "direct");
    publish(0, 1_500);
    put(route, toExchange() + ",'ack-mode':'" + ackMode + "'");
    List<String> ids = awaitTrash(entryName(route), "unroutable", 1_500);
    awaitCounts(0, 1_500);
    assertThat(status().get("no_route").getAsString())
        .isEqualTo("the exchange '%s' with the routing key 'new'".formatted(to));
    assertThat(source.messageCount(from)).isZero();

    restoreAll(ids, name + "-saved");
    try (Connection connection = here.connect(1)) {
      Channel channel = connection.createChannel();
      GetResponse first = channel.basicGet(name + "-saved", false);
      assertThat(first.getEnvelope().getRoutingKey()).isEqualTo(from);
      assertThat(first.getProps().getHeaders()).isNull();
      channel.close();
      assertThat(receive(connection.createChannel(), name + "-saved", 1_500))
          .containsExactlyInAnyOrderElementsOf(numbers(1_500));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LOCAL", "PUSH"})
  void aRestoreIntoTheSourceWaitsForTheBinding(Route route) throws Exception {
    declare(route, null, null);
    target.exchangeDeclare(to, "direct");
    target.queueBind(to, to, "another");
    publish(0, 50);
    put(route, toExchange());
    List<String> ids = awaitTrash(from, "unroutable", 50);
    HttpResponse<String> refused = restore(ids.get(0), "");
    assertThat(refused.statusCode()).isEqualTo(400);
    assertThat(refused.body()).contains(name, "add the binding");

    target.queueBind(to, to, "new");
    if (route.isTargetRemote) {
      api.succeed("DELETE", "shovels/vhost/%2F/" + name + "/restart", "");
      awaitCounts(0, 50);
    }
    restoreAll(ids, "");
    assertThat(receive(target, to, 50)).isEqualTo(numbers(50));
  }

  /** A return names no message, and these differ only in the header that routes them. */
  @ParameterizedTest
  @CsvSource({"PUSH, on-confirm", "PUSH, on-publish", "LOCAL, on-confirm"})
  void aShovelThatFiltersKeepsExactlyTheOthers(Route route, String ackMode) throws Exception {
    declare(route, null, null);
    target.exchangeDeclare(to, "headers");
    target.queueBind(to, to, "", Map.of("kind", 0));
    for (int i = 0; i < 600; i++) {
      var properties = new BasicProperties.Builder().headers(Map.of("kind", i % 3)).build();
      source.basicPublish("", from, properties, "7".getBytes(UTF_8));
    }
    source.waitForConfirmsOrDie(60_000);
    put(route, toExchange() + ",'ack-mode':'" + ackMode + "'");
    awaitCounts(200, 400);
    assertThat(target.messageCount(to)).isEqualTo(200);
    restoreAll(awaitTrash(from, "unroutable", 400), name + "-saved");
    for (int i = 0; i < 400; i++) {
      assertThat(source.basicGet(name + "-saved", true).getProps().getHeaders().get("kind"))
          .isEqualTo(1 + i % 2);
    }
  }

  @Test
  void anExchangeOfAmqp10ThatReleasesAMessageHasNoQueueForIt() throws Exception {
    declare(Route.THROUGH, null, null);
    target.exchangeDeclare(to, "direct");
    publish(0, 50);
    put(
        Route.THROUGH,
        "'src-protocol':'amqp10','src-address':'/queues/%s','dest-protocol':'amqp10','dest-address':'/exchanges/%s/new'"
            .formatted(from, to));
    List<String> ids = awaitTrash("shovel: " + name, "unroutable", 50);
    awaitCounts(0, 50);
    await("an empty source", () -> otherApi.isEmpty("queues/%2F/" + from));
    restoreAll(ids, "");
    try (Connection connection = here.connect(1)) {
      assertThat(receive(connection.createChannel(), "shovel: " + name, 50)).isEqualTo(numbers(50));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LOCAL", "PULL"})
  void aStreamKeepsItsUnroutableMessagesItself(Route route) throws Exception {
    declare(route, Map.of("x-queue-type", "stream"), null);
    target.exchangeDeclare(to, "direct");
    publish(0, 50);
    put(route, toExchange() + ",'src-consumer-args':{'x-stream-offset':'first'}");
    awaitCounts(0, 50);
    assertThat(entries(entryName(route))).isEmpty();
  }

  @Test
  void aQueueThatIsDeletedUnderAShovelLosesNoMessage() throws Exception {
    declare(Route.LOCAL, null, null);
    target.exchangeDeclare(to, "direct");
    target.queueBind(to, to, "new");
    publish(0, 20_000);
    put(Route.LOCAL, toExchange());
    await("a message", () -> target.messageCount(to) > 0);
    awaitTrash(from, "unroutable", 20_000 - target.queueDelete(to).getMessageCount());
  }

  @ParameterizedTest
  @EnumSource(names = {"LOCAL", "PUSH"})
  void aMessageWhoseTransformationFailsDoesNotCross(Route route) throws Exception {
    declare(route, Map.of("x-transform", "remove body.card"), null);
    source.basicPublish("", from, null, "{\"card\":4111,}".getBytes(UTF_8));
    publish(0, 5);
    put(route, queues());
    assertThat(receive(target, to, 5)).isEqualTo(numbers(5));
    awaitTrash(from, "undeliverable", 1);
  }

  @Test
  void aMessageThatAShovelRejectsIsInTheTrash() throws Exception {
    declare(Route.PUSH, null, null);
    source.basicPublish("", from, null, new byte[3 << 20]);
    publish(0, 5);
    put(Route.PUSH, queues() + ",'on-invalid':'reject'");
    assertThat(receive(target, to, 5)).isEqualTo(numbers(5));
    awaitTrash(from, "undeliverable", 1);
  }
}
