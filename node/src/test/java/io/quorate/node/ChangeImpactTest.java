package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.rabbitmq.client.GetResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A change of policies and a deletion of messages show their harm before, and can be undone. */
@Tag("queues")
@Timeout(180)
class ChangeImpactTest extends ThreeNodeFixture {

  private JsonObject json(String method, String path, String body) throws Exception {
    return JsonParser.parseString(api.succeed(method, path, body)).getAsJsonObject();
  }

  @Test
  void aLowerLimitIsShownAskedForAndUndone() throws Exception {
    quorate.succeed("policy set cap ^capped$ max-length=100000 trash=true --priority 3");
    String before = api.succeed("GET", "policies/%2F/cap", "");
    declare("capped", null, numbers(10_000));
    String slip = "policy set cap ^capped$ max-length=10";

    assertThat(questionsOf("policy set cap ^capped$ max-length=10000 --plan", "n")).isEmpty();
    assertThat(quorate.succeed(slip + " --plan"))
        .contains("this would remove 9,990 waiting messages from 1 queue:")
        .doesNotContain("undo");
    assertThat(questionsOf(slip, "n"))
        .containsExactly(
            """
            This will remove 9,990 waiting messages from 1 queue:
              queue capped: 9,990 messages beyond the length limit; they go to the trash
            Continue? [y/N]\s""");
    assertThat(channel.messageCount("capped")).isEqualTo(10_000);

    String output = quorate.succeed(slip);
    awaitReady("capped", 10);
    runPrintedCommands(output);
    assertThat(api.succeed("GET", "policies/%2F/cap", "")).isEqualTo(before);
    assertThat(new HashSet<>(drain("capped"))).isEqualTo(new HashSet<>(numbers(10_000)));
  }

  @Test
  void aChangeThatRemovesNothingDoesNotAsk() throws Exception {
    declare("roomy", null, numbers(10));
    assertThat(questionsOf("policy set roomy ^roomy$ max-length=10", "n")).isEmpty();
    assertThat(questionsOf("policy set roomy ^roomy$ max-length=1 overflow=reject-publish", "n"))
        .isEmpty();
    assertThat(questionsOf("policy set roomy ^roomy$ message-ttl=0", "n")).isEmpty();
    assertThat(channel.messageCount("roomy")).isEqualTo(10);
  }

  @Test
  void theFateIsThatOfTheNewPolicy() throws Exception {
    quorate.succeed("policy set fate ^fate$ message-ttl=86400000");
    declare("fate", null, numbers(5));
    String plan = "policy set fate ^fate$ --plan ";

    assertThat(quorate.succeed(plan + "message-ttl=0"))
        .contains("5 messages older than the time to live; they go to the trash");
    declare("fate.dead", null, numbers(0));
    channel.queueBind("fate.dead", "amq.fanout", "");
    assertThat(quorate.succeed(plan + "message-ttl=0 dead-letter-exchange=amq.fanout"))
        .contains("they become dead letters");
    assertThat(quorate.succeed(plan + "message-ttl=0 trash=false"))
        .contains("5 of them for ever", "because a policy turns the trash off");
    assertThat(quorate.succeed(plan + "message-ttl=59000")).contains("remove up to 5", "expire");
    assertThat(quorate.succeed(plan + "expires=600000"))
        .contains("5 messages with the queue, which is deleted in 10 min unless it is used");
    assertThat(quorate.succeed(plan + "max-length=2 --operator")).contains("3 messages beyond");
  }

  @Test
  void aTimeToLiveThatHasRemovedMessagesIsNamedAlone() throws Exception {
    quorate.succeed("policy set aged ^aged$ message-ttl=86400000");
    declare("aged", null, numbers(5));
    quorate.succeed("policy set aged ^aged$ message-ttl=0 max-length=100");
    awaitReady("aged", 0);
    assertThat(quorate.fail("trash restore aged")).contains("these messages (message-ttl=0);");

    quorate.succeed("policy set aged ^aged$ max-length=100");
    quorate.succeed("trash restore aged");
    assertThat(drain("aged")).isEqualTo(numbers(5));
  }

