package io.quorate.raftqueue.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.quorate.link.v1.JoinRequest;
import io.quorate.raftqueue.api.admin.ClusterStatus;
import io.quorate.raftqueue.api.admin.Upgrade;
import io.quorate.raftqueue.api.cluster.Membership;
import io.quorate.raftqueue.api.cluster.Release;
import io.quorate.raftqueue.api.cluster.ReleaseException;
import io.quorate.raftqueue.api.failure.RefusedException;
import io.quorate.raftqueue.cluster.membership.LevelTimer;
import io.quorate.raftqueue.link.JoinClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When the level of the cluster rises, and how a data directory keeps it. */
@Tag("cluster")
class LevelTest {

  private static final Release OLD = new Release("0.1.0", 1, 1);
  private static final Release NEXT = new Release("0.2.0", 1, 2);

  @TempDir Path directory;

  @Test
  void risesAfterAllNodesHaveSupportedItForTheTime() {
    LevelTimer timer = new LevelTimer(Duration.ofNanos(100));
    assertThat(timer.next(1, nodes(NEXT, OLD), 0)).isEqualTo(1);
    assertThat(timer.next(1, nodes(NEXT, NEXT), 1_000)).isEqualTo(1);
    assertThat(timer.next(1, nodes(NEXT, OLD), 1_099)).isEqualTo(1);
    assertThat(timer.next(1, nodes(NEXT, NEXT), 1_100)).isEqualTo(1);
    assertThat(timer.next(1, nodes(NEXT, NEXT), 1_199)).isEqualTo(1);
    assertThat(timer.next(1, nodes(NEXT, NEXT), 1_200)).isEqualTo(2);
  }

  @Test
  void aLevelThatIsNotServedRisesAtOnceWhenAllNodesRunThisRelease() {
    Release previous = new Release("0.4.0", 1, 4);
    for (Duration delay : List.of(Duration.ZERO, Duration.ofHours(1))) {
      LevelTimer timer = new LevelTimer(delay);
      assertThat(timer.next(3, nodes(Release.THIS, previous), 0)).isEqualTo(3);
      for (int level = 1; level <= 4; level++) {
        assertThat(timer.next(level, nodes(Release.THIS, Release.THIS), 0)).isEqualTo(4);
      }
    }
  }

  @Test
  void aDeadNodeHoldsTheLevelBackUntilItIsToLeave() {
    for (Membership.State state : List.of(Membership.State.ACTIVE, Membership.State.LEAVING)) {
      ClusterStatus.Node dead = new ClusterStatus.Node(2, "h", 2, state, false, null, List.of());
      assertThat(
              new LevelTimer(Duration.ZERO).next(2, List.of(nodes(Release.THIS).get(0), dead), 0))
          .isEqualTo(state == Membership.State.LEAVING ? 4 : 2);
      assertThat(Upgrade.of(4, List.of(nodes(Release.THIS).get(0), dead)).isPossible()).isFalse();
    }
  }

  @Test
  void aNewLeaderStartsTheTimeAnew() {
    LevelTimer timer = new LevelTimer(Duration.ofNanos(100));
    timer.next(1, nodes(NEXT), 0);
    timer.stop();
    assertThat(timer.next(1, nodes(NEXT), 100)).isEqualTo(1);
  }

  @Test
  void neverRisesByItselfWithoutATime() {
    LevelTimer timer = new LevelTimer(Duration.ZERO);
    timer.next(1, nodes(NEXT), 0);
    assertThat(timer.next(1, nodes(NEXT), Long.MAX_VALUE)).isEqualTo(1);
  }

  private static List<ClusterStatus.Node> nodes(Release... releases) {
    return List.of(releases).stream()
        .map(
            release ->
                new ClusterStatus.Node(
                    1, "h", 1, Membership.State.ACTIVE, true, release, List.of()))
        .toList();
  }

  @Test
  void aReleaseThatDoesNotSupportTheStoredLevelIsRefused() throws IOException {
    assertThat(StoredLevel.read(directory, OLD).current()).isZero();
    Files.writeString(directory.resolve("level"), "2 0.2.0\n");

    StoredLevel stored = StoredLevel.read(directory, NEXT);
    stored.raise(1); // an old entry of the catalog, applied again
    assertThat(StoredLevel.read(directory, NEXT).current()).isEqualTo(2);
    for (Release wrong : List.of(OLD, new Release("0.9.0", 3, 5))) {
      assertThatThrownBy(() -> StoredLevel.read(directory, wrong))
          .isInstanceOf(ReleaseException.class)
          .hasMessage(
              "this release cannot run in the cluster: expected support of level 2, got %s. Start"
                  + " release 0.2.0, which has used %s",
              wrong, directory);
    }
  }

  @Test
  void membersStoreTheLevelAndRefuseNodesWithoutSupportForIt() throws IOException {
    try (TestCluster cluster = new TestCluster(directory, 2)) {
      cluster.startAll();
      assertThat(cluster.member(1).catalog().membership().level())
          .isEqualTo(Release.THIS.maxLevel());
      Path stored = directory.resolve("node2/level");
      TestCluster.await(() -> Files.exists(stored)); // a node is ready while it writes the file
      assertThat(Files.readString(stored))
          .isEqualTo(Release.THIS.maxLevel() + " " + Release.THIS.version() + "\n");
      TestCluster.await( // the links open one after the other
          () ->
              cluster.member(1).status().nodes().stream()
                  .allMatch(node -> Release.THIS.equals(node.release())));

      JoinRequest request =
          JoinRequest.newBuilder()
              .setCluster("test")
              .setDirectory("later")
              .setRelease("9.0.0")
              .setMinLevel(98)
              .setMaxLevel(99)
              .build();
      int port = cluster.member(1).status().nodes().get(0).raftPort();
      assertThatThrownBy(() -> JoinClient.join("127.0.0.1", port, null, request))
          .isInstanceOf(RefusedException.class)
          .hasMessageContaining("got release 9.0.0 (levels 98 to 99). Start release")
          .hasMessageContaining(", which node 1 runs");
    }
  }
}
