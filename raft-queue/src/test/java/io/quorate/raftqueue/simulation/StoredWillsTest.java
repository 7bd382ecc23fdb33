package io.quorate.raftqueue.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Generates scripts in which the connection that holds an MQTT will ends at some age. */
class StoredWillsTest {
  private static final int SEEDS = 200;
  private static final int TTL_MS = 5_000;
  private static final int DELAY_MS = 30_000;

  /** Releases 0.1.0 to 0.3.0 have stored these, so they must not follow the frontend's code. */
  private static final String ARGUMENTS =
      " x-queue-type classic x-message-ttl 5000 x-expires 90000"
          + " x-dead-letter-exchange amq.topic x-dead-letter-routing-key gone"
          + " x-delayed-retry-type all x-delayed-retry-min 30000 x-delayed-retry-max 30000";

  private static final String FAILOVER = "lead;connect n2;handover-timeout;slow-handover-timeout";
  private static final List<String> LOSSES =
      List.of(
          "cancel c1;requeue c1 will",
          "cancel c1;give-back c1 will uncounted interrupted by-node",
          "disconnect n1;unlink n1;reconnect-grace");
  private static final List<String> NOISE =
      List.of(FAILOVER, "stats n2", "lag-catalog;refresh-catalog");
  private static final String PUBLISHED = "dead letter will";

  @Test
  void theDelayOfAWillCountsFromTheLossOfItsConnection() {
    for (int seed = 0; seed < SEEDS; seed++) {
      assertThat(run(seed, "mqtt-will-", DELAY_MS - 1)).doesNotContain(PUBLISHED);
      assertThat(run(seed, "mqtt-will-", DELAY_MS + 1)).containsOnlyOnce(PUBLISHED);
    }
  }

  @Test
  void anOrdinaryQueueWithTheSameArgumentsDoesNotWaitForTheRetry() {
    for (int seed = 0; seed < SEEDS; seed++) {
      assertThat(run(seed, "orders-", TTL_MS)).containsOnlyOnce(PUBLISHED);
    }
  }

  private static String run(int seed, String queuePrefix, int afterLossMs) {
    Random random = new Random(seed);
    int lostAtMs = 1_000 + random.nextInt(seed % 2 == 0 ? TTL_MS : 1_000_000);
    String script =
        String.join(
            ";",
            "nodes n1 n2;list-queues;time 1000",
            "declared-as " + queuePrefix + ARGUMENTS,
            "consume n1 c1;publish n1 will",
            "time " + lostAtMs,
            "timer " + TTL_MS,
            LOSSES.get(random.nextInt(LOSSES.size())),
            NOISE.get(random.nextInt(NOISE.size())),
            "time " + (lostAtMs + afterLossMs),
            random.nextBoolean() ? FAILOVER : "pause n2;resume n2");
    return ShardScript.run(script.replace(';', '\n'));
  }
}
