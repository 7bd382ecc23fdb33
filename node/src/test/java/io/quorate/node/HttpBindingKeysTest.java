package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The last part of a binding's URL names that binding, however a client has escaped it. */
@Tag("admin")
class HttpBindingKeysTest {
  private static final List<String> PIECES =
      List.of("", "a", "+", " ", "%", "%2B", "~", ".", "..", "*", "#", "/", "?", "\\", "ü", "\n");

  /** The last two look the same in JSON. */
  private static final List<Map<String, Object>> ARGUMENTS =
      List.of(Map.of(), Map.of("n", 1), Map.of("n", new Date(1_000)));

  @TempDir static Path directory;
  private static TestNodes nodes;
  private static ApiCalls api;
  private static int count;
  private String name;

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of());
    api = new ApiCalls(nodes.api(1), "guest:guest");
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @BeforeEach
  void declare() throws Exception {
    name = "end" + ++count;
    api.succeed("PUT", "queues/%2F/" + name, "");
    api.succeed("PUT", "exchanges/%2F/" + name, "{'type':'fanout'}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"q", "e"})
  void aListedKeyReadsAndDeletesItsBindingAndNoOther(String kind) throws Exception {
    Random random = new Random(kind.hashCode());
    try (Connection connection = nodes.connect(1)) {
      Channel channel = connection.createChannel();
      for (String piece : PIECES) {
        String longer =
            random
                .ints(3, 0, PIECES.size())
                .mapToObj(PIECES::get)
                .collect(Collectors.joining("", piece, ""));
        for (String key : List.of(piece, longer)) {
          bind(channel, kind, key, ARGUMENTS.subList(0, 2));
          deleteAll(between(kind), random);
          for (String similar : List.of(key, key.replace('+', ' '), encode(key))) {
            bind(channel, kind, similar, ARGUMENTS.subList(0, 1 + random.nextInt(3)));
          }
          deleteAll(between(kind), random);
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "a+b, a%2Bb, a%2Bb a%252Bb",
    "a b, a+b, a+b a%2Bb a%20b a%2520b",
    "a+b c, a%2Bb+c, a%2Bb%20c a%252Bb%2Bc a%2Bb%2520c",
    "a%41, a%2541, a%2541 a%252541",
    "50%, 50%25, 50%25 50%2525",
    "a.*.#, a.%2A.%23, a.*.%23 a.%2A.%23 a.*.%2523 a.%252A.%2523",
    "a~, a%7E, a~ a%7E a%257E",
    "~, %7E, %257E",
    "'', ~, ~ %7E"
  })
  void aKeyIsFoundHoweverAClientEscapesIt(String routingKey, String listed, String spellings)
      throws Exception {
    for (String spelling : spellings.split(" ", -1)) {
      post(routingKey);
      assertThat(list(between("q"))).map(HttpBindingKeysTest::keyOf).containsExactly(listed);
      assertThat(api.status("DELETE", between("q") + "/" + spelling)).as(spelling).isEqualTo(204);
      assertThat(list(between("q"))).isEmpty();
    }
  }

  @Test
  void aUrlThatFitsTwoBindingsIsReadAsInRabbitMq() throws Exception {
    post("a+b");
    assertThat(api.status("DELETE", between("q") + "/a+b")).isEqualTo(404);
    post("a b");
    assertThat(api.get(between("q") + "/a%2Bb").get("routing_key").getAsString()).isEqualTo("a b");
  }

  @Test
  void theLocationOfANewBindingLeadsToIt() throws Exception {
    for (String key : List.of("a b", "a+b", "a%2Bb", "", "~", ".", "..")) {
      JsonObject found = api.get("bindings/%2F/e/amq.direct/q/" + post(key));
      assertThat(found.get("routing_key").getAsString()).isEqualTo(key);
    }
  }

  private void bind(Channel channel, String kind, String key, List<Map<String, Object>> tables)
      throws Exception {
    for (Map<String, Object> arguments : tables) {
      if (kind.equals("q")) {
        channel.queueBind(name, "amq.direct", key, arguments);
      } else {
        channel.exchangeBind(name, "amq.direct", key, arguments);
      }
    }
  }

  /** The keys come from one list, so each must stay valid while the other bindings go. */
  private static void deleteAll(String between, Random random) throws Exception {
    List<JsonObject> left = new ArrayList<>(list(between));
    assertThat(left).isNotEmpty();
    Collections.shuffle(left, random);
    while (!left.isEmpty()) {
      JsonObject binding = left.remove(0);
      List<String> urls =
          List.of(between + "/" + keyOf(binding), between + "/" + encode(keyOf(binding)));
      for (String url : urls) {
        assertThat(describe(api.get(url))).as(url).isEqualTo(describe(binding));
      }
      api.succeed("DELETE", urls.get(random.nextInt(urls.size())), "");
      for (String url : urls) {
        assertThat(api.status("DELETE", url)).as(url).isEqualTo(404);
      }
    }
    assertThat(list(between)).isEmpty();
  }

  /** Returns the header {@code Location}. */
  private String post(String routingKey) throws Exception {
    return api.send("POST", between("q"), "{'routing_key':'" + routingKey + "'}")
        .headers()
        .firstValue("Location")
        .orElseThrow();
  }

  private String between(String kind) {
    return "bindings/%2F/e/amq.direct/" + kind + "/" + name;
  }

  private static List<JsonObject> list(String path) throws Exception {
    return JsonParser.parseString(api.succeed("GET", path, "")).getAsJsonArray().asList().stream()
        .map(JsonElement::getAsJsonObject)
        .toList();
  }

  private static String keyOf(JsonObject binding) {
    return binding.get("properties_key").getAsString();
  }

  private static String describe(JsonObject binding) {
    return binding.get("routing_key") + " " + binding.get("arguments");
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, UTF_8).replace("+", "%20");
  }
}
