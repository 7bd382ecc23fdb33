package io.quorate.raftqueue.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ReplicaAgeTest {

  @Test
  void theReplicaHasAllThatWasCommittedUntilItsMoment() {
    for (int seed = 0; seed < 50; seed++) {
      Random random = new Random(seed);
      ReplicaAge age = new ReplicaAge();
      long[] committed = new long[20_000];
      long own = -1;
      int stallsUntil = 0;
      for (int now = 1; now < committed.length; now++) {
        committed[now] = committed[now - 1] + random.nextInt(3);
        // Answers are late, overtake each other, and have the index of a moment after the question.
        int asked = Math.max(0, now - random.nextInt(20));
        age.onAnswer(asked, committed[asked + random.nextInt(now - asked + 1)]);
        if (random.nextInt(5_000) == 0) {
          stallsUntil = now + random.nextInt(8_000);
        }
        if (now >= stallsUntil) {
          own = Math.max(own, committed[Math.max(0, now - random.nextInt(30))]);
        }
        OptionalLong complete = age.completeUntil(own);
        if (complete.isPresent()) {
          assertThat(committed[(int) complete.getAsLong()])
              .as("seed %d", seed)
              .isLessThanOrEqualTo(own);
        }
      }
      long last = committed[committed.length - 1];
      age.completeUntil(last);
      age.onAnswer(committed.length, last);
      assertThat(age.completeUntil(last)).hasValue(committed.length);
    }
  }
}
