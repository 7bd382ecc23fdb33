package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static io.quorate.node.NodeFixture.body;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The client, the HTTP API and the command line each use another node. */
@Tag("admin")
@Timeout(180)
class MessageStoryTest extends ThreeNodeFixture {

  private void send(String exchange, String key, String id) throws Exception {
    publish(exchange, key, new BasicProperties.Builder().messageId(id), List.of("body"));
  }

  private static List<JsonObject> objects(JsonObject parent, String name) {
    return parent.getAsJsonArray(name).asList().stream().map(JsonElement::getAsJsonObject).toList();
  }

  /** The event and the queue of each step, for each story. */
  private static List<List<String>> stories(ApiCalls as, String query) throws Exception {
    return objects(as.get("quorate/v1/messages?" + query), "stories").stream()
        .map(
            story ->
                objects(story, "steps").stream()
                    .map(
                        step ->
                            step.get("event").getAsString()
                                + (step.has("queue") ? " " + step.get("queue").getAsString() : ""))
                    .toList())
        .toList();
  }

  private void expect(String id, String... steps) {
    awaitAsserted(() -> assertThat(stories(api, "id=" + id)).containsExactly(List.of(steps)));
  }

  private String find(String id) {
    return quorate.succeed("message find --id " + id);
  }

  private static GetResponse get(Channel channel, String queue) throws Exception {
    GetResponse[] got = {null};
    awaitAsserted(() -> assertThat(got[0] = channel.basicGet(queue, false)).isNotNull());
    return got[0];
  }

  private static long tag(GetResponse got) {
    return got.getEnvelope().getDeliveryTag();
  }

  private static Map<String, Object> deadLettersTo(String queue, String key, Object value) {
    return Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", queue, key, value);
  }

  @Test
  void itFollowsARequeueARejectionAndTheDeadLetterAcrossNodes() throws Exception {
    declare("a.parked", null, List.of());
    declare("a.orders", deadLettersTo("a.parked", "x-queue-type", "quorum"), List.of("other"));
    publish(
        "",
        "a.orders",
        new BasicProperties.Builder().messageId("order-4711").correlationId("cart-9"),
        List.of("body"));
    CompletableFuture<Long> parked = new CompletableFuture<>();
    try (Connection worker =
        NodeFixture.factory(nodes.node(2).amqpPort()).newConnection("billing")) {
      Channel own = worker.createChannel();
      own.basicAck(tag(get(own, "a.orders")), false);
      own.basicReject(tag(get(own, "a.orders")), true);
      own.basicReject(tag(get(own, "a.orders")), false);
      own.basicConsume(
          "a.parked",
          false,
          (tag, one) -> parked.complete(one.getEnvelope().getDeliveryTag()),
          tag -> {});
      own.basicAck(parked.get(), false);
    }

    expect(
        "order-4711",
        "published",
        "stored a.orders",
        "fetched a.orders",
        "requeued a.orders",
        "fetched a.orders",
        "rejected a.orders",
        "dead_lettered a.orders",
        "stored_dead_letter a.parked",
        "delivered a.parked",
        "acked a.parked");
    assertThat(quorate.succeed("message find --correlation-id cart-9"))
        .contains("Message 'order-4711' with correlation id 'cart-9' in vhost '/'")
        .containsPattern(
            "published by user 'guest', AMQP 0-9-1 connection 'test' from 127.0.0.1:\\d+, through node 1, to the default exchange")
        .containsPattern(
            "delivered from queue 'a.parked' to user 'guest', AMQP 0-9-1 connection 'billing' from .*, through node 2")
        .contains(
            "The message is in no queue: it was acknowledged by a consumer of queue 'a.parked'.")
        .contains("The records reach back to")
        .doesNotContain("Gap:", "Note:");
    assertThat(stories(api, "queue=a.parked")).isEqualTo(stories(api, "id=order-4711"));
    assertThat(stories(api, "routing-key=a.orders")).hasSize(2);
    assertThat(stories(api, "routing-key=a.orders&until-ms=1")).isEmpty();
    assertThat(quorate.succeed("message find --queue a.orders --since 1h --limit 1"))
        .contains("order-4711", "Earlier messages may match too");
  }

