package io.quorate.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.node.lifecycle.ExitCode;
import io.quorate.raftqueue.system.FreePort;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An operator continues without the servers 1 and 2 by {@code quorate cluster recover}. */
@Tag("admin")
class RecoverCommandTest extends ThreeServers {
  private final int adminPort = FreePort.reserve();
  private final int amqpPort = FreePort.reserve();
  private final int portOfNode4 = FreePort.reserve();

  @Test
  void nothingChangesUntilThePlanIsAccepted() throws Exception {
    List<Server> lost = List.of(start(1, "1"), start(2, "2"));
    launchThird();
    awaitWhole();
    publish(amqpPort);
    awaitLevel(lost.get(0));
    assertThat(atThird("cluster recover", true)).contains("no recovery is needed");
    lost.get(0).close();
    await(() -> atThird("cluster status", true).contains("node 1 does not reply"));
    assertThat(atThird("cluster recover --accept-loss-of 1", false)).contains("its majority");
    lost.get(1).close();
    await(() -> atThird("cluster status", true).contains("node 2 does not reply"));

    assertThat(atThird("cluster recover", true))
        .contains("Answered: 3", "Silent: 1, 2", "--accept-loss-of 1,2")
        .contains("0 from node 3 messages and acks that node 3 had not received");
    assertThat(atThird("cluster recover --accept-loss-of 1", false)).contains("nodes 1,2");
    assertThat(directory.resolve("3/cluster/recovery")).doesNotExist();

    accept();

    assertThat(publish(amqpPort)).isEqualTo(2L * QUEUES.size());
    assertThat(start(1, "1").stop().get(60, TimeUnit.SECONDS)).isEqualTo(ExitCode.STOPPED);
  }

  @Test
  void aNodeWithNewerDataKeepsItAndFailsTheHealthUntilItIsRemoved() throws Exception {
    Server third = recoverWithoutNode4();

    Server late = join("4", portOfNode4);

    await(() -> atThird("cluster status", true).contains("node 4 has newer data"));
    late.close();
    third.close();
    lines.clear();
    launchThird();
    awaitLine("node 3 of cluster 'quorate' is ready");
    assertThat(atThird("cluster status", true)).contains("Health: degraded", "has newer data");

    late = join("4", portOfNode4);
    atThird("node remove 4", true);

    assertThat(late.stop().get(60, TimeUnit.SECONDS)).isEqualTo(ExitCode.STOPPED);
    await(() -> atThird("cluster status", true).contains("Health: ok"));
    assertThat(directory.resolve("4/cluster/raft"))
        .isDirectoryRecursivelyContaining("glob:**/log_*")
        .isDirectoryNotContaining("glob:**/replaced-*");
  }

  @Test
  void theNodeWithTheNewerDataContinuesInsteadIfTheOperatorSaysSo() throws Exception {
    Server third = recoverWithoutNode4();
    int ownAdminPort = FreePort.reserve();
    int ownAmqpPort = FreePort.reserve();
    String[] settings = {
      "cluster.nodes", "4@127.0.0.1:" + portOfNode4,
      "cluster.key", keyFile(3).toString(),
      "cluster.lost", "1,2",
      "admin.port", "" + ownAdminPort,
      "amqp.port", "" + ownAmqpPort
    };
    launch(4, "4", settings);
    awaitLine("node 4 recovers: the cluster has recovered without knowing node 4");
    assertThat(asOperator("4", ownAdminPort, "cluster recover", false)).contains("its newer data");
    third.close();
    awaitLine("waiting for node 3");

    asOperator("4", ownAdminPort, "cluster recover --accept-loss-of 1,2,3", true);

    awaitLine("node 4 of cluster 'quorate' is ready");
    assertThat(publish(ownAmqpPort)).isEqualTo(3L * QUEUES.size());
  }

  /** Node 3 misses that node 4 joins and gets a second message for each queue. Returns node 3. */
  private Server recoverWithoutNode4() throws Exception {
    List<Server> old = new ArrayList<>();
    for (int node : ALL) {
      // Node 4 soon gets the replicas of node 3, which stays a member.
      old.add(start(node, "" + node, "cluster.replace-after", "5s"));
    }
    CommandCalls operator = new CommandCalls(old.get(0).node());
    await(() -> operator.succeed("cluster status").contains("Spare: 1"));
    publish(old.get(0));
    awaitLevel(old.get(0));
    old.get(2).close();
    Server newer = join("4", portOfNode4);
    await(
        () -> {
          String status = operator.succeed("cluster status");
          return status.contains(portOfNode4 + " up catalog, 0, 1, 2")
              && !status.contains("Moving");
        });
    publish(newer);
    awaitLevel(old.get(0));
    List.of(old.get(0), old.get(1), newer).parallelStream().forEach(Server::close);
    lines.clear();
    Server third = launchThird();
    awaitLine("the catalog group has no leader");
    accept();
    return third;
  }

  private Server launchThird() throws Exception {
    return launch(3, "3", "admin.port", "" + adminPort, "amqp.port", "" + amqpPort);
  }

  private String atThird(String command, boolean succeeds) {
    return asOperator("3", adminPort, command, succeeds);
  }

  private void awaitWhole() throws Exception {
    awaitLine("node 3 of cluster 'quorate' is ready");
    await(() -> atThird("cluster status", true).contains("Spare: 1"));
  }

  /** The two nodes that will be lost can confirm without the third. */
  private void awaitLevel(Server asked) throws Exception {
    ApiCalls api =
        new ApiCalls("http://127.0.0.1:%d/api/".formatted(asked.node().apiPort()), "guest:guest");
    Pattern behind = Pattern.compile("\"behind\":[1-9]");
    await(() -> !behind.matcher(api.succeed("GET", "quorate/v1/cluster", "")).find());
  }

  private void accept() throws Exception {
    lines.clear();
    assertThat(atThird("cluster recover --accept-loss-of 1,2", true)).contains("start again");
    awaitLine("node 3 of cluster 'quorate' is ready");
  }
}
