package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import com.rabbitmq.client.Connection;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Nodes in one process share its audit lines, so each of them has all. */
@Tag("admin")
@Timeout(180)
class AuditTest extends ThreeNodeFixture {

  private List<String> linesWith(String text) {
    return JsonParser.parseString(quorate.succeed("audit --output json " + text))
        .getAsJsonObject()
        .getAsJsonArray("lines")
        .asList()
        .stream()
        .map(JsonElement::getAsJsonObject)
        .filter(line -> line.get("node").getAsInt() == 1)
        .map(
            line ->
                Stream.of("action", "event", "user", "details")
                    .map(name -> line.get(name).getAsString())
                    .collect(Collectors.joining("|")))
        .toList();
  }

  @Test
  void eachRemovalHasOneLineWithItsCauseAndCount() throws Exception {
    declare("r.empty", null, List.of());
    channel.queuePurge("r.empty");
    channel.queueDelete("r.empty");
    declare("r.used", null, numbers(5));
    channel.basicGet("r.used", false);
    channel.queuePurge("r.used");
    channel.queueDelete("r.used");
    declare("r.erased", null, numbers(2));
    quorate.succeed("queue purge r.erased --forever");
    declare("r.stream", STREAM, numbers(3));
    quorate.succeed("queue delete r.stream --forever");
    declare("r.unused", null, numbers(6));
    quorate.succeed("policy set unused ^r.unused$ expires=1 trash=false");
    try (Connection own = nodes.connect(2)) {
      own.createChannel().queueDeclare("r.own", false, true, false, null);
      publish("", "r.own", "a");
    }
    quorate.succeed("vhost add shop");
    quorate.succeed("queue declare --vhost shop r.carts");
    quorate.succeed("message publish --vhost shop r.carts item");
    quorate.succeed("vhost delete shop");

    awaitAsserted(
        () ->
            assertThat(linesWith("'R."))
                .containsExactlyInAnyOrder(
                    "PurgeQueue|removal|guest|purged: 4 messages of queue 'r.used' in vhost '/'",
                    "DeleteQueue|removal|guest|deleted: 1 messages of queue 'r.used' in vhost '/'",
                    "PurgeQueue|removal|guest|purged: 2 messages of queue 'r.erased' in vhost '/'",
                    "DeleteQueue|removal|guest|deleted: 3 messages of queue 'r.stream' in vhost '/'",
                    "DeleteQueue|removal|(broker)|expired: 6 messages of queue 'r.unused' in vhost '/'",
                    "DeleteQueue|removal|(unknown)|connection_closed: 1 messages of queue 'r.own' in vhost '/'",
                    "DeleteQueue|removal|guest|vhost_deleted: 1 messages of queue 'r.carts' in vhost 'shop'"));
  }

  @Test
  void aRestoreOrADropNamesItsQueueAndHasNoLineForEachPart(@TempDir Path backup) throws Exception {
    declare("t.orders", null, numbers(3_000));
    quorate.succeed("cluster backup " + backup);
    channel.queuePurge("t.orders");
    quorate.succeed("trash restore t.orders");
    channel.queuePurge("t.orders");
    quorate.succeed("trash drop t.orders");
    quorate.succeed("backup restore " + backup + " t.orders --to t.copy");

    awaitAsserted(
        () ->
            assertThat(linesWith("'t.orders'"))
                .filteredOn(line -> !line.contains("|removal|"))
                .containsExactlyInAnyOrder(
                    "RestoreTrashEntry|restore|guest|begun: messages of queue 't.orders' in vhost '/' into queue 't.orders'",
                    "DropTrashEntries|drop|guest|dropped from the trash: 3000 messages of queue 't.orders' in vhost '/'",
                    "RestoreQueue|restore|guest|begun: messages of queue 't.orders' in vhost '/' into queue 't.copy'"));
    assertThat(linesWith("RestoreMessages")).isEmpty();
  }

  @Test
  void anActionHasOneNameInBothApis() throws Exception {
    quorate.succeed("queue declare twice");
    api.succeed("PUT", "queues/%2F/twice", "{'durable':true}");

    awaitAsserted(
        () ->
            assertThat(linesWith("twice"))
                .map(line -> line.substring(0, line.lastIndexOf('|')))
                .containsExactlyInAnyOrder(
                    "DeclareQueue|DeclareQueue|guest",
                    "DeclareQueue|PUT /queues/:vhost/:queue|guest"));
    assertThat(quorate.succeed("audit twice --limit 1 --since 48h"))
        .contains("earlier lines match too");
  }

  @Test
  void onlyAnAdministratorReadsTheLinesOrAReport(@TempDir Path directory) throws Exception {
    api.succeed("PUT", "users/watcher", "{'password':'secret','tags':'monitoring'}");

    for (String command : List.of("audit", "report " + directory.resolve("report.zip"))) {
      assertThat(quorate.fail(command + " --user watcher"))
          .contains("expected the tag administrator");
    }
  }
}