  private void expectNow(String id, String sentence) {
    awaitAsserted(
        () ->
            assertThat(objects(api.get("quorate/v1/messages?id=" + id), "stories"))
                .map(story -> story.get("whereabouts").getAsString())
                .containsExactly(sentence));
  }

  @Test
  void oneSentenceSaysWhereTheMessageIsAndARetryPassesNoExchange() throws Exception {
    declare("w.parked", null, List.of());
    declare("w.orders", deadLettersTo("w.parked", "x-queue-type", "quorum"), List.of());
    channel.exchangeDeclare("w.shop", "direct");
    channel.queueBind("w.orders", "w.shop", "new");
    send("w.shop", "new", "w-1");
    send("w.shop", "typo", "w-2 ");
    expectNow("w-1", "The message is waiting in queue 'w.orders'.");
    expectNow("w-1%20", "The message is waiting in queue 'w.orders'.");
    expectNow("w-2%20", "The message is in no queue: no queue was bound to receive it.");
    expectNow("w-2", "The message is in no queue: no queue was bound to receive it.");

    long held = tag(get(channel, "w.orders"));
    expectNow("w-1", "The message is unacknowledged at a consumer of queue 'w.orders'.");
    channel.basicReject(held, false);
    expectNow("w-1", "The message is waiting in queue 'w.parked'.");

    quorate.succeed("message retry w.parked --all --yes");
    expectNow("w-1", "The message is waiting in queue 'w.orders'.");
    assertThat(find("w-1"))
        .containsOnlyOnce("to exchange")
        .containsPattern("passed on by .*, directly to a queue");

    quorate.succeed("queue purge w.orders --yes");
    expectNow("w-1", "The message is in no queue: it went from queue 'w.orders' to the trash.");
  }

  @Test
  void itNamesTheRuleThatHasDroppedOrRefusedAMessage() throws Exception {
    declare("b.ttl", Map.of("x-message-ttl", 1), List.of());
    declare("b.plain", null, List.of());
    declare("b.short", Map.of("x-max-length", 1), List.of());
    declare("b.full", Map.of("x-max-length", 1, "x-overflow", "reject-publish"), List.of("first"));
    declare("b.nowhere", deadLettersTo("missing", "x-message-ttl", 1), List.of());
    send("", "b.ttl", "by-queue");
    publish(
        "",
        "b.plain",
        new BasicProperties.Builder().messageId("by-own").expiration("1"),
        List.of(""));
    send("", "b.short", "pushed-out");
    send("", "b.short", "stays");
    send("", "b.nowhere", "without-target");
    send("amq.topic", "b.typo", "unroutable");
    channel.basicPublish(
        "", "b.full", new BasicProperties.Builder().messageId("refused").build(), body(""));
    assertThat(channel.waitForConfirms(60_000)).isFalse();

    expect("by-queue", "published", "stored b.ttl", "expired_by_queue b.ttl");
    expect("by-own", "published", "stored b.plain", "expired b.plain");
    expect("pushed-out", "published", "stored b.short", "over_length b.short");
    expect(
        "without-target",
        "published",
        "stored b.nowhere",
        "expired_by_queue b.nowhere",
        "dead_letter_unroutable b.nowhere",
        "trashed b.nowhere");
    assertThat(stories(api, "id=refused").get(0))
        .containsExactlyInAnyOrder("published", "refused b.full", "not_confirmed");
    assertThat(find("unroutable"))
        .contains("to exchange 'amq.topic' with routing key 'b.typo'; no queue is bound");
    assertThat(find("stays")).contains("Note: no record says that it has left queue 'b.short'");
    assertThat(find("never-sent")).contains("No record matches.", "The records reach back to");
  }

  @Test
  void itFollowsAPurgeItsUndoingAndADeletion() throws Exception {
    declare("c.orders", null, List.of());
    send("", "c.orders", "held");
    send("", "c.orders", "purged");
    GetResponse held = get(channel, "c.orders");
    channel.queuePurge("c.orders");
    channel.basicAck(tag(held), false);
    quorate.succeed("trash restore c.orders");
    channel.queueDelete("c.orders");

    expect("held", "published", "stored c.orders", "fetched c.orders", "acked c.orders");
    expect(
        "purged",
        "published",
        "stored c.orders",
        "purged c.orders",
        "stored c.orders",
        "queue_deleted c.orders");
    assertThat(find("purged"))
        .contains("purged from queue 'c.orders' by user 'guest'; it went to the trash")
        .containsOnlyOnce("stored in queue 'c.orders'")
        .containsOnlyOnce("restored from the trash to queue 'c.orders'");
    assertThat(stories(api, "queue=c.orders")).hasSize(2);
  }

