package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.ShutdownSignalException;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A queue gets other arguments while clients use it. */
@Tag("queues")
@Timeout(180)
class QueueChangeTest extends ThreeNodeFixture {

  private static final String LENGTH = "x-max-length";
  private static final String DEAD_LETTERS = "x-dead-letter-exchange";

  /** The text with which a declaration is refused; empty if it succeeds. */
  private static String refusal(Connection client, String queue, Map<String, Object> arguments)
      throws Exception {
    Channel own = client.createChannel();
    try {
      own.queueDeclare(queue, true, false, false, arguments);
      own.close();
      return "";
    } catch (IOException e) {
      return ((AMQP.Channel.Close) ((ShutdownSignalException) e.getCause()).getReason())
          .getReplyText();
    }
  }

  private String refusal(String queue, Map<String, Object> arguments) throws Exception {
    return refusal(connection, queue, arguments);
  }

  private static String route(String queue) {
    return "quorate/v1/queues/%2F/" + queue + "/change";
  }

  @Test
  void theCommandInTheErrorLetsOldAndNewProgramsRun() throws Exception {
    declare("jobs", Map.of(), numbers(3));
    declare("jobs.dead", Map.of(), List.of());
    channel.queueBind("jobs.dead", "amq.fanout", "");
    long held = channel.basicGet("jobs", false).getEnvelope().getDeliveryTag();
    Map<String, Object> wanted = Map.of(DEAD_LETTERS, "amq.fanout");

    String output = quorate.succeed(refusal("jobs", wanted).split("; run: quorate ")[1]);

    assertThat(output).contains("x-dead-letter-exchange: (none) -> amq.fanout");
    assertThat(List.of(refusal("jobs", wanted), refusal("jobs", Map.of()))).containsOnly("");
    api.succeed("PUT", "queues/%2F/jobs", "{'durable':true}");
    assertThat(api.get("queues/%2F/jobs").get("previous_arguments")).isEqualTo(new JsonObject());
    assertThat(quorate.succeed("queue show jobs")).contains("Previous: (none)");
    channel.basicReject(held, false);
    assertThat(consume("jobs.dead", 1, Map.of())).containsExactly("0");
    assertThat(drain("jobs")).containsExactly("1", "2");
    assertThat(quorate.succeed("audit ChangeQueue")).contains("amq.fanout");

    assertThat(quorate.succeed("queue change jobs --strict")).contains("are refused: (none)");
    assertThat(refusal("jobs", Map.of())).endsWith("jobs --remove-argument " + DEAD_LETTERS);
    assertThat(api.status("PUT", "queues/%2F/jobs")).isEqualTo(400);
  }

  @Test
  void aChangeThatLocksOutAProgramAsksFirst(@TempDir Path directory) throws Exception {
    Map<String, Object> old = Map.of(LENGTH, 10);
    declare("twice", old, List.of());
    String change = "queue change twice --argument x-max-length=";
    String json =
        "{'queues':[{'vhost':'/','name':'twice','durable':true,'arguments':{'x-max-length':500}}]}";
    Path file = Files.writeString(directory.resolve("d.json"), json.replace('\'', '"'));
    String line = "declarations with these earlier arguments are refused: x-max-length=10";
    assertThat(questionsOf(change + 50, "n")).isEmpty();

    for (String correction : List.of(change + 500, "definitions apply " + file)) {
      assertThat(quorate.succeed(correction + " --plan")).containsOnlyOnce(line);
      assertThat(questionsOf(correction, "n")).singleElement().asString().contains(line);
      assertThat(refusal("twice", old)).isEmpty();
    }

    assertThat(questionsOf(change + 10, "n")).isEmpty();
    quorate.succeed(change + 500);
    assertThat(List.of(refusal("twice", old), refusal("twice", Map.of(LENGTH, 500))))
        .containsOnly("");
  }

  @Test
  void aReplyHasTheWholeCommandOrNoPartOfIt() throws Exception {
    for (int length = 30; length < 130; length += 3) {
      String queue = "ü".repeat(length / 2) + length;
      declare(queue, Map.of(LENGTH, 1), List.of());
      assertThat(refusal(queue, Map.of(LENGTH, 100_000)))
          .matches(".*(; run: .* x-max-length=100000|current is '1'(; see '.* --help')?)");
    }
  }

  @Test
  void theCommandForTwoArgumentsFitsIntoAReply() throws Exception {
    declare("orders.incoming", Map.of(), List.of());

    assertThat(refusal("orders.incoming", Map.of(DEAD_LETTERS, "orders.dead", LENGTH, 100_000)))
        .isEqualTo(
            "PRECONDITION_FAILED - inequivalent arg 'x-dead-letter-exchange' for queue"
                + " 'orders.incoming' in vhost '/'; run: quorate queue change orders.incoming"
                + " --argument x-dead-letter-exchange=orders.dead --argument x-max-length=100000");
  }

