package io.quorate.raftqueue.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.quorate.log.v1.SetLimits;
import io.quorate.raftqueue.api.catalog.DropLimits;
import io.quorate.raftqueue.api.catalog.QueueSettings;
import io.quorate.raftqueue.operation.LimitCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the history with a list that has the limits of each message. */
class LimitHistoryTest {

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
  void namesNoLowerLimitThanTheOneThatHeld(long seed) {
    Random random = new Random(seed);
    DropLimits own = draw(random);
    DropLimits present = own;
    LimitHistory history = LimitHistory.EMPTY;
    List<DropLimits> held = new ArrayList<>();
    int first = 0;
    for (int change = 1; change <= 100; change++) {
      for (int more = random.nextInt(4); more > 0; more--) {
        held.add(present);
      }
      first = Math.min(held.size(), first + random.nextInt(1 + (int) seed % 4));
      present = draw(random);
      SetLimits set =
          SetLimits.newBuilder()
              .setLimits(LimitCodec.encode(present))
              .setEarlier(LimitCodec.encode(own))
              .build();
      history = LimitHistory.of(history.with(set, first, held.size()).toRecords());

      assertThat(history.periods()).hasSizeLessThanOrEqualTo(LimitHistory.MAX_PERIODS);
      assertThat(history.newFor(held.size())).isEqualTo(DropLimits.NONE);
      for (int at = first; at < held.size(); at++) {
        assertThat(history.at(at).lowerThan(held.get(at))).isEqualTo(DropLimits.NONE);
        if (change < LimitHistory.MAX_PERIODS) {
          assertThat(history.newFor(at)).isEqualTo(present.lowerThan(held.get(at)));
        }
      }
    }
  }

  private static DropLimits draw(Random random) {
    long[] values = random.longs(4, 0, 4).map(n -> n == 3 ? QueueSettings.UNLIMITED : n).toArray();
    return new DropLimits(values[0], values[1], values[2], values[3]);
  }
}
