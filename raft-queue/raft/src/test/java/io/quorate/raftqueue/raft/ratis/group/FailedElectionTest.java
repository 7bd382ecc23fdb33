package io.quorate.raftqueue.raft.ratis.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.ratis.TestCluster;
import org.junit.jupiter.api.Test;

class FailedElectionTest {
  private final Object lock = new Object();
  private final FailedElection election = new FailedElection(lock);

  @Test
  void aCandidateThatRequestsNoVotesHasFailed() {
    TestCluster.await(() -> election.tick(true, 40));
  }

  @Test
  void aSlowWriteOfTheVoteIsNoFailure() {
    synchronized (lock) {
      for (int tick = 0; tick < 100_000; tick++) {
        assertThat(election.tick(true, 400)).isFalse();
      }
    }
    election.onVoteRequest();
    assertThat(election.tick(true, 400)).isFalse();
  }

  @Test
  void aRequestThatWaitsForTheDiskIsNoFailure() throws Exception {
    election.onVoteRequest();
    for (int tick = 0; tick < 100; tick++) {
      assertThat(election.tick(true, 40)).isFalse();
      Thread.sleep(1); // for a probe of the lock
    }
    election.onVoteRequestEnded();
    TestCluster.await(() -> election.tick(true, 40));
  }
}
