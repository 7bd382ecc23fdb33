package io.quorate.raftqueue.queue.leader.messages;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LaneGuessTest {

  private record Turn(long entry, double time) {}

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void namesEachMessageInItsOrder(boolean takesTurns) {
    Comparator<Turn> inTurns =
        Comparator.<Turn>comparingInt(turn -> ReadyPositions.rank(turn.entry()))
            .thenComparingDouble(Turn::time);
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      List<Lane> lanes = LongStream.range(0, 12).mapToObj(id -> new Lane(id, id)).toList();
      for (int position = 0; position < 100; position++) {
        Lane lane = lanes.get(position < lanes.size() ? position : random.nextInt(lanes.size()));
        lane.ready.add(ReadyPositions.entry(random.nextInt(1 + seed % 3), position));
      }
      List<Lane> listed =
          lanes.stream().sorted(Comparator.comparingLong(lane -> lane.ready.first())).toList();
      LaneGuess guess = new LaneGuess(takesTurns);
      guess.add(listed, listed.size());
      List<Turn> turns = new ArrayList<>();
      for (int i = 0; i < listed.size(); i++) {
        ReadyPositions ready = listed.get(i).ready;
        double time = i;
        for (long entry = ready.first(); entry >= 0; entry = ready.firstFrom(entry + 1)) {
          turns.add(new Turn(entry, time));
          time += listed.size();
        }
      }
      turns.sort(takesTurns ? inTurns : Comparator.comparingLong(Turn::entry));

      assertThat(LongStream.generate(guess).takeWhile(position -> position >= 0).boxed().toList())
          .as("seed %d", seed)
          .isEqualTo(turns.stream().map(turn -> ReadyPositions.position(turn.entry())).toList());
    }
  }

  /** A plan of reads often ends within the first round, and comes again after half of it. */
  @Test
  void looksForNoMessageOfARoundThatHasNotBegun() {
    List<Lane> lanes = inBlocks(3, 1);
    LaneGuess guess = new LaneGuess(true);
    guess.add(lanes, 1);
    assertThat(LongStream.generate(guess).limit(3)).containsExactly(0L, 1L, 2L);

    lanes.forEach(lane -> lane.ready.add(ReadyPositions.entry(0, 10 + lane.id)));

    assertThat(LongStream.generate(guess).limit(4)).containsExactly(10L, 11L, 12L, -1L);
  }

  @Test
  void laterRoundsMakeNoObjects() {
    int size = 100;
    LaneGuess guess = new LaneGuess(true);
    guess.add(inBlocks(size, size), 1);
    assertThat(LongStream.generate(guess).limit(size).max()).hasValue(size * (size - 1));
    var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();

    int named = 0;
    while (guess.getAsLong() >= 0) {
      named++;
    }

    long bytes = threads.getCurrentThreadAllocatedBytes() - before;
    assertThat(named).isEqualTo(size * (size - 1));
    assertThat(bytes).isLessThan(named);
  }

  private static List<Lane> inBlocks(int count, int each) {
    List<Lane> lanes = LongStream.range(0, count).mapToObj(id -> new Lane(id, id)).toList();
    for (int position = 0; position < count * each; position++) {
      lanes.get(position / each).ready.add(ReadyPositions.entry(0, position));
    }
    return lanes;
  }
}
