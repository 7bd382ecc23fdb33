package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.LongString;
import io.quorate.admin.cli.Quorate;
import io.quorate.raftqueue.api.catalog.QueueArgument;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a user types on the command line reaches the node as it was typed. */
@Tag("commands")
@Timeout(180)
class TypedWordsTest {

  @TempDir static Path directory;

  private static TestNodes nodes;
  private static ApiCalls api;
  private static Connection connection;
  private static Channel channel;

  private record Result(int code, String out, String err) {}

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of());
    api = new ApiCalls(nodes.api(1), "guest:guest");
    connection = nodes.connect(1);
    channel = connection.createChannel();
    done("queue", "declare", "letters");
  }

  @AfterAll
  static void stop() throws Exception {
    connection.close();
    nodes.close();
  }

  private static Result quorate(String... args) {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    int code =
        Quorate.run(
            Stream.concat(Stream.of("--timeout=60s"), Stream.of(args)).toArray(String[]::new),
            new PrintWriter(out),
            new PrintWriter(err),
            Map.of(Quorate.ENVIRONMENT_VARIABLE, "127.0.0.1:" + nodes.node(1).adminPort()));
    return new Result(code, out.toString(), err.toString());
  }

  private static String done(String... args) {
    Result result = quorate(args);
    assertThat(result.err()).as(String.join(" ", args)).isEmpty();
    assertThat(result.code()).isZero();
    return result.out();
  }

  private static JsonObject get(String path, String field) throws Exception {
    return JsonParser.parseString(api.succeed("GET", path, ""))
        .getAsJsonObject()
        .getAsJsonObject(field);
  }

  private static JsonElement json(String text) {
    return JsonParser.parseString(text);
  }

  private static Object header(String option, String name, String value) throws Exception {
    done("message", "publish", "letters", "body", option, name + "=" + value);
    return channel.basicGet("letters", true).getProps().getHeaders().get(name);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "01234",
        "00",
        "-0",
        "-07",
        "+49",
        "1.50",
        "1e3",
        "0x1F",
        "12345678901234567890",
        "٤٢",
        "True",
        "null",
        " 7",
        "",
        "a=b",
        "\"7\"",
        "5\" disk",
        "${HOME}"
      })
  void aHeaderThatIsNoPlainIntegerStaysAText(String text) throws Exception {
    assertThat(header("--header", "zip", text)).isInstanceOf(LongString.class).hasToString(text);
  }

  @Test
  void theOptionAndTheNameOfAHeaderChooseItsType() throws Exception {
    assertThat(header("--header", "n", "-30")).isEqualTo(-30L);
    assertThat(header("--header", "n", "0")).isEqualTo(0L);
    assertThat(header("--header", "n", "false")).isEqualTo(false);
    assertThat(header("--text-header", "n", "30")).isInstanceOf(LongString.class).hasToString("30");
    assertThat(header("--header", "x-stream-filter-value", "30")).isInstanceOf(LongString.class);
  }

  @Test
  void aBindingMatchesTheHeadersThatAClientSendsAsTexts() {
    done("queue", "declare", "matched");
    done(
        "binding",
        "add",
        "amq.headers",
        "matched",
        "--argument=zip=01234",
        "--text-argument=floor=4");
    assertThat(
            done(
                "message",
                "publish",
                "",
                "body",
                "--exchange=amq.headers",
                "--text-header=zip=01234",
                "--text-header=floor=4",
                "--plan"))
        .contains("would go to matched");
  }

  @ParameterizedTest
  @ValueSource(strings = {"404", "007", "+1", "true"})
  void aNameInASettingIsAText(String name) throws Exception {
    for (String key :
        List.of(
            "dead-letter-exchange",
            "dead-letter-routing-key",
            "history-stream",
            "alternate-exchange",
            "federation-upstream",
            "federation-upstream-set")) {
      Result set =
          quorate(
              "policy",
              "set",
              "named",
              "^none$",
              key + "=" + name,
              "max-length=010",
              "--apply-to=all");
      assertThat(set.code()).as(set.err()).isZero();
      // Nothing has this name, so the command warns of some of the keys.
      assertThat(set.err()).matches("(quorate: " + key + " has no effect .*\\R)?");
      assertThat(get("policies/%2F/named", "definition"))
          .isEqualTo(json("{'%s':'%s','max-length':10}".formatted(key, name)));
    }
    done(
        "queue",
        "declare",
        "named",
        "--argument=x-dead-letter-exchange=" + name,
        "--argument=x-dead-letter-routing-key=" + name);
    assertThat(get("queues/%2F/named", "arguments").get("x-dead-letter-routing-key"))
        .isEqualTo(json("'" + name + "'"));
    done("queue", "delete", "named");
    done(
        "exchange",
        "declare",
        "named",
        "--type=x-consistent-hash",
        "--argument=alternate-exchange=" + name,
        "--argument=hash-header=" + name);
    assertThat(get("exchanges/%2F/named", "arguments"))
        .isEqualTo(json("{'alternate-exchange':'%1$s','hash-header':'%1$s'}".formatted(name)));
    done("exchange", "delete", "named");
    done(
        "bridge",
        "set",
        "named",
        "--kind=federation-upstream",
        "uri=amqp://",
        "queue=" + name,
        "max-hops=02");
    JsonObject upstream = get("parameters/federation-upstream/%2F/named", "value");
    assertThat(upstream.get("queue")).isEqualTo(json("'" + name + "'"));
    assertThat(upstream.get("max-hops")).isEqualTo(json("2"));
  }

  @Test
  void aFractionInAPolicyIsListedWhole() throws Exception {
    api.succeed(
        "PUT",
        "policies/%2F/slow",
        "{'pattern': '^slow$', 'definition': {'delayed-retry-jitter': 0.25}}");

    assertThat(done("policy", "list")).contains("delayed-retry-jitter=0.25");
  }

  /** The command line cannot read the table of the node, so it has a list of its own. */
  @Test
  void eachArgumentOfAQueueGetsTheTypeThatTheNodeExpects() {
    for (QueueArgument argument : QueueArgument.values()) {
      QueueArgument.Values values = argument.validValues();
      String type = argument.use() == QueueArgument.Use.OF_STREAMS ? "stream" : "classic";
      if (values.type() == Number.class) {
        done(
            "queue",
            "declare",
            "typed",
            "--plan",
            "--type=" + type,
            "--argument=" + argument.label() + "=01");
      } else if (values.text().equals("a string")) {
        Result result =
            quorate(
                "queue", "declare", "typed", "--plan", "--argument=" + argument.label() + "=404");
        assertThat(result.err())
            .as(argument.label())
            .doesNotContain("a string", "unacceptable_type");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--",
        "-",
        "-h",
        "--help",
        "--plan",
        "-high",
        "--vhost=a",
        "@pom.xml",
        "@@a",
        "queue",
        "404",
        "a b"
      })
  void aNameCanLookLikeAnythingElse(String name) {
    done("vhost", "add", "--", name);
    done("queue", "declare", "--vhost=" + name, "--", name);
    done("message", "publish", "--vhost=" + name, "--", name, name);
    JsonObject queue =
        json(done("queue", "show", "--output=json", "--vhost=" + name, "--", name))
            .getAsJsonObject()
            .getAsJsonObject("queue");
    assertThat(queue.get("name").getAsString()).isEqualTo(name);
    assertThat(queue.get("vhost").getAsString()).isEqualTo(name);
    assertThat(done("vhost", "delete", "--", name).lines())
        .satisfiesExactly(
            line -> assertThat(line).isEqualTo("vhost " + name + " is deleted"),
            line -> assertThat(line).matches("to undo this: quorate trash restore --id d-[0-9]+"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-x", "-high", "-Very", "--plna"})
  void aDashWithoutItsMarkIsRefusedWithAdvice(String name) {
    Result result = quorate("queue", "delete", name);
    assertThat(result.code()).isEqualTo(2);
    assertThat(result.err()).contains("write -- before a name that begins with a dash");
  }

  @Test
  void aMissingValueDoesNotSwallowTheNextOption() {
    Result result = quorate("connection", "close", "--of-user=guest", "--reason", "--plan");
    assertThat(result.code()).isEqualTo(2);
    assertThat(result.err()).contains("write = between an option and a value");
  }

  @Test
  void jsonEscapesWhatTablesEscape() {
    String name = "a\u202e\u009b\u007f\u200b\u2066" + Character.toString(0xe0041) + "ä😀";
    String escaped = "\"a\\u202e\\u009b\\u007f\\u200b\\u2066\\udb40\\udc41ä😀\"";
    done("queue", "declare", name);
    assertThat(json(escaped).getAsString()).isEqualTo(name);
    assertThat(done("queue", "list", "--output=json")).contains(escaped);
    assertThat(quorate("definitions", "export").out())
        .contains("\"a\\u202e\\u009b")
        .doesNotContain("\u200b");
  }

  @ParameterizedTest
  @ValueSource(strings = {"apple tree ", " apple tree", "apple tree\t", "apple tree\u00a0"})
  void aSpaceAtAnEndOfAPasswordIsKeptAndNamed(String password) throws Exception {
    Path file = Files.writeString(directory.resolve("password"), password + "\r\n");
    done("user", "delete", "anna");
    Result result = quorate("user", "add", "anna", "--password-file", file.toString());
    assertThat(result.code()).isZero();
    assertThat(result.err())
        .contains(file + " begins or ends with a space")
        .doesNotContain("apple");
    done("user", "grant", "anna", "/");
    login("anna", password).close();
  }

  @Test
  void allConnectionsOfAUserAreClosed() throws Exception {
    Path file = Files.writeString(directory.resolve("mailer"), "apple tree\n");
    done("user", "add", "mailer", "--password-file", file.toString());
    done("user", "grant", "mailer", "/");
    CompletableFuture<Exception> closed = new CompletableFuture<>();
    login("mailer", "apple tree").addShutdownListener(closed::complete);
    assertThat(done("connection", "close", "--of-user", "mailer"))
        .isEqualTo("1 connection closed\n");
    assertThat(closed.get()).hasMessageContaining("CONNECTION_FORCED");
    assertThat(connection.isOpen()).isTrue();
  }

  private static Connection login(String user, String password) throws Exception {
    ConnectionFactory factory = new ConnectionFactory();
    factory.setPort(nodes.node(1).amqpPort());
    factory.setUsername(user);
    factory.setPassword(password);
    factory.setAutomaticRecoveryEnabled(false);
    return factory.newConnection();
  }
}
