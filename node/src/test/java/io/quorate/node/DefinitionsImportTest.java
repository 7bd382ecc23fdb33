package io.quorate.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16BE;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import io.quorate.admin.cli.Quorate;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Files of definitions as people write and save them, by each way into a cluster. */
@Tag("admin")
@Timeout(180)
class DefinitionsImportTest {

  enum Entrance {
    CURL_DATA,
    CURL_FORM,
    COMMAND_LINE
  }

  private static final String ORDERS = "'queues': [{'vhost': 'shop', 'name': 'Aufträge'}]";
  private static final String BILLING =
      "'users': [{'name': 'billing', 'tags': ['management'], 'password_hash':"
          + " 'c2FsdGnY4LsngUqZlufTSymP5j6WXHMEX4lb2GKVRSTDbO+5\\n'}]";

  /** The third line of a file, and the refusal of that file. */
  private static final Map<String, String> MISTAKES =
      Map.ofEntries(
          Map.entry("'users': [{'name': 'a'},]", "line 3, column 24: a comma before a closing"),
          Map.entry("'users': [],", "line 3, column 12: a comma before a closing"),
          Map.entry("// later\n'users': []", "line 3, column 1: a comment"),
          Map.entry("'users': [] # none", "line 3, column 13: a comment"),
          Map.entry("“users”: []", "line 3, column 1: expected a plain double quote"),
          Map.entry("'users':\u00a0[]", "line 3, column 9: the special blank U+00A0"),
          Map.entry("users: []", "line 3, column 1: expected a name or a value"),
          Map.entry("'users': [] 'queues': []", "line 3, column 13: expected a comma"),
          Map.entry("'users' []", "line 3, column 9: expected a colon"),
          Map.entry("'policies': [{'pattern': 'a\\.'}]", "line 3, column 28: a single backslash"),
          Map.entry("'users': [{'name': 'a}]", "a line break or a tab in a string"),
          Map.entry("'users': {'a': []", "the text ends before a closing"),
          Map.entry("'users': []} {", "line 3, column 14: more text after the last bracket"),
          Map.entry("'queues': {'name': 'q'}", "'queues' is not a list: expected [ … ] (line 3)"),
          Map.entry(
              "'users': [{'name': 'a', 'password_hash': '?'}]",
              "users[0]: invalid 'password_hash': expected base64 (line 3)"),
          Map.entry(
              "'policies': [{'vhost': 'shop', 'name': 'p', 'pattern': '', 'priority': 'high'}]",
              "invalid 'priority': expected an integer, got \"high\" (line 3)"),
          Map.entry(
              "'bindings': [{'vhost': 'shop', 'source': 'amq.topic', 'destination': 'order'}]",
              "no queue 'order' in vhost 'shop' (line 3)"));

  @TempDir static Path directory;