  @Test
  void theFateOfDeadLettersIsThatOfTheirRoute() throws Exception {
    declare("routed", Map.of("x-queue-type", "quorum"), numbers(5));
    declare("routed.dead", null, numbers(0));
    channel.exchangeDeclare("bare", "direct");
    channel.exchangeDeclare("keyed", "direct");
    channel.exchangeDeclare("spare", "direct", true, false, Map.of("alternate-exchange", "keyed"));
    channel.queueBind("routed.dead", "keyed", "dead");
    String plan = "policy set routed ^routed$ --plan max-length=1 dead-letter-exchange=";
    String key = " dead-letter-routing-key=";

    Map.of(
            "bare",
            "they go to the trash, because exchange 'bare' has no binding",
            "keyed" + key + "daed",
            "they go to the trash, because exchange 'keyed' has no binding for the key 'daed'",
            key + "daed",
            "they go to the trash, because there is no queue 'daed'",
            "daed trash=false",
            "gone for ever, because there is no exchange 'daed', and a policy turns the trash off",
            "daed dead-letter-strategy=at-least-once",
            "they wait in the queue as dead letters, because there is no exchange 'daed'")
        .forEach((route, fate) -> assertThat(quorate.succeed(plan + route)).contains(fate));
    for (String route : List.of("keyed", "keyed" + key + "dead", "spare", key + "routed.dead")) {
      assertThat(quorate.succeed(plan + route)).as(route).contains("they become dead letters");
    }
  }

  @Test
  void theRouteOfDeadLettersMayComeWithTheSameFile(@TempDir Path directory) throws Exception {
    declare("filed", null, numbers(5));
    String queue =
        "'queues': [{'vhost': '/', 'name': 'filed', 'durable': true,"
            + " 'arguments': {'x-max-length': 1, 'x-dead-letter-exchange': 'late'}},"
            + " {'vhost': '/', 'name': 'filed.dead', 'durable': true}]";
    String exchange = ", 'exchanges': [{'vhost': '/', 'name': 'late', 'type': 'fanout'}]";
    String binding =
        ", 'bindings': [{'vhost': '/', 'source': 'late', 'destination': 'filed.dead',"
            + " 'destination_type': 'queue', 'routing_key': ''}]";

    assertThat(diff(directory, queue)).contains("trash, because there is no exchange 'late'");
    assertThat(diff(directory, queue + exchange)).contains("trash, because exchange 'late' has no");
    assertThat(diff(directory, queue + exchange + binding)).contains("they become dead letters");
  }

  private String diff(Path directory, String sections) throws Exception {
    String text = ("{" + sections + "}").replace('\'', '"');
    return quorate.succeed("definitions diff " + Files.writeString(directory.resolve("f"), text));
  }

  @Test
  void aLimitUnderWhichTheMessagesCameRemovesThemForEver() throws Exception {
    quorate.succeed("policy set back ^back$ max-length=3");
    declare("back", null, numbers(3));
    quorate.succeed("policy set back ^back$ max-length=100");
    publish("", "back", "a", "b", "c", "d");

    assertThat(quorate.succeed("policy set back ^back$ max-length=3"))
        .contains("remove 4 waiting messages from 1 queue, 3 of them for ever");
    awaitReady("back", 3);
    assertThat(entries("back").get(0).get("messages").getAsInt()).isEqualTo(1);
  }

  @Test
  void aLowerDeliveryLimitCountsTheMessagesBeyondIt() throws Exception {
    declare("tried", Map.of("x-queue-type", "quorum"), numbers(3));
    for (int i = 0; i < 3; i++) {
      GetResponse first = channel.basicGet("tried", false);
      channel.basicNack(first.getEnvelope().getDeliveryTag(), false, true);
      awaitReady("tried", 3);
    }
    assertThat(quorate.succeed("policy set tried ^tried$ delivery-limit=3 --plan"))
        .doesNotContain("remove");

    String output = quorate.succeed("policy set tried ^tried$ delivery-limit=2");
    assertThat(output).contains("1 message beyond the delivery limit");
    assertThat(channel.basicGet("tried", true).getBody()).asString().isEqualTo("1");
    awaitAsserted(() -> assertThat(entries("tried")).hasSize(1));
    runPrintedCommands(output);
    assertThat(drain("tried")).containsExactly("2", "0");
  }

  @Test
  void theDeletionOfAPolicyShowsWhatTheNextOneRemoves() throws Exception {
    quorate.succeed("policy set low ^shielded$ max-length=1");
    quorate.succeed("policy set high ^shielded$ max-length=50 --priority 1 --apply-to all");
    declare("shielded", null, numbers(20));

    assertThat(questionsOf("policy delete high", "n").get(0))
        .startsWith(
            "This will delete policy high, which applies to 1 queue, and remove 19 waiting");
    String output = quorate.succeed("policy delete high");
    awaitReady("shielded", 1);
    runPrintedCommands(output);
    assertThat(channel.messageCount("shielded")).isEqualTo(20);
  }

