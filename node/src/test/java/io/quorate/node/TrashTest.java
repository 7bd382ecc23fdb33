package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP.BasicProperties;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import io.quorate.raftqueue.api.catalog.TransitQueue;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("queues")
@Timeout(180)
class TrashTest extends ThreeNodeFixture {

  private String runPrintedCommand(String output) {
    return quorate.succeed(output.substring(output.indexOf("trash restore")).strip());
  }

  @Test
  void thePrintedCommandUndoesAPurgeOnce() throws Exception {
    declare("orders", null, List.of("earlier"));
    channel.queuePurge("orders");
    declare("orders", null, numbers(3_000));
    GetResponse unacked = channel.basicGet("orders", false);
    String purged = quorate.succeed("queue purge orders");
    channel.basicAck(unacked.getEnvelope().getDeliveryTag(), false);
    publish("", "orders", "0");

    assertThat(runPrintedCommand(purged))
        .isEqualTo("restored 2,999 of 2,999 messages into queue orders\n");
    assertThat(quorate.succeed("trash restore orders")).contains("had returned before");
    assertThat(quorate.fail("trash restore orders --to other"))
        .contains("have returned into queue 'orders'");

    assertThat(drain("orders")).isEqualTo(numbers(3_000));
    quorate.succeed("trash restore --id " + entries("orders").get(1).get("id").getAsString());
    assertThat(drain("orders")).containsExactly("earlier");
  }

  @Test
  void oneCommandRestoresAllEntriesOfAQueueInTheirOrder() throws Exception {
    List<String> all = numbers(3_003);
    for (List<String> part :
        List.of(all.subList(0, 3_000), all.subList(3_000, 3_002), all.subList(3_002, 3_003))) {
      declare("thrice", null, part);
      channel.queuePurge("thrice");
    }
    declare("thrice", null, List.of("latest"));
    channel.queueDelete("thrice");
    String oldest = entries("thrice").get(3).get("id").getAsString();
    String newer = entries("thrice").get(2).get("id").getAsString();

    String report = quorate.succeed("trash restore thrice");
    assertThat(report).contains("1 of 1", "3,003 more messages of this queue in 3 other entries");
    assertThat(drain("thrice")).containsExactly("latest");
    assertThat(quorate.fail("trash restore thrice --cause purge")).contains("[deleted, purged]");
    assertThat(
            api.send(
                    "POST",
                    "quorate/v1/trash/" + oldest + "/restore",
                    "{\"after\": \"" + newer + "\"}")
                .body())
        .contains("expected an entry that is older than " + oldest);

    assertThat(runPrintedCommand(report)).doesNotContain("more message");
    assertThat(drain("thrice")).isEqualTo(all);
    assertThat(runPrintedCommand(report)).contains("had returned before");
  }

  @Test
  void aDeletedQueueReturnsWithArgumentsBindingsAndProperties() throws Exception {
    declare("ranked", Map.of("x-max-priority", 5), List.of("acked", "unacked"));
    channel.exchangeDeclare("gone", "fanout", true, true, null);
    channel.queueBind("ranked", "gone", "", Map.of("zone", "eu"));
    channel.queueBind("ranked", "amq.topic", "ranked.#");
    channel.basicGet("ranked", true);
    channel.basicGet("ranked", false);
    BasicProperties.Builder urgent =
        new BasicProperties.Builder().priority(3).messageId("17").headers(Map.of("n", 1));
    publish("amq.topic", "ranked.a", urgent, List.of("urgent"));

    assertThat(channel.queueDelete("ranked").getMessageCount()).isEqualTo(1);

    assertThat(quorate.succeed("trash show ranked"))
        .contains(
            "deleted by guest",
            "zone=eu",
            "x-max-priority=5",
            "from amq.topic with the key 'ranked.#'");
    assertThat(api.succeed("GET", "definitions", "") + api.succeed("GET", "queues", ""))
        .doesNotContain("ranked");
    assertThat(quorate.succeed("trash restore ranked"))
        .contains("2 of 2 messages into the new queue", "2 of 2 bindings");
    channel.exchangeDeclarePassive("gone");
    publish("amq.topic", "ranked.b", "new");
    GetResponse first = channel.basicGet("ranked", true);
    assertThat(first.getProps()).isEqualTo(urgent.build());
    assertThat(first.getEnvelope().getRoutingKey()).isEqualTo("ranked.a");
    assertThat(drain("ranked")).containsExactly("unacked", "new");
  }

  @Test
  void theBrokersOwnDeletionsSayWhy() throws Exception {
    declare("unused", null, List.of("a"));
    quorate.succeed("policy set unused ^unused$ expires=1");
    channel.queueDeclare("brief", true, false, true, null);
    publish("", "brief", "b");
    channel.basicCancel(channel.basicConsume("brief", false, (tag, delivery) -> {}, tag -> {}));

    awaitAsserted(
        () ->
            assertThat(quorate.succeed("trash list"))
                .contains("unused 1 expired (broker)", "brief 1 auto_deleted (broker)"));
  }

