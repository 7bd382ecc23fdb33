package io.quorate.chaos.operate;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.chaos.cluster.Await;
import io.quorate.chaos.cluster.Command;
import java.net.ConnectException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** This build meets nodes whose feature level is too low for it to serve clients. */
@Tag("low-levels")
class LowLevelsIT extends EarlierReleases {

  @Test
  void aNodeWaitsBesideAClusterThatWasHeldAtLevel3() throws Exception {
    found("0.3.0");
    cluster.runSuccessfully("down");
    launch(LaunchedCluster.release("0.4.0"), "up");
    cluster.runSuccessfully("down", "1");

    launch(build, "start", "1");

    awaitWaiting(1, "node 3 runs release 0.4.0 (levels 1 to 4). Run 'quorate cluster upgrade'");
    Command.Result transfer = askNode(2, "shard", "transfer-leader", "0", "1");
    assertThat(transfer.err()).as("a shard would stop at node 1").contains("sits out");
    quorate("shard", "transfer-leader", "catalog", "1");
    assertThat(askNode(2, "queue", "declare", "old").exitCode()).isZero();
    assertThat(askNode(1, "queue", "quarantine", "first").err()).contains("feature level");
    assertThat(askNode(1, "queue", "declare", "early").err()).contains("feature level");
    assertThat(askNode(1, "cluster", "backup", cluster.data() + "/backup").err())
        .contains("feature level");
    publish(2);
    assertThat(storedLevel(1)).startsWith("3 ");

    quorate("cluster", "upgrade");

    publish(1);
    cluster.runSuccessfully("kill", "2");
    assertMessages(1, published);
  }

  @Test
  void aSkippedReleaseAndADeadNodeNeedNoWayBack() throws Exception {
    found("0.3.0");
    cluster.runSuccessfully("down", "1");
    launch(build, "start", "1");
    awaitWaiting(1, "node 3 is unreachable or runs a release that is too old. Start release");
    Await.until(
        "the status names the refused release",
        LIMIT,
        () -> status(1).contains("got release 0.3.0"));
    publish(2);
    cluster.runSuccessfully("kill", "2", "3");
    launch(build, "start", "2");
    awaitWaiting(2, "to 4: node 3 is unreachable");

    quorate("node", "remove", "3", "--wait", "2m");

    assertMessages(1, published);
  }

  /** A node that reaches no leader of the catalog may lack users, so only its key admits. */
  private String status(int node) {
    Path key = cluster.data().resolve("node-" + node + "/data/operator.key");
    return askNode(node, "cluster", "status", "--key", key.toString()).output();
  }

  private void awaitWaiting(int node, String reason) {
    Await.until(
        "the log names the reason",
        LIMIT,
        () -> cluster.run("logs", "" + node).out().contains(reason),
        () -> cluster.run("logs", "" + node).output());
    assertThat(status(node))
        .contains("node " + node + " serves no clients until the feature level rises", reason);
    assertThatThrownBy(() -> cluster.connect(node)).isInstanceOf(ConnectException.class);
  }
}
