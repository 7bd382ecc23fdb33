package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The console below a path prefix, behind a balancer that gives each request to another node. */
@Tag("admin")
@Timeout(180)
class BehindProxyTest {

  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final String WHO = "/mq/api/whoami";
  private static final String OWN = "/mq/api/quorate/v1/";

  @TempDir static Path directory;

  private static TestNodes nodes;

  @BeforeAll
  static void start() throws Exception {
    nodes =
        TestNodes.start(
            directory,
            2,
            Map.of("api.path-prefix", "mq/", "replication", "1", "link.timeout", "10s"));
  }

  @AfterAll
  static void stop() {
    nodes.close();
  }

  @Test
  void everythingIsBelowThePrefix() throws Exception {
    ApiCalls api = new ApiCalls(nodes.api(1).replace("/api/", "/mq/api/"), "guest:guest");
    assertThat(api.status("GET", "overview")).isEqualTo(200);
    assertThat(api.status("GET", "exchanges/%2F//bindings/source")).isEqualTo(200);
    assertThat(send(1, "GET", "/api/overview", "").statusCode()).isEqualTo(404);
    assertThat(send(1, "GET", "/mq/", "").body())
        .contains("\"./console.js\"")
        .doesNotContain("=\"/");
    assertThat(send(1, "GET", "/mq/console.js", "").statusCode()).isEqualTo(200);
    for (String path : List.of("/", "/mq")) {
      assertThat(send(1, "GET", path, "").headers().firstValue("location")).hasValue("/mq/");
    }
  }

  @Test
  void aLoginAndALogoutCountAtEveryNode() throws Exception {
    for (String logout : List.of("session", "sign-on")) {
      String cookie = logIn();
      // Nodes accept clients before all links are up.
      while (send(2, "GET", WHO, cookie).statusCode() != 200) {
        Thread.sleep(50);
      }
      assertThat(send(2, "GET", WHO, cookie).body()).contains("guest");
      for (String wrong :
          List.of(
              cookie.replace("=1.", "=2."),
              cookie.replace("=1.", "=9."),
              "quorate-session=1." + "a".repeat(43))) {
        assertThat(send(2, "GET", WHO, wrong).statusCode()).as(wrong).isEqualTo(401);
      }
      assertThat(send(2, "DELETE", OWN + logout, cookie).statusCode()).isLessThan(300);
      assertThat(send(1, "GET", WHO, cookie).statusCode()).isEqualTo(401);
      assertThat(send(2, "GET", WHO, cookie).statusCode()).isEqualTo(401);
    }
  }

  @Test
  void aLogoutEndsOnlyItsOwnSessionWhichThenSaysWhy() throws Exception {
    String one = logIn();
    String other = logIn();
    while (send(2, "GET", WHO, one).statusCode() != 200) {
      Thread.sleep(50);
    }
    assertThat(send(2, "DELETE", OWN + "sign-on", one).statusCode()).isEqualTo(200);
    assertThat(send(2, "GET", WHO, one).body()).contains("session_ended", "has logged out");
    assertThat(send(2, "GET", WHO, other).statusCode()).isEqualTo(200);
  }

  private static String logIn() throws Exception {
    String header =
        new ApiCalls(nodes.api(1).replace("/api/", OWN), "guest:guest")
            .send("POST", "session", "")
            .headers()
            .firstValue("set-cookie")
            .orElseThrow();
    assertThat(header).contains("; Path=/mq/;");
    return header.substring(0, header.indexOf(';'));
  }

  private static HttpResponse<String> send(int node, String method, String path, String cookie)
      throws Exception {
    return HTTP.send(
        HttpRequest.newBuilder(URI.create(nodes.api(node)).resolve(path))
            .headers("cookie", cookie, "x-quorate-console", "1")
            .method(method, HttpRequest.BodyPublishers.noBody())
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }
}
