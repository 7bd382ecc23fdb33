package io.quorate.node;

import static io.quorate.testing.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Peek, delete, move and retry choose messages by a header, a routing key or their source. */
@Tag("queues")
@Timeout(180)
class MessageSelectorTest {

  @TempDir static Path directory;

  private static TestNodes nodes;
  private static Connection connection;
  private static Channel channel;
  private static ApiCalls api;
  private static CommandCalls quorate;

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.startSteady(directory, Map.of());
    connection = nodes.connect(1);
    channel = connection.createChannel();
    channel.confirmSelect();
    api = new ApiCalls(nodes.api(2), "guest:guest");
    quorate = new CommandCalls(nodes.node(3));
  }

  @AfterAll
  static void stop() {
    connection.abort();
    nodes.close();
  }

  private static void declare(String queue, Map<String, Object> arguments) throws Exception {
    channel.queueDeclare(queue, true, false, false, arguments);
  }

  private static void send(String queue, Map<String, Object> headers, String body)
      throws Exception {
    BasicProperties properties = new BasicProperties.Builder().headers(headers).build();
    channel.basicPublish("", queue, properties, body.getBytes(UTF_8));
  }

  private static List<String> drain(String queue) throws Exception {
    List<String> bodies = new ArrayList<>();
    for (GetResponse got; (got = channel.basicGet(queue, true)) != null; ) {
      bodies.add(new String(got.getBody(), UTF_8));
    }
    return bodies;
  }

  private static String messages(String queue) {
    return "quorate/v1/queues/%2F/" + queue + "/messages";
  }

  /** Follows all pages. */
  private static List<String> peek(String queue, String query) throws Exception {
    List<String> bodies = new ArrayList<>();
    String position = "";
    do {
      JsonObject page = api.get(messages(queue) + "?" + query + position);
      assertThat(page.get("selected").getAsBoolean()).isTrue();
      page.getAsJsonArray("messages")
          .forEach(one -> bodies.add(one.getAsJsonObject().get("payload").getAsString()));
      position = page.has("next") ? "&position=" + page.get("next") : "";
    } while (!position.isEmpty());
    return bodies;
  }

  @Test
  void aFewMessagesAmongManyAreFoundCountedMovedAndDeleted() throws Exception {
    declare("many", Map.of());
    declare("many.parked", Map.of());
    for (int i = 0; i < 5_000; i++) {
      send("many", Map.of("customer", i % 1_200 == 7 ? "small" : "c" + i % 2), "m" + i);
    }
    channel.waitForConfirmsOrDie(60_000);
    List<String> small = List.of("m7", "m1207", "m2407", "m3607", "m4807");

    assertThat(peek("many", "header=customer&header_value=small&count=2")).isEqualTo(small);
    assertThat(peek("many", "header=customer&header_value=small&count=2&backwards=true"))
        .containsExactly("m4807", "m3607", "m2407", "m1207", "m7");
    assertThat(peek("many", "header=customer&header_value=small&search=m24"))
        .containsExactly("m2407");
    JsonObject named = api.get(messages("many") + "?search=%22CUSTOMER%22:%22small%22&count=500");
    assertThat(named.get("searched").getAsInt()).isEqualTo(500);
    assertThat(named.getAsJsonArray("messages")).singleElement().asString().contains("\"m7\"");
    assertThat(peek("many", "routing_key=many&search=M2407&body_bytes=2")).containsExactly("m2");
    assertThat(quorate.succeed("queue peek many --header customer=small --limit 2"))
        .contains("m7", "m1207", "continue with --from 1209")
        .doesNotContain("m2407", "customer: c");
    assertThat(quorate.succeed("message delete many --header customer=c0 --plan"))
        .contains("would delete 2,500 messages with header customer=c0 of queue many");
    assertThat(quorate.succeed("message delete many --header customer=c0 --from 4991 --plan"))
        .contains("would delete 5 messages");

    assertThat(quorate.succeed("message move many many.parked --header customer=small --yes"))
        .contains("moved 5 messages");
    assertThat(drain("many.parked")).isEqualTo(small);
    assertThat(quorate.succeed("message delete many --all --header customer=c0 --yes"))
        .contains("deleted 2,500 messages");
    assertThat(peek("many", "header=customer&header_value=c0")).isEmpty();
    assertThat(channel.messageCount("many")).isEqualTo(2_495);
  }

  @Test
  void onlyTheDeadLettersOfOneQueueAndOneCustomerReturn() throws Exception {
    declare("failed", Map.of());
    for (String queue : List.of("mail", "print")) {
      declare(queue, Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", "failed"));
      for (String customer : List.of("a", "b")) {
        send(queue, Map.of("customer", customer), queue + "-" + customer);
        channel.waitForConfirmsOrDie(60_000);
        channel.basicReject(channel.basicGet(queue, false).getEnvelope().getDeliveryTag(), false);
      }
    }
    send("failed", Map.of("x-death", List.of(Map.of("queue", "mail"))), "forged");
    await(() -> channel.messageCount("failed") == 5);

    assertThat(peek("failed", "source=mail")).containsExactly("mail-a", "mail-b");
    quorate.succeed("message retry failed --source print --header customer=b --yes");
    assertThat(drain("print")).containsExactly("print-b");
    String reply =
        api.succeed("POST", messages("failed") + "/retry", "{'all': true, 'source': 'mail'}");
    assertThat(JsonParser.parseString(reply).getAsJsonObject().get("skipped_total").getAsInt())
        .isZero();
    assertThat(drain("mail")).containsExactly("mail-a", "mail-b");
    assertThat(drain("failed")).containsExactlyInAnyOrder("print-a", "forged");
  }

  @Test
  void aWaitingDeadLetterHasItsOwnQueueAsItsSource() throws Exception {
    declare(
        "waiting",
        Map.of(
            "x-dead-letter-exchange", "",
            "x-dead-letter-routing-key", "nowhere",
            "x-dead-letter-strategy", "at-least-once"));
    send("waiting", Map.of(), "dead");
    send("waiting", Map.of(), "alive");
    channel.waitForConfirmsOrDie(60_000);
    channel.basicReject(channel.basicGet("waiting", false).getEnvelope().getDeliveryTag(), false);

    await(() -> peek("waiting", "source=waiting").equals(List.of("dead")));
  }

  @Test
  void valuesAreComparedAsTextsAndAnEmptyOneIsAValue() throws Exception {
    for (String type : List.of("quorum", "stream")) {
      declare(type, Map.of("x-queue-type", type));
      channel.queueBind(type, "amq.fanout", "");
      send(type, Map.of("id", 7), "number");
      send(type, Map.of("id", "7"), "text");
      send(type, Map.of("id", "7".getBytes(UTF_8)), "octets");
      send(type, Map.of("id", 77), "other");
      send(type, Map.of("id", ""), "empty");
      channel.basicPublish("amq.fanout", "", null, "keyless".getBytes(UTF_8));
      channel.waitForConfirmsOrDie(60_000);

      assertThat(peek(type, "header=id&header_value=7"))
          .containsExactly("number", "text", "octets");
      assertThat(peek(type, "header=id&header_value=")).containsExactly("empty");
      assertThat(peek(type, "header=id&header_value=null")).isEmpty();
      assertThat(peek(type, "routing_key=")).containsExactly("keyless");
    }
    api.succeed("POST", messages("quorum") + "/delete", "{'routing_key': 'quorum'}");
    assertThat(drain("quorum")).containsOnly("keyless");
  }

  @Test
  void aMoveFillsItsTargetAndLeavesTheRest() throws Exception {
    declare("source", Map.of());
    declare("narrow", Map.of("x-max-length", 3));
    for (int i = 0; i < 50; i++) {
      send("source", Map.of("rest", i % 10), "m" + i);
    }
    channel.waitForConfirmsOrDie(60_000);

    assertThat(quorate.fail("message move source narrow --header rest=9 --yes"))
        .contains("after 3 of the messages", "is full");
    assertThat(drain("narrow")).containsExactly("m9", "m19", "m29");
    assertThat(peek("source", "header=rest&header_value=9")).containsExactly("m39", "m49");
  }

  @Test
  void aSelectorThatMakesNoSenseChoosesNothing() throws Exception {
    declare("kept", Map.of());
    send("kept", Map.of(), "one");
    channel.waitForConfirmsOrDie(60_000);
    for (String body :
        List.of(
            "{'all': true, 'source': ''}",
            "{'all': true, 'header': 'customer'}",
            "{'all': true, 'header_value': 'a'}",
            "{'all': true, 'header': '', 'header_value': 'a'}",
            "{'positions': [1], 'routing_key': 'kept'}")) {
      HttpResponse<String> reply = api.send("POST", messages("kept") + "/delete", body);
      assertThat(reply.statusCode()).as(body).isEqualTo(400);
      assertThat(reply.body()).contains("selector");
    }
    assertThat(quorate.fail("message delete kept --header customer --yes"))
        .contains("expected NAME=VALUE");
    assertThat(quorate.fail("message delete kept --position 1 --source kept --yes"))
        .contains("either --position");
    assertThat(drain("kept")).containsExactly("one");
  }
}
