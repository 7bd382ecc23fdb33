package io.quorate.raftqueue.raft.ratis.apply;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.ratis.ListState;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.junit.jupiter.api.Test;

/** The short path and the updater take turns at random, while leaderships begin and end. */
class ApplierTest {

  private record Proposal(ProposedEntry proposed, LogEntryProto logged)
      implements Applier.Proposal {}

  private static final class Replica implements Applier.Log {
    final Random random;
    final ListState state = new ListState();
    final Leadership leadership = new Leadership(state);
    final List<Proposal> log = new ArrayList<>();
    final Applier applier;
    long term;
    int commit = -1;
    int updater = -1;
    int texts;
    int shortCommits;

    Replica(long seed) {
      random = new Random(seed);
      applier =
          new Applier(
              leadership,
              () -> updater,
              failure -> {
                throw new AssertionError(failure);
              });
    }

    void step() {
      int draw = random.nextInt(100);
      if (leadership.epoch() == 0) {
        replaceLeader();
      } else if (draw < 40) {
        propose();
      } else if (draw < 75) {
        int majority = commit + random.nextInt(log.size() - commit);
        int before = commit;
        applier.commitUpTo(majority, leadership.epoch(), this);
        assertThat(commit).isBetween(before, majority);
      } else if (draw < 78) {
        int before = commit;
        applier.commitUpTo(log.size() - 1, leadership.epoch() - 1, this);
        assertThat(commit).as("a majority of an earlier epoch").isEqualTo(before);
      } else if (draw < 84) {
        commit += random.nextInt(log.size() - commit);
      } else if (draw < 96) {
        update(random.nextInt(20));
      } else if (draw < 98) {
        changeMembers();
      } else {
        leadership.end(term);
      }
    }

    void propose() {
      String text = "e" + texts++;
      ProposedEntry proposed =
          new ProposedEntry(text.getBytes(StandardCharsets.UTF_8), text, leadership.epoch());
      LogEntryProto entry =
          next()
              .setStateMachineLogEntry(
                  StateMachineLogEntryProto.newBuilder().setLogData(proposed.getContent()))
              .build();
      proposed.setRegistered(true);
      log.add(new Proposal(proposed, entry));
      applier.onProposal(log.get(log.size() - 1));
    }

    void changeMembers() {
      var members = RaftConfigurationProto.getDefaultInstance();
      log.add(new Proposal(null, next().setConfigurationEntry(members).build()));
    }

    LogEntryProto.Builder next() {
      return LogEntryProto.newBuilder().setTerm(term).setIndex(log.size());
    }

    /** Another leader replaces some entries that are not committed. Then this one leads again. */
    void replaceLeader() {
      log.subList(commit + 1 + random.nextInt(log.size() - commit), log.size()).clear();
      term += 2;
      changeMembers();
      commit = log.size() - 1;
      update(log.size());
      leadership.begin(term);
    }

    void update(int entries) {
      for (int i = 0; i < entries && updater < commit; i++) {
        Proposal next = log.get(updater + 1);
        if (next.proposed() != null) {
          assertThat(applier.apply(next.logged(), next.proposed())).isCompleted();
        }
        updater++;
      }
    }

    List<String> committed() {
      return log.subList(0, commit + 1).stream()
          .filter(entry -> entry.proposed() != null)
          .map(entry -> entry.proposed().getContent().toStringUtf8())
          .toList();
    }

    @Override
    public void commit(long entryTerm, long index) {
      LogEntryProto entry = log.get((int) index).logged();
      assertThat(entry.getTerm()).isEqualTo(entryTerm).isEqualTo(term);
      assertThat(index).as("no other entry is committed on the way").isLessThan(commit + 2L);
      assertThat(entry.hasConfigurationEntry()).isFalse();
      commit = Math.max(commit, (int) index);
      shortCommits++;
    }

    @Override
    public long commitIndex() {
      return commit;
    }

    @Override
    public void wakeUpdater() {}
  }

  @Test
  void theStateGetsEachCommittedEntryOnceAndInOrder() {
    int shortCommits = 0;
    for (long seed = 1; seed <= 300; seed++) {
      Replica replica = new Replica(seed);
      for (int step = 0; step < 400; step++) {
        replica.step();
        assertThat(replica.applier.appliedIndex())
            .as("seed %d", seed)
            .isLessThanOrEqualTo(replica.commit);
      }
      replica.update(replica.log.size());
      assertThat(replica.state.entries()).as("seed %d", seed).isEqualTo(replica.committed());
      shortCommits += replica.shortCommits;
    }
    assertThat(shortCommits).isGreaterThan(5_000);
  }

  @Test
  void theShortPathLeavesAnEntryWhoseRequestRatisDoesNotKnowYet() {
    Replica replica = new Replica(1);
    replica.replaceLeader();
    replica.propose();
    replica.log.get(1).proposed().setRegistered(false);
    replica.applier.commitUpTo(1, replica.leadership.epoch(), replica);
    assertThat(replica.commit).isZero();
  }

  @Test
  void theShortPathWaitsForAnUpdaterThatIsFarBehind() {
    Replica replica = new Replica(1);
    replica.replaceLeader();
    for (int i = 0; i < 1_000; i++) {
      replica.propose();
    }
    replica.applier.commitUpTo(1_000, replica.leadership.epoch(), replica);
    assertThat(replica.state.size()).isEqualTo(256);
    replica.update(100);
    replica.applier.commitUpTo(1_000, replica.leadership.epoch(), replica);
    assertThat(replica.state.size()).isEqualTo(356);
  }
}
