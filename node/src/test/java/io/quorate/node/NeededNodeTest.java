package io.quorate.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.net.http.HttpResponse;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An operator is about to take a second node out of three. */
@Tag("admin")
class NeededNodeTest extends ThreeServers {

  private static HttpResponse<String> page(Server server, String path) throws Exception {
    return new ApiCalls("http://127.0.0.1:%d/".formatted(server.node().httpPort()), "guest:guest")
        .send("GET", path, "");
  }

  @Test
  void itCannotLeaveUnlessItIsForcedAndTheStatusStaysTrue() throws Exception {
    List<Server> all = startAll();
    CommandCalls operator = new CommandCalls(all.get(1).node());
    ApiCalls api =
        new ApiCalls(
            "http://127.0.0.1:%d/api/".formatted(all.get(1).node().apiPort()), "guest:guest");
    await(() -> operator.succeed("cluster status").contains("1 more node may fail"));
    all.get(0).close();
    publish(all.get(1));
    await(() -> operator.succeed("cluster status").contains("node 1 does not reply"));

    String path = "quorate/v1/nodes/3/state";
    String refusal = "node 3 must stay: no other node can take its place";
    assertThat(operator.fail("node remove 3 --wait 1s")).contains(refusal, "are down: [1]");
    assertThat(api.send("PUT", path, "{'state':'leaving','plan':true}").body()).contains(refusal);
    assertThat(operator.succeed("node list")).doesNotContain("leaving");
    assertThat(api.succeed("PUT", path, "{'state':'draining'}")).contains("\"may_stop\":false");
    assertThat(operator.fail("node drain 2 --wait 1s")).contains("no other active node answers");
    operator.succeed("node drain 2 --force --plan");

    api.succeed("PUT", path, "{'state':'leaving','force':true}");
    await(() -> countPlannedReplicas(api) == 2 * 3);
    await(() -> operator.succeed("cluster status").contains("3 of 3 available"));
    assertThat(operator.succeed("cluster status"))
        .contains("node 3 is leaving: no other node can take its place")
        .doesNotContain("has no majority");
    assertThat(publish(all.get(1))).isEqualTo(2L * QUEUES.size());
  }

  /** Of the shards, which follow the catalog in the list. */
  private static int countPlannedReplicas(ApiCalls api) throws Exception {
    return api.get("quorate/v1/cluster").getAsJsonArray("groups").asList().stream()
        .skip(1)
        .mapToInt(group -> group.getAsJsonObject().getAsJsonArray("replicas").size())
        .sum();
  }

  @Test
  void ofTwoNodesThatAskTogetherOneWaitsUntilTheOtherIsBack() throws Exception {
    List<Server> all = startAll();
    for (Server server : all) {
      await(() -> page(server, "health/stop").statusCode() == 200);
    }
    String turn = "health/stop?turn=true";
    ExecutorService threads = Executors.newFixedThreadPool(2);
    List<Callable<Integer>> requests =
        List.of(
            () -> page(all.get(1), turn).statusCode(), () -> page(all.get(2), turn).statusCode());
    int[] statuses = new int[2];
    try {
      await(
          () -> {
            List<Future<Integer>> replies = threads.invokeAll(requests);
            statuses[0] = replies.get(0).get();
            statuses[1] = replies.get(1).get();
            return statuses[0] == 200 || statuses[1] == 200;
          });
    } finally {
      threads.shutdown();
    }
    assertThat(statuses).containsExactlyInAnyOrder(200, 503);
    int first = statuses[0] == 200 ? 2 : 3;
    Server second = all.get(4 - first);
    awaitLine("this node is asked to stop, and waits");

    all.get(first - 1).close();
    // The hook of the chart asks with this program.
    Process probe =
        new ProcessBuilder(
                "bash",
                "src/main/dist/bin/probe",
                "get",
                "http://127.0.0.1:%d/%s".formatted(second.node().httpPort(), turn))
            .start();
    assertThat(probe.getErrorStream()).asString(UTF_8).contains("replied with 503");
    assertThat(page(second, "health/stop?trun=true").statusCode()).isEqualTo(400);
    start(first, "" + first).node();
    await(() -> page(second, turn).statusCode() == 200);
  }
}
