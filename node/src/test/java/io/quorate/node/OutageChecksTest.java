package io.quorate.node;

import static io.quorate.testing.Polling.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.cli.rabbitmq.RabbitMqCtl;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What RabbitMQ's health checks and tools say when one node of three is gone, and then two. */
@Tag("commands")
@Timeout(180)
class OutageChecksTest {

  private static final String LEADERS = "health/checks/quorum-queues-without-elected-leaders/";

  @Test
  void theyNameWhatIsMissing(@TempDir Path directory) throws Exception {
    try (TestNodes nodes = TestNodes.start(directory, 3, Map.of())) {
      ApiCalls api = new ApiCalls(nodes.api(1), "guest:guest");
      await(() -> api.send("PUT", "queues/%2F/orders", "{}").statusCode() < 300);
      await(() -> api.status("GET", "health/checks/node-is-quorum-critical") == 200);
      await(() -> run(nodes, "check_alarms").equals("0 No node reports an alarm\n"));

      nodes.node(3).close();
      await(() -> api.get("health/checks/alarms").has("incomplete"));
      assertThat(run(nodes, "check_alarms")).startsWith("0 ").contains("no reply from node 3");
      await(() -> run(nodes, "drain", "--timeout", "2").matches("(?s)69 .*must not stop.*"));

      nodes.node(2).close();
      await(
          () ->
              api.get("quorate/v1/cluster").getAsJsonArray("groups").asList().stream()
                  .noneMatch(group -> group.getAsJsonObject().has("leader")));
      await(() -> api.send("GET", LEADERS + "all-vhosts", "").body().contains("cannot name"));
      for (String path :
          List.of(
              LEADERS + "all-vhosts",
              LEADERS + "vhost/%2F/pattern/unknown",
              "health/checks/ready-to-serve-clients",
              "aliveness-test/%2F")) {
        HttpResponse<String> reply = api.send("GET", path, "");
        assertThat(reply.statusCode()).as(path).isEqualTo(503);
        assertThat(reply.body())
            .contains("has no leader", "node 3 does not reply")
            .doesNotContain("orders");
      }
      assertThat(api.get("health/checks/virtual-hosts").get("incomplete").toString())
          .contains("shard 0");
      assertScriptNamesTheCause(nodes, directory);
    }
  }

  /** The script looks for a process of Quorate, for which one that reads its input stands in. */
  private static void assertScriptNamesTheCause(TestNodes nodes, Path directory) throws Exception {
    Process standIn = new ProcessBuilder("bash", "-c", "read -r _", "quorate").start();
    try {
      Path data = Files.createDirectory(directory.resolve("script"));
      Files.writeString(data.resolve("node.lock"), standIn.pid() + "\n");
      assertThat(script(data, "purge_queue orders -t 1")).contains("69 ", "not ready after 1 s");

      Files.writeString(
          data.resolve(PortsFile.NAME),
          "http/prometheus 127.0.0.1 " + nodes.node(1).httpPort() + "\n");
      assertThat(script(data, "status")).contains("69 ", "runs, but is not ready", "node 3");
      assertThat(script(data, "purge_queue orders"))
          .contains("69 ", "runs, but reaches no majority", "node 3");
    } finally {
      standIn.destroy();
    }
  }

  /** Returns the exit code and the output. */
  private static String script(Path data, String arguments) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(("bash src/main/dist/bin/rabbitmqctl " + arguments).split(" ", -1));
    builder.environment().put("QUORATE_DATA_DIR", data.toString());
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return process.waitFor() + " " + output;
  }

  /** Returns the exit code and the output. */
  private static String run(TestNodes nodes, String... words) {
    List<String> arguments = new ArrayList<>();
    arguments.add("http://127.0.0.1:" + nodes.node(1).apiPort());
    arguments.add(nodes.operatorKey(1).toString());
    arguments.addAll(List.of(words));
    StringWriter output = new StringWriter();
    PrintWriter both = new PrintWriter(output);
    return RabbitMqCtl.run(arguments, () -> null, both, both) + " " + output;
  }
}
