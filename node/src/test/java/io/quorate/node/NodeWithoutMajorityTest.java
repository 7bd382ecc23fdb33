package io.quorate.node;

import static io.quorate.testing.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Such a node cannot know whether the other nodes have deleted a user. */
@Tag("lifecycle")
class NodeWithoutMajorityTest {

  private static final String POLICY =
      "{\"pattern\": \"orders\", \"definition\": {\"message-ttl\": 86400000}}";

  @Test
  void usersGetItsStatusAndOnlyTheOperatorGetsMore(@TempDir Path directory) throws Exception {
    // Each refusal takes this time.
    try (TestNodes nodes = TestNodes.start(directory, 2, Map.of("request.timeout", "500ms"))) {
      ApiCalls api = new ApiCalls(nodes.api(1), "guest:guest");
      CommandCalls quorate = new CommandCalls(nodes.node(1));
      await(() -> api.send("PUT", "queues/%2F/orders", "{}").statusCode() < 300);
      await(() -> api.send("POST", "bindings/%2F/e/amq.topic/q/orders", "{}").statusCode() < 300);
      await(() -> api.send("PUT", "policies/%2F/keep-a-day", POLICY).statusCode() < 300);
      nodes.node(2).close();
      await(
          () ->
              api.get("quorate/v1/cluster").getAsJsonArray("groups").asList().stream()
                  .map(group -> group.getAsJsonObject().get("leader"))
                  .allMatch(leader -> leader == null || leader.isJsonNull()));

      for (String path : List.of("users", "global-parameters")) {
        assertThat(api.status("GET", path)).as(path).isEqualTo(503);
      }
      assertThat(api.status("DELETE", "connections/username/guest")).isEqualTo(503);
      String quarantine = "queue quarantine 7 --shard 99";
      assertThat(quorate.fail(quarantine)).contains("catalog");

      for (String path : List.of("whoami", "nodes", "overview", "health/checks/local-alarms")) {
        assertThat(api.status("GET", path)).as(path).isEqualTo(200);
      }
      assertThat(quorate.succeed("shard list")).contains("catalog");
      assertThat(api.send("GET", "queues", "").body())
          .contains("reaches no majority")
          .doesNotContain("--key");
      String key = " --key " + nodes.operatorKey(1);
      Map.of(
              "vhost list",
              "/",
              "exchange list --vhost /",
              "amq.topic",
              "policy list",
              "keep-a-day",
              "binding list",
              "orders")
          .forEach(
              (list, name) -> {
                assertThat(quorate.fail(list)).contains("--key").doesNotContain(name);
                assertThat(quorate.succeed(list + key)).contains(name);
              });
      assertThat(quorate.fail(quarantine + key)).contains("shard 99 does not exist");
    }
  }
}
