package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The command line and both APIs refuse the same slips, and tell the same about a file. */
@Tag("admin")
@Timeout(180)
class SlipsTest {

  private static final String SPACE = "begins or ends with a space";
  private static final String WARNINGS = "Quorate-Warnings";

  @TempDir static Path directory;

  private static TestNodes nodes;
  private static ApiCalls api;
  private static CommandCalls quorate;

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of());
    api = new ApiCalls(nodes.api(1), "guest:guest");
    quorate = new CommandCalls(nodes.node(1));
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  private static String refusal(String path, String body) throws Exception {
    HttpResponse<String> reply = api.send("PUT", path, body);
    assertThat(reply.statusCode()).as(path).isEqualTo(400);
    return JsonParser.parseString(reply.body()).getAsJsonObject().get("reason").getAsString();
  }

  @Test
  void aNearMissOfATagIsRefusedAndAnotherTagGetsAWarning() throws Exception {
    assertThat(quorate.fail("user add ann --tag MANAGEMENT")).contains("did you mean 'management'");
    assertThat(refusal("users/ann", "{'tags': 'monitoring.'}")).contains("mean 'monitoring'");
    assertThat(api.status("GET", "users/ann")).isEqualTo(404);

    assertThat(quorate.succeed("user add ann --tag billing")).contains("'billing' gives no right");
    assertThat(quorate.fail("user set ann --tag admin --plan")).contains("mean 'administrator'");
    assertThat(api.send("PUT", "users/ann", "{'tags': 'shop'}").headers().firstValue(WARNINGS))
        .get()
        .asString()
        .contains("'shop' gives no right");
  }

  @Test
  void severalTagsInOneAreRefused() throws Exception {
    assertThat(refusal("users/two", "{'tags': 'monitoring management'}")).contains("2 separate");
    assertThat(refusal("users/two", "{'tags': ['admin,monitoring']}")).contains("2 separate");
    assertThat(api.status("GET", "users/two")).isEqualTo(404);
  }

  @Test
  void onlyAClientDeclaresANearMissOfAnArgument() throws Exception {
    for (String key : List.of("x-mesage-ttl", "message-ttl", "max-length")) {
      assertThat(refusal("queues/%2F/typo", "{'arguments': {'" + key + "': 5}}"))
          .contains("'" + key + "' has no effect: did you mean 'x-m");
      assertThat(quorate.fail("queue declare typo --argument " + key + "=5")).contains("mean 'x-m");
    }
    assertThat(quorate.fail("queue declare typo --partitions 2 --argument max-age=1D"))
        .contains("mean 'x-max-age'");
    assertThat(refusal("exchanges/%2F/typo", "{'arguments': {'x-alternate-exchange': 'a'}}"))
        .contains("mean 'alternate-exchange'");
    assertThat(api.succeed("GET", "definitions/%2F", "")).doesNotContain("typo");

    api.succeed("PUT", "vhosts/source", "{}");
    try (Connection connection = nodes.connect(1);
        Channel channel = connection.createChannel()) {
      channel.queueDeclare("odd", true, false, false, Map.of("max-length", 5));
    }
    api.succeed("PUT", "queues/%2F/odd", "{'arguments': {'max-length': 5}}");
    api.succeed("POST", "definitions/source", api.succeed("GET", "definitions/%2F", ""));
    assertThat(api.succeed("GET", "queues/source/odd", "")).contains("\"max-length\"");
    api.succeed("DELETE", "queues/%2F/odd?forever=true", "");
  }

  @Test
  void anArgumentWithAnOuterSpaceGetsAWarning() throws Exception {
    api.succeed("PUT", "vhosts/spaces", "{}");
    String queue = "{'arguments': {'x-dead-letter-exchange': 'dlx '}}";

    assertThat(api.send("PUT", "queues/spaces/a", queue).headers().firstValue(WARNINGS))
        .get()
        .asString()
        .startsWith("1; 'x-dead-letter-exchange' " + SPACE);
    assertThat(
            quorate.succeed(
                "queue declare b --vhost spaces --argument x-dead-letter-exchange=dlx\u00a0"))
        .contains(SPACE);
    assertThat(
            quorate.succeed(
                "exchange declare b --vhost spaces --argument alternate-exchange=rest\u00a0"))
        .contains(SPACE);
    String policy = "{'pattern': 'none', 'definition': {'dead-letter-exchange': 'dlx '}}";
    assertThat(api.send("PUT", "policies/spaces/p", policy).headers().firstValue(WARNINGS))
        .get()
        .asString()
        .contains("'dead-letter-exchange' " + SPACE);
  }

  @Test
  void aNumberInQuotesIsCalledSo() throws Exception {
    assertThat(refusal("queues/%2F/quoted", "{'arguments': {'x-max-length': '10'}}"))
        .isEqualTo("invalid 'x-max-length': expected 10, got a number in quotes");
    assertThat(
            refusal("policies/%2F/quoted", "{'pattern': 'a', 'definition': {'max-length': '10'}}"))
        .isEqualTo("invalid 'max-length': expected 10, got a number in quotes");
  }

  @Test
  void anImportRefusesOneWordOfAMissingField() throws Exception {
    String binding =
        "'source': 'amq.topic', 'destination': 'amq.direct', 'destination_type': 'exchange'";

    assertThat(
            api.send("POST", "definitions/%2F", "{'bindings': [{" + binding + ", 'key': 'k'}]}")
                .body())
        .contains("unknown field 'key': did you mean 'routing_key'?");
  }

  @Test
  void anAdministratorCreatesNoNameWithAnOuterSpace() throws Exception {
    for (String command :
        List.of(
            "user add a\t",
            "vhost add \u00a0a",
            "queue declare a\t",
            "exchange declare a\t --type topic",
            "policy set a\t . expires=9",
            "user grant guest / --read .*\t")) {
      assertThat(quorate.fail(command)).contains(SPACE);
    }
    assertThat(refusal("users/a%20", "{'tags': ''}")).contains(SPACE);
    assertThat(refusal("vhosts/%20a", "{}")).contains(SPACE);
    assertThat(refusal("queues/%2F/a%20", "{}")).contains(SPACE);
    assertThat(refusal("exchanges/%2F/a%20", "{'type': 'topic'}")).contains(SPACE);
    assertThat(refusal("stream/super-streams/%2F/a%20", "{'partitions': 1}")).contains(SPACE);
    assertThat(refusal("policies/%2F/a", "{'pattern': 'a ', 'definition': {'expires': 9}}"))
        .contains(SPACE);
    assertThat(
            refusal(
                "topic-permissions/%2F/guest",
                "{'exchange': 'amq.topic ', 'write': '', 'read': ''}"))
        .contains(SPACE);
  }

  @Test
  void aUserWithAPasswordHasNoColonInItsName() throws Exception {
    assertThat(quorate.fail("user add shop:ann")).contains("has a colon");
    api.succeed("PUT", "users/urn:ann", "{'password_hash': '', 'tags': ''}");
    String password = "{'password_hash': '%s', 'tags': ''}".formatted(ApiCalls.quickHash("a"));
    assertThat(refusal("users/urn:ann", password)).contains("has a colon");
  }

  @Test
  void aShovelThatMissesItsQueueByASpaceIsRefused() throws Exception {
    api.succeed("PUT", "queues/%2F/orders", "{}");
    String shovel =
        "{'value': {'src-uri': 'amqp://', 'src-queue': 'orders ', 'dest-uri': 'amqp://', 'dest-queue': 'b'}}";

    assertThat(refusal("parameters/shovel/%2F/s", shovel)).contains("'src-queue' " + SPACE);

    String unknown = shovel.replace("orders", "later");
    api.succeed("PUT", "vhosts/shovels", "{}");
    assertThat(
            api.send(
                    "PUT",
                    "parameters/shovel/shovels/s",
                    unknown.replace("amqp://", "amqp:///shovels"))
                .headers()
                .firstValue(WARNINGS))
        .get()
        .asString()
        .contains("'src-queue' " + SPACE);
  }

  @Test
  void theNameThatAClientHasDeclaredKeepsWorking() throws Exception {
    try (Connection connection = nodes.connect(1);
        Channel channel = connection.createChannel()) {
      channel.queueDeclare("kept ", true, false, false, Map.of("x-consumer-timeout", 60_000));
      channel.confirmSelect();
      channel.basicPublish("", "kept ", null, new byte[1]);
      channel.waitForConfirmsOrDie();
    }
    api.succeed("PUT", "queues/%2F/kept%20", "{}");
    String exported = api.succeed("GET", "definitions/%2F", "");
    assertThat(api.send("POST", "definitions/%2F", exported).statusCode()).isEqualTo(204);

    api.succeed("DELETE", "queues/%2F/kept%20", "");
    String entry =
        JsonParser.parseString(quorate.succeed("trash list --output json"))
            .getAsJsonObject()
            .getAsJsonArray("entries")
            .get(0)
            .getAsJsonObject()
            .get("id")
            .getAsString();
    quorate.succeed("trash restore --id " + entry);
    assertThat(api.status("GET", "queues/%2F/kept%20")).isEqualTo(200);

    api.succeed("PUT", "vhosts/copy", "{}");
    api.succeed("POST", "definitions/copy", exported);
    assertThat(api.status("GET", "queues/copy/kept%20")).isEqualTo(200);
  }

  @Test
  void anImportThatLeavesADifferenceIsNoPlainSuccess() throws Exception {
    api.succeed("PUT", "queues/%2F/old", "{}");
    String text =
        """
        {"queues": [{"vhost": "/", "name": "old", "arguments": {"x-max-length": 5}},
                    {"vhost": "/", "name": "new"}]}
        """;
    Path file = Files.writeString(directory.resolve("differing.json"), text);

    assertThat(quorate.fail("definitions import --plan " + file)).contains("would not have all");
    assertThat(quorate.fail("definitions import " + file))
        .contains("queues 1 0 0 1", "Not imported:\n- the existing one stays: ", "x-max-length")
        .doesNotContain("Warnings:");
    assertThat(api.status("GET", "queues/%2F/new")).isEqualTo(200);
    quorate.succeed("definitions import --skip-refused " + file);

    HttpResponse<String> reply = api.send("POST", "definitions", text);
    assertThat(reply.statusCode()).isEqualTo(200);
    assertThat(reply.headers().firstValue(WARNINGS)).get().asString().contains("queue 'old'");
    assertThat(JsonParser.parseString(reply.body()).getAsJsonObject().getAsJsonArray("omitted"))
        .hasSize(1);
  }

  @Test
  void anExportNamesTheUserWhosePasswordRabbitMqCannotRead() throws Exception {
    api.succeed("PUT", "users/chosen", "{'password': 'apple tree', 'tags': ''}");

    assertThat(quorate.succeed("definitions export " + directory.resolve("all.json")))
        .endsWith("into RabbitMQ: 'chosen'" + System.lineSeparator());
    assertThat(api.send("GET", "definitions?download=a.json", "").headers().firstValue(WARNINGS))
        .get()
        .asString()
        .endsWith("into RabbitMQ: 'chosen'");
  }
}
