package io.quorate.raftqueue.raft.ratis;

import static io.quorate.raftqueue.raft.ratis.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.RaftGroup;
import io.quorate.raftqueue.raft.RaftGroup.Standing;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("replication")
class ReturningMemberTest {
  @TempDir Path directory;

  @Test
  void aReplicaHasCaughtUpOnlyWithAllEntriesOfItsLeader() throws Exception {
    try (TestCluster cluster = TestCluster.started(directory, 3)) {
      await(() -> cluster.tryPropose("first"));
      cluster.running.values().forEach(member -> awaitCaughtUp(member.group()));
      int away = cluster.follower();
      cluster.stop(away);
      await(() -> cluster.tryPropose("missed"));
      cluster.close();

      TestCluster.Member returned = cluster.start(away);
      assertThat(returned.group().standing()).isEqualTo(Standing.BEHIND);
      cluster.start(away % 3 + 1);
      awaitCaughtUp(returned.group());
      assertThat(returned.state().entries()).contains("missed");

      returned.group().setSittingOut(true);
      assertThat(returned.group().standing()).isEqualTo(Standing.SITS_OUT);
      returned.group().setSittingOut(false);
      awaitCaughtUp(returned.group());
    }
  }

  private static void awaitCaughtUp(RaftGroup group) {
    await(() -> group.standing() == Standing.CAUGHT_UP);
  }

  /** The group is never idle, which is when Ratis would look at the new member. */
  @Test
  void aLeaderUnderLoadGivesUpANewMemberThatIsDead() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3)) {
      cluster.start(1, List.of(1));
      RaftGroup leader = cluster.leading().group();
      CompletableFuture<Void> dead = leader.changeMembers(List.of(1), List.of(1, 2));
      await(Duration.ofSeconds(60), () -> cluster.tryPropose("load") && dead.isDone());
      assertThat(dead).isCompletedExceptionally();

      RaftGroup added = cluster.start(3, List.of()).group();
      assertThat(added.standing()).isEqualTo(Standing.CAUGHT_UP);
      leader.changeMembers(List.of(1), List.of(1, 3)).get(60, TimeUnit.SECONDS);
      assertThat(added.standing()).isEqualTo(Standing.CAUGHT_UP);
    }
  }
}