  @Test
  void stompAcceptsThePreviousArgumentsToo() throws Exception {
    declare("texts", Map.of(LENGTH, 5), List.of());
    quorate.succeed("queue change texts --argument x-max-length=9");
    try (Socket socket = new Socket("127.0.0.1", nodes.node(1).amqpPort())) {
      String frames =
          "CONNECT\naccept-version:1.2\nlogin:guest\npasscode:guest\n\n\0"
              + "SEND\ndestination:/queue/texts\nx-max-length:5\n\nold\0";
      socket.getOutputStream().write(frames.getBytes(UTF_8));
      assertThat(consume("texts", 1, Map.of())).containsExactly("old");
    }
  }

  @Test
  void aLowerLimitIsShownAskedForAndUndone() throws Exception {
    declare("capped", Map.of(LENGTH, 1_000), numbers(100));
    // Two changes come first, so the limit under which the messages came is no previous one.
    quorate.succeed("queue change capped --argument x-max-unacked=500");
    quorate.succeed("queue change capped --strict");
    String slip = "queue change capped --argument x-max-length=10";

    assertThat(quorate.succeed(slip + " --plan"))
        .contains("x-max-length: 1000 -> 10", "this would remove 90 waiting messages");
    assertThat(questionsOf(slip, "n"))
        .singleElement()
        .asString()
        .contains("90 messages beyond the length limit; they go to the trash");
    assertThat(channel.messageCount("capped")).isEqualTo(100);

    String output = quorate.succeed(slip + " --strict");
    awaitReady("capped", 10);
    runPrintedCommands(output);
    assertThat(drain("capped")).containsExactlyInAnyOrderElementsOf(numbers(100));
  }

  @Test
  void onlyTheLimitThatHasRemovedMessagesHindersTheirRestore() throws Exception {
    declare("mixed", Map.of(LENGTH, 1_000), numbers(20));
    quorate.succeed("policy set mixed ^mixed$ message-ttl=86400000 max-length-bytes=1000000");
    publish("", "mixed", "a", "b", "c");

    String output = quorate.succeed("queue change mixed --argument x-max-length=1");

    awaitReady("mixed", 1);
    assertThat(quorate.fail("trash restore mixed")).contains("these messages (max-length=1);");
    runPrintedCommands(output);
    assertThat(drain("mixed")).hasSize(23).doesNotHaveDuplicates();
  }

  @Test
  void deadLettersWithoutAnExchangeAreSaidToGoToTheTrashAndReturn() throws Exception {
    declare("astray", Map.of(), numbers(30));

    String output =
        quorate.succeed(
            "queue change astray --argument x-dead-letter-exchange=daed --argument x-max-length=5");

    assertThat(output).contains("they go to the trash, because there is no exchange 'daed'");
    awaitAsserted(
        () ->
            assertThat(entries("astray"))
                .extracting(one -> one.get("messages").getAsInt())
                .containsExactly(25));
    runPrintedCommands(output);
    assertThat(drain("astray")).containsExactlyInAnyOrderElementsOf(numbers(30));
  }

  @Test
  void theLimitOfTheDeclarationStillDestroysWhatCameUnderIt() throws Exception {
    declare("ring", Map.of(LENGTH, 3), numbers(3));
    quorate.succeed("queue change ring --argument x-max-unacked=500");

    publish("", "ring", "a", "b");

    assertThat(drain("ring")).containsExactly("2", "a", "b");
    assertThat(entries("ring")).isEmpty();
  }

  @Test
  void aStreamLosesRecordsToTheTrash() throws Exception {
    declare("events", Map.of("x-queue-type", "stream", "x-max-age", "1D"), numbers(5));

    api.succeed("POST", route("events"), "{'arguments':{'x-max-age':'1s'}}");

    awaitReady("events", 0);
    assertThat(entries("events").get(0).get("remaining").getAsInt()).isEqualTo(5);
  }

  @Test
  void aRunningConsumerGetsANewTransformation() throws Exception {
    declare("shaped", Map.of(), List.of());
    List<String> ids = new CopyOnWriteArrayList<>();
    channel.basicConsume(
        "shaped", true, (tag, one) -> ids.add("" + one.getProperties().getAppId()), tag -> {});
    publish("", "shaped", "{}");
    awaitAsserted(() -> assertThat(ids).hasSize(1));

    api.succeed(
        "POST",
        route("shaped"),
        "{'arguments':{'x-transform':'set properties.app_id = routing_key'}}");
    publish("", "shaped", "{}");

    awaitAsserted(() -> assertThat(ids).containsExactly("null", "shaped"));
  }