  @Test
  void itFollowsATransactionAShovelAMoveAndAStream() throws Exception {
    declare("d.in", null, List.of());
    declare("d.middle", null, List.of());
    declare("d.out", null, List.of());
    declare("d.log", STREAM, List.of());
    channel.queueBind("d.in", "amq.direct", "d");
    channel.queueBind("d.log", "amq.direct", "d.log");
    try (Channel transactional = connection.createChannel()) {
      transactional.txSelect();
      transactional.basicPublish(
          "amq.direct", "d", new BasicProperties.Builder().messageId("far").build(), body(""));
      transactional.txCommit();
    }
    api.succeed(
        "PUT",
        "parameters/shovel/%2F/d",
        "{'value':{'src-uri':'amqp://','src-queue':'d.in','dest-uri':'amqp://','dest-queue':'d.middle'}}");
    awaitAsserted(() -> assertThat(channel.messageCount("d.middle")).isOne());
    quorate.succeed("queue move-messages d.middle d.out");
    send("amq.direct", "d.log", "logged");
    try (Channel reader = connection.createChannel()) {
      reader.basicQos(1);
      CompletableFuture<Object> read = new CompletableFuture<>();
      reader.basicConsume(
          "d.log",
          false,
          Map.of("x-stream-offset", "first"),
          (tag, one) -> read.complete(one),
          tag -> {});
      read.get();
    }

    expect(
        "far",
        "published",
        "stored d.in",
        "delivered d.in",
        "acked d.in",
        "forwarded",
        "stored d.middle",
        "moved d.middle",
        "forwarded",
        "stored d.out");
    assertThat(find("far"))
        .contains("passed on by shovel 'd'", "The message is waiting in queue 'd.out'.");
    expect("logged", "published", "stored d.log", "delivered d.log");
    assertThat(find("logged")).contains("The message is in stream 'd.log'.");
  }

  @Test
  void aUserSeesOnlyReadableQueuesAndNothingOfAnEarlierVirtualHost() throws Exception {
    api.succeed(
        "PUT",
        "users/clerk",
        "{'password_hash':'%s','tags':'management'}".formatted(ApiCalls.quickHash("x")));
    ApiCalls clerk = new ApiCalls(nodes.api(1), "clerk:x");
    channel.exchangeDeclare("e.all", "fanout");
    for (String queue : List.of("e.open", "e.secret")) {
      declare(queue, null, List.of());
      channel.queueBind(queue, "e.all", "");
    }
    send("e.all", "", "both");
    send("", "e.secret", "hidden");
    send("amq.topic", "e.typo", "stray");
    assertThat(stories(clerk, "id=both")).isEmpty();
    assertThat(clerk.status("GET", "quorate/v1/messages?id=both&vhost=%2F")).isIn(401, 403);

    String rights = "{'configure':'','write':'','read':'^e.open$'}";
    api.succeed("PUT", "permissions/%2F/clerk", rights);
    assertThat(stories(clerk, "id=both")).containsExactly(List.of("published", "stored e.open"));
    assertThat(clerk.get("quorate/v1/messages?id=both").toString())
        .doesNotContain("e.secret", "guest", "127.0.0.1");
    for (String query :
        List.of("id=hidden", "id=stray", "queue=e.secret", "routing-key=e.secret")) {
      assertThat(stories(clerk, query)).as(query).isEmpty();
    }

    quorate.succeed("vhost add reused");
    quorate.succeed("queue declare --vhost reused e.open");
    quorate.succeed("message publish --vhost reused e.open old --property message_id=earlier");
    quorate.succeed("vhost delete reused");
    quorate.succeed("vhost add reused");
    api.succeed("PUT", "permissions/reused/clerk", rights);
    assertThat(stories(clerk, "id=earlier")).isEmpty();
    expect("earlier", "published", "stored e.open", "queue_deleted e.open");
  }

