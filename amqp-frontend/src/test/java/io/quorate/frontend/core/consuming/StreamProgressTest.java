package io.quorate.frontend.core.consuming;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StreamProgressTest {

  /** A reader that goes back after each requeue, as {@link StreamConsumer} does. */
  @Test
  void the_offset_never_passes_a_record_that_is_not_acked() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      StreamProgress progress = new StreamProgress();
      List<Long> held = new ArrayList<>();
      BitSet acked = new BitSet();
      for (int step = 0; step < 300; step++) {
        if (held.isEmpty() || random.nextBoolean()) {
          long offset = progress.wanted();
          assertThat(progress.reach(offset)).isTrue();
          assertThat(held).doesNotContain(offset);
          assertThat(acked.get((int) offset)).isFalse();
          progress.onDelivered(offset);
          held.add(offset);
        } else {
          long offset = held.remove(random.nextInt(held.size()));
          if (random.nextInt(4) == 0) {
            assertThat(progress.requeue(offset)).isTrue();
          } else {
            long promised = progress.ackedWith(Set.of(offset));
            progress.ack(offset);
            acked.set((int) offset);
            assertThat(progress.ackedWith(Set.of())).isEqualTo(promised);
          }
        }
        assertThat(progress.ackedWith(Set.of())).isEqualTo(acked.nextClearBit(0) - 1);
      }
    }
  }

  @Test
  void a_requeued_record_that_was_trimmed_holds_nothing_back() {
    StreamProgress progress = new StreamProgress();
    progress.reach(0);
    progress.onDelivered(0);
    progress.requeue(0);
    assertThat(progress.reach(7)).isTrue();
    assertThat(progress.ackedWith(Set.of())).isEqualTo(7);
  }
}