  @Test
  void aQueueWithWaitingLettersLeavesItsOtherMessages() throws Exception {
    declare(
        "owing",
        Map.of("x-dead-letter-exchange", "nowhere", "x-dead-letter-strategy", "at-least-once"),
        List.of("letter", "kept"));
    channel.basicReject(channel.basicGet("owing", false).getEnvelope().getDeliveryTag(), false);
    channel.queueDelete("owing");

    awaitAsserted(() -> assertThat(entries("owing")).hasSize(1));
    quorate.succeed("trash restore owing");
    assertThat(drain("owing")).containsExactly("kept");
  }

  @Test
  void aMessageThatIsRejectedDuringTheDeletionIsADeadLetterOrInTheTrash() throws Exception {
    for (int round = 0; round < 20; round++) {
      String queue = "rejecting" + round;
      String dead = queue + ".dead";
      declare(dead, null, List.of());
      declare(
          queue,
          Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", dead),
          numbers(50));
      Channel rejecting = channel.getConnection().createChannel();
      for (int taken = 0; taken < 50; taken++) {
        rejecting.basicGet(queue, false);
      }

      FutureTask<Object> deletion = new FutureTask<>(() -> channel.queueDelete(queue));
      new Thread(deletion).start();
      LockSupport.parkNanos(round * 100_000L); // some rejections meet each step of the deletion
      for (long tag = 1; tag < 50; tag++) {
        rejecting.basicReject(tag, false);
        LockSupport.parkNanos(100_000);
      }
      deletion.get();
      rejecting.close();

      awaitAsserted(() -> assertThat(entries(queue)).hasSize(1));
      quorate.succeed("trash restore " + queue);
      List<String> found = new ArrayList<>(drain(queue));
      awaitAsserted(
          () -> {
            found.addAll(drain(dead));
            return assertThat(found).containsExactlyInAnyOrderElementsOf(numbers(50));
          });
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"drop-head", "reject-publish"})
  void aRestoreWaitsForRoomAndCanChangeItsTarget(String queue) throws Exception {
    declare(queue, Map.of("x-max-length", 5, "x-overflow", queue), numbers(5));
    channel.queueBind(queue, "amq.direct", queue);
    channel.queuePurge(queue);
    publish("", queue, "a", "b", "c");
    String entry = latestEntry(queue);

    api.succeed("POST", entry + "/restore", "");
    awaitAsserted(
        () -> assertThat(api.get(entry).toString()).contains("is full", "\"restored\":2"));
    assertThat(channel.basicGet(queue, true).getBody()).asString().isEqualTo("a");
    awaitAsserted(
        () -> assertThat(api.get(entry).toString()).contains("is full", "\"restored\":3"));
    quorate.succeed("trash restore %s --to %s.rest".formatted(queue, queue));

    assertThat(drain(queue)).containsExactly("b", "c", "0", "1", "2");
    publish("amq.direct", queue, "only for the old queue");
    assertThat(drain(queue + ".rest")).containsExactly("3", "4");
  }

  @Test
  void aRestoredValueReplacesNoPresentOne() throws Exception {
    declare("prices", Map.of("x-last-value", true), List.of());
    channel.queueBind("prices", "amq.topic", "price.#");
    publish("amq.topic", "price.tea", "old tea");
    publish("amq.topic", "price.rice", "old rice");
    channel.queuePurge("prices");
    publish("amq.topic", "price.tea", "new tea");

    quorate.succeed("trash restore prices");

    assertThat(drain("prices")).containsExactly("new tea", "old rice");
  }

  @Test
  void aRestoredValueReplacesNoDelayedOne() throws Exception {
    declare("rates", Map.of("x-last-value", true), List.of("old"));
    channel.queuePurge("rates");
    publish(
        "",
        "rates",
        new BasicProperties.Builder().headers(Map.of("x-delay", 5_000)),
        List.of("new"));

    quorate.succeed("trash restore rates");

    awaitAsserted(
        () ->
            assertThat(channel.basicGet("rates", true))
                .isNotNull()
                .extracting(got -> new String(got.getBody(), StandardCharsets.UTF_8))
                .isEqualTo("new"));
  }

  /** The transit queue is declared first, so that it can be in another shard than its source. */
  private void fillWithTransit(String queue, List<String> inTransit, List<String> inSource)
      throws Exception {
    String transit = queue + ".transit-0123456789ab";
    declare(transit, TransitQueue.arguments(queue), inTransit);
    declare(queue, Map.of("x-max-length", 5_000), inSource);
  }

