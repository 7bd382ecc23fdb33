package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.GetResponse;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Shovels move messages within one cluster and between two. */
@Tag("shovels")
class ShovelTest extends ShovelFixture {

  @ParameterizedTest
  @EnumSource
  void messagesArriveOnceAndInOrderThroughPausesAndRestarts(Route route) throws Exception {
    declare(route, null, null);
    publish(0, 5_000);
    put(route, queues());
    await("a message", () -> target.messageCount(to) > 0);
    api.succeed("DELETE", "shovels/vhost/%2F/" + name + "/restart", "");
    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");
    awaitState("paused", "");
    publish(5_000, 1_000);
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");
    assertThat(receive(target, to, 6_000)).isEqualTo(numbers(6_000));
    awaitState("running", "\"exactly_once\":true");
  }

  @ParameterizedTest
  @EnumSource
  void propertiesStayAsTheyAre(Route route) throws Exception {
    declare(route, null, null);
    BasicProperties own =
        new BasicProperties.Builder()
            .headers(Map.of("x-producer", "billing", "list", List.of(1, 2L)))
            .priority(3)
            .messageId("m")
            .expiration("600000")
            .build();
    source.basicPublish("", from, own, new byte[300_000]);
    source.basicPublish("", from, null, new byte[0]);
    put(route, queues());
    await("both", () -> target.messageCount(to) == 2);
    GetResponse first = target.basicGet(to, true);
    assertThat(first.getBody()).hasSize(300_000);
    assertThat(first.getProps().getHeaders()).hasSize(2);
    assertThat(first.getProps().getHeaders().get("x-producer")).hasToString("billing");
    assertThat(first.getProps().builder().headers(own.getHeaders()).build()).isEqualTo(own);
    assertThat(target.basicGet(to, true).getProps()).isEqualTo(new BasicProperties());
  }

  @ParameterizedTest
  @EnumSource
  void aFullDestinationLeavesTheBacklogAtTheSource(Route route) throws Exception {
    declare(
        route,
        Map.of("x-queue-type", "quorum", "x-delivery-limit", 1),
        Map.of("x-max-length", 7, "x-overflow", "reject-publish"));
    publish(0, 100);
    put(route, queues());
    await("a full queue", () -> target.messageCount(to) == 7);
    awaitState("blocked", "full");
    assertThat(receive(target, to, 100)).containsExactlyInAnyOrderElementsOf(numbers(100));
  }

