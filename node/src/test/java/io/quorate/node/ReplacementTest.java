package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.node.lifecycle.ExitCode;
import io.quorate.raftqueue.system.FreePort;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An operator replaces server 3 of three with {@code quorate node replace}. */
@Tag("admin")
class ReplacementTest extends ThreeServers {

  @Test
  void aDeadNodeIsReplacedWithItsOldFileAndThenByItsAddressAlone() throws Exception {
    List<Server> old = startAll();
    CommandCalls operator = new CommandCalls(old.get(0).node());
    publish(old.get(0));
    old.get(2).close();

    CompletableFuture<String> replaced = replace(operator);
    Server second = start(3, "second");
    assertThat(replaced.get(90, TimeUnit.SECONDS))
        .contains("with the old configuration file", "node 3 is active; 1 more node may fail");
    second.close();
    assertRefused(start(3, "3"), "the data directory of node 3 is an older copy");

    replaced = replace(operator);
    Server third = join("third", ports.get(2));
    assertThat(replaced.get(90, TimeUnit.SECONDS)).contains("node 3 is active");
    old.get(0).close();
    assertThat(publish(third)).isEqualTo(2L * QUEUES.size());
  }

  /** With four voters of which one is dead, a crash of the successor would stop the cluster. */
  @Test
  void aDeadNodeLosesItsVoteBeforeASuccessorWithANewNumberGetsOne() throws Exception {
    List<Server> old = startAll();
    CommandCalls operator = new CommandCalls(old.get(0).node());
    publish(old.get(0));
    old.get(2).close();
    await(() -> operator.succeed("cluster status").contains("no node may fail"));

    CompletableFuture<String> replaced = replace(operator);
    Server successor = join("successor", FreePort.reserve());

    assertThat(replaced.get(90, TimeUnit.SECONDS)).contains("node 3 was replaced and removed");
    awaitLine("catalog: changing the replicas from nodes [1, 2] to [1, 2, 4]");
    old.get(0).close();
    assertThat(publish(successor)).isEqualTo(2L * QUEUES.size());
  }

  @Test
  void aLivingNodeServesUntilItsSuccessorHasTheReplicas() throws Exception {
    List<Server> old = startAll();
    publish(old.get(0));

    CompletableFuture<String> replaced = replace(new CommandCalls(old.get(0).node()));
    Server successor = join("successor", FreePort.reserve());

    assertThat(replaced.get(90, TimeUnit.SECONDS)).contains("node 3 was replaced and removed");
    assertThat(old.get(2).stop().get(60, TimeUnit.SECONDS)).isEqualTo(ExitCode.STOPPED);
    old.get(0).close();
    assertThat(publish(successor)).isEqualTo(2L * QUEUES.size());
  }

  @Test
  void theNumberOfALivingNodePassesOnOnlyWhenThatNodeHasStopped() throws Exception {
    List<Server> old = startAll();
    publish(old.get(0));
    CompletableFuture<String> replaced = replace(new CommandCalls(old.get(0).node()));
    String elsewhere =
        "1@127.0.0.1:%d,2@127.0.0.1:%d,3@127.0.0.1:%d"
            .formatted(ports.get(0), ports.get(1), FreePort.reserve());

    Server successor = start(3, "successor", "cluster.nodes", elsewhere);
    awaitLine("node 3 still runs: stop it");
    old.get(2).close();

    assertThat(replaced.get(90, TimeUnit.SECONDS)).contains("node 3 is active");
    old.get(0).close();
    assertThat(publish(successor)).isEqualTo(2L * QUEUES.size());
  }

  @Test
  void twoReplicasOfThreeAreANoticeAndNeitherNodeMayStop() throws Exception {
    List<Server> old = startAll();
    CommandCalls operator = new CommandCalls(old.get(0).node());
    await(() -> operator.succeed("cluster status").contains("Spare: 1 more node may fail"));
    assertThat(operator.succeed("cluster status")).doesNotContain("fewer than");
    old.get(2).close();
    ApiCalls pages =
        new ApiCalls("http://127.0.0.1:%d/".formatted(old.get(0).node().httpPort()), "guest:guest");
    await(() -> pages.send("GET", "health/stop", "").statusCode() == 503);

    operator.succeed("node remove 3 --wait 60s");

    await(
        () ->
            operator
                .succeed("cluster status")
                .contains("Notice: 3 of 3 shards have fewer than the 3 replicas"));
    await(() -> pages.send("GET", "health/stop", "").statusCode() == 409);
    assertThat(operator.fail("node drain 2 --wait 3s")).contains("node 2");
  }

  /** Returns when the cluster waits for the successor. The future has the command's output. */
  private CompletableFuture<String> replace(CommandCalls operator) throws Exception {
    CompletableFuture<String> output =
        CompletableFuture.supplyAsync(
            () -> operator.succeed("node replace 3 --wait 90s"), task -> new Thread(task).start());
    await(() -> operator.succeed("cluster status").contains("the server that replaces it"));
    return output;
  }
}