  @ParameterizedTest
  @ValueSource(ints = {2_000, 2_001, 3_000})
  void aQueueAndItsTransitQueueAreOneEntry(int inTransit) throws Exception {
    String queue = "bridged" + inTransit;
    fillWithTransit(queue, List.of(), List.of("earlier"));
    channel.queuePurge(queue);
    fillWithTransit(queue, numbers(inTransit), numbers(3_000).subList(inTransit, 3_000));

    String purged = quorate.succeed("queue purge " + queue);
    channel.queueDelete(queue);

    assertThat(entries(queue)).as("two purges, and the empty queue").hasSize(3);
    assertThat(runPrintedCommand(purged)).contains("3,000 of 3,000");
    assertThat(drain(queue)).isEqualTo(numbers(3_000));
    assertThat(api.succeed("GET", "queues/%2F/" + queue, "")).contains("\"x-max-length\":5000");
    quorate.succeed("trash drop --all " + queue);
    fillWithTransit(queue, List.of("a"), List.of("b"));
    quorate.succeed("queue delete --forever " + queue);
    channel.queueDelete(queue + ".transit-0123456789ab");
    assertThat(entries(queue)).isEmpty();
  }

  @Test
  void theReaderOfAStreamCannotEmptyItsEntry() throws Exception {
    declare("audit", STREAM, List.of("a"));
    channel.queueDelete("audit");
    String entry = latestEntry("audit");
    ApiCalls auditor = user("auditor", "%2F", "^own$", ".*", ".*");

    assertThat(auditor.status("GET", entry)).isEqualTo(200);
    assertThat(auditor.send("DELETE", entry, "").body()).contains("configure access");
    assertThat(auditor.send("POST", entry + "/restore", "{'to':'own'}").body())
        .contains("configure access");
  }

  @Test
  void aDelayGoesOnAndAKnownKeyDropsNothing() throws Exception {
    declare("later", Map.of("x-message-deduplication", true, "x-cache-size", 10), List.of());
    publish(
        "",
        "later",
        new BasicProperties.Builder().headers(Map.of("x-delay", 3_600_000, "x-delay-key", "k")),
        List.of("delayed"));
    publish(
        "",
        "later",
        new BasicProperties.Builder()
            .expiration("3600000")
            .headers(Map.of("x-deduplication-header", "d")),
        List.of("keyed"));
    channel.queuePurge("later");

    assertThat(quorate.succeed("trash restore later")).contains("2 of 2");

    assertThat(drain("later")).containsExactly("keyed");
    assertThat(quorate.succeed("queue show later")).contains("Delayed: 1");
    quorate.succeed("message cancel later k");
    assertThat(quorate.succeed("queue show later")).doesNotContain("Delayed");
  }

  @Test
  void aGroupThatWaitedForARetryReturnsInItsOrder() throws Exception {
    declare(
        "grouped",
        Map.of(
            "x-message-groups",
            true,
            "x-delayed-retry-type",
            "all",
            "x-delayed-retry-min",
            3_600_000),
        List.of());
    publish(
        "",
        "grouped",
        new BasicProperties.Builder().headers(Map.of("x-group", "a")),
        List.of("first", "second"));
    channel.basicReject(channel.basicGet("grouped", false).getEnvelope().getDeliveryTag(), true);
    awaitAsserted(() -> assertThat(quorate.succeed("queue show grouped")).contains("Delayed: 1"));
    assertThat(channel.basicGet("grouped", true)).isNull();
    channel.queuePurge("grouped");

    quorate.succeed("trash restore grouped");

    assertThat(drain("grouped")).containsExactly("first", "second");
  }

  @Test
  void aStreamReturnsWithTheRecordsOfAllProtocols() throws Exception {
    List<String> records = fillStream("events");
    String deleted = quorate.succeed("queue delete events");
    declare("plain", null, List.of());

    assertThat(quorate.fail("trash restore events --to plain")).contains("expected a stream");
    assertThat(runPrintedCommand(deleted)).contains("2,487 of 2,487");
    assertThat(readStream("events")).isEqualTo(records);
  }

  @Test
  void goneCanMeanGone() throws Exception {
    List<Callable<?>> ways =
        List.of(
            () -> quorate.succeed("queue purge secret --forever"),
            () ->
                assertThat(quorate.succeed("queue delete secret --forever"))
                    .contains("earlier stays in the trash"),
            () -> api.succeed("DELETE", "queues/%2F/secret/contents?forever=true", ""),
            () -> api.succeed("DELETE", "queues/%2F/secret?forever=true", ""),
            () -> quorate.succeed("queue purge secret") + quorate.succeed("trash drop secret"),
            () -> channel.queueDelete("secret") + api.succeed("DELETE", latestEntry("secret"), ""),
            () ->
                quorate.succeed("policy set erase ^secret$ trash=false")
                    + channel.queueDelete("secret"),
            () ->
                assertThat(quorate.succeed("queue purge secret"))
                    .contains("cannot be undone, because a policy"));
    for (Callable<?> way : ways) {
      declare("secret", null, List.of("a"));
      way.call();
      assertThat(entries("secret")).as("way %d", ways.indexOf(way)).isEmpty();
    }
  }

