package io.quorate.raftqueue.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.link.v1.ReplicaChecksums;
import io.quorate.link.v1.ReplicaChecksums.Phase;
import io.quorate.raftqueue.raft.Checksums.Position;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AgreementTest {
  private static final long INDEX = 100;
  private static final Position END = new Position(2, INDEX);

  /** The nodes 1 to {@code members} vote, and the others up to 6 listen. */
  private static ReplicaChecksums.Builder report(int members, long sum) {
    return ReplicaChecksums.newBuilder()
        .setTerm(END.term())
        .setIndex(INDEX)
        .putSums(64, 7)
        .putSums(INDEX, sum)
        .addAllMembers(IntStream.rangeClosed(1, members).boxed().toList())
        .addAllListeners(IntStream.rangeClosed(members + 1, 6).boxed().toList());
  }

  /** Each letter is the sum of a node, and a dash is a silent node. */
  @ParameterizedTest
  @CsvSource({
    "3, aaa, ''",
    "3, baa, 1",
    "3, aab, 3",
    "3, abc, ''",
    "3, ab-, ''",
    "2, ab, ''",
    "1, ab, ''",
    "4, aabb, ''",
    "5, ababa, 24",
    "5, aabbc, ''",
    "5, aab--, ''",
    "3, aaab, 4",
    "3, aabbbb, 3456",
    "3, ab-bbb, ''"
  })
  void onlyAMajorityOfTheMembersStopsAReplica(int members, String sums, String expected) {
    StringBuilder stopped = new StringBuilder();
    List<Integer> nodes =
        IntStream.rangeClosed(1, sums.length())
            .filter(node -> sums.charAt(node - 1) != '-')
            .boxed()
            .toList();
    for (int self : nodes) {
      Agreement agreement = new Agreement(self);
      nodes.stream()
          .filter(node -> node != self)
          .forEach(node -> agreement.hear(node, report(members, sums.charAt(node - 1)).build(), 0));
      if (agreement.compare(report(members, sums.charAt(self - 1)).build(), 0) != null) {
        stopped.append(self);
      }
      assertThat(agreement.undecided(0)).isEmpty();
      assertThat(agreement.undecided(Agreement.UNDECIDED_MS))
          .isEqualTo(
              nodes.stream()
                  .filter(node -> sums.charAt(node - 1) != sums.charAt(self - 1))
                  .toList());
    }
    assertThat(stopped.toString()).isEqualTo(expected);
  }

  @Test
  void aDifferenceEndsOnlyWithEqualSumsAtOrAfterIt() {
    Agreement agreement = new Agreement(1);
    ReplicaChecksums own = report(2, 1).build();
    for (ReplicaChecksums.Builder other : List.of(report(2, 2), report(2, 2).removeSums(INDEX))) {
      agreement.hear(2, other.build(), 0);
      agreement.compare(own, 0);
      assertThat(agreement.undecided(Agreement.UNDECIDED_MS)).containsExactly(2);
    }
    agreement.hear(2, own, 0);
    agreement.compare(own, 0);
    assertThat(agreement.isCalm()).isTrue();
  }

  @Test
  void aReplicaKeepsItsLogUntilAMajorityHasAllOfItThatCanBeCommitted() {
    Agreement agreement = new Agreement(1);
    ReplicaChecksums witness = report(3, 1).addKnownOut(1).build();
    agreement.hear(2, witness.toBuilder().setLeads(true).build(), 0);
    for (ReplicaChecksums.Builder unfit :
        List.of(
            witness.toBuilder().setIndex(INDEX - 1),
            witness.toBuilder().setSitsOut(true),
            witness.toBuilder().setPhase(Phase.REBUILDING),
            witness.toBuilder().clearKnownOut())) {
      agreement.hear(3, unfit.build(), 0);
      assertThat(agreement.findObstacle(END, 0)).contains("majority");
    }
    agreement.hear(3, witness, 0);
    assertThat(agreement.findObstacle(END, 0)).isNull();
    assertThat(agreement.findObstacle(new Position(1, INDEX + 5), 0))
        .as("a replaced tail")
        .isNull();
    assertThat(agreement.findObstacle(END, Agreement.RECENT_MS + 1)).contains("majority");
  }

  /** Two of five members and the listener differ. Reports are late or lost. */
  @Test
  void replicasAreRebuiltOneAtATime() {
    for (int seed = 0; seed < 100; seed++) {
      Random random = new Random(seed);
      List<Integer> order = new ArrayList<>(List.of(1, 2, 3, 4, 5));
      Collections.shuffle(order, random);
      Set<Integer> wrong = new HashSet<>(List.of(order.get(0), order.get(1), 6));
      List<Agreement> agreements = IntStream.rangeClosed(1, 6).mapToObj(Agreement::new).toList();
      List<ReplicaChecksums.Builder> reports =
          IntStream.rangeClosed(1, 6)
              .mapToObj(
                  node -> report(5, wrong.contains(node) ? 2 : 1).setLeads(node == order.get(2)))
              .toList();
      for (int step = 0; step < 5_000 && !wrong.isEmpty(); step++) {
        int node = 1 + random.nextInt(6);
        int sender = 1 + (node + random.nextInt(5)) % 6;
        Agreement agreement = agreements.get(node - 1);
        ReplicaChecksums.Builder own = reports.get(node - 1);
        agreement.hear(sender, reports.get(sender - 1).build(), 0);
        if (agreement.compare(own.build(), 0) != null) {
          assertThat(wrong).as("seed %d", seed).contains(node);
          own.setPhase(Phase.STOPPED);
        } else if (own.getPhase() == Phase.STOPPED && agreement.findObstacle(END, 0) == null) {
          assertThat(reports)
              .as("seed %d", seed)
              .noneMatch(one -> one.getPhase() == Phase.REBUILDING);
          own.setPhase(Phase.REBUILDING).removeSums(INDEX);
        } else if (own.getPhase() == Phase.REBUILDING && random.nextInt(10) == 0) {
          own.setPhase(Phase.SERVING).putSums(INDEX, 1);
          wrong.remove(node);
        }
        own.clearKnownOut().addAllKnownOut(agreement.out());
      }
      assertThat(wrong).as("seed %d", seed).isEmpty();
    }
  }
}
