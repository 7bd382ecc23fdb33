package io.quorate.node;

import static io.quorate.node.NodeFixture.awaitAsserted;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Who gets names at the port for metrics. A proxy's header puts the test on another machine. */
@Tag("metrics")
@Timeout(180)
class MetricsLoginTest {

  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final String SCRAPER = "scraper:secret";
  private static final List<String> OF_QUEUES =
      List.of("/metrics/per-object", "/metrics/detailed?family=queue_coarse_metrics");

  @TempDir Path directory;

  private TestNodes nodes;
  private ApiCalls api;

  @AfterEach
  void stop() {
    nodes.close();
  }

  @Test
  void withoutALoginAnotherMachineGetsAllButTheNames() throws Exception {
    start(1, "sums");
    api.succeed("PUT", "vhost-limits/anna/max-bytes", "{'value':1000000}");
    api.succeed(
        "PUT",
        "parameters/shovel/anna/anna",
        "{'value':{'src-uri':'amqp:///anna','src-queue':'anna.in','dest-uri':'amqp://127.0.0.1:1'}}");
    api.succeed(
        "POST",
        "exchanges/anna/amq.default/publish",
        "{'routing_key':'anna','payload':'x','payload_encoding':'string','properties':{}}");
    awaitAsserted(() -> assertThat(local("/health/cluster")).contains("bridge_failed", "anna"));
    awaitAsserted(
        () ->
            assertThat(local("/metrics"))
                .contains("quorate_vhost_max_bytes{", "quorate_messages_ready 1.0"));
    assertThat(api.get("quorate/v1/findings").toString()).doesNotContain("scraper_without_login");

    Set<String> sums = metricsOf(local("/metrics").replaceAll("(?m)^.*vhost=.*$", ""));
    awaitAsserted(() -> assertThat(metricsOf(remote("/metrics", "").body())).containsAll(sums));
    assertThat(remote("/metrics", "").body())
        .contains("rabbitmq_queue_messages_ready 1.0", "quorate_troubled_queues{kind=\"growing\"}")
        .doesNotContain("anna");
    assertThat(remote("/health/cluster", "").body())
        .contains("bridge_failed")
        .doesNotContain("anna");
    for (String path : OF_QUEUES) {
      assertThat(local(path)).contains("anna");
      assertThat(remote(path, "").statusCode()).isEqualTo(401);
      assertThat(remote(path, "").headers().firstValue("www-authenticate")).isPresent();
    }
    assertThat(api.get("quorate/v1/findings").toString())
        .containsPattern("scraper_without_login[^}]*: 127.0.0.1");
  }

  @Test
  void theSumsCountTheProblemsOfQueues() throws Exception {
    start(1, "sums");
    api.succeed(
        "PUT",
        "queues/anna/anna.full",
        "{'durable':true,'arguments':{'x-max-length':1,'x-overflow':'reject-publish'}}");
    awaitAsserted(
        () -> {
          api.send(
              "POST",
              "exchanges/anna/amq.default/publish",
              "{'routing_key':'anna.full','payload':'x','payload_encoding':'string','properties':{}}");
          return assertThat(remote("/metrics", "").body())
              .contains(
                  "quorate_troubled_queues{kind=\"refusing\"} 1.0",
                  "quorate_troubled_queues_ready{kind=\"refusing\"} 1.0",
                  "quorate_troubled_queues{kind=\"old_messages\"} 0.0")
              .doesNotContain("anna");
        });
  }

  @Test
  void namesNeedTheRightPasswordAndTheTag() throws Exception {
    start(1, "sums");
    addUser("viewer", "management");

    for (String path : List.of("/metrics", OF_QUEUES.get(0), OF_QUEUES.get(1))) {
      awaitAsserted(() -> assertThat(remote(path, SCRAPER).body()).contains("queue=\"anna\""));
      awaitStatus(path, "scraper:wrong", 401);
      awaitStatus(path, "viewer:secret", 403);
    }
    awaitStatus("/metrics", "guest:guest", 401);
    awaitStatus("/health/cluster", "scraper:wrong", 401);
    awaitStatus("/health/live", "scraper:wrong", 200);
    assertThat(api.get("quorate/v1/findings").toString()).doesNotContain("scraper_without_login");

    api.succeed("DELETE", "users/scraper", "");
    assertThat(remote("/metrics", SCRAPER).body()).doesNotContain("anna");
    awaitStatus("/metrics", SCRAPER, 401);
  }

  @Test
  void withoutAMajorityALoginGetsTheSums() throws Exception {
    start(2, "sums");
    api.succeed("PUT", "vhost-limits/anna/max-bytes", "{'value':1000000}");
    awaitAsserted(() -> assertThat(remote("/metrics", SCRAPER).body()).contains("anna"));

    nodes.node(2).close();

    awaitStatus(OF_QUEUES.get(0), SCRAPER, 503);
    assertThat(remote("/metrics", SCRAPER).body())
        .contains("quorate_ready ")
        .doesNotContain("anna");
    assertThat(local("/metrics")).contains("anna");
    awaitStatus("/metrics", "scraper:wrong", 401);
  }

  @Test
  void aSettingOpensTheNamesAsInRabbitMq() throws Exception {
    start(1, "names");
    for (String login : List.of("", "scraper:wrong")) {
      awaitAsserted(() -> assertThat(remote(OF_QUEUES.get(0), login).body()).contains("anna"));
    }
    assertThat(api.get("quorate/v1/findings").toString()).doesNotContain("scraper_without_login");
  }

  private void start(int count, String anonymous) throws Exception {
    // The tests wait for the next sample.
    Map<String, String> settings =
        Map.of(
            "metrics.interval",
            "100ms",
            "metrics.anonymous",
            anonymous,
            "replication",
            "1",
            "bridge.allow",
            "127.0.0.0/8:1");
    nodes = TestNodes.start(directory, count, settings);
    api = new ApiCalls(nodes.api(1), "guest:guest");
    addUser("scraper", "monitoring");
    api.succeed("PUT", "vhosts/anna", "");
    api.succeed("PUT", "permissions/anna/guest", "{'configure':'.*','write':'.*','read':'.*'}");
    api.succeed("PUT", "queues/anna/anna", "{'durable':true}");
  }

  private void addUser(String name, String tag) throws Exception {
    String hash = ApiCalls.quickHash("secret");
    api.succeed("PUT", "users/" + name, "{'password_hash':'%s','tags':'%s'}".formatted(hash, tag));
  }

  private static Set<String> metricsOf(String page) {
    return page.lines()
        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
        .map(line -> line.replaceFirst("[{ ].*", ""))
        .collect(Collectors.toSet());
  }

  /** A node that is slow to confirm a login answers with the sums meanwhile. */
  private void awaitStatus(String path, String login, int status) {
    awaitAsserted(() -> assertThat(remote(path, login).statusCode()).as(path).isEqualTo(status));
  }

  private String local(String path) throws Exception {
    return HTTP.send(request(path).build(), HttpResponse.BodyHandlers.ofString()).body();
  }

  private HttpResponse<String> remote(String path, String login) throws Exception {
    HttpRequest.Builder request = request(path).header("x-forwarded-for", "192.0.2.7");
    if (!login.isEmpty()) {
      request.header("authorization", NodeFixture.basic(login));
    }
    return HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(
        URI.create("http://127.0.0.1:" + nodes.node(1).httpPort() + path));
  }
}