  @ParameterizedTest
  @EnumSource(names = {"PUSH", "PULL"})
  void aRemovedShovelReturnsWhatIsInTransit(Route route) throws Exception {
    declare(route, null, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    publish(0, 2_500);
    put(route, queues());
    awaitState("blocked", "");
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    awaitNoQueue(route, from + ".transit");
    GetResponse one = source.basicGet(from, false);
    assertThat(one.getProps().getHeaders()).isNull();
    source.basicReject(one.getEnvelope().getDeliveryTag(), true);
    assertThat(receive(source, from, 2_500)).containsExactlyInAnyOrderElementsOf(numbers(2_500));
  }

  @ParameterizedTest
  @EnumSource(names = {"LOCAL", "PULL"})
  void aShovelWithALimitDeletesItself(Route route) throws Exception {
    declare(route, null, null);
    publish(0, 50);
    for (String limit : List.of("20", "'queue-length'")) {
      put(route, queues() + ",'src-delete-after':" + limit);
      await("its end", () -> api.status("GET", "parameters/shovel/%2F/" + name) == 404);
      assertThat(target.messageCount(to)).isEqualTo(limit.equals("20") ? 20 : 50);
    }
    assertThat(receive(target, to, 50)).isEqualTo(numbers(50));
  }

  /** Each queue sees every second number, far more often than it can remember a gap. */
  @ParameterizedTest
  @EnumSource(names = {"LOCAL", "PUSH", "PULL"})
  void exchangesAreJoinedThroughAQueueThatEndsWithTheShovel(Route route) throws Exception {
    declare(route, null, null);
    source.exchangeDeclare(from, "topic");
    target.exchangeDeclare(to, "topic");
    target.queueBind(to, to, "even");
    put(
        route,
        "'src-exchange':'%s','src-exchange-key':'#','dest-exchange':'%s'".formatted(from, to));
    awaitState("running", "");
    for (int i = 0; i < 24_000; i++) {
      source.basicPublish(from, i % 2 == 0 ? "even" : "odd", null, ("" + i / 2).getBytes(UTF_8));
    }
    assertThat(receive(target, to, 12_000)).isEqualTo(numbers(12_000));
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    awaitNoQueue(route, "shovel: " + name + " ");
  }

  @ParameterizedTest
  @EnumSource(names = {"LOCAL", "PUSH", "PULL"})
  void aStreamIsReadOnFromWhereItsShovelStopped(Route route) throws Exception {
    declare(route, Map.of("x-queue-type", "stream"), null);
    publish(0, 3_000);
    put(route, queues() + ",'src-consumer-args':{'x-stream-offset':'first'}");
    await("all", () -> target.messageCount(to) == 3_000);
    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");
    awaitState("paused", "");
    publish(3_000, 10);
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");
    assertThat(receive(target, to, 3_010)).isEqualTo(numbers(3_010));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3})
  void aShovelThatStopsBeforeItsFirstAckSkipsNoRecord(int earlier) throws Exception {
    declare(Route.LOCAL, Map.of("x-queue-type", "stream"), null);
    publish(-earlier, earlier);
    put(Route.LOCAL, queues());
    await("its consumer", () -> source.consumerCount(from) == 1);
    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");
    awaitState("paused", "");
    publish(0, 10);
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");
    assertThat(receive(target, to, 10)).isEqualTo(numbers(10));
  }

  @Test
  void aShovelKeepsTheStartThatARelativeTimeHadAtFirst() throws Exception {
    declare(Route.LOCAL, Map.of("x-queue-type", "stream"), null);
    put(Route.LOCAL, queues() + ",'src-consumer-args':{'x-stream-offset':'1s'}");
    await("its consumer", () -> source.consumerCount(from) == 1);
    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");
    awaitState("paused", "");
    publish(0, 10);
    Thread.sleep(1_500); // the records become older than the start
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");
    assertThat(receive(target, to, 10)).isEqualTo(numbers(10));
  }

  @Test
  void aShovelThatStartsAtATimeLeavesOutOlderRecords() throws Exception {
    declare(Route.LOCAL, Map.of("x-queue-type", "stream"), null);
    publish(-5, 5);
    Thread.sleep(5_000); // they become older than the start
    publish(0, 10);
    put(Route.LOCAL, queues() + ",'src-consumer-args':{'x-stream-offset':'4s'}");
    assertThat(receive(target, to, 10)).isEqualTo(numbers(10));
  }

  @ParameterizedTest
  @EnumSource(names = {"PUSH", "PULL"})
  void aDeletedSourceIsDeclaredAgain(Route route) throws Exception {
    declare(route, null, null);
    put(route, queues());
    awaitState("running", "\"exactly_once\":true");
    source.queueDelete(from);
    ApiCalls at = route.isSourceRemote ? otherApi : api;
    await("the source", () -> at.status("GET", "queues/%2F/" + from) == 200);
    publish(0, 10);
    assertThat(receive(target, to, 10)).isEqualTo(numbers(10));
  }

  private static final Map<String, Object> WINDOW_OF_KEYS =
      Map.of("x-message-deduplication", true, "x-cache-size", 100);

  private void publishWithKeys(int messages) throws Exception {
    for (int i = 0; i < messages; i++) {
      var keyed = new BasicProperties.Builder().headers(Map.of("x-deduplication-header", i));
      source.basicPublish("", from, keyed.build(), Integer.toString(i).getBytes(UTF_8));
    }
    source.waitForConfirmsOrDie(60_000);
  }

