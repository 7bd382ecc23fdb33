package io.quorate.admin.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.admin.v1.GetStatusResponse;
import io.quorate.admin.v1.Node;
import io.quorate.admin.v1.NodeState;
import org.junit.jupiter.api.Test;

/** What {@code quorate node replace 3} prints while it waits. */
class ReplacementProgressTest {
  private final GetStatusResponse.Builder status = GetStatusResponse.newBuilder();
  private final Node.Builder node = status.addNodesBuilder().setId(3).setReachable(true);

  private String findObstacle() {
    return ReplacementProgress.findObstacle(status.build(), 3);
  }

  @Test
  void aLivingNodeMayStopOnlyWhenNoGroupNeedsIt() {
    node.setState(NodeState.NODE_STATE_REPLACING);
    assertThat(findObstacle()).endsWith("Do not stop the old node yet");
    node.setMayStop(true).addLeads(0);
    assertThat(findObstacle()).endsWith("Do not stop the old node yet");
    node.clearLeads();
    assertThat(findObstacle()).endsWith("stop the old node now");
    assertThat(ReplacementProgress.hasSuccessor(status.build(), 3)).isFalse();
  }

  @Test
  void aNodeThatRunsMayBeTheNewServerAlready() {
    node.setState(NodeState.NODE_STATE_REPLACING);
    assertThat(findObstacle()).contains("run 'quorate node resume 3'. Otherwise start the new");
    node.setReachable(false);
    assertThat(findObstacle()).doesNotContain("resume");
  }

  @Test
  void theEstimateFollowsFromAllRunningCopies() {
    node.setState(NodeState.NODE_STATE_FILLING);
    status.setReplicasToCopy(3).setBytesToCopy(1_200L << 20);
    assertThat(findObstacle()).endsWith("3 replicas and 1200 MiB remain");

    status.addCopiesBuilder().setBytesPerSecond(30 << 20);
    status.addCopiesBuilder().setBytesPerSecond(10 << 20);
    assertThat(findObstacle()).endsWith("remain, about 31s at 40 MiB/s");
    assertThat(ReplacementProgress.hasSuccessor(status.build(), 3)).isTrue();

    node.setState(NodeState.NODE_STATE_ACTIVE);
    assertThat(findObstacle()).isNull();
  }

  @Test
  void aCopyThatHasJustBegunGetsNoEstimate() {
    node.setState(NodeState.NODE_STATE_FILLING);
    status.setReplicasToCopy(1).setBytesToCopy(61L << 20).addCopiesBuilder().setBytesPerSecond(900);
    assertThat(findObstacle()).endsWith("1 replica and 61 MiB remain");
  }

  @Test
  void aSuccessorThatIsDownIsNamed() {
    node.setState(NodeState.NODE_STATE_LEAVING);
    status.addCopiesBuilder().setNode(4).setWaits("node 4 is unreachable");
    assertThat(findObstacle()).endsWith("the copy waits, since node 4 is unreachable");
  }
}
