package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Shovels and federation in the command line, the HTTP API and definitions. */
@Tag("shovels")
@Timeout(180)
class BridgeAdministrationTest {

  private static final String SECRET = "hunter2";

  @TempDir static Path directory;

  private static TestNodes nodes;
  private static Connection connection;
  private static Channel channel;
  private static ApiCalls api;
  private static ApiCalls policymaker;
  private static CommandCalls quorate;

  /** Of the node itself. No bridge connects to it, since {@code bridge.allow} is empty. */
  private static String remote;

  @BeforeAll
  static void start() throws Exception {
    nodes = TestNodes.start(directory, 1, Map.of("cluster.name", "here"));
    connection = nodes.connect(1);
    channel = connection.createChannel();
    channel.confirmSelect();
    api = new ApiCalls(nodes.api(1), "guest:guest");
    quorate = new CommandCalls(nodes.node(1));
    remote = "amqp://app:%s@127.0.0.1:%d".formatted(SECRET, nodes.node(1).amqpPort());
    api.succeed("PUT", "users/maker", "{'password': 'maker', 'tags': 'policymaker,monitoring'}");
    api.succeed("PUT", "permissions/%2F/maker", "{'configure':'.*','write':'.*','read':'^open'}");
    policymaker = new ApiCalls(nodes.api(1), "maker:maker");
  }

  @AfterAll
  static void stop() {
    connection.abort();
    nodes.close();
  }

  private static void fill(String queue, int messages) throws Exception {
    channel.queueDeclare(queue, true, false, false, null);
    for (int i = 0; i < messages; i++) {
      channel.basicPublish("", queue, null, Integer.toString(i).getBytes(UTF_8));
    }
    channel.waitForConfirmsOrDie(60_000);
  }

