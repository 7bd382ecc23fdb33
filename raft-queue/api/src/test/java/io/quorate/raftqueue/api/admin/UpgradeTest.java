package io.quorate.raftqueue.api.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class UpgradeTest {

  private static final Release OLD = new Release("0.1.0", 1, 1);
  private static final Release NEXT = new Release("0.2.0", 1, 2);
  private static final Release LATER = new Release("0.3.0", 1, 3);

  @Test
  void nothingIsPendingWhileNoNodeSupportsMore() {
    assertThat(of(1, OLD, OLD, null)).isEqualTo(new Upgrade(1, 1, List.of()));
    assertThat(of(2, NEXT, NEXT).isPending()).isFalse();
  }

  @Test
  void namesEachNodeThatIsInTheWay() {
    Upgrade upgrade = of(1, NEXT, OLD, null);
    assertThat(upgrade.isPending()).isTrue();
    assertThat(upgrade.isPossible()).isFalse();
    assertThat(upgrade.obstacles())
        .containsExactly("node 2 runs release 0.1.0 (levels 1 to 1)", "node 3 is unreachable");
  }

  @Test
  void risesToTheHighestLevelOfAllNodes() {
    assertThat(of(1, LATER, NEXT, LATER)).isEqualTo(new Upgrade(1, 2, List.of()));
    assertThat(of(1, LATER, LATER)).isEqualTo(new Upgrade(1, 3, List.of()));
  }

  /** Nodes from 1; null is an unreachable one. */
  private static Upgrade of(int level, @Nullable Release... releases) {
    List<ClusterStatus.Node> nodes = new ArrayList<>();
    for (Release release : releases) {
      nodes.add(
          new ClusterStatus.Node(
              nodes.size() + 1,
              "h",
              1,
              Membership.State.ACTIVE,
              release != null,
              release,
              List.of()));
    }
    return Upgrade.of(level, nodes);
  }
}