  private static TestNodes nodes;
  private static ApiCalls api;

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of());
    api = new ApiCalls(nodes.api(1), "guest:guest");
  }

  @AfterEach
  void deleteTheShop() throws Exception {
    assertThat(api.status("DELETE", "vhosts/shop")).isIn(204, 404);
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  private static String file(String sections) {
    return "{\n'vhosts': [{'name': 'shop'}],\n%s\n}\n".formatted(sections).replace('\'', '"');
  }

  /** Returns the refusal; empty if the file was imported. */
  private static String submit(Entrance entrance, byte[] file) throws Exception {
    if (entrance == Entrance.COMMAND_LINE) {
      Path path = Files.write(directory.resolve("shop.json"), file);
      StringWriter text = new StringWriter();
      int code =
          Quorate.run(
              new String[] {"definitions", "import", path.toString()},
              new PrintWriter(text),
              new PrintWriter(text),
              Map.of(Quorate.ENVIRONMENT_VARIABLE, "127.0.0.1:" + nodes.node(1).adminPort()));
      return code == 0 ? "" : text.toString();
    }
    String form =
        "--x\r\nContent-Disposition: form-data; name=\"note\"; filename=\"file\"\r\n\r\n{\r\n"
            + "--x\r\nContent-Disposition: form-data; name=\"file\"; filename=\"shop.json\"\r\n"
            + "Content-Type: application/octet-stream\r\n\r\n%s\r\n--x--\r\n";
    HttpResponse<String> reply =
        entrance == Entrance.CURL_DATA
            ? api.send("POST", "definitions", "application/x-www-form-urlencoded", file)
            : api.send(
                "POST",
                "definitions",
                "multipart/form-data; boundary=x",
                form.formatted(new String(file, ISO_8859_1)).getBytes(ISO_8859_1));
    assertThat(reply.statusCode()).isIn(204, 400);
    return reply.statusCode() == 204
        ? ""
        : JsonParser.parseString(reply.body()).getAsJsonObject().get("reason").getAsString();
  }

  private static void load(Entrance entrance, String sections) throws Exception {
    assertThat(submit(entrance, file(sections).getBytes(UTF_8))).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void everyFormOfUnicodeGivesTheSameQueue(Entrance entrance) throws Exception {
    String plain = file(ORDERS);
    String windows = "\uFEFF" + plain.replace("\n", "\r\n");
    for (byte[] saved :
        List.of(
            plain.getBytes(UTF_8),
            windows.getBytes(UTF_8),
            windows.getBytes(UTF_16LE),
            windows.getBytes(UTF_16BE),
            plain.getBytes(UTF_16LE),
            windows.getBytes("UTF-32LE"),
            plain.getBytes("UTF-32BE"))) {
      assertThat(submit(entrance, saved)).isEmpty();
      assertThat(api.succeed("GET", "queues/shop?columns=name", ""))
          .isEqualTo("[{\"name\":\"Aufträge\"}]");
      deleteTheShop();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aMistakeIsRefusedWithItsLineAndItsCause(Entrance entrance) throws Exception {
    for (Map.Entry<String, String> mistake : MISTAKES.entrySet()) {
      for (String lineEnd : List.of("\n", "\r\n")) {
        assertThat(submit(entrance, file(mistake.getKey()).replace("\n", lineEnd).getBytes(UTF_8)))
            .as(mistake.getKey())
            .contains(mistake.getValue())
            .doesNotContainIgnoringCase("gson", "JsonReader", "Exception", "path $");
      }
    }
    assertThat(submit(entrance, file(ORDERS).getBytes("windows-1252")))
        .contains("line 3: the text is not UTF-8");
    assertThat(api.status("GET", "vhosts/shop")).isEqualTo(404);
  }

  @Test
  void theCommandLineNamesTheFile() throws Exception {
    assertThat(submit(Entrance.COMMAND_LINE, "[]".getBytes(UTF_8)))
        .contains("shop.json: ", "line 1, column 1: expected {");
  }

  @ParameterizedTest
  @EnumSource
  void whatRabbitMqTakesHasItsEffect(Entrance entrance) throws Exception {
    load(
        entrance,
        BILLING
            + """
            , 'rabbit_version': null,
            'queues': [
              {'vhost': 'shop', 'name': 'orders', 'arguments': {'x-queue-type': 'undefined'}},
              {'vhost': 'shop', 'name': 'parked.orders',
               'arguments': {'x-queue-type': 'quorum', 'x-max-in-memory-length': 0}}],
            'policies': [
              {'vhost': 'shop', 'name': 'short', 'pattern': '.*', 'definition': {'max-length': 1}},
              {'vhost': 'shop', 'name': 'shared', 'pattern': '^(?!parked\\\\.)', 'priority': 5.0,
               'definition': {'federation-upstream-set': 'all'}}]""");

    assertThat(api.get("queues/shop/orders?columns=type,policy").toString())
        .isEqualTo("{\"type\":\"classic\",\"policy\":\"shared\"}");
    assertThat(api.get("queues/shop/parked.orders?columns=type,policy").toString())
        .isEqualTo("{\"type\":\"quorum\",\"policy\":\"short\"}");
    assertThat(new ApiCalls(nodes.api(1), "billing:apple tree").status("GET", "whoami"))
        .isEqualTo(200);
    api.succeed("DELETE", "users/billing", "");
  }

  @ParameterizedTest
  @EnumSource
  void aFractionalPriorityAndABindingToTheTraceExchangeAreAccepted(Entrance entrance)
      throws Exception {
    load(
        entrance,
        """
        'vhosts': [{'name': 'shop'}],
        'queues': [{'vhost': 'shop', 'name': 'log'}],
        'bindings': [{'vhost': 'shop', 'source': 'amq.rabbitmq.trace', 'destination': 'log',
                      'destination_type': 'queue', 'routing_key': '#'}],
        'policies': [{'vhost': 'shop', 'name': 'half', 'pattern': 'log', 'priority': 0.5,
                      'definition': {'max-length': 1}}]""");

    assertThat(api.get("policies/shop/half").get("priority").getAsInt()).isEqualTo(1);
    assertThat(api.status("GET", "bindings/shop/e/amq.rabbitmq.trace/q/log/%23")).isEqualTo(200);
  }

  @ParameterizedTest
  @EnumSource
  void aVirtualHostIsProtectedUntilThatIsRevoked(Entrance entrance) throws Exception {
    load(entrance, "'vhosts': [{'name': 'shop', 'metadata': {'protected_from_deletion': true}}]");
    assertThat(api.status("DELETE", "vhosts/shop")).isEqualTo(412);
    assertThat(api.status("DELETE", "vhosts/shop/deletion/protection")).isEqualTo(204);
    assertThat(api.status("POST", "vhosts/shop/deletion/protection")).isEqualTo(204);
    assertThat(api.get("vhosts/shop").get("protected_from_deletion").getAsBoolean()).isTrue();
    assertThat(api.status("DELETE", "vhosts/shop")).isEqualTo(412);
    assertThat(api.status("DELETE", "vhosts/shop/deletion/protection")).isEqualTo(204);
  }

  @Test
  void aNodeStartsWithAFileOfPowerShellButNotWithAMistake(@TempDir Path other) throws Exception {
    Path path = other.resolve("shop.json");
    Map<String, String> settings = Map.of("definitions.file", path.toString());
    Files.writeString(path, file("'users': [],"));
    assertThatThrownBy(() -> TestNodes.start(other.resolve("refused"), 1, settings))
        .hasMessageContainingAll("shop.json", "line 3, column 12: a comma before a closing");

    String monitoring = BILLING.replace("management", "monitoring");
    Files.writeString(path, "\uFEFF" + file(ORDERS + ",\r\n" + monitoring), UTF_16LE);
    try (TestNodes started = TestNodes.start(other.resolve("taken"), 1, settings)) {
      assertThat(new ApiCalls(started.api(1), "billing:apple tree").succeed("GET", "queues", ""))
          .contains("\"Aufträge\"");
    }
  }
}