  private static String await(String path, String part) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    String body;
    while (!(body = api.send("GET", path, "").body()).contains(part)) {
      assertThat(System.nanoTime() - deadline).as("%s in %s", part, body).isNegative();
      Thread.sleep(50);
    }
    return body;
  }

  private static String shovel(String from, String uri) {
    return "{'value': {'src-uri':'amqp://', 'src-queue':'%s', 'dest-uri':'%s', 'dest-queue':'out'}}"
        .formatted(from, uri);
  }

  @Test
  void theListAndTheMetricsCountWhatNoQueueTakes() throws Exception {
    fill("strays", 3);
    quorate.succeed(
        "bridge set astray src-uri=amqp:// src-queue=strays dest-uri=amqp:// dest-exchange=amq.direct");
    await("shovels/vhost/%2F/astray", "\"unroutable\":3");
    assertThat(quorate.succeed("bridge list"))
        .contains("FORWARDED UNROUTABLE", "/ shovel astray running 1 0 3")
        .contains("no queue takes messages for the exchange 'amq.direct'");
    ApiCalls metrics =
        new ApiCalls("http://127.0.0.1:" + nodes.node(1).httpPort() + "/metrics", "");
    assertThat(metrics.succeed("GET", "", ""))
        .containsPattern("quorate_bridge_unroutable_messages.*astray.* 3");
    quorate.succeed("bridge delete astray");
  }

  @Test
  void theStatusNamesTheVirtualHostOfEachLocalEnd() throws Exception {
    api.succeed("PUT", "vhosts/depot", "{}");
    api.succeed("PUT", "parameters/shovel/depot/across", shovel("out", "amqp:///depot"));
    assertThat(api.succeed("GET", "shovels/depot", ""))
        .contains("\"src_vhost\":\"/\"", "\"dest_vhost\":\"depot\"");
    assertThat(quorate.succeed("bridge list")).contains("out in / ", "out in depot");
    api.succeed("PUT", "parameters/shovel/depot/across", shovel("out", remote));
    assertThat(api.succeed("GET", "shovels/depot", "")).doesNotContain("dest_vhost");
    api.succeed("DELETE", "vhosts/depot", "");
  }

  @Test
  void aShovelFromAQueueToItselfIsRefusedUnlessItEnds() {
    String set = "bridge set round --plan src-uri=amqp:// src-queue=a dest-uri=amqp:///%2F ";
    assertThat(quorate.fail(set + "dest-queue=a")).contains("destination is the source queue 'a'");
    assertThat(quorate.fail(set + "dest-exchange= dest-exchange-key=a")).contains("for ever");
    quorate.succeed(set + "dest-queue=a src-delete-after=queue-length");
  }

  @Test
  void aShovelIsSetPausedResumedAndDeleted() throws Exception {
    fill("2024", 3);
    String status = "shovels/vhost/%2F/copy";
    String set = "bridge set copy src-uri=amqp:// src-queue=2024 dest-uri=amqp:// dest-queue=2025";

    assertThat(quorate.succeed(set + " --plan")).contains("is created (only a plan)");
    assertThat(api.status("GET", status)).isEqualTo(404);
    quorate.succeed(set);
    assertThat(await(status, "\"forwarded\":3"))
        .contains("\"state\":\"running\"", "\"blocked_status\":\"running\"", "\"dynamic\"")
        .contains("\"src_queue\":\"2024\"", "\"remaining\":\"unlimited\"", "\"value\":{");
    assertThat(quorate.succeed("bridge list")).contains("/ shovel copy running 1 3");
    assertThat(quorate.succeed("bridge show copy")).contains("dest-queue=2025");

    api.succeed("PUT", "shovels/%2F/copy/pause", "");
    await(status, "\"state\":\"paused\"");
    await(status, "\"forwarded\":3");
    await("queues/%2F/2024", "\"consumers\":0");
    fill("2024", 2);
    assertThat(channel.messageCount("2024")).isEqualTo(2);
    quorate.succeed("bridge resume copy");
    await("queues/%2F/2025", "\"messages\":5");
    await(status, "\"forwarded\":5");
    assertThat(api.status("DELETE", status + "/restart")).isEqualTo(204);
    assertThat(api.status("DELETE", "shovels/vhost/%2F/none/restart")).isEqualTo(404);
    assertThat(quorate.succeed("bridge delete copy")).contains("is deleted");
    assertThat(quorate.succeed("bridge delete copy")).contains("does not exist");
    await(status, "shovel_not_found");
  }

  @Test
  void aShovelFromAnExchangeCollectsAfterItsImportOrSaysThatItDoesNot() throws Exception {
    api.succeed(
        "POST",
        "definitions",
        "{'parameters':[{'component':'shovel','vhost':'/','name':'tap','value':"
            + "{'src-uri':'amqp://','src-exchange':'amq.fanout','dest-uri':'amqp://','dest-queue':'tapped'}}]}");
    channel.basicPublish("amq.fanout", "", null, new byte[1]);
    await("queues/%2F/tapped", "\"messages\":1");

    String set = "bridge set tap src-uri=amqp:// dest-uri=amqp:// dest-queue=tapped src-exchange=";
    assertThat(quorate.succeed(set + "amq.direct")).doesNotContain("may miss");
    assertThat(quorate.succeed(set + "absent")).contains("may miss", "absent");
    quorate.succeed("bridge delete tap");
  }

  @Test
  void messagesAreMovedUpToALimit() throws Exception {
    fill("dead", 10);
    fill("alive", 0);

    quorate.succeed("queue move-messages dead alive --limit 4");
    assertThat(channel.messageCount("alive")).isEqualTo(4);
    await("queues/%2F/dead", "\"messages_ready\":6");
    quorate.succeed("queue move-messages dead alive --limit 1000");
    assertThat(channel.messageCount("alive")).isEqualTo(10);
    quorate.succeed("queue move-messages dead alive"); // an empty queue
    api.succeed("POST", "quorate/v1/queues/%2F/alive/move", "{'to': 'dead'}");
    await("queues/%2F/dead", "\"messages\":10");
    await("parameters/shovel/%2F/Move%20from%20alive", "parameter_not_found");

    assertThat(quorate.fail("queue move-messages dead typo")).contains("no queue 'typo'");
    assertThat(quorate.fail("queue move-messages dead dead")).contains("expected another queue");
    assertThat(policymaker.send("POST", "quorate/v1/queues/%2F/dead/move", "{'to':'alive'}").body())
        .contains("read access to queue 'dead'");
  }

  @Test
  void onlyAnAdministratorReadsASecret() throws Exception {
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    ((Logger) LoggerFactory.getLogger("audit")).setLevel(Level.INFO);
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    root.addAppender(log);
    String one = "parameters/shovel/%2F/far";
    List<String> seen = new ArrayList<>();
    try {
      policymaker.succeed("PUT", one, shovel("open", remote));
      seen.add(await("shovels", "bridge.allow"));
      for (String path : List.of("parameters", "parameters/shovel/%2F", "shovels/vhost/%2F/far")) {
        seen.add(api.succeed("GET", path, ""));
      }
      seen.add(policymaker.succeed("GET", one, ""));
      seen.add(quorate.succeed("bridge show far --output json"));
      seen.add(quorate.fail("bridge set bad src-uri=" + remote));
      seen.add(quorate.fail("bridge set bad " + remote));
      for (String invalid :
          List.of(
              shovel("open", remote + " x"),
              "[" + shovel("open", remote) + "]",
              "'" + remote + "'",
              "{'src-uri': '" + remote + "'}",
              "{'value': '" + remote + "'}",
              "{'value': {'src-uri': ['" + remote + "', 1]}}",
              "{'value': {'" + remote)) {
        for (String path : List.of(one, "parameters/shovels/%2F/far")) {
          assertThat(api.send("PUT", path, invalid).statusCode()).as(invalid).isEqualTo(400);
          seen.add(api.send("PUT", path, invalid).body());
        }
      }
      assertThat(api.succeed("GET", one, "")).contains(SECRET);
      assertThat(api.succeed("GET", "definitions", "")).contains(SECRET);
      api.succeed("DELETE", one, "");
    } finally {
      root.detachAppender(log);
    }
    synchronized (log) {
      log.list.forEach(event -> seen.add(event.getFormattedMessage()));
    }
    assertThat(seen)
        .anyMatch(text -> text.contains("SetParameter"))
        .noneMatch(text -> text.contains(SECRET));
  }

  @Test
  void aPolicymakerChangesOnlyBridgesAndOnlyInItsVirtualHosts() throws Exception {
    api.succeed("PUT", "vhosts/other", "{}");
    String limits = "{'value': {'max-queues': 1}}";

    assertThat(policymaker.send("PUT", "parameters/vhost-limits/%2F/limits", limits).statusCode())
        .isEqualTo(401);
    assertThat(policymaker.status("DELETE", "parameters/operator_policy/%2F/any")).isEqualTo(401);
    assertThat(policymaker.send("PUT", "parameters/shovel/other/s", limits).statusCode())
        .isEqualTo(401);
    assertThat(policymaker.status("PUT", "shovels/other/s/pause")).isEqualTo(401);
    assertThat(api.send("PUT", "parameters/migration/%2F/m", limits).body())
        .contains("unknown kind of parameter");
  }

  @Test
  void anExportAndAnImportKeepPausesAndRights() throws Exception {
    String one = "parameters/shovel/%2F/kept";
    policymaker.succeed("PUT", one, shovel("open", "amqp://"));
    policymaker.succeed("PUT", "shovels/%2F/kept/pause", "");
    String file = api.succeed("GET", "definitions/%2F", "");
    assertThat(file).contains("\"paused\": true", "\"quorate_user\": \"maker\"");
    assertThat(api.succeed("POST", "definitions/%2F?dry_run=true", file)).doesNotContain("'kept'");

    api.succeed("DELETE", one, "");
    api.succeed("POST", "definitions/%2F", file);

    assertThat(api.succeed("GET", "definitions/%2F", ""))
        .contains("\"paused\": true", "\"quorate_user\": \"maker\"");
    api.succeed("DELETE", one, "");
    String invalid =
        "{'vhosts': [{'name': 'fresh'}], 'parameters': ["
            + "{'vhost': 'fresh', 'component': 'shovel', 'name': 'bad', 'value': {'src-uri': '%s'}},"
            + "{'vhost': 'fresh', 'component': 'shovel', 'name': 'good', %s]}";
    assertThat(
            api.send(
                    "POST",
                    "definitions",
                    invalid.formatted(
                        remote, shovel("in", remote).replace("//'", "///fresh'").substring(1)))
                .headers()
                .firstValue("Quorate-Warnings"))
        .get()
        .asString()
        .startsWith("1; shovel 'bad' in vhost 'fresh' is left out: ")
        .doesNotContain(SECRET);
    api.succeed("DELETE", "parameters/shovel/fresh/good", "");
  }

  @Test
  void aLinkThatCannotConnectIsDown() throws Exception {
    quorate.succeed("bridge set east --kind federation-upstream uri=" + remote);
    api.succeed(
        "PUT", "parameters/federation-upstream-set/%2F/far", "{'value': [{'upstream': 'east'}]}");
    api.succeed("PUT", "exchanges/%2F/shared", "{'type': 'topic'}");
    quorate.succeed("policy set link ^shared federation-upstream-set=far --apply-to exchanges");

    String down = await("federation-links/state/down", "bridge.allow");

    assertThat(down)
        .contains("\"status\":\"error\"", "\"upstream\":\"east\"", "\"type\":\"exchange\"")
        .contains("\"upstream_exchange\":\"shared\"")
        .doesNotContain(SECRET);
    String id = down.replaceFirst(".*\"id\":\"([^\"]+)\".*", "$1");
    assertThat(api.status("DELETE", "federation-links/vhost/%2F/" + id + "/any/restart"))
        .isEqualTo(204);
    quorate.succeed("bridge restart east --kind federation-upstream");
    quorate.succeed("bridge pause east --kind federation-upstream");
    await("federation-links/%2F", "\"status\":\"paused\"");
    assertThat(quorate.succeed("bridge list")).contains("federation-upstream east paused");
    quorate.succeed("bridge delete east --kind federation-upstream");
    await("federation-links", "[]");
  }
}