  @Test
  void whatReturnsFromTransitIsNoDuplicate() throws Exception {
    declare(Route.PUSH, WINDOW_OF_KEYS, Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    publishWithKeys(10);
    put(Route.PUSH, queues());
    awaitState("blocked", "");
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    awaitNoQueue(Route.PUSH, from + ".transit");
    assertThat(receive(source, from, 10)).containsExactlyInAnyOrderElementsOf(numbers(10));
  }

  @Test
  void whatReturnsFromTransitWaitsForRoom() throws Exception {
    declare(
        Route.PUSH,
        Map.of("x-max-length", 10),
        Map.of("x-max-length", 0, "x-overflow", "reject-publish"));
    publish(0, 10);
    put(Route.PUSH, queues());
    awaitState("blocked", "");
    await("the transit", () -> api.isEmpty("queues/%2F/" + from));
    api.succeed("PUT", "queues/%2F/" + from + "/pause", "");
    publish(10, 7);
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    await("the return", () -> source.messageCount(from) == 10);
    api.succeed("PUT", "queues/%2F/" + from + "/resume", "");
    assertThat(receive(source, from, 17)).containsExactlyInAnyOrderElementsOf(numbers(17));
  }

  @Test
  void aVirtualHostAtItsQuotaSendsMessagesAwayAndTakesNone() throws Exception {
    declare(Route.PUSH, null, null);
    publish(0, 10);
    api.succeed("PUT", "vhosts/" + name, "{}");
    api.succeed(
        "PUT", "permissions/" + name + "/guest", "{'configure':'.*','write':'.*','read':'.*'}");
    try {
      for (String vhost : List.of("%2F", name)) {
        api.succeed("PUT", "vhost-limits/" + vhost + "/max-bytes", "{'value':1}");
      }
      put("'src-uri':'amqp://','dest-uri':'amqp:///" + name + "'," + queues());
      awaitState("blocked", "");
      put(Route.PUSH, queues());
      assertThat(receive(target, to, 10)).isEqualTo(numbers(10));
    } finally {
      api.succeed("DELETE", "vhost-limits/%2F/max-bytes", "");
      api.succeed("DELETE", "vhosts/" + name, "");
    }
  }

  @Test
  void theSourceOfAWaitingMoveDoesNotExpire() throws Exception {
    declare(Route.LOCAL, null, Map.of("x-max-length", 1));
    CommandCalls quorate = new CommandCalls(here.node(1));
    publishWithKeys(3);
    var moved =
        CompletableFuture.runAsync(() -> quorate.succeed("queue move-messages " + from + " " + to));
    while (source.messageCount(to) == 0 && !moved.isDone()) {
      Thread.sleep(20);
    }

    new CommandCalls(here.node(1)).succeed("policy set %s ^%s$ expires=4000".formatted(from, from));
    Thread.sleep(5_000);

    assertThat(receive(source, to, 3)).isEqualTo(numbers(3));
    moved.get();
  }

  @Test
  void movedMessagesKeepTheKeysOfTheirValues() throws Exception {
    declare(Route.LOCAL, null, Map.of("x-last-value", true));
    source.queueBind(from, "amq.topic", from + ".*");
    for (int i = 0; i < 5; i++) {
      source.basicPublish("amq.topic", from + "." + i, null, Integer.toString(i).getBytes(UTF_8));
    }
    source.waitForConfirmsOrDie(60_000);

    new CommandCalls(here.node(1)).succeed("queue move-messages " + from + " " + to);

    assertThat(source.messageCount(to)).isEqualTo(5);
    assertThat(source.basicGet(to, true).getEnvelope().getRoutingKey()).isEqualTo(from + ".0");
  }

  @Test
  void aMoveStopsAtAMessageWhoseTransformationFails() throws Exception {
    declare(Route.LOCAL, Map.of("x-transform", "remove body.card"), null);
    source.basicPublish("", from, null, "no JSON".getBytes(UTF_8));
    source.waitForConfirmsOrDie(60_000);

    assertThat(new CommandCalls(here.node(1)).fail("queue move-messages " + from + " " + to))
        .contains("fails at a message");
    assertThat(source.messageCount(from)).isEqualTo(1);
    assertThat(source.messageCount(to)).isZero();
  }

  @Test
  void whatIsMovedAwayAndBackIsNoDuplicate() throws Exception {
    declare(Route.LOCAL, WINDOW_OF_KEYS, null);
    publishWithKeys(10);
    CommandCalls quorate = new CommandCalls(here.node(1));
    quorate.succeed("queue move-messages " + from + " " + to);
    quorate.succeed("queue move-messages " + to + " " + from);
    assertThat(receive(source, from, 10)).isEqualTo(numbers(10));
  }

  @Test
  void anotherAddressOfTheSameSourceKeepsTheBacklog() throws Exception {
    declare(Route.PULL, null, null);
    source.exchangeDeclare(from, "fanout");
    String keys =
        "'src-uri':'%s','src-exchange':'"
            + from
            + "','dest-uri':'amqp://','dest-queue':'"
            + to
            + "'";
    put(keys.formatted(uri(true)));
    awaitState("running", "");
    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");
    awaitState("paused", "");
    for (int i = 0; i < 100; i++) {
      source.basicPublish(from, "", null, Integer.toString(i).getBytes(UTF_8));
    }
    source.waitForConfirmsOrDie(60_000);

    put(keys.formatted(uri(true).replace("127.0.0.1", "localhost")));
    awaitState("paused", "localhost");
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");

    assertThat(receive(target, to, 100)).isEqualTo(numbers(100));
  }

  @Test
  void anInvalidMessageStopsTheShovelOrIsRejected() throws Exception {
    declare(Route.PUSH, Map.of("x-dead-letter-exchange", "amq.direct"), null);
    String dead = source.queueDeclare().getQueue();
    source.queueBind(dead, "amq.direct", from);
    publish(0, 3);
    source.basicPublish("", from, null, new byte[3 << 20]);
    publish(3, 3);
    put(Route.PUSH, queues() + ",'on-invalid':'stop'");
    awaitState("terminated", "larger than configured max size");
    put(Route.PUSH, queues() + ",'on-invalid':'reject'");
    await("a dead letter", () -> source.messageCount(dead) == 1);
    await("the others", () -> target.messageCount(to) >= 6);
    awaitNoQueue(Route.PUSH, from + ".transit");
    assertThat(receive(target, to, (int) target.messageCount(to))).containsAll(numbers(6));
  }

  @Test
  void largeMessagesDoNotGatherInMemory() throws Exception {
    declare(Route.PULL, null, Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
    for (int i = 0; i < 40; i++) {
      source.basicPublish("", from, null, (i + " ".repeat(1 << 20)).getBytes(UTF_8));
    }
    put(Route.PULL, queues());
    awaitState("blocked", "");
    assertThat(status().get("pending").getAsInt()).isLessThan(12);
    assertThat(receive(target, to, 40)).containsExactlyInAnyOrderElementsOf(numbers(40));
  }

  @Test
  void aMissingExchangeCostsNoMessage() throws Exception {
    declare(Route.LOCAL, Map.of("x-queue-type", "quorum", "x-delivery-limit", 1), null);
    publish(0, 10);
    put(Route.LOCAL, "'src-queue':'%s','dest-exchange':'%s'".formatted(from, to));
    awaitState("terminated", "no exchange");
    api.succeed("PUT", "shovels/%2F/" + name + "/pause", "");
    awaitState("paused", "");
    target.exchangeDeclare(to, "fanout");
    target.queueBind(to, to, "");
    api.succeed("PUT", "shovels/%2F/" + name + "/resume", "");
    assertThat(receive(target, to, 10)).isEqualTo(numbers(10));
  }

  @ParameterizedTest
  @CsvSource({
    "mover@HOST?password_file=login, running, ''",
    "mover@HOST?password_file=../here/x, terminated, bridge.files",
    "mover:wrong@HOST, terminated, ACCESS_REFUSED",
    "mover:s3cret@HOST/none, terminated, NOT_ALLOWED"
  })
  void theStatusTellsWhyALoginFails(String uri, String state, String reason) throws Exception {
    String address = uri.replace("HOST", "127.0.0.1:" + there.node(1).amqpPort());
    put("'src-uri':'amqp://','dest-uri':'amqp://%s',%s".formatted(address, queues()));
    awaitState(state, reason);
  }

  @ParameterizedTest
  @CsvSource({"LOCAL, on-confirm", "PUSH, on-confirm", "PUSH, on-publish"})
  void aStoredMessageIsNoCancellation(Route route, String ackMode) throws Exception {
    declare(route, null, null);
    // Only the number of a transit queue gets this header into a queue, as release 0.1.0 did.
    Map<String, Object> headers =
        Map.of("x-cancel-delayed", "k", "x-transit", List.of("p", 1L, 1L));
    source.basicPublish(
        "", from, new AMQP.BasicProperties.Builder().headers(headers).build(), "0".getBytes(UTF_8));
    source.waitForConfirmsOrDie(60_000);
    put(route, queues() + ",'ack-mode':'" + ackMode + "'");
    assertThat(receive(target, to, 1)).containsExactly(0);
  }

  @Test
  void anInvalidRecordOfAStreamIsSkippedOnlyOnRequest() throws Exception {
    declare(Route.PUSH, Map.of("x-queue-type", "stream"), null);
    source.basicPublish("", from, null, new byte[3 << 20]);
    publish(0, 3);
    String keys =
        queues() + ",'src-prefetch-count':1,'src-consumer-args':{'x-stream-offset':'first'}";
    put(Route.PUSH, keys);
    awaitState("terminated", "It has the offset 0");
    assertThat(target.messageCount(to)).isZero();

    put(Route.PUSH, keys + ",'on-invalid':'reject'");
    assertThat(receive(target, to, 3)).isEqualTo(numbers(3));
  }

  /** More follow it than a transit queue numbers in advance. */
  @Test
  void anInvalidMessageStaysWhileTheOthersPass() throws Exception {
    declare(Route.PUSH, null, null);
    source.basicPublish("", from, null, new byte[3 << 20]);
    publish(0, 2_100);
    put(Route.PUSH, queues());

    assertThat(receive(target, to, 2_100)).isEqualTo(numbers(2_100));
    awaitState("blocked", "larger than configured max size");
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    await("it is back", () -> source.messageCount(from) == 1);
  }

  @ParameterizedTest
  @EnumSource(names = {"PUSH", "PULL"})
  void aMessageIsTransformedOnceWhetherItCrossesOrReturns(Route route) throws Exception {
    declare(
        route,
        Map.of("x-transform", "set body.n = body.n + body.n"),
        Map.of("x-max-length", 1, "x-overflow", "reject-publish"));
    for (int i = 0; i < 2; i++) {
      source.basicPublish("", from, null, "{\"n\":\"a\"}".getBytes(UTF_8));
    }
    put(route, queues());
    awaitState("blocked", "\"exactly_once\":true");
    api.succeed("DELETE", "parameters/shovel/%2F/" + name, "");
    await("one is back", () -> source.messageCount(from) == 1);

    for (GetResponse one : List.of(source.basicGet(from, true), target.basicGet(to, true))) {
      assertThat(one.getBody()).asString(UTF_8).isEqualTo("{\"n\":\"aa\"}");
      assertThat(one.getProps().getHeaders()).isNull();
    }
  }

  @Test
  void anExchangeIsCollectedWithoutADestinationAndBoundAgain() throws Exception {
    declare(Route.LOCAL, null, null);
    target.queueDelete(to);
    source.exchangeDeclare(from, "fanout");
    put(
        Route.LOCAL,
        "'src-exchange':'%s','dest-queue':'%s','dest-predeclared':true".formatted(from, to));
    String bindings = "exchanges/%2F/" + from + "/bindings/source";
    for (int i = 0; i < 2; i++) {
      await("its binding", () -> api.succeed("GET", bindings, "").contains("shovel: "));
      source.basicPublish(from, "", null, Integer.toString(i).getBytes(UTF_8));
      source.waitForConfirmsOrDie(60_000);
      source.exchangeDelete(from);
      source.exchangeDeclare(from, "fanout");
    }

    target.queueDeclare(to, true, false, false, null);
    assertThat(receive(target, to, 2)).isEqualTo(numbers(2));
  }

  @Test
  void aMessageWithoutItsExchangeBlocksNoOther() throws Exception {
    declare(Route.PUSH, null, null);
    source.exchangeDeclare(from, "fanout");
    source.queueBind(from, from, "");
    source.basicPublish(from, "", null, "-1".getBytes(UTF_8));
    publish(0, 10);
    target.queueDeclare(from, true, false, false, null);
    put(Route.PUSH, "'src-queue':'%s'".formatted(from));

    assertThat(receive(target, from, 10)).isEqualTo(numbers(10));
    awaitState("blocked", "no exchange");
    target.queueBind(to, "amq.fanout", "");
    target.exchangeDeclare(
        from, "fanout", false, false, Map.of("alternate-exchange", "amq.fanout"));
    assertThat(receive(target, to, 1)).containsExactly(-1);
  }

  /** Its ack-mode keeps it from using a transit queue, as if the source were RabbitMQ. */
  @Test
  void aShovelBesideAFullQueueMakesNoCopiesAndOutlastsADeliveryLimit() throws Exception {
    declare(
        Route.PULL,
        Map.of("x-queue-type", "quorum", "x-delivery-limit", 2),
        Map.of("x-max-length", 3, "x-overflow", "reject-publish"));
    target.exchangeDeclare(to, "fanout");
    target.queueDeclare(name, true, false, false, null);
    target.queueBind(to, to, "");
    target.queueBind(name, to, "");
    publish(0, 30);
    put(
        Route.PULL,
        "'src-queue':'%s','dest-exchange':'%s','ack-mode':'on-publish'".formatted(from, to));
    for (int i = 0; i < 4; i++) {
      awaitState("blocked", "full");
      pause();
      resume();
    }

    assertThat(receive(target, to, 30)).isEqualTo(numbers(30));
    assertThat(receive(target, name, 30)).isEqualTo(numbers(30));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '"',
      value = {
        "'src-queue':'a','src-exchange':'b'; either src-queue or src-exchange",
        "'src-queue':'a','dest-queu':'b'; unknown key",
        "'src-protocol':'amqp10','src-address':'a'; a host for amqp10",
        "'src-queue':'a','ack-mode':'soon'; ack-mode: expected one of",
        "'src-queue':'a','src-delete-after':-1; src-delete-after: expected",
        "'src-queue':'a','src-prefetch-count':'many'; expected a number",
        "'src-queue':'a','dest-publish-properties':{'priority':300}; invalid priority"
      })
  void anInvalidParameterIsRefusedWithItsKey(String keys, String text) throws Exception {
    HttpResponse<String> reply =
        api.send(
            "PUT",
            "parameters/shovel/%2F/" + name,
            "{'value':{'src-uri':'amqp://','dest-uri':'amqp://'," + keys + "}}");
    assertThat(reply.statusCode()).isEqualTo(400);
    assertThat(reply.body()).contains(text);
  }
}