  @Test
  void anImportShowsAndUndoesItsPolicies(@TempDir Path directory) throws Exception {
    for (int i = 0; i < 300; i++) {
      declare("many." + i, null, numbers(i < 25 ? 3 : 1));
    }
    String definitions =
        "{'policies': [{'vhost': '/', 'name': 'many', 'pattern': '^many', 'definition': {'max-length': 1}}]}";
    Path file = Files.writeString(directory.resolve("d.json"), definitions.replace('\'', '"'));

    assertThat(json("POST", "definitions?dry_run=true", definitions).getAsJsonObject("impact"))
        .returns(50, impact -> impact.get("messages").getAsInt());
    assertThat(quorate.succeed("definitions import --plan " + file))
        .contains("this would remove 50 waiting messages from 25 queues", "and 5 more");
    assertThat(questionsOf("definitions import " + file, "n")).hasSize(1);
    assertThat(api.status("GET", "policies/%2F/many")).isEqualTo(404);

    String output = quorate.succeed("definitions import " + file);
    for (int i = 0; i < 25; i++) {
      awaitReady("many." + i, 1);
    }
    runPrintedCommands(output);
    assertThat(api.status("GET", "policies/%2F/many")).isEqualTo(404);
    for (int i = 0; i < 25; i++) {
      assertThat(channel.messageCount("many." + i)).isEqualTo(3);
    }
  }

  @Test
  void theRetentionOfAStreamIsCounted() throws Exception {
    channel.queueDeclare("ledger", true, false, false, STREAM);
    for (int i = 0; i < 40; i++) {
      publish("", "ledger", "x".repeat(10_000));
    }
    JsonObject impact =
        json(
            "PUT",
            "quorate/v1/policies/%2F/ledger",
            "{'pattern': '^ledger$', 'definition': {'max-length-bytes': 100000}}");

    assertThat(impact.get("messages").getAsInt()).isBetween(29, 31);
    awaitAsserted(() -> assertThat(channel.messageCount("ledger")).isBetween(9L, 11L));
  }

  @Test
  void aPolicymakerSeesNoOtherVirtualHost() throws Exception {
    quorate.succeed("vhost add own");
    api.succeed(
        "PUT",
        "users/maker",
        "{'password_hash': '%s', 'tags': 'policymaker'}".formatted(ApiCalls.quickHash("secret")));
    api.succeed("PUT", "permissions/own/maker", "{'configure': '', 'write': '', 'read': '.*'}");
    declare("hidden", null, numbers(7));
    ApiCalls maker = new ApiCalls(nodes.api(2), "maker:secret");
    String policy = "{'pattern': 'hidden', 'definition': {'max-length': 0}}";

    assertThat(maker.send("PUT", "quorate/v1/policies/%2F/p?dry_run=true", policy).statusCode())
        .isEqualTo(401);
    assertThat(maker.succeed("PUT", "quorate/v1/policies/own/p?dry_run=true", policy))
        .doesNotContain("hidden");
  }

  @Test
  void deletedMessagesAreOneEntryForTheWholeCommand() throws Exception {
    declare("weeded", null, numbers(3_500));
    String output = quorate.succeed("message delete weeded --all --from 2");
    assertThat(entries("weeded")).hasSize(1);
    runPrintedCommands(output);
    assertThat(drain("weeded")).isEqualTo(numbers(3_500));

    declare("twice", null, numbers(4));
    String route = "quorate/v1/queues/%2F/twice/messages/delete";
    JsonObject first = json("POST", route, "{'positions': [1]}");
    JsonObject second =
        json("POST", route, "{'positions': [2], 'deletion_ms': " + first.get("deletion_ms") + "}");
    assertThat(second.get("undo")).isEqualTo(first.get("undo"));
    assertThat(api.send("POST", route, "{'all': true, 'deletion_ms': 99999999999999}").body())
        .contains("invalid deletion_ms");
    assertThat(questionsOf("message delete twice --all --forever", "y"))
        .containsExactly("This will delete 2 messages of queue twice for ever. Continue? [y/N] ");
    assertThat(channel.messageCount("twice")).isZero();
    assertThat(entries("twice"))
        .extracting(one -> one.get("messages").getAsInt())
        .containsExactly(2);
  }

  @Test
  void aDeletionWithoutTheTrashSaysSo() throws Exception {
    quorate.succeed("policy set secret ^secret$ trash=false");
    declare("secret", null, numbers(2));
    assertThat(quorate.succeed("message delete secret --all --plan"))
        .contains("for ever, because a policy turns the trash off");
    assertThat(quorate.succeed("message delete secret --all")).contains("cannot be undone");
    assertThat(entries("secret")).isEmpty();
  }
}