  @Test
  void aPlanSaysThatAnEmptyQueueWouldNotReturn() throws Exception {
    quorate.succeed("policy set unkept ^unkept$ trash=false");
    declare("unkept", null, List.of());
    declare("wanted", null, List.of("a"));
    String queues = "quorate/v1/queues/%2F/";

    assertThat(api.get(queues + "unkept/deletion-plan").toString()).contains("a policy turns");
    assertThat(api.get(queues + "unkept/purge-plan").toString()).contains("\"obstacle\":\"\"");
    assertThat(api.get(queues + "wanted/deletion-plan").toString())
        .contains("\"messages\":1", "\"obstacle\":\"\"");
    assertThat(quorate.succeed("queue delete unkept")).contains("cannot be undone");
  }

  private ApiCalls user(String name, String vhost, String configure, String write, String read)
      throws Exception {
    api.succeed(
        "PUT",
        "users/" + name,
        "{'password_hash':'%s','tags':'management'}".formatted(ApiCalls.quickHash("secret")));
    api.succeed(
        "PUT",
        "permissions/%s/%s".formatted(vhost, name),
        "{'configure':'%s','write':'%s','read':'%s'}".formatted(configure, write, read));
    return new ApiCalls(nodes.api(2), name + ":secret");
  }

  private static void assertHidden(ApiCalls user, String entry) throws Exception {
    assertThat(user.get("quorate/v1/trash").getAsJsonArray("entries")).isEmpty();
    assertThat(
            List.of(
                user.status("GET", entry),
                user.status("POST", entry + "/restore"),
                user.status("DELETE", entry)))
        .containsOnly(404);
  }

  @Test
  void anEntryNeedsTheRightsOfItsQueue() throws Exception {
    declare("wages", null, List.of("a"));
    channel.queueBind("wages", "amq.direct", "wages");
    channel.queueDelete("wages");
    String entry = latestEntry("wages");

    assertHidden(user("writer", "%2F", ".*", ".*", "^$"), entry);
    assertThat(user("reader", "%2F", ".*", "^$", ".*").send("POST", entry + "/restore", "").body())
        .contains("write access");
    assertThat(user("guest2", "%2F", "^$", ".*", ".*").send("POST", entry + "/restore", "").body())
        .contains("configure access");
    assertThat(user("clerk", "%2F", ".*", ".*", "^wages$").succeed("POST", entry + "/restore", ""))
        .contains("read access to exchange 'amq.direct'");
    assertThat(api.status("GET", "quorate/v1/trash/nonsense")).isEqualTo(400);
    assertThat(api.status("GET", "quorate/v1/trash/99-1")).isEqualTo(404);
  }

  @Test
  void theDeletionOfAVirtualHostNamesOnlyItsOwnEntries() throws Exception {
    quorate.succeed("vhost add depot");
    for (String queue : List.of("parcels", "returns")) {
      quorate.succeed("queue declare --vhost depot " + queue);
      quorate.succeed("message publish --vhost depot " + queue + " item");
    }
    quorate.succeed("queue purge --vhost depot returns");

    String offer = api.succeed("DELETE", "vhosts/depot?offer-undo=true", "");

    String id = entries("parcels").get(0).get("id").getAsString();
    assertThat(offer).contains("\"entries\":[\"" + id + "\"]", "\"obstacle\":\"\"");
  }

  @Test
  void aNewVirtualHostInheritsNothing() throws Exception {
    quorate.succeed("vhost add shop");
    for (String queue : List.of("carts", "bills")) {
      quorate.succeed("queue declare --vhost shop " + queue);
      quorate.succeed("message publish --vhost shop " + queue + " item");
    }
    String deleted = quorate.succeed("vhost delete shop");
    quorate.succeed("vhost add shop");

    assertHidden(user("tenant", "shop", ".*", ".*", ".*"), latestEntry("carts"));
    assertThat(quorate.fail("trash restore carts --vhost shop")).contains("--deleted-vhost");

    quorate.succeed("vhost delete shop");
    assertThat(runPrintedCommand(deleted))
        .contains("restored vhost shop", "into queue carts", "into queue bills");
    assertThat(quorate.succeed("queue peek carts --vhost shop")).contains("item");
    quorate.succeed("vhost delete shop --forever");
    assertThat(entries("carts")).singleElement().asString().contains("\"state\":\"restored\"");
  }
}
