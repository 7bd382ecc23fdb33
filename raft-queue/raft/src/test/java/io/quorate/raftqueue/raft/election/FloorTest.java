package io.quorate.raftqueue.raft.election;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.raftqueue.raft.Checksums.Position;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FloorTest {
  private static final Position EMPTY = Floor.NO_ENTRY;

  /** A candidate needs each entry that was named or cut, unless a rule has given that entry up. */
  @Test
  void onlyReportsLowerADoubtAndOnlyTheOwnLogEndsAFloor() {
    for (int seed = 0; seed < 2_000; seed++) {
      Random random = new Random(seed);
      Floor floor = Floor.NONE;
      Position named = EMPTY;
      Position cut = EMPTY;
      for (int step = 0; step < 12; step++) {
        Position entry = entry(random);
        switch (random.nextInt(4)) {
          case 0 -> {
            floor = floor.raisedTo(entry);
            named = max(named, entry);
          }
          case 1 -> {
            floor = floor.afterCut(entry, Set.of(step));
            cut = max(cut, entry);
            assertThat(floor.formerVoters()).contains(step);
          }
          case 2 -> {
            floor = floor.afterReports(entry);
            cut = cut.compareTo(entry) > 0 ? entry : cut;
          }
          default -> {
            floor = floor.afterForce(entry);
            named = named.compareTo(entry) > 0 ? named : EMPTY;
            cut = cut.compareTo(entry) > 0 ? cut : EMPTY;
          }
        }
        Position candidate = entry(random);
        assertThat(floor.admits(candidate))
            .as("seed %d", seed)
            .isEqualTo(candidate.compareTo(max(named, cut)) >= 0);
        assertThat(floor.isBlank(EMPTY)).isEqualTo(max(named, cut).equals(EMPTY));
      }
    }
  }

  @Test
  void twoEmptiedMembersDoNotFoundTheGroupAnewBesideASurvivor() {
    FoundingVotes votes = new FoundingVotes();
    assertThat(votes.admit(EMPTY, true, false)).isTrue();
    assertThat(votes.admit(new Position(1, 400), true, false)).isFalse();
    assertThat(votes.admit(EMPTY, true, false)).isFalse();
  }

  @Test
  void onlyAMemberThatHasVotedElectsACandidateWithTheFirstEntry() {
    assertThat(new FoundingVotes().admit(new Position(1, 0), true, true)).isTrue();
    assertThat(new FoundingVotes().admit(new Position(1, 0), true, false)).isFalse();
  }

  @Test
  void aFounderHasLostNothing() {
    FoundingVotes votes = new FoundingVotes();
    assertThat(votes.admit(EMPTY, false, false)).isTrue();
    assertThat(votes.admit(new Position(1, 400), true, true)).isTrue();
  }

  private static Position entry(Random random) {
    return new Position(1 + random.nextInt(3), random.nextInt(4));
  }

  private static Position max(Position one, Position other) {
    return one.compareTo(other) > 0 ? one : other;
  }
}
