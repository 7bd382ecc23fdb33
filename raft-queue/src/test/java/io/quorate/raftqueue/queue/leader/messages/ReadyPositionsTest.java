package io.quorate.raftqueue.queue.leader.messages;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReadyPositionsTest {

  /** The set grows to many blocks and shrinks to none, three times. */
  @ParameterizedTest
  @ValueSource(ints = {50, 5_000, 1_000_000})
  void behavesAsASortedSet(int span) {
    Random random = new Random(span);
    ReadyPositions positions = new ReadyPositions();
    TreeSet<Long> model = new TreeSet<>();
    for (int step = 0; step < 90_000; step++) {
      long position = step % 3 == 0 ? step : random.nextInt(span);
      long entry = ReadyPositions.entry(255 * (random.nextInt(3) - 1L), position);
      if (step % 30_000 < 12_000 && random.nextInt(8) > 0) {
        positions.add(entry);
        model.add(entry);
      } else {
        Long present = random.nextBoolean() ? model.ceiling(entry) : model.ceiling(0L);
        long removed = present == null || random.nextInt(8) == 0 ? entry : present;
        positions.remove(removed);
        model.remove(removed);
      }
      assertThat(positions.count()).isEqualTo(model.size());
      assertThat(positions.first()).isEqualTo(model.isEmpty() ? -1 : model.first());
      assertThat(positions.firstFrom(entry))
          .isEqualTo(Objects.requireNonNullElse(model.ceiling(entry), -1L));
      if (!model.isEmpty() && step % 500 == 0) {
        assertThat(positions.last()).isEqualTo(model.last());
        assertThat(positions.oldest())
            .isEqualTo(model.stream().mapToLong(ReadyPositions::position).min().orElseThrow());
      }
    }
  }
}