  @Test
  void whatWouldNotWorkIsNamed() throws Exception {
    declare("ruled", Map.of(), List.of());
    quorate.succeed("policy set ruled ^ruled$ max-length=10");
    String change = "queue change ruled ";

    assertThat(quorate.succeed(change + "--argument x-max-length=50 --plan"))
        .contains("x-max-length does not apply, because", "policy 'ruled'");
    assertThat(quorate.succeed(change + "--argument x-dead-letter-exchange=nowhere --plan"))
        .contains("there is no exchange 'nowhere'");
    assertThat(quorate.succeed(change + "--remove-argument max-length"))
        .contains("keeps its arguments", "no argument 'max-length'");
    assertThat(quorate.succeed(change + "--argument x-queue-type=classic"))
        .contains("keeps its arguments")
        .doesNotContain("previous arguments");
    assertThat(quorate.fail(change + "--argument x-max-lenght=5")).contains("did you mean");
    assertThat(quorate.fail(change + "--argument x-max-priority=5")).contains("priority cannot");
    assertThat(quorate.fail(change + "--argument x-expires=5 --remove-argument x-expires"))
        .contains("both set and removed");
    assertThat(quorate.fail(change + "--plan")).contains("nothing to change");
    assertThat(api.send("POST", route("ruled"), "{}").body()).contains("nothing to change");
    assertThat(quorate.fail("queue change missing --strict")).contains("no queue 'missing'");
    assertThat(api.get("queues/%2F/ruled").get("arguments")).isEqualTo(new JsonObject());
  }

  @Test
  void aMisspeltRemovalIsRefusedAndARepeatedOneIsNot() throws Exception {
    declare("typed", Map.of(LENGTH, 5, "x-max-length-bytes", 500), List.of());
    String removal = "queue change typed --remove-argument ";

    assertThat(quorate.fail(removal + "x-max-lenght")).contains("did you mean 'x-max-length'?");
    assertThat(quorate.succeed(removal + LENGTH)).contains("is changed");
    assertThat(quorate.succeed(removal + LENGTH)).contains("keeps its arguments");
  }

  @Test
  void aChangeNeedsTheRightsOfANewQueue() throws Exception {
    Map<String, Object> old = Map.of(DEAD_LETTERS, "amq.direct");
    declare("team.jobs", old, List.of());
    declare("other", Map.of(), List.of());
    api.succeed(
        "PUT",
        "users/bob",
        "{'tags':'management','password_hash':'%s'}".formatted(ApiCalls.quickHash("secret")));
    api.succeed("PUT", "permissions/%2F/bob", "{'configure':'^team','write':'','read':''}");
    ApiCalls bob = new ApiCalls(nodes.api(2), "bob:secret");
    String lower = "{'arguments':{'x-max-length':0}}";

    assertThat(bob.send("POST", route("other"), lower).body()).contains("configure access");
    assertThat(bob.send("POST", route("team.jobs"), lower).body()).contains("read access");
    bob.succeed("POST", route("team.jobs"), "{'remove_arguments':['" + DEAD_LETTERS + "']}");
    String back = "{'arguments':{'" + DEAD_LETTERS + "':'amq.direct'}}";
    assertThat(bob.send("POST", route("team.jobs"), back).body()).contains("read access");

    ConnectionFactory factory = new ConnectionFactory();
    factory.setUri("amqp://bob:secret@127.0.0.1:" + nodes.node(1).amqpPort());
    try (Connection oldProgram = factory.newConnection()) {
      // Against a deletion, this declaration would bring the dead-letter exchange back.
      assertThat(refusal(oldProgram, "team.jobs", old)).contains("read access");
    }
    api.succeed(
        "PUT",
        "permissions/%2F/bob",
        "{'configure':'^team','write':'^amq.direct$','read':'^team'}");
    try (Connection oldProgram = factory.newConnection()) {
      assertThat(refusal(oldProgram, "team.jobs", old)).isEmpty();
    }
  }

  @Test
  void bothArgumentsSurviveAMoveTheTrashAndABackup(@TempDir Path backup) throws Exception {
    declare("kept", Map.of(LENGTH, 5), numbers(3));
    quorate.succeed("queue change kept --argument x-max-length=9");
    quorate.succeed("cluster backup " + backup);
    boolean isInFirst = quorate.succeed("queue show kept").contains("Shard: 0");

    for (String way :
        List.of(
            "queue move kept " + (isInFirst ? 1 : 0),
            "queue delete kept,trash restore kept",
            "queue delete kept --forever,backup restore " + backup + " kept")) {
      List.of(way.split(",")).forEach(quorate::succeed);
      assertThat(refusal("kept", Map.of(LENGTH, 5))).as(way).isEmpty();
      assertThat(refusal("kept", Map.of(LENGTH, 7))).as(way).contains("current is '9'");
      assertThat(channel.messageCount("kept")).as(way).isEqualTo(3);
    }
  }
}
