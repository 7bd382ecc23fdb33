package io.quorate.node;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import java.net.Socket;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Requests that scripts send to RabbitMQ, and that a strict server would refuse. */
@Tag("admin")
@Timeout(120)
class HttpRequestsTest {

  @TempDir static Path directory;

  private static TestNodes nodes;
  private static ApiCalls api;

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of());
    api = new ApiCalls(nodes.api(1), "guest:guest");
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @Test
  void aBodyIsJsonWhateverItsTypeSays() throws Exception {
    api.succeed("PUT", "queues/%2F/typed", "");
    String payload = "ä=100% b&".repeat(300);
    String message = "{\"routing_key\": \"typed\", \"payload\": \"%s\"}".formatted(payload);
    String publish = "exchanges/%2F//publish";
    for (String type :
        List.of(
            "application/x-www-form-urlencoded; charset=utf-8",
            "multipart/form-data",
            "text/plain; charset=unheard-of",
            "text/plain; charset=ISO-8859-1")) {
      byte[] body = message.getBytes(UTF_8);
      assertThat(api.send("POST", publish, type, body).body()).isEqualTo("{\"routed\":true}");
      assertThat(api.succeed("POST", "queues/%2F/typed/get", "{'ackmode': 'ack_requeue_false'}"))
          .contains(payload);
    }
    assertThat(
            api.send(
                    "POST", publish, "text/plain; charset=ISO-8859-1", message.getBytes(ISO_8859_1))
                .body())
        .contains("the text is not UTF-8");
  }

  @Test
  void aMessageMayHaveUnknownPropertiesAndWrappedBase64() throws Exception {
    api.succeed("PUT", "queues/%2F/wrapped", "");
    api.succeed(
        "POST",
        "exchanges/%2F/amq.default/publish",
        "{'routing_key': 'wrapped', 'payload': 'YWJj\\nYWJj\\n', 'payload_encoding': 'base64',"
            + " 'properties': {'colour': 'red', 'headers': [], 'type': 't'}}");

    assertThat(api.succeed("POST", "queues/%2F/wrapped/get", "{'count': 0}")).isEqualTo("[]");
    assertThat(api.succeed("POST", "queues/%2F/wrapped/get", "{'count': -1}"))
        .contains("abcabc", "\"type\":\"t\"")
        .doesNotContain("colour");
  }

  @Test
  void aBrokenEscapeIsTheFaultOfTheClient() throws Exception {
    for (String path : List.of("/api/queues/%2F/%ZZ", "/api/queues?name=100%", "/%")) {
      try (Socket socket = new Socket("127.0.0.1", nodes.node(1).apiPort())) {
        String request = "GET " + path + " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n";
        socket.getOutputStream().write(request.getBytes(UTF_8));
        assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8))
            .startsWith("HTTP/1.1 400")
            .contains("two hexadecimal digits");
      }
    }
  }

  @Test
  void aHashOfTheApiLetsAUserLogIn() throws Exception {
    String hash = api.get("auth/hash_password/apple%20tree").get("ok").getAsString();
    api.succeed("PUT", "users/old", "{'password_hash': '" + hash + "', 'administrator': true}");

    assertThat(new ApiCalls(nodes.api(1), "old:apple tree").status("GET", "users")).isEqualTo(200);
    assertThat(api.status("GET", "topic-permissions/%2F/old")).isEqualTo(404);
  }

  @Test
  void aBindingIsFoundByTheKeysOfRabbitMqAndOfTheFirstRelease() throws Exception {
    String between = "bindings/%2F/e/amq.topic/e/amq.fanout";
    api.succeed("POST", between, "{'routing_key': 'a b.*'}");

    assertThat(api.get(between + "/a%2Bb.%252A").get("properties_key").getAsString())
        .isEqualTo("a+b.%2A");
    assertThat(api.status("DELETE", between + "/a%2520b.*")).isEqualTo(204);
  }

  @Test
  void aGlobalParameterIsIgnoredUnlessItKeepsClientsApart() throws Exception {
    assertThat(api.send("PUT", "cluster-name", "{'name': 'x'}").headers().map())
        .containsKey("quorate-warnings");
    assertThat(api.send("PUT", "global-parameters/mqtt_default_vhosts", "{'value': {}}").body())
        .contains("bad_request", "VHOST:USER");
  }

  /** The creator gets permissions, while a deletion takes others from the same user. */
  @Test
  void virtualHostsAreCreatedWhileOthersAreDeleted() throws Exception {
    List<Callable<String>> scripts = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      String vhost = "vhosts/brief" + i;
      scripts.add(() -> api.succeed("PUT", vhost, "") + api.succeed("DELETE", vhost, ""));
    }
    ExecutorService threads = Executors.newFixedThreadPool(6);
    try {
      for (Future<String> script : threads.invokeAll(scripts)) {
        assertThat(script.get()).isEmpty();
      }
    } finally {
      threads.shutdown();
    }
  }

  @Test
  void theFlagThatNServiceBusNeedsIsEnabled() throws Exception {
    assertThat(api.succeed("GET", "feature-flags?columns=name,state", ""))
        .contains("{\"name\":\"stream_queue\",\"state\":\"enabled\"}");
  }

  @Test
  void eachBindingIsDeletedByItsOwnKeyAndByNoOther() throws Exception {
    api.succeed("PUT", "queues/%2F/signs", "");
    String between = "bindings/%2F/e/amq.headers/q/signs";
    for (String key :
        List.of(
            "", "~", "%7E", "a~", "a%2Bb", "a+b", "a b", "a%20b", "a.*", "a/b", "50%", "grün")) {
      for (String arguments : List.of("{}", "{'n': 1}")) {
        api.succeed(
            "POST", between, "{'routing_key': '%s', 'arguments': %s}".formatted(key, arguments));
      }
    }
    List<JsonElement> all = list(between);
    assertThat(all).hasSize(24);
    for (JsonElement binding : all) {
      String key = binding.getAsJsonObject().get("properties_key").getAsString();
      String path = between + "/" + URLEncoder.encode(key, UTF_8);
      assertThat(api.status("DELETE", path)).as(key).isEqualTo(204);
      assertThat(api.status("DELETE", path)).as(key).isEqualTo(404);
      assertThat(list(between)).hasSize(23).doesNotContain(binding);
      api.succeed("POST", between, binding.toString());
    }
  }

  private static List<JsonElement> list(String path) throws Exception {
    return JsonParser.parseString(api.succeed("GET", path, "")).getAsJsonArray().asList();
  }
}