  @Test
  void aReaderLearnsNothingThatAShovelHasReplaced() throws Exception {
    api.succeed(
        "PUT",
        "users/partner",
        "{'password_hash':'%s','tags':'management'}".formatted(ApiCalls.quickHash("x")));
    api.succeed("PUT", "permissions/%2F/partner", "{'configure':'','write':'','read':'^g.feed$'}");
    ApiCalls partner = new ApiCalls(nodes.api(1), "partner:x");
    declare("g.outbox", null, List.of());
    channel.queueBind("g.outbox", "amq.topic", "patient.*");
    channel.exchangeDeclare("g.partners", "fanout");
    for (String queue : List.of("g.archive", "g.feed", "g.other")) {
      declare(queue, null, List.of());
      channel.queueBind(queue, "g.partners", "");
    }
    api.succeed(
        "PUT",
        "parameters/shovel/%2F/g",
        "{'value':{'src-uri':'amqp://','src-queue':'g.outbox','dest-uri':'amqp://','dest-exchange':'g.partners','dest-exchange-key':'report','dest-publish-properties':{'message_id':'public'}}}");

    send("amq.topic", "patient.miller", "record-4711");

    awaitAsserted(
        () ->
            assertThat(stories(partner, "id=public"))
                .containsExactly(List.of("forwarded", "stored g.feed")));
    assertThat(partner.get("quorate/v1/messages?queue=g.feed").toString())
        .contains("public", "report")
        .doesNotContain("miller", "record-4711");
    for (String guess : List.of("id=record-4711", "routing-key=patient.miller")) {
      assertThat(stories(partner, guess)).as(guess).isEmpty();
      assertThat(stories(api, guess).get(0)).startsWith("published").contains("stored g.feed");
    }
  }

  private ApiCalls addTemp() throws Exception {
    api.succeed(
        "PUT",
        "users/temp",
        "{'password_hash':'%s','tags':'management'}".formatted(ApiCalls.quickHash("x")));
    api.succeed("PUT", "permissions/%2F/temp", "{'configure':'','write':'.*','read':'^f.open$'}");
    return new ApiCalls(nodes.api(1), "temp:x");
  }

  @Test
  void aNewUserInheritsNothingFromADeletedOneOfItsName() throws Exception {
    declare("f.open", null, List.of());
    channel.exchangeDeclare("f.unbound", "direct");
    ApiCalls first = addTemp();
    var factory = NodeFixture.factory(nodes.node(2).amqpPort());
    factory.setUsername("temp");
    factory.setPassword("x");
    try (Connection former = factory.newConnection("former-laptop");
        Channel own = former.createChannel()) {
      own.confirmSelect();
      own.basicPublish("", "f.open", null, body(""));
      own.basicPublish("f.unbound", "f.private", null, body(""));
      own.waitForConfirmsOrDie(60_000);
    }
    String story = "quorate/v1/messages?routing-key=f.open";
    String flows = "quorate/v1/exchanges/%2F/f.unbound/flows";
    assertThat(stories(first, "routing-key=f.private")).hasSize(1);
    assertThat(first.get(story).toString()).contains("former-laptop");
    assertThat(first.get(flows).toString()).contains("f.private");

    api.succeed("DELETE", "users/temp", "");
    ApiCalls second = addTemp();

    assertThat(stories(second, "routing-key=f.private")).isEmpty();
    assertThat(second.get(story).toString())
        .contains("a client of another user")
        .doesNotContain("former-laptop", "127.0.0.1");
    assertThat(second.get(flows).toString()).doesNotContain("f.private", "127.0.0.1");
  }

  @Test
  void anInvalidSearchNamesItsFault() throws Exception {
    for (String query :
        List.of(
            "",
            "id=a&queue=b",
            "id=",
            "id=a&limit=101",
            "id=a&since-ms=x",
            "id=a&since-ms=2&until-ms=1")) {
      var reply = api.send("GET", "quorate/v1/messages?" + query, "");
      assertThat(reply.statusCode()).as(query).isEqualTo(400);
      assertThat(reply.body()).contains("expected");
    }
    assertThat(quorate.fail("message find --id a --since yesterday"))
        .contains("an age such as 30m");
  }
}
