package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** A limit of bytes counts only bodies. The messages of a script have properties of any size. */
class ByteLimitTest {

  private static final int SEEDS = 300;
  private static final String FAILOVER = "lead;connect n1;timer 0";

  @Test
  void aQueueKeepsAsManyMessagesAsItsLimitHasRoomForTheirBodies() {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      boolean isRefusing = random.nextBoolean();
      int limit = 10 + random.nextInt(60);
      int backlog = random.nextInt(8);
      List<String> steps = new ArrayList<>(List.of("nodes n1;list-queues;time 1000"));
      Deque<Integer> kept = new ArrayDeque<>();
      for (int i = 0; i < 12; i++) {
        if (i == backlog) {
          steps.add(
              "policy max-length-bytes " + limit + (isRefusing ? " overflow reject-publish" : ""));
        }
        String body = "m" + i + "x".repeat(random.nextInt(10));
        steps.add("publish n1 " + body);
        boolean isLimited = i >= backlog;
        if (!isLimited || !isRefusing || sum(kept) + body.length() <= limit) {
          kept.add(body.length());
        }
        while (isLimited && !isRefusing && sum(kept) > limit) {
          kept.remove();
        }
        if (random.nextInt(6) == 0 && (isRefusing || isLimited)) {
          steps.add(FAILOVER);
        }
      }
      steps.add("stats n1");

      assertThat(ShardScript.run(String.join(";", steps).replace(';', '\n')))
          .as("seed %d", seed)
          .contains("stats: %d ready, 0 unacked".formatted(kept.size()));
    }
  }

  private static int sum(Deque<Integer> sizes) {
    return sizes.stream().mapToInt(size -> size).sum();
  }
}
