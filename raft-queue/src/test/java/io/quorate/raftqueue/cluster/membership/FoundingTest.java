package io.quorate.raftqueue.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.link.v1.Origin;
import io.quorate.raftqueue.api.admin.Problem;
import io.quorate.raftqueue.cluster.membership.Founding.Decision;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Node 2 of three starts with an empty data directory. */
class FoundingTest {
  private final Founding founding = new Founding(2, List.of(1, 2, 3), true);

  @Test
  void anEmptyMajorityWaitsForTheLastNode() {
    founding.read(3, Origin.UNFOUNDED);
    assertThat(founding.isWaiting()).isTrue();
    assertThat(founding.problems()).map(Problem::text).singleElement().asString().contains("[1]");

    founding.read(1, Origin.UNFOUNDED);
    assertThat(founding.decision()).isCompletedWithValue(Decision.FOUND);
    assertThat(founding.problems()).isEmpty();
  }

  @Test
  void theNodesMustBeEmptyAtTheSameTime() {
    founding.read(3, Origin.UNFOUNDED);
    founding.forget(3);
    founding.read(1, Origin.UNFOUNDED);
    assertThat(founding.isWaiting()).isTrue();
  }

  @Test
  void anyNodeWithAClusterMakesItJoin() {
    founding.read(3, Origin.UNFOUNDED);
    founding.read(7, Origin.FOUNDED);
    assertThat(founding.decision()).isCompletedWithValue(Decision.JOIN);
    assertThat(founding.origin(false)).isEqualTo(Origin.FOUNDED);
    assertThatThrownBy(founding::order).hasMessageContaining("belongs to a cluster already");
  }

  @Test
  void anOrderNeedsAMajorityAndReachesTheOtherNodes() {
    assertThatThrownBy(founding::order).hasMessageContaining("the nodes [1, 3] do not answer");
    founding.read(3, Origin.UNFOUNDED);
    assertThat(founding.order()).containsExactly(1);

    Founding third = new Founding(3, List.of(1, 2, 3), true);
    third.read(2, founding.origin(false));
    assertThat(List.of(founding, third))
        .allSatisfy(node -> assertThat(node.decision()).isCompletedWithValue(Decision.FOUND));
  }

  @Test
  void aNodeThatListsNoOtherFoundsAtOnce() {
    assertThat(new Founding(1, List.of(1), true).decision()).isCompletedWithValue(Decision.FOUND);
  }
}
