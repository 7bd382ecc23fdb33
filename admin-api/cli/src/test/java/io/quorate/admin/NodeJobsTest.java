package io.quorate.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.TestCluster.Result;
import io.quorate.raftqueue.api.cluster.Release;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Nodes that cannot tell their jobs. The node module tests those that can. */
@Tag("commands")
class NodeJobsTest {

  private static final String UNKNOWN = "quorate: node 2 does not reply, so its jobs are unknown";

  private TestCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = new TestCluster();
    InMemoryCluster.NODES.forEach(node -> cluster.state.runs(node, Release.THIS));
    cluster.quorate("shard", "transfer-leader", "1", "3");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** The nodes of this cluster reply to no question of another node. */
  @Test
  void aNodeThatDoesNotReplyIsNotTakenForEmpty() {
    Result result = cluster.quorate("node", "drain", "2", "--wait", "1ms", "--jobs");

    assertThat(result.code()).isOne();
    assertThat(result.err()).contains(UNKNOWN + "; the work goes on").doesNotContain("stopped now");
  }

  @Test
  void aNodeThatIsDownIsNotTakenForEmpty() {
    cluster.state.stop(2);

    Result result = cluster.quorate("node", "drain", "2", "--wait", "1ms", "--jobs");

    assertThat(result.code()).isOne();
    assertThat(result.err()).contains("node 2 does not reply, so its jobs are unknown; the work");
  }

  @Test
  void aPlainWaitDoesNotFailForUnknownJobs() {
    Result result = cluster.quorate("node", "drain", "2", "--wait", "60s");

    assertThat(result.code()).isZero();
    assertThat(result.err()).isEqualTo(UNKNOWN + "\nquorate: node 2 can be stopped now\n");
  }

  @Test
  void besideAnEarlierReleaseTheOptionIsRefusedBeforeAnyChange() {
    cluster.state.runs(3, new Release("0.4.0", 1, 4));
    String refusal =
        "quorate: --jobs cannot be used yet: expected release 0.5.0 or later on all nodes, got"
            + " 0.4.0 on node 3\n";

    assertThat(cluster.quorate("node", "drain", "2", "--jobs"))
        .isEqualTo(new Result(1, "", refusal));
    assertThat(cluster.quorate("cluster", "restart", "--jobs"))
        .isEqualTo(new Result(1, "", refusal));
    assertThat(cluster.quorate("node", "list").out()).doesNotContain("draining");
  }
}
